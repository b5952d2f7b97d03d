package holdfast.node.status;

import holdfast.util.MonotonicClock;
import java.util.concurrent.TimeUnit;

/// This server's estimate of the cluster time. It starts from the time that the primary last
/// reported, or from the timestamp of the last applied command if that is later. The time elapsed
/// since then is added, so the estimate advances even without writes. Written by the replica
/// thread; readable from any thread.
final class ClusterTimeEstimate {
  private final MonotonicClock monotonic;
  private volatile Reading last;

  /// The time was `ms` when `System.nanoTime` was `nanos`.
  private record Reading(long ms, long nanos) {}

  /// @param appliedMs time of the last applied command, ms since the epoch
  ClusterTimeEstimate(long appliedMs, MonotonicClock monotonic) {
    this.monotonic = monotonic;
    this.last = new Reading(appliedMs, monotonic.nanos());
  }

  /// Returns the time in milliseconds since the epoch.
  long now() {
    Reading reading = last;
    return reading.ms() + TimeUnit.NANOSECONDS.toMillis(monotonic.nanos() - reading.nanos());
  }

  void onApplied(long ms) {
    if (ms > now()) {
      onReported(ms);
    }
  }

  /// Adopts the cluster time that the primary reported. The estimate may step back slightly as a
  /// result. That happens because the estimate always advances at normal speed, whereas the primary
  /// slows the cluster time down while it is ahead of the servers' wall clocks.
  void onReported(long ms) {
    last = new Reading(ms, monotonic.nanos());
  }
}
