package holdfast.service.webhook.format;

import static holdfast.service.webhook.format.Texts.lines;
import static holdfast.service.webhook.format.Texts.prefixed;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.service.RequestRejectedException;
import holdfast.service.webhook.format.ContentType.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Reads the body of a webhook, in linear time: decodes it, unwraps a form, and selects the format
/// of its sender.
public final class WebhookBody {
  /// The start of a JSON object or array, as opposed to a text such as `[prod] disk full`.
  private static final Pattern JSON_START = Pattern.compile("\\{|\\[\\s*+[{\"]");

  /// Matches the start of a `payload` field that is not URL-encoded, as sent by `curl -d
  /// 'payload={…}'`.
  private static final Pattern UNENCODED_PAYLOAD =
      Pattern.compile(Form.PAYLOAD + "=(?=\\{\\s*+\")");

  /// Matches ANSI colour codes, which are common in program output.
  private static final Pattern TERMINAL_COLOUR = Pattern.compile("\\e\\[[\\d;]*+m");

  private static final Pattern LINE_END = Pattern.compile("\\r\\n?+");
  private static final Pattern NOT_TEXT = Pattern.compile("[\\p{Cc}\\p{Cs}&&[^\\n\\t]]");

  /// The last line of a message whose body was cut.
  private static final String SHORTENED = "… (shortened: the rest was too large to read)";

  private final WebhookHeaders headers;

  /// Whether only the start of the body is known.
  private final boolean isCut;

  private WebhookBody(WebhookHeaders headers, boolean isCut) {
    this.headers = headers;
    this.isCut = isCut;
  }

  /// Returns the message for a body. Its text is valid for POST_WEBHOOK.
  ///
  /// @throws RequestRejectedException UNKNOWN_TYPE (HTTP 415) if the media type, charset or
  ///   encoding is not supported; BAD_REQUEST if the body is malformed or has no text
  public static WebhookMessage read(WebhookHeaders headers, byte[] body)
      throws RequestRejectedException {
    return new WebhookBody(headers, false).message(body);
  }

  /// Returns the message for the start of a larger body, marked as shortened. Throws like [#read],
  /// but not for lack of text, which may be in the rest.
  public static WebhookMessage readStart(WebhookHeaders headers, byte[] start)
      throws RequestRejectedException {
    return new WebhookBody(headers, true).message(start);
  }

  private WebhookMessage message(byte[] body) throws RequestRejectedException {
    String encoding = headers.contentEncoding();
    // Reject the request only if Content-Encoding names a compression method. Other values are
    // ignored, because some scripts mistakenly put the charset in this header.
    if (encoding.matches("(?i).*\\b(gzip|deflate|br|zstd|compress)\\b.*")) {
      throw new RequestRejectedException(
          ErrorCode.UNKNOWN_TYPE, "compressed bodies are not supported: omit Content-Encoding");
    }
    ContentType type = ContentType.parse(headers.contentType());
    WebhookMessage message =
        type.kind() == Kind.MULTIPART
            ? multipart(Form.multipart(body, type, isCut))
            : singlePart(type, (isCut ? type.decodeStart(body) : type.decode(body)).strip());
    String text = LINE_END.matcher(message.text()).replaceAll("\n");
    text = NOT_TEXT.matcher(TERMINAL_COLOUR.matcher(text).replaceAll("")).replaceAll("").strip();
    text = lines(text, isCut ? SHORTENED : "");
    if (text.isEmpty()) {
      throw noText();
    }
    return new WebhookMessage(
        Texts.shortened(text, ClientRequest.TEXT_CHARACTERS_MAX), message.notifiesRoom());
  }

  private WebhookMessage multipart(Form form) throws RequestRejectedException {
    WebhookMessage message = form(form);
    if (message.text().isEmpty() && !form.files().isEmpty()) {
      throw new RequestRejectedException(
          ErrorCode.UNKNOWN_TYPE, "a webhook cannot post files: send a field named text");
    }
    return new WebhookMessage(
        lines(message.text(), prefixed("Files not shown: ", String.join(", ", form.files()))),
        message.notifiesRoom());
  }

