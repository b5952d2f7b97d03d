package holdfast.replication;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongPredicate;

/// The reads that wait for a read index (ReadIndex, thesis §6.4). A read is confirmed by a
/// heartbeat round that began after it arrived. All reads that arrive between two rounds share the
/// next one. Few rounds are under way for reads: on a narrow line more would only wait for each
/// other, and the log for them.
final class ReadIndexes {
  /// The maximum number of unconfirmed reads; more are refused.
  static final int WAITING_MAX = 65_536;

  /// The maximum number of unconfirmed rounds with reads.
  static final int ROUNDS_MAX = 4;

  private record Group(long round, long index, List<Long> readIds) {}

  private final List<Long> unasked = new ArrayList<>();
  private final ArrayDeque<Group> asked = new ArrayDeque<>();
  private int waiting;

  /// Returns false if too many reads wait.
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

  /// Removes and answers the reads whose round is confirmed.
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

  /// Refuses all waiting reads, in the order of their arrival.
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
