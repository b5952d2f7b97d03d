package holdfast.service.webhook;

import holdfast.api.ClientRequest;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.text.BreakIterator;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.TokenStreamFactory;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.json.JsonReadFeature;

/// Turns the body of a webhook into the text of a message, in linear time. Knows plain text,
/// Slack's format, the alerts of Alertmanager and Grafana, and GitLab's events. The content
/// decides, not `Content-Type`: `curl -d` calls everything a form.
public final class WebhookText {
  private static final int DEPTH_MAX = 32;

  // These bounds limit the cost of converting a body, and leave more than a message can show.
  private static final int TOKENS_MAX = 50_000;
  private static final int ITEMS_MAX = 100;
  private static final int CLEANED_CHARACTERS_MAX = 4 * ClientRequest.TEXT_CHARACTERS_MAX;

  /// Scripts that build JSON by hand leave raw newlines in its strings.
  private static final JsonFactory JSON =
      JsonFactory.builder()
          .enable(JsonReadFeature.ALLOW_UNESCAPED_CONTROL_CHARS)
          .disable(TokenStreamFactory.Feature.CANONICALIZE_PROPERTY_NAMES)
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxNestingDepth(DEPTH_MAX)
                  .maxTokenCount(TOKENS_MAX)
                  .build())
          .build();

  /// Begins a form whose field has the JSON.
  private static final String FORM = "payload=";

  /// Slack's links and mentions: `<target>` or `<target|label>`. No attempt reads past the next
  /// `<`.
  private static final Pattern MARKUP =
      Pattern.compile("<((?:https?://|mailto:|[!@#])[^<>|]*+)(?:\\|([^<>]*+))?+>");

  /// The colours of a terminal, which the output of programs often has.
  private static final Pattern TERMINAL_COLOUR = Pattern.compile("\\e\\[[\\d;]*+m");

  private static final Pattern NO_TEXT = Pattern.compile("[\\p{Cc}\\p{Cs}&&[^\\n\\t]]");
  private static final Pattern RGB = Pattern.compile("#?+(\\p{XDigit}{6})");

  private static final String RED = "🔴";
  private static final String YELLOW = "🟡";
  private static final String GREEN = "🟢";

  /// A JSON value: a map, a list or a text. Whatever is missing or of another kind reads as empty.
  private record Node(Object value) {
    private static final Node EMPTY = new Node("");

    Node at(String name) {
      return value instanceof Map<?, ?> fields && fields.get(name) instanceof Node node
          ? node
          : EMPTY;
    }

    String text(String name) {
      return at(name).value() instanceof String text ? text.strip() : "";
    }

    Stream<Node> items(String name) {
      return at(name).value() instanceof List<?> items
          ? items.stream().limit(ITEMS_MAX).map(Node.class::cast)
          : Stream.empty();
    }

    Stream<String> names() {
      return value instanceof Map<?, ?> fields
          ? fields.keySet().stream().limit(ITEMS_MAX).map(String.class::cast)
          : Stream.empty();
    }
  }

  private WebhookText() {}

  /// A body that cannot be shown as text. The message tells its sender why.
  public static final class UnreadableException extends Exception {
    private static final long serialVersionUID = 1L;

    UnreadableException(String message) {
      super(message);
    }
  }

  /// Returns a text that a message may have, cut if it is too long.
  ///
  /// @throws UnreadableException if the body is broken JSON, or has no text
  public static String of(byte[] body) throws UnreadableException {
    String content = new String(body, StandardCharsets.UTF_8).strip();
    if (content.startsWith(FORM)) {
      content = formField(content.substring(FORM.length())).strip();
    }
    String text = content.startsWith("{") ? describe(parse(content)) : content;
    if (text.length() > CLEANED_CHARACTERS_MAX) {
      text = text.substring(0, CLEANED_CHARACTERS_MAX) + "…";
    }
    text = NO_TEXT.matcher(TERMINAL_COLOUR.matcher(text).replaceAll("")).replaceAll("").strip();
    if (text.isEmpty()) {
      throw new UnreadableException(
          "the body has no text: send plain text, or JSON with text, attachments or alerts");
    }
    return cut(text);
  }

  /// Decodes the first field of a form. `curl -d 'payload={…}'` sends it without encoding.
  private static String formField(String form) throws UnreadableException {
    try {
      return form.startsWith("{\"")
          ? form
          : URLDecoder.decode(form.split("&", 2)[0], StandardCharsets.UTF_8);
    } catch (IllegalArgumentException e) {
      throw new UnreadableException("the field payload is not URL-encoded");
    }
  }

  private static String cut(String text) {
    if (text.codePointCount(0, text.length()) <= ClientRequest.TEXT_CHARACTERS_MAX) {
      return text;
    }
    String begin = text.substring(0, text.offsetByCodePoints(0, ClientRequest.TEXT_CHARACTERS_MAX));
    BreakIterator graphemes = BreakIterator.getCharacterInstance(Locale.ROOT);
    graphemes.setText(begin);
    graphemes.last();
    return begin.substring(0, graphemes.previous()) + "…";
  }

  private static Node parse(String json) throws UnreadableException {
    try (JsonParser parser = JSON.createParser(ObjectReadContext.empty(), json)) {
      parser.nextToken();
      return read(parser);
    } catch (JacksonException e) {
      throw new UnreadableException(
          "the body begins with { but is not valid JSON, or is too complex");
    }
  }

  private static Node read(JsonParser parser) {
    if (parser.isExpectedStartObjectToken()) {
      Map<String, Node> fields = new LinkedHashMap<>();
      while (parser.nextToken() != JsonToken.END_OBJECT) {
        String name = parser.currentName();
        parser.nextToken();
        fields.put(name, read(parser));
      }
      return new Node(fields);
    }
    if (parser.isExpectedStartArrayToken()) {
      List<Node> items = new ArrayList<>();
      while (parser.nextToken() != JsonToken.END_ARRAY) {
        items.add(read(parser));
      }
      return new Node(items);
    }
    return parser.currentToken() == JsonToken.VALUE_NULL
        ? Node.EMPTY
        : new Node(parser.getString());
  }

  private static String describe(Node body) {
    if (body.items("alerts").findAny().isPresent()) {
      return lines(body.items("alerts").map(WebhookText::alert));
    }
    return body.text("object_kind").isEmpty() ? slack(body) : gitLab(body);
  }

  // ---- Slack's format

  /// `username` becomes part of the text, since anybody could choose any.
  private static String slack(Node body) {
    Stream<String> parts =
        Stream.of(
                Stream.of(body.text("text")),
                blocks(body),
                body.items("attachments").flatMap(WebhookText::attachment))
            .flatMap(part -> part);
    String text = lines(parts);
    if (text.isEmpty()) {
      return "";
    }
    return MARKUP
        .matcher(join(": ", body.text("username"), text))
        .replaceAll(markup -> Matcher.quoteReplacement(plain(markup)))
        .replace("&lt;", "<")
        .replace("&gt;", ">")
        .replace("&amp;", "&");
  }

  private static Stream<String> attachment(Node attachment) {
    String text =
        lines(
            Stream.of(
                    Stream.of(
                        linked(attachment.text("title"), attachment.text("title_link")),
                        attachment.text("text")),
                    blocks(attachment),
                    attachment
                        .items("fields")
                        .map(field -> join(": ", field.text("title"), field.text("value"))))
                .flatMap(part -> part));
    String shown = text.isEmpty() ? attachment.text("fallback") : text;
    return Stream.of(
        attachment.text("pretext"),
        shown.isEmpty() ? "" : join(" ", dot(attachment.text("color")), shown));
  }

  private static Stream<String> blocks(Node parent) {
    return parent.items("blocks").map(block -> block.at("text").text("text"));
  }

  private static String plain(MatchResult markup) {
    String target = markup.group(1);
    String label = markup.group(2) == null ? "" : markup.group(2);
    return switch (target.charAt(0)) {
      case '!', '@' -> "@" + (label.isEmpty() ? target.substring(1) : label);
      case '#' -> label.isEmpty() ? target : "#" + label;
      default -> linked(label, target);
    };
  }

  /// The dot for the colour of an attachment; empty unless that is red, yellow or green.
  private static String dot(String colour) {
    Matcher hex = RGB.matcher(colour);
    if (!hex.matches()) {
      return Map.of("danger", RED, "warning", YELLOW, "good", GREEN).getOrDefault(colour, "");
    }
    byte[] rgb = HexFormat.of().parseHex(hex.group(1));
    int red = Byte.toUnsignedInt(rgb[0]);
    int green = Byte.toUnsignedInt(rgb[1]);
    if (3 * Byte.toUnsignedInt(rgb[2]) >= 2 * Math.max(red, green)) {
      return "";
    }
    return green > red ? GREEN : 2 * green > red ? YELLOW : RED;
  }

  // ---- the senders' own formats

  /// One alert of Alertmanager or Grafana.
  private static String alert(Node alert) {
    Node labels = alert.at("labels");
    String others =
        labels
            .names()
            .filter(name -> !name.equals("alertname"))
            .map(name -> name + "=" + labels.text(name))
            .collect(Collectors.joining(", "));
    String status = alert.text("status");
    return join(
        "\n",
        join(
            " ",
            status.equals("resolved") ? GREEN : RED,
            status.toUpperCase(Locale.ROOT),
            labels.text("alertname"),
            others.isEmpty() ? "" : "(" + others + ")"),
        alert.at("annotations").text("summary"),
        alert.at("annotations").text("description"),
        alert.text("generatorURL"));
  }

  /// An event of a project: a push, a pipeline, a merge request, an issue, a comment.
  private static String gitLab(Node event) {
    Node about = event.at("object_attributes");
    String what =
        join(
            " ",
            event.text("object_kind").replace('_', ' '),
            about.text("action"),
            about.text("status"),
            join("", event.text("ref"), about.text("ref")).replaceFirst("^refs/(heads|tags)/", ""));
    String who = join("", event.text("user_name"), event.at("user").text("name"));
    return join(
        "\n",
        join(": ", event.at("project").text("path_with_namespace"), join(" by ", what, who)),
        linked(join("", about.text("title"), about.text("note")), about.text("url")),
        lines(
            event
                .items("commits")
                .map(commit -> linked(commit.text("title"), commit.text("url")))));
  }

  private static String linked(String label, String url) {
    return label.isEmpty() || url.isEmpty() || label.equals(url)
        ? (url.isEmpty() ? label : url)
        : label + " (" + url + ")";
  }

  private static String lines(Stream<String> parts) {
    return join("\n", parts.toArray(String[]::new));
  }

  /// Joins the parts that are not empty.
  private static String join(String separator, String... parts) {
    return Stream.of(parts).filter(part -> !part.isEmpty()).collect(Collectors.joining(separator));
  }
}
