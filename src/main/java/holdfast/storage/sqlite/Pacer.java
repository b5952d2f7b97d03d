package holdfast.storage.sqlite;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// Throttles a background job that reads much of the database: a snapshot, a check, or the search
/// indexer. While clients are writing, the job pauses between its steps to leave them disk and CPU
/// time. Not thread-safe.
public final class Pacer {
  /// A server counts as idle after this long without a commit.
  static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /// The usual working time between two pauses. Without this minimum, a snapshot sender would pause
  /// after every small part, and its send window would never fill. The window grows only when it is
  /// full, so it would stay small.
  static final long WORK_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(2);

  /// The maximum length of a pause. A limit is needed because a pause is proportional to the
  /// duration of the preceding step, and that duration can be huge if the process was suspended
  /// during the step.
  static final long PAUSE_NANOS_MAX = TimeUnit.SECONDS.toNanos(2);

  private final LongSupplier dataVersion;
  private final Settings settings;
  private long seenVersion;
  private long idleFromNanos;
  private long workNanos;

  /// The length of a pause is that of the work before it, times a factor.
  ///
  /// @param workNanosMin the minimum working time between two pauses
  public record Settings(long workNanosMin, int idleFactor, int busyFactor) {}

  /// Creates the pacer of a job that runs at full speed on an idle server.
  ///
  /// @param sqlite the job's connection
  public Pacer(Sqlite sqlite, int busyFactor) {
    this(
        () -> sqlite.query("PRAGMA data_version").number(),
        new Settings(WORK_NANOS_MIN, 0, busyFactor),
        System.nanoTime());
  }

  /// @param dataVersion returns a value that changes while clients are writing
  public Pacer(LongSupplier dataVersion, Settings settings, long nowNanos) {
    this.dataVersion = dataVersion;
    this.settings = settings;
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
    TimeUnit.NANOSECONDS.sleep(pauseNanos(System.nanoTime() - startNanos, System.nanoTime()));
  }

  /// Records a step, and returns how long to pause after it.
  public long pauseNanos(long stepNanos, long nowNanos) {
    workNanos += stepNanos;
    if (workNanos < settings.workNanosMin()) {
      return 0;
    }
    long version = dataVersion.getAsLong();
    if (version != seenVersion) {
      seenVersion = version;
      idleFromNanos = nowNanos + IDLE_NANOS;
    }
    int factor = nowNanos - idleFromNanos < 0 ? settings.busyFactor() : settings.idleFactor();
    long pause = Math.min(factor * workNanos, PAUSE_NANOS_MAX);
    workNanos = 0;
    return pause;
  }
}
