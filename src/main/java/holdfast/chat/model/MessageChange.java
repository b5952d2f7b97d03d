package holdfast.chat.model;

/// A change to one message, recorded so that offline clients can catch up.
///
/// @param id the id of the command
/// @param part the position of this change among those of the same command, from 0
/// @param message the message's id
/// @param account the account that made the change
/// @param detail the emoji of a reaction, the reason for a deletion (only in part 0), or the
///   space-separated ids of removed files; otherwise empty
public record MessageChange(
    long id,
    int part,
    MessageChange.Kind kind,
    long message,
    ConversationId conversation,
    long seq,
    long account,
    String detail) {
  public enum Kind {
    EDITED,
    DELETED,
    /// The message is hidden only from the account that made the change.
    HIDDEN,
    REACTED,
    UNREACTED,
    FILES_REMOVED,
    /// Retention has deleted the message's row.
    EXPIRED
  }
}
