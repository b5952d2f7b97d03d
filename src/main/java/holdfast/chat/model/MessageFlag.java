package holdfast.chat.model;

/// An account's private flag on a message. In the order of their numbers on disk, which must not
/// change.
public enum MessageFlag {
  /// The message notified the account, which has not seen it yet.
  UNSEEN(200),
  /// Replies in the thread of this root do not notify the account.
  MUTED(1_000);

  /// In a larger room, a mention of all members sets no `UNSEEN` flags: each costs a row.
  public static final int FLAGGED_MEMBERS_MAX = 256;

  private final int messagesMax;

  MessageFlag(int messagesMax) {
    this.messagesMax = messagesMax;
  }

  /// The number of messages on which one account can have this flag.
  public int messagesMax() {
    return messagesMax;
  }
}
