package holdfast.simulation;

import holdfast.replication.Role;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/// Simulates a whole cluster for one seed, in five phases:
///
/// 1. Faults are injected while clients write and read.
/// 2. A majority is healed, and must make progress.
/// 3. All servers are healed, and must converge.
/// 4. One more event with a known maximum cost is injected into the idle cluster, or machines are
///    rolled back.
/// 5. If the plan changes members, a voter misses some changes, and phases 2 and 3 are repeated.
final class Simulation {
  /// Every seed that is a multiple of this number runs in survivor mode.
  static final long SURVIVORS_EVERY = 4;

  /// The uplink bandwidth per destination server. Simulated messages are small, so it must be low
  /// for retransmissions to saturate it.
  private static final long UPLINK_BYTES_PER_SECOND = 50_000;

  private static final long UPLINK_DELAY_US = 40 * Scheduler.MS;

  private static final long FILES_EVERY = 100;
  private static final long QUIET_US = 4 * Scheduler.SECOND;

  /// Longer than the maximum election timeout.
  private static final long SETTLE_US = 1_500 * Scheduler.MS;

  /// The time by which a partitioned primary must have stepped down (check quorum): twice the
  /// maximum election timeout.
  private static final long STEP_DOWN_US = 2_400 * Scheduler.MS;

  /// The number of primaries that are paused in a row. Each pause lasts up to `SILENCE_US_MAX`.
  private static final int SILENCES = 5;

  private static final long SILENCE_US_MAX = 6 * Scheduler.SECOND;

  /// The maximum number of membership changes that a voter misses in the last phase.
  private static final int MISSED_CHANGES_MAX = 6;

  /// Statistics of a run.
  ///
  /// @param events the number of scheduler events
  /// @param timelines the number of timelines that servers created
  /// @param rescued the number of writes rescued from abandoned timelines
  /// @param effective see `Invariants.effective`
  /// @param checks the liveness checks that passed, and why others were impossible
  record Report(
      int servers,
      long events,
      long committed,
      long acknowledged,
      long reads,
      long installs,
      long changes,
      long disksLost,
      long timelines,
      long rescued,
      long virtualUs,
      Set<String> effective,
      Set<LivenessCheck> checks) {}

  /// The final event in the idle cluster.
  private enum Epilogue {
    NOTHING,
    BACKUP_CUT_OFF,
    BACKUP_DEAF,
    BACKUP_MUTE,
    BACKUP_PAUSED,
    BACKUP_RESTARTED,
    PRIMARY_CUT_OFF,
    PRIMARY_PAUSED,
    PRIMARY_KILLED,
    HAND_OVER
  }

  private final Plan plan;
  private final World world;
  private final Operator operator;
  private final Chaos chaos;
  private final ClockFaults clocks;
  private final DiskSpaceFaults fullDisks;
  private final ExpiryProposals expiries;
  private final RandomGenerator random;
  private final Set<LivenessCheck> checks = EnumSet.noneOf(LivenessCheck.class);

  private Simulation(long seed, Trace trace) {
    SplittableRandom root = new SplittableRandom(seed);
    plan = Plan.drawn(root.split(), isOnFiles(seed));
    trace.line(0, "%s", plan);
    world = new World(root.split(), plan, trace);
    if (plan.isFarApart()) {
      world.network().limitBandwidth(plan.servers() * UPLINK_BYTES_PER_SECOND, UPLINK_DELAY_US);
    }
    operator = new Operator(world, root.split());
    chaos = new Chaos(world, operator, root.split());
    random = root.split();
    clocks = new ClockFaults(world, root.split());
    fullDisks = new DiskSpaceFaults(world, root.split());
    expiries = new ExpiryProposals(world, root.split());
  }

  /// Runs `seed`. Throws a `ViolationException`, or the product's own `Check.InvariantException`,
  /// if an invariant is violated.
  static Report run(long seed, Trace trace) {
    return seed % SURVIVORS_EVERY == 0
        ? SurvivorSimulation.run(seed, trace)
        : new Simulation(seed, trace).run();
  }

