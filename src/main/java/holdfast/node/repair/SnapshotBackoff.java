package holdfast.node.repair;

import holdfast.replication.log.ServerId;
import holdfast.util.Backoff;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Limits how often a member is sent a snapshot: immediately the first time, then with exponential
/// back-off until it catches up. This keeps a member that cannot catch up from occupying the
/// primary.
final class SnapshotBackoff {
  static final Backoff DELAY = new Backoff(Duration.ofSeconds(10), Duration.ofMinutes(10));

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
    tried.put(peer, new Tried(times, nowNanos + DELAY.after(times).toNanos()));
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
