package holdfast.node.status;

import java.util.Collection;
import java.util.concurrent.TimeUnit;

/// Computes how many server failures the uploaded files can survive. That is one fewer than the
/// number of *complete* members, which have every file that is *due*.
///
/// A new file is stored on a majority of the voters, so it survives any failure that the log
/// survives. That no longer holds once the membership changes or a copy becomes corrupt. So a file
/// is due on every member once the membership has changed since it was sent, or after
/// `GRACE_NANOS`.
///
/// The `files` thread reports this server's files. Everything else is owned by the replica thread.
public final class FileCoverage {
  /// A file becomes due after one to two of these periods. Members normally fetch it much sooner.
  static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(10);

  private volatile boolean hasFiles;
  private volatile long heldIndex;

  /// The commit index at the previous sample and at the latest sample.
  private long dueIndex;

  private long sampledIndex;
  private long sampledNanos;

  FileCoverage(long commitIndex, long nowNanos) {
    dueIndex = commitIndex;
    sampledIndex = commitIndex;
    sampledNanos = nowNanos;
  }

  /// Records that this server has seen a file, or a message with one. No file is due before that.
  /// May be called from any thread.
  public void onFileSeen() {
    hasFiles = true;
  }

  /// Records that this server has the files of all commands up to `index`, except lost ones. May be
  /// called from any thread.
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

  /// Returns true if a member that has the files up to `held` is complete.
  ///
  /// @param membershipIndex the log index of the latest membership
  boolean isComplete(long held, long membershipIndex) {
    return !hasFiles || held >= Math.max(dueIndex, membershipIndex);
  }

  /// Returns how many of the `tolerated` failures could lose a file.
  ///
  /// @param held the `heldIndex` of each member that is up
  int withheld(int tolerated, Collection<Long> held, long membershipIndex) {
    long complete = held.stream().filter(index -> isComplete(index, membershipIndex)).count();
    return hasFiles ? Math.clamp(tolerated - (complete - 1), 0, tolerated) : 0;
  }
}
