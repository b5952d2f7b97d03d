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

/// This server's replica of the cluster, as the rest of the server sees it. It assembles the
/// replica thread and everything that this thread owns, starts it and stops it. Thread-safe.
public final class Node {
  /// Time for the replica thread to finish its current pass.
  private static final Duration REPLICA_END_MAX = Duration.ofSeconds(30);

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
    this.consistency = new ReadConsistency(executor, store.reads());
    this.indexRepair = new IndexRepair(self, store, scrub.delay(), this::restartIfSpare);
    this.scrubber =
        driver.addScrubber(
            scrub,
            new Scrubber.Database(
                store.check()::digests,
                executor.loop()::commitStore,
                task -> executor.postFromPeer(task, 0),
                store.trust()));
  }

  /// The id of this server.
  public ServerId self() {
    return self;
  }

  // ---- for requests

  /// The published state of the cluster.
  public ClusterViews views() {
    return driver.views();
  }

  /// Reads this server's copy, which may lag; see `consistency`.
  public Reads reads() {
    return store.reads();
  }

  /// Waits until this server's copy is recent enough.
  public ReadConsistency consistency() {
    return consistency;
  }

  /// Runs writes and other tasks on the replica thread.
  public ReplicaExecutor executor() {
    return executor;
  }

  /// Submits a membership change to the current primary. Completes within about ten seconds, or
  /// never if this server stops.
  public CompletableFuture<ChangeResult> changeMembers(MemberChange change) {
    return executor.change((_, result) -> driver.changeMembers(change, result));
  }

  // ---- for operators

  /// The servers whose databases are damaged, or less likely to be right than others.
  public List<ServerId> suspects() {
    return driver.snapshots().suspects();
  }

  /// The comparisons of all rows that this server has led.
  public Scrubber.Counts scrubs() {
    return scrubber.counts();
  }

  /// Warnings about damage to this server's indexes, for STATUS.
  public List<Condition> warnings() {
    return indexRepair.warnings(views().current().membership().members().size() == 1);
  }

  /// The measurements of the replica thread.
  public NodeMetrics metrics() {
    return new NodeMetrics(executor.loop(), store);
  }

  // ---- for the links to other servers

  /// Creates what the links report to.
  ///
  /// @param identity who this server is
  /// @param files receives the frames about files
  public PeerLinks.Handler newLinkHandler(
      Supplier<PeerIdentity> identity, BiConsumer<ServerId, PeerFrame.FileFrame> files) {
    return new PeerLinkHandler(self, identity, executor::postFromPeer, driver, files);
  }

  // ---- start and end

  /// Starts the replica thread, and waits until it has recovered.
  public void start() {
    long committed = store.hasState() ? store.savedCommitIndex() : 0;
    executor.start();
    awaitRecovery(committed);
    store.reads().onFailure(this::onReadFailure);
    repairWorker = Optional.of(host.start("index-repair", indexRepair));
  }

  private void restartIfSpare() {
    if (views().current().failuresTolerated() > 0) {
      host.restart();
    }
  }

  /// Gives up a damaged database if the cluster can spare this server. Otherwise the rest of it is
  /// better than none.
  private void onReadFailure(DiskFailedException failure) {
    if (views().current().failuresTolerated() > 0 && DatabaseFile.markIfCorrupt(failure)) {
      host.restart();
    }
  }

  /// Waits until the database has what was committed before this start, or the replica thread makes
  /// no progress with that.
  private void awaitRecovery(long committed) {
    long applied = -1;
    while (applied != store.reads().appliedId()
        && EntryId.indexOf(store.reads().appliedId()) < committed) {
      applied = store.reads().appliedId();
      try {
        consistency.awaitIndex(committed, ReadConsistency.CATCH_UP);
        return;
      } catch (RequestRejectedException e) {
        log.info("applying the log: at entry {} of {}", EntryId.indexOf(applied), committed);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return;
      }
    }
  }

  /// Ends the replica thread and waits for it. Halts the process if it does not end.
  public void stop() {
    if (!executor.stop(REPLICA_END_MAX)) {
      // Only the replica thread may use the store. Its writes are in the log.
      log.error(
          "the replica thread has not stopped within {} s, probably because the disk does not"
              + " respond: halting the process",
          REPLICA_END_MAX.toSeconds());
      ProcessEnd.halt(1);
    }
  }

  /// After `stop`: ends the other threads that read the store, and waits for each.
  public void close(Duration atMost) {
    driver.snapshots().close(atMost);
    scrubber.close(atMost);
    repairWorker.ifPresent(worker -> worker.close(atMost));
  }
}
