package holdfast.node;

import holdfast.api.service.RequestRejectedException;
import holdfast.chat.model.EntryId;
import holdfast.node.host.Host;
import holdfast.node.host.NodeSettings;
import holdfast.node.host.Workers;
import holdfast.node.members.ChangeResult;
import holdfast.node.repair.IndexRepair;
import holdfast.node.repair.Scrubber;
import holdfast.node.status.ClusterViews;
import holdfast.node.status.Condition;
import holdfast.replication.log.ServerId;
import holdfast.replication.member.MemberChange;
import holdfast.session.Clients;
import holdfast.storage.DatabaseFile;
import holdfast.storage.Reads;
import holdfast.storage.SqliteStore;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.transport.PeerLinks;
import holdfast.util.ProcessEnd;
import holdfast.wire.peer.PeerFrame;
import holdfast.wire.peer.PeerIdentity;
import holdfast.wire.peer.Peers;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// This server's replica, as seen by the rest of the server. Creates, starts and stops the replica
/// thread and everything that it owns. Thread-safe.
public final class Node {
  /// How long `stop` waits for the replica thread to finish its current pass.
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);

  private static final Logger log = LoggerFactory.getLogger(Node.class);

  private final ServerId self;
  private final SqliteStore store;
  private final Host host;
  private final ReplicaExecutor executor;
  private final ReplicaDriver driver;
  private final ReadConsistency consistency;
  private final Scrubber scrubber;
  private final IndexRepair indexRepair;
  private volatile Optional<Workers.Worker> repairWorker = Optional.empty();

  public Node(
      NodeSettings settings,
      Scrubber.Settings scrub,
      SqliteStore store,
      Peers peers,
      Clients clients,
      Host host) {
    this.self = settings.self();
    this.store = store;
    this.host = host;
    this.executor = new ReplicaExecutor(settings, store, peers, clients, host);
    this.driver = executor.loop().driver();
    this.consistency = new ReadConsistency(executor, store.reads(), views());
    this.indexRepair =
        new IndexRepair(self, store, scrub.delay(), this::restartIfTolerated, host::restart);
    this.scrubber =
        driver.addScrubber(
            scrub,
            new Scrubber.Database(
                store.check()::digests,
                executor.loop()::commitStore,
                task -> executor.postFromPeer(task, 0),
                store.trust()));
  }

  public ServerId self() {
    return self;
  }

  // ---- for requests

  /// Returns the object that publishes the cluster state to other threads.
  public ClusterViews views() {
    return driver.views();
  }

  /// Returns read access to the local database, which may lag behind the primary; see
  /// [#consistency].
  public Reads reads() {
    return store.reads();
  }

  /// Returns the object that makes a read wait until the local database is recent enough.
  public ReadConsistency consistency() {
    return consistency;
  }

  /// Returns the executor that runs writes and other tasks on the replica thread.
  public ReplicaExecutor executor() {
    return executor;
  }

  /// Submits a membership change to the current primary. The future completes within about ten
  /// seconds, or never if this server stops.
  public CompletableFuture<ChangeResult> changeMembers(MemberChange change) {
    return executor.change((_, result) -> driver.changeMembers(change, result));
  }

  // ---- for operators

  /// Returns the servers whose databases are known or suspected to be corrupt.
  public List<ServerId> suspects() {
    return driver.snapshots().suspects();
  }

  /// Returns the number of scrub rounds that this server has completed as primary.
  public Scrubber.Counts scrubs() {
    return scrubber.counts();
  }

  /// Returns warnings about the integrity of this server's database, for STATUS.
  public List<Condition> warnings() {
    return indexRepair.warnings(views().current().membership().members().size() == 1);
  }

  public NodeMetrics metrics() {
    return new NodeMetrics(executor.loop(), store);
  }

  // ---- for the links to other servers

  /// Creates the handler for the events of peer links.
  ///
  /// @param identity supplies this server's identity
  /// @param files receives the frames about uploaded files
  public PeerLinks.Handler newLinkHandler(
      Supplier<PeerIdentity> identity, BiConsumer<ServerId, PeerFrame.FileFrame> files) {
    return new PeerLinkHandler(self, identity, executor::postFromPeer, driver, files);
  }

  // ---- lifecycle

  /// Starts the replica thread, and waits until it has recovered.
  public void start() {
    long committed =
        store.hasState() ? Math.max(store.savedCommitIndex(), store.replayTarget()) : 0;
    executor.start();
    awaitRecovery(committed);
    store.reads().onFailure(this::onReadFailure);
    repairWorker = Optional.of(host.start("index-repair", indexRepair));
  }

  private void restartIfTolerated() {
    if (views().current().failuresTolerated() > 0) {
      host.restart();
    }
  }

  /// Handles a failed database read. If the database is corrupt and the cluster can tolerate the
  /// loss of this server, marks the database for replacement and restarts the server. If the
  /// cluster needs this server, the server keeps running, because a partly readable database is
  /// better than no database.
  private void onReadFailure(DiskFailedException failure) {
    if (views().current().failuresTolerated() > 0 && DatabaseFile.markIfCorrupt(failure)) {
      host.restart();
    }
  }

  /// Waits until the entries that were committed before this server started are applied. Gives up
  /// if applying stops making progress.
  private void awaitRecovery(long committed) {
    long applied = -1;
    while (applied != store.reads().appliedId()
        && EntryId.indexOf(store.reads().appliedId()) < committed) {
      applied = store.reads().appliedId();
      try {
        consistency.awaitIndex(committed, ReadConsistency.CATCH_UP_TIMEOUT);
        return;
      } catch (RequestRejectedException e) {
        log.info("applying the log: at entry {} of {}", EntryId.indexOf(applied), committed);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return;
      }
    }
  }

  /// Stops the replica thread and waits for it. Halts the process if the thread does not exit in
  /// time.
  public void stop() {
    if (!executor.stop(STOP_TIMEOUT)) {
      // The store cannot be closed while the replica thread uses it. Halting is safe, because every
      // acknowledged write is already in the log on disk.
      log.error(
          "the replica thread has not stopped within {} s, probably because the disk does not"
              + " respond: halting the process",
          STOP_TIMEOUT.toSeconds());
      ProcessEnd.halt(1);
    }
  }

  /// Stops the other threads that read the store, and waits for each. Must be called after `stop`.
  public void close(Duration timeout) {
    driver.snapshots().close(timeout);
    scrubber.close(timeout);
    repairWorker.ifPresent(worker -> worker.close(timeout));
  }
}
