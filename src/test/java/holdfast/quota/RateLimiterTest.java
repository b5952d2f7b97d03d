package holdfast.quota;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class RateLimiterTest {
  private final RateLimiter<Integer> limiter = new RateLimiter<>(TimeUnit.HOURS.toNanos(1), 1);

  @Test
  void floodOfNewKeysDoesNotResetAKeyThatIsInUse() {
    assertEquals(0, limiter.of(-1, 0).take(0));
    for (int key = 0; key < 3 * RateLimiter.KEYS_MAX; key++) {
      assertEquals(0, limiter.of(key, 0).take(0));
      assertTrue(limiter.of(-1, 0).take(0) > 0, "reset after key " + key);
    }
  }

  @Test
  void fullTableEvictsOnlyItsOldestKey() {
    for (int key = 0; key <= RateLimiter.KEYS_MAX; key++) {
      limiter.of(key, 0);
    }
    assertTrue(limiter.find(0).isEmpty());
    assertTrue(limiter.find(1).isPresent());
  }
}
