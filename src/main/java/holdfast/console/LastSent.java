package holdfast.console;

import holdfast.api.OkPayload;
import holdfast.api.OkPayload.HistoryMessage;
import java.util.Optional;
import java.util.function.Predicate;

/// The last message that the user sent or queued, in any conversation and on any device. Only this
/// message can be edited or deleted without a question, and only while no later line has failed.
final class LastSent {
  private static final long NO_CHOICE = -1;

  private final OpenConversation selection;

  /// Empty if the message is unknown, was deleted, or is still being prepared.
  private volatile Optional<TargetMessage> last = Optional.empty();

  /// The servers' time of the last message that they acknowledged to this console.
  private long acknowledgedAt;

  /// Whether a line was held, rejected or unknown since the user entered their last message. An
  /// `/edit` may be meant for that line.
  private boolean hasFailedLine;

  /// The choice of a conversation during which a line failed or a message went elsewhere, unless a
  /// message has gone to that conversation since. Opening a conversation is a new choice.
  private long interruptedChoice = NO_CHOICE;

  /// The choice during which a line went elsewhere or may have been meant to, unless a message has
  /// gone to the open conversation since. The next lines may be the rest of a paste.
  private long divertedChoice = NO_CHOICE;

  LastSent(OpenConversation selection) {
    this.selection = selection;
  }

  void onLineFailed() {
    hasFailedLine = true;
    interruptedChoice = selection.choice();
  }

  /// Records that a message was rejected. That is no failed later line: at a terminal, `/edit` and
  /// `/delete` act on that message.
  void onRejected() {
    interruptedChoice = selection.choice();
  }

  /// Records that a message or a file is being sent to `conversation`.
  void onWriting(String conversation) {
    interruptedChoice = conversation.equals(selection.name()) ? NO_CHOICE : selection.choice();
  }

  /// Records a line with text that is, or may be, meant for another than the open conversation.
  void onDiverted() {
    divertedChoice = selection.choice();
  }

  /// Records that the user has entered a message for `conversation`.
  void onAddressed(String conversation) {
    divertedChoice = conversation.equals(selection.name()) ? NO_CHOICE : selection.choice();
  }

  boolean isDiverted() {
    return divertedChoice == selection.choice();
  }

  /// Returns true if a line failed or a message went elsewhere since the user last opened or wrote
  /// to the open conversation.
  boolean isInterrupted() {
    return interruptedChoice == selection.choice();
  }

  boolean hasFailedLine() {
    return hasFailedLine;
  }

  /// Records that the user has entered a message. A lookup may precede `onQueued`.
  void onEntered() {
    last = Optional.empty();
    hasFailedLine = false;
  }

  void onQueued(TargetMessage message) {
    last = Optional.of(message);
  }

  void onAcknowledged(TargetMessage queued, OkPayload.Sent done) {
    acknowledgedAt = Math.max(acknowledgedAt, done.time());
    last = last.map(one -> one.equals(queued) ? queued.deliveredAs(done.seq()) : one);
  }

  /// Records a message from another device. After a reconnect, it may be older than those that this
  /// console has sent.
  void onOwnMessage(String conversation, HistoryMessage message) {
    if (message.time() > acknowledgedAt) {
      last = Optional.of(TargetMessage.of(conversation, message));
    }
  }

  /// Returns the last message, if it is known and went to `conversation`. Needs no lock.
  Optional<TargetMessage> in(String conversation) {
    return last.filter(one -> one.conversation().equals(conversation));
  }

  void forgetIf(Predicate<TargetMessage> condition) {
    last = last.filter(condition.negate());
  }
}
