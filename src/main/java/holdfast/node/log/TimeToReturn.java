package holdfast.node.log;

import java.time.Duration;
import java.util.ArrayDeque;

/// Finds the log entries that members which were away had time to fetch. Only time counts in which
/// this server ran and knew a primary; clocks also advance while the whole cluster is off or
/// suspended. Resets at each start. Owned by the replica thread.
final class TimeToReturn {
  /// How long an entry can be fetched before it may be deleted.
  static final Duration MIN = Duration.ofDays(3);

  /// How often the end of the log is recorded.
  private static final long MARK_NANOS = Duration.ofHours(1).toNanos();

  /// Calls are less than a second apart. After a longer gap only this much counts, because the
  /// process did not run.
  private static final long GAP_NANOS_MAX = Duration.ofSeconds(10).toNanos();

  /// The last entry when the cluster had run for `ranNanos`.
  private record Mark(long index, long ranNanos) {}

  private final ArrayDeque<Mark> marks = new ArrayDeque<>();
  private long ranNanos;
  private long calledNanos;
  private boolean hadPrimary;
  private long fetchable;

  /// @param lastIndex the last entry that is committed
  void onTime(long nowNanos, boolean hasPrimary, long lastIndex) {
    if (hadPrimary && hasPrimary) {
      ranNanos += Math.min(nowNanos - calledNanos, GAP_NANOS_MAX);
    }
    calledNanos = nowNanos;
    hadPrimary = hasPrimary;
    if (marks.isEmpty() || ranNanos - marks.getLast().ranNanos() >= MARK_NANOS) {
      marks.addLast(new Mark(lastIndex, ranNanos));
    }
    while (ranNanos - marks.getFirst().ranNanos() >= MIN.toNanos()) {
      fetchable = marks.removeFirst().index();
    }
  }

  /// The last entry that could be fetched for `MIN`; 0: none.
  long fetchable() {
    return fetchable;
  }
}
