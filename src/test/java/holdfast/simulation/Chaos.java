package holdfast.simulation;

import holdfast.replication.log.ServerId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;

/// Injects faults with the frequency and duration that the plan specifies, and repairs them
/// afterwards.
final class Chaos {
  private enum Fault {
    CRASH,
    CRASH_PRIMARY,
    POWER_CUT,
    PAUSE,
    PAUSE_PRIMARY,
    ISOLATE,
    ISOLATE_PRIMARY,
    SPLIT,
    ONE_WAY,
    BAD_LINKS,
    SLOW_DISK,
    SLOW_CLOCK,
    TAKE_OVER,
    TAKE_OVER_AND_CUT,
    FALSE_EVIDENCE,
    BELIEVED_DEAD,
    MEMBER_ADDED,
    MEMBER_REMOVED,
    MEMBER_REPLACED,
    MEMBER_MOVED,
    DISK_LOST,
    DAYS_OFF
  }

  private static final EnumSet<Fault> OF_MEMBERS =
      EnumSet.range(Fault.MEMBER_ADDED, Fault.DISK_LOST);

  private static final List<Fault> ON_ELECTION =
      List.of(Fault.CRASH, Fault.CRASH, Fault.PAUSE, Fault.ISOLATE);
  private static final long SOON_US_MAX = 40 * Scheduler.MS;
  private static final long SLOW_US_MAX = 900 * Scheduler.MS;
  private static final long LASTS_US_MAX = 4 * Scheduler.SECOND;

  /// Longer than the age at which log entries are deleted.
  private static final long OFF_MS_MAX = Duration.ofDays(10).toMillis();

  private final World world;
  private final Operator operator;
  private final RandomGenerator random;
  private final List<Fault> faults = new ArrayList<>();
  private final List<ServerProcess> paused = new ArrayList<>();
  private final int newPrimaryPercent;
  private final long lastsUsMax;
  private boolean over;

  /// Incremented by each healing, which cancels all scheduled repairs.
  private int healings;

  Chaos(World world, Operator operator, RandomGenerator random) {
    this.world = world;
    this.operator = operator;
    this.random = random;
    // Long enough for one voter to be demoted and for the next one to be considered silent.
    this.lastsUsMax = LASTS_US_MAX * (world.plan().survivor() ? 4 : 1);
    this.newPrimaryPercent = random.nextInt(3) == 0 ? random.nextInt(80) : 0;
    for (Fault fault : Fault.values()) {
      // Without survivor mode, `ClockFaults` may skew some clocks. After a long outage, the servers
      // could not tell which clocks are wrong.
      boolean possible =
          fault == Fault.DAYS_OFF
              ? world.plan().survivor()
              : !OF_MEMBERS.contains(fault) || world.plan().membersChange();
      if (random.nextInt(3) > 0 && possible) {
        faults.add(fault);
      }
    }
  }

  void begin() {
    world.onElected(this::onElected);
    world.onVote(this::onVote);
    world.stallSnapshots(world.plan().stallsSnapshots());
    for (Server one : world.servers()) {
      for (Server other : world.servers()) {
        world.network().setQuality(one.id().value(), other.id().value(), world.plan().quality());
      }
    }
    next();
  }

  private void later(long delay, Runnable repair) {
    int before = healings;
    world
        .scheduler()
        .after(
            delay,
            () -> {
              if (healings == before) {
                repair.run();
              }
            });
  }

  private void next() {
    long wait = (long) (-Math.log(1 - random.nextDouble()) * world.plan().faultEveryUs());
    world
        .scheduler()
        .after(
            wait,
            () -> {
              if (!over && !faults.isEmpty()) {
                inject(faults.get(random.nextInt(faults.size())));
                next();
              }
            });
  }

