package holdfast.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.util.Cases;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests geographically distant servers. Only a crash may cause an election, even with 1% packet
/// loss. Without packet loss, a crash may cost at most two terms.
@Tag("slow")
final class DistantServersTest {
  private static final long TIMEOUT_US = 60 * Scheduler.SECOND;
  private static final int LOSS_PERMILLE = 10;
  private static final int CRASHES = Cases.of(10);
  private static final int[] SERVERS = {3, 5};

  /// The time until the round-trip samples from elections have been replaced.
  private static final long SETTLE_US = 10 * Scheduler.SECOND;

  private static final long QUIET_US = Cases.of(300) * Scheduler.SECOND;

  private static final long BYTES_PER_SECOND = 10_000_000;

  private static final int WRITERS = 4;
  private static final int SILENCES = Cases.of(10);
  private static final long SILENCE_US = 6 * Scheduler.SECOND;
  private static final long SILENCE_COST_US_MAX = 1_500 * Scheduler.MS;
  private static final long CALM_US = Scheduler.SECOND;

  private static World world(int servers, long distanceMs, int lossPermille) {
    Network.Quality quality = new Network.Quality(lossPermille, 0, 2 * Scheduler.MS, true);
    Plan plan =
        Plan.builder(servers)
            .syncUsMax(5 * Scheduler.MS)
            .distanceUs(distanceMs * Scheduler.MS)
            .quality(quality)
            .build();
    World world = new World(new SplittableRandom(distanceMs), plan, new Trace(false));
    for (Server one : world.servers()) {
      for (Server other : world.servers()) {
        world.network().setQuality(one.id().value(), other.id().value(), quality);
      }
    }
    return world;
  }

  private static void await(World world, String what, BooleanSupplier done) {
    assertTrue(world.scheduler().runUntil(done, world.scheduler().now() + TIMEOUT_US), what);
  }

  /// Returns the primary, if it has committed an entry of its term.
  private static Optional<ServerProcess> serving(World world) {
    return world.primary().filter(primary -> primary.replica().committedInOwnTerm());
  }

  /// Waits until all servers follow one primary, and returns it.
  private static ServerProcess settled(World world) {
    await(
        world,
        "all follow one primary",
        () ->
            serving(world).isPresent()
                && world.servers().stream()
                    .allMatch(server ->
                        server
                            .process()
                            .flatMap(process -> process.replica().primary())
                            .equals(serving(world).map(ServerProcess::id))));
    return serving(world).orElseThrow();
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 80, 150, 250, 400})
  void noPrimaryLosesItsRoleWithoutAFault(long distanceMs) {
    for (int servers : SERVERS) {
      World world = world(servers, distanceMs, LOSS_PERMILLE);
      world.servers().forEach(world::start);
      settled(world);
      world.scheduler().runUntil(world.scheduler().now() + SETTLE_US);
      long term = settled(world).replica().term();
      world.scheduler().runUntil(world.scheduler().now() + QUIET_US);
      assertEquals(term, settled(world).replica().term(), servers + " servers");
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 80, 150, 250, 400})
  void aCrashCostsAtMostTwoTerms(long distanceMs) {
    for (int servers : SERVERS) {
      World world = world(servers, distanceMs, 0);
      world.servers().forEach(world::start);
      for (int death = 0; death < CRASHES; death++) {
        settled(world);
        world.scheduler().runUntil(world.scheduler().now() + SETTLE_US);
        ServerProcess primary = settled(world);
        Server dead = world.server(primary.id());
        world.crash(dead);
        await(world, "there is another primary", () -> serving(world).isPresent());
        long terms = serving(world).orElseThrow().replica().term() - primary.replica().term();
        assertTrue(terms <= 2, "%d terms, %d servers".formatted(terms, servers));
        world.start(dead);
      }
    }
  }

  /// Simulates a route change: every round trip suddenly takes `longerMs` longer.
  @ParameterizedTest
  @ValueSource(longs = {300, 800})
  void aLatencyIncreaseCostsAtMostTwoTerms(long longerMs) {
    for (int servers : SERVERS) {
      World world = world(servers, 1, 0);
      world.servers().forEach(world::start);
      settled(world);
      world.scheduler().runUntil(world.scheduler().now() + SETTLE_US);
      long term = settled(world).replica().term();
      world.network().limitBandwidth(BYTES_PER_SECOND, longerMs * Scheduler.MS / 2);
      world.scheduler().runUntil(world.scheduler().now() + QUIET_US);
      long terms = settled(world).replica().term() - term;
      assertTrue(terms <= 2, "%d terms, %d servers".formatted(terms, servers));
    }
  }

  /// Clients write continuously. The late responses of a paused server must not raise the election
  /// timeout and prolong the next outage.
  @ParameterizedTest
  @ValueSource(ints = {3, 5})
  void eachPauseOfAPrimaryCostsAtMostOneAndAHalfSeconds(int servers) {
    World world = world(servers, 1, 0);
    world.servers().forEach(world::start);
    settled(world);
    for (int i = 0; i < WRITERS; i++) {
      world.newClient();
    }
    for (int silence = 0; silence < SILENCES; silence++) {
      world.scheduler().runUntil(world.scheduler().now() + CALM_US);
      ServerProcess primary = world.primary().orElseThrow();
      long committed = world.invariants().committedLength();
      long since = world.scheduler().now();
      primary.pause();
      await(world, "a commit", () -> world.invariants().committedLength() > committed);
      long costUs = world.scheduler().now() - since;
      assertTrue(costUs <= SILENCE_COST_US_MAX, "silence %d: %d us".formatted(silence, costUs));
      world.scheduler().runUntil(since + SILENCE_US);
      primary.resume();
    }
  }
}
