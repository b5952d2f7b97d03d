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
      new BackgroundThrottle(rows::get, now::get, this::rest);

  private void rest(long nanos) {
    rests.add(nanos);
    now.addAndGet(nanos);
  }

  /// Returns the pause after a step at the end of a second in which `newRows` rows arrived.
  private long restAfter(long cameMeanwhile) {
    rows.addAndGet(cameMeanwhile);
    now.addAndGet(SECOND - STEP);
    throttle.begin();
    now.addAndGet(STEP);
    return throttle.restNanos();
  }

  @Test
  void pausesGrowWithTheRateOfNewRows() {
    assertEquals(BackgroundThrottle.CALM * STEP, restAfter(0));
    assertEquals(BackgroundThrottle.CALM * STEP, restAfter(BackgroundThrottle.WRITING_ROWS - 1));
    assertEquals(BackgroundThrottle.WRITING * STEP, restAfter(BackgroundThrottle.WRITING_ROWS));
    assertEquals(BackgroundThrottle.WRITING * STEP, restAfter(BackgroundThrottle.FLOODED_ROWS - 1));
    assertEquals(BackgroundThrottle.FLOODED * STEP, restAfter(BackgroundThrottle.FLOODED_ROWS));
    assertEquals(BackgroundThrottle.CALM * STEP, restAfter(1), "earlier heavy load must not count");
  }

  @Test
  void aShortBurstOfRowsDoesNotCountAsHeavyLoad() {
    restAfter(0);
    throttle.begin();
    rows.addAndGet(BackgroundThrottle.FLOODED_ROWS);
    assertEquals(0, throttle.restNanos());
    now.addAndGet(1);
    assertEquals(1, throttle.restNanos());
  }

  @Test
  void timeWhileTheProcessIsSuspendedDoesNotCountAsWork() {
    restAfter(BackgroundThrottle.FLOODED_ROWS);
    throttle.begin();
    now.addAndGet(6 * SECOND);
    assertTrue(throttle.restNanos() <= BackgroundThrottle.FLOODED * STEP * 2);
  }

  @Test
  void pausesAfterEachTimeSliceOfAStep() {
    restAfter(BackgroundThrottle.WRITING_ROWS);
    throttle.begin();
    for (int i = 0; i < 4; i++) {
      now.addAndGet(BackgroundThrottle.PIECE_NANOS / 2);
      throttle.breathe();
    }
    long rest = BackgroundThrottle.WRITING * BackgroundThrottle.PIECE_NANOS;
    assertEquals(List.of(rest, rest), rests);
    // Work before the last pause does not count again.
    now.addAndGet(3);
    assertEquals(3 * BackgroundThrottle.WRITING, throttle.restNanos());
  }
}
