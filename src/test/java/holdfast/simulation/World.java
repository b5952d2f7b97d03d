package holdfast.simulation;

import holdfast.api.NoLink;
import holdfast.replication.Role;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.transport.PeerLinks;
import holdfast.wire.CommandCodec;
import holdfast.wire.peer.DirectoryContent;
import holdfast.wire.peer.PeerCodec;
import holdfast.wire.peer.PeerFrame;
import holdfast.wire.peer.PeerIdentity;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/// The complete state of one run: machines, network, clients, virtual time and invariants.
final class World {
  private static final long LINK_EVENT_US_MAX = 5 * Scheduler.MS;

  /// The one-way trips until a crash is detected: the link closes, a reconnect is sent, and it is
  /// refused.
  private static final long LINK_EVENT_TRIPS = 3;

  /// The time until keepalives reveal that a link is dead.
  private static final long KEEPALIVE_TIMEOUT_US = 4 * Scheduler.SECOND;

  private static final long REDIAL_US_MAX = 500 * Scheduler.MS;
  private static final long INSTALL_US_MAX = 300 * Scheduler.MS;

  /// The maximum skew of a correct clock.
  static final long CLOCK_AHEAD_US_MAX = 2 * Scheduler.SECOND;

  /// Long after the epoch, so that clocks can be far behind.
  private static final long BEGIN_MS = 2_000_000_000_000L;

  /// The time until a clock jump has reached all servers. Old clock readings may arrive late, and
  /// then stay valid for ten seconds.
  private static final long NOTICE_LEAP_US = 20 * Scheduler.SECOND;

  private static final CommandCodec CODEC = new CommandCodec();

  private final Plan plan;
  private final Trace trace;
  private long beginMs = BEGIN_MS;
  private long leapUs;
  private final Scheduler scheduler = new Scheduler();
  private final TimeBounds timeBounds = new TimeBounds(scheduler);
  private Invariants invariants;
  private final Network network;
  private final KnownIds knownIds = new KnownIds();
  private Membership configured;

  /// All machines that have ever existed, ordered by id. `servers` has those in service.
  private final List<Server> machines = new ArrayList<>();

  private List<Server> servers;
  private final List<Client> clients = new ArrayList<>();
  private final SplittableRandom random;
  private final Map<String, Disk.Snapshot> snapshots = new HashMap<>();
  private final IdentityHashMap<byte[], Optional<Membership>> memberships = new IdentityHashMap<>();

  /// When the latest link event reaches the dialer, indexed by dialer and target.
  private final long[][] linkEventTimes;

  /// Whether snapshot parts are currently dropped.
  private boolean snapshotsStalled;

  private Consumer<ServerProcess> onElected = _ -> {};
  private Consumer<ServerId> onVote = _ -> {};

  World(SplittableRandom random, Plan plan, Trace trace) {
    this.random = random;
    this.plan = plan;
    this.trace = trace;
    this.invariants = Invariants.of(this, plan);
    this.network = new Network(scheduler, random.split(), plan.machinesMax(), plan.distanceUs());
    this.linkEventTimes = new long[plan.machinesMax() + 1][plan.machinesMax() + 1];
    List<Member> members = new ArrayList<>();
    for (int number = 1; number <= plan.servers(); number++) {
      members.add(member(new ServerId(number)));
    }
    this.configured = new Membership(0, members);
    for (Member member : members) {
      machines.add(
          new Server(
              this, member.id(), configured, random.nextLong(CLOCK_AHEAD_US_MAX) / Scheduler.MS));
    }
    this.servers = List.copyOf(machines);
  }

  /// Returns a voter with the default address for `id`.
  static Member member(ServerId id) {
    return new Member(
        id, "localhost", 10_000 + id.value(), 20_000 + id.value(), true, Optional.empty());
  }

  Plan plan() {
    return plan;
  }

  Trace trace() {
    return trace;
  }

  Scheduler scheduler() {
    return scheduler;
  }

  TimeBounds timeBounds() {
    return timeBounds;
  }

  /// Returns the true time, in milliseconds since the epoch.
  long trueMs() {
    return beginMs + scheduler.now() / Scheduler.MS;
  }

  /// Advances all clocks at once, as when machines resume after being suspended together.
  void leap(long ms) {
    beginMs += ms;
    leapUs = scheduler.now();
  }

