package holdfast.storage.index;

import holdfast.util.MonotonicClock;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/// Determines how long the search indexer pauses. The higher the message rate, the longer the
/// pauses, because on a small machine indexing competes with writes for the CPU. All servers of a
/// cluster index at the same time, since they receive the same messages.
///
/// Work is done in slices of 0.2 ms, with a pause after each. Without the pauses, a thread that
/// wakes up to handle a write could wait up to about 3 ms until Linux preempts the indexer. Even
/// shorter slices would cost too much in wake-ups and cold caches.
///
/// Not thread-safe.
final class BackgroundThrottle {
  /// A pause lasts as long as the work before it, times a factor. This is the factor when idle.
  static final int IDLE_FACTOR = 1;

  /// The pause factor on a server with moderate write load.
  static final int MODERATE_FACTOR = 25;

  /// The pause factor on a server with heavy write load.
  static final int HEAVY_FACTOR = 40;

  /// The number of new rows per second at which the load counts as moderate.
  static final int MODERATE_ROWS_PER_SECOND = 100;

  /// The number of new rows per second at which the load counts as heavy.
  static final int HEAVY_ROWS_PER_SECOND = 4_000;

  /// The target length of one time slice. A slice lasts longer if `pauseIfDue` is not called often
  /// enough.
  static final long SLICE_NANOS = TimeUnit.MICROSECONDS.toNanos(200);

  /// A longer slice counts as this long, so that a suspended process or a hung disk does not cause
  /// a very long pause.
  static final long WORK_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(100);

  /// How often the rate of new rows is measured.
  static final long SAMPLE_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private static final double SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final LongSupplier rowCounter;
  private final MonotonicClock monotonic;
  private final LongConsumer sleep;
  private int factor = IDLE_FACTOR;
  private long rows;
  private long sampledAtNanos;
  private long sliceStartNanos;

  /// @param rowCounter a counter that increases by one with each new row
  /// @param sleep sleeps for the given number of nanoseconds
  BackgroundThrottle(LongSupplier rowCounter, MonotonicClock monotonic, LongConsumer sleep) {
    this.rowCounter = rowCounter;
    this.monotonic = monotonic;
    this.sleep = sleep;
    rows = rowCounter.getAsLong();
    sampledAtNanos = monotonic.nanos();
    sliceStartNanos = sampledAtNanos;
  }

  /// Begins a time slice now. Any time before this call does not count as work, so it does not
  /// lengthen the next pause.
  void begin() {
    sliceStartNanos = monotonic.nanos();
  }

  /// Pauses if the time slice is used up. Call it wherever the work can be interrupted.
  void pauseIfDue() {
    if (monotonic.nanos() - sliceStartNanos >= SLICE_NANOS) {
      sleep.accept(pauseNanos());
      sliceStartNanos = monotonic.nanos();
    }
  }

  /// Returns how long to pause after the time slice that has just ended.
  long pauseNanos() {
    long now = monotonic.nanos();
    if (now - sampledAtNanos >= SAMPLE_INTERVAL_NANOS) {
      sampleRate(now);
    }
    return Math.min(now - sliceStartNanos, WORK_NANOS_MAX) * factor;
  }

  private void sampleRate(long now) {
    long total = rowCounter.getAsLong();
    double rowsPerSecond = (total - rows) * SECOND_NANOS / (now - sampledAtNanos);
    rows = total;
    sampledAtNanos = now;
    int lightFactor = rowsPerSecond < MODERATE_ROWS_PER_SECOND ? IDLE_FACTOR : MODERATE_FACTOR;
    factor = rowsPerSecond < HEAVY_ROWS_PER_SECOND ? lightFactor : HEAVY_FACTOR;
  }
}
