package holdfast.storage.snapshot;

import java.util.concurrent.TimeUnit;

/// Decides whether the next part of a copy is compressed. That halves its size, but takes three
/// times as long as reading it. So it pays only on a slow line, which shows in how long the sender
/// waits between parts. Every receiver reads both forms.
final class CompressionChoice {
  /// Parts are compressed while the sender waits more than this many times as long as it reads.
  private static final int WAIT_FACTOR = 5;

  /// The bound of `balanceNanos` in both directions: how quickly the choice follows a change.
  private static final long BALANCE_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(100);

  /// The recent waiting beyond `WAIT_FACTOR`. At first the line counts as slow.
  private long balanceNanos = BALANCE_NANOS_MAX;

  /// Counts a part, and returns whether to compress it.
  ///
  /// @param waitedNanos from the last part until this one was asked for
  boolean compresses(long waitedNanos, long readNanos) {
    balanceNanos =
        Math.clamp(
            balanceNanos + waitedNanos - WAIT_FACTOR * readNanos,
            -BALANCE_NANOS_MAX,
            BALANCE_NANOS_MAX);
    return balanceNanos > 0;
  }
}
