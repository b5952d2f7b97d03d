package holdfast.storage.index;

import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/// Determines how long the search indexer pauses. The more messages arrive, the longer it pauses,
/// because on a small machine it competes with them for the processors. All servers of a cluster
/// have this work at the same time, since they have the same messages.
///
/// Work is done in pieces of 0.2 ms with a pause after each. A thread that wakes up must wait for
/// the running one, and Linux lets that one continue for up to about 3 ms. Shorter pieces would
/// cost more in wake-ups and cold caches.
///
/// For one thread.
final class BackgroundThrottle {
  /// Pauses last this many times as long as the work before them: on a server with hardly any
  /// writes,
  static final int CALM = 1;

  /// on one with some writes,
  static final int WRITING = 25;

  /// and on one with very many writes.
  static final int FLOODED = 40;

  /// From this number of new rows per second a server counts as writing.
  static final int WRITING_ROWS = 100;

  /// From this number of new rows per second a server counts as flooded.
  static final int FLOODED_ROWS = 4_000;

  /// The length of one piece of work, where the work can be interrupted.
  static final long PIECE_NANOS = TimeUnit.MICROSECONDS.toNanos(200);

  /// No more of a piece counts as work. If it took longer, the process was paused, or the disk
  /// hung.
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

  /// @param rowsEver a number that grows by one with each new row
  /// @param nanoTime the clock
  /// @param rest waits for this many nanoseconds
  BackgroundThrottle(LongSupplier rowsEver, LongSupplier nanoTime, LongConsumer rest) {
    this.rowsEver = rowsEver;
    this.nanoTime = nanoTime;
    this.rest = rest;
    rows = rowsEver.getAsLong();
    lookedAtNanos = nanoTime.getAsLong();
    pieceBegunNanos = lookedAtNanos;
  }

  /// Begins a piece of work. The time since the last pause does not count.
  void begin() {
    pieceBegunNanos = nanoTime.getAsLong();
  }

  /// Pauses if the piece of work has lasted long enough. Call it wherever the work can be
  /// interrupted.
  void breathe() {
    if (nanoTime.getAsLong() - pieceBegunNanos >= PIECE_NANOS) {
      rest.accept(restNanos());
      pieceBegunNanos = nanoTime.getAsLong();
    }
  }

  /// How long to pause after the piece of work that has just ended.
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
