package holdfast.node.status;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// The cluster's time as far as this server knows it: what the primary told last, or the time of
/// the last applied command if that is later, and what has passed since. So it goes on while nobody
/// writes. The replica thread sets it, any thread reads it.
final class ClusterTime {
  private final LongSupplier nanoTime;
  private volatile Reading last;

  /// The time was `ms` when `System.nanoTime` was `nanos`.
  private record Reading(long ms, long nanos) {}

  /// @param appliedMs time of the last applied command, ms since the epoch
  ClusterTime(long appliedMs, LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.last = new Reading(appliedMs, nanoTime.getAsLong());
  }

  /// Milliseconds since the epoch.
  long now() {
    Reading reading = last;
    return reading.ms() + TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong() - reading.nanos());
  }

  void onApplied(long ms) {
    if (ms > now()) {
      onTold(ms);
    }
  }

  /// The time may go back a little here: the cluster's runs slower while it is ahead of the clocks.
  void onTold(long ms) {
    last = new Reading(ms, nanoTime.getAsLong());
  }
}
