package holdfast.node.pending;

import holdfast.api.ErrorCode;
import holdfast.api.service.RequestRejectedException;
import holdfast.node.log.Applier;
import holdfast.node.members.ClusterClock;
import holdfast.node.members.CommandVersions;
import holdfast.node.status.ClusterStatusTable;
import holdfast.replication.Replica;
import holdfast.replication.Role;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.Timeline;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/// Decides whether writes and read indexes can reach a primary now, and which one. Term and primary
/// change after a step of the core, never during one. Owned by the replica thread.
public final class PrimaryRoute {
  private final Replica replica;
  private final ClusterClock clock;
  private final ClusterStatusTable statusTable;
  private final CommandVersions versions;
  private final BooleanSupplier diskFull;
  private final Applier applier;
  private long term;
  private Optional<ServerId> primary = Optional.empty();

  /// @param diskFull whether this server's disk is full
  public PrimaryRoute(
      Replica replica,
      ClusterClock clock,
      ClusterStatusTable statusTable,
      CommandVersions versions,
      BooleanSupplier diskFull,
      Applier applier) {
    this.replica = replica;
    this.clock = clock;
    this.statusTable = statusTable;
    this.versions = versions;
    this.diskFull = diskFull;
    this.applier = applier;
    this.term = replica.term();
  }

  /// Adopts the core's term and primary.
  void update() {
    term = replica.term();
    primary = replica.primary();
  }

  /// The term after the last step.
  public long term() {
    return term;
  }

  /// The primary after the last step.
  public Optional<ServerId> primary() {
    return primary;
  }

  /// Whether a term belongs to this server's timeline. Indexes and terms of other timelines must be
  /// ignored: there, the same index holds another command (survivor rule 5).
  public boolean isOwnTimeline(long otherTerm) {
    return Timeline.of(otherTerm).equals(Timeline.of(term));
  }

  /// Whether there is a primary that takes writes, and a link to it.
  public boolean isOpen() {
    if (isLocal()) {
      return !replica.handingOver() && !clock.waitsToJump();
    }
    return primary.isPresent() && statusTable.isLinked(primary.get());
  }

  /// Whether this server is the primary.
  boolean isLocal() {
    return replica.role() == Role.PRIMARY;
  }

  /// The clock that stamps commands while this server is primary.
  ClusterClock clock() {
    return clock;
  }

  boolean isDiskFull() {
    return diskFull.getAsBoolean();
  }

  /// Why this command is refused: some member cannot read it.
  Optional<RequestRejectedException> refusalOf(byte[] body) {
    return versions.refusal(body);
  }

  /// Why all writes are refused now.
  Optional<RequestRejectedException> refusal() {
    if (statusTable.lacksRoom(replica)) {
      return Optional.of(
          new RequestRejectedException(
              ErrorCode.DISK_FULL,
              "not done: the disks of so many servers are full that no majority can store it; repeat later"));
    }
    return isDiskFull() ? Optional.of(diskFullRefusal()) : Optional.empty();
  }

  /// Whether this server cannot apply an entry that another one has applied.
  public boolean isOvertaken() {
    return applier.stopped().isPresent()
        && statusTable.isAnotherPast(applier.appliedIndex(), replica);
  }

  /// Why the writes of this server's own clients are rejected: it would never learn their outcome.
  /// As primary it still takes forwarded writes, which their servers may be able to apply.
  Optional<RequestRejectedException> applyRefusal() {
    return applier
        .stopped()
        .map(entry ->
            new RequestRejectedException(
                isOvertaken() ? ErrorCode.SHUTTING_DOWN : ErrorCode.NO_PRIMARY,
                "write rejected: this server cannot apply log entry %d; use another server"
                    .formatted(entry.index())));
  }

  /// A backup with a full disk could forward the write, but never apply it. Without a primary, no
  /// other server is better.
  RequestRejectedException diskFullRefusal() {
    return isLocal() || primary.isEmpty()
        ? new RequestRejectedException(
            ErrorCode.DISK_FULL, "not done: the disk of this server is full; repeat later")
        : new RequestRejectedException(
            ErrorCode.SHUTTING_DOWN,
            "not done: the disk of this server is full; use another server");
  }
}
