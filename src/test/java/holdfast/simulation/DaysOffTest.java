package holdfast.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;

/// All servers are down for longer than the age at which log entries are deleted, and one of them
/// lacks the last entries. It must still get them from the log.
final class DaysOffTest {
  private static final long PATIENCE_US = 100 * Agenda.SECOND;

  /// Longer than the interval at which a server looks for expired entries.
  private static final long AT_WORK_US = 30 * Agenda.SECOND;

  private static final long OFF_MS = Duration.ofDays(5).toMillis();

  private final World world;

  DaysOffTest() {
    world = new World(new SplittableRandom(1), Plan.calm(3, 0), new Trace(false));
  }

  private static void await(World world, String what, BooleanSupplier done) {
    assertTrue(world.agenda().runUntil(done, world.agenda().now() + PATIENCE_US), what);
  }

  private static void run(World world, long us) {
    world.agenda().runUntil(world.agenda().now() + us);
  }

  /// Runs two writing clients, and crashes server 3 shortly before the others. Several days later,
  /// restarts servers 1 and 2 and runs them for a while.
  private static void goOnAfterDaysOff(World world) {
    world.servers().forEach(world::start);
    world.newClient();
    world.newClient();
    await(world, "both sign up", () -> world.clients().stream().allMatch(Client::registered));
    run(world, 3 * Agenda.SECOND);
    world.crash(world.servers().get(2));
    // Too short for server 3 to lose its vote.
    run(world, 500 * Agenda.MS);
    world.crash(world.servers().get(0));
    world.crash(world.servers().get(1));
    world.leap(OFF_MS);
    world.start(world.servers().get(0));
    world.start(world.servers().get(1));
    run(world, AT_WORK_US);
  }

  private static boolean areEqual(World world) {
    long[] applied = world.servers().stream().mapToLong(s -> s.disk().appliedIndex()).toArray();
    return world.clients().stream().allMatch(Client::satisfied)
        && world.primary().isPresent()
        && Arrays.stream(applied).allMatch(index -> index == applied[0]);
  }

  @Test
  void aServerThatLacksAFewEntriesGetsNoSnapshot() {
    goOnAfterDaysOff(world);
    world.start(world.servers().get(2));
    world.clients().forEach(Client::stop);
    await(world, "all are equal", () -> areEqual(world));
    assertEquals(0, world.laws().installs());
    // Entries that all servers have are then deleted.
    long start = world.servers().getFirst().disk().log().compacted().index();
    run(world, AT_WORK_US);
    assertTrue(world.servers().getFirst().disk().log().compacted().index() > start);
  }

  @Test
  void aServerThatLacksAFewEntriesCanMoveToTheTimelineOfTheLastSurvivor() {
    World survivors = new World(new SplittableRandom(1), Plan.calm(3, 100), new Trace(false));
    goOnAfterDaysOff(survivors);
    survivors.crash(survivors.servers().getFirst());
    Server last = survivors.servers().get(1);
    await(
        survivors,
        "server 2 continues alone",
        () -> last.process().map(p -> p.replica().isSolo()).orElse(false));
    survivors.start(survivors.servers().getFirst());
    survivors.start(survivors.servers().get(2));
    survivors.clients().forEach(Client::stop);
    await(survivors, "all are equal", () -> areEqual(survivors));
  }
}