  /// Returns whether the run uses the real store. That takes a hundred times as long, so only two
  /// seeds in a hundred do: one with survivor mode and one without.
  static boolean isOnFiles(long seed) {
    return seed == onFiles(seed / FILES_EVERY * 2) || seed == onFiles(seed / FILES_EVERY * 2 + 1);
  }

  /// Returns whether the run rolls machines back.
  static boolean rollsBack(long seed) {
    return seed % SURVIVORS_EVERY != 0
        && Plan.drawn(new SplittableRandom(seed).split(), isOnFiles(seed)).rollsBack();
  }

  /// Returns the `number`th seed that uses the real store.
  static long onFiles(long number) {
    return number / 2 * FILES_EVERY + (number % 2 == 0 ? FILES_EVERY / 2 + 2 : FILES_EVERY - 1);
  }

  private Report run() {
    try {
      return runAll();
    } finally {
      world.end();
    }
  }

  private Report runAll() {
    for (Server server : world.servers()) {
      world.scheduler().after(random.nextLong(100 * Scheduler.MS), () -> world.start(server));
    }
    world.scheduler().runUntil(100 * Scheduler.MS);
    for (int i = 0; i < plan.clients(); i++) {
      world.newClient();
    }
    chaos.begin();
    fullDisks.begin();
    expiries.begin();
    operator.begin();
    clocks.begin();
    world.scheduler().runUntil(plan.chaosUs());
    chaos.stop();
    fullDisks.end();
    if (plan.stallsSnapshots()) {
      loseWhatIsTolerated();
    }
    List<Server> shuffled = new ArrayList<>(world.machines());
    Collections.shuffle(shuffled, random);
    healMajority(shuffled);
    phase("heal all");
    world.upgradeAll();
    chaos.heal(world.servers());
    requireProgress();
    expiries.stop();
    world.clients().forEach(Client::stop);
    requireConvergence();
    // Check quorum looks at the past, so a primary may still step down for up to one election
    // timeout after the healing.
    world.scheduler().runUntil(world.scheduler().now() + SETTLE_US);
    requireConvergence();
    checks.add(LivenessCheck.CONVERGENCE);
    if (plan.rollsBack()) {
      rollBack();
    } else {
      epilogue();
    }
    if (plan.membersChange()) {
      missChanges();
    }
    return new Report(
        plan.servers(),
        world.scheduler().eventsRun(),
        world.invariants().committedLength(),
        world.invariants().acknowledged(),
        world.invariants().readsDone(),
        world.invariants().installs(),
        world.invariants().changes(),
        world.invariants().disksLost(),
        0,
        0,
        world.scheduler().now(),
        world.invariants().effective(),
        checks);
  }

  private void phase(String name) {
    world.trace().line(world.scheduler().now(), "---- %s", name);
  }

  /// Checks that `failures_tolerated` is correct: crashes that many random voters at once, and
  /// requires that clients can still write. Runs before all faults are healed, so some servers may
  /// be down, paused or waiting for a snapshot.
  private void loseWhatIsTolerated() {
    chaos.calm();
    world
        .scheduler()
        .runUntil(world.scheduler().now() + world.noticeUs() + random.nextLong(QUIET_US));
    Optional<ServerProcess> primary = world.primary().filter(p -> chaos.isUp(world.server(p.id())));
    int tolerated = primary.map(p -> p.replica().failuresTolerated()).orElse(0);
    if (tolerated == 0) {
      checks.add(LivenessCheck.NOTHING_TOLERATED);
      return;
    }
    phase("lose " + tolerated);
    List<Server> voters =
        new ArrayList<>(
            primary.orElseThrow().replica().membership().voters().stream()
                .map(world::server)
                .filter(chaos::isUp)
                .toList());
    for (int i = 0; i < tolerated; i++) {
      world.crash(voters.remove(random.nextInt(voters.size())));
    }
    requireProgress();
    checks.add(LivenessCheck.TOLERATED_FAILURES);
  }

