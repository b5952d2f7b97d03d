package holdfast.node.status;

import holdfast.api.ServerStatus;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/// Detects a primary that cannot commit. It watches the primary's row of STATUS, so it works on
/// backups too, and writes nothing to the log. Owned by the replica thread.
///
/// Time without a primary does not count, but an election does not restart the count either: a
/// primary that cannot commit may lose and regain its role every few seconds.
final class CommitWatch {
  /// How long the primary may hold an uncommitted entry without committing any.
  static final Duration STALL_MIN = Duration.ofSeconds(10);

  /// The last commit index that a primary reported.
  private long commitIndex;

  /// How long primaries have held uncommitted entries since the last commit.
  private long waitedNanos;

  /// The time of the previous update, if there were uncommitted entries then.
  private OptionalLong previousNanos = OptionalLong.empty();

  /// Returns the stall, if there is one.
  ///
  /// @param primary the primary's row, or empty if there is no primary
  Optional<Condition> update(Optional<ServerStatus> primary, long nowNanos) {
    if (primary.isEmpty()) {
      previousNanos = OptionalLong.empty();
      return Optional.empty();
    }
    ServerStatus row = primary.get();
    boolean isWaiting = row.lastIndex() > row.commitIndex();
    if (isWaiting && row.commitIndex() == commitIndex) {
      waitedNanos += nowNanos - previousNanos.orElse(nowNanos);
    } else {
      waitedNanos = 0;
    }
    commitIndex = row.commitIndex();
    previousNanos = isWaiting ? OptionalLong.of(nowNanos) : OptionalLong.empty();
    return waitedNanos < STALL_MIN.toNanos()
        ? Optional.empty()
        : Optional.of(
            new Condition.CommitStalled(row.member().id(), Duration.ofNanos(waitedNanos)));
  }
}
