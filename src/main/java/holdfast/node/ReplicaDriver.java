package holdfast.node;

import holdfast.api.NoLink;
import holdfast.chat.Command;
import holdfast.chat.model.Outcome;
import holdfast.node.host.Host;
import holdfast.node.host.NodeSettings;
import holdfast.node.log.Applier;
import holdfast.node.members.BootstrapEntry;
import holdfast.node.members.ChangeResult;
import holdfast.node.members.ClusterBootstrap;
import holdfast.node.members.ClusterClock;
import holdfast.node.members.CommandVersions;
import holdfast.node.members.DedupFreezePolicy;
import holdfast.node.members.MembershipManager;
import holdfast.node.members.PrimaryTransfers;
import holdfast.node.members.Retirement;
import holdfast.node.members.SeenPositions;
import holdfast.node.pending.PendingWrites;
import holdfast.node.pending.PrimaryRoute;
import holdfast.node.pending.ReadIndexWaiters;
import holdfast.node.pending.RequestRouter;
import holdfast.node.repair.Scrubber;
import holdfast.node.repair.SnapshotManager;
import holdfast.node.status.ClusterStatusTable;
import holdfast.node.status.ClusterViews;
import holdfast.node.status.ElectionLog;
import holdfast.node.status.PeerConditions;
import holdfast.node.survivor.RescuedWriteReplayer;
import holdfast.node.survivor.SurvivorTakeover;
import holdfast.replication.Effects;
import holdfast.replication.Event;
import holdfast.replication.PeerMessage;
import holdfast.replication.Replica;
import holdfast.replication.Role;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.replication.member.MemberChange;
import holdfast.session.AppliedEntry;
import holdfast.session.LocalClients;
import holdfast.storage.Store;
import holdfast.transport.PeerLinks;
import holdfast.util.MonotonicClock;
import holdfast.wire.CommandCodec;
import holdfast.wire.peer.PeerFrame;
import holdfast.wire.peer.PeerIdentity;
import holdfast.wire.peer.Peers;
import holdfast.wire.peer.SeenPosition;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/// Connects the replication core to the components around it: request routing, membership, repair,
/// survivor take-over and status. Turns frames into events for the core, dispatches the core's
/// effects, and runs the periodic work. Disk, network and clocks are injected, so the simulation
/// runs this code in virtual time.
///
/// Owned by the replica thread. [ReplicaLoop] drives it, and tasks queued by other threads use its
/// public methods.
public final class ReplicaDriver {
  /// Ticks between two runs of the periodic work.
  private static final int PERIOD_TICKS = 5;

  /// Ticks between two runs of the periodic work while no request is pending.
  private static final int IDLE_PERIOD_TICKS = 20;

  private final NodeSettings settings;
  private final ServerId self;
  private final Store store;
  private final Peers peers;
  private final LocalClients clients;
  private final Host host;
  private final MonotonicClock monotonic;

  private final Replica replica;
  private final Applier applier;
  private final ClusterClock clock;
  private final ClusterStatusTable statusTable;
  private final ClusterViews views;
  private final SnapshotManager snapshots;
  private final MembershipManager members;
  private final ClusterBootstrap bootstrap;
  private final Retirement retirement;
  private final SeenPositions seenPositions;
  private final SurvivorTakeover takeover;
  private final PrimaryRoute route;
  private final RequestRouter requests;
  private final RescuedWriteReplayer rescueReplayer;
  private final ElectionLog electionLog;
  private final PrimaryTransfers transfers;
  private final StatusPublisher status;

  /// The scrubber. It is absent while this server has no database, and in the simulation, which has
  /// no SQL tables to compare.
  private Optional<Scrubber> scrubber = Optional.empty();

  /// The members that reported a lost database in their last handshake.
  private final Set<ServerId> databaseLost = new HashSet<>();

  private final List<Event> events = new ArrayList<>();
  private Role role = Role.BACKUP;
  private boolean diskFull;

  /// Whether the core has been notified that applying has stopped.
  private boolean applyStopped;

