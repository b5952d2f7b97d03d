package holdfast.server.replica;

import holdfast.api.ServerStats;
import holdfast.chat.model.ChatLimits;
import holdfast.replication.PrimaryPreference;
import holdfast.replication.Replica;
import holdfast.replication.ReplicaSettings;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.server.cluster.Applier;
import holdfast.server.cluster.ClusterFounding;
import holdfast.server.cluster.ClusterStatusTable;
import holdfast.server.cluster.ClusterViews;
import holdfast.server.cluster.ElectionHistory;
import holdfast.server.cluster.FoundingEntry;
import holdfast.server.cluster.LocalClients;
import holdfast.server.cluster.Peers;
import holdfast.server.cluster.ReplicaHeartbeat;
import holdfast.server.cluster.SnapshotManager;
import holdfast.server.cluster.Workers;
import holdfast.storage.Store;
import holdfast.transport.PeerLinks;
import holdfast.wire.CommandCodec;
import holdfast.wire.peer.PeerIdentity;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/// Creates a server's replica and everything that the replica thread owns. Disk, network, clocks
/// and threads are passed in as `Surroundings`: a server runs the loop on a thread, the simulation
/// in virtual time.
///
/// @param loop must be run by one thread, which owns the other parts, too
/// @param founding decides whether this server may found a cluster
/// @param views the published state of the cluster, for any thread
public record ReplicaService(
    Replica core,
    ReplicaLoop loop,
    ReplicaDriver driver,
    ClusterFounding founding,
    ClusterViews views,
    SnapshotManager snapshots,
    ClusterClock clock,
    ReplicaHeartbeat heartbeat) {
  /// Creates the handler for the links to other servers.
  ///
  /// @param identity who this server is
  /// @param tasks runs tasks on the replica thread, in order
  public PeerLinks.Handler links(
      ServerId self, Supplier<PeerIdentity> identity, Consumer<Runnable> tasks) {
    return new PeerLinkHandler(self, identity, views, tasks, driver);
  }

  /// The settings of a replica.
  ///
  /// @param configured the members until the log has a membership
  /// @param tickNanos duration of one tick of the core
  /// @param logKeepBytes from `log.keep`
  /// @param survivorTakeover from `survivor.takeover`
  /// @param requestTimeout after which an unanswered write fails
  /// @param clockSkewMax the difference between clocks at which STATUS warns
  /// @param preference from `primary.preference`
  /// @param commandVersion the newest version of commands that this server can read
  /// @param putAside older data beside this server's directory (`DirectoryContent`)
  public record Settings(
      ServerId self,
      Membership configured,
      ReplicaSettings core,
      long tickNanos,
      ChatLimits limits,
      long logKeepBytes,
      Optional<Duration> survivorTakeover,
      Duration requestTimeout,
      Duration clockSkewMax,
      PrimaryPreference preference,
      String version,
      int commandVersion,
      Optional<String> putAside) {}

  /// The services that the replica thread uses.
  ///
  /// @param wallClock the wall clock of this server
  /// @param nanoTime as `System.nanoTime`
  /// @param secrets a random generator suitable for secrets
  /// @param newClusterId the id of a cluster that this server founds: 128 random bits, hex
  /// @param input processes the input from peers and clients, until a deadline of `nanoTime`
  /// @param sessions the number of connected clients
  /// @param pages where browsers reach a server, as the configuration has it
  /// @param warnings what this server warns of beside what the replica thread knows, as sentences
  /// @param restart called on any thread to restart this server with a received snapshot
  /// @param onRefused called with the reason when this server must stop because the cluster refuses
  ///   it
  public record Surroundings(
      Store store,
      Peers peers,
      LocalClients clients,
      Workers workers,
      InstantSource wallClock,
      LongSupplier nanoTime,
      RandomGenerator random,
      RandomGenerator secrets,
      Supplier<String> newClusterId,
      LongConsumer input,
      IntSupplier sessions,
      Supplier<ServerStats> vitals,
      Function<Member, Optional<String>> pages,
      Supplier<List<String>> warnings,
      Runnable restart,
      Consumer<PeerLinks.Refusal> onRefused) {}

  public static ReplicaService of(Settings settings, Surroundings around) {
    ServerId self = settings.self();
    Store store = around.store();
    LongSupplier nanoTime = around.nanoTime();
    Replica core = core(settings, around);
    Applier applier = new Applier(store, settings.limits());
    ClusterClock clock = new ClusterClock(self, around.wallClock(), nanoTime);
    ClusterStatusTable statusTable =
        new ClusterStatusTable(self, settings.version(), nanoTime, settings.tickNanos());
    ReplicaHeartbeat heartbeat = new ReplicaHeartbeat(nanoTime);
    ClusterViews views =
        new ClusterViews(
            statusTable,
            settings.version(),
            settings.commandVersion(),
            around.sessions(),
            around.vitals(),
            around.pages(),
            heartbeat,
            nanoTime,
            new ElectionHistory(around.wallClock()),
            store,
            core);
    SnapshotManager snapshots = snapshots(settings, around, core, applier, statusTable);
    MembershipManager members =
        members(settings, around, core, applier, clock, statusTable, snapshots);
    ClusterFounding founding =
        new ClusterFounding(
            self,
            store,
            core,
            foundingEntry(settings, around, members),
            statusTable.conditions(),
            settings.putAside(),
            nanoTime);
    SurvivorTakeover takeover =
        new SurvivorTakeover(
            self, core, settings.survivorTakeover(), members::isRefused, clock::stamp, nanoTime);
    ReplicaDriver driver =
        new ReplicaDriver(
            settings,
            around,
            clock,
            core,
            applier,
            statusTable,
            views,
            snapshots,
            members,
            founding,
            takeover);
    ReplicaLoop loop =
        new ReplicaLoop(
            around.input(),
            store,
            core,
            applier,
            driver,
            around.clients(),
            nanoTime,
            settings.tickNanos());
    return new ReplicaService(core, loop, driver, founding, views, snapshots, clock, heartbeat);
  }

  private static Replica core(Settings settings, Surroundings around) {
    Store store = around.store();
    Replica core =
        new Replica(
            settings.self(),
            settings.core(),
            store.storedLog(settings.configured()),
            store,
            new CommandCodec(),
            CommandCodec.noop(),
            around.random());
    core.prefer(settings.preference());
    return core;
  }

  private static FoundingEntry foundingEntry(
      Settings settings, Surroundings around, MembershipManager members) {
    return new FoundingEntry(
        settings.self(),
        around.store(),
        around.newClusterId(),
        around.secrets(),
        members.keysShown(),
        members.versions()::common);
  }

  private static MembershipManager members(
      Settings settings,
      Surroundings around,
      Replica core,
      Applier applier,
      ClusterClock clock,
      ClusterStatusTable statusTable,
      SnapshotManager snapshots) {
    Store store = around.store();
    boolean survives = settings.survivorTakeover().isPresent();
    return new MembershipManager(
        settings.self(),
        core,
        around.peers(),
        statusTable::reportedMembers,
        clock,
        () -> store.chat().dedupFreeze().outside(),
        () -> store.rescue().waiting() > 0 || statusTable.mayRescue(core),
        () -> survives && !snapshots.logIsFull() && !applier.machine().isMemoryFull(),
        new CommandVersions(
            settings.self(),
            settings.commandVersion(),
            () -> store.chat().commandVersion(),
            core::membership),
        around.nanoTime(),
        around.onRefused());
  }

  private static SnapshotManager snapshots(
      Settings settings,
      Surroundings around,
      Replica core,
      Applier applier,
      ClusterStatusTable statusTable) {
    return new SnapshotManager(
        settings.self(),
        core,
        around.store(),
        applier,
        around.peers(),
        around.workers(),
        around.nanoTime(),
        statusTable::isLinked,
        () -> statusTable.appliedByAll(core),
        settings.logKeepBytes(),
        settings.survivorTakeover().isPresent(),
        around.restart());
  }
}
