package holdfast.node.status;

import holdfast.api.ServerStats;
import holdfast.replication.Replica;
import holdfast.replication.Role;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/// Detects a disk that is full, nearly full or slow. On the primary, also detects backups that lag.
/// Owned by the replica thread.
public final class HealthMonitor {
  /// A disk whose fsync latency is below this never counts as slow.
  public static final long SLOW_SYNC_MS = 50;

  /// A warning is raised if the disk has fewer free bytes than this. The value is several times the
  /// amount that a busy server writes before it deletes old files.
  static final long DISK_FREE_MIN = 1L << 30;

  /// A backup lags if it lacks entries that were committed at least this long ago.
  static final long LAG_NANOS_MIN = TimeUnit.SECONDS.toNanos(5);

  private static final long BITS_PER_BYTE = 8;
  private static final int PERCENT = 100;

  private final ServerId self;
  private final double ticksPerSecond;

  /// The log index that each backup is expected to reach next, which is an earlier value of the
  /// commit index. A backup counts as lagging if it does not reach its index within
  /// `LAG_NANOS_MIN`.
  private final Map<ServerId, Goal> goals = new HashMap<>();

  /// A committed log index that a backup is expected to reach.
  ///
  /// @param sinceNanos when this server saw that the entry at `index` was committed
  /// @param held the backup's match index at that time
  private record Goal(long index, long sinceNanos, long held) {}

  /// @param tickNanos duration of one tick of the core
  public HealthMonitor(ServerId self, long tickNanos) {
    this.self = self;
    this.ticksPerSecond = (double) TimeUnit.SECONDS.toNanos(1) / tickNanos;
  }

  /// Returns the warnings about this server and its cluster.
  ///
  /// @param syncMs this server's fsync latency
  public List<Condition> warnings(
      Replica replica, ServerStats stats, long syncMs, boolean diskFull, long nowNanos) {
    List<Condition> warnings = new ArrayList<>();
    if (diskFull) {
      warnings.add(new Condition.DiskFull(self));
    }
    // A usage of 0 means that the disk could not be measured.
    if (!diskFull && stats.diskUsed() > 0 && stats.diskFree() < DISK_FREE_MIN) {
      warnings.add(new Condition.DiskLow(self, stats.diskFree()));
    }
    if (syncMs >= SLOW_SYNC_MS) {
      warnings.add(new Condition.DiskSlow(self, syncMs));
    }
    if (replica.role() == Role.PRIMARY) {
      addLagging(replica, warnings, nowNanos);
    } else {
      goals.clear();
    }
    return warnings;
  }

  private void addLagging(Replica replica, List<Condition> warnings, long nowNanos) {
    for (Member member : replica.membership().members()) {
      ServerId id = member.id();
      long held = replica.matchIndex(id);
      Goal goal = goals.get(id);
      // Servers that are down, or need a snapshot, have warnings of their own.
      boolean follows = replica.isUp(id) && !replica.membersNeedingSnapshot().contains(id);
      if (id.equals(self) || !follows || goal == null || held >= goal.index()) {
        goals.put(id, new Goal(replica.commitIndex(), nowNanos, held));
      } else if (nowNanos - goal.sinceNanos() >= LAG_NANOS_MIN) {
        warnings.add(lagging(replica, id, goal, nowNanos));
      }
    }
  }

  /// Returns the warning for a backup that lags: `CatchingUp`, which needs no action, if the lag is
  /// shrinking, and `Behind` otherwise.
  private Condition lagging(Replica replica, ServerId id, Goal goal, long nowNanos) {
    long held = replica.matchIndex(id);
    long lacked = goal.index() - goal.held();
    long lacks = replica.commitIndex() - held;
    double saturatedBitsPerSecond = replica.saturatedBandwidth(id) * ticksPerSecond * BITS_PER_BYTE;
    return lacks < lacked
        ? new Condition.CatchingUp(
            id, PERCENT * (lacked - lacks) / lacked, lacks, saturatedBitsPerSecond)
        : new Condition.Behind(
            id, lacks, Duration.ofNanos(nowNanos - goal.sinceNanos()), saturatedBitsPerSecond);
  }
}
