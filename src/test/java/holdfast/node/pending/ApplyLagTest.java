package holdfast.node.pending;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/// Tests when a backup counts as too far behind to serve clients.
final class ApplyLagTest {
  private final ApplyLag lag = new ApplyLag();

  private boolean lagsAt(long second, long appliedIndex, long primaryIndex) {
    lag.update(appliedIndex, primaryIndex, TimeUnit.SECONDS.toNanos(second));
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
  void lagEndsWhenThereIsNoPrimary() {
    for (int second = 0; second < 5; second++) {
      assertFalse(lagsAt(second, 1, 100));
    }
    assertTrue(lagsAt(5, 1, 100));
    assertFalse(lagsAt(6, 1, 0));
  }

  @Test
  void pauseOfTheProcessIsNotLag() {
    assertFalse(lagsAt(0, 1, 100));
    assertFalse(lagsAt(60, 1, 100));
  }
}
