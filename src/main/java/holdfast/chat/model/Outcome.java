package holdfast.chat.model;

/// The result of a command. A repeat returns the first outcome, with the first command's id.
public sealed interface Outcome {
  /// The command's id; clients see it as `index`.
  long id();

  /// The command was applied.
  record Done(long id) implements Outcome {}

  /// A message was stored.
  record Sent(long id, ConversationId conversation, long seq, long time) implements Outcome {}

  /// The command changed nothing. `message` says in one sentence why and what to do.
  record Rejected(long id, RejectionCode code, String message) implements Outcome {}
}
