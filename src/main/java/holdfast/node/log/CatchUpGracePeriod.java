package holdfast.node.log;

import java.time.Duration;
import java.util.ArrayDeque;

/// Gives absent members a grace period in which to fetch log entries before those entries are
/// deleted. The period elapses only while this server is running and knows a primary, because a
/// member cannot fetch anything while the whole cluster is off or suspended. Restarting this server
/// restarts the period. Owned by the replica thread.
final class CatchUpGracePeriod {
  /// How long an entry must have been available before it may be deleted.
  static final Duration MIN = Duration.ofDays(3);

  /// Interval between two samples of the commit index.
  private static final long SAMPLE_INTERVAL_NANOS = Duration.ofHours(1).toNanos();

  /// The maximum time that one `onTime` call adds to the grace period's elapsed time. Calls are
  /// normally less than a second apart, so a longer gap means that the process was not running.
  private static final long GAP_NANOS_MAX = Duration.ofSeconds(10).toNanos();

  /// Records that the commit index was `index` when `ranNanos` of grace time had elapsed.
  private record Sample(long index, long ranNanos) {}

  private final ArrayDeque<Sample> samples = new ArrayDeque<>();
  private long ranNanos;
  private long calledNanos;
  private boolean hadPrimary;
  private long fetchable;

  void onTime(long nowNanos, boolean hasPrimary, long commitIndex) {
    if (hadPrimary && hasPrimary) {
      ranNanos += Math.min(nowNanos - calledNanos, GAP_NANOS_MAX);
    }
    calledNanos = nowNanos;
    hadPrimary = hasPrimary;
    if (samples.isEmpty() || ranNanos - samples.getLast().ranNanos() >= SAMPLE_INTERVAL_NANOS) {
      samples.addLast(new Sample(commitIndex, ranNanos));
    }
    while (ranNanos - samples.getFirst().ranNanos() >= MIN.toNanos()) {
      fetchable = samples.removeFirst().index();
    }
  }

  /// Returns the last log index whose grace period has ended, which means that members have been
  /// able to fetch the entry for at least `MIN`. Returns 0 if there is no such index.
  long fetchable() {
    return fetchable;
  }
}
