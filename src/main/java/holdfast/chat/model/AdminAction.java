package holdfast.chat.model;

/// An entry in the replicated record of what operators and administrators have done.
///
/// @param id the id of the command
/// @param by the administrator's account; 0: an operator
/// @param account the account that was changed; 0: none
/// @param room the room that was changed; 0: none
/// @param detail depends on the kind; never a secret
public record AdminAction(
    long id, long time, long by, Kind kind, long account, long room, String detail) {
  /// The number of actions that are kept, not counting permanent ones.
  public static final int KEPT_MAX = 10_000;

  /// Rows store the names, so these must not change.
  public enum Kind {
    CREATE_ACCOUNT,
    RESET_PASSWORD,
    DISABLE_ACCOUNT,
    ENABLE_ACCOUNT,
    END_SESSION,
    APPOINT_ADMINISTRATOR,
    DISMISS_ADMINISTRATOR,
    /// The detail is the new `Registration`.
    SET_REGISTRATION,
    /// The detail is the number of uses.
    ISSUE_INVITE_CODE,
    END_INVITE_CODE,
    GIVE_ROOM,
    /// The detail is the beginning of the text.
    ANNOUNCE,
    /// The detail is the number of files.
    REMOVE_FILES,
    STOP_WRITES,
    RESUME_WRITES
  }

  /// Whether newer actions never displace this one. An administrator who resets a password can
  /// enter the account, and must not be able to hide that from its owner.
  public boolean isPermanent() {
    return kind == Kind.RESET_PASSWORD && by != 0;
  }
}
