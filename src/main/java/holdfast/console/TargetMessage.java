package holdfast.console;

import holdfast.api.OkPayload.HistoryMessage;
import holdfast.console.SavedSessions.Unsent;
import java.util.Optional;

/// The message that a command acts on.
///
/// @param seq 0 if the message is `unsent`
/// @param text empty if the message is deleted
/// @param unsent present if no server had acknowledged the message when it was chosen
record TargetMessage(
    String conversation, long seq, String sender, String text, Optional<Unsent> unsent) {
  static TargetMessage of(String conversation, HistoryMessage message) {
    return new TargetMessage(
        conversation, message.seq(), message.sender(), message.text(), Optional.empty());
  }

  static TargetMessage of(String me, Unsent message) {
    return new TargetMessage(message.conversation(), 0, me, message.text(), Optional.of(message));
  }

  TargetMessage deliveredAs(long newSeq) {
    return new TargetMessage(conversation, newSeq, sender, text, Optional.empty());
  }

  boolean isUnsentFile() {
    return unsent.filter(one -> one.kind() == Unsent.Kind.FILE).isPresent();
  }

  boolean isSame(TargetMessage other) {
    return conversation.equals(other.conversation)
        && seq == other.seq
        && (unsent.isEmpty() || other.unsent.filter(unsent.get()::isSame).isPresent());
  }

  /// Quotes the message, like `message ^17 from bob in #town: "lunch?"`.
  ///
  /// @param isRestored whether an earlier start sent the message
  String quote(KnownNames names, boolean isRestored) {
    String kind = isRestored ? "the unconfirmed message" : "the pending message";
    String which = unsent.isPresent() ? kind : "message ^" + seq;
    return "%s from %s in %s: \"%s\""
        .formatted(
            which,
            sender,
            names.label(conversation),
            text.isEmpty() ? "(deleted)" : ConsoleTexts.quoted(text));
  }
}
