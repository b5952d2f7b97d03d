package holdfast.node.pending;

import java.util.concurrent.TimeUnit;

/// Detects that this backup is too far behind the primary to serve clients, for example while it
/// waits for a snapshot. A server responds to a write only once it has applied it, so writes sent
/// through such a backup would time out. Owned by the replica thread.
///
/// The lag is measured repeatedly, as the time that this server needs to reach an index that the
/// primary has applied. The server lags from the moment a measurement exceeds `LAG_NANOS_MAX` until
/// a later one stays below it.
final class ApplyLag {
  /// Equal to the default request timeout.
  static final long LAG_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);

  /// At most this much of the time between two updates counts as lag. A process that was paused
  /// usually catches up at once, and need not send its clients away.
  private static final long INTERVAL_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);

  private long targetIndex;
  private long waitedNanos;
  private long updatedNanos;
  private boolean isLagging;

  /// Continues the current measurement, or begins the next one. Call it several times a second.
  ///
  /// @param primaryIndex the primary's applied index, or 0 if this server follows no primary
  void update(long appliedIndex, long primaryIndex, long nowNanos) {
    if (primaryIndex <= appliedIndex) {
      isLagging = false;
      restart(primaryIndex);
    } else if (targetIndex <= appliedIndex) {
      isLagging = waitedNanos >= LAG_NANOS_MAX;
      restart(primaryIndex);
    } else {
      waitedNanos += Math.min(nowNanos - updatedNanos, INTERVAL_NANOS_MAX);
      isLagging |= waitedNanos >= LAG_NANOS_MAX;
    }
    updatedNanos = nowNanos;
  }

  private void restart(long index) {
    targetIndex = index;
    waitedNanos = 0;
  }

  boolean isLagging() {
    return isLagging;
  }
}
