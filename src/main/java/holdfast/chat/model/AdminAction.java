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
  /// The number of newest actions that are kept at any age, not counting permanent ones. Before
  /// command version 3, no others were kept.
  public static final int NEWEST_KEPT = 10_000;

  /// Every action is kept at least this long.
  public static final long RETENTION_MS = 366 * ChatLimits.DAY_MS;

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

  /// Whether this action is kept for ever. An administrator who resets a password can enter the
  /// account, and must not be able to hide that from its owner.
  public boolean isPermanent() {
    return kind == Kind.RESET_PASSWORD && by != 0;
  }
}
