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
import holdfast.util.MonotonicClock;
import holdfast.wire.CommandCodec;
import holdfast.wire.peer.PeerIdentity;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/// Tracks which other servers have data, and keeps this server from bootstrapping a cluster until
/// [BootstrapDecision] allows it. Owned by the replica thread.
///
/// A server without data starts an election only if it may bootstrap a cluster. It grants its vote
/// to another server without data only if it knows of no existing cluster. The first primary then
/// writes the bootstrap entry.
public final class ClusterBootstrap {
  /// How long an operator's bootstrap request stays in effect.
  static final long REQUEST_TIMEOUT_NANOS = 10_000_000_000L;

  /// How long this server must wait for a cluster, for one and the same reason, before it logs that
  /// reason. A short wait is normal, because servers never start at exactly the same time.
  static final long LOG_AFTER_NANOS = 3_000_000_000L;

  /// A single-server cluster counts as unused only if its log has at most this many entries. An
  /// unused cluster logs little more than one entry each time the server starts.
  private static final int UNUSED_ENTRIES_MAX = 1_000;

  private static final Logger log = LoggerFactory.getLogger(ClusterBootstrap.class);

  private final ServerId self;
  private final Store store;
  private final Replica replica;
  private final BootstrapEntry entry;
  private final PeerConditions conditions;
  private final Optional<String> oldData;
  private final boolean isSecretComment;
  private final MonotonicClock monotonic;
  private final Map<ServerId, PeerIdentity> linked = new TreeMap<>();

  /// The servers that have reported, at any time since this process started, that they belong to a
  /// cluster. A server stays in this map when it becomes unreachable.
  private final Map<ServerId, BootstrapDecision.ClusterPeer> clusterPeers = new TreeMap<>();

  private Optional<OperatorRequest> request = Optional.empty();

  /// The current reason for waiting, when it began, and whether it has been logged.
  private Optional<String> waiting = Optional.empty();

  private long waitingSinceNanos;
  private boolean isLogged;

  private record OperatorRequest(CompletableFuture<ChangeResult> result, long deadlineNanos) {}

  /// @param oldData describes older data next to this server's directory (`DirectoryContent`)
  public ClusterBootstrap(
      ServerId self,
      Store store,
      Replica replica,
      BootstrapEntry entry,
      PeerConditions conditions,
      Optional<String> oldData,
      boolean isSecretComment,
      MonotonicClock monotonic) {
    this.self = self;
    this.store = store;
    this.replica = replica;
    this.entry = entry;
    this.conditions = conditions;
    this.oldData = oldData;
    this.isSecretComment = isSecretComment;
    this.monotonic = monotonic;
  }

  /// Returns true if the data of server `self` belongs to an unused single-server cluster, while
  /// the config file now lists several servers. This is typical after a fresh package installation.
  /// The server should then move the data aside and bootstrap a cluster with the configured
  /// servers.
  ///
  /// A cluster is unused if `self` was always its only member, and its log contains no command from
  /// a client or an operator.
  ///
  /// @param configured the servers in the config file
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
      return false; // A corrupt entry could be a client's command.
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

  // ---- state of the other servers

  /// Called when this server and `peer` have accepted each other.
  public void onLinkUp(ServerId peer, PeerIdentity identity) {
    linked.put(peer, identity);
    if (identity.hasCluster()) {
      clusterPeers.put(peer, new BootstrapDecision.ClusterPeer(identity, Optional.empty()));
    } else if (clusterPeers.containsKey(peer)
        && clusterPeers.get(peer).identity().content().accounts() == 0) {
      // The peer has discarded its unused single-server cluster.
      clusterPeers.remove(peer);
    }
  }

  public void onLinkDown(ServerId peer) {
    linked.remove(peer);
  }

  /// Called when a peer has authenticated. Either side may still reject the other.
  public void onAuthenticated(ServerId peer, PeerIdentity identity) {
    if (identity.hasCluster()) {
      clusterPeers.putIfAbsent(peer, new BootstrapDecision.ClusterPeer(identity, Optional.empty()));
    }
  }

  /// Called when an authenticated peer that belongs to a cluster rejects this server.
  public void onRejected(ServerId peer, PeerIdentity identity, PeerLinks.Rejection rejection) {
    clusterPeers.put(peer, new BootstrapDecision.ClusterPeer(identity, Optional.of(rejection)));
  }