  private void inject(Fault fault) {
    Server any = anyServer();
    Server primary = world.primary().map(p -> world.server(p.id())).orElse(any);
    long durationUs = (long) (lastsUsMax * random.nextDouble() * random.nextDouble());
    world.trace().line(world.scheduler().now(), "fault %s", fault);
    switch (fault) {
      case CRASH -> crash(any, durationUs);
      case CRASH_PRIMARY -> crash(primary, durationUs);
      case POWER_CUT -> {
        if (world.plan().outage()) {
          world.servers().forEach(server -> crash(server, random.nextLong(1 + durationUs)));
        }
      }
      case DAYS_OFF -> {
        world.servers().forEach(server -> crash(server, random.nextLong(1 + durationUs)));
        long ms = random.nextLong(OFF_MS_MAX);
        world.trace().line(world.scheduler().now(), "all servers are off for %d ms", ms);
        world.leap(ms);
      }
      case PAUSE -> pause(any, durationUs);
      case PAUSE_PRIMARY -> pause(primary, durationUs);
      case ISOLATE -> split(List.of(any), durationUs);
      case ISOLATE_PRIMARY -> split(List.of(primary), durationUs);
      case SPLIT ->
          split(world.servers().stream().filter(_ -> random.nextBoolean()).toList(), durationUs);
      case ONE_WAY -> cut(any, anyServer(), random.nextBoolean(), durationUs);
      case BAD_LINKS -> badLinks(any, durationUs);
      case SLOW_DISK -> {
        any.setSlowUs(random.nextLong(SLOW_US_MAX));
        later(durationUs, () -> any.setSlowUs(0));
      }
      case SLOW_CLOCK -> {
        primary.setClockStretch(1 + 5 * random.nextDouble());
        later(2 * durationUs, () -> primary.setClockStretch(1));
      }
      case TAKE_OVER -> takeOver(primary);
      case TAKE_OVER_AND_CUT -> {
        takeOver(primary);
        later(random.nextLong(SOON_US_MAX), () -> split(List.of(primary), durationUs));
      }
      case FALSE_EVIDENCE -> {
        Server observer = anyServer();
        if (observer != primary) {
          world.believesDead(observer, primary);
        }
      }
      case MEMBER_ADDED -> operator.addServer();
      case MEMBER_REMOVED -> operator.remove(any);
      case MEMBER_REPLACED -> operator.replace(any);
      case MEMBER_MOVED -> operator.move(any);
      case DISK_LOST -> {
        operator.loseDisk(any);
        later(durationUs, () -> restart(any));
      }
      case BELIEVED_DEAD -> {
        split(List.of(primary), durationUs);
        for (Server other : world.servers()) {
          if (other != primary) {
            world.believesDead(other, primary);
          }
        }
      }
    }
  }

  private void takeOver(Server primary) {
    Optional<ServerId> target =
        random.nextBoolean() ? Optional.empty() : Optional.of(anyServer().id());
    primary.process().ifPresent(p -> p.arrive(() -> p.driver().transferPrimary(target)));
  }

  /// Injects a fault right after an election, when a primary is most likely to leave work half
  /// done.
  private void onElected(ServerProcess process) {
    if (over || random.nextInt(100) >= newPrimaryPercent) {
      return;
    }
    Server server = world.server(process.id());
    Fault fault = ON_ELECTION.get(random.nextInt(ON_ELECTION.size()));
    long durationUs = random.nextLong(LASTS_US_MAX / 2);
    later(
        random.nextLong(SOON_US_MAX),
        () -> {
          world.trace().line(world.scheduler().now(), "new primary: fault %s", fault);
          switch (fault) {
            case CRASH -> crash(server, durationUs);
            case PAUSE -> pause(server, durationUs);
            default -> split(List.of(server), durationUs);
          }
        });
  }

  /// Crashes a voter right after its vote, which it must not forget.
  private void onVote(ServerId voter) {
    if (!over && random.nextInt(100) < newPrimaryPercent / 2) {
      Server server = world.server(voter);
      long durationUs = random.nextLong(SOON_US_MAX);
      later(random.nextLong(SOON_US_MAX / 4), () -> crash(server, durationUs));
    }
  }

  private Server anyServer() {
    return world.servers().get(random.nextInt(world.servers().size()));
  }

  private void crash(Server server, long durationUs) {
    if (server.process().isPresent() && mayStopAnother()) {
      world.crash(server);
      if (world.plan().losesDatabases() && durationUs % 3 == 0 && isReplaceable(server.disk())) {
        world.trace().line(world.scheduler().now(), "%s loses its database", server.id());
        server.disk().loseDatabase();
      }
      if (world.plan().corruptsLogs()
          && othersCanElect(server)
          && server.disk().corruptLastRecord()) {
        world.trace().line(world.scheduler().now(), "%s has a corrupt last record", server.id());
      }
      later(durationUs, () -> restart(server));
    }
  }

  /// Returns whether the other servers can elect a primary without an operator, if the last record
  /// of `server` is corrupt. They must have lost nothing, and one of them must have an entry,
  /// because an empty server starts no election once a cluster exists.
  private boolean othersCanElect(Server server) {
    return world.servers().stream().noneMatch(one -> one.disk().mayHaveLostEntries())
        && world.servers().stream().anyMatch(one -> one != server && one.disk().hasSyncedEntry());
  }