  /// Heals a bare majority of the voters, partitions it from the rest, and requires progress.
  /// Impossibility is judged only afterwards, because entries in flight and the operator may still
  /// change the membership.
  ///
  /// @param machines all machines; the first voters among them are healed
  private void healMajority(List<Server> machines) {
    Membership membership = world.invariants().membership();
    List<Server> majority =
        machines.stream()
            .filter(server -> membership.counts(server.id()) && !server.hasLostDisk())
            .limit(membership.quorum())
            .toList();
    phase("heal a majority: " + majority.stream().map(Server::id).toList());
    chaos.heal(majority);
    chaos.cutOff(majority);
    List<Membership> known =
        majority.stream().map(s -> s.disk().log().membership(s.configured())).toList();
    Client prober = world.newClient();
    boolean serves = world.timeBounds().awaitProgress(prober::registered);
    prober.stop();
    if (!serves) {
      Optional<LivenessCheck> reason = impossibility(majority);
      ViolationException.unless(reason.isPresent(), "a healed majority does not serve");
      checks.add(reason.orElseThrow());
      return;
    }
    checks.add(LivenessCheck.MAJORITY);
    for (Membership own : known) {
      if (!own.voters().equals(membership.voters()) && own.index() < membership.index()) {
        checks.add(LivenessCheck.OUTDATED_VOTER);
      }
      if (majority.size() > 1
          && majority.stream().filter(s -> own.member(s.id()).isPresent()).count() == 1) {
        checks.add(LivenessCheck.UNKNOWN_VOTER);
      }
    }
  }

  /// Returns why `healed` cannot serve without the other servers, judging only by their disks.
  private Optional<LivenessCheck> impossibility(List<Server> healed) {
    List<Disk> disks = healed.stream().map(Server::disk).toList();
    MemoryLog best = Collections.max(disks, Comparator.comparing(Disk::last)).log();
    if (best.memberships().isEmpty()) {
      return Optional.of(LivenessCheck.NOT_BOOTSTRAPPED);
    }
    long committed = disks.stream().mapToLong(Disk::appliedIndex).max().orElseThrow();
    for (Membership needed : best.membershipsNeededAfter(committed, world.configured())) {
      if (healed.stream().map(Server::id).filter(needed::counts).count() < needed.quorum()) {
        return Optional.of(LivenessCheck.NO_QUORUM);
      }
    }
    // The healed servers are a bare majority, so a candidate needs all their votes.
    if (!disks.stream().allMatch(disk -> disk.isCoveredBy(best.last()))) {
      return Optional.of(LivenessCheck.LOST_ENTRIES);
    }
    return disks.stream().anyMatch(disk -> disk.hasState() && disk.log().knows(best.compacted()))
        ? Optional.empty()
        : Optional.of(LivenessCheck.NO_DATABASE);
  }

  /// Changes the members while one voter is down, and then requires that it serves together with
  /// the newest voters. The random faults rarely last long enough for that.
  private void missChanges() {
    // With fewer than four voters, no learner is promoted while one is down (DESIGN, rule 23).
    for (int voters = world.servers().size(); voters < 4; voters++) {
      operator.addServer();
      requireConvergence();
    }
    Server absent = world.servers().get(random.nextInt(world.servers().size()));
    phase("server " + absent.id() + " misses membership changes");
    world.crash(absent);
    for (int i = 0, changes = 1 + random.nextInt(MISSED_CHANGES_MAX); i < changes; i++) {
      if (i == 0 || random.nextInt(3) == 0) {
        operator.addServer();
      } else {
        world.servers().stream().filter(s -> s != absent).findFirst().ifPresent(operator::remove);
      }
      world
          .scheduler()
          .runUntil(() -> operator.idle() && !hasLearner(), world.scheduler().now() + QUIET_US);
    }
    healMajority(
        Stream.concat(Stream.of(absent), world.machines().reversed().stream()).distinct().toList());
    phase("heal all again");
    chaos.heal(world.servers());
    requireConvergence();
  }

