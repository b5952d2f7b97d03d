package holdfast.storage.sqlite;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// Throttles a job that reads a whole database, such as a snapshot or a check. While clients are
/// writing, the job pauses between its steps to leave them disk and CPU time. On an idle server it
/// runs at full speed. Not thread-safe.
public final class Pacer {
  /// A server counts as idle after this long without a commit.
  static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /// The minimum working time between two pauses. Without this minimum, a snapshot sender would
  /// pause after every small part, and its send window would never fill. The window grows only when
  /// it is full, so it would stay small.
  static final long WORK_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(2);

  /// The maximum length of a pause. A limit is needed because a pause is proportional to the
  /// duration of the preceding step, and that duration can be huge if the process was suspended
  /// during the step.
  static final long PAUSE_NANOS_MAX = TimeUnit.SECONDS.toNanos(2);

  private final LongSupplier dataVersion;
  private final int pauseFactor;
  private long seenVersion;
  private long idleFromNanos;
  private long workNanos;

  /// @param sqlite the job's connection
  /// @param pauseFactor the length of a pause, as a multiple of the work before it
  public Pacer(Sqlite sqlite, int pauseFactor) {
    this(() -> sqlite.query("PRAGMA data_version").number(), pauseFactor, System.nanoTime());
  }

  /// @param dataVersion returns a value that changes whenever another connection commits
  Pacer(LongSupplier dataVersion, int pauseFactor, long nowNanos) {
    this.dataVersion = dataVersion;
    this.pauseFactor = pauseFactor;
    seenVersion = dataVersion.getAsLong();
    idleFromNanos = nowNanos;
  }

  /// Pauses, if necessary, after a step that began at `startNanos`. No transaction may be open.
  ///
  /// @throws InterruptedException if the thread is interrupted, even if no pause is due
  public void afterStep(long startNanos) throws InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    TimeUnit.NANOSECONDS.sleep(pauseNanos(startNanos, System.nanoTime()));
  }

  /// Records a step, and returns how long to pause after it.
  long pauseNanos(long startNanos, long nowNanos) {
    workNanos += nowNanos - startNanos;
    if (workNanos < WORK_NANOS_MIN) {
      return 0;
    }
    long pause = Math.min(pauseFactor * workNanos, PAUSE_NANOS_MAX);
    workNanos = 0;
    long version = dataVersion.getAsLong();
    if (version != seenVersion) {
      seenVersion = version;
      idleFromNanos = nowNanos + IDLE_NANOS;
    }
    return nowNanos - idleFromNanos < 0 ? pause : 0;
  }
}
