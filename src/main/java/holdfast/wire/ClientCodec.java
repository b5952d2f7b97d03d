package holdfast.wire;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.ServerEvent;
import holdfast.util.Max;
import holdfast.util.RecordShape;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/// Encodes and decodes the frames of the client protocol, for both clients and servers. Input lines
/// have no trailing newline; output lines end with one.
public final class ClientCodec {
  /// The maximum length of a line in bytes, excluding the newline.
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

  /// Initializes Jackson's request writer and the readers of `responses` before their first use.
  public static void prepare(List<Class<? extends OkPayload>> responses) {
    byte[] _ = request(Optional.empty(), new ClientRequest.Status(RequestHeader.PLAIN));
    responses.forEach(Json::prepareReader);
  }

  /// Parses a request and performs the checks that need no server state: types, lengths, name
  /// syntax and limits. Names are converted to lower case. The bare words PING, STATUS, HELP and
  /// QUIT are requests without an `id`. A duplicate field is a BAD_FRAME error.
  ///
  /// @throws FrameException BAD_FRAME, UNKNOWN_TYPE or BAD_REQUEST, with the request's `id` if it
  ///   could be read
  public static RequestFrame parse(byte[] line) throws FrameException {
    return RequestReader.read(line);
  }

  /// Encodes a successful response. `id` is JSON text, as in `RequestFrame`.
  public static byte[] ok(Optional<String> id, OkPayload payload) {
    return frame(
        "OK", id, payload instanceof OkPayload.Accepted ? new AcceptedPayload(true) : payload);
  }

  /// Encodes an error response. An error without an `id` belongs to no request; it usually says why
  /// the server is closing the connection.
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

  /// Encodes a request. `id` is JSON text, as in `RequestFrame`.
  public static byte[] request(Optional<String> id, ClientRequest request) {
    return RequestWriter.line(id, request);
  }

  /// Parses a line from a server.
  ///
  /// @throws FrameException if the line is not a valid frame, or a required field is missing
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

  /// Parses the payload of an OK response as `type`, which depends on the request.
  ///
  /// @throws FrameException if a field is missing or has the wrong type
  public static <T extends OkPayload> T payload(Class<T> type, byte[] payload)
      throws FrameException {
    return Json.read(type, payload);
  }

  /// A request, and the `id` that matches it with its response.
  ///
  /// @param id JSON text (a number or a quoted string), which the response repeats unchanged
  public record RequestFrame(Optional<String> id, ClientRequest request) {
    static final int ID_CHARACTERS_MAX = 64;
  }
}
