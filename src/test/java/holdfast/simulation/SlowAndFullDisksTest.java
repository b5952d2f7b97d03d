package holdfast.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.replication.Role;
import holdfast.replication.log.LogPosition;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Checks that `ReplicaLoop` acknowledges only what is on its disk, and retries writes that failed
/// on a full disk. Uses five servers, with no random faults.
final class SlowAndFullDisksTest {
  private static final long TIMEOUT_US = 30 * Scheduler.SECOND;

  /// Much longer than a round trip, and shorter than the election timeout.
  private static final long SLOW_SYNC_US = 100 * Scheduler.MS;

  /// Several heartbeats, each of which is a step of the core.
  private static final long SOME_STEPS_US = 500 * Scheduler.MS;

  private final World world =
      new World(new SplittableRandom(1), Plan.faultless(5, 0), new Trace(false));
  private ServerProcess primary;
  private List<Server> backups;

  @BeforeEach
  void bootstrapCluster() {
    world.servers().forEach(world::start);
    await(
        "a cluster is bootstrapped",
        () -> world.servers().stream().allMatch(server -> server.disk().clusterId().isPresent()));
    run(SOME_STEPS_US);
    primary = world.primary().orElseThrow();
    backups = world.servers().stream().filter(server -> role(server) == Role.BACKUP).toList();
  }

  private static Role role(Server server) {
    return server.process().orElseThrow().replica().role();
  }

  private void await(String what, BooleanSupplier done) {
    assertTrue(world.scheduler().runUntil(done, world.scheduler().now() + TIMEOUT_US), what);
  }

  private void run(long us) {
    world.scheduler().runUntil(world.scheduler().now() + us);
  }

  @Test
  void anEntryIsCommittedOnlyAfterSlowBackupsHaveSyncedIt() {
    backups.forEach(backup -> backup.setSlowUs(SLOW_SYNC_US));
    long index = primary.replica().last().index() + 1;
    world.newClient();
    await("a write is committed", () -> primary.replica().commitIndex() >= index);
    LogPosition entry = primary.entry(index).position();
    assertTrue(backups.stream().filter(backup -> backup.disk().holdsDurably(entry)).count() >= 2);
  }

  @Test
  void entriesAreSavedOnceAFullDiskHasSpace() {
    Server full = backups.getFirst();
    ServerProcess process = full.process().orElseThrow();
    full.setDiskFull(true);
    Client client = world.newClient();
    await(
        "an entry is not saved", () -> process.replica().last().index() > full.disk().lastIndex());
    LogPosition unsaved = process.replica().last();
    client.stop();
    run(SOME_STEPS_US);
    full.setDiskFull(false);
    await("the entry is saved", () -> full.disk().holdsDurably(unsaved));
  }

  @Test
  void aNewTermIsSavedOnceAFullDiskHasSpace() {
    Server full = backups.getFirst();
    ServerProcess process = full.process().orElseThrow();
    long term = primary.replica().term();
    full.setDiskFull(true);
    world.crash(world.server(primary.id()));
    await("the others elect a primary", () -> world.primary().isPresent());
    run(SOME_STEPS_US);
    assertEquals(term, full.disk().hardState().term());
    LogPosition opening = world.primary().orElseThrow().replica().last();
    full.setDiskFull(false);
    await("the new term's entry is saved", () -> full.disk().holdsDurably(opening));
    assertEquals(process.replica().term(), full.disk().hardState().term());
  }
}