  /// Rolls back some or all machines, and injects further faults while they recover.
  private void rollBack() {
    RollbackFaults rollbacks = new RollbackFaults(world, random);
    LivenessCheck check =
        random.nextBoolean() ? LivenessCheck.SOME_ROLLED_BACK : LivenessCheck.ALL_ROLLED_BACK;
    phase(check.name());
    if (check == LivenessCheck.SOME_ROLLED_BACK) {
      rollbacks.rollBackSome();
    } else {
      rollbacks.rollBackAll();
    }
    Chaos more = new Chaos(world, operator, random);
    more.heal(world.servers());
    more.begin();
    Client writer = world.newClient();
    world.scheduler().runUntil(world.scheduler().now() + random.nextLong(QUIET_US));
    more.stop();
    phase("heal all again");
    more.heal(world.servers());
    requireProgress();
    writer.stop();
    requireConvergence();
    await(
        "all servers vote again",
        () -> world.servers().stream().noneMatch(s -> s.disk().rollbackState().isPending()));
    checks.add(check);
  }

  private boolean hasLearner() {
    return !world.invariants().membership().members().stream().allMatch(Member::voter);
  }

  /// Requires that a new client can sign up.
  private void requireProgress() {
    Client prober = world.newClient();
    await("a new client signs up", prober::registered);
    prober.stop();
  }

  private void requireConvergence() {
    await("all requests complete", this::clientsSatisfied);
    await("all membership changes complete", operator::idle);
    await("all servers converge", this::converged);
    world.invariants().converged();
  }

  private boolean clientsSatisfied() {
    return world.clients().stream().allMatch(Client::isIdle);
  }

  private boolean converged() {
    Optional<ServerProcess> primary = world.primary();
    if (primary.isEmpty()) {
      return false;
    }
    long last = primary.get().replica().last().index();
    Membership membership = primary.get().replica().membership();
    // All new members must be voters by now, and all removed servers must have left.
    return membership.members().stream().allMatch(m -> membership.counts(m.id()))
        && membership.voters().equals(world.servers().stream().map(Server::id).sorted().toList())
        && world.servers().stream()
            .allMatch(s -> s.process().isPresent() && s.disk().appliedIndex() == last);
  }

  private void await(String what, BooleanSupplier done) {
    requireInTime(what, () -> world.timeBounds().awaitProgress(done));
  }

  private void requireInTime(String what, BooleanSupplier wait) {
    long start = world.scheduler().now();
    boolean happened = wait.getAsBoolean();
    long waitedMs = (world.scheduler().now() - start) / Scheduler.MS;
    ViolationException.unless(happened, "not within %d ms: %s", waitedMs, what);
  }

  // ---- the idle cluster

  private void epilogue() {
    Epilogue epilogue = Epilogue.values()[random.nextInt(Epilogue.values().length)];
    ServerProcess primary = world.primary().orElseThrow();
    if (world.servers().size() < 3
        && epilogue != Epilogue.HAND_OVER
        && epilogue != Epilogue.NOTHING) {
      checks.add(LivenessCheck.TOO_FEW_SERVERS);
      return;
    }
    checks.add(LivenessCheck.EPILOGUE);
    phase("epilogue " + epilogue);
    Server primaryServer = world.server(primary.id());
    List<Server> backups = new ArrayList<>(world.servers());
    backups.remove(primaryServer);
    switch (epilogue) {
      case NOTHING -> {
        world.scheduler().runUntil(world.scheduler().now() + QUIET_US);
        requireSamePrimary(primary);
      }
      case BACKUP_CUT_OFF, BACKUP_DEAF, BACKUP_MUTE, BACKUP_PAUSED, BACKUP_RESTARTED ->
          oneBackupInTrouble(epilogue, primary, backups.get(random.nextInt(backups.size())));
      case PRIMARY_CUT_OFF, PRIMARY_KILLED -> loseThePrimary(epilogue, primary);
      case PRIMARY_PAUSED -> pausePrimaries();
      case HAND_OVER -> handOver(primary);
    }
    chaos.heal(world.servers());
    requireConvergence();
  }

