package holdfast.wire;

import holdfast.api.ErrorCode;
import java.util.Optional;

/// Thrown if a frame is invalid. The message names the field or the byte offset. It never quotes
/// the input, so it is safe to log.
public final class FrameException extends Exception {
  private static final long serialVersionUID = 1L;

  private final ErrorCode code;
  private final String id;
  private final String type;

  public FrameException(ErrorCode code, String message) {
    this(code, message, "", "");
  }

  private FrameException(ErrorCode code, String message, String id, String type) {
    // No stack trace: invalid lines are common, and must not cost more than valid ones.
    super(message, null, false, false);
    this.code = code;
    this.id = id;
    this.type = type;
  }

  /// Returns a copy that carries the frame's id and type. Either may be empty if it could not be
  /// read.
  FrameException withFrame(Optional<String> frameId, String frameType) {
    return new FrameException(code, getMessage(), frameId.orElse(""), frameType);
  }

  static FrameException badFrame(String message) {
    return new FrameException(ErrorCode.BAD_FRAME, message);
  }

  public static FrameException badRequest(String message) {
    return new FrameException(ErrorCode.BAD_REQUEST, message);
  }

  /// Returns the value of a field that is required only in some cases.
  ///
  /// @throws FrameException BAD_REQUEST if it is absent
  public static <T> T require(String field, Optional<T> value) throws FrameException {
    return value.orElseThrow(() -> badRequest("`" + field + "` is missing"));
  }

  /// Returns the error code for the response: BAD_FRAME, UNKNOWN_TYPE or BAD_REQUEST.
  public ErrorCode code() {
    return code;
  }

  /// Returns the request's `id` as JSON text, if it could be read.
  public Optional<String> id() {
    return id.isEmpty() ? Optional.empty() : Optional.of(id);
  }

  /// Returns the frame's `type`, if it is a known one. The caller needs it to check
  /// `RequestTypes.needsLogin`, because NOT_LOGGED_IN takes precedence over BAD_REQUEST.
  public Optional<String> type() {
    return type.isEmpty() ? Optional.empty() : Optional.of(type);
  }
}