  /// Returns whether the clocks jumped so recently that some servers may not have noticed.
  boolean hasJustLeapt() {
    return scheduler.now() - leapUs < NOTICE_LEAP_US && beginMs > BEGIN_MS;
  }

  Invariants invariants() {
    return invariants;
  }

  /// Resets the invariants after the only server with data has discarded its unused cluster. The
  /// servers in `file` may then bootstrap a new one.
  void resetCluster(Membership file) {
    ViolationException.unless(
        invariants.acknowledged() == 0, "%d writes are lost", invariants.acknowledged());
    configured = file;
    invariants = Invariants.of(this, plan);
    servers.stream().flatMap(server -> server.process().stream()).forEach(invariants::started);
  }

  /// Returns the membership in `entry`, if any. Results are cached, because this is called very
  /// often.
  Optional<Membership> membershipOf(LogEntry entry) {
    return memberships.computeIfAbsent(entry.command(), _ -> CODEC.membershipOf(entry));
  }

  /// Returns an empty disk, in memory or on files, depending on the plan.
  Disk newDisk(String key, Server server) {
    return plan.files() ? new FileDisk(this, server, random.split()) : new Disk(key, this, server);
  }

  /// Releases resources at the end of the run.
  void end() {
    machines.forEach(Server::discard);
  }

  /// Returns all snapshots ever created, by name.
  Map<String, Disk.Snapshot> snapshots() {
    return snapshots;
  }

  Network network() {
    return network;
  }

  /// Returns the ids that the clients share.
  KnownIds knownIds() {
    return knownIds;
  }

  Membership configured() {
    return configured;
  }

  /// Returns the servers in service.
  List<Server> servers() {
    return servers;
  }

  /// Returns all machines that have ever existed.
  List<Server> machines() {
    return machines;
  }

  Server server(ServerId id) {
    return machines.get(id.value() - 1);
  }

  boolean isInService(Server server) {
    return servers.contains(server);
  }

  /// Returns how many more machines may be created.
  int machinesLeft() {
    return plan.machinesMax() - machines.size();
  }

  /// Creates a machine with an empty disk, configured with the current members.
  Optional<Server> newMachine() {
    return newMachine(new Membership(0, invariants.membership().members()));
  }

  /// Creates a machine with an empty disk, configured with the members in `file`.
  Optional<Server> newMachine(Membership file) {
    if (machinesLeft() == 0) {
      return Optional.empty();
    }
    ServerId id = new ServerId(machines.size() + 1);
    Server added = new Server(this, id, file, random.nextLong(CLOCK_AHEAD_US_MAX) / Scheduler.MS);
    added.upgrade();
    machines.add(added);
    return Optional.of(added);
  }

  /// Puts a new machine into service.
  void join(Server server) {
    List<Server> more = new ArrayList<>(servers);
    more.add(server);
    servers = List.copyOf(more);
    start(server);
  }

  /// Stops a server permanently.
  void leaves(Server server) {
    trace.line(scheduler.now(), "%s leaves", server.id());
    end(server);
    servers = servers.stream().filter(other -> other != server).toList();
    // Partitioned servers have not noticed, and no new link will replace the dead one.
    for (Server other : servers) {
      if (!connected(other, server)) {
        scheduler.after(
            KEEPALIVE_TIMEOUT_US,
            () -> other.process().ifPresent(process -> process.onLinkDown(server.id())));
      }
    }
  }

  /// Crashes a server, and replaces its disk with an empty one.
  void losesDisk(Server server) {
    if (server.process().isPresent()) {
      crash(server);
    }
    server.loseDisk();
    invariants.lost(server);
    trace.line(scheduler.now(), "%s has lost its disk", server.id());
  }

  /// Replaces the disk of a stopped server with an older copy of it.
  void rollBack(Server server, Disk copy) {
    server.rollBack(copy);
    invariants.rolledBack(server);
    trace.line(scheduler.now(), "%s is rolled back to %s", server.id(), copy.last());
  }

  List<Client> clients() {
    return clients;
  }

  /// Sets the listener that is notified when a server becomes primary.
  void onElected(Consumer<ServerProcess> listener) {
    onElected = listener;
  }

  void elected(ServerProcess process) {
    onElected.accept(process);
  }

  /// Sets the listener that is notified when a server grants its vote.
  void onVote(Consumer<ServerId> listener) {
    onVote = listener;
  }

  void voted(ServerId voter) {
    onVote.accept(voter);
  }

  Client newClient() {
    Client client = new Client(this, clients.size() + 1, random.split());
    clients.add(client);
    client.start();
    return client;
  }

