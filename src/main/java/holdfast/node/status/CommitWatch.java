package holdfast.node.status;

import holdfast.api.ServerStatus;
import java.time.Duration;
import java.util.Optional;

/// Detects a primary that cannot commit. It watches the primary's row of STATUS, so it works on
/// backups too, and writes nothing to the log. Owned by the replica thread.
final class CommitWatch {
  /// How long the primary may hold an uncommitted entry without committing any.
  static final Duration STALL_MIN = Duration.ofSeconds(10);

  /// Present while the primary has an uncommitted entry.
  private Optional<Wait> wait = Optional.empty();

  /// @param sinceNanos when uncommitted entries were first seen in `term` after `commitIndex`
  private record Wait(long term, long commitIndex, long sinceNanos) {}

  /// Returns the stall, if there is one.
  ///
  /// @param primary the primary's row, or empty if there is no primary
  Optional<Condition> update(Optional<ServerStatus> primary, long nowNanos) {
    if (primary.filter(row -> row.lastIndex() > row.commitIndex()).isEmpty()) {
      wait = Optional.empty();
      return Optional.empty();
    }
    ServerStatus row = primary.get();
    wait =
        wait.filter(old -> old.term() == row.term() && old.commitIndex() == row.commitIndex())
            .or(() -> Optional.of(new Wait(row.term(), row.commitIndex(), nowNanos)));
    Duration age = Duration.ofNanos(nowNanos - wait.orElseThrow().sinceNanos());
    return age.compareTo(STALL_MIN) < 0
        ? Optional.empty()
        : Optional.of(new Condition.CommitStalled(row.member().id(), age));
  }
}
