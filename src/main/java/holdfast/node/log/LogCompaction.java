package holdfast.node.log;

import holdfast.chat.model.ChatLimits;
import holdfast.replication.Replica;
import holdfast.replication.log.LogPosition;
import holdfast.storage.Store;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.util.MonotonicClock;
import holdfast.wire.CommandCodec;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.function.LongSupplier;

/// Deletes log files that exceed `log.keep`, are old, or are corrupt. [CompactionDecision] decides
/// which entries may be deleted. Owned by the replica thread.
public final class LogCompaction {
  /// Interval between attempts to shorten a log that is too long.
  private static final long LENGTH_CHECK_NANOS = Duration.ofMillis(10).toNanos();

  /// Interval between checks for old entries.
  static final long AGE_CHECK_NANOS = Duration.ofSeconds(10).toNanos();

  /// Entries older than this, in cluster time, are deleted even if the log is short. Otherwise the
  /// text of deleted messages would stay in the log indefinitely (docs/OPERATING.md).
  static final long AGE_MS_MAX = Duration.ofDays(3).toMillis();

  /// The time within which the documents promise to erase deleted text.
  static final long ERASURE_MS = Duration.ofDays(4).toMillis();

  private final Store store;
  private final long keepBytes;
  private final LongSupplier appliedByAll;
  private final LongSupplier heldByVoters;
  private final MonotonicClock monotonic;
  private final CatchUpGracePeriod gracePeriod = new CatchUpGracePeriod();
  private long pinnedIndex = Long.MAX_VALUE;

  /// The times of the next length check and the next age check.
  private long lengthCheckNanos;

  private long ageCheckNanos;

  /// Whether the last age check, and the one before it, had to keep entries beyond `ERASURE_MS`.
  private boolean isLate;

  private boolean wasLate;

  /// @param appliedByAll the last log index that every member is known to have applied
  /// @param heldByVoters the last log index held by every voter that follows the primary
  public LogCompaction(
      Store store,
      long keepBytes,
      LongSupplier appliedByAll,
      LongSupplier heldByVoters,
      MonotonicClock monotonic) {
    this.store = store;
    this.keepBytes = keepBytes;
    this.appliedByAll = appliedByAll;
    this.heldByVoters = heldByVoters;
    this.monotonic = monotonic;
    this.lengthCheckNanos = monotonic.nanos();
    this.ageCheckNanos = lengthCheckNanos;
  }

  /// Prevents the deletion of the entries after `index`, replacing any earlier pin. Pass
  /// `Long.MAX_VALUE` to release the pin.
  public void pin(long index) {
    pinnedIndex = index;
  }

  /// Must be called about once a second.
  public void onTime(long nowNanos, Replica replica) {
    gracePeriod.onTime(nowNanos, replica.primary().isPresent(), replica.commitIndex());
  }

  /// Returns true if more than `log.keep` bytes have been written to the log since a member lost
  /// its vote. Those entries cannot be deleted, because the member may return with a divergent log
  /// that has to be compared with them (DESIGN, rule 33).
  ///
  /// The result must not be cached. While writes are rejected because of this limit, the core runs
  /// no steps, so a cached value would never be refreshed.
  public boolean isFull() {
    return store.logBytesSinceFreeze() > keepBytes;
  }

  /// Compacts the log if a length check or an age check is due. The age check also runs while the
  /// log is too long. Otherwise it might never run: only whole files are deleted, so the log can
  /// stay slightly longer than `log.keep` indefinitely.
  public void run(Replica replica) {
    store.corruptUpTo().ifPresent(last -> dropCorrupt(replica, last));
    long now = monotonic.nanos();
    if (store.logBytes() > keepBytes && now - lengthCheckNanos >= 0) {
      lengthCheckNanos = now + LENGTH_CHECK_NANOS;
      store
          .compact(decide(replica, true).upTo(), keepBytes)
          .ifPresent(start -> moveStart(replica, start));
    }
    if (now - ageCheckNanos >= 0) {
      ageCheckNanos = now + AGE_CHECK_NANOS;
      long upTo = decide(replica, false).upTo();
      store.compact(upTo, 0).ifPresent(start -> moveStart(replica, start));
      wasLate = isLate;
      isLate = mustKeepOverdue(replica, upTo);
    }
  }

  /// Returns true if entries are kept for another member although their text should have been
  /// erased. One check is not enough, because the members have not reported yet after a start.
  public boolean isErasureOverdue() {
    return isLate && wasLate;
  }

  private boolean mustKeepOverdue(Replica replica, long upTo) {
    if (!store.hasState()) {
      return false;
    }
    long deleted = replica.compactedPosition().index();
    // The store deletes nothing while a member is outside.
    long kept = (store.chat().dedupFreeze().outside() ? deleted : Math.max(deleted, upTo)) + 1;
    long applied = applied(replica);
    return kept <= applied && isOld(kept, applied, store.chat().time() - ERASURE_MS);
  }

  /// Discards the corrupt start of the log, up to `last` or to the applied index if that is lower.
  ///
  /// The core is told to drop these entries even if their file cannot be deleted yet, so that a
  /// member that needs them is sent a snapshot. Waiting for the deletion could deadlock: the file
  /// can be deleted only after all of its entries are committed, and committing them may require
  /// that member to catch up first.
  private void dropCorrupt(Replica replica, long last) {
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

  private CompactionDecision decide(Replica replica, boolean forLength) {
    long applied = applied(replica);
    long deleted = replica.compactedPosition().index();
    long old = 0;
    long fetchable = gracePeriod.fetchable();
    if (!forLength && deleted < applied) {
      long now = store.chat().time();
      // The grace period measures real time, of which more passes than of a cluster time that is
      // ahead of the clocks.
      old = Math.max(fetchable, lastOld(deleted + 1, applied, now - AGE_MS_MAX));
      // That period never ends on a server that restarts every day. Deduplication entries expire
      // after a day of running time, whatever the restarts, and members could fetch during it.
      long expired = store.chat().dedupFreeze().retentionStart(now, ChatLimits.DAY_MS);
      fetchable = Math.max(fetchable, lastOld(deleted + 1, Math.min(old, applied), expired));
    }
    return CompactionDecision.of(
        new CompactionDecision.Inputs(
            forLength ? store.logBytes() : 0,
            keepBytes,
            deleted,
            applied,
            pinnedIndex,
            heldByVoters.getAsLong(),
            old,
            appliedByAll.getAsLong(),
            fetchable));
  }

  /// Returns the index of the last entry between `first` and `last` that is not newer than `time`,
  /// or 0 if there is none. A binary search works because entry times never decrease.
  private long lastOld(long first, long last, long time) {
    if (first > last || !isOld(first, last, time)) {
      return 0;
    }
    long old = first;
    long young = last + 1;
    while (young - old > 1) {
      long middle = (old + young) / 2;
      if (isOld(middle, last, time)) {
        old = middle;
      } else {
        young = middle;
      }
    }
    return old;
  }

  /// Returns true if the entry at `index` is not newer than `limit`. If the entry has no timestamp,
  /// the next timestamp in the log is used. A corrupt entry counts as old because it is no longer
  /// useful: this server has already applied it, and cannot send it to any member.
  private boolean isOld(long index, long last, long limit) {
    try {
      for (long next = index; next <= last; next++) {
        OptionalLong time = CommandCodec.timeOf(store.read(next, 1, 0).getFirst().command());
        if (time.isPresent()) {
          return time.getAsLong() <= limit;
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
