package holdfast.simulation;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.random.RandomGenerator;

/// Injects wall-clock faults. It skews the clocks of up to half of the servers by hours to years,
/// in either direction. If it skews none, it may instead advance all clocks together by days.
/// Clocks are skewed only if the membership is fixed, because otherwise a majority of the remaining
/// voters could have wrong clocks.
final class ClockFaults {
  private static final long EVERY_US_MAX = 2 * Scheduler.SECOND;
  private static final long LEAP_MS_MAX = Duration.ofDays(5).toMillis();
  private static final long HOUR_MS = Duration.ofHours(1).toMillis();
  private static final long YEAR_MS = Duration.ofDays(365).toMillis();

  private final World world;
  private final RandomGenerator random;
  private final List<Server> wrong;
  private final boolean leaping;

  ClockFaults(World world, RandomGenerator random) {
    this.world = world;
    this.random = random;
    List<Server> servers = new ArrayList<>(world.servers());
    Collections.shuffle(servers, random);
    this.wrong =
        world.plan().membersChange()
            ? List.of()
            : servers.subList(0, random.nextInt(servers.size() / 2 + 1));
    this.leaping = random.nextInt(3) == 0;
  }

  void begin() {
    if (!wrong.isEmpty()) {
      world.scheduler().after(random.nextLong(EVERY_US_MAX), this::move);
    } else if (leaping) {
      world.scheduler().after(random.nextLong(EVERY_US_MAX), this::leap);
    }
  }

  private void leap() {
    long ms = random.nextLong(LEAP_MS_MAX);
    world.trace().line(world.scheduler().now(), "all clocks leap by %d ms", ms);
    world.leap(ms);
    begin();
  }

  /// Skews one clock, but only after bootstrap: without a log entry, servers cannot tell which of
  /// two clocks is right.
  private void move() {
    if (world.invariants().membership().isBootstrapped()) {
      Server server = wrong.get(random.nextInt(wrong.size()));
      long off = random.nextLong(HOUR_MS, random.nextBoolean() ? YEAR_MS : 2 * HOUR_MS);
      server.setClockAheadMs(random.nextBoolean() ? off : -off);
      world
          .trace()
          .line(
              world.scheduler().now(),
              "%s has a clock that is %d ms ahead",
              server.id(),
              server.clockAheadMs());
    }
    begin();
  }
}
