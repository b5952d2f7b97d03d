package holdfast.storage.index;

import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/// Determines how long the search indexer pauses. The higher the message rate, the longer the
/// pauses, because on a small machine indexing competes with writes for the CPU. All servers of a
/// cluster index at the same time, since they receive the same messages.
///
/// Work is done in slices of 0.2 ms, with a pause after each. A thread that wakes up must wait for
/// the running one, which Linux lets continue for up to about 3 ms. Shorter slices would cost more
/// in wake-ups and cold caches.
///
/// Not thread-safe.
final class BackgroundThrottle {
  /// The length of a pause on a nearly idle server, as a multiple of the preceding work.
  static final int CALM = 1;

  /// The pause factor on a server with moderate write load.
  static final int WRITING = 25;

  /// The pause factor on a server with heavy write load.
  static final int FLOODED = 40;

  /// The number of new rows per second at which the load counts as moderate.
  static final int WRITING_ROWS = 100;

  /// The number of new rows per second at which the load counts as heavy.
  static final int FLOODED_ROWS = 4_000;

  /// The length of one time slice, if the work can be interrupted that often.
  static final long PIECE_NANOS = TimeUnit.MICROSECONDS.toNanos(200);

  /// The most that one slice counts as work. If it took longer, the process was suspended or the
  /// disk hung.
  static final long WORK_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(100);

  /// How often the rate of new rows is measured.
  static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private static final double SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final LongSupplier rowsEver;
  private final LongSupplier nanoTime;
  private final LongConsumer rest;
  private int factor = CALM;
  private long rows;
  private long lookedAtNanos;
  private long pieceBegunNanos;

  /// @param rowCounter a counter that increases by one with each new row
  /// @param nanoTime the clock
  /// @param sleep sleeps for the given number of nanoseconds
  BackgroundThrottle(LongSupplier rowsEver, LongSupplier nanoTime, LongConsumer rest) {
    this.rowsEver = rowsEver;
    this.nanoTime = nanoTime;
    this.rest = rest;
    rows = rowsEver.getAsLong();
    lookedAtNanos = nanoTime.getAsLong();
    pieceBegunNanos = lookedAtNanos;
  }

  /// Begins a time slice. The time since the last pause does not count as work.
  void begin() {
    pieceBegunNanos = nanoTime.getAsLong();
  }

  /// Pauses if the time slice is used up. Call it wherever the work can be interrupted.
  void breathe() {
    if (nanoTime.getAsLong() - pieceBegunNanos >= PIECE_NANOS) {
      rest.accept(restNanos());
      pieceBegunNanos = nanoTime.getAsLong();
    }
  }

  /// Returns how long to pause after the time slice that has just ended.
  long restNanos() {
    long now = nanoTime.getAsLong();
    if (now - lookedAtNanos >= LOOK_NANOS) {
      look(now);
    }
    return Math.min(now - pieceBegunNanos, WORK_NANOS_MAX) * factor;
  }

  private void look(long now) {
    long ever = rowsEver.getAsLong();
    double rowsPerSecond = (ever - rows) * SECOND_NANOS / (now - lookedAtNanos);
    rows = ever;
    lookedAtNanos = now;
    int unlessFlooded = rowsPerSecond < WRITING_ROWS ? CALM : WRITING;
    factor = rowsPerSecond < FLOODED_ROWS ? unlessFlooded : FLOODED;
  }
}
