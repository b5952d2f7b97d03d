package holdfast.wire;

import holdfast.replication.log.ServerId;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/// The outer fields of a frame or a command. They say which record its body is, so they are read
/// first. A field that is `null` counts as absent.
public final class Envelope {
  /// Fields of one object.
  private static final int FIELDS_MAX = 128;

  private static final byte[] EMPTY_OBJECT = {'{', '}'};

  /// Stands for a value that is neither a string nor a long.
  private static final Object OTHER = new Object();

  private final byte[] json;

  /// Strings, longs, `OTHER`, and for a frame that was read whole its payload as bytes.
  private final Map<String, Object> fields = new HashMap<>();

  private Envelope(byte[] json) {
    this.json = json;
  }

  // ---- from anybody: the whole line is checked before anything is bound

  /// Reads a frame with its fields in any order.
  ///
  /// @throws FrameException BAD_FRAME, with the frame's `id` where it could be read
  public static Envelope of(byte[] line) throws FrameException {
    // What stands before a bad byte is read all the same: there may be an `id`.
    int bad = Utf8.firstBad(line);
    Envelope frame = new Envelope(line);
    try {
      Json.parse(line, bad < 0 ? line.length : bad, frame::readAll);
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

  private Envelope readAll(JsonParser parser) throws FrameException {
    while (readUpTo("payload", parser)) {
      int start = (int) parser.currentTokenLocation().getByteOffset();
      boolean isObject = parser.isExpectedStartObjectToken();
      keep("payload", parser);
      if (isObject) {
        int end = (int) parser.currentLocation().getByteOffset();
        fields.put("payload", Arrays.copyOfRange(json, start, end));
      }
    }
    return this;
  }

  /// The payload's JSON object as it came; an empty one if there is none.
  byte[] payload() throws FrameException {
    if (fields.getOrDefault("payload", EMPTY_OBJECT) instanceof byte[] payload) {
      return payload;
    }
    throw FrameException.badRequest("`payload` must be an object");
  }

  /// Binds the payload.
  public <T> T payload(Class<T> type) throws FrameException {
    return Json.read(type, payload());
  }

  /// Binds the payload to a record whose component `InEnvelope` is `enveloped`.
  <T> T payload(Class<T> type, Object enveloped) throws FrameException {
    return Json.read(type, payload(), Optional.of(enveloped));
  }

  // ---- from servers: one pass, since the envelope's fields come first

  /// The body that the parser has reached.
  public static final class Binder {
    private final JsonParser parser;
    private final Json.Source source;

    private Binder(JsonParser parser, Json.Source source) {
      this.parser = parser;
      this.source = source;
    }

    /// Reads the body as a record. Must be called exactly once.
    public <T> T bind(Class<T> type) throws FrameException {
      return parser.hasToken(JsonToken.END_OBJECT)
          ? Json.read(type, EMPTY_OBJECT, source.enveloped())
          : Json.bind(type, parser, source);
    }
  }

  /// Reads a body, given the fields before it.
  public interface Body<T> {
    T read(Envelope envelope, Binder body) throws FrameException;
  }

  /// Reads a frame between servers, whose `payload` follows its other fields. `term` is the
  /// records' component `InEnvelope`.
  public static <T> T readPeerFrame(byte[] line, Body<T> body) throws FrameException {
    Utf8.check(line);
    return Json.parse(
        line,
        line.length,
        parser -> {
          Envelope frame = new Envelope(line);
          if (!frame.readUpTo("payload", parser) || !parser.isExpectedStartObjectToken()) {
            throw FrameException.badRequest("`payload` must be an object");
          }
          T value =
              body.read(
                  frame,
                  new Binder(parser, new Json.Source(line, Optional.of(frame.count("term")))));
          frame.readUpTo("payload", parser);
          return value;
        });
  }

  /// Reads a command, whose own fields follow `v`, `time` and `type`. `time` is the records'
  /// component `InEnvelope`.
  static <T> T readCommand(byte[] command, Body<T> body) throws FrameException {
    return Json.parse(
        command,
        command.length,
        parser -> {
          Envelope head = new Envelope(command);
          if (head.readUpTo("type", parser)) {
            head.keep("type", parser);
            parser.nextToken();
          }
          Optional<Long> time =
              head.has("time") ? Optional.of(head.count("time")) : Optional.empty();
          return body.read(head, new Binder(parser, new Json.Source(command, time)));
        });
  }

  // ---- fields

  /// Keeps fields until the parser is on the value of `last`. Returns false at the object's end.
  private boolean readUpTo(String last, JsonParser parser) throws FrameException {
    for (String name = parser.nextName(); name != null; name = parser.nextName()) {
      checkFieldCount(parser);
      parser.nextToken();
      if (name.equals(last)) {
        return true;
      }
      keep(name, parser);
    }
    return false;
  }

  private void keep(String name, JsonParser parser) throws FrameException {
    if (parser.hasToken(JsonToken.VALUE_STRING)) {
      fields.put(name, parser.getString());
    } else if (!parser.hasToken(JsonToken.VALUE_NULL)) {
      fields.put(name, ScalarTypes.integer(parser).map(Object.class::cast).orElse(OTHER));
      skipChildren(parser);
    }
  }

  private static void skipChildren(JsonParser parser) throws FrameException {
    int depth = parser.currentToken().isStructStart() ? 1 : 0;
    while (depth > 0) {
      JsonToken token = parser.nextToken();
      if (token == JsonToken.PROPERTY_NAME) {
        checkFieldCount(parser);
      } else if (token.isStructStart()) {
        depth++;
      } else if (token.isStructEnd()) {
        depth--;
      }
    }
  }

  private static void checkFieldCount(JsonParser parser) throws FrameException {
    if (parser.streamReadContext().getEntryCount() > FIELDS_MAX) {
      throw FrameException.badFrame("an object has more than " + FIELDS_MAX + " fields");
    }
  }

  boolean has(String name) {
    return fields.containsKey(name);
  }

  /// The frame's or command's `type`.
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
    return ScalarTypes.serverId(text)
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

  /// A required number of 0 or more: a version, a term, a time.
  public long count(String name) throws FrameException {
    if (fields.get(name) instanceof Long number && number >= 0 && number <= Json.INTEGER_MAX) {
      return number;
    }
    throw FrameException.badRequest(
        "`" + name + "` must be an integer from 0 to " + Json.INTEGER_MAX);
  }
}
