package holdfast.service.webhook.format;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.mapping;

import holdfast.api.ErrorCode;
import holdfast.api.service.RequestRejectedException;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.MultiPart;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.UrlEncoded;

/// A URL-encoded or multipart form.
///
/// @param fields the values by field name; if a name occurs more than once, its values are joined
///   with newlines
/// @param files the names of the uploaded files; their content is dropped
record Form(Map<String, String> fields, List<String> files) {
  /// The field in which Slack and GitHub wrap their JSON.
  static final String PAYLOAD = "payload";

  /// The fields in which Slack, Discord and Uptime Kuma wrap their JSON.
  private static final List<String> WRAPPERS = List.of(PAYLOAD, "payload_json", "data");

  private static final int FIELDS_MAX = 100;

  /// Maximum length of a multipart boundary (RFC 2046, §5.1.1). The limit also keeps parsing fast,
  /// because the parser may compare the whole boundary at each byte of the body.
  private static final int BOUNDARY_CHARACTERS_MAX = 70;

  /// Matches a properly URL-encoded field. This pattern distinguishes a real form from plain text.
  /// The `Content-Type` header cannot do that, because `curl -d` labels both as a form.
  private static final Pattern ENCODED_FIELD = Pattern.compile("[\\w.%\\[\\]-]++=\\S*+");

  private static final Pattern BARE_PERCENT = Pattern.compile("%(?!\\p{XDigit}{2})");

  /// Matches a final UTF-8 sequence, an unfinished escape, or a field that has no `=` yet.
  private static final Pattern CUT_ESCAPE =
      Pattern.compile("(?i)(&[^=&]*+|(%[c-f][0-9a-f](%[89ab][0-9a-f]){0,3})?(%[0-9a-f]?)?)\\z");

  private static final int CUT_ESCAPE_CHARACTERS_MAX = 64;

  /// Returns the content of the field that wraps the actual body, if there is one.
  Optional<String> wrapped() {
    return WRAPPERS.stream()
        .filter(fields::containsKey)
        .filter(name -> name.equals(PAYLOAD) || fields.get(name).strip().startsWith("{"))
        .map(fields::get)
        .findFirst();
  }

  /// Returns the start of a URL-encoded form without its last character, if that may be cut.
  static String withoutCutEscape(String start) {
    Matcher cut =
        CUT_ESCAPE
            .matcher(start)
            .region(Math.max(0, start.length() - CUT_ESCAPE_CHARACTERS_MAX), start.length());
    return cut.find() ? start.substring(0, cut.start()) : start;
  }

  /// Decodes a URL-encoded form. Returns empty if the text is not one.
  ///
  /// @throws RequestRejectedException BAD_REQUEST if a value is not valid in the charset
  static Optional<Form> urlEncoded(String text, ContentType type) throws RequestRejectedException {
    String[] pairs = text.split("&", FIELDS_MAX + 1);
    boolean isForm =
        text.startsWith(PAYLOAD + "=")
            || Stream.of(pairs).allMatch(ENCODED_FIELD.asMatchPredicate());
    if (!isForm || pairs.length > FIELDS_MAX || BARE_PERCENT.matcher(text).find()) {
      return Optional.empty();
    }
    List<Map.Entry<String, String>> fields = new ArrayList<>();
    try {
      UrlEncoded.decodeTo(
          text, (name, value) -> fields.add(Map.entry(name, value)), type.charset());
    } catch (IllegalArgumentException e) {
      throw type.invalidText();
    }
    // Jetty reports invalid bytes only in UTF-8, and replaces them in other charsets.
    if (!type.charset().equals(UTF_8)
        && fields.stream().anyMatch(field -> field.getValue().contains("\ufffd"))) {
      throw type.invalidText();
    }
    return Optional.of(of(fields, List.of()));
  }

  /// Decodes a `multipart/form-data` body.
  ///
  /// @param isCut whether `body` is only the start of the form
  /// @throws RequestRejectedException if it is malformed or incomplete, or a field is not text
  static Form multipart(byte[] body, ContentType type, boolean isCut)
      throws RequestRejectedException {
    Parts parts = new Parts();
    if (type.boundary().length() > BOUNDARY_CHARACTERS_MAX) {
      throw new RequestRejectedException(
          ErrorCode.BAD_REQUEST,
          "the multipart boundary has over %d characters".formatted(BOUNDARY_CHARACTERS_MAX));
    }
    if (!type.boundary().isEmpty()) {
      MultiPart.Parser parser = new MultiPart.Parser(type.boundary(), parts);
      parser.setMaxParts(FIELDS_MAX);
      parser.parse(Content.Chunk.from(ByteBuffer.wrap(body), !isCut));
      if (isCut) {
        parser.parse(Content.Chunk.from(UTF_8.encode("\r\n--" + type.boundary() + "--\r\n"), true));
      }
    }
    if (!parts.isComplete && (!isCut || parts.all.isEmpty())) {
      throw new RequestRejectedException(
          ErrorCode.BAD_REQUEST,
          "the multipart body is incomplete, does not match its boundary, or has over %d parts"
              .formatted(FIELDS_MAX));
    }
    List<Map.Entry<String, String>> fields = new ArrayList<>();
    List<String> files = new ArrayList<>();
    for (Part part : parts.all) {
      if (part.fileName().isEmpty() || WRAPPERS.contains(part.name())) {
        ContentType own = part.type().isEmpty() ? type : ContentType.parse(part.type());
        byte[] content = part.content().toByteArray();
        fields.add(Map.entry(part.name(), isCut ? own.decodeStart(content) : own.decode(content)));
      } else {
        files.add(part.fileName());
      }
    }
    return of(fields, files);
  }

  private static Form of(List<Map.Entry<String, String>> fields, List<String> files) {
    Map<String, String> byName =
        fields.stream()
            .collect(
                groupingBy(
                    Map.Entry::getKey,
                    LinkedHashMap::new,
                    mapping(Map.Entry::getValue, joining("\n"))));
    return new Form(byName, files);
  }

  private record Part(String name, String fileName, String type, ByteArrayOutputStream content) {}

  /// Collects the parts in memory.
  private static final class Parts extends MultiPart.AbstractPartsListener {
    private final List<Part> all = new ArrayList<>();
    private ByteArrayOutputStream content = new ByteArrayOutputStream();
    private boolean isComplete;

    @Override
    public void onPartContent(Content.Chunk chunk) {
      content.writeBytes(BufferUtil.toArray(chunk.getByteBuffer()));
    }

    @Override
    public void onPart(String name, String fileName, HttpFields headers) {
      all.add(
          new Part(
              Objects.requireNonNullElse(name, ""),
              Objects.requireNonNullElse(fileName, ""),
              Objects.requireNonNullElse(headers.get(HttpHeader.CONTENT_TYPE), ""),
              content));
      content = new ByteArrayOutputStream();
    }

    @Override
    public void onComplete() {
      isComplete = true;
    }
  }
}
