package holdfast.node.status;

import java.util.Collection;
import java.util.concurrent.TimeUnit;

/// Decides how many failures the files of messages survive: one fewer than there are *complete*
/// members, which have every file that is due.
///
/// A new file is on a majority of the voters, so it survives whatever the log survives. That stops
/// being true when the members change or a copy is damaged. So a file is due on every member once
/// the members have changed since it was sent, or after `GRACE_NANOS`.
///
/// The `files` thread reports this server's files; the rest belongs to the replica thread.
public final class FileCoverage {
  /// A file is due after between one and two such periods. Members fetch it much sooner.
  static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(10);

  private volatile boolean hasFiles;
  private volatile long heldIndex;

  /// The commit index at the last but one sample, and at the last one.
  private long dueIndex;

  private long sampledIndex;
  private long sampledNanos;

  FileCoverage(long commitIndex, long nowNanos) {
    dueIndex = commitIndex;
    sampledIndex = commitIndex;
    sampledNanos = nowNanos;
  }

  /// Any thread: this server has seen a file, or a message with one. Until then no file is due.
  public void onFileSeen() {
    hasFiles = true;
  }

  /// Any thread: this server has the files of all commands up to `index`, except for lost ones.
  public void onHeld(long index) {
    heldIndex = index;
  }

  /// See `onHeld`.
  long heldIndex() {
    return heldIndex;
  }

  void onTime(long commitIndex, long nowNanos) {
    if (nowNanos - sampledNanos >= GRACE_NANOS) {
      dueIndex = sampledIndex;
      sampledIndex = commitIndex;
      sampledNanos = nowNanos;
    }
  }

  /// Whether a member that has the files up to `held` is complete.
  ///
  /// @param membershipIndex the log index of the latest membership
  boolean isComplete(long held, long membershipIndex) {
    return !hasFiles || held >= Math.max(dueIndex, membershipIndex);
  }

  /// How many of the `tolerated` failures could cost a file.
  ///
  /// @param held the `heldIndex` of each member that is up
  int withheld(int tolerated, Collection<Long> held, long membershipIndex) {
    long complete = held.stream().filter(index -> isComplete(index, membershipIndex)).count();
    return hasFiles ? Math.clamp(tolerated - (complete - 1), 0, tolerated) : 0;
  }
}