  /// Returns the primary with the highest term, if any server claims that role.
  Optional<ServerProcess> primary() {
    Optional<ServerProcess> best = Optional.empty();
    for (Server server : servers) {
      Optional<ServerProcess> process = server.process();
      if (process.isPresent()
          && process.get().replica().role() == Role.PRIMARY
          && (best.isEmpty() || best.get().replica().term() < process.get().replica().term())) {
        best = process;
      }
    }
    return best;
  }

  /// Returns the time after which every primary has detected a failed server.
  long noticeUs() {
    int timeoutTicks =
        servers.stream()
            .flatMap(server -> server.process().stream())
            .mapToInt(process -> process.replica().electionTimeoutTicks())
            .max()
            .orElse(plan.settings().electionTicksMin());
    return plan.noticeUs(timeoutTicks);
  }

  /// Sets whether snapshot transfers are stalled.
  void stallSnapshots(boolean stall) {
    snapshotsStalled = stall;
  }

  /// Sends a frame. Core messages must tolerate any network fault. Forwarding and snapshot frames
  /// rely on their link, which preserves order and loses frames only when it closes.
  ///
  /// @param toDisk the disk for which the link was established; a different one needs a new
  ///   handshake
  void deliver(ServerProcess sender, ServerId to, Disk toDisk, PeerFrame frame) {
    if (snapshotsStalled && frame instanceof PeerFrame.SnapshotRows) {
      return;
    }
    Server target = server(to);
    String fromKey = sender.disk().memberKey();
    Optional<ServerProcess> linked = target.process();
    boolean ofCore =
        !(frame instanceof PeerFrame.Forward
            || frame instanceof PeerFrame.ForwardRejected
            || frame instanceof PeerFrame.Forwarded
            || frame instanceof PeerFrame.SnapshotOffer
            || frame instanceof PeerFrame.SnapshotRows
            || frame instanceof PeerFrame.SnapshotAck);
    network.send(
        sender.id().value(),
        to.value(),
        ofCore,
        () -> PeerCodec.encode(sender.id(), frame).length,
        () ->
            target
                .process()
                .filter(p -> ofCore || linked.equals(Optional.of(p)))
                .filter(p -> p.disk().equals(toDisk))
                .ifPresent(p -> p.arrive(() -> p.driver().onFrame(sender.id(), fromKey, frame))));
  }

  /// Returns a random duration for the next fsync.
  long syncTime(Server server) {
    return 100 + server.slowUs() + random.nextLong(plan.syncUsMax());
  }

  void start(Server server) {
    if (!isInService(server)) {
      return;
    }
    trace.line(scheduler.now(), "%s starts", server.id());
    server.disk().open();
    ServerProcess process = new ServerProcess(this, server, random.split());
    server.runs(process);
    process.start();
    for (Server other : servers) {
      if (other != server) {
        link(other, server);
      }
    }
  }

  /// Puts a server into its startup phase. Until `start`, its peer port reports its cluster and
  /// rejects all links.
  void opens(Server server) {
    server.setOpening(true);
    servers.stream().filter(other -> other != server).forEach(other -> link(other, server));
  }

  /// Upgrades all servers to the next version, and crashes those that run the previous one.
  void upgradeAll() {
    for (Server server : servers) {
      if (server.commandVersion() < Server.NEXT_VERSION && server.process().isPresent()) {
        crash(server);
      }
      server.upgrade();
    }
  }

  /// Stops the process cleanly, and restarts it to install the snapshot that is ready.
  void restartWithSnapshot(Server server) {
    stop(server);
    scheduler.after(
        random.nextLong(INSTALL_US_MAX),
        () -> {
          if (server.process().isEmpty()) {
            start(server);
          }
        });
  }

  /// Stops the process cleanly.
  void stop(Server server) {
    end(server);
    server.disk().close();
  }

  /// Kills the process. The disk keeps all synced data, and possibly more. Peers that can reach the
  /// machine detect the crash immediately.
  void crash(Server server) {
    end(server);
    server.disk().crash(random);
    trace.line(
        scheduler.now(),
        "%s crashes; %s, applied %d, last %s",
        server.id(),
        server.disk().hardState(),
        server.disk().appliedIndex(),
        server.disk().last());
  }

