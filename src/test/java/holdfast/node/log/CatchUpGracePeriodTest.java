package holdfast.node.log;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import org.junit.jupiter.api.Test;

/// Tests which entries absent members have had enough time to fetch.
final class CatchUpGracePeriodTest {
  private static final Duration STEP = Duration.ofSeconds(10);

  private final CatchUpGracePeriod time = new CatchUpGracePeriod();
  private long nanos;

  private void run(Duration lasts, boolean hasPrimary, long lastIndex) {
    for (long i = 0; i < lasts.dividedBy(STEP); i++) {
      nanos += STEP.toNanos();
      time.onTime(nanos, hasPrimary, lastIndex);
    }
  }

  @Test
  void gracePeriodEndsOnceTheClusterHasRunLongEnough() {
    run(Duration.ofHours(2), true, 100);
    run(CatchUpGracePeriod.MIN.minusHours(3), true, 200);
    assertEquals(0, time.fetchable());
    run(Duration.ofHours(2), true, 200);
    assertEquals(100, time.fetchable());
    run(Duration.ofHours(2), true, 200);
    assertEquals(200, time.fetchable());
  }

  @Test
  void timeWithoutAPrimaryDoesNotCount() {
    run(Duration.ofHours(1), true, 100);
    run(CatchUpGracePeriod.MIN, false, 100);
    run(Duration.ofHours(1), true, 100);
    assertEquals(0, time.fetchable());
  }

  @Test
  void timeInWhichTheServerWasSuspendedDoesNotCount() {
    run(Duration.ofHours(1), true, 100);
    nanos += CatchUpGracePeriod.MIN.toNanos();
    run(Duration.ofHours(1), true, 100);
    assertEquals(0, time.fetchable());
  }
}
