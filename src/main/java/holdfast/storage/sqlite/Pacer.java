package holdfast.storage.sqlite;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// Paces a job that reads a whole database, such as a copy or a check. While people write, it
/// pauses after its steps, to leave disk and processors to them. On a quiet server it does not. For
/// one thread at a time.
public final class Pacer {
  /// A server counts as quiet after this long without a commit.
  static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(1);

  /// Steps are added up to this much work before a pause. With a pause after each small part, the
  /// send window of a snapshot would never fill, and so never grow.
  static final long WORK_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(2);

  /// The longest pause. A step may only seem long because the process stood still.
  static final long PAUSE_NANOS_MAX = TimeUnit.SECONDS.toNanos(2);

  private final LongSupplier dataVersion;
  private final int pauseFactor;
  private long seenVersion;
  private long quietFromNanos;
  private long workNanos;

  /// @param sqlite the job's connection
  /// @param pauseFactor the length of a pause, as a multiple of the work before it
  public Pacer(Sqlite sqlite, int pauseFactor) {
    this(() -> sqlite.query("PRAGMA data_version").number(), pauseFactor, System.nanoTime());
  }

  /// @param dataVersion changes with each commit of another connection
  Pacer(LongSupplier dataVersion, int pauseFactor, long nowNanos) {
    this.dataVersion = dataVersion;
    this.pauseFactor = pauseFactor;
    seenVersion = dataVersion.getAsLong();
    quietFromNanos = nowNanos;
  }

  /// Pauses, if necessary, after a step that began at `begunNanos`. No transaction may be open.
  ///
  /// @throws InterruptedException also if there is no pause
  public void afterStep(long begunNanos) throws InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    TimeUnit.NANOSECONDS.sleep(pauseNanos(begunNanos, System.nanoTime()));
  }

  /// Counts a step, and returns how long to pause after it.
  long pauseNanos(long begunNanos, long nowNanos) {
    workNanos += nowNanos - begunNanos;
    if (workNanos < WORK_NANOS_MIN) {
      return 0;
    }
    long pause = Math.min(pauseFactor * workNanos, PAUSE_NANOS_MAX);
    workNanos = 0;
    long version = dataVersion.getAsLong();
    if (version != seenVersion) {
      seenVersion = version;
      quietFromNanos = nowNanos + QUIET_NANOS;
    }
    return nowNanos - quietFromNanos < 0 ? pause : 0;
  }
}
