package holdfast.node.members;

import holdfast.replication.log.ServerId;
import holdfast.transport.PeerLinks.Rejection;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/// Tracks which peers reject this server permanently, and decides whether it must stop. A single
/// peer may be wrong, because its membership may be outdated or belong to a lost timeline. Owned by
/// the replica thread.
final class PeerRejections {
  /// A rejected server stops after this time at the latest, unless it has a primary, or is new and
  /// another cluster accepts it.
  static final long STOP_TIMEOUT_NANOS = 10_000_000_000L;

  /// A rejection expires if it is not repeated for this long. Rejected links are retried every
  /// second.
  static final long EXPIRY_NANOS = 5_000_000_000L;

  private final Map<ServerId, Received> rejectedBy = new TreeMap<>();
  private final Set<ServerId> linked = new TreeSet<>();

  /// When the first of the current rejections arrived.
  private long sinceNanos;

  /// @param nanos when the rejection was last received
  private record Received(Rejection rejection, long nanos) {}

  void add(ServerId peer, Rejection rejection, long now) {
    if (rejectedBy.isEmpty()) {
      sinceNanos = now;
    }
    rejectedBy.put(peer, new Received(rejection, now));
  }

  void onLinkUp(ServerId peer) {
    rejectedBy.remove(peer);
    linked.add(peer);
  }

  void onLinkDown(ServerId peer) {
    linked.remove(peer);
  }

  boolean isEmpty() {
    return rejectedBy.isEmpty();
  }

  void removeExpired(long now) {
    rejectedBy.values().removeIf(one -> now - one.nanos() >= EXPIRY_NANOS);
  }

  /// Removes and returns all rejections.
  Map<ServerId, Rejection> drain() {
    Map<ServerId, Rejection> all = new TreeMap<>();
    rejectedBy.forEach((peer, received) -> all.put(peer, received.rejection()));
    rejectedBy.clear();
    return all;
  }

  /// Returns why this server must stop, or empty if it may keep running. The first rejection is not
  /// enough, for three reasons. A new primary may need a removed server's disk to commit the
  /// removal, until most other members know of it. A new server may be rejected by a cluster that
  /// has since been replaced. And a server that has just restarted looks like a copy of itself.
  ///
  /// A last survivor must not accept writes that no other server will ever have (survivor rule 13).
  /// Members that are down neither reject nor accept it, so the reachable members decide.
  ///
  /// @param others the members whose rejections count
  /// @param hasPrimary whether this server knows a primary, which may be itself
  Optional<Rejection> reasonToStop(
      Collection<ServerId> others, boolean hasPrimary, boolean solo, long now) {
    long rejecting =
        others.stream()
            .filter(peer -> codeFrom(peer).filter(code -> !code.equals(Rejection.COPY)).isPresent())
            .count();
    boolean hasTimedOut = now - sinceNanos >= STOP_TIMEOUT_NANOS;
    boolean isRemoved =
        solo
            && others.stream().noneMatch(linked::contains)
            && others.stream()
                .anyMatch(peer -> codeFrom(peer).equals(Optional.of(Rejection.REMOVED)));
    return 2 * rejecting > others.size() || (hasTimedOut && (!hasPrimary || isRemoved))
        ? rejectedBy.values().stream().map(Received::rejection).findFirst()
        : Optional.empty();
  }

  /// Returns the code with which `peer` rejects this server, if it does.
  private Optional<String> codeFrom(ServerId peer) {
    return Optional.ofNullable(rejectedBy.get(peer)).map(received -> received.rejection().code());
  }
}
