package holdfast.server.replica;

import holdfast.api.AckLevel;
import holdfast.api.ErrorCode;
import holdfast.chat.Command;
import holdfast.replication.Answer;
import holdfast.replication.Effects;
import holdfast.replication.Event;
import holdfast.replication.PeerMessage;
import holdfast.replication.Replica;
import holdfast.replication.Role;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.Timeline;
import holdfast.server.cluster.AppliedEntry;
import holdfast.server.cluster.Applier;
import holdfast.server.cluster.ClusterFounding;
import holdfast.server.cluster.ClusterStatusTable;
import holdfast.server.cluster.ClusterViews;
import holdfast.server.cluster.LocalClients;
import holdfast.server.cluster.PeerConditions;
import holdfast.server.cluster.Peers;
import holdfast.server.cluster.SnapshotManager;
import holdfast.server.session.PendingWrite;
import holdfast.server.session.RequestRefused;
import holdfast.server.session.WriteSession;
import holdfast.storage.Store;
import holdfast.wire.peer.PeerFrame;
import holdfast.wire.peer.PeerIdentity;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;

/// Connects the replication core with its surroundings on the replica thread: turns frames and
/// client writes into events for the core, and the core's effects into frames, replies and pushed
/// events. Owned by the replica thread.
public final class ReplicaDriver implements PendingWrites.Channel, ReadIndexWaiters.Channel {
  /// Session ids start at a random number, so that two processes of the same server do not use the
  /// same ones. This bound keeps them within JSON's exact integers.
  private static final long FIRST_SESSION_ID_MAX = 1L << 52;

  private final ServerId self;
  private final Replica replica;
  private final Store store;
  private final Applier applier;
  private final Peers peers;
  private final LocalClients clients;
  private final LongSupplier nanoTime;
  private final ClusterViews views;
  private final ClusterStatusTable statusTable;
  final ClusterFounding founding;
  private final SnapshotManager snapshots;
  private final MembershipManager members;
  private final SurvivorTakeover takeover;
  private final ClusterClock clock;
  private final PendingWrites pendingWrites;
  private final ReadIndexWaiters readIndexes;
  private final Proposals proposals;
  private final RescuedWriteReplayer rescueReplayer;
  private final ElectionLog electionLog;
  private final SlowWriteLog slowWrites;
  private final CoreMessageSender messages;
  private final PlacementProbes probes;
  private final PeriodicTasks periodic;

  private final List<Event> events = new ArrayList<>();
  private long term;
  private Role role = Role.BACKUP;
  private Optional<ServerId> primary = Optional.empty();

  ReplicaDriver(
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
      SurvivorTakeover takeover) {
    this.self = settings.self();
    this.replica = replica;
    this.store = around.store();
    this.applier = applier;
    this.peers = around.peers();
    this.clients = around.clients();
    this.nanoTime = around.nanoTime();
    this.statusTable = statusTable;
    this.views = views;
    this.founding = founding;
    this.snapshots = snapshots;
    this.members = members;
    this.takeover = takeover;
    this.clock = clock;
    this.pendingWrites =
        new PendingWrites(
            applier::machine,
            members.versions()::refusal,
            this,
            settings.requestTimeout().toNanos(),
            nanoTime,
            around.random().nextLong(1, FIRST_SESSION_ID_MAX));
    this.rescueReplayer =
        new RescuedWriteReplayer(store.rescue(), pendingWrites, applier::machine, nanoTime);
    this.readIndexes = new ReadIndexWaiters(this, nanoTime, applier.appliedIndex());
    this.proposals =
        new Proposals(
            replica,
            peers,
            clock,
            pendingWrites,
            readIndexes,
            this::isDiskFull,
            () -> refusal().map(RequestRefused::code));
    this.electionLog = new ElectionLog(self, nanoTime, views.elections());
    this.slowWrites = new SlowWriteLog(nanoTime);
    this.messages =
        new CoreMessageSender(
            peers,
            clock,
            () ->
                views.report(
                    replica, applier, clock.wallMs(), store.syncMs(), rescueReplayer.counts()),
            views);
    this.probes = new PlacementProbes(self, peers, nanoTime);
    this.periodic =
        new PeriodicTasks(
            settings,
            around,
            clock,
            replica,
            applier,
            statusTable,
            views,
            snapshots,
            members,
            founding,
            takeover,
            rescueReplayer,
            probes,
            electionLog,
            events::add);
    this.term = replica.term();
  }

  public PendingWrites pendingWrites() {
    return pendingWrites;
  }

  public ReadIndexWaiters readIndexes() {
    return readIndexes;
  }