  private WebhookMessage singlePart(ContentType type, String content)
      throws RequestRejectedException {
    Matcher unencoded = UNENCODED_PAYLOAD.matcher(content);
    if (unencoded.lookingAt()) {
      return textOrJson(Kind.JSON, content.substring(unencoded.end()));
    }
    boolean hasPayload = content.startsWith(Form.PAYLOAD + "=");
    if (hasPayload || type.kind() == Kind.UNSPECIFIC) {
      Optional<Form> form = Form.urlEncoded(isCut ? Form.withoutCutEscape(content) : content, type);
      WebhookMessage message = form.isPresent() ? form(form.get()) : WebhookMessage.of("");
      if (hasPayload && form.isEmpty()) {
        throw new RequestRejectedException(
            ErrorCode.BAD_REQUEST, "the form field `payload` is not URL-encoded");
      }
      // If the form has no usable field, fall through and read the body as plain text. Text such as
      // `load=9` only resembles a form.
      if (hasPayload || !message.text().isEmpty()) {
        return message;
      }
    }
    return textOrJson(type.kind(), content);
  }

  private WebhookMessage form(Form form) throws RequestRejectedException {
    Optional<String> wrapped = form.wrapped();
    return wrapped.isPresent()
        ? textOrJson(Kind.UNSPECIFIC, wrapped.get().strip())
        : event(Json.of(form.fields()));
  }

  /// Reads content as JSON if it is valid JSON, whatever its declared type, because many senders
  /// label JSON as `text/plain`.
  private WebhookMessage textOrJson(Kind kind, String content) throws RequestRejectedException {
    boolean looksLikeJson = JSON_START.matcher(content).lookingAt();
    Optional<List<Json>> events =
        looksLikeJson || kind == Kind.JSON
            ? Json.parse(isCut ? Json.completed(content) : content)
            : Optional.empty();
    if (events.isEmpty()) {
      if (looksLikeJson && kind != Kind.TEXT) {
        throw new RequestRejectedException(
            ErrorCode.BAD_REQUEST,
            "the body is not valid JSON, or is too complex; if the body is plain text, send it as text/plain");
      }
      return WebhookMessage.of(content);
    }
    List<WebhookMessage> messages = new ArrayList<>();
    for (Json event : events.get()) {
      WebhookMessage message = event(event);
      // Reject the whole batch if one event is unreadable. Skipping that event could hide the only
      // report of a failure.
      if (message.text().isEmpty() && !isCut) {
        throw noText();
      }
      messages.add(message);
    }
    return new WebhookMessage(
        lines(messages.stream().map(WebhookMessage::text)),
        messages.stream().anyMatch(WebhookMessage::notifiesRoom));
  }

  /// Converts one event to a message, using the first format that matches. The message's text is
  /// empty if no format can read the event.
  private WebhookMessage event(Json event) {
    if (!event.isObject()) {
      return WebhookMessage.of(event.node().isString() ? event.value() : "");
    }
    if (AlertmanagerFormat.matches(event)) {
      return WebhookMessage.of(AlertmanagerFormat.read(event, isCut));
    }
    if (GitLabFormat.matches(headers, event)) {
      return WebhookMessage.of(GitLabFormat.read(event));
    }
    if (DiscordFormat.matches(event)) {
      return WebhookMessage.of(DiscordFormat.read(event));
    }
    WebhookMessage slack = SlackFormat.read(event);
    // Gitea sends GitHub's event header even with a body in Slack's format. Use GitHub's format
    // only if the body has no Slack text.
    if (slack.text().isEmpty() && GitHubFormat.matches(headers, event)) {
      return WebhookMessage.of(GitHubFormat.read(headers.gitHubEvent(), event));
    }
    return new WebhookMessage(OtherJson.read(event, slack.text()), slack.notifiesRoom());
  }

  private static RequestRejectedException noText() {
    return new RequestRejectedException(
        ErrorCode.BAD_REQUEST,
        "the body has no text: send plain text, or JSON with a field named text, title or message");
  }
}
