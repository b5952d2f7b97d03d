package holdfast.chat.model;

/// The result of a command. A duplicate returns the outcome of the original command, including its
/// id.
public sealed interface Outcome {
  /// Returns the command's id, which clients see as `index`.
  long id();

  /// The command was applied.
  record Done(long id) implements Outcome {}

  /// A message was stored.
  record Sent(long id, ConversationId conversation, long seq, long time) implements Outcome {}

  /// The command was rejected and changed nothing. `message` explains why, and what the user can
  /// do. That text is stored with the request, but is not covered by any checksum.
  record Rejected(long id, RejectionCode code, String message) implements Outcome {}
}
