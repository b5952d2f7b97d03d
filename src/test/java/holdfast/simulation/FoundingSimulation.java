package holdfast.simulation;

import holdfast.node.members.ChangeResult;
import holdfast.node.members.ClusterFounding;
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
final class FoundingSimulation {
  /// Long enough for a client to try all waiting servers before it finds one that serves it.
  private static final long PROGRESS_US = 120 * Agenda.SECOND;

  /// The maximum startup time of a server that has data.
  private static final long START_US_MAX = 20 * Agenda.SECOND;

  private static final long TROUBLE_US_MAX = 15 * Agenda.SECOND;
  private static final long TROUBLE_EVERY_US_MAX = Agenda.SECOND;
  private static final int SERVERS_MAX = 5;

  /// The situation that the servers without data start in.
  private enum Beginning {
    /// No server has data.
    NEW,
    /// The first server has its own cluster, of which the others are not members. If no client has
    /// written to it, it counts as a server without data.
    BESIDE_ANOTHER,
    /// The first server has the data of a restored cluster of all of them.
    RESTORED
  }

  private final Beginning beginning;
  private final World world;
  private final RandomGenerator random;
  private final List<Server> empty = new ArrayList<>();

  private FoundingSimulation(long seed, Trace trace) {
    SplittableRandom root = new SplittableRandom(seed);
    random = root.split();
    beginning = Beginning.values()[random.nextInt(Beginning.values().length)];
    int servers = 2 + random.nextInt(SERVERS_MAX - 1);
    Plan plan =
        Plan.drawn(root.split(), false)
            .ofServers(beginning == Beginning.BESIDE_ANOTHER ? 1 : servers, servers);
    trace.line(0, "%s of %d: %s", beginning, servers, plan);
    world = new World(root.split(), plan, trace);
  }

  /// Runs `seed`, and throws an exception on the first violation.
  static void run(long seed, Trace trace) {
    FoundingSimulation simulation = new FoundingSimulation(seed, trace);
    try {
      simulation.run();
    } finally {
      simulation.world.end();
    }
  }

  private void run() {
    world.machines().forEach(Server::upgrade);
    switch (beginning) {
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
    trouble(true);
    Violation.unless(
        clusters().isEmpty(), "a cluster was bootstrapped without server %s", missing.id());
    if (started.size() >= world.configured().quorum() && random.nextBoolean()) {
      order();
      await("the operator's request bootstraps a cluster", () -> !clusters().isEmpty());
    }
    world.start(missing);
    demandOneCluster(world.servers());
  }

  /// Repeatedly asks a random waiting server to bootstrap, until there is a cluster.
  private void order() {
    if (clusters().isEmpty()) {
      CompletableFuture<ChangeResult> result = new CompletableFuture<>();
      Server asked = empty.get(random.nextInt(empty.size()));
      asked
          .process()
          .ifPresent(process -> process.arrive(() -> process.office().foundCluster(result)));
      world.agenda().after(random.nextLong(5 * Agenda.SECOND), this::order);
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
    world.agenda().runUntil(world.agenda().now() + random.nextLong(2 * Agenda.SECOND));
    world.crash(full);
    full.configure(file);
    boolean isUnused = ClusterFounding.isUnused(full.id(), full.disk(), file);
    Violation.unless(isUnused != isUsed, "used %s, unused %s", isUsed, isUnused);
    if (isUnused) {
      full.loseDisk();
      world.beginAnew(file);
    }
    empty.subList(early, empty.size()).forEach(world::join);
    startSlowly(full);
    trouble(isUnused);
    if (isUnused) {
      demandOneCluster(world.servers());
      return;
    }
    Violation.unless(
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
                    s.disk().last().index() == world.laws().committedLength()
                        && s.disk().appliedIndex() == s.disk().last().index()));
    // Wait until the database transactions are committed.
    world.agenda().runUntil(world.agenda().now() + Agenda.SECOND);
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
    trouble(false);
    demandOneCluster(all);
  }

  private void startAll(List<Server> servers) {
    servers.forEach(
        server -> world.agenda().after(random.nextLong(Agenda.SECOND), () -> startAgain(server)));
  }

  private void startAgain(Server server) {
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
    world.agenda().after(random.nextLong(START_US_MAX), () -> world.start(server));
  }

  /// Crashes servers without data and cuts random links, for a random time.
  ///
  /// @param heal if false, also waits until a slow server has started
  private void trouble(boolean heal) {
    long end = world.agenda().now() + random.nextLong(TROUBLE_US_MAX);
    while (world.agenda().now() < end) {
      world.agenda().runUntil(world.agenda().now() + random.nextLong(TROUBLE_EVERY_US_MAX));
      Server victim = empty.get(random.nextInt(empty.size()));
      if (random.nextBoolean() && victim.process().isPresent()) {
        world.crash(victim);
        world.agenda().after(random.nextLong(Agenda.SECOND), () -> startAgain(victim));
      } else {
        Server other = world.servers().get(random.nextInt(world.servers().size()));
        if (other != victim) {
          cut(victim, other);
        }
      }
    }
    world.agenda().runUntil(end + (heal ? 0 : START_US_MAX));
    world.agenda().runUntil(world.agenda().now() + 2 * Agenda.SECOND);
  }

  private void cut(Server one, Server other) {
    int a = one.id().value();
    int b = other.id().value();
    world.network().cut(a, b, false);
    world.network().cut(b, a, false);
    world.unlink(one, other);
    world.unlink(other, one);
    world
        .agenda()
        .after(
            random.nextLong(2 * Agenda.SECOND),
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
    await("the client's requests complete", client::satisfied);
  }

  private void demandOneCluster(List<Server> members) {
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
                && world.laws().membership().members().stream()
                    .map(Member::key)
                    .allMatch(Optional::isPresent));
  }

  private void await(String what, BooleanSupplier done) {
    boolean happened = world.agenda().runUntil(done, world.agenda().now() + PROGRESS_US);
    Violation.unless(
        happened, "%s, not within %d s: %s", beginning, PROGRESS_US / Agenda.SECOND, what);
  }
}
