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
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;

/// Decides where writes and read index requests must be sent, and whether that primary is currently
/// reachable. Keeps its own copy of the term and the primary, and updates the copy only between
/// steps of the core. Owned by the replica thread.
public final class PrimaryRoute {
  private final Replica replica;
  private final ClusterClock clock;
  private final ClusterStatusTable statusTable;
  private final CommandVersions versions;
  private final BooleanSupplier diskFull;
  private final Applier applier;
  private final ApplyLag lag;
  private long term;
  private Optional<ServerId> primary = Optional.empty();

  /// @param diskFull whether this server's disk is full
  public PrimaryRoute(
      Replica replica,
      ClusterClock clock,
      ClusterStatusTable statusTable,
      CommandVersions versions,
      BooleanSupplier diskFull,
      Applier applier,
      Duration requestTimeout) {
    this.replica = replica;
    this.clock = clock;
    this.statusTable = statusTable;
    this.versions = versions;
    this.diskFull = diskFull;
    this.applier = applier;
    this.lag = new ApplyLag(requestTimeout);
    this.term = replica.term();
  }

  /// Adopts the core's term and primary.
  void update() {
    term = replica.term();
    primary = replica.primary();
  }

  /// Measures how far this server is behind the primary.
  void onTime(long nowNanos) {
    long applied = applier.appliedIndex();
    OptionalLong primaryIndex =
        isLocal() ? OptionalLong.of(applied) : statusTable.appliedByPrimary(replica);
    lag.update(applied, primaryIndex, nowNanos);
  }

  /// Returns the term as of the last step.
  public long term() {
    return term;
  }

  /// Returns the primary as of the last step.
  public Optional<ServerId> primary() {
    return primary;
  }

  /// Returns true if `otherTerm` belongs to this server's timeline. Indexes and terms of other
  /// timelines must be ignored, because the same index holds a different command there (DESIGN,
  /// rule 30).
  public boolean isOwnTimeline(long otherTerm) {
    return Timeline.of(otherTerm).equals(Timeline.of(term));
  }

  /// Returns true if there is a reachable primary that accepts writes.
  public boolean isOpen() {
    if (isLocal()) {
      return !replica.handingOver() && !clock.waitsToJump();
    }
    return primary.isPresent() && statusTable.isLinked(primary.get());
  }

  /// Returns true if this server is the primary.
  boolean isLocal() {
    return replica.role() == Role.PRIMARY;
  }

  /// Returns the clock that timestamps commands while this server is primary.
  ClusterClock clock() {
    return clock;
  }

  boolean isDiskFull() {
    return diskFull.getAsBoolean();
  }

  /// Returns a rejection if some member may be too old to read the command.
  Optional<RequestRejectedException> versionRejection(byte[] body) {
    return versions.rejection(body);
  }

  /// Returns why all writes are currently rejected, or empty if they are accepted.
  Optional<RequestRejectedException> rejection() {
    if (statusTable.lacksDiskSpace(replica)) {
      return Optional.of(
          new RequestRejectedException(
              ErrorCode.DISK_FULL,
              "write rejected: no majority of the servers can store it, because too many disks are full; retry later"));
    }
    return isDiskFull() ? Optional.of(diskFullRejection()) : Optional.empty();
  }

  /// Returns true if this server has stopped at a log entry that it cannot read, and another server
  /// has already applied that entry.
  public boolean isOvertaken() {
    return applier.stopped().isPresent()
        && statusTable.isAnotherPast(applier.appliedIndex(), replica);
  }

  /// Returns true if this backup is far behind the primary, for whatever reason; see [ApplyLag].
  public boolean isLagging() {
    return lag.isLagging() && !isLocal();
  }

  /// Returns a rejection if this server has stopped applying its log, or lags far behind. Its own
  /// clients' writes must then be rejected, because it would not learn their outcome in time.
  /// Writes forwarded by backups are still accepted, because a backup may be able to apply them.
  Optional<RequestRejectedException> applyRejection() {
    if (applier.stopped().isPresent()) {
      return Optional.of(
          new RequestRejectedException(
              isOvertaken() ? ErrorCode.SHUTTING_DOWN : ErrorCode.NO_PRIMARY,
              "write rejected: this server cannot apply log entry %d; use another server"
                  .formatted(applier.stopped().get().index())));
    }
    // A full disk has a rejection of its own.
    return isLagging() && !isDiskFull()
        ? Optional.of(RequestRejectedException.lagging())
        : Optional.empty();
  }

  /// Returns the rejection for a write while this server's disk is full. A backup tells the client
  /// to use another server, because it could forward the write but never apply it. The primary, or
  /// a server that knows no primary, tells the client to retry later, because switching servers
  /// would not help.
  RequestRejectedException diskFullRejection() {
    return isLocal() || primary.isEmpty()
        ? new RequestRejectedException(
            ErrorCode.DISK_FULL, "write rejected: the disk of this server is full; retry later")
        : new RequestRejectedException(
            ErrorCode.SHUTTING_DOWN,
            "write rejected: the disk of this server is full; use another server");
  }
}