  /// Returns whether another server has a database that is recent enough to be completed from any
  /// log.
  private boolean isReplaceable(Disk disk) {
    List<Disk> all = world.servers().stream().map(Server::disk).toList();
    long start = all.stream().mapToLong(one -> one.log().compacted().index()).max().orElseThrow();
    return all.stream()
        .anyMatch(
            other -> !other.equals(disk) && other.hasState() && other.savedCommitIndex() >= start);
  }

  private void restart(Server server) {
    if (server.process().isEmpty()) {
      world.start(server);
    }
  }

  /// Returns whether a majority would still be running if one more server stopped, or the plan
  /// allows outages.
  private boolean mayStopAnother() {
    int running =
        (int) world.servers().stream().filter(s -> s.process().isPresent()).count() - paused.size();
    return world.plan().outage() || 2 * (running - 1) > world.servers().size();
  }

  private void pause(Server server, long durationUs) {
    Optional<ServerProcess> process = server.process();
    if (process.isPresent() && !paused.contains(process.get()) && mayStopAnother()) {
      paused.add(process.get());
      process.get().pause();
      later(durationUs, () -> resume(process.get()));
    }
  }

  private void resume(ServerProcess process) {
    if (paused.remove(process)) {
      world.trace().line(world.scheduler().now(), "%s resumes", process.id());
      process.resume();
    }
  }

  private void split(List<Server> side, long durationUs) {
    boolean parks = random.nextInt(3) == 0;
    for (Server one : side) {
      for (Server other : world.servers()) {
        if (!side.contains(other)) {
          cut(one, other, parks, durationUs);
          cut(other, one, parks, durationUs);
        }
      }
    }
  }

  private void cut(Server from, Server to, boolean parks, long durationUs) {
    if (from == to) {
      return;
    }
    world.trace().line(world.scheduler().now(), "%s->%s is cut", from.id(), to.id());
    world.network().cut(from.id().value(), to.id().value(), parks);
    later(durationUs, () -> restoreLink(from, to));
  }

  private void restoreLink(Server from, Server to) {
    if (!world.network().reaches(from.id().value(), to.id().value())) {
      world.trace().line(world.scheduler().now(), "%s->%s is restored", from.id(), to.id());
      world.network().heal(from.id().value(), to.id().value());
      world.link(from, to);
      world.link(to, from);
    }
  }

  private void badLinks(Server server, long durationUs) {
    Network.Quality bad = Network.Quality.drawn(random);
    for (Server other : world.servers()) {
      int a = server.id().value();
      int b = other.id().value();
      world.network().setQuality(a, b, bad);
      world.network().setQuality(b, a, bad);
      later(
          durationUs,
          () -> {
            world.network().setQuality(a, b, world.plan().quality());
            world.network().setQuality(b, a, world.plan().quality());
          });
    }
  }

  /// Pauses a server until it is healed.
  void pause(Server server) {
    ServerProcess process = server.process().orElseThrow();
    paused.add(process);
    process.pause();
  }

  /// Stops injecting faults. Existing faults persist until they are repaired.
  void stop() {
    over = true;
  }

  /// Repairs links, disks and clocks. Servers that are down, paused or waiting for a snapshot stay
  /// that way.
  void calm() {
    healings++;
    for (Server one : world.servers()) {
      one.setSlowUs(0);
      one.setClockStretch(1);
      for (Server other : world.servers()) {
        restoreLink(one, other);
        world.network().setQuality(one.id().value(), other.id().value(), Network.Quality.PERFECT);
      }
    }
  }

  /// Returns whether a server is running and not paused.
  boolean isUp(Server server) {
    return server.process().filter(process -> !paused.contains(process)).isPresent();
  }

  /// Repairs all faults among the servers in `some`, so that they run and have perfect links to
  /// each other.
  void heal(List<Server> some) {
    healings++;
    world.stallSnapshots(false);
    for (Server server : some) {
      server.process().ifPresent(this::resume);
      server.setSlowUs(0);
      server.setClockStretch(1);
      restart(server);
    }
    for (Server one : some) {
      for (Server other : some) {
        restoreLink(one, other);
        world.network().setQuality(one.id().value(), other.id().value(), Network.Quality.PERFECT);
      }
    }
  }

  /// Partitions `side` from all other servers until it is healed.
  void cutOff(List<Server> side) {
    for (Server one : side) {
      for (Server other : world.servers()) {
        if (!side.contains(other)) {
          world.network().cut(one.id().value(), other.id().value(), false);
          world.network().cut(other.id().value(), one.id().value(), false);
        }
      }
    }
  }
}
