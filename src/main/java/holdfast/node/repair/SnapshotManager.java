package holdfast.node.repair;

import holdfast.chat.model.EntryId;
import holdfast.node.host.Host;
import holdfast.node.host.NodeSettings;
import holdfast.node.host.Workers;
import holdfast.node.log.Applier;
import holdfast.node.log.LogCompaction;
import holdfast.node.status.ClusterStatusTable;
import holdfast.node.status.Condition;
import holdfast.node.status.Condition.SnapshotNeeded.Cause;
import holdfast.replication.Event;
import holdfast.replication.Replica;
import holdfast.replication.Role;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.Timeline;
import holdfast.storage.Store;
import holdfast.storage.snapshot.SnapshotCursor;
import holdfast.util.MonotonicClock;
import holdfast.wire.peer.PeerFrame;
import holdfast.wire.peer.PeerFrame.SnapshotAck.State;
import holdfast.wire.peer.Peers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/// Coordinates snapshots. On the primary, decides which member gets one and which log entries are
/// retained for it. On a backup, decides whether to accept one. Also owns log compaction and
/// checksum voting. Owned by the replica thread.
public final class SnapshotManager {
  /// A transfer is aborted after this long without a response.
  private static final long RESPONSE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(60);

  /// A shorter response timeout, used if the receiver has become unreachable while another member
  /// is waiting for a snapshot. The transfer is aborted early because the cluster may need the
  /// waiting member for a quorum. The timeout is still long enough for a receiver to restart and
  /// install its snapshot.
  private static final long UNREACHABLE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

