package holdfast.simulation;

import holdfast.api.ServerEvent;
import holdfast.api.ServerStats;
import holdfast.api.TestPayloads;
import holdfast.chat.Command;
import holdfast.node.PeerLinkHandler;
import holdfast.node.ReplicaDriver;
import holdfast.node.ReplicaLoop;
import holdfast.node.host.Host;
import holdfast.node.host.NodeSettings;
import holdfast.node.status.ClusterView;
import holdfast.node.status.Condition;
import holdfast.replication.Effects.Envelope;
import holdfast.replication.PeerMessage;
import holdfast.replication.PrimaryPreference;
import holdfast.replication.Replica;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.session.AppliedEntry;
import holdfast.session.LocalClients;
import holdfast.transport.PeerLinks;
import holdfast.util.MonotonicClock;
import holdfast.wire.CommandCodec;
import holdfast.wire.peer.PeerFrame;
import holdfast.wire.peer.PeerIdentity;
import holdfast.wire.peer.Peers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;

/// A server process, from its start to its exit. It runs the real replica loop in virtual time,
/// with a simulated disk, network and clock. Its workers run without threads.
final class ServerProcess implements Peers, LocalClients, Host {
  private static final int BATCH_MAX = 64;
  private static final long WAKE_US = 20;
  private static final ServerStats VITALS = TestPayloads.stats(0, 0, 0, Optional.empty());
  private static final Duration CLOCK_SKEW_MAX = Duration.ofHours(1);

  private final World world;
  private final Server server;
  private final RandomGenerator random;
  private final ReplicaDriver replica;
  private final ReplicaLoop loop;
  private final PeerLinks.Handler links;
  private final Fiber fiber = new Fiber(this::live);
  private final ArrayDeque<Runnable> inbox = new ArrayDeque<>();
  private Set<ServerId> dialed = Set.of();

  /// The links that this server has dialed.
  private final Map<ServerId, Link> linked = new TreeMap<>();

  private record Link(ServerProcess to, Disk disk) {}

  private Predicate<byte[]> propose = _ -> false;

  private boolean alive = true;
  private boolean paused;
  private long savedUs;

  /// `idle` means that the fiber is waiting for work, not for the disk. `awake` means that its
  /// wake-up is already scheduled.
  private boolean idle;

  private boolean awake;

  /// Numbers the fiber's waits, so that wake-ups for earlier waits are ignored.
  private long waits;

  /// Whether a wake-up arrived while the process was paused.
  private boolean due;

  /// Whether a worker is running its first step. A snapshot offer is then a new attempt, not a
  /// retransmission.
  private boolean inFirstStep;

  ServerProcess(World world, Server server, RandomGenerator random) {
    this.world = world;
    this.server = server;
    this.random = random;
    Plan plan = world.plan();
    this.loop =
        new ReplicaLoop(
            new NodeSettings(
                server.id(),
                server.configured(),
                plan.settings(),
                plan.tickUs() * 1_000,
                plan.limits(),
                plan.logKeepBytes(),
                plan.survivor()
                    ? Optional.of(Duration.ofMillis(plan.settings().survivorTicks()))
                    : Optional.empty(),
                Duration.of(plan.requestTimeoutUs(), ChronoUnit.MICROS),
                CLOCK_SKEW_MAX,
                PrimaryPreference.NONE,
                "simulated",
                server.commandVersion(),
                Optional.empty(),
                false),
            server.disk(),
            this,
            this,
            this,
            this::takeInput);
    this.replica = loop.driver();
    this.links =
        new PeerLinkHandler(
            server.id(),
            () -> World.identity(server),
            (task, _) -> arrive(task),
            replica,
            (_, _) -> {});
  }

  /// Starts the replica loop.
  void start() {
    world.invariants().started(this);
    waitFor(0);
  }

  private void later(Runnable end) {
    world
        .scheduler()
        .after(
            0,
            () -> {
              if (alive) {
                end.run();
              }
            });
  }

  ServerId id() {
    return server.id();
  }

  /// Returns the newest command version that this process can read.
  int commandVersion() {
    return server.commandVersion();
  }

  Replica replica() {
    return replica.core();
  }

  ReplicaDriver driver() {
    return replica;
  }

  /// Returns the state that STATUS reports on this server.
  ClusterView view() {
    return replica.views().current();
  }

  Disk disk() {
    return server.disk();
  }

  /// Returns this server's `System.nanoTime`.
  long nanos() {
    return server.nanos();
  }

  /// Returns the entry at `index`, which may not be on disk yet.
  LogEntry entry(long index) {
    return replica().entries(index, 1, Long.MAX_VALUE).getFirst();
  }

