package holdfast.node.log;

import java.time.Duration;
import java.util.ArrayDeque;

/// Tracks which log entries absent members have had enough time to fetch. Only time during which
/// this server was running and knew a primary counts, because clocks also advance while the whole
/// cluster is off or suspended. A restart resets the count. Owned by the replica thread.
final class CatchUpGracePeriod {
  /// How long an entry must have been available before it may be deleted.
  static final Duration MIN = Duration.ofDays(3);

  /// Interval between two samples of the commit index.
  private static final long SAMPLE_INTERVAL_NANOS = Duration.ofHours(1).toNanos();

  /// The most that one gap between calls can count. Calls are normally less than a second apart, so
  /// a longer gap means that the process was not running.
  private static final long GAP_NANOS_MAX = Duration.ofSeconds(10).toNanos();

  /// A sample: the commit index after the cluster had run for `ranNanos`.
  private record Sample(long index, long ranNanos) {}

  private final ArrayDeque<Sample> samples = new ArrayDeque<>();
  private long ranNanos;
  private long calledNanos;
  private boolean hadPrimary;
  private long fetchable;

  /// @param lastIndex the commit index
  void onTime(long nowNanos, boolean hasPrimary, long lastIndex) {
    if (hadPrimary && hasPrimary) {
      ranNanos += Math.min(nowNanos - calledNanos, GAP_NANOS_MAX);
    }
    calledNanos = nowNanos;
    hadPrimary = hasPrimary;
    if (samples.isEmpty() || ranNanos - samples.getLast().ranNanos() >= SAMPLE_INTERVAL_NANOS) {
      samples.addLast(new Sample(lastIndex, ranNanos));
    }
    while (ranNanos - samples.getFirst().ranNanos() >= MIN.toNanos()) {
      fetchable = samples.removeFirst().index();
    }
  }

  /// Returns the last index that has been available for at least `MIN`, or 0 if there is none.
  long fetchable() {
    return fetchable;
  }
}
