package holdfast.node.members;

import holdfast.node.status.Condition;
import holdfast.node.status.PeerConditions;
import holdfast.replication.PeerMessage;
import holdfast.replication.Replica;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.StoredLog;
import holdfast.storage.Store;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.transport.PeerLinks;
import holdfast.wire.CommandCodec;
import holdfast.wire.peer.PeerIdentity;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/// Knows which other servers have data, and holds this server back from founding a cluster until
/// `FoundingDecision` allows it. Owned by the replica thread.
///
/// A server without data stands for election only if it may found a cluster. It votes for another
/// such server unless it knows of a cluster. The first primary then writes the founding entry.
public final class ClusterFounding {
  /// Time for an operator's order; then it is withdrawn.
  static final long ORDER_NANOS_MAX = 10_000_000_000L;

  /// A reason to wait is logged once it has lasted this long: servers do not start at once.
  static final long LOG_AFTER_NANOS = 3_000_000_000L;

  /// The log of a server that was alone and not used has an entry for each start, and few others.
  private static final int UNUSED_ENTRIES_MAX = 1_000;

  private static final Logger log = LoggerFactory.getLogger(ClusterFounding.class);

  private final ServerId self;
  private final Store store;
  private final Replica replica;
  private final FoundingEntry entry;
  private final PeerConditions conditions;
  private final Optional<String> putAside;
  private final LongSupplier nanoTime;
  private final Map<ServerId, PeerIdentity> linked = new TreeMap<>();

  /// The servers that have had a cluster since this process began. They are not forgotten when they
  /// become unreachable.
  private final Map<ServerId, FoundingDecision.Founded> founded = new TreeMap<>();

  private Optional<Order> order = Optional.empty();

  /// The present reason to wait, since when, and whether it has been logged.
  private Optional<String> waiting = Optional.empty();

  private long waitingSinceNanos;
  private boolean isLogged;

  private record Order(CompletableFuture<ChangeResult> result, long deadlineNanos) {}

  /// @param putAside older data beside this server's own directory (`DirectoryContent`)
  public ClusterFounding(
      ServerId self,
      Store store,
      Replica replica,
      FoundingEntry entry,
      PeerConditions conditions,
      Optional<String> putAside,
      LongSupplier nanoTime) {
    this.self = self;
    this.store = store;
    this.replica = replica;
    this.entry = entry;
    this.conditions = conditions;
    this.putAside = putAside;
    this.nanoTime = nanoTime;
  }

  /// Whether the data of server `self` is given up for a cluster of all servers in its file: it was
  /// alone in its cluster, as one is that a package has just installed, and the log has no command
  /// of a client or an operator. From the first one on, it keeps its data for good.
  ///
  /// @param configured the servers of the file
  public static boolean isUnused(ServerId self, Store store, Membership configured) {
    StoredLog stored = store.storedLog(configured);
    return configured.members().size() > 1
        && !stored.memberships().isEmpty()
        && stored.compacted().equals(LogPosition.NONE)
        && stored.last().index() <= UNUSED_ENTRIES_MAX
        && stored.lostTailTerm() == 0
        && wasAlone(self, store);
  }

  private static boolean wasAlone(ServerId self, Store store) {
    try {
      return store.read(1, UNUSED_ENTRIES_MAX, Long.MAX_VALUE).stream()
          .allMatch(entry -> isOfServerAlone(self, entry));
    } catch (DiskFailedException e) {
      return false; // Damaged entries may be anybody's.
    }
  }

  private static boolean isOfServerAlone(ServerId self, LogEntry entry) {
    return new CommandCodec()
        .membershipOf(entry)
        .map(stated ->
            stated.retired().isEmpty()
                && stated.members().stream().allMatch(member -> member.id().equals(self)))
        .orElseGet(() -> Arrays.equals(entry.command(), CommandCodec.noop()));
  }

  // ---- what is known of the others

  /// Both servers accept each other.
  public void onLinkUp(ServerId peer, PeerIdentity identity) {
    linked.put(peer, identity);
    if (identity.hasCluster()) {
      founded.put(peer, new FoundingDecision.Founded(identity, Optional.empty()));
    } else if (founded.containsKey(peer)
        && founded.get(peer).identity().content().accounts() == 0) {
      // It was alone in a cluster that nobody used, and has given that up.
      founded.remove(peer);
    }
  }

  public void onLinkDown(ServerId peer) {
    linked.remove(peer);
  }

  /// A proven server dialled this one, or was dialled. It may yet refuse, or be refused.
  public void onSeen(ServerId peer, PeerIdentity identity) {
    if (identity.hasCluster()) {
      founded.putIfAbsent(peer, new FoundingDecision.Founded(identity, Optional.empty()));
    }
  }

