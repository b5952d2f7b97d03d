package holdfast.node;

import holdfast.api.ErrorCode;
import holdfast.api.RequestHeader.AckLevel;
import holdfast.api.ServerEvent;
import holdfast.api.service.RequestRefused;
import holdfast.chat.Command;
import holdfast.chat.model.ChatLimits;
import holdfast.config.ServerConfig;
import holdfast.node.host.Host;
import holdfast.node.log.Applier;
import holdfast.node.members.ClusterClock;
import holdfast.node.members.ClusterFounding;
import holdfast.node.members.CommandVersions;
import holdfast.node.members.FoundingEntry;
import holdfast.node.members.MembershipManager;
import holdfast.node.members.PreferredPrimary;
import holdfast.node.members.SlowDiskMonitor;
import holdfast.node.pending.PendingWrites;
import holdfast.node.pending.Proposals;
import holdfast.node.pending.Proposals.ProposalOrigin;
import holdfast.node.pending.ReadIndexWaiters;
import holdfast.node.repair.Scrubber;
import holdfast.node.repair.SnapshotManager;
import holdfast.node.status.ClusterStatusTable;
import holdfast.node.status.ClusterView;
import holdfast.node.status.ClusterViews;
import holdfast.node.status.Condition;
import holdfast.node.status.ElectionLog;
import holdfast.node.status.HealthMonitor;
import holdfast.node.status.PeerConditions;
import holdfast.node.status.SlowWriteLog;
import holdfast.node.survivor.RescuedWriteReplayer;
import holdfast.node.survivor.SurvivorTakeover;
import holdfast.replication.Answer;
import holdfast.replication.Effects;
import holdfast.replication.Event;
import holdfast.replication.PeerMessage;
import holdfast.replication.PrimaryPreference;
import holdfast.replication.Replica;
import holdfast.replication.ReplicaSettings;
import holdfast.replication.Role;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.Timeline;
import holdfast.session.AppliedEntry;
import holdfast.session.LocalClients;
import holdfast.session.PendingWrite;
import holdfast.session.WriteSession;
import holdfast.storage.Store;
import holdfast.wire.CommandCodec;
import holdfast.wire.peer.PeerFrame;
import holdfast.wire.peer.PeerIdentity;
import holdfast.wire.peer.Peers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/// Creates and connects everything that the replica thread owns. Turns frames and client writes
/// into events for the replication core, turns the core's effects into frames, replies and pushed
/// events, and does the periodic work. Disk, network and clocks are passed in, so the simulation
/// runs this code in virtual time. Owned by the replica thread.
public final class ReplicaDriver implements PendingWrites.Channel, ReadIndexWaiters.Channel {
  /// Session ids start at a random number, so that two processes of the same server do not use the
  /// same ones. This bound keeps them within JSON's exact integers.
  private static final long FIRST_SESSION_ID_MAX = 1L << 52;

  /// Ticks between two runs of the periodic work.
  private static final int PERIOD_TICKS = 5;

  /// Ticks between two runs of the periodic work while nobody waits for anything.
  private static final int IDLE_PERIOD_TICKS = 20;

  private final Settings settings;
  private final ServerId self;
  private final Store store;
  private final Peers peers;
  private final LocalClients clients;
  private final Host host;
  private final LongSupplier nanoTime;

  private final Replica replica;
  private final Applier applier;
  private final ClusterClock clock;
  private final ClusterStatusTable statusTable;
  private final ClusterViews views;
  private final SnapshotManager snapshots;
  private final MembershipManager members;
  private final ClusterFounding founding;
  private final SurvivorTakeover takeover;
  private final PendingWrites pendingWrites;
  private final RescuedWriteReplayer rescueReplayer;
  private final ReadIndexWaiters readIndexes;
  private final Proposals proposals;

  private final ElectionLog electionLog;
  private final SlowWriteLog slowWrites;
  private final HealthMonitor health;
  private final SlowDiskMonitor slowDisk;
  private final PreferredPrimary preferred;

  /// Empty in the simulation, whose disks have no tables to read.
  private Optional<Scrubber> scrubber = Optional.empty();

  /// The members whose last link showed that they have lost their database.
  private final Set<ServerId> databaseLost = new HashSet<>();

  private final List<Event> events = new ArrayList<>();
  private long term;
  private Role role = Role.BACKUP;
  private Optional<ServerId> primary = Optional.empty();
  private boolean diskFull;

  /// Rescued writes that are marked as done were committed up to here. The next one may refer to
  /// what they created, so after a start or a rollback it waits until that is applied again.
  private long rescuedIndex;

