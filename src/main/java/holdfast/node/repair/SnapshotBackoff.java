package holdfast.node.repair;

import holdfast.replication.log.ServerId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/// Limits how often a member is sent a snapshot: at once the first time, then at growing intervals
/// if it does not catch up. So a member that cannot catch up does not keep the primary copying.
final class SnapshotBackoff {
  /// Pause after the first snapshot without success; it doubles with each further one.
  static final long PAUSE_NANOS_MIN = TimeUnit.SECONDS.toNanos(10);

  static final long PAUSE_NANOS_MAX = TimeUnit.MINUTES.toNanos(10);

  private record Tried(int times, long notBeforeNanos) {}

  private final Map<ServerId, Tried> tried = new HashMap<>();

  /// The first of `candidates` whose pause is over.
  Optional<ServerId> next(List<ServerId> candidates, long nowNanos) {
    return candidates.stream()
        .filter(peer -> {
          Tried before = tried.get(peer);
          return before == null || nowNanos - before.notBeforeNanos() >= 0;
        })
        .findFirst();
  }

  /// Records the start of a snapshot for `peer`.
  void begun(ServerId peer, long nowNanos) {
    int times = timesTried(peer) + 1;
    long pause = PAUSE_NANOS_MIN;
    for (int i = 1; i < times && pause < PAUSE_NANOS_MAX; i++) {
      pause *= 2;
    }
    tried.put(peer, new Tried(times, nowNanos + Math.min(pause, PAUSE_NANOS_MAX)));
  }

  /// `peer` has caught up: resets its pause.
  void caughtUp(ServerId peer) {
    tried.remove(peer);
  }

  /// This server is not primary any more: what it began was no failure of the members.
  void clear() {
    tried.clear();
  }

  /// The number of snapshots begun for `peer` since it last caught up.
  int timesTried(ServerId peer) {
    return Optional.ofNullable(tried.get(peer)).map(Tried::times).orElse(0);
  }
}