  boolean isInSync(ServerId server) {
    return replica.isInSync(server);
  }

  public long appliedIndex() {
    return applier.appliedIndex();
  }

  Optional<byte[]> digestAt(long index) {
    return applier.digestAt(index);
  }

  public MembershipManager members() {
    return members;
  }

  public SurvivorTakeover takeover() {
    return takeover;
  }

  RescuedWriteReplayer rescue() {
    return rescueReplayer;
  }

  // ---- called by the replica loop

  SlowWriteLog slowWrites() {
    return slowWrites;
  }

  CoreMessageSender messages() {
    return messages;
  }

  public void add(Event event) {
    events.add(event);
  }

  boolean hasEvents() {
    return !events.isEmpty() || !proposals.isEmpty();
  }

  List<Event> takeEvents() {
    List<Event> taken = new ArrayList<>(events);
    events.clear();
    proposals.take().ifPresent(taken::add);
    return taken;
  }

  /// @param listened how many of the ticks the replica thread waited for input
  void onTick(int elapsed, int listened) {
    events.add(new Event.Tick(elapsed, listened, founding.mayStand()));
    periodic.onTick(elapsed);
  }

  /// The number of ticks until a pass is due if there is no input.
  int ticksToWork() {
    return Math.min(replica.ticksToTimer(), periodic.ticksLeft());
  }

  void afterStep(Effects effects) {
    electionLog.afterStep(replica);
    boolean newTerm = term != replica.term();
    if (replica.role() == Role.PRIMARY && (newTerm || role != Role.PRIMARY)) {
      clock.onNewestEntry(applier.newestTime(replica));
      clock.follow(replica.membership().voters(), replica.solo(), applier.isHeld(replica));
    }
    if (effects.foundingWanted()) {
      events.add(new Event.Founded(founding.entry(clock.stamp())));
    }
    if (newTerm || role != replica.role() || !primary.equals(replica.primary())) {
      onRoleChanged();
    }
    if (role == Role.PRIMARY) {
      proposals.completeAckAlls(applier.appliedIndex());
    }
  }

  void afterPass() {
    boolean isIdle =
        primary.isPresent()
            && pendingWrites.isEmpty()
            && readIndexes.isEmpty()
            && !members.hasPendingChanges();
    if (periodic.isDue(isIdle)) {
      long now = nanoTime.getAsLong();
      if (role == Role.PRIMARY) {
        clock.follow(replica.membership().voters(), replica.solo(), applier.isHeld(replica));
      } else {
        clock.onNewestEntry(applier.newestTime(replica));
      }
      pendingWrites.onTime(now);
      slowWrites.onTime(replica, pendingWrites.oldestNanos(), now);
      readIndexes.onTime(now);
      clients.onTime(now, this::proposeOwn);
      periodic.run(now);
    }
    pendingWrites.sendHeld();
    clients.flushPresence();
    if (rescueReplayer.isIdle() && open() && replica.superseded().isEmpty()) {
      rescueReplayer.submitNext(nanoTime.getAsLong());
    }
  }

  private void onRoleChanged() {
    boolean newTerm = term != replica.term();
    term = replica.term();
    role = replica.role();
    primary = replica.primary();
    proposals.onRoleChanged(term, !newTerm && role == Role.PRIMARY);
    pendingWrites.resendAll();
    readIndexes.repeatRequests();
    periodic.publish();
    clients.pushCluster(views.current());
  }

  /// The disk is full. The store's transaction was rolled back, and the applier with it.
  void onDiskFull() {
    // Entries that were rolled back can no longer be read.
    readIndexes.onApplied(applier.appliedIndex());
    rescueReplayer.rolledBack();
    periodic.onDiskFull();
    statusTable.linked().forEach(this::tellDisk);
    pendingWrites.failAll(diskFullRefusal());
  }

  /// The disk has space again.
  void onDiskSpaceFreed() {
    periodic.onDiskSpaceFreed();
    statusTable.linked().forEach(this::tellDisk);
  }

  private void tellDisk(ServerId peer) {
    peers.send(peer, new PeerFrame.DiskFull(0, isDiskFull()));
  }

  private boolean isDiskFull() {
    return periodic.isDiskFull();
  }

  /// Whether this server has rows of its own to write.
  boolean hasRows() {
    return rescueReplayer.hasRows();
  }

  /// Whether log entries should be deleted although there is nothing to write.
  boolean compactionDue() {
    return snapshots.compactionDue();
  }

  /// Writes compaction and this server's own rows as part of the store's open transaction, before
  /// entries are applied.
  void write() {
    snapshots.compact();
    rescueReplayer.write();
  }

