package holdfast.util;

import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class LogThrottleTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final Duration HOUR = Duration.ofHours(1);
  private static final Optional<String> LOGGED = Optional.of("");
  private static final Optional<String> SUPPRESSED = Optional.empty();

  @Test
  void logsOneLinePerIntervalAndReportsHowManyWereSuppressed() {
    LogThrottle throttle = new LogThrottle(HOUR);
    assertEquals(LOGGED, throttle.next(0));
    for (int second = 1; second <= 3_000; second++) {
      assertEquals(SUPPRESSED, throttle.next(Duration.ofSeconds(second).toNanos()));
    }
    assertMentions(throttle.next(HOUR.toNanos()), "3000");
    assertEquals(SUPPRESSED, throttle.next(HOUR.toNanos() + 1));
  }

  @Test
  void floodFromOneKeyDoesNotSuppressOtherKeys() {
    LogThrottle throttle = new LogThrottle(MINUTE, 2, 10);
    for (int i = 0; i < 900; i++) {
      assertEquals(i < 2 ? LOGGED : SUPPRESSED, throttle.next("flood", 0));
    }
    assertEquals(LOGGED, throttle.next("other", 0));
    assertMentions(throttle.next("flood", MINUTE.toNanos()), "898");
  }

  @Test
  void keysBeyondTheMaximumShareOneLimitUntilOldKeysExpire() {
    LogThrottle throttle = new LogThrottle(MINUTE, 1, 3);
    int lines = 0;
    for (int i = 0; i < 900; i++) {
      lines += throttle.next("key " + i, 0).isPresent() ? 1 : 0;
    }
    assertEquals(4, lines);
    assertEquals(LOGGED, throttle.next("new", MINUTE.toNanos()));
  }

  @Test
  void floodOfKeysHidesANewKeyForAtMostAMinute() {
    LogThrottle throttle = new LogThrottle(HOUR, 1, 1);
    assertEquals(LOGGED, throttle.next("tracked", 0));
    assertEquals(LOGGED, throttle.next("flood", 0));
    assertEquals(SUPPRESSED, throttle.next("new", 1));
    assertMentions(throttle.next("new", MINUTE.toNanos()), "1");
    assertEquals(SUPPRESSED, throttle.next("tracked", MINUTE.toNanos()));
  }
}
