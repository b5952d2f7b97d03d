package holdfast.simulation;

import holdfast.node.members.PrimaryPlacement;
import holdfast.replication.Event;
import holdfast.replication.ReplicaSettings;
import holdfast.replication.log.ServerId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/// Servers in different places, and people who write there for hours. Nothing fails. The primary
/// must go where people wait least, if that is a clear gain, and stay there.
final class PlacementSimulation {
  /// Ten times as long as in a server: hours of heartbeats are many, and nothing fails here.
  private static final long TICK_US = 100 * Agenda.MS;

  private static final long PATIENCE_US = 100 * Agenda.SECOND;
  private static final long LINE_BYTES_PER_SECOND = 100_000_000 / 8;
  private static final long PAUSE_US = 20 * Agenda.SECOND;
  private static final long LOOK_EVERY_US = Agenda.SECOND;
  private static final long GAIN_US = PrimaryPlacement.GAIN_NANOS_MIN / 1_000;
  private static final long STAY_US = PrimaryPlacement.STAY_NANOS_MIN / 1_000;

  /// Time to elect, to measure, and to transfer the role.
  private static final long SLACK_US = 180 * Agenda.SECOND;

  private static final long[] ROUND_TRIPS_MS = {0, 8, 30, 90, 90, 160, 250};
  private static final int SERVERS = 3;
  private static final int PEOPLE_MAX = 4;

  /// The least gain, in ms and percent, and how much more or less is beyond doubt.
  private static final double GAIN_MS = 10;

  private static final double GAIN_PART = 0.2;
  private static final double DOUBT = 1.3;

  private final World world;
  private final long[][] roundTripMs;
  private final int[] people;
  private int clients = 1_000;

  /// The servers that were primary, in order.
  private final List<ServerId> primaries = new ArrayList<>();

  /// @param roundTripMs between each two places
  /// @param people how many write at each place
  PlacementSimulation(long seed, Trace trace, long[][] roundTripMs, int... people) {
    this.roundTripMs = roundTripMs;
    this.people = people;
    Plan plan =
        new Plan(
            people.length,
            people.length,
            1,
            1,
            301 * Agenda.MS + 1,
            10 * Agenda.SECOND,
            10 * Agenda.SECOND,
            0,
            TICK_US,
            0,
            0,
            true,
            1L << 30,
            Agenda.MS,
            0,
            Network.Quality.PERFECT,
            ReplicaSettings.defaults(),
            false,
            false);
    world = new World(new SplittableRandom(seed), plan, trace);
    for (int from = 0; from < people.length; from++) {
      for (int to = 0; to < people.length; to++) {
        long delayUs = roundTripMs[from][to] * Agenda.MS / 2;
        world.network().layLine(from + 1, to + 1, LINE_BYTES_PER_SECOND, delayUs);
      }
    }
  }

  /// One run with places and people drawn from `seed`.
  static Simulation.Report run(long seed, Trace trace) {
    RandomGenerator random = new SplittableRandom(seed);
    long[][] trips = new long[SERVERS][SERVERS];
    int[] people = new int[SERVERS];
    for (int one = 0; one < SERVERS; one++) {
      people[one] = random.nextInt(PEOPLE_MAX + 1);
      for (int other = 0; other < one; other++) {
        trips[one][other] = ROUND_TRIPS_MS[random.nextInt(ROUND_TRIPS_MS.length)];
        trips[other][one] = trips[one][other];
      }
    }
    people[random.nextInt(SERVERS)]++;
    PlacementSimulation simulation = new PlacementSimulation(seed, trace, trips, people);
    simulation.start();
    simulation.demandBestPlace();
    return simulation.report();
  }

  World world() {
    return world;
  }

  List<ServerId> primaries() {
    return primaries;
  }

  /// Starts the servers and has people write.
  void start() {
    world.servers().forEach(world::start);
    Client first = world.newClient();
    Violation.unless(
        world.agenda().runUntil(first::registered, PATIENCE_US), "somebody signs up in time");
    first.stop();
    for (int place = 0; place < people.length; place++) {
      for (int i = 0; i < people[place]; i++) {
        write(place);
      }
    }
    look();
  }

  /// One more person writes at a place.
  LongTexts write(int place) {
    ServerProcess process = world.servers().get(place).process().orElseThrow();
    LongTexts person = new LongTexts(world, process, ++clients, 10, PAUSE_US);
    person.begin(1);
    return person;
  }

  /// An operator transfers the role.
  void transfer(ServerId to) {
    ServerProcess primary = world.primary().orElseThrow();
    primary.arrive(() -> primary.office().add(new Event.TakeOverRequested(Optional.of(to))));
  }

  /// Goes on for so long, and records who is primary.
  void run(long us) {
    long end = world.agenda().now() + us;
    while (world.agenda().now() < end) {
      world.agenda().runUntil(world.agenda().now() + LOOK_EVERY_US);
      look();
    }
  }

  private void look() {
    ServerId primary = world.primary().map(ServerProcess::id).orElse(new ServerId(1));
    if (primaries.isEmpty() || !primaries.getLast().equals(primary)) {
      primaries.add(primary);
    }
  }

  /// After ten minutes the primary is where it should be, and it stays there for longer than it
  /// must.
  private void demandBestPlace() {
    int first = primaries.getFirst().value() - 1;
    run(GAIN_US - SLACK_US);
    Violation.unless(primaries.size() == 1, "the role went early: %s", primaries);
    run(2 * SLACK_US);
    double before = writeMs(first);
    double best = before;
    for (int place = 0; place < people.length; place++) {
      best = Math.min(best, writeMs(place));
    }
    Violation.unless(
        primaries.size() == 2 || !isGain(before, best, DOUBT),
        "the role stayed at %s though people wait %f ms there, and %f at best",
        primaries,
        before,
        best);
    run(STAY_US + SLACK_US);
    Violation.unless(
        primaries.size() == 1 || isGain(before, best, 1 / DOUBT),
        "the role went from %s though people wait %f ms there, and %f at best",
        primaries,
        before,
        best);
    Violation.unless(primaries.size() <= 2, "the role wanders: %s", primaries);
  }

  private static boolean isGain(double beforeMs, double afterMs, double factor) {
    return beforeMs - afterMs >= GAIN_MS * factor
        && beforeMs - afterMs >= GAIN_PART * factor * beforeMs;
  }

  /// How long people wait on average with the primary at `place`.
  double writeMs(int place) {
    long[] trips = roundTripMs[place].clone();
    double toPrimary = 0;
    for (int other = 0; other < trips.length; other++) {
      toPrimary += (double) trips[other] * people[other] / Arrays.stream(people).sum();
    }
    Arrays.sort(trips);
    return toPrimary + trips[trips.length / 2];
  }

  private Simulation.Report report() {
    world.end();
    return new Simulation.Report(
        people.length,
        world.agenda().happened(),
        world.laws().committedLength(),
        world.laws().acknowledged(),
        0,
        0,
        0,
        0,
        0,
        0,
        world.agenda().now());
  }
}