  /// The log index that must be applied before the next rescued write (a write from a lost
  /// timeline) is replayed. The value is the commit index at the time when the previous rescued
  /// write was marked as done.
  ///
  /// The wait is needed because a rescued write may depend on the previous rescued write. After a
  /// restart or a rollback, the effects of that previous write can be missing from the database
  /// until the log has been applied again.
  private long rescuedIndex;

  /// Ticks until the periodic work is due.
  private int periodTicks = PERIOD_TICKS;

  ReplicaDriver(NodeSettings settings, Store store, Peers peers, LocalClients clients, Host host) {
    this.settings = settings;
    this.self = settings.self();
    this.store = store;
    this.peers = peers;
    this.clients = clients;
    this.host = host;
    monotonic = host.monotonicClock();
    replica = newCore();
    rescuedIndex = store.savedCommitIndex();
    applier = new Applier(store, settings.limits(), monotonic);
    clock = new ClusterClock(self, host.wallClock(), monotonic);
    statusTable = new ClusterStatusTable(self, settings.version(), monotonic, settings.tickNanos());
    views =
        new ClusterViews(
            statusTable, settings.version(), settings.commandVersion(), host, store, replica);
    snapshots = new SnapshotManager(settings, replica, store, applier, peers, host, statusTable);
    members = newMembershipManager();
    bootstrap = newBootstrap();
    retirement =
        new Retirement(
            replica,
            () -> views.current().clusterId(),
            host::isRevivedAfter,
            host::retire,
            monotonic.nanos());
    seenPositions = new SeenPositions(replica, store, monotonic.nanos());
    takeover =
        new SurvivorTakeover(
            self,
            replica,
            settings.survivorTakeover(),
            () -> members.isRejected() || !retirement.mayBecomePrimary(),
            clock::stamp,
            monotonic);
    route =
        new PrimaryRoute(
            replica,
            clock,
            statusTable,
            members.versions(),
            () -> diskFull,
            applier,
            settings.requestTimeout());
    requests =
        new RequestRouter(
            replica, applier, peers, host, route, settings.requestTimeout(), events::add);
    rescueReplayer =
        new RescuedWriteReplayer(
            store.rescuedWrites(), requests.writes(), applier::machine, monotonic);
    electionLog = new ElectionLog(self, monotonic, views.elections());
    transfers =
        new PrimaryTransfers(replica, settings.preference(), this::syncMs, snapshots::suspects);
    status = new StatusPublisher(settings, store, peers, clients, host, this);
  }

  private Replica newCore() {
    Replica core =
        new Replica(
            self,
            settings.core(),
            store.storedLog(settings.configured()),
            store::readIfIntact,
            new CommandCodec(),
            CommandCodec.noop(),
            host.random());
    core.prefer(settings.preference());
    core.resume(store.rollbackState());
    return core;
  }

  private MembershipManager newMembershipManager() {
    DedupFreezePolicy freeze =
        new DedupFreezePolicy(
            // Without a database, the next two conditions cannot be evaluated, so they count as
            // true. That is safe: at worst, deduplication entries are kept for longer.
            () -> !store.hasState() || store.chat().dedupFreeze().outside(),
            () -> !store.hasState() || mayRescue(),
            () ->
                isTakeoverEnabled()
                    && !snapshots.logIsFull()
                    && !applier.machine().isDedupTableFull());
    CommandVersions versions =
        new CommandVersions(
            self,
            settings.commandVersion(),
            () -> store.chat().commandVersion(),
            replica::membership);
    return new MembershipManager(
        replica, peers, clock, freeze, versions, monotonic, host::onRejected);
  }

  private ClusterBootstrap newBootstrap() {
    BootstrapEntry entry =
        new BootstrapEntry(self, store, host, members.peerKeys(), members.versions()::common);
    return new ClusterBootstrap(
        self,
        store,
        replica,
        entry,
        peerConditions(),
        settings.oldData(),
        settings.isSecretComment(),
        monotonic);
  }

  private boolean isTakeoverEnabled() {
    return settings.survivorTakeover().isPresent();
  }

  /// Returns true if any member may still have to replay writes of a lost timeline.
  private boolean mayRescue() {
    return store.rescuedWrites().waiting() > 0 || statusTable.mayRescue(replica);
  }

