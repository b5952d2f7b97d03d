package holdfast.console;

import holdfast.api.OkPayload;
import holdfast.api.OkPayload.HistoryMessage;
import java.util.Optional;
import java.util.function.Predicate;

/// The last message that the user sent or queued, in any conversation and on any device. Only this
/// message can be edited or deleted without a question.
final class LastSent {
  /// Empty if the message is unknown, was deleted, or is still being prepared.
  private Optional<TargetMessage> last = Optional.empty();

  /// The servers' time of the last message that they acknowledged to this console.
  private long acknowledgedAt;

  void onQueued(TargetMessage message) {
    last = Optional.of(message);
  }

  void onAcknowledged(TargetMessage queued, OkPayload.Sent done) {
    acknowledgedAt = Math.max(acknowledgedAt, done.time());
    last = last.map(one -> one.equals(queued) ? queued.deliveredAs(done.seq()) : one);
  }

  /// Records a file, or a message from another device. After a reconnect, it may be older than
  /// those that this console has sent.
  void onOwnMessage(String conversation, HistoryMessage message) {
    if (message.time() > acknowledgedAt) {
      last = Optional.of(TargetMessage.of(conversation, message));
    }
  }

  /// Returns the last message, if it is known and went to `conversation`.
  Optional<TargetMessage> in(String conversation) {
    return last.filter(one -> one.conversation().equals(conversation));
  }

  void forgetIf(Predicate<TargetMessage> condition) {
    last = last.filter(condition.negate());
  }
}
