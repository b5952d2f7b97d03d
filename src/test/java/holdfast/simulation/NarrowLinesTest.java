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
final class NarrowLinesTest {
  private static final long TICK_US = 10 * Agenda.MS;
  private static final long PATIENCE_US = 100 * Agenda.SECOND;
  private static final long MEGABIT = 1_000_000 / 8;
  private static final long ALL_BYTES = 1L << 30;
  private static final int UNDER_WAY = 64;
  private static final int CHARACTERS = 4_000;

  private static World world(
      long bytesPerSecond, long roundTripUs, long logKeepBytes, Trace trace) {
    Plan plan =
        Plan.builder(3)
            .thinkUs(301 * Agenda.MS + 1)
            .tickUs(TICK_US)
            .logKeepBytes(logKeepBytes)
            .build();
    World world = new World(new SplittableRandom(1), plan, trace);
    world.network().layLines(bytesPerSecond, roundTripUs / 2);
    return world;
  }

  private static void await(World world, String what, BooleanSupplier done) {
    assertTrue(world.agenda().runUntil(done, world.agenda().now() + PATIENCE_US), what);
  }

  /// Sends long messages for 16 s, with 64 in flight. Asserts that the primary does not change, and
  /// that more than `minStored` messages are stored, which is most of what the uplink can carry to
  /// two backups.
  private static void demandNoElection(
      long bytesPerSecond, long roundTripUs, boolean throughPrimary, int answered) {
    World world = world(bytesPerSecond, roundTripUs, ALL_BYTES, new Trace(false));
    world.servers().forEach(world::start);
    Client client = world.newClient();
    await(world, "a user signs up", client::registered);
    client.stop();
    world.agenda().runUntil(world.agenda().now() + 2 * Agenda.SECOND);
    ServerProcess primary = world.primary().orElseThrow();
    long term = primary.replica().term();
    ServerProcess through =
        world.servers().stream()
            .flatMap(server -> server.process().stream())
            .filter(process -> (process == primary) == throughPrimary)
            .findFirst()
            .orElseThrow();
    LongTexts texts = new LongTexts(world, through, CHARACTERS);
    texts.begin(UNDER_WAY);
    world.agenda().runUntil(world.agenda().now() + 16 * Agenda.SECOND);
    world
        .servers()
        .forEach(server -> assertEquals(term, server.process().orElseThrow().replica().term()));
    assertEquals(0, texts.refused());
    assertTrue(texts.answered() > answered, texts.answered() + " texts are stored");
  }

  @Test
  void longMessagesOnASlowLinkCauseNoElection() {
    demandNoElection(10 * MEGABIT, 80 * Agenda.MS, true, 2_200);
    demandNoElection(2 * MEGABIT, 80 * Agenda.MS, true, 440);
  }

  @Test
  void longMessagesForwardedByABackupCauseNoElection() {
    demandNoElection(10 * MEGABIT, 80 * Agenda.MS, false, 1_900);
    demandNoElection(2 * MEGABIT, 160 * Agenda.MS, false, 350);
  }

  /// After packet loss, TCP sends more slowly for a while, and heartbeats queue behind a send
  /// window that was sized for the old bandwidth.
  @Test
  void bandwidthThatDropsUnderLoadCausesNoElection() {
    long roundTripUs = 160 * Agenda.MS;
    World world = world(10 * MEGABIT, roundTripUs, ALL_BYTES, new Trace(false));
    world.servers().forEach(world::start);
    Client client = world.newClient();
    await(world, "a user signs up", client::registered);
    client.stop();
    world.agenda().runUntil(world.agenda().now() + 2 * Agenda.SECOND);
    ServerProcess primary = world.primary().orElseThrow();
    long term = primary.replica().term();
    LongTexts texts = new LongTexts(world, primary, CHARACTERS);
    texts.begin(UNDER_WAY);
    world.agenda().runUntil(world.agenda().now() + 3 * Agenda.SECOND);
    world.network().layLines(2 * MEGABIT, roundTripUs / 2);
    world.agenda().runUntil(world.agenda().now() + 5 * Agenda.SECOND);
    assertEquals(term, world.primary().orElseThrow().replica().term());
    assertEquals(0, texts.refused());
  }

  /// The server lacks 6 MB, which takes 5 s to transfer.
  @Test
  void aServerThatCatchesUpFromTheLogCountsAsAliveAndStatusShowsItsProgress() {
    World world = world(10 * MEGABIT, 80 * Agenda.MS, ALL_BYTES, new Trace(false));
    world.servers().forEach(world::start);
    Client client = world.newClient();
    await(world, "a user signs up", client::registered);
    client.stop();
    Server third = world.servers().get(2);
    world.crash(third);
    await(world, "there is a primary", () -> world.primary().isPresent());
    ServerProcess primary = world.primary().orElseThrow();
    LongTexts texts = new LongTexts(world, primary, CHARACTERS);
    texts.begin(UNDER_WAY);
    await(world, "enough messages are stored", () -> texts.answered() > 2_000);
    texts.stop();
    world.agenda().runUntil(world.agenda().now() + Agenda.SECOND);
    world.start(third);
    world.agenda().runUntil(world.agenda().now() + Agenda.SECOND);
    long last = primary.replica().last().index();
    Set<String> sentences = new TreeSet<>();
    while (primary.replica().matchIndex(third.id()) < last) {
      assertTrue(primary.replica().isUp(third.id()));
      sentences.addAll(primary.view().warnings());
      world.agenda().runUntil(world.agenda().now() + 100 * Agenda.MS);
    }
    assertTrue(sentences.size() > 5, sentences::toString);
    String sentence = "server 3 .* log: \\d+ % .* \\d+ entries .* full, at (9|1\\d)\\.\\d Mbit/s";
    sentences.forEach(said -> assertTrue(said.matches(sentence), said));
  }

  /// Server 3 needs a snapshot of 129 parts, and the primary changes every 600 ms. Only the parts
  /// in flight at that moment may be lost.
  @Test
  void aSnapshotTransferResumesAfterEachElection() {
    Trace trace = new Trace(true);
    World world = world(10 * MEGABIT, 80 * Agenda.MS, 3_000, trace);
    world.servers().forEach(world::start);
    Client client = world.newClient();
    await(world, "a user signs up", client::registered);
    client.stop();
    Server third = world.servers().get(2);
    world.crash(third);
    await(world, "there is a primary", () -> world.primary().isPresent());
    LongTexts texts = new LongTexts(world, world.primary().orElseThrow(), 10);
    texts.begin(UNDER_WAY);
    await(world, "enough messages are stored", () -> texts.answered() > 1_500);
    texts.stop();
    world.agenda().runUntil(world.agenda().now() + Agenda.SECOND);
    world.start(third);
    long end = world.agenda().now() + 15 * Agenda.SECOND;
    while (world.laws().installs() == 0 && world.agenda().now() < end) {
      world
          .primary()
          .ifPresent(
              process -> process.arrive(() -> process.office().transferPrimary(Optional.empty())));
      world.agenda().runUntil(world.agenda().now() + 600 * Agenda.MS);
    }
    assertEquals(1, world.laws().installs());
    long parts = trace.text().lines().filter(line -> line.contains("SNAPSHOT_ROWS")).count();
    assertTrue(parts < 260, parts + " parts were sent");
  }
}
