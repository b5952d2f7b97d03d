package holdfast.replication;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongPredicate;

/// The reads that are waiting for a read index (thesis §6.4). A read is confirmed by a heartbeat
/// round that began after it arrived. All reads that arrive between two rounds share the next one.
/// The number of rounds in flight is limited, because on a slow link more rounds would only delay
/// each other and log replication.
final class ReadIndexes {
  /// The maximum number of unconfirmed reads. Further reads are rejected.
  static final int WAITING_MAX = 65_536;

  /// The maximum number of unconfirmed rounds with reads.
  static final int ROUNDS_MAX = 4;

  private record Group(long round, long index, List<Long> readIds) {}

  private final List<Long> unasked = new ArrayList<>();
  private final ArrayDeque<Group> asked = new ArrayDeque<>();
  private int waiting;

  /// Adds a read. Returns false if too many reads are waiting.
  boolean add(long readId) {
    if (waiting >= WAITING_MAX) {
      return false;
    }
    unasked.add(readId);
    waiting++;
    return true;
  }

  boolean roundWanted() {
    return !unasked.isEmpty() && asked.size() < ROUNDS_MAX;
  }

  /// Assigns the new reads to `round`, which begins now. `index` is the commit index that they must
  /// see.
  void asked(long round, long index) {
    asked.addLast(new Group(round, index, List.copyOf(unasked)));
    unasked.clear();
  }

  /// Removes the reads whose round is confirmed, and returns their responses.
  List<Answer.ReadReady> takeReady(LongPredicate confirmed) {
    List<Answer.ReadReady> ready = new ArrayList<>();
    while (!asked.isEmpty() && confirmed.test(asked.getFirst().round())) {
      Group group = asked.removeFirst();
      for (long readId : group.readIds()) {
        ready.add(new Answer.ReadReady(readId, group.index()));
      }
    }
    waiting -= ready.size();
    return ready;
  }

  /// Removes all waiting reads, and returns their rejections in arrival order.
  List<Answer.ReadRefused> takeAll() {
    List<Answer.ReadRefused> refused = new ArrayList<>();
    for (Group group : asked) {
      for (long readId : group.readIds()) {
        refused.add(new Answer.ReadRefused(readId));
      }
    }
    for (long readId : unasked) {
      refused.add(new Answer.ReadRefused(readId));
    }
    asked.clear();
    unasked.clear();
    waiting = 0;
    return refused;
  }
}
