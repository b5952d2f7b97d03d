package holdfast.node;

import holdfast.api.ServerEvent;
import holdfast.chat.dedup.DedupFreeze;
import holdfast.chat.model.Retention;
import holdfast.node.host.Host;
import holdfast.node.host.NodeSettings;
import holdfast.node.log.Applier;
import holdfast.node.members.LostWrites;
import holdfast.node.status.ClusterView;
import holdfast.node.status.ClusterViews;
import holdfast.node.status.Condition;
import holdfast.node.status.HealthMonitor;
import holdfast.replication.Replica;
import holdfast.replication.Role;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.session.LocalClients;
import holdfast.storage.Store;
import holdfast.wire.CommandCodec;
import holdfast.wire.peer.PeerFrame;
import holdfast.wire.peer.PeerIdentity;
import holdfast.wire.peer.Peers;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Collects the state and the warnings of the node's components, and publishes them: to other
/// threads as a [ClusterView], to the other servers as reports and warnings, and to clients as
/// CLUSTER events. Owned by the replica thread.
final class StatusPublisher {
  private final NodeSettings settings;
  private final ServerId self;
  private final Store store;
  private final Peers peers;
  private final LocalClients clients;
  private final Host host;
  private final ReplicaDriver driver;
  private final Replica replica;
  private final Applier applier;
  private final ClusterViews views;
  private final HealthMonitor health;
  private final LostWrites lostWrites;

  /// @param driver the source of the state; it must already have created its components
  StatusPublisher(
      NodeSettings settings,
      Store store,
      Peers peers,
      LocalClients clients,
      Host host,
      ReplicaDriver driver) {
    this.settings = settings;
    this.self = settings.self();
    this.store = store;
    this.peers = peers;
    this.clients = clients;
    this.host = host;
    this.driver = driver;
    this.replica = driver.core();
    this.applier = driver.applier();
    this.views = driver.views();
    this.health = new HealthMonitor(self, settings.tickNanos());
    this.lostWrites =
        new LostWrites(
            replica, command -> driver.requests().proposeIfReadable(CommandCodec.body(command)));
  }

  void onHandshake(ServerId peer, PeerIdentity identity) {
    lostWrites.onHandshake(peer, identity);
  }

  /// Returns the report that this server sends to the primary with each heartbeat ack.
  PeerFrame.Report report() {
    return views.report(
        replica,
        applier,
        driver.clock().wallMs(),
        store.syncMs(),
        driver.rescue().counts(),
        driver.snapshots().databaseState());
  }

  /// Returns the report that this server, as primary, attaches to heartbeats.
  PeerFrame.ClusterReport clusterReport() {
    return views.clusterReport(driver.seenPositions().all());
  }

  /// Publishes a new [ClusterView], and sends this server's warnings to the other members.
  void publish() {
    long now = host.monotonicClock().nanos();
    if (replica.role() == Role.PRIMARY) {
      views.onTime(driver.clock().now());
    }
    Optional<Condition> fault =
        applier.stopped().map(entry -> new Condition.LogUnreadable(self, entry));
    ClusterViews.Diagnosis diagnosis =
        new ClusterViews.Diagnosis(
            warnings(fault, now),
            driver.bootstrap().whyWaiting(),
            driver.takeover().advice(),
            fault,
            isAvoided(),
            driver.route().isLagging());
    // The warnings sent to the other members also include `host.warnings()`. The host's warnings
    // are not stored in the view, because this server adds them to each STATUS response separately.
    List<Condition> all = new ArrayList<>(host.warnings());
    all.addAll(views.publish(replica, applier, store, driver.rescue().counts(), diagnosis));
    driver
        .peerConditions()
        .broadcast(all, replica.term(), replica.membership().members(), peers, now);
  }

  /// Notifies the clients if the primary or the members have changed in the published view.
  void pushCluster() {
    ClusterView view = views.current();
    clients.pushCluster(
        new ServerEvent.Cluster(
            ClusterViews.name(view.primary()), view.term(), view.addresses(), view.solo()),
        view.isPrimary());
  }

  /// Returns the warnings that the replica thread detects, the most serious first.
  private List<Condition> warnings(Optional<Condition> fault, long now) {
    List<Condition> warnings = new ArrayList<>();
    fault.ifPresent(warnings::add);
    if (!store.hasState()) {
      warnings.add(new Condition.DatabaseLost(self));
    }
    if (replica.mayHaveLostEntries()) {
      warnings.add(new Condition.LogTailCorrupt(self));
    }
    if (replica.isRolledBack()) {
      warnings.add(new Condition.RolledBack(self));
    }
    warnings.addAll(
        health.warnings(replica, host.stats(), store.syncMs(), driver.isDiskFull(), now));
    if (replica.role() == Role.PRIMARY) {
      warnings.addAll(lostWrites.update(store.chat(), now));
      warnings.addAll(
          driver.clock().warnings(replica.membership().voters(), settings.clockSkewMax()));
      if (applier.machine().isReadOnly()) {
        warnings.add(new Condition.ReadOnly(self));
      }
      Retention retention = store.chat().retention();
      retention
          .pause()
          .ifPresent(reason ->
              warnings.add(new Condition.RetentionPaused(self, reason, retention.days())));
      retentionDelay(retention).ifPresent(warnings::add);
    }
    warnings.addAll(driver.members().warnings(now));
    warnings.addAll(driver.retirement().warnings());
    warnings.addAll(driver.takeover().warnings());
    warnings.addAll(driver.snapshots().warnings());
    warnings.addAll(driver.rescue().warnings(self));
    store.logQuarantine().ifPresent(path -> warnings.add(new Condition.LogCorrupt(self, path)));
    return warnings;
  }

  /// Returns true if clients should use another server. That is the case if this server has no
  /// database, if it lags far behind the primary, or if its disk is full and the cluster has other
  /// members.
  ///
  /// It is also the case if this server has stopped applying its log, but only once another server
  /// has applied more entries. Until then no other server has newer data, so clients may as well
  /// keep reading from this server.
  private boolean isAvoided() {
    return !store.hasState()
        || (driver.isDiskFull() && replica.membership().members().size() > 1)
        || driver.route().isLagging()
        || driver.route().isOvertaken();
  }

  /// Returns a warning if the freeze of the deduplication entries holds retention back.
  private Optional<Condition> retentionDelay(Retention retention) {
    DedupFreeze freeze = store.chat().dedupFreeze();
    long now = store.chat().time();
    Membership members = replica.membership();
    // While a voter is excluded, not even the messages with expired entries are deleted.
    boolean isExcluded = freeze.outside() && members.voters().size() < members.members().size();
    long deletableBefore =
        isExcluded
            ? freeze.since() - retention.ageMs()
            : freeze.retentionStart(now, settings.limits().requestAgeMs());
    return retention.isOverdue(now, deletableBefore)
        ? Optional.of(new Condition.RetentionOverdue(self, retention.days(), isExcluded))
        : Optional.empty();
  }
}
