package holdfast.chat.model;

/// An entry in the replicated audit log of operators' and administrators' actions, and of the rooms
/// and accounts that users have deleted.
///
/// @param id the id of the command
/// @param by the acting account, or 0 for an operator
/// @param account the affected account, or 0 if there is none
/// @param room the affected room, or 0 if there is none
/// @param detail depends on the kind, and never contains a secret
public record AdminAction(
    long id, long time, long by, Kind kind, long account, long room, String detail) {
  /// The number of most recent actions that are kept regardless of their age. Permanent actions do
  /// not count toward this number. From command version 3 on, older actions are also kept until
  /// `RETENTION_MS` has passed. Before that, they are deleted immediately, unless they are
  /// permanent.
  ///
  /// Password resets by administrators are permanent. An administrator who resets a password can
  /// sign in to the account, and must not be able to hide the reset from the account's owner.
  public static final int NEWEST_KEPT = 10_000;

  /// Every action is kept at least this long.
  public static final long RETENTION_MS = 366 * ChatLimits.DAY_MS;

  /// The `detail` of a DELETE_ACCOUNT that begins an erasure. It is stored, and must not change.
  public static final String WITH_MESSAGES = "with messages";

  /// The kinds of action. Their names are stored in the database, and must not change.
  public enum Kind {
    CREATE_ACCOUNT,
    RESET_PASSWORD,
    DISABLE_ACCOUNT,
    ENABLE_ACCOUNT,
    /// An account was marked as a bot, or got another responsible person, whom `detail` names.
    MARK_BOT,
    UNMARK_BOT,
    END_SESSION,
    APPOINT_ADMINISTRATOR,
    DISMISS_ADMINISTRATOR,
    /// `detail` is the account's name before.
    RENAME_ACCOUNT,
    /// `detail` is the room's name before, unless the room is private.
    RENAME_ROOM,
    MAKE_EXTERNAL,
    END_EXTERNAL,
    /// A link for external accounts was created or updated. `detail` is its number of uses.
    ISSUE_EXTERNAL_LINK,
    /// The registration mode was changed. `detail` is the new `Registration`.
    SET_REGISTRATION,
    /// An invite code was created or updated. `detail` is its number of uses.
    ISSUE_INVITE_CODE,
    END_INVITE_CODE,
    GIVE_ROOM,
    /// Accounts were added to `room`. `detail` is their number, and `account` is set if it is 1.
    ADD_MEMBERS,
    SET_DEFAULT_ROOM,
    END_DEFAULT_ROOM,
    /// An announcement was sent. `detail` is the beginning of its text, until its author is erased.
    ANNOUNCE,
    /// Files were removed. `detail` is their number.
    REMOVE_FILES,
    STOP_WRITES,
    RESUME_WRITES,
    /// `detail` is the age in days, or 0 if retention was turned off.
    SET_RETENTION,
    HOLD_ROOM,
    LIFT_HOLD,
    /// `detail` is the number of messages that retention deleted in the day that began at `time`.
    EXPIRE_MESSAGES,
    REQUIRE_SSO,
    LIFT_SSO,
    EXEMPT_FROM_SSO,
    END_SSO_EXEMPTION,
    /// A room was deleted. `detail` is the number of its messages, unless it went with an account.
    DELETE_ROOM,
    /// An account was deleted. `detail` is `with messages` if its messages were to go, too.
    DELETE_ACCOUNT,
    /// A deleted account lost its name, which is in `detail`.
    ERASE_ACCOUNT,
    /// `account` became an owner of `room`, because an owner was disabled, deleted or made
    /// external. Never stored.
    PROMOTE_OWNER
  }
}
