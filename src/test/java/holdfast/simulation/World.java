package holdfast.simulation;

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

/// Everything there is in one run: machines, the network between them, clients, time, and the laws
/// that all of it must keep.
final class World {
  private static final long LINK_NEWS_US_MAX = 5 * Agenda.MS;

  /// A link ends, the next one is asked for, and it is refused.
  private static final long LINK_NEWS_TRIPS = 3;

  private static final long REDIAL_US_MAX = 500 * Agenda.MS;
  private static final long INSTALL_US_MAX = 300 * Agenda.MS;

  /// By how much a server's clock may be ahead of the truth where nothing is wrong with it.
  static final long CLOCK_AHEAD_US_MAX = 2 * Agenda.SECOND;

  /// Long after the epoch, so that clocks may be far behind.
  private static final long BEGIN_MS = 2_000_000_000_000L;

  /// What others' clocks showed before may arrive so late, and counts for ten seconds.
  private static final long NOTICE_LEAP_US = 20 * Agenda.SECOND;

  private static final CommandCodec CODEC = new CommandCodec();

  private final Plan plan;
  private final Trace trace;
  private long beginMs = BEGIN_MS;
  private long leapUs;
  private final Agenda agenda = new Agenda();
  private Laws laws;
  private final Network network;
  private final Directory directory = new Directory();
  private Membership configured;

  /// Every machine that ever was, in the order of their ids; and those in service.
  private final List<Server> machines = new ArrayList<>();

  private List<Server> servers;
  private final List<Client> clients = new ArrayList<>();
  private final SplittableRandom random;
  private final Map<String, Disk.Snapshot> snapshots = new HashMap<>();
  private final IdentityHashMap<byte[], Optional<Membership>> memberships = new IdentityHashMap<>();

  /// When the latest news of a link reach its dialler: by dialler and target.
  private final long[][] linkNews;

  /// Whether no more of any snapshot arrives for now.
  private boolean copiesStall;

  private Consumer<ServerProcess> onElected = _ -> {};
  private Consumer<ServerId> onVote = _ -> {};

  World(SplittableRandom random, Plan plan, Trace trace) {
    this.random = random;
    this.plan = plan;
    this.trace = trace;
    this.laws = Laws.of(this, plan);
    this.network = new Network(agenda, random.split(), plan.machinesMax(), plan.distanceUs());
    this.linkNews = new long[plan.machinesMax() + 1][plan.machinesMax() + 1];
    List<Member> members = new ArrayList<>();
    for (int number = 1; number <= plan.servers(); number++) {
      members.add(member(new ServerId(number)));
    }
    this.configured = new Membership(0, members);
    for (Member member : members) {
      machines.add(
          new Server(
              this, member.id(), configured, random.nextLong(CLOCK_AHEAD_US_MAX) / Agenda.MS));
    }
    this.servers = List.copyOf(machines);
  }

  /// A server that may vote, at its address.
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

  Agenda agenda() {
    return agenda;
  }

  /// What a right clock shows, ms since the epoch.
  long trueMs() {
    return beginMs + agenda.now() / Agenda.MS;
  }

  /// All clocks jump forward at once, as when machines go on that were suspended together.
  void leap(long ms) {
    beginMs += ms;
    leapUs = agenda.now();
  }

  /// Whether that was so recently that some may not have noticed.
  boolean hasJustLeapt() {
    return agenda.now() - leapUs < NOTICE_LEAP_US && beginMs > BEGIN_MS;
  }

  Laws laws() {
    return laws;
  }

  /// The only server with data has given it up: there has been no cluster yet, and the servers of
  /// `file` may found one.
  void beginAnew(Membership file) {
    Violation.unless(laws.acknowledged() == 0, "%d writes are lost", laws.acknowledged());
    configured = file;
    laws = Laws.of(this, plan);
    servers.stream().flatMap(server -> server.process().stream()).forEach(laws::started);
  }

  /// The list of members that `entry` states. Looked up again and again, so it is remembered.
  Optional<Membership> membershipOf(LogEntry entry) {
    return memberships.computeIfAbsent(entry.command(), _ -> CODEC.membershipOf(entry));
  }

  /// An empty disk, in memory or, in some runs, in files.
  Disk newDisk(String key, Server server) {
    return plan.files() ? new FileDisk(this, server, random.split()) : new Disk(key, this, server);
  }

  /// The run is over.
  void end() {
    machines.forEach(Server::discard);
  }

