package holdfast.api;

/// The `code` of an ERROR. [#retry] tells whether the same request may succeed later or on another
/// server.
public enum ErrorCode {
  BAD_FRAME(false),
  FRAME_TOO_LARGE(false),
  UNKNOWN_TYPE(false),
  BAD_REQUEST(false),
  NOT_LOGGED_IN(false),
  BAD_CREDENTIALS(false),
  /// The password is correct, but may only be used for SET_PASSWORD.
  PASSWORD_EXPIRED(false),
  /// The request needs a more recent sign-in.
  SIGN_IN_AGAIN(false),
  /// The single sign-on provider is unreachable or misconfigured.
  PROVIDER_FAILED(false),
  USERNAME_TAKEN(false),
  /// Signing up requires an invite code, or the given code is invalid.
  INVITE_CODE_NEEDED(false),
  NO_SUCH_USER(false),
  NO_SUCH_ROOM(false),
  NO_SUCH_MESSAGE(false),
  /// The SEND refers to an attachment that this server does not have.
  FILE_MISSING(false),
  ROOM_EXISTS(false),
  NOT_A_MEMBER(false),
  BLOCKED(false),
  FORBIDDEN(false),
  LIMIT(false),
  /// The message no longer has the text that the edit started from.
  CONFLICT(false),
  /// The SEND was withdrawn before it was applied.
  WITHDRAWN(false),
  INTERNAL(false),
  /// This attempt was not applied, and the cluster no longer knows whether an earlier attempt at
  /// the same request was.
  FORGOTTEN(false),
  /// The connection comes from another machine and is not encrypted.
  TLS_REQUIRED(false),
  RATE_LIMITED(true),
  BUSY(true),
  /// No primary is available. This attempt was certainly not applied. However, if an earlier
  /// attempt at the same request ended with TIMEOUT, that attempt may have been applied.
  NO_PRIMARY(true),
  BEHIND(true),
  /// The outcome is unknown. A retry is safe only if it uses the same request_id.
  TIMEOUT(true),
  DISK_FULL(true),
  SLOW_CONSUMER(true),
  SHUTTING_DOWN(true);

  private final boolean retry;

  ErrorCode(boolean retry) {
    this.retry = retry;
  }

  public boolean retry() {
    return retry;
  }
}
