package holdfast.simulation;

import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;

/// Simulates a cluster in survivor mode for one seed, in four phases:
///
/// 1. All clients sign up.
/// 2. Faults last long enough for new timelines to be created, while clients write on all sides.
/// 3. After healing, one timeline must remain, and must contain the writes committed in all
///    timelines.
/// 4. All servers but one are killed, one at a time.
final class SurvivorSimulation {
  private static final long BEGIN_US = 30 * Scheduler.SECOND;
  private static final long PROGRESS_US = 200 * Scheduler.SECOND;

  private static final long SETTLE_US = Scheduler.SECOND;

  /// The maximum time between two timelines that an operator forces.
  private static final long FORCED_US_MAX = 12 * Scheduler.SECOND;

  private final Plan plan;
  private final World world;
  private final TimelineInvariants invariants;
  private final Chaos chaos;
  private final DiskSpaceFaults fullDisks;
  private final ExpiryProposals expiries;
  private final RandomGenerator random;
  private boolean chaotic = true;

  private SurvivorSimulation(long seed, Trace trace) {
    SplittableRandom root = new SplittableRandom(seed);
    plan = Plan.drawnForSurvivors(root.split(), Simulation.isOnFiles(seed));
    trace.line(0, "%s", plan);
    world = new World(root.split(), plan, trace);
    invariants = (TimelineInvariants) world.invariants();
    chaos = new Chaos(world, new Operator(world, root.split()), root.split());
    random = root.split();
    fullDisks = new DiskSpaceFaults(world, root.split());
    expiries = new ExpiryProposals(world, root.split());
  }

  static Simulation.Report run(long seed, Trace trace) {
    return new SurvivorSimulation(seed, trace).run();
  }

  private Simulation.Report run() {
    try {
      return runAll();
    } finally {
      world.end();
    }
  }

  private Simulation.Report runAll() {
    world.servers().forEach(world::start);
    for (int i = 0; i < plan.clients(); i++) {
      world.newClient();
    }
    // An account that is created in an abandoned timeline gets a new id in the next one. Create all
    // accounts first, so that they exist in all timelines.
    await(
        "all clients sign up",
        BEGIN_US,
        () -> world.clients().stream().allMatch(Client::registered));
    long signedUp = invariants.committedLength();
    await(
        "all servers have applied the sign-ups",
        BEGIN_US,
        () -> world.servers().stream().allMatch(s -> s.disk().appliedIndex() >= signedUp));
    phase("chaos");
    chaos.begin();
    fullDisks.begin();
    expiries.begin();
    force();
    world.scheduler().runUntil(world.scheduler().now() + plan.chaosUs());
    chaotic = false;
    chaos.stop();
    fullDisks.end();
    phase("heal all");
    world.upgradeAll();
    chaos.heal(world.servers());
    requireProgress();
    expiries.stop();
    world.clients().forEach(Client::stop);
    requireConvergence();
    killAllButOne();
    return new Simulation.Report(
        plan.servers(),
        world.scheduler().eventsRun(),
        invariants.committedLength(),
        invariants.acknowledged(),
        invariants.readsDone(),
        invariants.installs(),
        0,
        0,
        invariants.timelinesCreated(),
        invariants.rescued(),
        world.scheduler().now(),
        invariants.effective(),
        EnumSet.of(LivenessCheck.CONVERGENCE, LivenessCheck.LAST_SURVIVOR));
  }

  private void phase(String name) {
    world.trace().line(world.scheduler().now(), "---- %s", name);
  }

  /// Periodically forces a random server to continue alone, as an operator would.
  private void force() {
    if (!plan.forced() || !chaotic) {
      return;
    }
    Server server = world.servers().get(random.nextInt(world.servers().size()));
    server
        .process()
        .ifPresent(p -> p.arrive(() -> p.driver().continueAlone(new CompletableFuture<>())));
    world.scheduler().after(random.nextLong(FORCED_US_MAX), this::force);
  }

  private void requireProgress() {
    Client prober = world.newClient();
    await("a new client signs up", PROGRESS_US, prober::registered);
    prober.stop();
  }

  private void requireConvergence() {
    await(
        "all requests complete",
        PROGRESS_US,
        () -> world.clients().stream().allMatch(Client::isIdle));
    await("one timeline is left, with everything rescued", PROGRESS_US, this::settled);
    invariants.converged();
  }

  /// Returns whether all servers are voters, have the same log, and have no rescued writes left to
  /// replay.
  private boolean settled() {
    Optional<ServerProcess> primary = world.primary();
    if (primary.isEmpty()) {
      return false;
    }
    long last = primary.get().replica().last().index();
    Membership membership = primary.get().replica().membership();
    return membership.members().stream().allMatch(m -> membership.counts(m.id()))
        && world.servers().stream()
            .allMatch(s ->
                s.process().isPresent()
                    && s.disk().appliedIndex() == last
                    && s.disk().last().equals(primary.get().replica().last())
                    && s.disk().rescuedWrites().waiting() == 0);
  }

  /// Kills servers one at a time, each as soon as the status says that a failure is tolerated. The
  /// last server must still serve clients.
  private void killAllButOne() {
    // Let pending restarts for snapshots finish, so that killed servers stay down.
    world.scheduler().runUntil(world.scheduler().now() + SETTLE_US);
    List<Server> left = new ArrayList<>(world.servers());
    while (left.size() > 1) {
      phase("kill one of " + left.size());
      await("the next failure is tolerated", PROGRESS_US, () -> tolerates(left));
      // Five voters tolerate a second failure before the first has led to a demotion. Neither
      // could be demoted then (DESIGN, rule 27).
      if (left.size() > 3) {
        await("the failed voter is demoted", PROGRESS_US, () -> areTheVoters(left));
      }
      Server victim = left.remove(random.nextInt(left.size()));
      if (random.nextBoolean()) {
        world.crash(victim);
      } else {
        chaos.cutOff(List.of(victim));
      }
      // The status may be stale until the failure is detected.
      world.scheduler().runUntil(world.scheduler().now() + world.noticeUs());
    }
    await(
        "the last one continues alone",
        PROGRESS_US,
        () -> left.getFirst().process().map(p -> p.replica().isSolo()).orElse(false));
    requireProgress();
    phase("heal all again");
    chaos.heal(world.servers());
    requireConvergence();
  }

  private static boolean areTheVoters(List<Server> left) {
    List<ServerId> ids = left.stream().map(Server::id).toList();
    return left.stream()
        .flatMap(server -> server.process().stream())
        .allMatch(process -> process.replica().appliedMembership().voters().equals(ids));
  }

  private boolean tolerates(List<Server> left) {
    return left.stream()
        .anyMatch(s -> s.process().map(p -> p.replica().failuresTolerated() > 0).orElse(false));
  }

  private void await(String what, long within, BooleanSupplier done) {
    boolean happened = world.scheduler().runUntil(done, world.scheduler().now() + within);
    ViolationException.unless(happened, "not within %d s: %s", within / Scheduler.SECOND, what);
  }
}
