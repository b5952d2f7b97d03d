package holdfast.node.status;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class ClusterTimeEstimateTest {
  private long nanos;
  private final ClusterTimeEstimate time = new ClusterTimeEstimate(1_000, () -> nanos);

  private void pass(long ms) {
    nanos += TimeUnit.MILLISECONDS.toNanos(ms);
  }

  @Test
  void timeAdvancesWithoutCommands() {
    pass(60_000);
    assertEquals(61_000, time.now());
  }

  @Test
  void appliedCommandNeverSetsTheTimeBack() {
    pass(500);
    time.onApplied(1_200);
    assertEquals(1_500, time.now());
    time.onApplied(2_000);
    assertEquals(2_000, time.now());
  }

  @Test
  void primarysReportOverridesTheEstimate() {
    pass(60_000);
    time.onReported(7_000);
    pass(1);
    assertEquals(7_001, time.now());
  }
}
