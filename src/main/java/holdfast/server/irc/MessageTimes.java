package holdfast.server.irc;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;

/// The ids and senders of the messages that clients of this server were shown last. An answer names
/// the message it answers by its `seq` only, and a message's id has its time, too. Thread-safe.
public final class MessageTimes {
  private static final int MESSAGES_MAX = 16_384;

  /// A message that was shown.
  public record Shown(MessageId id, String sender) {}

  private final ReentrantLock lock = new ReentrantLock();

  /// By conversation and seq, without a time. Guarded by `lock`.
  private final Map<MessageId, Shown> newest =
      new LinkedHashMap<>() {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<MessageId, Shown> eldest) {
          return size() > MESSAGES_MAX;
        }
      };

  public void add(MessageId id, String sender) {
    lock.lock();
    try {
      newest.put(new MessageId(id.conversation(), id.seq(), 0), new Shown(id, sender));
    } finally {
      lock.unlock();
    }
  }

  /// Another message of the same conversation, if it is known.
  public Optional<Shown> neighbour(MessageId id, long seq) {
    lock.lock();
    try {
      return Optional.ofNullable(newest.get(new MessageId(id.conversation(), seq, 0)));
    } finally {
      lock.unlock();
    }
  }
}