  // ---- for tasks queued by other threads

  /// Returns the replication core. Callers may only query the core: this class alone may pass
  /// events to it.
  public Replica core() {
    return replica;
  }

  /// Returns the published cluster state. May be called from any thread.
  public ClusterViews views() {
    return views;
  }

  /// Returns the pending writes of this server's clients.
  public PendingWrites pendingWrites() {
    return requests.writes();
  }

  /// Returns the reads that wait for a read index or for the log to be applied.
  public ReadIndexWaiters readIndexes() {
    return requests.readIndexes();
  }

  /// Returns the component that replays the writes of lost timelines.
  public RescuedWriteReplayer rescue() {
    return rescueReplayer;
  }

  public long appliedIndex() {
    return applier.appliedIndex();
  }

  /// Returns the running digest (a checksum of all applied entries) as of log index `index`, if
  /// that digest is still cached.
  public Optional<byte[]> digestAt(long index) {
    return applier.digestAt(index);
  }

  /// Starts the next scrub round as soon as possible.
  public void scrubNow() {
    scrubber.ifPresent(Scrubber::scrubNow);
  }

  /// Applies an operator's decision to keep the database of server `chosen`; see
  /// [Scrubber#yieldTo]. Returns true if this server will need a snapshot, which is always the case
  /// if it has no database.
  public boolean yieldDatabaseTo(ServerId chosen) {
    return scrubber.map(one -> one.yieldTo(chosen)).orElse(true);
  }

  /// Transfers the primary role to another server. Does nothing unless this server is primary.
  ///
  /// @param target the successor, or empty to let the core choose the successor
  public void transferPrimary(Optional<ServerId> target) {
    events.add(new Event.TakeOverRequested(target));
  }

  /// Submits a membership change to the current primary, and retries until it completes or times
  /// out.
  public void changeMembers(MemberChange change, CompletableFuture<ChangeResult> result) {
    members.request(change, result);
  }

  /// Bootstraps a cluster at an operator's request, even if some servers are unreachable.
  public void bootstrapCluster(CompletableFuture<ChangeResult> result) {
    bootstrap.request(result);
  }

  /// Tells the core that an operator accepts the loss of the entries that corruption or a rollback
  /// has removed from the log. This server then takes part in elections again.
  public void acceptLoss() {
    events.add(new Event.LossAccepted());
  }

  /// Makes this server continue alone at an operator's request (DESIGN, rule 37).
  public void continueAlone(CompletableFuture<ChangeResult> result) {
    takeover.continueAlone(result);
  }

  // ---- for this package

  /// Creates the scrubber. Must be called once, before the replica thread starts. The scrubber
  /// stays idle if this server has no database.
  Scrubber addScrubber(Scrubber.Settings schedule, Scrubber.Database database) {
    Scrubber created = snapshots.newScrubber(schedule, database);
    scrubber = Optional.of(created).filter(_ -> store.hasState());
    return created;
  }

  Applier applier() {
    return applier;
  }

  RequestRouter requests() {
    return requests;
  }

  ClusterClock clock() {
    return clock;
  }

  SnapshotManager snapshots() {
    return snapshots;
  }

  ClusterBootstrap bootstrap() {
    return bootstrap;
  }

  MembershipManager members() {
    return members;
  }

  Retirement retirement() {
    return retirement;
  }

  SeenPositions seenPositions() {
    return seenPositions;
  }

  SurvivorTakeover takeover() {
    return takeover;
  }

  PrimaryRoute route() {
    return route;
  }

  StatusPublisher status() {
    return status;
  }

  boolean isDiskFull() {
    return diskFull;
  }

  // ---- called by the replica loop

  void add(Event event) {
    events.add(event);
  }

  boolean hasEvents() {
    return !events.isEmpty() || requests.hasProposals();
  }

  List<Event> takeEvents() {
    List<Event> taken = new ArrayList<>(events);
    events.clear();
    requests.takeProposals().ifPresent(taken::add);
    return taken;
  }

