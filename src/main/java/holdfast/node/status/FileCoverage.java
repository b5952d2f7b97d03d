package holdfast.node.status;

import java.util.Collection;
import java.util.concurrent.TimeUnit;

/// Computes how many server failures the uploaded files can survive. The result is the number of
/// *complete* members minus one. A member is complete if it has every file that is *due*, meaning
/// that all members should have fetched the file by now.
///
/// A newly uploaded file is not due yet. It was stored on a majority of the voters, so it survives
/// the same failures as the log. That guarantee ends when the membership changes or a copy becomes
/// corrupt. A file therefore becomes due at the next membership change, or after a grace period,
/// whichever comes first.
///
/// The `files` thread reports this server's files. Everything else is owned by the replica thread.
public final class FileCoverage {
  /// Interval at which the commit index is sampled. Every member is expected to have an uploaded
  /// file between one and two intervals after the commit of the entry that references it. Members
  /// normally fetch the file much sooner.
  static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(10);

  private volatile boolean hasFiles;
  private volatile long heldIndex;

  /// The commit index is sampled every `GRACE_NANOS`. `sampledIndex` is the latest sample, and
  /// `dueIndex` is the one before. Every member should by now have the files that the log
  /// references up to `dueIndex`.
  private long dueIndex;

  private long sampledIndex;
  private long sampledNanos;

  FileCoverage(long commitIndex, long nowNanos) {
    dueIndex = commitIndex;
    sampledIndex = commitIndex;
    sampledNanos = nowNanos;
  }

  /// Records that this server has seen an uploaded file, or a message with an attached file. Until
  /// this is called, every member counts as having all files. May be called from any thread.
  public void onFileSeen() {
    hasFiles = true;
  }

  /// Records that this server has all uploaded files referenced by the log up to `index`, except
  /// for files that are lost. May be called from any thread.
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

  /// Returns true if a member has every file that it should have by now.
  ///
  /// @param held the log index up to which the member has all files
  /// @param membershipIndex the log index of the latest membership
  boolean isComplete(long held, long membershipIndex) {
    return !hasFiles || held >= Math.max(dueIndex, membershipIndex);
  }

  /// Returns the amount by which missing copies of uploaded files reduce the cluster's fault
  /// tolerance. For example, if the log survives two server failures but the files survive only
  /// one, the result is 1.
  ///
  /// @param tolerated the number of server failures that the log survives
  /// @param held the `heldIndex` of each member that is up
  int withheld(int tolerated, Collection<Long> held, long membershipIndex) {
    long complete = held.stream().filter(index -> isComplete(index, membershipIndex)).count();
    return hasFiles ? Math.clamp(tolerated - (complete - 1), 0, tolerated) : 0;
  }
}
