package holdfast.node.pending;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/// Tests when a backup counts as too far behind to serve clients.
final class ApplyLagTest {
  private ApplyLag lag = new ApplyLag(Duration.ofSeconds(1));

  private boolean lagsAt(long second, long appliedIndex, long primaryIndex) {
    lag.update(appliedIndex, OptionalLong.of(primaryIndex), TimeUnit.SECONDS.toNanos(second));
    return lag.isLagging();
  }

  @Test
  void backupThatIsAlwaysTwoSecondsBehindDoesNotLag() {
    for (int second = 2; second < 60; second++) {
      assertFalse(lagsAt(second, second - 2, second));
    }
  }

  @Test
  void backupThatIsAlwaysTenSecondsBehindLagsWithoutInterruption() {
    for (int second = 10; second < 60; second++) {
      boolean lags = lagsAt(second, second - 10, second);
      assertTrue(lags || second < 15, "second " + second);
    }
    assertTrue(lagsAt(60, 59, 60));
    assertFalse(lagsAt(61, 60, 61));
  }

  @Test
  void lagEndsOnlyWellBelowTheLimit() {
    for (int second = 10; second < 20; second++) {
      lagsAt(second, second - 6, second);
    }
    for (int second = 20; second < 40; second++) {
      assertTrue(lagsAt(second, second - 4, second), "second " + second);
    }
    lagsAt(40, 39, 40);
    assertFalse(lagsAt(41, 40, 41));
  }

  @Test
  void longRequestTimeoutRaisesTheLimit() {
    lag = new ApplyLag(Duration.ofSeconds(30));
    for (int second = 10; second < 60; second++) {
      assertFalse(lagsAt(second, second - 10, second));
    }
  }

  @Test
  void lagOutlastsAnElectionButNotAnOutage() {
    for (int second = 0; second < 5; second++) {
      assertFalse(lagsAt(second, 1, 100));
    }
    assertTrue(lagsAt(5, 1, 100));
    assertTrue(lagsWithoutPrimaryAt(6));
    assertTrue(lagsAt(7, 1, 100));
    for (int second = 8; second < 12; second++) {
      assertTrue(lagsWithoutPrimaryAt(second));
    }
    assertFalse(lagsWithoutPrimaryAt(12));
  }

  private boolean lagsWithoutPrimaryAt(long second) {
    lag.update(1, OptionalLong.empty(), TimeUnit.SECONDS.toNanos(second));
    return lag.isLagging();
  }

  @Test
  void pauseOfTheProcessIsNotLag() {
    assertFalse(lagsAt(0, 1, 100));
    assertFalse(lagsAt(60, 1, 100));
  }
}
