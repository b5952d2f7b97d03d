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
final class LongOutageTest {
  private static final long TIMEOUT_US = 100 * Scheduler.SECOND;

  /// Longer than the interval at which a server looks for expired entries.
  private static final long AT_WORK_US = 30 * Scheduler.SECOND;

  private static final long OFF_MS = Duration.ofDays(5).toMillis();

  private final World world;

  LongOutageTest() {
    world =
        new World(new SplittableRandom(1), Plan.faultlessWithRealExpiry(3, 0), new Trace(false));
  }

  private static void await(World world, String what, BooleanSupplier done) {
    assertTrue(world.scheduler().runUntil(done, world.scheduler().now() + TIMEOUT_US), what);
  }

  private static void run(World world, long us) {
    world.scheduler().runUntil(world.scheduler().now() + us);
  }

  /// Runs two writing clients, and crashes server 3 shortly before the others. Several days later,
  /// restarts servers 1 and 2 and runs them for a while.
  private static void restartAfterLongOutage(World world) {
    world.servers().forEach(world::start);
    world.newClient();
    world.newClient();
    await(world, "both sign up", () -> world.clients().stream().allMatch(Client::registered));
    run(world, 3 * Scheduler.SECOND);
    world.crash(world.servers().get(2));
    // Too short for server 3 to lose its vote.
    run(world, 500 * Scheduler.MS);
    world.crash(world.servers().get(0));
    world.crash(world.servers().get(1));
    world.leap(OFF_MS);
    world.start(world.servers().get(0));
    world.start(world.servers().get(1));
    run(world, AT_WORK_US);
  }

  private static boolean areEqual(World world) {
    long[] applied = world.servers().stream().mapToLong(s -> s.disk().appliedIndex()).toArray();
    return world.clients().stream().allMatch(Client::isIdle)
        && world.primary().isPresent()
        && Arrays.stream(applied).allMatch(index -> index == applied[0]);
  }

  @Test
  void aServerThatLacksAFewEntriesGetsNoSnapshot() {
    restartAfterLongOutage(world);
    world.start(world.servers().get(2));
    world.clients().forEach(Client::stop);
    await(world, "all are equal", () -> areEqual(world));
    assertEquals(0, world.invariants().installs());
    // Entries that all servers have are then deleted.
    long start = world.servers().getFirst().disk().log().compacted().index();
    run(world, AT_WORK_US);
    assertTrue(world.servers().getFirst().disk().log().compacted().index() > start);
  }

  @Test
  void aServerThatLacksAFewEntriesCanMoveToTheTimelineOfTheLastSurvivor() {
    World survivors =
        new World(new SplittableRandom(1), Plan.faultlessWithRealExpiry(3, 100), new Trace(false));
    restartAfterLongOutage(survivors);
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
