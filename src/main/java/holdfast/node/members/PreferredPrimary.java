package holdfast.node.members;

import holdfast.replication.Event;
import holdfast.replication.PrimaryPreference;
import holdfast.replication.Replica;
import holdfast.replication.Role;
import holdfast.replication.log.ServerId;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Transfers the primary role to a server that ranks higher than this server in
/// `primary.preference`, once that server has been in sync for a while. Owned by the replica
/// thread.
final class PreferredPrimary {
  /// How long a preferred server must have been in sync before the primary role is transferred to
  /// it.
  static final long IN_SYNC_NANOS_MIN = TimeUnit.SECONDS.toNanos(10);

  /// Minimum interval between attempts, because each attempt briefly stops writes.
  static final long ATTEMPT_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

  private static final Logger log = LoggerFactory.getLogger(PreferredPrimary.class);

  private final ServerId self;
  private final PrimaryPreference preference;

  /// The time since which each preferred server has been in sync.
  private final Map<ServerId, Long> inSyncSince = new HashMap<>();

  private Optional<Long> attemptNanos = Optional.empty();

  PreferredPrimary(ServerId self, PrimaryPreference preference) {
    this.self = self;
    this.preference = preference;
  }

  /// Returns a request to transfer the role if a preferred server has been in sync for long enough.
  ///
  /// @param isEligible whether a server's disk and database are good enough for a primary
  Optional<Event> check(Replica replica, Predicate<ServerId> isEligible, long nowNanos) {
    if (preference.equals(PrimaryPreference.NONE)) {
      return Optional.empty();
    }
    if (replica.role() != Role.PRIMARY || !replica.committedInOwnTerm()) {
      inSyncSince.clear();
      return Optional.empty();
    }
    updateInSync(replica, isEligible, nowNanos);
    boolean recently =
        attemptNanos.isPresent() && nowNanos - attemptNanos.get() < ATTEMPT_INTERVAL_NANOS;
    if (recently || replica.handingOver()) {
      return Optional.empty();
    }
    Optional<ServerId> best =
        inSyncSince.entrySet().stream()
            .filter(entry -> nowNanos - entry.getValue() >= IN_SYNC_NANOS_MIN)
            .map(Map.Entry::getKey)
            .reduce((one, other) -> preference.prefers(one, other) ? one : other);
    if (best.isPresent()) {
      attemptNanos = Optional.of(nowNanos);
      log.info(
          "server {} is the preferred primary and has caught up: transferring the primary role to it",
          best.get());
    }
    return best.map(target -> new Event.TakeOverRequested(Optional.of(target)));
  }

  private void updateInSync(Replica replica, Predicate<ServerId> isEligible, long nowNanos) {
    Set<ServerId> inSync = new HashSet<>();
    for (ServerId voter : replica.membership().voters()) {
      boolean qualifies =
          preference.prefers(voter, self) && replica.isInSync(voter) && isEligible.test(voter);
      if (qualifies) {
        inSync.add(voter);
        inSyncSince.putIfAbsent(voter, nowNanos);
      }
    }
    inSyncSince.keySet().retainAll(inSync);
  }
}
