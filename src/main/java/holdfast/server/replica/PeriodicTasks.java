package holdfast.server.replica;

import holdfast.api.ServerStats;
import holdfast.replication.Event;
import holdfast.replication.Replica;
import holdfast.replication.Role;
import holdfast.replication.log.ServerId;
import holdfast.server.cluster.Applier;
import holdfast.server.cluster.ClusterFounding;
import holdfast.server.cluster.ClusterStatusTable;
import holdfast.server.cluster.ClusterViews;
import holdfast.server.cluster.LocalClients;
import holdfast.server.cluster.Peers;
import holdfast.server.cluster.SnapshotManager;
import holdfast.server.cluster.Warning;
import holdfast.storage.Store;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/// The periodic work of the replica thread that no single message or request starts: membership
/// changes, take-overs, snapshots, transfers of the primary role, the limits of disk and log, and
/// the published view. Owned by the replica thread.
final class PeriodicTasks {
  /// Ticks between two runs.
  private static final int TICKS = 5;

  /// Ticks between two runs while nobody waits for anything.
  private static final int IDLE_TICKS = 20;

  private final ServerId self;
  private final Replica replica;
  private final Store store;
  private final Applier applier;
  private final LocalClients clients;
  private final Peers peers;
  private final LongSupplier nanoTime;
  private final ClusterStatusTable statusTable;
  private final ClusterViews views;
  private final SnapshotManager snapshots;
  private final MembershipManager members;
  private final ClusterFounding founding;
  private final SurvivorTakeover takeover;
  private final RescuedWriteReplayer rescueReplayer;
  private final ClusterClock clock;
  private final Duration clockSkewMax;
  private final PreferredPrimary preferred;
  private final PlacementProbes probes;
  private final PrimaryPlacement placement;
  private final ElectionLog elections;
  private final SlowDiskMonitor slowDisk;
  private final HealthMonitor health;
  private final Supplier<ServerStats> stats;
  private final Supplier<List<String>> ownWarnings;
  private final Consumer<Event> events;

  private int ticks = TICKS;
  private boolean diskFull;

  /// @param events takes events for the core
  PeriodicTasks(
      ReplicaService.Settings settings,
      ReplicaService.Surroundings around,
      ClusterClock clock,
      Replica replica,
      Applier applier,
      ClusterStatusTable statusTable,
      ClusterViews views,
      SnapshotManager snapshots,
      MembershipManager members,
      ClusterFounding founding,
      SurvivorTakeover takeover,
      RescuedWriteReplayer rescueReplayer,
      PlacementProbes probes,
      ElectionLog elections,
      Consumer<Event> events) {
    this.self = settings.self();
    this.replica = replica;
    this.store = around.store();
    this.applier = applier;
    this.clients = around.clients();
    this.peers = around.peers();
    this.nanoTime = around.nanoTime();
    this.statusTable = statusTable;
    this.views = views;
    this.snapshots = snapshots;
    this.members = members;
    this.founding = founding;
    this.takeover = takeover;
    this.rescueReplayer = rescueReplayer;
    this.clock = clock;
    this.clockSkewMax = settings.clockSkewMax();
    this.preferred = new PreferredPrimary(self, settings.preference());
    this.probes = probes;
    this.placement = new PrimaryPlacement(self, settings.preference(), probes);
    this.elections = elections;
    this.slowDisk = new SlowDiskMonitor(self);
    this.health = new HealthMonitor(self, settings.tickNanos());
    this.stats = around.vitals();
    this.ownWarnings = around.warnings();
    this.events = events;
  }

  // ---- the timer

  void onTick(int elapsed) {
    ticks -= elapsed;
  }

  /// The number of ticks until the next run, at least 1.
  int ticksLeft() {
    return Math.max(1, ticks);
  }

  /// Returns true if a run is due, and schedules the next one. A run scheduled while the server was
  /// idle comes earlier once it is not.
  boolean isDue(boolean isIdle) {
    if (!isIdle) {
      ticks = Math.min(ticks, TICKS);
    }
    if (ticks > 0) {
      return false;
    }
    ticks = isIdle ? IDLE_TICKS : TICKS;
    return true;
  }

  // ---- the work

  void run(long now) {
    founding.onTime(now);
    members.onTime(now, founding.isJoining()).forEach(events);
    takeover.onTime(now).ifPresent(events);
    snapshots.onTime(now).ifPresent(events);
    transferRoleIfDiskFull();
    slowDisk.check(replica, this::syncMs, now).ifPresent(events);
    Predicate<ServerId> isFit = voter -> !SlowDiskMonitor.isSlow(syncMs(voter), syncMs(self));
    preferred.check(replica, isFit, now).ifPresent(events);
    probes.onTime(replica.membership().members(), now);
    placement.check(replica, situation(isFit), now).ifPresent(events);
    publish();
    members.dropRemovedMembers();
    clients.pushCluster(views.current());
  }

  private PrimaryPlacement.Situation situation(Predicate<ServerId> isFit) {
    boolean isQuiet =
        !members.hasPendingChanges()
            && !snapshots.isSending()
            && store.rescue().waiting() == 0
            && !statusTable.mayRescue(replica);
    return new PrimaryPlacement.Situation(isFit, isQuiet, elections.transferNanos());
  }

  private long syncMs(ServerId server) {
    return server.equals(self) ? store.syncMs() : statusTable.syncMs(server);
  }

  /// Publishes what clients and operators see of the cluster.
  void publish() {
    long now = nanoTime.getAsLong();
    List<Warning> warnings =
        health.warnings(replica, stats.get(), store.syncMs(), diskFull, applier.stopped(), now);
    if (replica.role() == Role.PRIMARY) {
      views.onTime(clock.now());
      warnings.addAll(clock.warnings(replica.membership().voters(), clockSkewMax));
    }
    warnings.addAll(members.warnings(now));
    warnings.addAll(takeover.warnings());
    warnings.addAll(snapshots.warnings());
    boolean avoided = diskFull && replica.membership().members().size() > 1;
    List<String> told = new ArrayList<>();
    // For STATUS of this server they are added when it is asked.
    ownWarnings.get().forEach(text -> told.add(withName(text)));
    told.addAll(
        views.publish(
            replica,
            applier,
            store,
            rescueReplayer.counts(),
            founding.whyWaiting(),
            takeover.advice(),
            avoided,
            placement.reason(),
            warnings));
    statusTable.conditions().tell(told, replica.term(), replica.membership().members(), peers, now);
  }

  private String withName(String warning) {
    return warning.startsWith("server ") ? warning : "server %s: %s".formatted(self, warning);
  }

  // ---- the limit of the disk

  boolean isDiskFull() {
    return diskFull;
  }

  void onDiskFull() {
    diskFull = true;
    publish();
    transferRoleIfDiskFull();
  }

  void onDiskSpaceFreed() {
    diskFull = false;
    publish();
  }

  /// Transfers the primary role while the disk is full. Repeated, because the successor may fail,
  /// too.
  private void transferRoleIfDiskFull() {
    if (diskFull && replica.role() == Role.PRIMARY && !replica.handingOver()) {
      events.accept(new Event.TakeOverRequested(Optional.empty()));
    }
  }
}
