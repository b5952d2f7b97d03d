package holdfast.chat.model;

/// The reason why the state machine rejected a command. The names are the protocol's error codes.
/// They are stored and hashed, and must not change.
public enum RejectionCode {
  BAD_REQUEST,
  FORGOTTEN,
  NOT_LOGGED_IN,
  BAD_CREDENTIALS,
  USERNAME_TAKEN,
  INVITE_CODE_NEEDED,
  NO_SUCH_USER,
  NO_SUCH_ROOM,
  NO_SUCH_MESSAGE,
  ROOM_EXISTS,
  NOT_A_MEMBER,
  BLOCKED,
  FORBIDDEN,
  CONFLICT,
  WITHDRAWN,
  LIMIT
}
