package holdfast.node.members;

import holdfast.node.status.HealthMonitor;
import holdfast.replication.Event;
import holdfast.replication.Replica;
import holdfast.replication.Role;
import holdfast.replication.log.ServerId;
import java.util.Comparator;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Transfers the primary role if this server's disk is much slower than a backup's disk. A slow
/// primary delays every write. A slow backup does not delay writes, as long as the other servers
/// form a quorum. Owned by the replica thread.
final class SlowDiskMonitor {
  /// How many times faster the successor's disk must be.
  static final long FASTER_FACTOR_MIN = 4;

  /// Minimum interval between attempts to transfer the primary role.
  static final long ATTEMPT_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final Logger log = LoggerFactory.getLogger(SlowDiskMonitor.class);

  private final ServerId self;
  private Optional<Long> attemptNanos = Optional.empty();

  SlowDiskMonitor(ServerId self) {
    this.self = self;
  }

  /// Returns true if an fsync latency of `ms` is slow compared with `otherMs`.
  static boolean isSlow(long ms, long otherMs) {
    return ms >= HealthMonitor.SLOW_SYNC_MS && ms >= FASTER_FACTOR_MIN * otherMs;
  }

  /// Returns a request to transfer the role to the voter with the fastest disk, if this server's
  /// disk is much slower.
  ///
  /// @param syncMs returns a server's fsync latency
  Optional<Event> check(Replica replica, ToLongFunction<ServerId> syncMs, long nowNanos) {
    boolean recently =
        attemptNanos.isPresent() && nowNanos - attemptNanos.get() < ATTEMPT_INTERVAL_NANOS;
    long own = syncMs.applyAsLong(self);
    if (replica.role() != Role.PRIMARY
        || own < HealthMonitor.SLOW_SYNC_MS
        || recently
        || replica.handingOver()
        || !replica.committedInOwnTerm()) {
      return Optional.empty();
    }
    Optional<ServerId> fastest =
        replica.membership().voters().stream()
            .filter(voter -> !voter.equals(self) && replica.isInSync(voter))
            .min(Comparator.comparingLong(syncMs));
    if (fastest.isEmpty() || !isSlow(own, syncMs.applyAsLong(fastest.get()))) {
      return Optional.empty();
    }
    attemptNanos = Optional.of(nowNanos);
    log.warn(
        "slow disk: fsync takes {} ms here and {} ms on server {}; transferring the primary role to that server",
        own,
        syncMs.applyAsLong(fastest.get()),
        fastest.get());
    return Optional.of(new Event.TakeOverRequested(fastest));
  }
}
