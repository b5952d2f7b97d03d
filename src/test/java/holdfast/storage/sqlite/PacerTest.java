package holdfast.storage.sqlite;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The pauses of a job that reads the whole database.
final class PacerTest {
  private static final int FACTOR = 3;
  private static final long STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private long commits;
  private long nowNanos;
  private final Pacer pacer =
      new Pacer(() -> commits, new Pacer.Settings(Pacer.WORK_NANOS_MIN, 0, FACTOR), 0);

  private long pauseAfter(long workNanos) {
    nowNanos += workNanos;
    return pacer.pauseNanos(workNanos, nowNanos);
  }

  @Test
  void itPausesFromTheFirstWriteUntilTheServerIsIdleAgain() {
    assertEquals(0, pauseAfter(STEP_NANOS));
    commits++;
    assertEquals(FACTOR * STEP_NANOS, pauseAfter(STEP_NANOS));
    assertEquals(FACTOR * STEP_NANOS, pauseAfter(STEP_NANOS));
    nowNanos += Pacer.IDLE_NANOS;
    assertEquals(0, pauseAfter(STEP_NANOS));
  }

  @Test
  void aJobMayAlsoPauseOnAnIdleServer() {
    Pacer gentle = new Pacer(() -> commits, new Pacer.Settings(1, 2, FACTOR), 0);
    assertEquals(2 * 5, gentle.pauseNanos(5, 0));
    commits++;
    assertEquals(FACTOR * 5, gentle.pauseNanos(5, 0));
  }

  @Test
  void shortStepsAreAddedUpAndPausesAreBounded() {
    commits++;
    assertEquals(0, pauseAfter(Pacer.WORK_NANOS_MIN / 2));
    assertEquals(FACTOR * Pacer.WORK_NANOS_MIN, pauseAfter(Pacer.WORK_NANOS_MIN / 2));
    commits++;
    assertEquals(Pacer.PAUSE_NANOS_MAX, pauseAfter(TimeUnit.MINUTES.toNanos(1)));
  }

  @Test
  void itNoticesACommitOfAnotherConnectionAndAnInterrupt(@TempDir Path temp) {
    Path file = temp.resolve("paced.db");
    try (Sqlite writer = Sqlite.open(file, 64, "journal_mode=WAL");
        Sqlite reader = Sqlite.openQueryOnly(file, 64)) {
      Pacer real = new Pacer(reader, FACTOR);
      long start = System.nanoTime();
      assertEquals(0, real.pauseNanos(STEP_NANOS, start + STEP_NANOS));
      writer.run("CREATE TABLE written(id INTEGER)");
      assertEquals(FACTOR * STEP_NANOS, real.pauseNanos(STEP_NANOS, start + STEP_NANOS));
      Thread.currentThread().interrupt();
      assertThrows(InterruptedException.class, () -> real.afterStep(System.nanoTime()));
    }
  }
}