  /// The transaction of `write` is committed.
  void committed() {
    rescueReplayer.committed();
  }

  // ---- PendingWrites.Channel, ReadIndexWaiters.Channel

  @Override
  public boolean open() {
    if (replica.role() == Role.PRIMARY) {
      return !replica.handingOver() && !clock.waitsToJump();
    }
    return primary.isPresent() && statusTable.isLinked(primary.get());
  }

  @Override
  public boolean local() {
    return replica.role() == Role.PRIMARY;
  }

  @Override
  public Optional<RequestRefused> refusal() {
    if (statusTable.lacksRoom(replica)) {
      return Optional.of(
          new RequestRefused(
              ErrorCode.DISK_FULL,
              "not done: the disks of so many servers are full that no majority can store it; repeat later"));
    }
    return isDiskFull() ? Optional.of(diskFullRefusal()) : Optional.empty();
  }

  /// A backup with a full disk could forward the write, but never apply it. Without a primary, no
  /// other server is better.
  private RequestRefused diskFullRefusal() {
    return local() || primary.isEmpty()
        ? new RequestRefused(
            ErrorCode.DISK_FULL, "not done: the disk of this server is full; repeat later")
        : new RequestRefused(
            ErrorCode.SHUTTING_DOWN,
            "not done: the disk of this server is full; use another server");
  }

  @Override
  public boolean send(WriteSession session, PendingWrite write) {
    probes.onWrite(session);
    if (local()) {
      slowWrites.onProposed(write.arrivedNanos);
      proposals.propose(write.body, new ProposalOrigin.Local(session, write));
      return true;
    }
    return primary.isPresent()
        && peers.send(
            primary.get(),
            new PeerFrame.Forward(term, session.id, write.number, write.body, write.ack));
  }

  /// Submits a command of this server itself to the primary. Returns false if there is none.
  boolean proposeOwn(byte[] body) {
    if (!open()) {
      return false;
    }
    if (local()) {
      proposals.propose(body, new ProposalOrigin.Own());
      return true;
    }
    long session = pendingWrites.newSessionId();
    return peers.send(
        primary.orElseThrow(), new PeerFrame.Forward(term, session, 1, body, AckLevel.MAJORITY));
  }

  @Override
  public boolean ask(long readId) {
    if (replica.role() == Role.PRIMARY) {
      events.add(proposals.requestReadIndex(Optional.empty(), readId));
      return true;
    }
    return open() && peers.send(primary.orElseThrow(), new PeerFrame.ReadIndex(term, readId));
  }

  void onAnswer(Answer answer) {
    proposals.onAnswer(answer);
  }

  void onApplied(AppliedEntry entry) {
    switch (entry.command()) {
      case Command.Write write ->
          pendingWrites.onApplied(
              write.request(), entry.applied().outcome(), entry.applied().repeat());
      case Command.Found found -> views.onFounded(found.clusterId(), found.tokenKey());
      case Command.Noop noop -> {}
      case Command.Members members -> {}
      case Command.Seen _, Command.Sessions _, Command.Purge _ -> {}
    }
    clients.onApplied(entry);
  }

  boolean hasPendingWrites() {
    return !pendingWrites.isEmpty();
  }

  void onAppliedUpTo(long index) {
    readIndexes.onApplied(index);
  }

  // ---- frames and links

