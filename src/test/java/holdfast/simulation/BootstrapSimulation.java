package holdfast.simulation;

import holdfast.node.members.ChangeResult;
import holdfast.node.members.ClusterBootstrap;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Simulates the bootstrap of a cluster for one seed. Servers without data start in any order,
/// crash and are partitioned. One other server is missing, or has its own or a restored cluster and
/// is slow to start. Clients must never be able to reach a second cluster (see
/// `Invariants.applied`), and in the end there must be exactly one.
final class BootstrapSimulation {
  /// Long enough for a client to try all waiting servers before it finds one that serves it.
  private static final long PROGRESS_US = 120 * Scheduler.SECOND;

  /// The maximum startup time of a server that has data.
  private static final long START_US_MAX = 20 * Scheduler.SECOND;

  private static final long TROUBLE_US_MAX = 15 * Scheduler.SECOND;
  private static final long TROUBLE_EVERY_US_MAX = Scheduler.SECOND;
  private static final int SERVERS_MAX = 5;

  /// The situation that the servers without data start in.
  private enum Scenario {
    /// No server has data.
    NEW,
    /// The first server has its own cluster, of which the others are not members. If no client has
    /// written to it, it counts as a server without data.
    BESIDE_ANOTHER,
    /// The first server has the data of a restored cluster of all of them.
    RESTORED
  }

  private final Scenario scenario;
  private final World world;
  private final RandomGenerator random;
  private final List<Server> empty = new ArrayList<>();

  private BootstrapSimulation(long seed, Trace trace) {
    SplittableRandom root = new SplittableRandom(seed);
    random = root.split();
    scenario = Scenario.values()[random.nextInt(Scenario.values().length)];
    int servers = 2 + random.nextInt(SERVERS_MAX - 1);
    Plan plan =
        Plan.drawn(root.split(), false)
            .ofServers(scenario == Scenario.BESIDE_ANOTHER ? 1 : servers, servers);
    trace.line(0, "%s of %d: %s", scenario, servers, plan);
    world = new World(root.split(), plan, trace);
  }

  /// Runs `seed`, and throws an exception on the first violation.
  static void run(long seed, Trace trace) {
    BootstrapSimulation simulation = new BootstrapSimulation(seed, trace);
    try {
      simulation.run();
    } finally {
      simulation.world.end();
    }
  }

  private void run() {
    world.machines().forEach(Server::upgrade);
    switch (scenario) {
      case NEW -> fromNothing();
      case BESIDE_ANOTHER -> besideAnother();
      case RESTORED -> restored();
    }
  }

  /// A majority cannot bootstrap a cluster, unless an operator requests it.
  private void fromNothing() {
    List<Server> started = new ArrayList<>(world.servers());
    Collections.shuffle(started, new Random(random.nextLong()));
    Server missing = started.removeLast();
    empty.addAll(started);
    startAll(started);
    injectFaults(true);
    ViolationException.unless(
        clusters().isEmpty(), "a cluster was bootstrapped without server %s", missing.id());
    if (started.size() >= world.configured().quorum() && random.nextBoolean()) {
      requestBootstrap();
      await("the operator's request bootstraps a cluster", () -> !clusters().isEmpty());
    }
    world.start(missing);
    requireOneCluster(world.servers());
  }

  /// Repeatedly asks a random waiting server to bootstrap, until there is a cluster.
  private void requestBootstrap() {
    if (clusters().isEmpty()) {
      CompletableFuture<ChangeResult> result = new CompletableFuture<>();
      Server asked = empty.get(random.nextInt(empty.size()));
      asked
          .process()
          .ifPresent(process -> process.arrive(() -> process.driver().bootstrapCluster(result)));
      world.scheduler().after(random.nextLong(5 * Scheduler.SECOND), this::requestBootstrap);
    }
  }

  /// Adds servers to the configuration of a single server. Some of them start before that server
  /// has restarted with the new configuration.
  private void besideAnother() {
    Server full = world.servers().getFirst();
    world.start(full);
    boolean isUsed = random.nextBoolean();
    if (isUsed) {
      signUp();
    } else {
      await("the server bootstraps a cluster", () -> !clusters().isEmpty());
    }
    Membership file =
        new Membership(
            0,
            IntStream.rangeClosed(1, world.plan().machinesMax())
                .mapToObj(number -> World.member(new ServerId(number)))
                .toList());
    while (world.machinesLeft() > 0) {
      empty.add(world.newMachine(file).orElseThrow());
    }
    int early = random.nextInt(empty.size() + 1);
    empty.subList(0, early).forEach(world::join);
    world.scheduler().runUntil(world.scheduler().now() + random.nextLong(2 * Scheduler.SECOND));
    world.crash(full);
    full.configure(file);
    boolean isUnused = ClusterBootstrap.isUnused(full.id(), full.disk(), file);
    ViolationException.unless(isUnused != isUsed, "used %s, unused %s", isUsed, isUnused);
    if (isUnused) {
      full.loseDisk();
      world.resetCluster(file);
    }
    empty.subList(early, empty.size()).forEach(world::join);
    startSlowly(full);
    injectFaults(isUnused);
    if (isUnused) {
      requireOneCluster(world.servers());
      return;
    }
    ViolationException.unless(
        clusters().equals(List.of(full.id())),
        "servers that are not members are in %s",
        clusters());
    signUp();
  }

