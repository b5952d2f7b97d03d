package holdfast.simulation;

import java.util.random.RandomGenerator;

/// Injects disk space faults on random servers. A disk either becomes full for up to two seconds,
/// or gradually runs out of space for snapshots.
final class DiskSpaceFaults {
  private static final long EVERY_US_MAX = 3 * Scheduler.SECOND;
  private static final long LASTS_US_MAX = 2 * Scheduler.SECOND;

  /// One in this many runs has full disks.
  private static final int RUNS = 3;

  /// The maximum space that a disk loses in one step. Much less than the reserve that snapshots
  /// leave free.
  private static final long SHRINK_BYTES_MAX = 100_000;

  private static final long SHRINK_US = Scheduler.SECOND;
  private static final long ROOM_BYTES_MAX = 400_000;

  private final World world;
  private final RandomGenerator random;
  private boolean over;

  DiskSpaceFaults(World world, RandomGenerator random) {
    this.world = world;
    this.random = random;
    this.over = random.nextInt(RUNS) > 0;
  }

  void begin() {
    if (!over) {
      world.scheduler().after(random.nextLong(EVERY_US_MAX), this::fill);
    }
  }

  private void fill() {
    if (over) {
      return;
    }
    Server server = world.servers().get(random.nextInt(world.servers().size()));
    if (random.nextBoolean()) {
      world.trace().line(world.scheduler().now(), "the disk of %s fills up", server.id());
      // The parts that have arrived already have their space.
      long used = server.disk().snapshotBytes();
      shrink(server, used + SnapshotTransfers.RESERVE_BYTES + random.nextLong(ROOM_BYTES_MAX));
      begin();
      return;
    }
    world.trace().line(world.scheduler().now(), "the disk of %s is full", server.id());
    server.setDiskFull(true);
    world.scheduler().after(random.nextLong(LASTS_US_MAX), () -> server.setDiskFull(false));
    begin();
  }

  private void shrink(Server server, long roomBytes) {
    server.setSpaceBytes(over || roomBytes < 0 ? Long.MAX_VALUE : roomBytes);
    if (server.spaceBytes() < Long.MAX_VALUE) {
      world
          .scheduler()
          .after(SHRINK_US, () -> shrink(server, roomBytes - random.nextLong(SHRINK_BYTES_MAX)));
    }
  }

  /// Stops injecting faults, and frees the space on all disks.
  void end() {
    over = true;
    for (Server server : world.servers()) {
      server.setDiskFull(false);
      server.setSpaceBytes(Long.MAX_VALUE);
    }
  }
}