  /// How long a resumed transfer may stall before it restarts from the beginning. A transfer stalls
  /// if the receiver already has rows from log entries that this server has not applied yet, and
  /// this server is not applying any entries.
  private static final long STALL_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);

  /// How long a snapshot is delayed so that a scrub round can check this server's rows first. After
  /// this time the snapshot starts anyway, and the round continues.
  private static final long SCRUB_WAIT_NANOS = TimeUnit.SECONDS.toNanos(5);

  private static final int PERCENT = 100;

  private final ServerId self;
  private final Replica replica;
  private final Store store;
  private final Applier applier;
  private final Peers peers;
  private final Workers workers;
  private final MonotonicClock monotonic;
  private final ClusterStatusTable statusTable;

  /// Whether snapshots include the log. This is true if `survivor.takeover` is on. A server that
  /// moves to a later timeline compares the snapshot's log with its own log, to find the writes
  /// that the later timeline lacks.
  private final boolean includesLog;

  private final LogCompaction compaction;
  private final DigestComparison digests;
  private final SnapshotBackoff backoff = new SnapshotBackoff();
  private final SnapshotReceiver receiver;
  private Optional<Sending> sending = Optional.empty();
  private Optional<Scrubber> scrubber = Optional.empty();

  /// The time at which the next snapshot transfer began to wait for a scrub round, or empty if no
  /// transfer is waiting.
  private Optional<Long> comparingNanos = Optional.empty();

  /// Why this server failed to send the last snapshot, or empty if there was no failure.
  private Optional<Condition.SnapshotFailed> failure = Optional.empty();

  /// The worker of the previous transfer, which may still be stopping.
  private Optional<Workers.Worker> last = Optional.empty();

  /// The member that has just installed a snapshot and is now fetching the log entries that follow
  /// it.
  private Optional<CatchingUp> catchingUp = Optional.empty();

  /// Tracks a stalled transfer. Present while the transfer waits because the receiver has rows from
  /// log entries that this server has not applied yet.
  private Optional<Stall> stall = Optional.empty();

  /// The commit index at the last call of `onTime`. A member that has installed a snapshot counts
  /// as caught up once its match index reaches this value.
  private long commitIndexBefore;

  /// `differing` and `suspects` are copied from `digests` in each `onTime` call, so that other
  /// threads can read them.
  private volatile int differing;

  private volatile List<ServerId> suspects = List.of();

  /// @param lastResponseNanos when the receiver last responded, or when the transfer began
  private record Sending(SnapshotTransfer transfer, Workers.Worker worker, long lastResponseNanos) {
    /// Returns the log index at which the snapshot ends. The entries after it must be retained for
    /// the receiver. Returns `Long.MAX_VALUE` until the snapshot's last part has been read, because
    /// the end is not fixed before then.
    long pin() {
      return transfer.position().map(LogPosition::index).orElse(Long.MAX_VALUE);
    }

    Sending withResponseAt(long nowNanos) {
      return new Sending(transfer, worker, nowNanos);
    }
  }

  private record Stall(long appliedIndex, long sinceNanos) {}

  private record CatchingUp(ServerId peer, long matchIndex, long progressNanos) {}

  public SnapshotManager(
      NodeSettings settings,
      Replica replica,
      Store store,
      Applier applier,
      Peers peers,
      Host host,
      ClusterStatusTable statusTable) {
    this.self = settings.self();
    this.replica = replica;
    this.store = store;
    this.applier = applier;
    this.peers = peers;
    this.workers = host;
    this.monotonic = host.monotonicClock();
    this.statusTable = statusTable;
    this.includesLog = settings.survivorTakeover().isPresent();
    this.compaction =
        new LogCompaction(
            store,
            settings.logKeepBytes(),
            () -> statusTable.appliedByAll(replica),
            () -> statusTable.heldByVoters(replica),
            monotonic);
    this.digests = new DigestComparison(self);
    this.receiver = new SnapshotReceiver(store.snapshots(), peers, workers, host::restart);
  }

  /// Creates the scrubber. It reports its results to this class, which then sends snapshots to the
  /// servers with corrupt databases.
  public Scrubber newScrubber(Scrubber.Settings settings, Scrubber.Database database) {
    scrubber =
        Optional.of(
            new Scrubber(settings, replica, applier, digests, statusTable, peers, database));
    return scrubber.get();
  }

  /// Returns the servers whose databases are known or suspected to be corrupt. May be called from
  /// any thread.
  public List<ServerId> suspects() {
    return suspects;
  }

  /// Returns the state of the local database, for the report to the primary.
  public PeerFrame.Corruption databaseState() {
    return scrubber
        .map(Scrubber::trust)
        .map(trust ->
            new PeerFrame.Corruption(trust.corruption().isPresent(), trust.pendingRequest()))
        .orElse(PeerFrame.Corruption.NONE);
  }

  /// Deletes old log files if compaction is due.
  public void compact() {
    compaction.run(replica);
  }

  /// Returns true if the log cannot be compacted and has reached its size limit. The entries are
  /// retained for a former voter that was demoted and may still return; see `LogCompaction.isFull`.
  public boolean logIsFull() {
    return compaction.isFull();
  }

  // ---- the primary

  /// Records a backup's report about its database.
  public void onReport(ServerId from, PeerFrame.Report report) {
    PeerFrame.Corruption state = report.doubt().orElse(PeerFrame.Corruption.NONE);
    onDatabaseState(from, state);
    scrubber.ifPresent(one -> one.onRequest(from, state.request()));
    if (digests.compare(from, report, applier::digestAt)) {
      scrubber.ifPresent(Scrubber::scrubNow);
    }
  }

  /// Records the state that `server` reports for its database. If the server is asking for a scrub
  /// round, this method concludes that one of its SQL indexes disagrees with its table. The
  /// conclusion holds because only `IndexRepair` asks for scrub rounds in such a report.
  private void onDatabaseState(ServerId server, PeerFrame.Corruption state) {
    digests.onCorruptionReported(server, state.damaged());
    digests.onIndexMismatchReported(server, state.request() != 0);
  }

  /// Returns the number of servers whose databases differ from the local database, or 0 if this
  /// server is not primary. May be called from any thread.
  public int differing() {
    return differing;
  }

  /// Starts and ends snapshot transfers. Returns an event that hands over the primary role if
  /// another voter's database is more likely to be correct, and empty otherwise.
  public Optional<Event> onTime(long nowNanos) {
    compaction.onTime(nowNanos, replica);
    // Discard the results of servers that have been removed or replaced.
    digests.onMembership(replica.membership());
    onDatabaseState(self, databaseState());
    suspects = digests.suspects();
    differing = replica.role() == Role.PRIMARY ? digests.differingCount() : 0;
    if (replica.role() != Role.PRIMARY) {
      endSending();
      backoff.clear();
      catchingUp = Optional.empty();
      stall = Optional.empty();
      comparingNanos = Optional.empty();
      failure = Optional.empty();
      digests.clearReports();
      compaction.pin(Long.MAX_VALUE);
      return Optional.empty();
    }
    sending.filter(s -> isFinished(s, nowNanos)).ifPresent(_ -> endSending());
    failure = failure.filter(failed -> replica.membership().member(failed.server()).isPresent());
    updateProgress(nowNanos);
    if (sending.isEmpty() && last.map(Workers.Worker::hasStopped).orElse(true)) {
      Optional<ServerId> next = backoff.next(candidates(), nowNanos);
      comparingNanos = comparingNanos.filter(_ -> next.isPresent());
      next.filter(peer -> isCompared(peer, nowNanos)).ifPresent(peer -> begin(peer, nowNanos));
    }
    compaction.pin(
        Math.min(
            sending.map(Sending::pin).orElse(Long.MAX_VALUE),
            catchingUp.map(f -> replica.matchIndex(f.peer())).orElse(Long.MAX_VALUE)));
    return betterSource()
        .filter(_ -> !replica.handingOver())
        .map(successor -> new Event.TakeOverRequested(Optional.of(successor)));
  }

  /// Returns a voter that should take over as primary because its database is more likely to be
  /// correct than this server's. Snapshots are copied from the primary, so a corrupt primary would
  /// spread its corruption (DESIGN, rule 19).
  private Optional<ServerId> betterSource() {
    return digests.betterSource(
        replica.membership().voters().stream().filter(replica::isInSync).toList());
  }

  /// Returns true if this server may send snapshots. Returns false if the local database is known
  /// to be corrupt, or if an in-sync voter has a more trustworthy database. Otherwise snapshots are
  /// sent even if the local database is suspected of being corrupt, because the cluster may have no
  /// quorum until the receiver has caught up.
  private boolean maySend() {
    return store.hasState() && !databaseState().damaged() && betterSource().isEmpty();
  }

  /// Returns the members that should get a snapshot, the most urgent first. Members with a corrupt
  /// database are the least urgent, because they can still serve their clients. They come last, and
  /// are omitted while the receiver of the previous snapshot is still catching up.
  private List<ServerId> candidates() {
    List<ServerId> members = replica.membership().members().stream().map(Member::id).toList();
    List<ServerId> wanting = new ArrayList<>(replica.membersNeedingSnapshot());
    members.stream().filter(replica::lacksState).forEach(wanting::add);
    if (catchingUp.isEmpty()) {
      members.stream().filter(digests::isCorrupt).forEach(wanting::add);
    }
    return wanting.stream()
        .distinct()
        .filter(peer -> maySend() && isReachable(peer))
        .filter(peer -> hasAppliedOwnTimeline() || !replica.isOnLowerTimeline(peer))
        .toList();
  }

  /// Returns true if the database has reached this server's timeline. Until then, for example while
  /// the disk is full, a snapshot cannot move another server to that timeline.
  private boolean hasAppliedOwnTimeline() {
    return store.chat().timelines().latest() == EntryId.timelineOf(EntryId.of(replica.term(), 1));
  }

  /// Returns true if `peer` can receive a snapshot. Normally it must be up, which means that it
  /// acknowledges heartbeats. A server on an earlier timeline never acknowledges them, so it only
  /// needs an open link.
  private boolean isReachable(ServerId peer) {
    return replica.isUp(peer) || (replica.isOnLowerTimeline(peer) && statusTable.isLinked(peer));
  }

  /// Triggers a scrub round before a snapshot, so that corruption is detected before it is copied.
  /// Returns false while the snapshot has to wait for that round.
  private boolean isCompared(ServerId peer, long nowNanos) {
    if (scrubber.isEmpty() || digests.isCorrupt(peer)) {
      return true;
    }
    if (comparingNanos.isEmpty()) {
      comparingNanos = Optional.of(nowNanos);
      scrubber.get().scrubNow();
    }
    return !scrubber.get().isBusy() || nowNanos - comparingNanos.get() > SCRUB_WAIT_NANOS;
  }

  private void begin(ServerId peer, long nowNanos) {
    comparingNanos = Optional.empty();
    backoff.onStarted(peer, nowNanos);
    boolean replaces = !replica.membersNeedingSnapshot().contains(peer);
    long logIndex =
        replica.isOnLowerTimeline(peer)
            ? EntryId.indexOf(store.chat().timelines().firstIds().getLast()) - 1
            : replaces ? 0 : replica.compactedPosition().index();
    // The offer includes a log position so that the member can tell whether it still needs the
    // snapshot. If the member has installed a snapshot in the meantime, its log matches that
    // position, and it declines the offer.
    long logTerm = replica.termAt(logIndex).orElse(replica.compactedPosition().term());
    PeerFrame.SnapshotOffer offer =
        new PeerFrame.SnapshotOffer(replica.term(), logTerm, logIndex, replaces);
    SnapshotTransfer transfer =
        new SnapshotTransfer(peer, offer, includesLog, store.snapshots(), peers, monotonic);
    sending =
        Optional.of(new Sending(transfer, workers.start("snapshot-send", transfer), nowNanos));
  }

  /// Returns true if the transfer has finished or failed. It has succeeded once the receiver's
  /// match index has reached the end of the snapshot. `membersNeedingSnapshot` cannot be used for
  /// this test, because it briefly omits a member whose link has broken.
  private boolean isFinished(Sending current, long nowNanos) {
    SnapshotTransfer transfer = current.transfer();
    long timeoutNanos =
        isReachable(transfer.to())
                || replica.membersNeedingSnapshot().stream().noneMatch(this::isReachable)
            ? RESPONSE_TIMEOUT_NANOS
            : UNREACHABLE_TIMEOUT_NANOS;
    boolean silent = nowNanos - current.lastResponseNanos() > timeoutNanos;
    boolean installed = !transfer.replaces() && replica.matchIndex(transfer.to()) >= current.pin();
    if (installed) {
      follow(transfer.to());
    }
    return installed
        || silent
        || !maySend()
        || transfer.failure().isPresent()
        || transfer.term() != replica.term()
        || replica.membership().member(transfer.to()).isEmpty();
  }

  private void follow(ServerId peer) {
    catchingUp = Optional.of(new CatchingUp(peer, replica.matchIndex(peer), monotonic.nanos()));
  }

  private void endSending() {
    sending
        .map(Sending::transfer)
        .ifPresent(transfer ->
            failure =
                transfer
                    .failure()
                    .map(why -> new Condition.SnapshotFailed(transfer.to(), self, why)));
    sending.ifPresent(current -> current.worker().stop());
    last = sending.map(Sending::worker).or(() -> last);
    sending = Optional.empty();
  }

  private void updateProgress(long nowNanos) {
    replica
        .membership()
        .members()
        .forEach(member -> {
          if (replica.isUp(member.id()) && replica.matchIndex(member.id()) >= commitIndexBefore) {
            if (!digests.isCorrupt(member.id()) && !replica.lacksState(member.id())) {
              backoff.caughtUp(member.id());
            }
            catchingUp = catchingUp.filter(f -> !f.peer().equals(member.id()));
          }
        });
    catchingUp =
        catchingUp
            .map(f ->
                replica.matchIndex(f.peer()) > f.matchIndex()
                    ? new CatchingUp(f.peer(), replica.matchIndex(f.peer()), nowNanos)
                    : f)
            .filter(f -> nowNanos - f.progressNanos() < RESPONSE_TIMEOUT_NANOS);
    commitIndexBefore = replica.commitIndex();
  }

  /// Handles a response from the member that is receiving a snapshot. Returns `Event.SnapshotEnded`
  /// for the core if the member reports that the transfer has ended, and empty otherwise.
  public Optional<Event> onAck(ServerId from, PeerFrame.SnapshotAck ack) {
    if (sending.filter(s -> s.transfer().to().equals(from)).isEmpty()
        || ack.term() != replica.term()) {
      return Optional.empty();
    }
    Sending current = sending.orElseThrow();
    sending = Optional.of(current.withResponseAt(monotonic.nanos()));
    switch (ack.state()) {
      case RECEIVING -> requestNextPart(current, ack.reached());
      case PREPARING, INSTALLING -> {}
      case REFUSED -> endSending();
      case ENDED -> {
        endSending();
        digests.discard(from);
        follow(from);
        compaction.pin(Math.min(current.pin(), replica.matchIndex(from)));
        return Optional.of(new Event.SnapshotEnded(from, ack.lastIndex()));
      }
    }
    return Optional.empty();
  }

  /// Asks the worker to send the next part.
  ///
  /// The receiver's earlier parts may come from a previous primary that had applied more entries
  /// than this server has. The transfer then waits until this server has applied those entries too.
  /// That wait can deadlock, because committing the entries may need the receiver's
  /// acknowledgement, and check quorum would not detect the deadlock. The transfer therefore starts
  /// over if this server applies nothing for `STALL_TIMEOUT_NANOS`.
  private void requestNextPart(Sending current, String reached) {
    SnapshotCursor cursor = SnapshotCursor.parse(reached);
    long applied = applier.appliedIndex();
    if (!cursor.isAheadOf(applied, replica.term())) {
      stall = Optional.empty();
    } else if (stall.filter(s -> s.appliedIndex() == applied).isEmpty()) {
      stall = Optional.of(new Stall(applied, monotonic.nanos()));
    }
    if (stall.filter(s -> monotonic.nanos() - s.sinceNanos() < STALL_TIMEOUT_NANOS).isEmpty()) {
      boolean continues =
          cursor.canBeResumedBy(store.memberKey(), replica.term(), applier::digestAt)
              && !isFromCorruptServer(cursor);
      current.transfer().onRequest(reached, continues);
      current.worker().wake();
    }
  }

  private boolean isFromCorruptServer(SnapshotCursor cursor) {
    return replica.membership().members().stream()
        .filter(member -> member.key().equals(Optional.of(cursor.sender())))
        .anyMatch(member -> digests.isCorrupt(member.id()));
  }

  /// Returns the warnings for STATUS and the log.
  public List<Condition> warnings() {
    List<Condition> warnings = new ArrayList<>();
    scrubber
        .flatMap(one -> one.trust().corruption())
        .map(this::corruptionWarning)
        .ifPresent(warnings::add);
    if (compaction.isErasureOverdue()) {
      warnings.add(new Condition.ErasureOverdue(self));
    }
    sending.ifPresent(current -> warnings.add(progress(current.transfer())));
    if (replica.role() == Role.PRIMARY) {
      digests.warning().ifPresent(warnings::add);
      for (ServerId peer : replica.membersNeedingSnapshot()) {
        if (sending.filter(current -> current.transfer().to().equals(peer)).isEmpty()) {
          warnings.add(new Condition.SnapshotNeeded(peer, Cause.TOO_FAR_BEHIND, Optional.empty()));
        }
        if (backoff.attempts(peer) > 1) {
          warnings.add(new Condition.SnapshotRepeated(peer, backoff.attempts(peer)));
        }
      }
    }
    if (receiver.isBusy() && store.hasState()) {
      warnings.add(new Condition.SnapshotReceiving(self));
    }
    receiver.rejection().ifPresent(why -> warnings.add(new Condition.SnapshotRejected(self, why)));
    failure.ifPresent(warnings::add);
    return warnings;
  }

  private Condition corruptionWarning(String reason) {
    boolean isLast =
        replica.role() == Role.PRIMARY && digests.isCorrupt(self) && betterSource().isEmpty();
    return new Condition.DatabaseCorrupt(self, reason, isLast);
  }

  private Condition progress(SnapshotTransfer transfer) {
    Cause replaced = replica.lacksState(transfer.to()) ? Cause.NO_DATABASE : Cause.CORRUPT;
    Cause cause = transfer.replaces() ? replaced : Cause.TOO_FAR_BEHIND;
    return new Condition.SnapshotNeeded(
        transfer.to(),
        replica.isOnLowerTimeline(transfer.to()) ? Cause.EARLIER_TIMELINE : cause,
        Optional.of(PERCENT * transfer.reachedIndex() / Math.max(1, applier.appliedIndex())));
  }

  // ---- the backup

  /// Returns true if the offer comes from a later timeline, and this server has already compacted
  /// its log past the point where the two timelines diverged. This happens if server `from` was
  /// absent for longer than the log is retained.
  public boolean divergedBeforeLogStart(ServerId from, PeerFrame.SnapshotOffer offer) {
    return isTimelineSwitch(from, offer.term())
        && offer.logIndex() < replica.compactedPosition().index();
  }

  public void onOffer(ServerId from, PeerFrame.SnapshotOffer offer) {
    boolean moves = isTimelineSwitch(from, offer.term());
    if (!moves && !isFollowing(from, offer.term())) {
      return;
    }
    if (moves || isWanted(offer)) {
      receiver.onReceived(from, offer.term(), store.clusterId(), Optional.empty());
      return;
    }
    peers.send(
        from, new PeerFrame.SnapshotAck(offer.term(), State.ENDED, "", replica.last().index()));
  }

  public void onRows(ServerId from, PeerFrame.SnapshotRows rows) {
    if (isTimelineSwitch(from, rows.term()) || isFollowing(from, rows.term())) {
      receiver.onReceived(from, rows.term(), store.clusterId(), Optional.of(rows.part()));
    }
  }

  private boolean isFollowing(ServerId from, long term) {
    return term == replica.term() && replica.primary().equals(Optional.of(from));
  }

  /// Returns true if `from` is the primary of a later timeline that this server is joining (DESIGN,
  /// rule 32).
  private boolean isTimelineSwitch(ServerId from, long term) {
    return replica.higherTimelinePrimary().equals(Optional.of(from))
        && Timeline.of(term).compareTo(Timeline.of(replica.term())) > 0;
  }

  private boolean isWanted(PeerFrame.SnapshotOffer offer) {
    if (!store.hasState()) {
      return true;
    }
    return offer.replaces()
        ? databaseState().damaged()
        : !replica.matches(new LogPosition(offer.logTerm(), offer.logIndex()));
  }

  /// Stops the worker threads that use the store, and waits for each.
  public void close(Duration timeout) {
    endSending();
    last.ifPresent(worker -> worker.close(timeout));
    receiver.stop(timeout);
  }
}
