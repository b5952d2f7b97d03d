package holdfast.storage.snapshot;

import java.util.concurrent.TimeUnit;

/// Decides whether to compress the next part of a snapshot. Compressing a part halves its size, but
/// takes three times as long as reading it, so it pays off only on a slow link. A link counts as
/// slow if the sender spends much more time waiting between parts than reading them. Every receiver
/// accepts both compressed and uncompressed parts.
final class CompressionChoice {
  /// Parts are compressed while the sender's waiting time exceeds this multiple of its reading
  /// time.
  private static final int WAIT_FACTOR = 5;

  /// The limit of `balanceNanos` in either direction. It determines how quickly the choice adapts.
  private static final long BALANCE_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(100);

  /// A running total of waiting time minus `WAIT_FACTOR` times reading time. Parts are compressed
  /// while it is positive. It starts at its maximum, so the link is initially assumed to be slow.
  private long balanceNanos = BALANCE_NANOS_MAX;

  /// Records the timing of a part, and returns whether to compress it.
  ///
  /// @param waitedNanos the time between the return of the previous part and the request for this
  ///   part
  boolean shouldCompress(long waitedNanos, long readNanos) {
    balanceNanos =
        Math.clamp(
            balanceNanos + waitedNanos - WAIT_FACTOR * readNanos,
            -BALANCE_NANOS_MAX,
            BALANCE_NANOS_MAX);
    return balanceNanos > 0;
  }
}