  /// Every snapshot that was ever made, by its name.
  Map<String, Disk.Snapshot> snapshots() {
    return snapshots;
  }

  Network network() {
    return network;
  }

  /// What clients know of each other.
  Directory directory() {
    return directory;
  }

  Membership configured() {
    return configured;
  }

  /// Those in service, in the order of their ids.
  List<Server> servers() {
    return servers;
  }

  /// All there ever were.
  List<Server> machines() {
    return machines;
  }

  Server server(ServerId id) {
    return machines.get(id.value() - 1);
  }

  boolean isInService(Server server) {
    return servers.contains(server);
  }

  /// How many more machines there may be.
  int machinesLeft() {
    return plan.machinesMax() - machines.size();
  }

  /// A machine with an empty disk, whose file names the members as they are now.
  Optional<Server> newMachine() {
    return newMachine(new Membership(0, laws.membership().members()));
  }

  /// A machine with an empty disk, whose file names these members.
  Optional<Server> newMachine(Membership file) {
    if (machinesLeft() == 0) {
      return Optional.empty();
    }
    ServerId id = new ServerId(machines.size() + 1);
    Server added = new Server(this, id, file, random.nextLong(CLOCK_AHEAD_US_MAX) / Agenda.MS);
    added.upgrade();
    machines.add(added);
    return Optional.of(added);
  }

  /// A new machine begins to serve.
  void join(Server server) {
    List<Server> more = new ArrayList<>(servers);
    more.add(server);
    servers = List.copyOf(more);
    start(server);
  }

  /// The server's process ends, for good.
  void leaves(Server server) {
    trace.line(agenda.now(), "%s leaves", server.id());
    end(server);
    servers = servers.stream().filter(other -> other != server).toList();
  }

  /// The server crashes, and finds an empty disk when it starts again.
  void losesDisk(Server server) {
    if (server.process().isPresent()) {
      crash(server);
    }
    server.loseDisk();
    laws.lost(server);
    trace.line(agenda.now(), "%s has lost its disk", server.id());
  }

  List<Client> clients() {
    return clients;
  }

  /// Whom to tell when a server becomes primary.
  void onElected(Consumer<ServerProcess> listener) {
    onElected = listener;
  }

  void elected(ServerProcess process) {
    onElected.accept(process);
  }

  /// Whom to tell when a server gives its vote to another.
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

  /// The server that is primary of the highest term, if any claims to be.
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

  /// After so long every primary knows that a server is gone.
  long noticeUs() {
    int timeoutTicks =
        servers.stream()
            .flatMap(server -> server.process().stream())
            .mapToInt(process -> process.replica().electionTimeoutTicks())
            .max()
            .orElse(plan.settings().electionTicksMin());
    return plan.noticeUs(timeoutTicks);
  }

  /// Has members that need a snapshot wait for it until this is called with false.
  void stallCopies(boolean stall) {
    copiesStall = stall;
  }

  /// Sends a frame. The core bears whatever a network may do to its messages; the others rest on
  /// links, which keep the order and lose nothing but by their end.
  ///
  /// @param toKey the data directory that the link was made with: another is another server
  void deliver(ServerProcess sender, ServerId to, String toKey, PeerFrame frame) {
    if (copiesStall && frame instanceof PeerFrame.SnapshotRows) {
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
                .filter(p -> p.disk().memberKey().equals(toKey))
                .ifPresent(p -> p.arrive(() -> p.office().onFrame(sender.id(), fromKey, frame))));
  }

  /// How long a sync takes at this moment.
  long syncTime(Server server) {
    return 100 + server.slowUs() + random.nextLong(plan.syncUsMax());
  }

  void start(Server server) {
    if (!isInService(server)) {
      return;
    }
    trace.line(agenda.now(), "%s starts", server.id());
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

  /// The server begins to open its data. Its peer port tells which cluster it has, and refuses all
  /// links, until `start`.
  void opens(Server server) {
    server.setOpening(true);
    servers.stream().filter(other -> other != server).forEach(other -> link(other, server));
  }

  /// Every server runs the next version, after a restart where it did not.
  void upgradeAll() {
    for (Server server : servers) {
      if (server.commandVersion() < Server.NEXT_VERSION && server.process().isPresent()) {
        crash(server);
      }
      server.upgrade();
    }
  }

  /// The process ends in order, and begins anew with the snapshot that is ready on its disk.
  void restartWithSnapshot(Server server) {
    stop(server);
    agenda.after(
        random.nextLong(INSTALL_US_MAX),
        () -> {
          if (server.process().isEmpty()) {
            start(server);
          }
        });
  }

  /// The process ends in order.
  void stop(Server server) {
    end(server);
    server.disk().close();
  }

  /// Kills the process; of what it wrote, the disk keeps what was synced and perhaps more. Those
  /// who can still reach the machine see at once that nobody is there.
  void crash(Server server) {
    end(server);
    server.disk().crash(random);
    trace.line(
        agenda.now(),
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
        diesFor(other, server);
      }
    }
    clients.forEach(client -> client.onCrash(process));
  }

