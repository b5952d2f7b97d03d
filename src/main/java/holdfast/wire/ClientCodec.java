package holdfast.wire;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.ServerEvent;
import holdfast.util.Max;
import holdfast.util.RecordShape;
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
      RecordShape.byTypeName(ServerEvent.class);

  private record ErrorPayload(
      String code,
      String message,
      boolean retry,
      @Max(Json.INTEGER_MAX) Optional<Long> retryAfterMs) {}

  private record AcceptedPayload(boolean accepted) {}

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
    return frame(
        "OK", id, payload instanceof OkPayload.Accepted ? new AcceptedPayload(true) : payload);
  }

  /// The refusal of the request with this `id`, or, without, what is said before closing.
  public static byte[] error(
      Optional<String> id, ErrorCode code, String message, OptionalLong retryAfterMs) {
    Optional<Long> after = retryAfterMs.stream().boxed().findFirst();
    return frame("ERROR", id, new ErrorPayload(code.name(), message, code.retry(), after));
  }

  public static byte[] event(ServerEvent event) {
    return frame(RecordShape.of(event.getClass()).typeName(), Optional.empty(), event);
  }

  private static byte[] frame(String type, Optional<String> id, Object payload) {
    return Json.frame(
        type,
        json -> {
          id.ifPresent(text -> json.writeName("id").writeRawValue(text));
          json.writePOJOProperty("payload", payload);
        });
  }

  /// The request's line. `id` is JSON text, as `RequestFrame` holds it.
  public static byte[] request(Optional<String> id, ClientRequest request) {
    return RequestWriter.line(id, request);
  }

  /// Reads a server's line.
  ///
  /// @throws FrameException if it is no frame, or lacks a field that its type always has
  public static ServerFrame parseServer(byte[] line) throws FrameException {
    Envelope frame = Envelope.of(line);
    String type = frame.type();
    if (type.equals("OK")) {
      return new ServerFrame.Ok(frame.id(), frame.payload());
    }
    if (type.equals("ERROR")) {
      return error(frame.id(), frame.payload(ErrorPayload.class));
    }
    return EVENTS.containsKey(type)
        ? new ServerFrame.Pushed(frame.payload(EVENTS.get(type)))
        : new ServerFrame.Unknown(type);
  }

  private static ServerFrame error(Optional<String> id, ErrorPayload error) {
    return new ServerFrame.Error(
        id,
        error.code(),
        Arrays.stream(ErrorCode.values())
            .filter(code -> code.name().equals(error.code()))
            .findFirst(),
        error.message(),
        error.retry(),
        error.retryAfterMs().map(OptionalLong::of).orElse(OptionalLong.empty()));
  }

  /// Reads an OK's payload as what the request asked for.
  ///
  /// @throws FrameException if a field is missing or of another kind
  public static <T extends OkPayload> T payload(Class<T> type, byte[] payload)
      throws FrameException {
    return Json.read(type, payload);
  }

  /// A client's line: a request, and the `id` by which its reply is known.
  ///
  /// @param id JSON text (a number, or a string with its quotes), given back as it came
  public record RequestFrame(Optional<String> id, ClientRequest request) {
    static final int ID_CHARACTERS_MAX = 64;
  }
}
