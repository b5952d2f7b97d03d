package holdfast.node.members;

import holdfast.node.status.Condition;
import holdfast.replication.Replica;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.wire.peer.PeerIdentity;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/// Decides whether this server must stop because a restore has replaced its cluster (DESIGN, rule
/// 24). Owned by the replica thread.
///
/// A *successor* is a server that this server has dialled at the address of a member, and whose
/// cluster was restored from this one, or over its data. A test copy has the same ids and may dial
/// this server, but it does not answer at a member's address.
///
/// A server that knows a primary only warns. Otherwise it takes no part in elections, and retires
/// unless a primary reaches it in time.
public final class Retirement {
  /// How long a server must lack a primary before it retires. A server that has lost its primary
  /// still takes part in elections for this long, so a working cluster survives a failover.
  static final long TIMEOUT_NANOS = 10_000_000_000L;

  /// A successor is forgotten if it has not answered for this long. It is dialled every second.
  static final long EXPIRY_NANOS = 15_000_000_000L;

  /// The most that one call of `onTime` adds to the time without a primary. A server that was
  /// paused has not listened for one.
  private static final long STEP_NANOS_MAX = 1_000_000_000L;

  private final Replica replica;
  private final Supplier<Optional<String>> clusterId;
  private final Predicate<String> isOverruled;
  private final Consumer<String> retire;

  /// The members that this process has dialled at least once, with any result.
  private final Set<ServerId> dialled = new TreeSet<>();

  /// Whether all members were dialled at some time. Members that are added later do not matter.
  private boolean hasDialledAll;

  private Optional<Successor> successor = Optional.empty();

  /// How much longer this server may take part in elections although it knows a successor.
  private long graceNanos;

  /// How long this server has known a successor, and no primary.
  private long waitedNanos;

  private long lastNanos;

  private record Successor(ServerId server, String cluster, long seenNanos) {}

  /// @param isOverruled tests whether an operator has chosen this cluster over the one with that id
  /// @param retire stops this server, given the id of the successor's cluster
  public Retirement(
      Replica replica,
      Supplier<Optional<String>> clusterId,
      Predicate<String> isOverruled,
      Consumer<String> retire,
      long nowNanos) {
    this.replica = replica;
    this.clusterId = clusterId;
    this.isOverruled = isOverruled;
    this.retire = retire;
    this.lastNanos = nowNanos;
  }

  /// Called when an attempt to dial `peer` has ended, after [#onAnswer].
  public void onDialled(ServerId peer) {
    dialled.add(peer);
  }

  /// Called when this server has dialled `peer`, and the server `other` has answered.
  public void onAnswer(ServerId peer, PeerIdentity other, long nowNanos) {
    boolean replacesUs = clusterId.get().filter(other.content().replaces()::contains).isPresent();
    boolean isAtMember =
        replica.membership().member(peer).filter(member -> listensAt(other, member)).isPresent();
    Optional<String> cluster =
        other.clusterId().filter(id -> replacesUs && isAtMember && !isOverruled.test(id));
    if (cluster.isPresent()) {
      successor = Optional.of(new Successor(peer, cluster.get(), nowNanos));
    } else {
      successor = successor.filter(known -> !known.server().equals(peer));
    }
  }

  /// A member is also dialled at its address in the config file, which may be outdated. So the
  /// address that the server announces must be the member's, too.
  private static boolean listensAt(PeerIdentity server, Member member) {
    return server
        .address()
        .filter(at -> at.host().equals(member.host()) && at.peerPort() == member.peerPort())
        .isPresent();
  }

  /// Returns whether this server may vote for another one.
  public boolean mayVote() {
    return successor.isEmpty() || graceNanos > 0 || replica.primary().isPresent();
  }

  /// Returns whether this server may become primary. After its start, it must first have looked for
  /// a successor at every member's address.
  public boolean mayBecomePrimary() {
    hasDialledAll =
        hasDialledAll
            || clusterId.get().isEmpty()
            || replica.primary().isPresent()
            || replica.membership().members().stream()
                .map(Member::id)
                .allMatch(id -> id.equals(replica.self()) || dialled.contains(id));
    return hasDialledAll && mayVote();
  }

  /// Retires this server if that is due.
  public void onTime(long nowNanos) {
    long step = Math.min(nowNanos - lastNanos, STEP_NANOS_MAX);
    lastNanos = nowNanos;
    successor = successor.filter(known -> nowNanos - known.seenNanos() < EXPIRY_NANOS);
    boolean hasPrimary = replica.primary().isPresent();
    hasDialledAll |= hasPrimary;
    graceNanos = hasPrimary ? TIMEOUT_NANOS : Math.max(0, graceNanos - step);
    waitedNanos = hasPrimary || successor.isEmpty() ? 0 : waitedNanos + step;
    if (waitedNanos >= TIMEOUT_NANOS) {
      retire.accept(successor.orElseThrow().cluster());
    }
  }

  /// Returns the warning about a successor.
  public List<Condition> warnings() {
    return successor.stream()
        .<Condition>map(known -> new Condition.Replaced(known.server(), known.cluster()))
        .toList();
  }
}