  /// Reports to the core that `elapsed` ticks have passed.
  ///
  /// @param listened how many of those ticks the replica thread spent waiting for input
  void onTick(int elapsed, int listened) {
    // A single voter needs no vote, so it must not even start an election. For other servers,
    // `onFrame` drops the votes, which leaves their election timers alone.
    boolean mustWait = !retirement.mayBecomePrimary() && replica.membership().voters().size() == 1;
    events.add(new Event.Tick(elapsed, listened, !mustWait && bootstrap.mayStartElection()));
    periodTicks -= elapsed;
  }

  /// Returns the number of ticks until a timer of the core or the periodic work is due.
  int ticksToWork() {
    return Math.min(replica.ticksToTimer(), Math.max(1, periodTicks));
  }

  void afterStep(Effects effects) {
    electionLog.afterStep(replica);
    if (!applyStopped && applier.stopped().isPresent()) {
      onApplyStopped();
    }
    boolean newTerm = route.term() != replica.term();
    if (replica.role() == Role.PRIMARY && (newTerm || role != Role.PRIMARY)) {
      clock.onNewestEntry(applier.newestTime(replica));
      clock.follow(replica.membership().voters(), replica.isSolo(), applier.isDedupFrozen(replica));
    }
    if (effects.bootstrapNeeded()) {
      events.add(new Event.BootstrapProposed(bootstrap.entry(clock.stamp())));
    }
    if (newTerm || role != replica.role() || !route.primary().equals(replica.primary())) {
      onRoleChanged();
    }
    if (role == Role.PRIMARY) {
      requests.completeAckAlls();
    }
  }

  void onApplied(AppliedEntry entry) {
    if (entry.command() instanceof Command.SetPassword set
        && entry.applied().outcome() instanceof Outcome.Done(long generation)
        && !entry.applied().duplicate()) {
      clients.onPasswordSet(set.request().account(), set.passwordHash(), generation);
    }
    if (entry.command() instanceof Command.SetRegistration
        || entry.command() instanceof Command.SetSsoRequired) {
      views.onSignUpChanged(store.chat());
    }
    switch (entry.command()) {
      case Command.Write write ->
          requests
              .writes()
              .onApplied(write.request(), entry.applied().outcome(), entry.applied().duplicate());
      case Command.Found bootstrapCommand ->
          views.onBootstrapped(bootstrapCommand.clusterId(), bootstrapCommand.tokenKey());
      case Command.Noop noop -> {}
      case Command.Members members -> {}
      case Command.Seen _,
          Command.Sessions _,
          Command.Purge _,
          Command.Expire _,
          Command.Clear _ -> {}
    }
    clients.onApplied(entry);
  }

  void afterPass() {
    scrubber.ifPresent(Scrubber::afterPass);
    boolean isIdle =
        route.primary().isPresent() && requests.isIdle() && !members.hasPendingChanges();
    // When work arrives, cut the longer idle interval short.
    if (!isIdle) {
      periodTicks = Math.min(periodTicks, PERIOD_TICKS);
    }
    if (periodTicks <= 0) {
      periodTicks = isIdle ? IDLE_PERIOD_TICKS : PERIOD_TICKS;
      onTime(monotonic.nanos());
    }
    requests.writes().sendHeld();
    clients.flushPresence();
    boolean mayReplay =
        applier.appliedIndex() >= rescuedIndex && replica.higherTimelinePrimary().isEmpty();
    if (rescueReplayer.isIdle() && route.isOpen() && mayReplay) {
      rescueReplayer.submitNext(monotonic.nanos());
    }
  }

  private void onRoleChanged() {
    role = replica.role();
    requests.onRoleChanged();
    status.publish();
    status.pushCluster();
  }

  private void onApplyStopped() {
    applyStopped = true;
    events.add(new Event.ApplyStopped());
    status.publish();
    requests.onApplyStopped();
  }

  /// Handles a full disk. The caller has already rolled back the store's transaction and the
  /// applier.
  void onDiskFull() {
    // The rollback has lowered the applied index, so reads must wait for those entries again.
    requests.readIndexes().onApplied(applier.appliedIndex());
    diskFull = true;
    status.publish();
    transfers.toAnySuccessor().ifPresent(events::add);
    statusTable.linked().forEach(this::sendDiskState);
    requests.onDiskFull();
  }

