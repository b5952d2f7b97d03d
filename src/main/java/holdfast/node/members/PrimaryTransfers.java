package holdfast.node.members;

import holdfast.replication.Event;
import holdfast.replication.PrimaryPreference;
import holdfast.replication.Replica;
import holdfast.replication.Role;
import holdfast.replication.log.ServerId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/// Transfers the primary role if this server cannot apply its log, if its disk is full or slow, or
/// if `primary.preference` ranks another server higher. Owned by the replica thread.
public final class PrimaryTransfers {
  private final Replica replica;
  private final ToLongFunction<ServerId> syncMs;
  private final Supplier<List<ServerId>> suspects;
  private final SlowDiskMonitor slowDisk;
  private final PreferredPrimary preferred;

  /// @param syncMs returns a server's fsync latency
  /// @param suspects supplies the servers whose rows may be corrupt
  public PrimaryTransfers(
      Replica replica,
      PrimaryPreference preference,
      ToLongFunction<ServerId> syncMs,
      Supplier<List<ServerId>> suspects) {
    this.replica = replica;
    this.syncMs = syncMs;
    this.suspects = suspects;
    this.slowDisk = new SlowDiskMonitor(replica.self());
    this.preferred = new PreferredPrimary(replica.self(), preference);
  }

  /// Returns the transfer requests that are due.
  public List<Event> onTime(boolean diskFull, boolean applyStopped, long nowNanos) {
    if (applyStopped) {
      // Let the core choose the successor. It considers only voters that have applied the log entry
      // at which this server has stopped.
      return toAnySuccessor().stream().toList();
    }
    List<Event> requests = new ArrayList<>();
    // Request the transfer on every call while the disk is full, because an earlier transfer may
    // have failed.
    if (diskFull) {
      toAnySuccessor().ifPresent(requests::add);
    }
    slowDisk.check(replica, syncMs, nowNanos).ifPresent(requests::add);
    preferred.check(replica, this::isEligible, nowNanos).ifPresent(requests::add);
    return requests;
  }

  /// Returns a request to transfer the role to any successor, unless a transfer is in progress.
  public Optional<Event> toAnySuccessor() {
    return replica.role() == Role.PRIMARY && !replica.handingOver()
        ? Optional.of(new Event.TakeOverRequested(Optional.empty()))
        : Optional.empty();
  }

  private boolean isEligible(ServerId voter) {
    return !SlowDiskMonitor.isSlow(syncMs.applyAsLong(voter), syncMs.applyAsLong(replica.self()))
        && !suspects.get().contains(voter);
  }
}
