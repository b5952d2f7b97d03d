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

/// The outer fields of a frame from an untrusted sender, in any order. The whole line is checked
/// against the limits. A field that is `null` counts as absent.
public final class Envelope {
  private static final byte[] EMPTY_OBJECT = {'{', '}'};

  /// Stands for a value that is neither a string nor a long.
  private static final Object OTHER = new Object();

  /// Where the payload's object is on the line.
  private record Span(int start, int end) {}

  private final byte[] line;

  /// Strings, longs, `OTHER`, and the payload's `Span`.
  private final Map<String, Object> fields = new HashMap<>();

  private Envelope(byte[] line) {
    this.line = line;
  }

  /// Reads a frame.
  ///
  /// @throws FrameException BAD_FRAME, with the frame's `id` where it could be read
  public static Envelope of(byte[] line) throws FrameException {
    return of(line, (_, _) -> {});
  }

  /// Reads a frame. If `type` precedes the payload, `onPayload` gets the type, and the parser on
  /// the payload's opening brace. It may read any part of the payload.
  static Envelope of(byte[] line, BiConsumer<String, JsonParser> onPayload) throws FrameException {
    // What stands before a bad byte is read all the same: there may be an `id`.
    int bad = Utf8.firstBad(line);
    Envelope frame = new Envelope(line);
    try {
      Json.parseUntrusted(line, bad < 0 ? line.length : bad, json -> frame.read(json, onPayload));
    } catch (FrameException e) {
      if (bad < 0) {
        throw e.in(frame.id(), "");
      }
    }
    if (bad >= 0) {
      throw FrameException.badFrame(
              "the line is not UTF-8 text without control characters, see byte " + bad)
          .in(frame.id(), "");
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

  /// The payload's JSON object as it came; an empty one if there is none.
  byte[] payload() throws FrameException {
    return switch (fields.get("payload")) {
      case null -> EMPTY_OBJECT;
      case Span span -> Arrays.copyOfRange(line, span.start(), span.end());
      default -> throw FrameException.badRequest("`payload` must be an object");
    };
  }

  /// Binds the payload.
  public <T> T payload(Class<T> type) throws FrameException {
    return Json.read(type, payload());
  }

  boolean has(String name) {
    return fields.containsKey(name);
  }

  /// The frame's `type`.
  ///
  /// @throws FrameException BAD_FRAME if it is not a string
  public String type() throws FrameException {
    if (fields.get("type") instanceof String type) {
      return type;
    }
    throw FrameException.badFrame("the frame has no string `type`").in(id(), "");
  }

  /// The `id` as JSON text; empty if it is absent or not one that can be given back.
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

  /// The server that claims to have sent the frame.
  public ServerId sender() throws FrameException {
    return serverId(FrameException.require("server_id", text("server_id")));
  }

  /// Reads the text of a `server_id`.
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
