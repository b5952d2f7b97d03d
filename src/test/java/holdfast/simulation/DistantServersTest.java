package holdfast.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.replication.ReplicaSettings;
import holdfast.util.Cases;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Servers in cities far from each other: nothing but a death costs an election, also if links lose
/// one packet in a hundred, and a death costs no more than two terms, if none is lost meanwhile.
@Tag("slow")
final class DistantServersTest {
  private static final long PATIENCE_US = 60 * Agenda.SECOND;
  private static final int LOSS_PERMILLE = 10;
  private static final int DEATHS = Cases.of(10);
  private static final int[] SERVERS = {3, 5};

  /// Until what was measured in elections is forgotten.
  private static final long SETTLE_US = 10 * Agenda.SECOND;

  private static final long QUIET_US = Cases.of(300) * Agenda.SECOND;

  private static final long BYTES_PER_SECOND = 10_000_000;

  private static final int WRITERS = 4;
  private static final int SILENCES = Cases.of(10);
  private static final long SILENCE_US = 6 * Agenda.SECOND;
  private static final long SILENCE_COST_US_MAX = 1_500 * Agenda.MS;
  private static final long CALM_US = Agenda.SECOND;

  private static World world(int servers, long distanceMs, int lossPermille) {
    Network.Quality quality = new Network.Quality(lossPermille, 0, 2 * Agenda.MS, true);
    Plan plan =
        new Plan(
            servers,
            servers,
            1,
            1,
            300 * Agenda.MS,
            10 * Agenda.SECOND,
            10 * Agenda.SECOND,
            0,
            10 * Agenda.MS,
            0,
            0,
            true,
            1L << 30,
            5 * Agenda.MS,
            distanceMs * Agenda.MS,
            quality,
            ReplicaSettings.defaults(),
            false,
            false);
    World world = new World(new SplittableRandom(distanceMs), plan, new Trace(false));
    for (Server one : world.servers()) {
      for (Server other : world.servers()) {
        world.network().setQuality(one.id().value(), other.id().value(), quality);
      }
    }
    return world;
  }

  private static void await(World world, String what, BooleanSupplier done) {
    assertTrue(world.agenda().runUntil(done, world.agenda().now() + PATIENCE_US), what);
  }

  /// The primary, once it can commit.
  private static Optional<ServerProcess> serving(World world) {
    return world.primary().filter(primary -> primary.replica().committedInOwnTerm());
  }

  /// The primary, once all servers follow it.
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
      world.agenda().runUntil(world.agenda().now() + SETTLE_US);
      long term = settled(world).replica().term();
      world.agenda().runUntil(world.agenda().now() + QUIET_US);
      assertEquals(term, settled(world).replica().term(), servers + " servers");
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 80, 150, 250, 400})
  void aDeathCostsAtMostTwoTerms(long distanceMs) {
    for (int servers : SERVERS) {
      World world = world(servers, distanceMs, 0);
      world.servers().forEach(world::start);
      for (int death = 0; death < DEATHS; death++) {
        settled(world);
        world.agenda().runUntil(world.agenda().now() + SETTLE_US);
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

  /// As when another cable is cut: each round trip takes so much longer from one moment on.
  @ParameterizedTest
  @ValueSource(longs = {300, 800})
  void aWayThatBecomesLongerCostsAtMostTwoTerms(long longerMs) {
    for (int servers : SERVERS) {
      World world = world(servers, 1, 0);
      world.servers().forEach(world::start);
      settled(world);
      world.agenda().runUntil(world.agenda().now() + SETTLE_US);
      long term = settled(world).replica().term();
      world.network().layLines(BYTES_PER_SECOND, longerMs * Agenda.MS / 2);
      world.agenda().runUntil(world.agenda().now() + QUIET_US);
      long terms = settled(world).replica().term() - term;
      assertTrue(terms <= 2, "%d terms, %d servers".formatted(terms, servers));
    }
  }

  /// People write all the time. What the late answers of paused servers teach must not make the
  /// next silence longer.
  @ParameterizedTest
  @ValueSource(ints = {3, 5})
  void eachSilenceOfAPrimaryCostsAtMostOneAndAHalfSeconds(int servers) {
    World world = world(servers, 1, 0);
    world.servers().forEach(world::start);
    settled(world);
    for (int i = 0; i < WRITERS; i++) {
      world.newClient();
    }
    for (int silence = 0; silence < SILENCES; silence++) {
      world.agenda().runUntil(world.agenda().now() + CALM_US);
      ServerProcess primary = world.primary().orElseThrow();
      long committed = world.laws().committedLength();
      long since = world.agenda().now();
      primary.pause();
      await(world, "a commit", () -> world.laws().committedLength() > committed);
      long costUs = world.agenda().now() - since;
      assertTrue(costUs <= SILENCE_COST_US_MAX, "silence %d: %d us".formatted(silence, costUs));
      world.agenda().runUntil(since + SILENCE_US);
      primary.resume();
    }
  }
}
