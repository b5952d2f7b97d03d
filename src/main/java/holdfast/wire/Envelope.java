package holdfast.wire;

import holdfast.replication.log.ServerId;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/// The top-level fields of a frame from an untrusted sender. The fields may appear in any order,
/// and a field that is `null` counts as absent. The whole line is checked against the JSON limits,
/// such as the maximum nesting depth.
public final class Envelope {
  private static final byte[] EMPTY_OBJECT = {'{', '}'};

  /// A placeholder for a value that is neither a string nor a long.
  private static final Object OTHER = new Object();

  /// The byte range of the payload object within the line.
  private record Span(int start, int end) {}

  private final byte[] line;

  /// The fields by name. Each value is a `String`, a `Long`, `OTHER` or the payload's `Span`.
  private final Map<String, Object> fields = new HashMap<>();

  private Envelope(byte[] line) {
    this.line = line;
  }

  /// Parses a frame.
  ///
  /// @throws FrameException BAD_FRAME, with the frame's `id` if it could be read
  public static Envelope of(byte[] line) throws FrameException {
    return of(line, (_, _) -> {});
  }

  /// Parses a frame. If `type` precedes the payload, calls `onPayload` with the type and with the
  /// parser positioned on the payload's opening brace. The callback may consume any part of the
  /// payload.
  static Envelope of(byte[] line, BiConsumer<String, JsonParser> onPayload) throws FrameException {
    // If the line has an invalid byte, still parse the part before it, so that the error response
    // can include the frame's `id`.
    int bad = Utf8.firstInvalid(line);
    Envelope frame = new Envelope(line);
    try {
      Json.parseUntrusted(line, bad < 0 ? line.length : bad, json -> frame.read(json, onPayload));
    } catch (FrameException e) {
      if (bad < 0) {
        throw e.withFrame(frame.id(), "");
      }
    }
    if (bad >= 0) {
      throw FrameException.badFrame(
              "the line contains invalid UTF-8 or a control character at byte " + bad)
          .withFrame(frame.id(), "");
    }
    return frame;
  }

  private Envelope read(JsonParser parser, BiConsumer<String, JsonParser> onPayload) {
    while (JsonValues.nextField(parser)) {
      String name = parser.currentName();
      if (parser.hasToken(JsonToken.VALUE_STRING)) {
        fields.put(name, parser.getString());
      } else if (JsonValues.isLong(parser)) {
        fields.put(name, parser.getLongValue());
      } else if (name.equals("payload") && parser.isExpectedStartObjectToken()) {
        int start = (int) parser.currentTokenLocation().getByteOffset();
        if (fields.get("type") instanceof String type) {
          onPayload.accept(type, parser);
        }
        Json.skipTo(/* depth= */ 1, parser);
        fields.put(name, new Span(start, (int) parser.currentLocation().getByteOffset()));
      } else {
        fields.put(name, OTHER);
        parser.skipChildren();
      }
    }
    return this;
  }

  /// Returns the raw JSON of the payload, or an empty object if there is no payload.
  byte[] payload() throws FrameException {
    return switch (fields.get("payload")) {
      case null -> EMPTY_OBJECT;
      case Span span -> Arrays.copyOfRange(line, span.start(), span.end());
      default -> throw FrameException.badRequest("`payload` must be an object");
    };
  }

  /// Parses the payload as an instance of `type`.
  public <T> T payload(Class<T> type) throws FrameException {
    return Json.read(type, payload());
  }

  boolean has(String name) {
    return fields.containsKey(name);
  }

  /// Returns the frame's `type`.
  ///
  /// @throws FrameException BAD_FRAME if it is missing or not a string
  public String type() throws FrameException {
    if (fields.get("type") instanceof String type) {
      return type;
    }
    throw FrameException.badFrame("the frame's `type` is missing or not a string")
        .withFrame(id(), "");
  }

  /// Returns the `id` as JSON text, or empty if it is absent or invalid.
  Optional<String> id() {
    return switch (fields.get("id")) {
      case Long number when number >= -Json.INTEGER_MAX && number <= Json.INTEGER_MAX ->
          Optional.of(number.toString());
      case String text
          when text.codePointCount(0, text.length())
              <= ClientCodec.RequestFrame.ID_CHARACTERS_MAX ->
          Optional.of(new String(Json.write(text), StandardCharsets.UTF_8));
      case null, default -> Optional.empty();
    };
  }

  /// Returns the server that claims to have sent the frame.
  public ServerId sender() throws FrameException {
    return serverId(FrameException.require("server_id", text("server_id")));
  }

  /// Parses the value of a `server_id` field.
  public static ServerId serverId(String text) throws FrameException {
    return JsonValues.serverId(text)
        .orElseThrow(
            () -> FrameException.badRequest("`server_id` must be a decimal number as a string"));
  }

  Optional<String> text(String name) throws FrameException {
    return switch (fields.get(name)) {
      case null -> Optional.empty();
      case String text -> Optional.of(text);
      default -> throw FrameException.badRequest("`" + name + "` must be a string");
    };
  }
}
