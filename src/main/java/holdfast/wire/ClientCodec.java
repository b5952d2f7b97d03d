package holdfast.wire;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.ServerEvent;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/// The client port's frames as bytes, for both sides. Lines go in without their newline and come
/// out with it.
public final class ClientCodec {
  /// The longest line of the client port in bytes, without the newline.
  public static final int LINE_BYTES_MAX = 262_144;

  private static final Map<String, Class<? extends ServerEvent>> EVENTS =
      RecordCodec.byTypeName(ServerEvent.class);

  private static final byte[] NOTHING = {'{', '}'};

  private ClientCodec() {}

  /// Reads a request as far as the frame alone allows: types, lengths, name syntax, limits; names
  /// are folded to lower case. Bare words (PING, STATUS, HELP, QUIT) are requests without `id`. A
  /// name that stands twice in one object is BAD_FRAME.
  ///
  /// @throws FrameException BAD_FRAME, UNKNOWN_TYPE or BAD_REQUEST, with the request's `id` where
  ///   it could be read
  public static RequestFrame parse(byte[] line) throws FrameException {
    return RequestReader.read(line);
  }

  /// The reply to the request with this `id` (JSON text, as `RequestFrame` holds it).
  public static byte[] ok(Optional<String> id, OkPayload payload) {
    return ReplyWriter.ok(id, payload);
  }

  /// The refusal of the request with this `id`, or, without, what is said before closing.
  public static byte[] error(
      Optional<String> id, ErrorCode code, String message, OptionalLong retryAfterMs) {
    return ReplyWriter.error(id, code, message, retryAfterMs);
  }

  public static byte[] event(ServerEvent event) {
    return ReplyWriter.event(event);
  }

  /// The request's line. `id` is JSON text, as `RequestFrame` holds it.
  public static byte[] request(Optional<String> id, ClientRequest request) {
    return RequestWriter.line(id, request);
  }

  /// Reads a server's line.
  ///
  /// @throws FrameException if it is no frame, or lacks a field that its type always has
  public static ServerFrame parseServer(byte[] line) throws FrameException {
    Utf8.check(line);
    JsonFields frame =
        JsonFields.document(
            line,
            (name, parser) ->
                name.equals("payload") && parser.isExpectedStartObjectToken()
                    ? JsonFields.slice(line, parser)
                    : JsonFields.Nested.skip(parser));
    if (!frame.isText("type")) {
      throw FrameException.badFrame("the line is not a JSON object with a string `type`");
    }
    String type = frame.needText("type");
    Optional<String> id = RequestReader.readableId(frame);
    byte[] payload = frame.nested("payload", byte[].class, "an object").orElse(NOTHING);
    if (type.equals("OK")) {
      return new ServerFrame.Ok(id, payload);
    }
    if (type.equals("ERROR")) {
      return readError(id, JsonFields.document(payload, JsonFields.Nested.KEPT));
    }
    return EVENTS.containsKey(type)
        ? new ServerFrame.Pushed(
            RecordCodec.read(
                EVENTS.get(type), JsonFields.document(payload, JsonFields.Nested.KEPT)))
        : new ServerFrame.Unknown(type);
  }

  private static ServerFrame readError(Optional<String> id, JsonFields fields)
      throws FrameException {
    String name = fields.needText("code");
    Optional<Long> after = fields.integer("retry_after_ms", 0, Json.INTEGER_MAX);
    return new ServerFrame.Error(
        id,
        name,
        Arrays.stream(ErrorCode.values()).filter(code -> code.name().equals(name)).findFirst(),
        fields.needText("message"),
        fields.needFlag("retry"),
        after.isPresent() ? OptionalLong.of(after.get()) : OptionalLong.empty());
  }

  /// Reads an OK's payload as what the request asked for.
  ///
  /// @throws FrameException if a field is missing or of another kind
  public static <T extends OkPayload> T payload(Class<T> type, byte[] payload)
      throws FrameException {
    return RecordCodec.read(type, JsonFields.document(payload, JsonFields.Nested.KEPT));
  }

  /// A client's line: a request, and the `id` by which its reply is known.
  ///
  /// @param id JSON text (a number, or a string with its quotes), given back as it came
  public record RequestFrame(Optional<String> id, ClientRequest request) {
    static final int ID_CHARACTERS_MAX = 64;
  }
}
