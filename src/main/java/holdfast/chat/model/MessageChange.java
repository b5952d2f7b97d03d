package holdfast.chat.model;

/// A change of one message, recorded for clients that were offline or have a copy of the message.
///
/// @param id the id of the command
/// @param part numbers the rows of one command from 0
/// @param message the message's id
/// @param account who did it
/// @param detail the emoji of a reaction; the reason of a deletion, in its first row; the ids of
///   removed files, separated by spaces; otherwise empty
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
    /// Hidden from the account only.
    HIDDEN,
    REACTED,
    UNREACTED,
    FILES_REMOVED
  }
}