  boolean connected(Server one, Server other) {
    int a = one.id().value();
    int b = other.id().value();
    return network.reaches(a, b) && network.reaches(b, a);
  }

  /// `dialler` makes a link to `target`, if it wants one, and both agree.
  void link(Server dialler, Server target) {
    tellOf(
        dialler,
        target,
        process -> {
          Optional<ServerProcess> other = target.process();
          if (target.isOpening() && process.dials(target.id()) && connected(dialler, target)) {
            process
                .links()
                .onRefused(
                    target.id().value(),
                    new PeerLinks.Refusal("STARTING", "it is starting"),
                    Optional.of(identity(target)));
            agenda.after(random.nextLong(REDIAL_US_MAX), () -> link(dialler, target));
            return;
          }
          if (!process.dials(target.id()) || other.isEmpty() || !connected(dialler, target)) {
            return;
          }
          process.onLinkDown(target.id());
          Optional<PeerLinks.Refusal> refusal = admits(other.get(), dialler);
          refusal.ifPresent(why ->
              process
                  .links()
                  .onRefused(
                      target.id().value(),
                      why,
                      Optional.of(identity(target)).filter(by -> by.clusterId().isPresent())));
          refusal = refusal.or(() -> admits(process, target));
          if (refusal.isPresent()) {
            trace.line(agenda.now(), "%s->%s no link: %s", dialler.id(), target.id(), refusal);
            agenda.after(random.nextLong(REDIAL_US_MAX), () -> link(dialler, target));
          } else {
            process.onLinkUp(target.id(), identity(target));
          }
        });
  }

  private static Optional<PeerLinks.Refusal> admits(ServerProcess process, Server other) {
    return process.links().admit(other.id().value(), identity(other));
  }

  /// Who a server is, as it tells others.
  static PeerIdentity identity(Server server) {
    Disk disk = server.disk();
    return new PeerIdentity(
        disk.clusterId(),
        disk.memberKey(),
        "",
        server.commandVersions(),
        new DirectoryContent(
            disk.lastIndex(),
            disk.chat().hasPasswords() ? 1 : 0,
            Optional.empty(),
            !disk.hasState()));
  }

  /// The link that `dialler` has to `target` ends, and is made anew.
  void unlink(Server dialler, Server target) {
    tellOf(dialler, target, process -> process.onLinkDown(target.id()));
    agenda.after(random.nextLong(REDIAL_US_MAX), () -> link(dialler, target));
  }

  /// `observer` takes `subject` for dead although it lives; as in a real server, the end of its
  /// link makes it dial anew, and once the link stands the evidence is void.
  void believesDead(Server observer, Server subject) {
    diesFor(observer, subject);
    agenda.after(random.nextLong(REDIAL_US_MAX), () -> link(observer, subject));
  }

  private void diesFor(Server observer, Server subject) {
    tellOf(
        observer,
        subject,
        process -> {
          process.onLinkDown(subject.id());
          process.links().onPeerDied(subject.id().value());
        });
  }

  /// Tells a server about its link to `subject`. One thread watches a link, so its news come in
  /// order: evidence of a death is never heard after the new link that makes it void.
  private void tellOf(Server server, Server subject, Consumer<ServerProcess> news) {
    long[] latest = linkNews[server.id().value()];
    int to = subject.id().value();
    latest[to] =
        Math.max(
            latest[to],
            agenda.now() + LINK_NEWS_TRIPS * plan.distanceUs() + random.nextLong(LINK_NEWS_US_MAX));
    server
        .process()
        .ifPresent(process ->
            agenda.after(
                latest[to] - agenda.now(),
                () -> {
                  if (process.alive()) {
                    news.accept(process);
                  }
                }));
  }
}
