package holdfast.chat.model;

/// An account's private flag on a message. The ordinals are stored in the database, so the order
/// must not change.
public enum MessageFlag {
  /// The account was notified of the message, and has not seen it yet.
  UNSEEN(200),
  /// The message is the root of a thread whose replies do not notify the account.
  MUTED(1_000);

  /// The maximum room size at which a mention of all members sets the `UNSEEN` flag for every
  /// member. In larger rooms such a mention sets no flags, because each flag takes a database row.
  public static final int FLAGGED_MEMBERS_MAX = 256;

  private final int messagesMax;

  MessageFlag(int messagesMax) {
    this.messagesMax = messagesMax;
  }

  /// Returns the maximum number of messages on which one account can have this flag.
  public int messagesMax() {
    return messagesMax;
  }
}
