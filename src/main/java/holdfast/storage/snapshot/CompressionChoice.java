package holdfast.storage.snapshot;

import java.util.concurrent.TimeUnit;

/// Decides whether to compress the next part of a snapshot. Compression halves its size, but takes
/// three times as long as reading it. So it pays off only on a slow link, which is recognized by
/// how long the sender waits between parts. Every receiver reads both forms.
final class CompressionChoice {
  /// Parts are compressed while the sender's waiting time exceeds this multiple of its reading
  /// time.
  private static final int WAIT_FACTOR = 5;

  /// The limit of `balanceNanos` in either direction. It determines how quickly the choice adapts.
  private static final long BALANCE_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(100);

  /// The recent waiting time minus `WAIT_FACTOR` times the reading time. Initially the link is
  /// assumed to be slow.
  private long balanceNanos = BALANCE_NANOS_MAX;

  /// Records the timing of a part, and returns whether to compress it.
  ///
  /// @param waitedNanos the time from returning the previous part until this one was requested
  boolean shouldCompress(long waitedNanos, long readNanos) {
    balanceNanos =
        Math.clamp(
            balanceNanos + waitedNanos - WAIT_FACTOR * readNanos,
            -BALANCE_NANOS_MAX,
            BALANCE_NANOS_MAX);
    return balanceNanos > 0;
  }
}