  /// All servers are stopped. The first gets the restored data, the others start empty.
  private void restored() {
    world.servers().forEach(world::start);
    signUp();
    List<Server> all = world.servers();
    await(
        "all have everything",
        () ->
            all.stream()
                .allMatch(s ->
                    s.disk().last().index() == world.invariants().committedLength()
                        && s.disk().appliedIndex() == s.disk().last().index()));
    // Wait until the database transactions are committed.
    world.scheduler().runUntil(world.scheduler().now() + Scheduler.SECOND);
    all.forEach(world::stop);
    Server full = all.getFirst();
    full.restoreDisk();
    for (Server server : all) {
      if (server != full) {
        server.loseDisk();
        empty.add(server);
      }
    }
    startAll(empty);
    startSlowly(full);
    injectFaults(false);
    requireOneCluster(all);
  }

  private void startAll(List<Server> servers) {
    servers.forEach(server ->
        world.scheduler().after(random.nextLong(Scheduler.SECOND), () -> startIfStopped(server)));
  }

  private void startIfStopped(Server server) {
    if (server.process().isEmpty()) {
      world.start(server);
    }
  }

  /// Starts a server after a delay. If it has data, its peer port may already respond during that
  /// delay.
  private void startSlowly(Server server) {
    if (random.nextBoolean() && server.disk().clusterId().isPresent()) {
      world.opens(server);
    }
    world.scheduler().after(random.nextLong(START_US_MAX), () -> world.start(server));
  }

  /// Crashes servers without data and cuts random links, for a random time.
  ///
  /// @param heal if false, also waits until a slow server has started
  private void injectFaults(boolean heal) {
    long end = world.scheduler().now() + random.nextLong(TROUBLE_US_MAX);
    while (world.scheduler().now() < end) {
      world.scheduler().runUntil(world.scheduler().now() + random.nextLong(TROUBLE_EVERY_US_MAX));
      Server victim = empty.get(random.nextInt(empty.size()));
      if (random.nextBoolean() && victim.process().isPresent()) {
        world.crash(victim);
        world.scheduler().after(random.nextLong(Scheduler.SECOND), () -> startIfStopped(victim));
      } else {
        Server other = world.servers().get(random.nextInt(world.servers().size()));
        if (other != victim) {
          cut(victim, other);
        }
      }
    }
    world.scheduler().runUntil(end + (heal ? 0 : START_US_MAX));
    world.scheduler().runUntil(world.scheduler().now() + 2 * Scheduler.SECOND);
  }

  private void cut(Server one, Server other) {
    int a = one.id().value();
    int b = other.id().value();
    world.network().cut(a, b, false);
    world.network().cut(b, a, false);
    world.unlink(one, other);
    world.unlink(other, one);
    world
        .scheduler()
        .after(
            random.nextLong(2 * Scheduler.SECOND),
            () -> {
              world.network().heal(a, b);
              world.network().heal(b, a);
              world.link(one, other);
              world.link(other, one);
            });
  }

  // ---- checks

  /// Returns the servers that belong to a cluster.
  private List<ServerId> clusters() {
    return world.machines().stream()
        .filter(server -> server.disk().clusterId().isPresent())
        .map(Server::id)
        .toList();
  }

  private void signUp() {
    Client client = world.newClient();
    await("a new client signs up", client::registered);
    client.stop();
    await("the client's requests complete", client::isIdle);
  }

  private void requireOneCluster(List<Server> members) {
    signUp();
    await(
        "all servers are in one cluster: "
            + members.stream()
                .map(Server::id)
                .map(ServerId::toString)
                .collect(Collectors.joining()),
        () ->
            members.stream()
                        .map(server -> server.disk().clusterId())
                        .collect(Collectors.toSet())
                        .size()
                    == 1
                && members.getFirst().disk().clusterId().isPresent()
                && world.invariants().membership().members().stream()
                    .map(Member::key)
                    .allMatch(Optional::isPresent));
  }

  private void await(String what, BooleanSupplier done) {
    boolean happened = world.scheduler().runUntil(done, world.scheduler().now() + PROGRESS_US);
    ViolationException.unless(
        happened, "%s, not within %d s: %s", scenario, PROGRESS_US / Scheduler.SECOND, what);
  }
}
