package holdfast.server.cluster;

import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.wire.peer.PeerFrame;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.LongFunction;

/// On the primary: compares the backups' running digests with its own, so that a replica whose
/// tables differ is detected, and decides by majority which server is wrong (DESIGN, rule 19). A
/// digest covers everything applied so far: servers that are equal at one index were equal at all
/// earlier ones. Owned by the replica thread.
final class DigestComparison {
  private record Difference(long index, String digest) {}

  private final ServerId self;

  /// The highest index at which each server was equal to this one.
  private final Map<ServerId, Long> equalUpTo = new TreeMap<>();

  /// The last report of each server that differs.
  private final Map<ServerId, Difference> differing = new ConcurrentSkipListMap<>();

  /// Servers that received a snapshot and have not been equal since.
  private final Set<ServerId> unverified = new TreeSet<>();

  private Membership membership = new Membership(0, List.of());

  DigestComparison(ServerId self) {
    this.self = self;
  }

  /// @param digestAt this server's digest at an index, if it is remembered
  void compare(
      ServerId from,
      PeerFrame.Report report,
      LongFunction<Optional<byte[]>> digestAt,
      Membership present) {
    membership = present;
    long index = report.digestIndex();
    Optional<String> own = digestAt.apply(index).map(HexFormat.of()::formatHex);
    if (own.isEmpty() || present.member(from).isEmpty()) {
      return;
    }
    if (own.get().equals(report.digest())) {
      equalUpTo.merge(from, index, Math::max);
      differing.remove(from);
      unverified.remove(from);
      return;
    }
    differing.put(from, new Difference(index, report.digest()));
  }

  /// Discards the reports of servers that are no longer members.
  void onMembership(Membership present) {
    membership = present;
    for (Set<ServerId> servers : List.of(differing.keySet(), equalUpTo.keySet(), unverified)) {
      servers.removeIf(server -> present.member(server).isEmpty());
    }
  }

  /// The servers that differ from this one at an index where a majority equals this one.
  List<ServerId> divergent() {
    return differing.entrySet().stream()
        .filter(entry -> isMajority(1 + equalAt(entry.getValue().index())))
        .map(Map.Entry::getKey)
        .toList();
  }

  /// The log index at which `server` last differed; 0 if it does not.
  long differsAt(ServerId server) {
    return Optional.ofNullable(differing.get(server)).map(Difference::index).orElse(0L);
  }

  private long equalAt(long index) {
    return equalUpTo.entrySet().stream()
        .filter(e -> membership.isVoter(e.getKey()) && !e.getKey().equals(self))
        .filter(e -> e.getValue() >= index)
        .count();
  }

  /// Whether a majority agrees on a digest that differs from this server's.
  boolean isSelfDivergent() {
    return differing.values().stream()
        .anyMatch(one ->
            isMajority(
                differing.entrySet().stream()
                    .filter(e -> membership.isVoter(e.getKey()) && e.getValue().equals(one))
                    .count()));
  }

  private boolean isMajority(long servers) {
    return servers >= membership.quorum();
  }

  /// Discards the reports of `server`, which has received a snapshot.
  void forget(ServerId server) {
    if (differing.remove(server) != null) {
      unverified.add(server);
    }
    equalUpTo.remove(server);
  }

  /// Whether `server` is not known to differ, and has been equal since its last snapshot.
  boolean isConsistent(ServerId server) {
    return !differing.containsKey(server) && !unverified.contains(server);
  }

  /// Any thread: the number of servers that differ from this one.
  int differing() {
    return differing.size();
  }

  /// Called when this server is no longer primary.
  void clear() {
    differing.clear();
    equalUpTo.clear();
    unverified.clear();
  }

  /// The warning for STATUS and the log.
  Optional<Condition> warning() {
    if (differing.isEmpty()) {
      return Optional.empty();
    }
    SortedMap<ServerId, Long> indexes = new TreeMap<>();
    differing.forEach((server, difference) -> indexes.put(server, difference.index()));
    return Optional.of(
        new Condition.DatabaseDiffers(self, indexes, divergent().containsAll(indexes.keySet())));
  }
}
