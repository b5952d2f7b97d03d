package holdfast.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Two servers rejoin the last survivor. It resends its snapshot offer until a receiver has caught
/// up, so an offer may arrive after the installation.
@Tag("slow")
final class DuplicateOfferTest {
  private static final int SEEDS = 10;
  private static final long TIMEOUT_US = 100 * Scheduler.SECOND;
  private static final long BYTES_PER_SECOND = 10_000_000;

  /// Makes catching up slow enough to overlap with an offer.
  private static final long DELAY_US = 100 * Scheduler.MS;

  private static void await(World world, String what, BooleanSupplier done) {
    assertTrue(world.scheduler().runUntil(done, world.scheduler().now() + TIMEOUT_US), what);
  }

  private static void run(World world, long seconds) {
    world.scheduler().runUntil(world.scheduler().now() + seconds * Scheduler.SECOND);
  }

  @Test
  void eachServerInstallsOneSnapshot() {
    for (int seed = 0; seed < SEEDS; seed++) {
      World world = new World(new SplittableRandom(seed), Plan.faultless(3, 100), new Trace(false));
      world.network().limitBandwidth(BYTES_PER_SECOND, DELAY_US);
      world.servers().forEach(world::start);
      Client client = world.newClient();
      await(world, "a client signs up", client::registered);
      client.stop();
      run(world, 3);
      world.crash(world.servers().get(0));
      run(world, 20);
      world.crash(world.servers().get(1));
      Server last = world.servers().get(2);
      await(
          world, "server 3 continues alone", () -> last.process().orElseThrow().replica().isSolo());
      world.start(world.servers().get(0));
      world.start(world.servers().get(1));
      run(world, 30);
      assertEquals(2, world.invariants().installs(), "seed " + seed);
    }
  }
}
