package holdfast.api.service;

import holdfast.api.ErrorCode;
import holdfast.chat.model.Outcome;
import java.util.OptionalLong;

/// Thrown to reject a request. A rejection is an expected outcome, so this exception has no stack
/// trace.
public final class RequestRejectedException extends Exception {
  private static final long serialVersionUID = 1L;

  private final ErrorCode code;
  private final long retryAfterMs;
  private final boolean isRoomReplaced;

  public RequestRejectedException(ErrorCode code, String message) {
    this(code, message, -1);
  }

  public RequestRejectedException(ErrorCode code, String message, long retryAfterMs) {
    this(code, message, retryAfterMs, false);
  }

  private RequestRejectedException(
      ErrorCode code, String message, long retryAfterMs, boolean isRoomReplaced) {
    super(message, null, false, false);
    this.code = code;
    this.retryAfterMs = retryAfterMs;
    this.isRoomReplaced = isRoomReplaced;
  }

  /// Returns the rejection of a write whose room has been deleted, and whose name is taken again.
  public static RequestRejectedException roomReplaced(String name) {
    return new RequestRejectedException(
        ErrorCode.NO_SUCH_ROOM,
        "the room for which this was written is gone, and %s is now another room".formatted(name),
        -1,
        true);
  }

  /// Returns the exception for a write that the state machine has rejected.
  public static RequestRejectedException of(Outcome.Rejected rejected) {
    return new RequestRejectedException(
        ErrorCode.valueOf(rejected.code().name()), rejected.message());
  }

  public static RequestRejectedException shuttingDown() {
    return new RequestRejectedException(
        ErrorCode.SHUTTING_DOWN, "this server is stopping; retry the request on another server");
  }

  /// Returns the rejection of a sign-in or a write by a backup that is far behind the primary.
  public static RequestRejectedException lagging() {
    return new RequestRejectedException(
        ErrorCode.SHUTTING_DOWN,
        "request not processed: this server is far behind the primary; use another server");
  }

  public ErrorCode code() {
    return code;
  }

  public boolean isRoomReplaced() {
    return isRoomReplaced;
  }

  /// Returns the response to send to the client.
  public Response.Rejected response() {
    return new Response.Rejected(
        code,
        getMessage(),
        retryAfterMs < 0 ? OptionalLong.empty() : OptionalLong.of(retryAfterMs));
  }

  /// Returns whether stale data on this server could have caused the rejection. If so, the server
  /// must catch up to a read index before it rejects the request (see "Any server" in
  /// docs/PROTOCOL.md).
  public boolean mayBeCausedByLag() {
    return switch (code) {
      case NO_SUCH_USER,
          NO_SUCH_ROOM,
          NO_SUCH_MESSAGE,
          FILE_MISSING,
          NOT_A_MEMBER,
          BAD_CREDENTIALS ->
          true;
      case BAD_FRAME,
          FRAME_TOO_LARGE,
          UNKNOWN_TYPE,
          BAD_REQUEST,
          NOT_LOGGED_IN,
          PASSWORD_EXPIRED,
          SIGN_IN_AGAIN,
          PROVIDER_FAILED,
          USERNAME_TAKEN,
          INVITE_CODE_NEEDED,
          ROOM_EXISTS,
          BLOCKED,
          FORBIDDEN,
          LIMIT,
          CONFLICT,
          WITHDRAWN,
          INTERNAL,
          FORGOTTEN,
          TLS_REQUIRED,
          RATE_LIMITED,
          BUSY,
          NO_PRIMARY,
          BEHIND,
          TIMEOUT,
          DISK_FULL,
          SLOW_CONSUMER,
          SHUTTING_DOWN ->
          false;
    };
  }

  /// Returns the rejection of a request whose connection has closed. No client receives it.
  public static RequestRejectedException closed() {
    return new RequestRejectedException(ErrorCode.SHUTTING_DOWN, "the connection is closed");
  }
}