  /// Ticks until the periodic work is due.
  private int periodTicks = PERIOD_TICKS;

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
      Optional<String> putAside) {
    private static final Duration CLOCK_SKEW_MAX = Duration.ofSeconds(10);
    private static final long TICK_NANOS = 10_000_000;

    public static Settings of(
        ServerConfig config,
        ServerId self,
        Membership configured,
        ChatLimits limits,
        String version,
        Optional<String> putAside) {
      return new Settings(
          self,
          configured,
          core(config),
          TICK_NANOS,
          limits,
          config.logKeepBytes(),
          config.survivorTakeover(),
          config.requestTimeout(),
          CLOCK_SKEW_MAX,
          config.primaryPreference(),
          version,
          CommandCodec.VERSION,
          putAside);
    }

    private static ReplicaSettings core(ServerConfig config) {
      ReplicaSettings defaults = ReplicaSettings.defaults();
      return new ReplicaSettings(
          ticks(config.electionTimeoutMin()),
          ticks(config.electionTimeoutMax()),
          ticks(ServerConfig.HEARTBEAT),
          defaults.diedTicksMax(),
          defaults.caughtUpTicks(),
          defaults.windowEntriesMax(),
          defaults.windowBytesMax(),
          defaults.batchEntriesMax(),
          defaults.batchBytesMax(),
          defaults.uncommittedBytesMax(),
          defaults.cacheBytesMax(),
          config.survivorTakeover().map(Settings::ticks).orElse(0));
    }

    private static int ticks(Duration duration) {
      return (int) Math.max(1, duration.toNanos() / TICK_NANOS);
    }
  }

  public ReplicaDriver(
      Settings settings, Store store, Peers peers, LocalClients clients, Host host) {
    this.settings = settings;
    this.self = settings.self();
    this.store = store;
    this.peers = peers;
    this.clients = clients;
    this.host = host;
    nanoTime = host.nanoTime();
    replica = newCore();
    term = replica.term();
    rescuedIndex = store.savedCommitIndex();
    applier = new Applier(store, settings.limits());
    clock = new ClusterClock(self, host.wallClock(), nanoTime);
    statusTable = new ClusterStatusTable(self, settings.version(), nanoTime, settings.tickNanos());
    views =
        new ClusterViews(
            statusTable, settings.version(), settings.commandVersion(), host, store, replica);
    snapshots =
        new SnapshotManager(
            self,
            replica,
            store,
            applier,
            peers,
            host,
            statusTable,
            settings.logKeepBytes(),
            survives());
    members = newMembershipManager();
    founding = newFounding();
    takeover =
        new SurvivorTakeover(
            self, replica, settings.survivorTakeover(), members::isRefused, clock::stamp, nanoTime);
    pendingWrites =
        new PendingWrites(
            applier::machine,
            members.versions()::refusal,
            this,
            settings.requestTimeout().toNanos(),
            nanoTime,
            host.random().nextLong(1, FIRST_SESSION_ID_MAX));
    rescueReplayer =
        new RescuedWriteReplayer(store.rescue(), pendingWrites, applier::machine, nanoTime);
    readIndexes = new ReadIndexWaiters(this, nanoTime, applier.appliedIndex());
    proposals =
        new Proposals(
            replica,
            peers,
            clock,
            pendingWrites,
            readIndexes,
            () -> diskFull,
            () -> refusal().map(RequestRefused::code));

    electionLog = new ElectionLog(self, nanoTime, views.elections());
    slowWrites = new SlowWriteLog(nanoTime);
    health = new HealthMonitor(self, settings.tickNanos());
    slowDisk = new SlowDiskMonitor(self);
    preferred = new PreferredPrimary(self, settings.preference());
  }

  private Replica newCore() {
    Replica core =
        new Replica(
            self,
            settings.core(),
            store.storedLog(settings.configured()),
            store,
            new CommandCodec(),
            CommandCodec.noop(),
            host.random());
    core.prefer(settings.preference());
    return core;
  }

  private MembershipManager newMembershipManager() {
    return new MembershipManager(
        self,
        replica,
        peers,
        statusTable::reportedMembers,
        clock,
        // Without a database neither is known, and keeping requests is the safe side.
        () -> !store.hasState() || store.chat().dedupFreeze().outside(),
        () -> !store.hasState() || mayRescue(),
        () -> survives() && !snapshots.logIsFull() && !applier.machine().isMemoryFull(),
        new CommandVersions(
            self,
            settings.commandVersion(),
            () -> store.chat().commandVersion(),
            replica::membership),
        nanoTime,
        host::onRefused);
  }

  private ClusterFounding newFounding() {
    FoundingEntry entry =
        new FoundingEntry(self, store, host, members.keysShown(), members.versions()::common);
    return new ClusterFounding(
        self, store, replica, entry, peerConditions(), settings.putAside(), nanoTime);
  }

  private boolean survives() {
    return settings.survivorTakeover().isPresent();
  }

  /// Whether any member may have writes of a lost timeline left to log again.
  private boolean mayRescue() {
    return store.rescue().waiting() > 0 || statusTable.mayRescue(replica);
  }

  private PeerFrame.Report report() {
    return views.report(replica, applier, clock.wallMs(), store.syncMs(), rescueReplayer.counts());
  }

  // ---- the parts

  public Replica core() {
    return replica;
  }

  public Applier applier() {
    return applier;
  }

  /// Any thread: the published state of the cluster.
  public ClusterViews views() {
    return views;
  }

  public ClusterClock clock() {
    return clock;
  }

  public SnapshotManager snapshots() {
    return snapshots;
  }

  /// Adds the scrubber. Called once, before the replica thread starts. Without a database it stays
  /// idle.
  public Scrubber addScrubber(Scrubber.Settings schedule, Scrubber.Database database) {
    Scrubber made = snapshots.newScrubber(schedule, database);
    scrubber = Optional.of(made).filter(_ -> store.hasState());
    return made;
  }

  public Optional<Scrubber> scrubber() {
    return scrubber;
  }

  public ClusterFounding founding() {
    return founding;
  }

  public PendingWrites pendingWrites() {
    return pendingWrites;
  }

  public ReadIndexWaiters readIndexes() {
    return readIndexes;
  }

  public long appliedIndex() {
    return applier.appliedIndex();
  }

  public MembershipManager members() {
    return members;
  }

  public SurvivorTakeover takeover() {
    return takeover;
  }

  public RescuedWriteReplayer rescue() {
    return rescueReplayer;
  }

  // ---- called by the replica loop

  /// Creates the loop that runs this driver.
  ///
  /// @param input processes the input from peers and clients, until a deadline of `Host.nanoTime`
  public ReplicaLoop newLoop(LongConsumer input) {
    CoreMessageSender messages = new CoreMessageSender(peers, clock, this::report, views);
    return new ReplicaLoop(
        input, store, replica, applier, this, messages, clients, nanoTime, settings.tickNanos());
  }

  SlowWriteLog slowWrites() {
    return slowWrites;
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
    periodTicks -= elapsed;
  }

  /// The number of ticks until a pass is due if there is no input.
  int ticksToWork() {
    return Math.min(replica.ticksToTimer(), Math.max(1, periodTicks));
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
    scrubber.ifPresent(Scrubber::afterPass);
    boolean isIdle =
        primary.isPresent()
            && pendingWrites.isEmpty()
            && readIndexes.isEmpty()
            && !members.hasPendingChanges();
    // A run scheduled while the server was idle comes earlier once it is not.
    if (!isIdle) {
      periodTicks = Math.min(periodTicks, PERIOD_TICKS);
    }
    if (periodTicks <= 0) {
      periodTicks = isIdle ? IDLE_PERIOD_TICKS : PERIOD_TICKS;
      onTime(nanoTime.getAsLong());
    }
    pendingWrites.sendHeld();
    clients.flushPresence();
    boolean mayReplay = applier.appliedIndex() >= rescuedIndex && replica.superseded().isEmpty();
    if (rescueReplayer.isIdle() && open() && mayReplay) {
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
    publish();
    pushCluster();
  }

  /// The disk is full. The store's transaction was rolled back, and the applier with it.
  void onDiskFull() {
    // Entries that were rolled back can no longer be read.
    readIndexes.onApplied(applier.appliedIndex());
    diskFull = true;
    publish();
    transferRoleIfDiskFull();
    statusTable.linked().forEach(this::tellDisk);
    pendingWrites.failAll(diskFullRefusal());
  }

  /// The disk has space again.
  void onDiskSpaceFreed() {
    diskFull = false;
    publish();
    statusTable.linked().forEach(this::tellDisk);
  }

  private void tellDisk(ServerId peer) {
    peers.send(peer, new PeerFrame.DiskFull(0, diskFull));
  }

  /// Whether this server has rows of its own to write.
  boolean hasRows() {
    return rescueReplayer.hasRows();
  }

  void writeRows() {
    rescueReplayer.write();
    rescuedIndex = replica.commitIndex();
  }

  /// Deletes old log files, if that is due.
  void compact() {
    snapshots.compact();
  }

  // ---- periodic work, which no single message or request starts

  private void onTime(long now) {
    if (role == Role.PRIMARY) {
      clock.follow(replica.membership().voters(), replica.solo(), applier.isHeld(replica));
    } else {
      clock.onNewestEntry(applier.newestTime(replica));
    }
    pendingWrites.onTime(now);
    slowWrites.onTime(replica, pendingWrites.oldestNanos(), now);
    readIndexes.onTime(now);
    clients.onTime(now, this::proposeOwn);
    founding.onTime(now);
    events.addAll(members.onTime(now, founding.isJoining()));
    takeover.onTime(now).ifPresent(events::add);
    snapshots.onTime(now).ifPresent(events::add);
    movePrimary(now);
    stopIfNoCopyCanCome();
    publish();
    members.dropRemovedMembers();
    pushCluster();
  }

  private void pushCluster() {
    ClusterView view = views.current();
    clients.pushCluster(
        new ServerEvent.Cluster(
            ClusterViews.name(view.primary()), view.term(), view.addresses(), view.solo()),
        view.isPrimary());
  }

  /// A server without a database stops if no other member has one that this log can complete.
  private void stopIfNoCopyCanCome() {
    if (!store.hasState()
        && replica.membership().members().stream()
            .map(Member::id)
            .allMatch(id ->
                id.equals(self) || databaseLost.contains(id) || replica.lacking().contains(id))) {
      host.onDatabaseLost();
    }
  }

  /// Transfers the primary role if another server is better suited for it.
  private void movePrimary(long now) {
    transferRoleIfDiskFull();
    slowDisk.check(replica, this::syncMs, now).ifPresent(events::add);
    Predicate<ServerId> isFit =
        voter ->
            !SlowDiskMonitor.isSlow(syncMs(voter), syncMs(self))
                && !snapshots.suspects().contains(voter);
    preferred.check(replica, isFit, now).ifPresent(events::add);
  }

  private long syncMs(ServerId server) {
    return server.equals(self) ? store.syncMs() : statusTable.syncMs(server);
  }

  /// Publishes what clients and operators see of the cluster.
  private void publish() {
    long now = nanoTime.getAsLong();
    List<Condition> warnings =
        health.warnings(replica, host.stats(), store.syncMs(), diskFull, applier.stopped(), now);
    if (replica.role() == Role.PRIMARY) {
      views.onTime(clock.now());
      warnings.addAll(clock.warnings(replica.membership().voters(), settings.clockSkewMax()));
      if (applier.machine().isReadOnly()) {
        warnings.add(new Condition.ReadOnly(self));
      }
    }
    warnings.addAll(members.warnings(now));
    warnings.addAll(takeover.warnings());
    warnings.addAll(snapshots.warnings());
    warnings.addAll(rescueReplayer.warnings(self));
    if (!store.hasState()) {
      warnings.addFirst(new Condition.DatabaseLost(self));
    }
    boolean avoided = !store.hasState() || (diskFull && replica.membership().members().size() > 1);
    List<String> told = new ArrayList<>();
    // For STATUS of this server they are added when it is asked.
    host.warnings().forEach(text -> told.add(withName(text)));
    told.addAll(
        views.publish(
            replica,
            applier,
            store,
            rescueReplayer.counts(),
            founding.whyWaiting(),
            takeover.advice(),
            avoided,
            warnings));
    statusTable.conditions().tell(told, replica.term(), replica.membership().members(), peers, now);
  }

  private String withName(String warning) {
    return warning.startsWith("server ") ? warning : "server %s: %s".formatted(self, warning);
  }

  /// Transfers the primary role while the disk is full. Repeated, because the successor may fail,
  /// too.
  private void transferRoleIfDiskFull() {
    if (diskFull && replica.role() == Role.PRIMARY && !replica.handingOver()) {
      events.add(new Event.TakeOverRequested(Optional.empty()));
    }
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
    return diskFull ? Optional.of(diskFullRefusal()) : Optional.empty();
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

  /// Submits a command of this server itself, which may be lost. Does nothing if a member cannot
  /// read it.
  void proposeIfReadable(byte[] body) {
    if (members.versions().refusal(body).isEmpty()) {
      proposeOwn(body);
    }
  }

  /// Submits a command of this server itself to the primary. Returns false if there is none.
  private boolean proposeOwn(byte[] body) {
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
      case PeerFrame.Core(PeerMessage.Replicate replicate) when diskFull -> {}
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
        clock.onHeard(from, time);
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
      case PeerFrame.Obsolete _ -> {}
      case PeerFrame.ScrubFrame scrub -> scrubber.ifPresent(one -> one.onFrame(from, scrub));
      // The link handler passes these to the files.
      case PeerFrame.FileFrame _ -> {}
    }
  }

  private void onPrimaryReport(PeerFrame.ClusterReport report) {
    statusTable.onPrimaryReport(report);
    report.push().ifPresent(views::onPushProgress);
    views.onTime(report.time());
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

  PeerConditions peerConditions() {
    return statusTable.conditions();
  }

  /// A link to `peer` is open and authenticated.
  void onLinkUp(ServerId peer, PeerIdentity identity) {
    members.onShown(peer, identity);
    if (identity.content().databaseLost()) {
      databaseLost.add(peer);
    } else {
      databaseLost.remove(peer);
    }
    scrubber.ifPresent(one -> one.onLinkUp(peer, identity.bootId()));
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
