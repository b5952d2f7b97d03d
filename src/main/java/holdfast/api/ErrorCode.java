package holdfast.api;

/// The `code` of an ERROR, and whether the same request may succeed later or on another server.
public enum ErrorCode {
  BAD_FRAME(false),
  FRAME_TOO_LARGE(false),
  UNKNOWN_TYPE(false),
  BAD_REQUEST(false),
  NOT_LOGGED_IN(false),
  BAD_CREDENTIALS(false),
  /// The password is right, but good only for SET_PASSWORD.
  PASSWORD_EXPIRED(false),
  /// The request needs a more recent sign-in.
  SIGN_IN_AGAIN(false),
  /// The provider of single sign-on cannot be reached, or is set up wrongly.
  PROVIDER_FAILED(false),
  USERNAME_TAKEN(false),
  /// Accounts are made by invitation only, or the invite code given is not valid.
  INVITE_CODE_NEEDED(false),
  NO_SUCH_USER(false),
  NO_SUCH_ROOM(false),
  NO_SUCH_MESSAGE(false),
  /// This server does not have a file that a SEND names.
  FILE_MISSING(false),
  ROOM_EXISTS(false),
  NOT_A_MEMBER(false),
  BLOCKED(false),
  FORBIDDEN(false),
  LIMIT(false),
  INTERNAL(false),
  /// Nobody remembers any more whether an earlier attempt was done; this one was not.
  FORGOTTEN(false),
  /// The connection comes from another machine and is not encrypted.
  TLS_REQUIRED(false),
  RATE_LIMITED(true),
  BUSY(true),
  /// Certainly not done this time; an earlier attempt that got TIMEOUT may be.
  NO_PRIMARY(true),
  BEHIND(true),
  /// The outcome is unknown: only the same request_id makes a retry safe.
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
