package holdfast.node.log;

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
  /// that has to be compared with them (survivor rule 8).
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
      store.compact(decide(replica, false).upTo(), 0).ifPresent(start -> moveStart(replica, start));
    }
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
    return CompactionDecision.of(
        new CompactionDecision.Inputs(
            forLength ? store.logBytes() : 0,
            keepBytes,
            deleted,
            applied,
            pinnedIndex,
            heldByVoters.getAsLong(),
            forLength ? 0 : lastOld(deleted + 1, applied),
            appliedByAll.getAsLong(),
            gracePeriod.fetchable()));
  }

  /// Returns the index of the last entry between `first` and `last` that exceeds the maximum age,
  /// or 0 if there is none. A binary search works because entry times never decrease.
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

  /// Returns true if the entry at `index` is older than `AGE_MS_MAX`. If the entry has no
  /// timestamp, the next timestamp in the log is used. A corrupt entry counts as old because it is
  /// no longer useful: this server has already applied it, and cannot send it to any member.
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
