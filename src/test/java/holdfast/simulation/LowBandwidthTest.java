package holdfast.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Tests three distant servers, each behind its own uplink with limited bandwidth.
@Tag("slow")
final class LowBandwidthTest {
  private static final long TICK_US = 10 * Scheduler.MS;
  private static final long TIMEOUT_US = 100 * Scheduler.SECOND;
  private static final long MEGABIT = 1_000_000 / 8;
  private static final long ALL_BYTES = 1L << 30;
  private static final int IN_FLIGHT = 64;
  private static final int CHARACTERS = 4_000;

  private static World world(
      long bytesPerSecond, long roundTripUs, long logKeepBytes, Trace trace) {
    Plan plan =
        Plan.builder(3)
            .thinkUs(301 * Scheduler.MS + 1)
            .tickUs(TICK_US)
            .logKeepBytes(logKeepBytes)
            .build();
    World world = new World(new SplittableRandom(1), plan, trace);
    world.network().limitBandwidth(bytesPerSecond, roundTripUs / 2);
    return world;
  }

  private static void await(World world, String what, BooleanSupplier done) {
    assertTrue(world.scheduler().runUntil(done, world.scheduler().now() + TIMEOUT_US), what);
  }

  /// Sends long messages for 16 s, with 64 in flight. Asserts that the primary does not change, and
  /// that more than `minStored` messages are stored, which is most of what the uplink can carry to
  /// two backups.
  private static void assertNoElection(
      long bytesPerSecond, long roundTripUs, boolean throughPrimary, int minStored) {
    World world = world(bytesPerSecond, roundTripUs, ALL_BYTES, new Trace(false));
    world.servers().forEach(world::start);
    Client client = world.newClient();
    await(world, "a user signs up", client::registered);
    client.stop();
    world.scheduler().runUntil(world.scheduler().now() + 2 * Scheduler.SECOND);
    ServerProcess primary = world.primary().orElseThrow();
    long term = primary.replica().term();
    ServerProcess through =
        world.servers().stream()
            .flatMap(server -> server.process().stream())
            .filter(process -> (process == primary) == throughPrimary)
            .findFirst()
            .orElseThrow();
    BulkWriter texts = new BulkWriter(world, through, CHARACTERS);
    texts.begin(IN_FLIGHT);
    world.scheduler().runUntil(world.scheduler().now() + 16 * Scheduler.SECOND);
    world
        .servers()
        .forEach(server -> assertEquals(term, server.process().orElseThrow().replica().term()));
    assertEquals(0, texts.rejected());
    assertTrue(texts.acknowledged() > minStored, texts.acknowledged() + " texts are stored");
  }

  @Test
  void longMessagesOnASlowLinkCauseNoElection() {
    assertNoElection(10 * MEGABIT, 80 * Scheduler.MS, true, 2_200);
    assertNoElection(2 * MEGABIT, 80 * Scheduler.MS, true, 440);
  }

  @Test
  void longMessagesForwardedByABackupCauseNoElection() {
    assertNoElection(10 * MEGABIT, 80 * Scheduler.MS, false, 1_900);
    assertNoElection(2 * MEGABIT, 160 * Scheduler.MS, false, 350);
  }

  /// After packet loss, TCP sends more slowly for a while, and heartbeats queue behind a send
  /// window that was sized for the old bandwidth.
  @Test
  void bandwidthThatDropsUnderLoadCausesNoElection() {
    long roundTripUs = 160 * Scheduler.MS;
    World world = world(10 * MEGABIT, roundTripUs, ALL_BYTES, new Trace(false));
    world.servers().forEach(world::start);
    Client client = world.newClient();
    await(world, "a user signs up", client::registered);
    client.stop();
    world.scheduler().runUntil(world.scheduler().now() + 2 * Scheduler.SECOND);
    ServerProcess primary = world.primary().orElseThrow();
    long term = primary.replica().term();
    BulkWriter texts = new BulkWriter(world, primary, CHARACTERS);
    texts.begin(IN_FLIGHT);
    world.scheduler().runUntil(world.scheduler().now() + 3 * Scheduler.SECOND);
    world.network().limitBandwidth(2 * MEGABIT, roundTripUs / 2);
    world.scheduler().runUntil(world.scheduler().now() + 5 * Scheduler.SECOND);
    assertEquals(term, world.primary().orElseThrow().replica().term());
    assertEquals(0, texts.rejected());
  }

  /// The server lacks 6 MB, which takes 5 s to transfer.
  @Test
  void aServerThatCatchesUpFromTheLogCountsAsAliveAndStatusShowsItsProgress() {
    World world = world(10 * MEGABIT, 80 * Scheduler.MS, ALL_BYTES, new Trace(false));
    world.servers().forEach(world::start);
    Client client = world.newClient();
    await(world, "a user signs up", client::registered);
    client.stop();
    Server third = world.servers().get(2);
    world.crash(third);
    await(world, "there is a primary", () -> world.primary().isPresent());
    ServerProcess primary = world.primary().orElseThrow();
    BulkWriter texts = new BulkWriter(world, primary, CHARACTERS);
    texts.begin(IN_FLIGHT);
    await(world, "enough messages are stored", () -> texts.acknowledged() > 2_000);
    texts.stop();
    world.scheduler().runUntil(world.scheduler().now() + Scheduler.SECOND);
    world.start(third);
    world.scheduler().runUntil(world.scheduler().now() + Scheduler.SECOND);
    long last = primary.replica().last().index();
    Set<String> warnings = new TreeSet<>();
    while (primary.replica().matchIndex(third.id()) < last) {
      assertTrue(primary.replica().isUp(third.id()));
      primary.view().warnings().forEach(warning -> warnings.add(warning.text()));
      world.scheduler().runUntil(world.scheduler().now() + 100 * Scheduler.MS);
    }
    assertTrue(warnings.size() > 5, warnings::toString);
    String pattern =
        "server 3 .* log: \\d+ % .* \\d+ entries .* saturated at (9|1\\d)\\.\\d Mbit/s";
    warnings.forEach(warning -> assertTrue(warning.matches(pattern), warning));
  }

  /// Server 3 needs a snapshot of 129 parts, and the primary changes every 600 ms. Only the parts
  /// in flight at that moment may be lost.
  @Test
  void aSnapshotTransferResumesAfterEachElection() {
    Trace trace = new Trace(true);
    World world = world(10 * MEGABIT, 80 * Scheduler.MS, 3_000, trace);
    world.servers().forEach(world::start);
    Client client = world.newClient();
    await(world, "a user signs up", client::registered);
    client.stop();
    Server third = world.servers().get(2);
    world.crash(third);
    await(world, "there is a primary", () -> world.primary().isPresent());
    BulkWriter texts = new BulkWriter(world, world.primary().orElseThrow(), 10);
    texts.begin(IN_FLIGHT);
    await(world, "enough messages are stored", () -> texts.acknowledged() > 1_500);
    texts.stop();
    world.scheduler().runUntil(world.scheduler().now() + Scheduler.SECOND);
    world.start(third);
    long end = world.scheduler().now() + 15 * Scheduler.SECOND;
    while (world.invariants().installs() == 0 && world.scheduler().now() < end) {
      world
          .primary()
          .ifPresent(
              process -> process.arrive(() -> process.driver().transferPrimary(Optional.empty())));
      world.scheduler().runUntil(world.scheduler().now() + 600 * Scheduler.MS);
    }
    assertEquals(1, world.invariants().installs());
    long parts = trace.text().lines().filter(line -> line.contains("SNAPSHOT_ROWS")).count();
    assertTrue(parts < 260, parts + " parts were sent");
  }
}
