package holdfast.node.repair;

import holdfast.replication.log.ServerId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/// Limits how often a member is sent a snapshot: immediately the first time, then with exponential
/// back-off until it catches up. This keeps a member that cannot catch up from occupying the
/// primary.
final class SnapshotBackoff {
  /// The delay after the first unsuccessful snapshot. It doubles with each further one.
  static final long DELAY_NANOS_MIN = TimeUnit.SECONDS.toNanos(10);

  static final long DELAY_NANOS_MAX = TimeUnit.MINUTES.toNanos(10);

  private record Tried(int times, long notBeforeNanos) {}

  private final Map<ServerId, Tried> tried = new HashMap<>();

  /// Returns the first of `candidates` whose back-off has expired.
  Optional<ServerId> next(List<ServerId> candidates, long nowNanos) {
    return candidates.stream()
        .filter(peer -> {
          Tried before = tried.get(peer);
          return before == null || nowNanos - before.notBeforeNanos() >= 0;
        })
        .findFirst();
  }

  /// Records the start of a snapshot for `peer`.
  void onStarted(ServerId peer, long nowNanos) {
    int times = attempts(peer) + 1;
    long delay = DELAY_NANOS_MIN;
    for (int i = 1; i < times && delay < DELAY_NANOS_MAX; i++) {
      delay *= 2;
    }
    tried.put(peer, new Tried(times, nowNanos + Math.min(delay, DELAY_NANOS_MAX)));
  }

  /// Resets the back-off of `peer`, which has caught up.
  void caughtUp(ServerId peer) {
    tried.remove(peer);
  }

  /// Resets all back-offs. Called when this server loses the primary role, because the aborted
  /// transfers were not the members' fault.
  void clear() {
    tried.clear();
  }

  /// Returns the number of snapshots started for `peer` since it last caught up.
  int attempts(ServerId peer) {
    return Optional.ofNullable(tried.get(peer)).map(Tried::times).orElse(0);
  }
}
