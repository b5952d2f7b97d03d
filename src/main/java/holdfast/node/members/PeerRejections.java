package holdfast.node.members;

import holdfast.replication.log.ServerId;
import holdfast.transport.PeerLinks.Rejection;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/// Tracks which peers reject this server permanently, and decides whether this server must stop. A
/// single rejecting peer may be wrong, because its membership may be outdated or belong to a lost
/// timeline. Owned by the replica thread.
final class PeerRejections {
  /// How long this server keeps running after a minority of its peers has begun to reject it. In
  /// two cases the server keeps running even after this timeout: if it knows a primary (see
  /// `reasonToStop` for an exception), or if it has no data yet and an existing cluster accepts it.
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

  /// Returns why this server must stop, or empty if it may keep running. It stops if a majority of
  /// `others` rejects it, or if it is still rejected after `STOP_TIMEOUT_NANOS` and knows no
  /// primary. A single rejection is not enough to stop at once, for three reasons:
  ///
  /// - Until most members know that this server was removed, a new primary may need it to commit
  ///   the removal.
  /// - A new server may be rejected by a leftover member of a cluster that has since been replaced.
  /// - A peer may mistake a server that has just restarted for a second copy of that server.
  ///
  /// A server that continues alone always knows a primary, namely itself. It nevertheless stops
  /// after the timeout if a member reports that it was removed, and no member accepts its
  /// connection. Otherwise it would accept writes that never reach another server (DESIGN, rule
  /// 38).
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
