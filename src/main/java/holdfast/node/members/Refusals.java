package holdfast.node.members;

import holdfast.replication.log.ServerId;
import holdfast.transport.PeerLinks.Rejection;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/// Which servers refuse this one for good, and whether it must stop for that. One of them may be
/// wrong: its membership may be outdated, or of a timeline that is lost. Owned by the replica
/// thread.
final class Refusals {
  /// A server that the cluster refuses stops after this time at the latest, unless it has a
  /// primary, or is new and another cluster accepts it.
  static final long LEAVE_NANOS_MAX = 10_000_000_000L;

  /// A refusal that is not repeated for this long is over. Refused links are tried again every
  /// second.
  static final long LAPSE_NANOS = 5_000_000_000L;

  private final Map<ServerId, Heard> refusedBy = new TreeMap<>();
  private final Set<ServerId> linked = new TreeSet<>();

  /// When the first of them came.
  private long sinceNanos;

  /// @param nanos when it was last heard
  private record Heard(Rejection refusal, long nanos) {}

  void add(ServerId peer, Rejection refusal, long now) {
    if (refusedBy.isEmpty()) {
      sinceNanos = now;
    }
    refusedBy.put(peer, new Heard(refusal, now));
  }

  void onLinkUp(ServerId peer) {
    refusedBy.remove(peer);
    linked.add(peer);
  }

  void onLinkDown(ServerId peer) {
    linked.remove(peer);
  }

  boolean isEmpty() {
    return refusedBy.isEmpty();
  }

  void removeLapsed(long now) {
    refusedBy.values().removeIf(one -> now - one.nanos() >= LAPSE_NANOS);
  }

  /// Forgets all and returns them.
  Map<ServerId, Rejection> clear() {
    Map<ServerId, Rejection> all = new TreeMap<>();
    refusedBy.forEach((peer, heard) -> all.put(peer, heard.refusal()));
    refusedBy.clear();
    return all;
  }

  /// Returns why this server must stop, but not at the first refusal. If it was removed, a new
  /// primary may need its disk to commit the removal, until most of the others know of it. If it is
  /// new, the refusing server may belong to a cluster that has been replaced. A copy of a server's
  /// data looks like a server that has just restarted.
  ///
  /// A last survivor must not take writes that nobody else will have (survivor rule 13). Dead
  /// members neither refuse nor accept it, so the word of those that answer is enough.
  ///
  /// @param others the members whose word counts
  /// @param leads whether this server has a primary; itself, if it leads alone
  Optional<Rejection> reasonToStop(
      Collection<ServerId> others, boolean leads, boolean solo, long now) {
    long refusing = others.stream().filter(peer -> says(peer, Rejection.COPY, false)).count();
    boolean isLong = now - sinceNanos >= LEAVE_NANOS_MAX;
    boolean isRemoved =
        solo
            && others.stream().noneMatch(linked::contains)
            && others.stream().anyMatch(peer -> says(peer, Rejection.REMOVED, true));
    return 2 * refusing > others.size() || (isLong && (!leads || isRemoved))
        ? refusedBy.values().stream().map(Heard::refusal).findFirst()
        : Optional.empty();
  }

  /// Whether `peer` refuses this server with `code`, or with another one.
  private boolean says(ServerId peer, String code, boolean isCode) {
    return refusedBy.containsKey(peer)
        && refusedBy.get(peer).refusal().code().equals(code) == isCode;
  }
}
