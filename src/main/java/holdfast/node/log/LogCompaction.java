package holdfast.node.log;

import holdfast.replication.Replica;
import holdfast.replication.log.LogPosition;
import holdfast.storage.Store;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.wire.CommandCodec;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.function.LongSupplier;

/// Deletes log files beyond `log.keep`, and old ones, as `LogCut` decides; also damaged ones. Owned
/// by the replica thread.
public final class LogCompaction {
  /// The pause between two attempts to shorten a log that is too long.
  private static final long PAUSE_NANOS = Duration.ofMillis(10).toNanos();

  /// How often old entries are looked for.
  static final long AGE_CHECK_NANOS = Duration.ofSeconds(10).toNanos();

  /// Older entries are deleted from a short log, too, in command time. The log has the text of
  /// messages that were deleted since (docs/OPERATING.md).
  static final long AGE_MS_MAX = Duration.ofDays(3).toMillis();

  private final Store store;
  private final long keepBytes;
  private final LongSupplier appliedByAll;
  private final LongSupplier heldByVoters;
  private final LongSupplier nanoTime;
  private final TimeToReturn timeToReturn = new TimeToReturn();
  private long pinnedIndex = Long.MAX_VALUE;

  /// When to try again to shorten a log that is too long, and when to look for old entries.
  private long lengthCheckNanos;

  private long ageCheckNanos;

  /// @param appliedByAll the last log index that every member is known to have applied
  /// @param heldByVoters the last log index that every voter holds which follows the primary
  /// @param nanoTime as `System.nanoTime`
  public LogCompaction(
      Store store,
      long keepBytes,
      LongSupplier appliedByAll,
      LongSupplier heldByVoters,
      LongSupplier nanoTime) {
    this.store = store;
    this.keepBytes = keepBytes;
    this.appliedByAll = appliedByAll;
    this.heldByVoters = heldByVoters;
    this.nanoTime = nanoTime;
    this.lengthCheckNanos = nanoTime.getAsLong();
    this.ageCheckNanos = lengthCheckNanos;
  }

  /// Keeps the entries after `index` until the next call; `Long.MAX_VALUE`: keeps none.
  public void pin(long index) {
    pinnedIndex = index;
  }

  /// Must be called about once a second.
  public void onTime(long nowNanos, Replica replica) {
    timeToReturn.onTime(nowNanos, replica.primary().isPresent(), replica.commitIndex());
  }

  /// Whether the log has grown by `log.keep` since a member lost its vote. None of that may be
  /// deleted, because the member may return with a log of its own to compare it with (survivor rule
  /// 8). Computed at each call: while writes are refused for this reason, no step runs that would
  /// update a stored result.
  public boolean isFull() {
    return store.logBytesSinceFreeze() > keepBytes;
  }

  /// Deletes what may be deleted, if a check is due. Only whole files are deleted, so a log that
  /// was too long once stays a little longer than `log.keep`, and still has old entries to delete.
  public void run(Replica replica) {
    store.corruptUpTo().ifPresent(last -> dropDamaged(replica, last));
    long now = nanoTime.getAsLong();
    if (store.logBytes() > keepBytes && now - lengthCheckNanos >= 0) {
      lengthCheckNanos = now + PAUSE_NANOS;
      store
          .compact(cut(replica, true).upTo(), keepBytes)
          .ifPresent(start -> moveStart(replica, start));
    }
    if (now - ageCheckNanos >= 0) {
      ageCheckNanos = now + AGE_CHECK_NANOS;
      store.compact(cut(replica, false).upTo(), 0).ifPresent(start -> moveStart(replica, start));
    }
  }

  /// Drops the entries up to `last` as far as they are applied. The core gives them up even before
  /// their file can go: its last entries may wait for the very member that now needs a snapshot.
  private void dropDamaged(Replica replica, long last) {
    long upTo = Math.min(last, applied(replica));
    var _ = store.compact(upTo, 0);
    replica.termAt(upTo).ifPresent(term -> moveStart(replica, new LogPosition(term, upTo)));
  }

  private static void moveStart(Replica replica, LogPosition start) {
    if (start.index() > replica.compactedPosition().index()) {
      replica.onCompacted(start);
    }
  }

  private long applied(Replica replica) {
    return Math.min(store.committedIndex(), replica.appliedAndSynced());
  }

  private LogCut cut(Replica replica, boolean forLength) {
    long applied = applied(replica);
    long deleted = replica.compactedPosition().index();
    return LogCut.of(
        new LogCut.Facts(
            forLength ? store.logBytes() : 0,
            keepBytes,
            deleted,
            applied,
            pinnedIndex,
            heldByVoters.getAsLong(),
            forLength ? 0 : lastOld(deleted + 1, applied),
            appliedByAll.getAsLong(),
            timeToReturn.fetchable()));
  }

  /// The last old entry from `first` to `last`; 0: none. Entry times never decrease.
  private long lastOld(long first, long last) {
    if (first > last || !isOld(first, last)) {
      return 0;
    }
    long old = first;
    long young = last + 1;
    while (young - old > 1) {
      long middle = (old + young) / 2;
      if (isOld(middle, last)) {
        old = middle;
      } else {
        young = middle;
      }
    }
    return old;
  }

  /// An entry without a time counts as the one after it. A damaged one counts as old: it is
  /// applied, and of no use to any member.
  private boolean isOld(long index, long last) {
    try {
      for (long next = index; next <= last; next++) {
        OptionalLong time = CommandCodec.timeOf(store.read(next, 1, 0).getFirst().command());
        if (time.isPresent()) {
          return time.getAsLong() <= store.chat().time() - AGE_MS_MAX;
        }
      }
      return false;
    } catch (DiskFailedException e) {
      if (e.corruptFile().isEmpty()) {
        throw e;
      }
      return true;
    }
  }
}
