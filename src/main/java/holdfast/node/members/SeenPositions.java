package holdfast.node.members;

import holdfast.replication.Replica;
import holdfast.replication.Role;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.storage.Store;
import holdfast.wire.peer.SeenPosition;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/// Remembers the last committed entry that each member was seen to have on disk. The handshake
/// tells each member its position, so that it notices if it was rolled back (DESIGN, rule 25).
///
/// The primary observes the positions, and reports them to the backups. An outdated position is
/// still true, so they are saved lazily. Owned by the replica thread.
public final class SeenPositions {
  private static final long SAVE_INTERVAL_NANOS = 1_000_000_000L;

  private final Replica replica;
  private final Store store;
  private final Map<ServerId, LogPosition> positions;
  private long savedNanos;

  public SeenPositions(Replica replica, Store store, long nowNanos) {
    this.replica = replica;
    this.store = store;
    this.positions = new ConcurrentHashMap<>(store.seenPositions());
    this.savedNanos = nowNanos;
  }

  /// Returns the position of `member`, if it is known. May be called from any thread.
  public Optional<SeenPosition> of(ServerId member) {
    return Optional.ofNullable(positions.get(member)).map(at -> SeenPosition.of(member, at));
  }

  /// Returns the positions of all members, for the primary's report.
  public List<SeenPosition> all() {
    return replica.membership().members().stream()
        .flatMap(member -> of(member.id()).stream())
        .toList();
  }

  public void onPrimaryReport(List<SeenPosition> reported) {
    reported.forEach(seen -> advance(seen.serverId(), seen.position()));
  }

  /// Observes the members if this server is primary, and saves the positions if that is due.
  public void onTime(long nowNanos) {
    if (replica.role() == Role.PRIMARY) {
      replica.membership().members().stream().map(Member::id).forEach(this::observe);
    }
    if (nowNanos - savedNanos >= SAVE_INTERVAL_NANOS) {
      savedNanos = nowNanos;
      positions.keySet().removeIf(id -> replica.membership().member(id).isEmpty());
      Map<ServerId, LogPosition> others = new HashMap<>(positions);
      others.remove(replica.self());
      store.saveSeenPositions(others);
    }
  }

  /// Records only entries of the current term. A log that ends at or after such an entry contains
  /// it, which is not true of an entry that was committed in a later term (thesis §3.6.2).
  private void observe(ServerId member) {
    long index = Math.min(replica.matchIndex(member), replica.commitIndex());
    if (replica.termAt(index).equals(Optional.of(replica.term()))) {
      advance(member, new LogPosition(replica.term(), index));
    }
  }

  private void advance(ServerId member, LogPosition position) {
    positions.merge(member, position, (known, now) -> known.compareTo(now) < 0 ? now : known);
  }
}
