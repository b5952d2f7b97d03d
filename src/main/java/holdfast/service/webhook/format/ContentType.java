package holdfast.service.webhook.format;

import static java.nio.charset.StandardCharsets.UTF_8;

import holdfast.api.ErrorCode;
import holdfast.api.service.RequestRejectedException;
import holdfast.util.CaseMapping;
import holdfast.util.TextDecoder;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.util.Arrays;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.TreeMap;
import org.eclipse.jetty.http.HttpField;

/// A parsed `Content-Type` header.
///
/// @param charset the declared charset, or UTF-8
/// @param boundary separates the parts of a multipart body; otherwise empty
record ContentType(Kind kind, Charset charset, String boundary) {
  private static final int CHARACTER_BYTES_MAX = 4;

  enum Kind {
    JSON,
    TEXT,
    MULTIPART,
    /// A URL-encoded form, a binary type, or no type at all. The actual format is detected from the
    /// body, because `curl -d` labels every body as a form.
    UNSPECIFIC
  }

  /// Parses a header, which may be empty.
  ///
  /// @throws RequestRejectedException UNKNOWN_TYPE if the media type or the charset is not
  ///   supported
  static ContentType parse(String header) throws RequestRejectedException {
    Map<String, String> parameters = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    try {
      // Jetty returns null for a header without a media type, such as `;`.
      String type =
          Objects.requireNonNullElse(HttpField.getValueParameters(header, parameters), "");
      return new ContentType(
          kindOf(CaseMapping.lower(type.strip())),
          Charset.forName(Objects.requireNonNullElse(parameters.get("charset"), UTF_8.name())),
          Objects.requireNonNullElse(parameters.get("boundary"), ""));
    } catch (IllegalArgumentException | NoSuchElementException e) {
      throw new RequestRejectedException(
          ErrorCode.UNKNOWN_TYPE, "Content-Type is malformed or has an unknown charset: use UTF-8");
    }
  }

  private static Kind kindOf(String type) throws RequestRejectedException {
    return switch (type) {
      case "", "application/x-www-form-urlencoded", "application/octet-stream" -> Kind.UNSPECIFIC;
      case "multipart/form-data" -> Kind.MULTIPART;
      case String json when json.endsWith("json") -> Kind.JSON;
      case String text when text.startsWith("text/") && !text.matches("text/(html|xml)") ->
          Kind.TEXT;
      default ->
          throw new RequestRejectedException(
              ErrorCode.UNKNOWN_TYPE,
              "this Content-Type cannot be shown as text: send text/plain, JSON or a form");
    };
  }

  /// Decodes text in this charset, by the rules of [TextDecoder].
  ///
  /// @throws RequestRejectedException BAD_REQUEST if the bytes are not valid in the charset
  String decode(byte[] bytes) throws RequestRejectedException {
    try {
      return TextDecoder.decode(bytes, charset);
    } catch (CharacterCodingException e) {
      throw invalidText();
    }
  }

  /// Decodes text whose last character may be cut.
  String decodeStart(byte[] bytes) throws RequestRejectedException {
    for (int dropped = 0; dropped < CHARACTER_BYTES_MAX && dropped <= bytes.length; dropped++) {
      try {
        return TextDecoder.decode(Arrays.copyOf(bytes, bytes.length - dropped), charset);
      } catch (CharacterCodingException e) {
        // Try without one more byte.
      }
    }
    throw invalidText();
  }

  RequestRejectedException invalidText() {
    return new RequestRejectedException(
        ErrorCode.BAD_REQUEST,
        "the body is not valid %s: send the body as text, and specify its charset in Content-Type"
            .formatted(charset.name()));
  }
}