  /// Handles a frame from `from`, whose link showed `memberKey`.
  public void onFrame(ServerId from, String memberKey, PeerFrame frame) {
    if (!replica.hears(from, memberKey)) {
      return;
    }
    peerConditions().onHeard(from);
    switch (frame) {
      case PeerFrame.Core(PeerMessage.RequestVote vote) when founding.ignores(vote) -> {}
      case PeerFrame.Core(PeerMessage.Replicate replicate) when isDiskFull() -> {}
      case PeerFrame.Core(PeerMessage message) -> {
        electionLog.onMessage(from, message);
        events.add(new Event.Received(from, message));
      }
      case PeerFrame.Heartbeat heartbeat -> {
        electionLog.onHeartbeat(from);
        events.add(new Event.Received(from, heartbeat.message()));
        if (isOwnTimeline(heartbeat.message().term())) {
          heartbeat.report().ifPresent(this::onPrimaryReport);
        }
      }
      case PeerFrame.HeartbeatAck ack -> onHeartbeatAck(from, ack);
      case PeerFrame.VoteResponse(var vote, var time) -> {
        time.ifPresent(ms -> clock.onHeard(from, ms));
        electionLog.onVote(from, vote);
        events.add(new Event.Received(from, vote));
      }
      case PeerFrame.Forward forward -> proposals.onForward(from, forward);
      case PeerFrame.Forwarded forwarded -> {
        if (forwarded.term() == term) {
          pendingWrites.onAcked(forwarded.session(), forwarded.number(), forwarded.acked());
        }
      }
      case PeerFrame.ForwardRefused refused -> onForwardRefused(refused);
      case PeerFrame.ReadIndex read -> {
        if (replica.role() == Role.PRIMARY && isOwnTimeline(read.term())) {
          events.add(proposals.requestReadIndex(Optional.of(from), read.readId()));
        } else {
          peers.send(from, new PeerFrame.ReadIndexReply(term, read.readId(), -1));
        }
      }
      case PeerFrame.ReadIndexReply reply -> {
        if (reply.index() < 0 || !isOwnTimeline(reply.term())) {
          readIndexes.onRefused(reply.readId());
        } else {
          readIndexes.onConfirmed(reply.readId(), reply.index());
        }
      }
      case PeerFrame.SnapshotOffer offer -> {
        Optional<Event> outranking =
            snapshots.isFromLongAgo(from, offer) ? takeover.outrank(from) : Optional.empty();
        outranking.ifPresentOrElse(events::add, () -> snapshots.onOffer(from, offer));
      }
      case PeerFrame.SnapshotRows rows -> snapshots.onRows(from, rows);
      case PeerFrame.SnapshotAck ack -> snapshots.onAck(from, ack).ifPresent(events::add);
      case PeerFrame.Typing typing -> clients.onTyping(typing);
      case PeerFrame.Change change -> members.onChange(from, change).ifPresent(events::add);
      case PeerFrame.ChangeReply reply -> members.onReply(reply);
      case PeerFrame.Warnings warnings ->
          peerConditions().onWarnings(from, warnings, nanoTime.getAsLong());
      case PeerFrame.DiskFull disk -> statusTable.onDisk(from, disk.full());
      case PeerFrame.Presence presence -> clients.onPresence(from, presence);
      case PeerFrame.Probe probe -> probes.onProbe(from, probe);
      case PeerFrame.ProbeReply reply -> probes.onReply(from, reply);
    }
  }

  private void onPrimaryReport(PeerFrame.ClusterReport report) {
    statusTable.onPrimaryReport(report);
    if (report.time() > 0) {
      views.onTime(report.time());
    }
  }

  /// Whether a term belongs to this server's timeline. Indexes and terms of other timelines must be
  /// ignored: there, the same index holds another command (survivor rule 5).
  private boolean isOwnTimeline(long otherTerm) {
    return Timeline.of(otherTerm).equals(Timeline.of(term));
  }

  private void onHeartbeatAck(ServerId from, PeerFrame.HeartbeatAck ack) {
    events.add(new Event.Received(from, ack.message()));
    clock.onHeard(from, ack.report().time());
    electionLog.onHeartbeatAck(from);
    if (!isOwnTimeline(ack.message().term())) {
      return;
    }
    statusTable.onAck(from, ack.message(), ack.report(), nanoTime.getAsLong());
    if (replica.role() == Role.PRIMARY) {
      snapshots.compare(from, ack.report());
    }
  }

  private void onForwardRefused(PeerFrame.ForwardRefused refused) {
    if (refused.term() != term) {
      return;
    }
    if (refused.code().equals(PeerFrame.ForwardRefused.GAP)) {
      pendingWrites.onGap(refused.session(), refused.number(), refused.expected());
    } else {
      pendingWrites.onRefused(
          refused.session(), refused.number(), Proposals.refusalCode(refused.code()));
    }
  }

  /// A link to `peer` is open and authenticated; the peer showed `memberKey`.
  PeerConditions peerConditions() {
    return statusTable.conditions();
  }

  void onLinkUp(ServerId peer, PeerIdentity identity) {
    members.onShown(peer, identity);
    probes.onLinkUp(peer, identity);
    statusTable.linkUp(peer);
    founding.onLinkUp(peer, identity);
    events.add(new Event.PeerAlive(peer));
    clients.onLinkUp(peer);
    // Also that there is room: the message that said so may be lost with the last link.
    tellDisk(peer);
    if (primary.equals(Optional.of(peer))) {
      pendingWrites.resendAll();
      readIndexes.repeatRequests();
    }
  }

  void onLinkDown(ServerId peer) {
    statusTable.linkDown(peer);
    founding.onLinkDown(peer);
    members.onLinkDown(peer);
    electionLog.onLinkDown(peer);
    clients.onPeerGone(peer);
  }

  void onPeerDied(ServerId peer) {
    electionLog.onPeerDied(peer);
    events.add(new Event.PeerDied(peer));
  }
}