  /// Returns the handler for link events.
  PeerLinks.Handler links() {
    return links;
  }

  boolean alive() {
    return alive;
  }

  void crash() {
    alive = false;
    List.copyOf(linked.keySet()).forEach(this::onLinkDown);
  }

  /// Returns when the replica loop last began a pass with all entries on disk. The entries that it
  /// writes now were created after that, but possibly before a pause or while the disk was full.
  long savedUs() {
    return savedUs;
  }

  void pause() {
    paused = true;
  }

  void resume() {
    paused = false;
    if (due) {
      due = false;
      waitFor(0);
    }
  }

  // ---- the loop

  private void live() {
    while (true) {
      if (replica().last().equals(server.disk().last())) {
        savedUs = world.scheduler().now();
      }
      loop.pass();
      world.invariants().observe(this);
      long rest = loop.idleNanos();
      idle = true;
      awake = !inbox.isEmpty() || rest == 0;
      waitFor(awake ? WAKE_US : server.untilUs(rest));
      Fiber.pause();
      idle = false;
    }
  }

  /// Resumes the fiber after `us`, unless another event wakes it first.
  private void waitFor(long us) {
    long wait = waits;
    world
        .scheduler()
        .after(
            us,
            () -> {
              if (!alive || wait != waits) {
                return;
              }
              if (paused) {
                due = true;
              } else {
                waits++;
                fiber.run();
              }
            });
  }

  /// Suspends the replica thread for the duration of an fsync. Called by the disk during a pass.
  void awaitSync() {
    world.invariants().observe(this);
    waitFor(world.syncTime(server));
    Fiber.pause();
  }

  /// Queues `task` for the replica thread. It is dropped if the process dies first.
  void arrive(Runnable task) {
    if (alive) {
      inbox.add(task);
      if (idle && !awake) {
        awake = true;
        waitFor(WAKE_US);
      }
    }
  }

  private void takeInput(long deadlineNanos) {
    for (int i = 0; i < BATCH_MAX && !inbox.isEmpty(); i++) {
      inbox.remove().run();
    }
  }

  // ---- peers

  @Override
  public boolean send(ServerId to, PeerFrame frame) {
    world.invariants().observe(this);
    recordAttempt(to, frame);
    if (!linked.containsKey(to)) {
      return false;
    }
    Optional<PeerMessage> message = coreMessage(frame);
    if (world.trace().on()) {
      world.trace().line(world.scheduler().now(), "%s->%s %s", id(), to, text(frame, message));
    }
    message.ifPresent(m -> world.invariants().sent(id(), new Envelope(to, m)));
    world.deliver(this, to, linked.get(to).disk(), frame);
    return true;
  }

  private void recordAttempt(ServerId to, PeerFrame frame) {
    switch (frame) {
      case PeerFrame.Core(PeerMessage.RequestVote request) when !request.preVote() ->
          world.timeBounds().onVoteRequested(request.term(), id());
      case PeerFrame.SnapshotOffer offer when inFirstStep ->
          world.timeBounds().onSnapshotStarted(offer.term(), to);
      default -> {}
    }
  }

  private static String text(PeerFrame frame, Optional<PeerMessage> message) {
    return switch (frame) {
      case PeerFrame.Forward(_, long session, long number, byte[] command, _) ->
          "FORWARD %d of %s: %s"
              .formatted(number, session, new String(command, StandardCharsets.UTF_8));
      case PeerFrame.SnapshotRows rows -> "SNAPSHOT_ROWS up to " + rows.part().to();
      default -> message.isPresent() ? message.get().toString() : frame.toString();
    };
  }

  private static Optional<PeerMessage> coreMessage(PeerFrame frame) {
    return switch (frame) {
      case PeerFrame.Core(PeerMessage message) -> Optional.of(message);
      case PeerFrame.Heartbeat heartbeat -> Optional.of(heartbeat.message());
      case PeerFrame.HeartbeatAck ack -> Optional.of(ack.message());
      case PeerFrame.VoteResponse(PeerMessage.VoteResponse vote, _) -> Optional.of(vote);
      default -> Optional.empty();
    };
  }

  @Override
  public void flush() {}

  @Override
  public void dial(List<Member> members) {
    Set<ServerId> before = dialed;
    dialed = new HashSet<>();
    for (Member member : members) {
      if (!member.id().equals(id())) {
        dialed.add(member.id());
        if (!before.contains(member.id())) {
          world.link(server, world.server(member.id()));
        }
      }
    }
    List.copyOf(linked.keySet()).stream().filter(peer -> !dials(peer)).forEach(this::onLinkDown);
  }

  boolean dials(ServerId peer) {
    return dialed.contains(peer);
  }