  private void end(Server server) {
    ServerProcess process = server.process().orElseThrow();
    process.crash();
    server.stopped();
    for (Server other : servers) {
      if (other != server && connected(other, server)) {
        reportDeath(other, server);
      }
    }
    clients.forEach(client -> client.onCrash(process));
  }

  boolean connected(Server one, Server other) {
    int a = one.id().value();
    int b = other.id().value();
    return network.reaches(a, b) && network.reaches(b, a);
  }

  /// Establishes a link from `dialer` to `target`, if the dialer wants one and both sides accept
  /// it.
  void link(Server dialer, Server target) {
    deliverLinkEvent(
        dialer,
        target,
        process -> {
          Optional<ServerProcess> other = target.process();
          if (target.isOpening() && process.dials(target.id()) && connected(dialer, target)) {
            process
                .links()
                .onRejected(
                    target.id().value(),
                    new PeerLinks.Rejection("STARTING", "it is starting"),
                    Optional.of(identity(target)));
            process.links().onNoLink(target.id().value(), NoLink.DOWN);
            scheduler.after(random.nextLong(REDIAL_US_MAX), () -> link(dialer, target));
            return;
          }
          if (!process.dials(target.id())) {
            return;
          }
          if (other.isEmpty() || !connected(dialer, target)) {
            process.links().onNoLink(target.id().value(), NoLink.DOWN);
            return;
          }
          process.onLinkDown(target.id());
          Optional<PeerLinks.Rejection> rejection = admits(other.get(), dialer);
          rejection.ifPresent(why ->
              process
                  .links()
                  .onRejected(
                      target.id().value(),
                      why,
                      Optional.of(identity(target)).filter(by -> by.clusterId().isPresent())));
          rejection = rejection.or(() -> admits(process, target));
          if (rejection.isPresent()) {
            process.links().onNoLink(target.id().value(), NoLink.DOWN);
            trace.line(scheduler.now(), "%s->%s no link: %s", dialer.id(), target.id(), rejection);
            scheduler.after(random.nextLong(REDIAL_US_MAX), () -> link(dialer, target));
          } else {
            process.onLinkUp(other.get());
          }
        });
  }

  private static Optional<PeerLinks.Rejection> admits(ServerProcess process, Server other) {
    return process.links().admit(other.id().value(), identity(other));
  }

  /// Returns the identity that a server presents in the handshake.
  static PeerIdentity identity(Server server) {
    Disk disk = server.disk();
    Member own = member(server.id());
    return new PeerIdentity(
            disk.clusterId(),
            disk.memberKey(),
            "",
            server.commandVersions(),
            new DirectoryContent(
                disk.lastIndex(),
                disk.chat().hasPasswords() ? 1 : 0,
                Optional.empty(),
                !disk.hasState(),
                List.of()))
        .at(Optional.of(new PeerIdentity.Address(own.host(), own.clientPort(), own.peerPort())));
  }

  /// Closes the link from `dialer` to `target`, and schedules a reconnect.
  void unlink(Server dialer, Server target) {
    deliverLinkEvent(dialer, target, process -> process.onLinkDown(target.id()));
    scheduler.after(random.nextLong(REDIAL_US_MAX), () -> link(dialer, target));
  }

  /// Makes `observer` wrongly consider `subject` dead. As in a real server, it then reconnects, and
  /// the new link corrects the mistake.
  void believesDead(Server observer, Server subject) {
    reportDeath(observer, subject);
    scheduler.after(random.nextLong(REDIAL_US_MAX), () -> link(observer, subject));
  }

  private void reportDeath(Server observer, Server subject) {
    deliverLinkEvent(
        observer,
        subject,
        process -> {
          process.onLinkDown(subject.id());
          process.links().onPeerDied(subject.id().value());
        });
  }

  /// Delivers an event about a server's link to `subject`. Events arrive in order, because one
  /// thread monitors each link in a real server. So a report of a crash never arrives after the new
  /// link that supersedes it.
  private void deliverLinkEvent(Server server, Server subject, Consumer<ServerProcess> event) {
    long[] latest = linkEventTimes[server.id().value()];
    int to = subject.id().value();
    latest[to] =
        Math.max(
            latest[to],
            scheduler.now()
                + LINK_EVENT_TRIPS * plan.distanceUs()
                + random.nextLong(LINK_EVENT_US_MAX));
    server
        .process()
        .ifPresent(process ->
            scheduler.after(
                latest[to] - scheduler.now(),
                () -> {
                  if (process.alive()) {
                    event.accept(process);
                  }
                }));
  }
}
