package holdfast.storage.index;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class BackgroundThrottleTest {
  private static final long SECOND = 1_000_000_000L;
  private static final long STEP = 50_000_000L;

  private final AtomicLong rows = new AtomicLong(12);
  private final AtomicLong now = new AtomicLong(-SECOND);
  private final List<Long> rests = new ArrayList<>();
  private final BackgroundThrottle throttle =
      new BackgroundThrottle(rows::get, now::get, this::sleep);

  private void sleep(long nanos) {
    rests.add(nanos);
    now.addAndGet(nanos);
  }

  /// Returns the pause after a step at the end of a second in which `newRows` rows arrived.
  private long pauseAfter(long newRows) {
    rows.addAndGet(newRows);
    now.addAndGet(SECOND - STEP);
    throttle.begin();
    now.addAndGet(STEP);
    return throttle.pauseNanos();
  }

  @Test
  void pausesGrowWithTheRateOfNewRows() {
    assertEquals(BackgroundThrottle.IDLE_FACTOR * STEP, pauseAfter(0));
    assertEquals(
        BackgroundThrottle.IDLE_FACTOR * STEP,
        pauseAfter(BackgroundThrottle.MODERATE_ROWS_PER_SECOND - 1));
    assertEquals(
        BackgroundThrottle.MODERATE_FACTOR * STEP,
        pauseAfter(BackgroundThrottle.MODERATE_ROWS_PER_SECOND));
    assertEquals(
        BackgroundThrottle.MODERATE_FACTOR * STEP,
        pauseAfter(BackgroundThrottle.HEAVY_ROWS_PER_SECOND - 1));
    assertEquals(
        BackgroundThrottle.HEAVY_FACTOR * STEP,
        pauseAfter(BackgroundThrottle.HEAVY_ROWS_PER_SECOND));
    assertEquals(
        BackgroundThrottle.IDLE_FACTOR * STEP, pauseAfter(1), "earlier heavy load must not count");
  }

  @Test
  void aShortBurstOfRowsDoesNotCountAsHeavyLoad() {
    pauseAfter(0);
    throttle.begin();
    rows.addAndGet(BackgroundThrottle.HEAVY_ROWS_PER_SECOND);
    assertEquals(0, throttle.pauseNanos());
    now.addAndGet(1);
    assertEquals(1, throttle.pauseNanos());
  }

  @Test
  void timeWhileTheProcessIsSuspendedDoesNotCountAsWork() {
    pauseAfter(BackgroundThrottle.HEAVY_ROWS_PER_SECOND);
    throttle.begin();
    now.addAndGet(6 * SECOND);
    assertTrue(throttle.pauseNanos() <= BackgroundThrottle.HEAVY_FACTOR * STEP * 2);
  }

  @Test
  void pausesAfterEachTimeSliceOfAStep() {
    pauseAfter(BackgroundThrottle.MODERATE_ROWS_PER_SECOND);
    throttle.begin();
    for (int i = 0; i < 4; i++) {
      now.addAndGet(BackgroundThrottle.SLICE_NANOS / 2);
      throttle.pauseIfDue();
    }
    long rest = BackgroundThrottle.MODERATE_FACTOR * BackgroundThrottle.SLICE_NANOS;
    assertEquals(List.of(rest, rest), rests);
    // Work before the last pause does not count again.
    now.addAndGet(3);
    assertEquals(3 * BackgroundThrottle.MODERATE_FACTOR, throttle.pauseNanos());
  }
}
