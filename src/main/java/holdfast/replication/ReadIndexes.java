package holdfast.replication;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongPredicate;

/// The reads that are waiting for a read index (thesis §6.4). A read is confirmed by a heartbeat
/// round that began after the read arrived. All reads that arrive between two rounds are confirmed
/// together by the later round. The number of rounds in flight is limited, because on a slow link
/// additional rounds would only delay earlier rounds and log replication.
final class ReadIndexes {
  /// The maximum number of unconfirmed reads. Further reads are rejected.
  static final int WAITING_MAX = 65_536;

  /// The maximum number of unconfirmed heartbeat rounds that were started for reads.
  static final int ROUNDS_MAX = 4;

  private record Group(long round, long index, List<Long> readIds) {}

  private final List<Long> unassigned = new ArrayList<>();
  private final ArrayDeque<Group> assigned = new ArrayDeque<>();
  private int waiting;

  /// Adds a read. Returns false if too many reads are waiting.
  boolean add(long readId) {
    if (waiting >= WAITING_MAX) {
      return false;
    }
    unassigned.add(readId);
    waiting++;
    return true;
  }

  boolean needsRound() {
    return !unassigned.isEmpty() && assigned.size() < ROUNDS_MAX;
  }

  /// Assigns the new reads to `round`, which begins now. `index` is the commit index that they must
  /// see.
  void assign(long round, long index) {
    assigned.addLast(new Group(round, index, List.copyOf(unassigned)));
    unassigned.clear();
  }

  /// Removes the reads whose round is confirmed, and returns their responses.
  List<ReplicaResponse.ReadReady> takeReady(LongPredicate confirmed) {
    List<ReplicaResponse.ReadReady> ready = new ArrayList<>();
    while (!assigned.isEmpty() && confirmed.test(assigned.getFirst().round())) {
      Group group = assigned.removeFirst();
      for (long readId : group.readIds()) {
        ready.add(new ReplicaResponse.ReadReady(readId, group.index()));
      }
    }
    waiting -= ready.size();
    return ready;
  }

  /// Removes all waiting reads, and returns their rejections in arrival order.
  List<ReplicaResponse.ReadRejected> takeAll() {
    List<ReplicaResponse.ReadRejected> rejected = new ArrayList<>();
    for (Group group : assigned) {
      for (long readId : group.readIds()) {
        rejected.add(new ReplicaResponse.ReadRejected(readId));
      }
    }
    for (long readId : unassigned) {
      rejected.add(new ReplicaResponse.ReadRejected(readId));
    }
    assigned.clear();
    unassigned.clear();
    waiting = 0;
    return rejected;
  }
}
