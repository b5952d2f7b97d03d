package holdfast.node.pending;

import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/// Detects that this backup is too far behind the primary to serve clients, for example while it
/// waits for a snapshot. A server responds to a write only once it has applied it, so writes sent
/// through such a backup would time out. Owned by the replica thread.
///
/// The lag is measured repeatedly, as the time that this server needs to reach an index that the
/// primary has applied. The server lags from the moment a measurement reaches the limit until a
/// later one stays below half of it, so that a lag near the limit does not disconnect clients again
/// and again. An election does not end that state. A longer time without a primary does, because
/// this server may then be the only one that clients can read from.
final class ApplyLag {
  /// The limit is the request timeout, but at least this long.
  private static final long LIMIT_NANOS_MIN = TimeUnit.SECONDS.toNanos(5);

  /// At most this much of the time between two updates is counted. A process that was paused
  /// usually catches up at once, and need not send its clients away.
  private static final long INTERVAL_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);

  private final long limitNanos;
  private long targetIndex;
  private long waitedNanos;
  private long withoutPrimaryNanos;
  private long updatedNanos;
  private boolean isLagging;

  ApplyLag(Duration requestTimeout) {
    limitNanos = Math.max(LIMIT_NANOS_MIN, requestTimeout.toNanos());
  }

  /// Continues the current measurement, or begins the next one. Call it several times a second.
  ///
  /// @param primaryIndex the primary's applied index, or empty if this server knows no primary
  void update(long appliedIndex, OptionalLong primaryIndex, long nowNanos) {
    long elapsedNanos = Math.clamp(nowNanos - updatedNanos, 0, INTERVAL_NANOS_MAX);
    updatedNanos = nowNanos;
    withoutPrimaryNanos = primaryIndex.isEmpty() ? withoutPrimaryNanos + elapsedNanos : 0;
    if (primaryIndex.isPresent()) {
      measure(appliedIndex, primaryIndex.getAsLong(), elapsedNanos);
    } else if (withoutPrimaryNanos >= limitNanos) {
      isLagging = false;
      restart(0);
    }
  }

  private void measure(long appliedIndex, long primaryIndex, long elapsedNanos) {
    if (appliedIndex >= Math.min(targetIndex, primaryIndex)) {
      isLagging &= waitedNanos >= limitNanos / 2 && appliedIndex < primaryIndex;
      restart(primaryIndex);
    } else {
      waitedNanos += elapsedNanos;
      isLagging |= waitedNanos >= limitNanos;
    }
  }

  private void restart(long index) {
    targetIndex = index;
    waitedNanos = 0;
  }

  boolean isLagging() {
    return isLagging;
  }
}
