package holdfast.chat.model;

/// Why a command of the log changed nothing. The names equal the protocol's error codes.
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
  LIMIT
}
