package holdfast.client;

import holdfast.api.ServerEvent;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/// Filters out duplicate events, and tracks the cursor from which to resume after a failover.
/// Duplicates are not expected, because a server resumes right after the cursor given in LOGIN; the
/// filter is only a safeguard. Owned by the client's loop.
final class EventDeduplicator {
  /// Maximum number of conversations whose last message is tracked. Beyond that, the least recently
  /// used conversation is evicted.
  static final int CONVERSATIONS_MAX = 4_096;

  private record Last(long seq, long time) {
    static final Last NONE = new Last(0, 0);
  }

  private final Map<String, Last> lastMessages =
      new LinkedHashMap<>(16, 0.75f, true) {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Last> eldest) {
          return size() > CONVERSATIONS_MAX;
        }
      };
  private Optional<String> cursor = Optional.empty();

  /// Returns the cursor of the last admitted event.
  Optional<String> cursor() {
    return cursor;
  }

  /// Starts a new stream of events at the cursor `start`.
  void restart(String start) {
    lastMessages.clear();
    cursor = Optional.of(start);
  }

  void clear() {
    lastMessages.clear();
    cursor = Optional.empty();
  }

  /// Returns true if the event is new, and records it.
  boolean admit(ServerEvent event) {
    return switch (event) {
      case ServerEvent.Message message -> {
        Last last = lastMessages.getOrDefault(message.conversation(), Last.NONE);
        // Compare the time as well as `seq`, because a low `seq` does not prove that the message is
        // a duplicate. A new conversation can reuse the name of a closed room or of a guest who has
        // left, and its `seq` then starts over.
        boolean isNew = message.seq() > last.seq() || message.time() > last.time();
        boolean fresh = isNew && advance(message.cursor());
        if (fresh) {
          lastMessages.put(message.conversation(), new Last(message.seq(), message.time()));
        }
        yield fresh;
      }
      case ServerEvent.Resumable resumable -> advance(resumable.cursor());
      case ServerEvent _ -> true;
    };
  }

  private boolean advance(String next) {
    if (cursor.isPresent() && cursor.get().equals(next)) {
      return false;
    }
    cursor = Optional.of(next);
    return true;
  }
}
