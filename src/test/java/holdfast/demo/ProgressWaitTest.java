package holdfast.demo;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import holdfast.util.Facts;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/// With a timeout of zero, every single poll must see progress.
final class ProgressWaitTest {
  private final ProgressWait progress = new ProgressWait(Duration.ZERO);

  @Test
  void waitOutlastsTheTimeoutWhileTheWorkDecreases() throws Exception {
    AtomicLong remaining = new AtomicLong(100);
    progress.await("the backups", remaining::decrementAndGet);
    assertEquals(0, remaining.get());
  }

  @Test
  void workThatOnlyFluctuatesFailsTheWait() {
    AtomicLong polls = new AtomicLong();
    DrillException failure =
        assertThrows(
            DrillException.class,
            () -> progress.await("the backups", () -> 5 + polls.incrementAndGet() % 2));
    Facts.assertMentions(failure.getMessage(), "the backups");
  }
}
