package holdfast.session;

import holdfast.chat.model.ConversationId;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/// Limits the typing notifications that one connection may cause. Owned by the replica thread.
final class TypingLimit {
  /// Minimum interval between two typing notifications for the same conversation. A notification
  /// for a different conversation may follow after a quarter of this interval.
  private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final int CONVERSATIONS_PER_INTERVAL = 4;

  private Optional<ConversationId> last = Optional.empty();
  private long lastNanos;

  /// Records a typing notification and returns true if it may be sent. Returns false if it follows
  /// the previous notification too closely.
  public boolean take(ConversationId conversation, long nowNanos) {
    if (last.isPresent()) {
      long wait =
          last.get().equals(conversation)
              ? INTERVAL_NANOS
              : INTERVAL_NANOS / CONVERSATIONS_PER_INTERVAL;
      if (nowNanos - lastNanos < wait) {
        return false;
      }
    }
    last = Optional.of(conversation);
    lastNanos = nowNanos;
    return true;
  }
}
