package holdfast.transport;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import org.junit.jupiter.api.Test;

final class ProbeTimerTest {
  private static final long SECOND = Duration.ofSeconds(1).toNanos();

  /// Takes 10 s at 64 kbit/s.
  private static final int LARGE_BYTES = 80_000;

  private final ProbeTimer timer = new ProbeTimer(Duration.ofSeconds(3), 0);

  @Test
  void smallFramesDoNotPostponeTheTimeout() {
    timer.onResponse(SECOND);
    for (int second = 1; second <= 5; second++) {
      timer.onSent(100, second * SECOND);
    }
    assertFalse(timer.isExpired(3 * SECOND));
    assertTrue(timer.isExpired(5 * SECOND));
  }

  @Test
  void largeFrameExtendsTheTimeoutEvenIfAnEarlierProbeGetsAResponse() {
    timer.onSent(LARGE_BYTES, 0);
    timer.onResponse(SECOND);
    assertFalse(timer.isExpired(13 * SECOND));
    assertTrue(timer.isExpired(14 * SECOND));
  }

  @Test
  void largeFrameIsForgottenOnceItMustHaveArrived() {
    timer.onSent(LARGE_BYTES, 0);
    timer.onResponse(11 * SECOND);
    assertTrue(timer.isExpired(14 * SECOND));
  }
}