  @Override
  public void drop(ServerId peer) {
    world.unlink(world.server(peer), server);
  }

  /// Reports to both sides that this server has dialed `peer`.
  void onLinkUp(ServerProcess peer) {
    PeerIdentity identity = peer.identityFor(id());
    linked.put(peer.id(), new Link(peer, peer.disk()));
    peer.links.onInboundUp(id().value(), identityFor(peer.id()), "localhost");
    // The simulated network routes by id, so a link verifies no address.
    links.onLinkUp(peer.id().value(), identity.at(Optional.empty()));
  }

  private PeerIdentity identityFor(ServerId peer) {
    return World.identity(server).withSeen(links.seenPosition(peer.value()));
  }

  void onLinkDown(ServerId peer) {
    Link ended = linked.remove(peer);
    if (ended != null) {
      ended.to().links.onInboundDown(id().value());
      links.onLinkDown(peer.value());
    }
  }

  // ---- clients

  @Override
  public void onPasswordSet(long account, String hash, long generation) {}

  @Override
  public void onApplied(AppliedEntry entry) {
    world.invariants().applied(this, entry);
  }

  @Override
  public void onReapplied() {}

  @Override
  public void setVisible(long id) {}

  @Override
  public void pushCluster(ServerEvent.Cluster event, boolean isPrimary) {}

  @Override
  public void onTime(long nowNanos, Predicate<byte[]> propose, long roundTripNanos) {
    this.propose = propose;
  }

  /// Proposes a command on behalf of this server. Call it on the replica thread.
  void propose(Command command) {
    var _ = propose.test(CommandCodec.body(command));
  }

  @Override
  public void flushPresence() {}

  @Override
  public void onLinkUp(ServerId peer) {}

  @Override
  public void onPeerGone(ServerId peer) {}

  @Override
  public void onPresence(ServerId from, PeerFrame.Presence frame) {}

  @Override
  public void onTyping(PeerFrame.Typing frame) {}

  // ---- the host

  @Override
  public InstantSource wallClock() {
    return () -> Instant.ofEpochMilli(world.trueMs() + server.clockAheadMs());
  }

  @Override
  public MonotonicClock monotonicClock() {
    return server::nanos;
  }

  @Override
  public RandomGenerator random() {
    return random;
  }

  @Override
  public RandomGenerator secrets() {
    return random;
  }

  @Override
  public String newClusterId() {
    byte[] id = new byte[16];
    random.nextBytes(id);
    return HexFormat.of().formatHex(id);
  }

  @Override
  public int connections() {
    return 0;
  }

  @Override
  public ServerStats stats() {
    return VITALS;
  }

  @Override
  public Optional<String> webUrl(Member member) {
    return Optional.empty();
  }

  @Override
  public List<Condition> warnings() {
    return List.of();
  }

  @Override
  public void onDatabaseLost() {
    ViolationException.unless(
        false, "server %s gives up although another server has a database", id());
  }

  @Override
  public void restart() {
    later(() -> world.restartWithSnapshot(server));
  }

  @Override
  public boolean isRevivedAfter(String successor) {
    return false;
  }

  @Override
  public void retire(String successor) {
    ViolationException.unless(false, "server %s retires although nothing was restored", id());
  }

  @Override
  public void onRejected(PeerLinks.Rejection refusal) {
    later(() -> world.leaves(server));
  }

  @Override
  public Worker start(String name, Work work) {
    return new SimulatedWorker(work);
  }

  /// Runs its steps between those of the replica thread, while no database transaction is open.
  private final class SimulatedWorker implements Worker {
    private final Work work;
    private long steps;
    private boolean ended;

    SimulatedWorker(Work work) {
      this.work = work;
      plan(WAKE_US);
    }

    private void plan(long us) {
      long planned = steps;
      world
          .scheduler()
          .after(
              us,
              () -> {
                if (alive && !ended && planned == steps) {
                  disk().afterCommit(this::step);
                }
              });
    }

    private void step() {
      if (ended) {
        return;
      }
      inFirstStep = steps == 0;
      steps++;
      try {
        long rest = work.step();
        if (rest == Work.DONE) {
          stop();
        } else if (rest != Work.IDLE) {
          plan(Math.max(WAKE_US, rest / 1_000));
        }
      } catch (InterruptedException e) {
        throw new IllegalStateException(e);
      } finally {
        inFirstStep = false;
      }
    }

    @Override
    public void wake() {
      plan(WAKE_US);
    }

    @Override
    public void stop() {
      if (!ended) {
        ended = true;
        work.close();
      }
    }

    @Override
    public boolean hasStopped() {
      return ended;
    }

    @Override
    public void close(Duration atMost) {
      stop();
    }
  }
}