  /// Checks pre-vote and check quorum. A backup that is partitioned in one or both directions,
  /// paused or restarted must not depose a working primary, either during the fault or after it.
  private void oneBackupInTrouble(Epilogue trouble, ServerProcess primary, Server backup) {
    long term = primary.replica().term();
    switch (trouble) {
      case BACKUP_CUT_OFF -> chaos.cutOff(List.of(backup));
      case BACKUP_DEAF ->
          world.servers().stream()
              .filter(other -> other != backup)
              .forEach(other -> cut(other, backup));
      case BACKUP_MUTE ->
          world.servers().stream()
              .filter(other -> other != backup)
              .forEach(other -> cut(backup, other));
      case BACKUP_PAUSED -> chaos.pause(backup);
      case BACKUP_RESTARTED -> world.crash(backup);
      default -> throw new IllegalStateException("not a backup fault: " + trouble);
    }
    world.scheduler().runUntil(world.scheduler().now() + random.nextLong(QUIET_US));
    chaos.heal(world.servers());
    world.scheduler().runUntil(world.scheduler().now() + QUIET_US);
    requireSamePrimary(primary);
    ViolationException.unless(
        primary.replica().term() == term, "term %d became %d", term, primary.replica().term());
  }

  private void cut(Server from, Server to) {
    world.network().cut(from.id().value(), to.id().value(), false);
  }

  private void requireSamePrimary(ServerProcess primary) {
    ViolationException.unless(
        world.primary().equals(Optional.of(primary)),
        "server %s was a working primary, but has lost its role",
        primary.id());
  }

  private void loseThePrimary(Epilogue how, ServerProcess primary) {
    Server server = world.server(primary.id());
    switch (how) {
      case PRIMARY_CUT_OFF -> chaos.cutOff(List.of(server));
      case PRIMARY_KILLED -> world.crash(server);
      default -> throw new IllegalStateException("not a primary fault: " + how);
    }
    long lostAt = world.scheduler().now();
    requireProgress();
    if (how == Epilogue.PRIMARY_CUT_OFF) {
      world.scheduler().runUntil(Math.max(world.scheduler().now(), lostAt + STEP_DOWN_US));
      ViolationException.unless(
          primary.replica().role() != Role.PRIMARY,
          "server %s is cut off and has not stepped down",
          primary.id());
    }
  }

  /// Pauses and resumes several primaries in a row. Their late responses must not raise the
  /// election timeout and prolong the next outage.
  private void pausePrimaries() {
    for (int i = 0; i < SILENCES; i++) {
      long since = world.scheduler().now();
      long committed = world.invariants().committedLength();
      chaos.pause(world.server(world.primary().orElseThrow().id()));
      BooleanSupplier commits = () -> world.invariants().committedLength() > committed;
      requireInTime(
          "a commit after the primary fell silent",
          () -> world.timeBounds().awaitFailover(commits));
      world.scheduler().runUntil(since + random.nextLong(SILENCE_US_MAX));
      chaos.heal(world.servers());
      world.scheduler().runUntil(world.scheduler().now() + random.nextLong(QUIET_US));
    }
  }

  private void handOver(ServerProcess primary) {
    primary.arrive(() -> primary.driver().transferPrimary(Optional.empty()));
    world.scheduler().runUntil(world.scheduler().now() + QUIET_US);
    ViolationException.unless(
        world.servers().size() == 1 || !world.primary().equals(Optional.of(primary)),
        "server %s was asked to hand over and did not",
        primary.id());
  }
}