  /// Resumes normal operation after a full disk.
  void onDiskSpaceFreed() {
    diskFull = false;
    status.publish();
    statusTable.linked().forEach(this::sendDiskState);
  }

  private void sendDiskState(ServerId peer) {
    peers.send(peer, new PeerFrame.DiskFull(0, diskFull));
  }

  /// Returns true if the table of rescued writes has changes that `writeRows` must store.
  boolean hasRows() {
    return rescueReplayer.hasRows();
  }

  void writeRows() {
    rescueReplayer.write();
    rescuedIndex = replica.commitIndex();
  }

  /// Deletes old log files if compaction is due.
  void compact() {
    snapshots.compact();
  }

  // ---- periodic work

  private void onTime(long now) {
    if (role == Role.PRIMARY) {
      clock.follow(replica.membership().voters(), replica.isSolo(), applier.isDedupFrozen(replica));
    } else {
      clock.onNewestEntry(applier.newestTime(replica));
    }
    requests.onTime(now);
    clients.onTime(now, requests::propose, replica.roundTripTicks() * settings.tickNanos());
    bootstrap.onTime(now);
    retirement.onTime(now);
    seenPositions.onTime(now);
    members.dial(statusTable.reportedMembers(), views.current().clusterId());
    events.addAll(members.onTime(now, bootstrap.isJoining()));
    takeover.onTime(now).ifPresent(events::add);
    snapshots.onTime(now).ifPresent(events::add);
    events.addAll(transfers.onTime(diskFull, applyStopped, now));
    stopIfNoSnapshotSource();
    status.publish();
    members.dropRemovedMembers();
    status.pushCluster();
  }

  /// Stops this server if it has lost its database and no other member can send a snapshot that
  /// matches its log.
  private void stopIfNoSnapshotSource() {
    if (!store.hasState()
        && replica.membership().members().stream()
            .map(Member::id)
            .allMatch(id ->
                id.equals(self)
                    || databaseLost.contains(id)
                    || replica.membersNeedingSnapshot().contains(id))) {
      host.onDatabaseLost();
    }
  }

  private long syncMs(ServerId server) {
    return server.equals(self) ? store.syncMs() : statusTable.syncMs(server);
  }

  // ---- frames and links

  /// Handles a frame from the server `from`, which presented `memberKey` in its handshake.
  public void onFrame(ServerId from, String memberKey, PeerFrame frame) {
    if (!replica.acceptsMessagesFrom(from, memberKey)) {
      return;
    }
    peerConditions().onFrame(from);
    switch (frame) {
      case PeerFrame.Core(PeerMessage.RequestVote vote)
          when bootstrap.ignores(vote) || !retirement.mayVote() -> {}
      case PeerFrame.VoteResponse _ when !retirement.mayBecomePrimary() -> {}
      case PeerFrame.Core(PeerMessage.Replicate replicate) when diskFull -> {}
      case PeerFrame.Core(PeerMessage message) -> {
        electionLog.onMessage(from, message);
        events.add(new Event.Received(from, message));
      }
      case PeerFrame.Heartbeat heartbeat -> {
        electionLog.onHeartbeat(from);
        events.add(new Event.Received(from, heartbeat.message()));
        if (route.isOwnTimeline(heartbeat.message().term())) {
          heartbeat.report().ifPresent(this::onPrimaryReport);
        }
      }
      case PeerFrame.HeartbeatAck ack -> onHeartbeatAck(from, ack);
      case PeerFrame.VoteResponse(var vote, var time) -> {
        clock.onPeerClock(from, time);
        electionLog.onVote(from, vote);
        events.add(new Event.Received(from, vote));
      }
      case PeerFrame.RequestFrame request -> requests.onFrame(from, request);
      case PeerFrame.SnapshotOffer offer -> {
        Optional<Event> outranking =
            snapshots.divergedBeforeLogStart(from, offer)
                ? takeover.outrank(from)
                : Optional.empty();
        outranking.ifPresentOrElse(events::add, () -> snapshots.onOffer(from, offer));
      }
      case PeerFrame.SnapshotRows rows -> snapshots.onRows(from, rows);
      case PeerFrame.SnapshotAck ack -> snapshots.onAck(from, ack).ifPresent(events::add);
      case PeerFrame.Typing typing -> clients.onTyping(typing);
      case PeerFrame.Change change -> members.onChange(from, change).ifPresent(events::add);
      case PeerFrame.ChangeReply reply -> members.onReply(reply);
      case PeerFrame.Warnings warnings ->
          peerConditions().onWarnings(from, warnings, monotonic.nanos());
      case PeerFrame.DiskFull disk -> statusTable.onDisk(from, disk.full());
      case PeerFrame.Presence presence -> clients.onPresence(from, presence);
      case PeerFrame.ScrubFrame scrub -> scrubber.ifPresent(one -> one.onFrame(from, scrub));
      // PeerLinkHandler passes file frames directly to the file service.
      case PeerFrame.FileFrame _ -> {}
    }
  }