  /// A proven server that belongs to a cluster refuses this one.
  public void onRefused(ServerId peer, PeerIdentity identity, PeerLinks.Rejection refusal) {
    founded.put(peer, new FoundingDecision.Founded(identity, Optional.of(refusal)));
  }

  // ---- what this server may do

  /// Whether this server has neither a cluster nor an entry of one that is being founded.
  private boolean isEmpty() {
    return store.clusterId().isEmpty() && replica.last().equals(LogPosition.NONE);
  }

  private FoundingDecision decision() {
    List<ServerId> others =
        replica.membership().members().stream()
            .map(Member::id)
            .filter(id -> !id.equals(self))
            .toList();
    return FoundingDecision.of(self, putAside, others, linked, founded, order.isPresent());
  }

  /// Whether this server may stand for election.
  public boolean mayStand() {
    return !isEmpty() || decision() instanceof FoundingDecision.Found;
  }

  /// Whether to ignore a candidate without data, because there is a cluster already.
  public boolean ignores(PeerMessage.RequestVote vote) {
    return vote.last().equals(LogPosition.NONE) && !founded.isEmpty() && isEmpty();
  }

  /// The first entry of the cluster, once this server is elected.
  public byte[] entry(long time) {
    return entry.command(replica.membership(), time);
  }

  /// Whether this server has no data yet, and a cluster accepts it as a member.
  public boolean isJoining() {
    return isEmpty() && linked.values().stream().anyMatch(PeerIdentity::hasCluster);
  }

  // ---- for the operator

  /// Founds a cluster although not all servers answer. `result` is completed on the replica thread.
  public void order(CompletableFuture<ChangeResult> result) {
    Optional<String> refusal = refusal();
    if (refusal.isPresent()) {
      result.complete(new ChangeResult.Refused(refusal.get()));
      return;
    }
    log.warn("an operator ordered server {} to found a cluster", self);
    order = Optional.of(new Order(result, nanoTime.getAsLong() + ORDER_NANOS_MAX));
  }

  private Optional<String> refusal() {
    if (!isEmpty()) {
      return Optional.of("server %s has a cluster already".formatted(self));
    }
    if (order.isPresent()) {
      return Optional.of("another operator's order is still being carried out");
    }
    if (decision() instanceof FoundingDecision.ClusterExists exists) {
      return Optional.of(
          text(exists) + ". If that cluster is gone for good, restart this server first");
    }
    Membership configured = replica.membership();
    long voters =
        configured.voters().stream()
            .filter(id -> id.equals(self) || linked.containsKey(id))
            .count();
    return voters < configured.quorum()
        ? Optional.of(
            "server %s reaches %d of %d servers, and founding a cluster needs %d: start more of them"
                .formatted(self, voters, configured.voters().size(), configured.quorum()))
        : Optional.empty();
  }

  /// Completes or withdraws an order, and logs why this server waits.
  public void onTime(long now) {
    order
        .flatMap(given -> resultOf(given, now))
        .ifPresent(result -> {
          order.orElseThrow().result().complete(result);
          order = Optional.empty();
        });
    Optional<String> reason = whyWaiting().map(Condition::text);
    if (!reason.equals(waiting)) {
      waiting = reason;
      waitingSinceNanos = now;
      isLogged = false;
    }
    if (reason.isPresent() && !isLogged && now - waitingSinceNanos >= LOG_AFTER_NANOS) {
      isLogged = true;
      log.atLevel(isJoining() ? Level.INFO : Level.WARN).log(reason.get());
    }
  }

  private Optional<ChangeResult> resultOf(Order given, long now) {
    if (store.clusterId().isPresent()) {
      return Optional.of(new ChangeResult.Done());
    }
    if (decision() instanceof FoundingDecision.ClusterExists exists) {
      return Optional.of(new ChangeResult.Refused(text(exists)));
    }
    return now - given.deadlineNanos() >= 0
        ? Optional.of(
            new ChangeResult.Refused(
                "no majority has voted for it: another server may know of a cluster; see its `status` and log"))
        : Optional.empty();
  }

  private String text(FoundingDecision.ClusterExists exists) {
    return exists.condition(self, replica.membership(), conditions).orElseThrow().text();
  }

  /// Why this server has no cluster. Empty if it has one, or may found one.
  public Optional<Condition> whyWaiting() {
    return isEmpty()
        ? decision().condition(self, replica.membership(), conditions)
        : Optional.empty();
  }
}