  // ---- what this server may do

  /// Returns true if this server has neither a cluster id nor any log entry.
  private boolean isEmpty() {
    return store.clusterId().isEmpty() && replica.last().equals(LogPosition.NONE);
  }

  private BootstrapDecision decision() {
    if (isSecretComment && clusterPeers.isEmpty()) {
      return new BootstrapDecision.SecretIsComment();
    }
    List<ServerId> others =
        replica.membership().members().stream()
            .map(Member::id)
            .filter(id -> !id.equals(self))
            .toList();
    return BootstrapDecision.of(self, oldData, others, linked, clusterPeers, request.isPresent());
  }

  /// Returns true if this server may start an election.
  public boolean mayStartElection() {
    return !isEmpty() || decision() instanceof BootstrapDecision.Proceed;
  }

  /// Returns true if the vote request must be ignored, because the candidate has no data and a
  /// cluster already exists.
  public boolean ignores(PeerMessage.RequestVote vote) {
    return vote.last().equals(LogPosition.NONE) && !clusterPeers.isEmpty() && isEmpty();
  }

  /// Returns the cluster's first entry. Called once this server is elected.
  public byte[] entry(long time) {
    return entry.command(replica.membership(), time);
  }

  /// Returns true if this server has no data yet, and an existing cluster accepts it as a member.
  public boolean isJoining() {
    return isEmpty() && linked.values().stream().anyMatch(PeerIdentity::hasCluster);
  }

  // ---- for the operator

  /// Bootstraps a cluster even if some servers are unreachable. `result` is completed on the
  /// replica thread.
  public void request(CompletableFuture<ChangeResult> result) {
    Optional<String> rejection = rejection();
    if (rejection.isPresent()) {
      result.complete(new ChangeResult.Rejected(rejection.get()));
      return;
    }
    log.warn("an operator asked server {} to bootstrap a cluster", self);
    request = Optional.of(new OperatorRequest(result, monotonic.nanos() + REQUEST_TIMEOUT_NANOS));
  }

  private Optional<String> rejection() {
    if (!isEmpty()) {
      return Optional.of("server %s already belongs to a cluster".formatted(self));
    }
    if (request.isPresent()) {
      return Optional.of("another bootstrap request is still in progress");
    }
    if (decision() instanceof BootstrapDecision.ClusterExists exists) {
      return Optional.of(
          text(exists) + ". If that cluster no longer exists, restart this server first");
    }
    if (isSecretComment) {
      return whyWaiting().map(Condition::text);
    }
    Membership configured = replica.membership();
    long voters =
        configured.voters().stream()
            .filter(id -> id.equals(self) || linked.containsKey(id))
            .count();
    return voters < configured.quorum()
        ? Optional.of(
            "server %s reaches %d of %d servers, but bootstrapping a cluster needs %d; start more servers"
                .formatted(self, voters, configured.voters().size(), configured.quorum()))
        : Optional.empty();
  }

  /// Completes or expires an operator's bootstrap request, and logs why this server is still
  /// waiting for a cluster.
  public void onTime(long now) {
    request
        .flatMap(pending -> resultOf(pending, now))
        .ifPresent(result -> {
          request.orElseThrow().result().complete(result);
          request = Optional.empty();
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

  private Optional<ChangeResult> resultOf(OperatorRequest pending, long now) {
    if (store.clusterId().isPresent()) {
      return Optional.of(new ChangeResult.Done());
    }
    if (decision() instanceof BootstrapDecision.ClusterExists exists) {
      return Optional.of(new ChangeResult.Rejected(text(exists)));
    }
    return now - pending.deadlineNanos() >= 0
        ? Optional.of(
            new ChangeResult.Rejected(
                "bootstrap failed: no majority voted for this server. Another server may know of an existing cluster; check its `status` and log"))
        : Optional.empty();
  }

  private String text(BootstrapDecision.ClusterExists exists) {
    return exists.condition(self, replica.membership(), conditions).orElseThrow().text();
  }

  /// Returns why this server is still waiting for a cluster. Returns empty if it already belongs to
  /// a cluster or may bootstrap now.
  public Optional<Condition> whyWaiting() {
    return isEmpty()
        ? decision().condition(self, replica.membership(), conditions)
        : Optional.empty();
  }
}