  private void onPrimaryReport(PeerFrame.ClusterReport report) {
    statusTable.onPrimaryReport(report);
    seenPositions.onPrimaryReport(report.seen());
    report.push().ifPresent(views::onPushProgress);
    views.onTime(report.time());
  }

  private void onHeartbeatAck(ServerId from, PeerFrame.HeartbeatAck ack) {
    events.add(new Event.Received(from, ack.message()));
    clock.onPeerClock(from, ack.report().time());
    electionLog.onHeartbeatAck(from);
    if (!route.isOwnTimeline(ack.message().term())) {
      return;
    }
    statusTable.onAck(from, ack.message(), ack.report(), monotonic.nanos());
    if (replica.role() == Role.PRIMARY) {
      snapshots.onReport(from, ack.report());
    }
  }

  PeerConditions peerConditions() {
    return statusTable.conditions();
  }

  /// Called when an authenticated link to `peer` has opened.
  void onLinkUp(ServerId peer, PeerIdentity identity) {
    members.onHandshake(peer, identity);
    status.onHandshake(peer, identity);
    checkForRollback(peer, identity);
    retirement.onAnswer(peer, identity, monotonic.nanos());
    retirement.onDialled(peer);
    if (identity.content().databaseLost()) {
      databaseLost.add(peer);
    } else {
      databaseLost.remove(peer);
    }
    scrubber.ifPresent(one -> one.onLinkUp(peer, identity.bootId()));
    statusTable.linkUp(peer);
    bootstrap.onLinkUp(peer, identity);
    events.add(new Event.PeerAlive(peer));
    clients.onLinkUp(peer);
    // Send the disk state even if the disk is not full, because the last update may have been lost
    // when the previous link closed.
    sendDiskState(peer);
    requests.onLinkUp(peer);
  }

  /// Tells the core which entry `peer` has seen this server hold.
  void checkForRollback(ServerId peer, PeerIdentity identity) {
    LogPosition seen = identity.seen().map(SeenPosition::position).orElse(LogPosition.NONE);
    events.add(new Event.LogSeen(peer, seen, identity.content().logEntries()));
  }

  /// Called when this server has dialled `peer`, and a server of some cluster has rejected it.
  void onRejected(ServerId peer, PeerIdentity by, PeerLinks.Rejection rejection) {
    bootstrap.onRejected(peer, by, rejection);
    retirement.onAnswer(peer, by, monotonic.nanos());
  }

  void onNoLink(ServerId peer, NoLink why) {
    peerConditions().onNoLink(peer, why);
    retirement.onDialled(peer);
  }

  void onLinkDown(ServerId peer) {
    statusTable.linkDown(peer);
    bootstrap.onLinkDown(peer);
    members.onLinkDown(peer);
    electionLog.onLinkDown(peer);
    clients.onPeerGone(peer);
  }

  void onPeerDied(ServerId peer) {
    electionLog.onPeerDied(peer);
    events.add(new Event.PeerDied(peer));
  }
}
