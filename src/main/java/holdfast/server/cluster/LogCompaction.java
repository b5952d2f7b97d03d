package holdfast.server.cluster;

import holdfast.replication.Replica;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.LogPosition;
import holdfast.storage.Store;
import holdfast.wire.CommandCodec;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongSupplier;

/// Deletes applied log entries beyond `log.keep`, and old ones, as `LogCut` decides, in small
/// passes. Each pass is part of a transaction of the replica thread, and writes wait for it. Owned
/// by the replica thread.
final class LogCompaction {
  /// The maximum number of bytes that a pass reads and deletes. A row of the log fits.
  static final long PASS_BYTES = 1L << 20;

  /// If the log grows by more between two passes, the next one deletes this multiple of that, so
  /// that no load outruns the deletion.
  private static final int GROWTH_FACTOR = 2;

  /// The pause between two passes over a log that is too long, unless it has grown by `PASS_BYTES`.
  private static final long PAUSE_NANOS = Duration.ofMillis(100).toNanos();

  /// The pause between two passes that delete old entries. They are overwritten with zeros, which
  /// takes time from the syncs of writes, and there is no hurry.
  static final long OLD_PAUSE_NANOS = Duration.ofSeconds(1).toNanos();

  /// How often old entries are looked for while there are none that may be deleted.
  static final long AGE_CHECK_NANOS = Duration.ofSeconds(10).toNanos();

  /// Older entries are deleted from a short log, too, in command time. The log has the text of
  /// messages that were deleted since (docs/OPERATING.md).
  static final long AGE_MS_MAX = Duration.ofDays(3).toMillis();

  /// Keeps the log's last row, however old it is.
  private static final long LAST_ROW_BYTES = 1;

  private final Store store;
  private final long keepBytes;
  private final LongSupplier appliedByAll;
  private final LongSupplier nanoTime;
  private final TimeToReturn timeToReturn = new TimeToReturn();
  private long pinnedIndex = Long.MAX_VALUE;

  /// When the next pass is due.
  private long passNanos;

  /// When to look for old entries again.
  private long ageCheckNanos;

  /// Whether old entries may be deleted, or the last pass deleted something, so that there may be
  /// more.
  private boolean mayHaveMore;

  /// The size of the log after the last pass.
  private long bytesAfterPass;

  /// @param appliedByAll the last log index that every member is known to have applied
  /// @param nanoTime as `System.nanoTime`
  LogCompaction(Store store, long keepBytes, LongSupplier appliedByAll, LongSupplier nanoTime) {
    this.store = store;
    this.keepBytes = keepBytes;
    this.appliedByAll = appliedByAll;
    this.nanoTime = nanoTime;
    this.passNanos = nanoTime.getAsLong();
    this.ageCheckNanos = passNanos;
    this.bytesAfterPass = store.logBytes();
  }

  /// Keeps the entries after `index` until the next call; `Long.MAX_VALUE`: keeps none.
  void pin(long index) {
    pinnedIndex = index;
  }

  /// Must be called about once a second.
  void onTime(long nowNanos, Replica replica, long appliedIndex) {
    timeToReturn.onTime(nowNanos, replica.primary().isPresent(), replica.commitIndex());
    if (!mayHaveMore && nowNanos - ageCheckNanos >= 0) {
      ageCheckNanos = nowNanos + AGE_CHECK_NANOS;
      mayHaveMore = cut(replica, appliedIndex).upTo() > replica.compacted().index();
    }
  }

  /// Whether the log has grown by `log.keep` since a member lost its vote. None of that may be
  /// deleted, because the member may return with a log of its own to compare it with (survivor rule
  /// 8). Computed at each call: while writes are refused for this reason, no transaction runs that
  /// would update a stored result.
  boolean isFull() {
    return store.logBytesSinceHeld() > keepBytes;
  }

  /// Whether a pass is due although nothing is written.
  boolean isDue() {
    return mayHaveMore && nanoTime.getAsLong() - passNanos >= 0;
  }

  /// Runs a pass as part of the store's open transaction, if one is due.
  void run(Replica replica, long appliedIndex) {
    long now = nanoTime.getAsLong();
    long grown = store.logBytes() - bytesAfterPass;
    boolean tooLong = isTooLong();
    boolean due = now - passNanos >= 0 || (tooLong && grown >= PASS_BYTES);
    if (!due || !(tooLong || mayHaveMore)) {
      return;
    }
    Optional<LogPosition> start =
        store.compact(
            cut(replica, appliedIndex).upTo(),
            tooLong ? keepBytes : LAST_ROW_BYTES,
            Math.max(PASS_BYTES, GROWTH_FACTOR * grown));
    start.filter(at -> at.index() > replica.compacted().index()).ifPresent(replica::compacted);
    mayHaveMore = start.isPresent();
    bytesAfterPass = store.logBytes();
    passNanos = now + (tooLong ? PAUSE_NANOS : OLD_PAUSE_NANOS);
  }

  private boolean isTooLong() {
    return store.logBytes() > keepBytes;
  }

  private LogCut cut(Replica replica, long appliedIndex) {
    // A rollback may undo applied but uncommitted entries, which are then needed again. It may also
    // undo a deletion; the core need not know that.
    long applied = Math.min(appliedIndex, store.committedIndex());
    long deleted = replica.compacted().index();
    return LogCut.of(
        new LogCut.Facts(
            store.logBytes(),
            keepBytes,
            deleted,
            applied,
            pinnedIndex,
            isTooLong() ? 0 : lastOld(deleted + 1, applied),
            appliedByAll.getAsLong(),
            timeToReturn.fetchable()));
  }

  /// The last old entry among the next `PASS_BYTES` of the log from `first` to `last`; 0: none. An
  /// entry without a time counts as the one after it.
  private long lastOld(long first, long last) {
    long old = 0;
    if (first <= last) {
      long timeMax = store.chat().time() - AGE_MS_MAX;
      for (LogEntry entry : store.read(first, Integer.MAX_VALUE, PASS_BYTES)) {
        OptionalLong time = CommandCodec.timeOf(entry.command());
        if (time.isPresent() && time.getAsLong() > timeMax) {
          return old;
        }
        old = time.isPresent() ? entry.index() : old;
      }
    }
    return Math.min(old, last);
  }

  /// Finds the log entries that members which were away had time to fetch. Only time counts in
  /// which this server ran and knew a primary; clocks also advance while the whole cluster is off
  /// or suspended. Counts anew after each start. Owned by the replica thread.
  static final class TimeToReturn {
    /// How long an entry can be fetched before it may be deleted.
    static final Duration MIN = Duration.ofDays(3);

    /// How often the end of the log is recorded.
    private static final long MARK_NANOS = Duration.ofHours(1).toNanos();

    /// Calls are less than a second apart. After a longer gap only this much counts, because the
    /// process did not run.
    private static final long GAP_NANOS_MAX = Duration.ofSeconds(10).toNanos();

    /// The last entry when the cluster had run for `ranNanos`.
    private record Mark(long index, long ranNanos) {}

    private final ArrayDeque<Mark> marks = new ArrayDeque<>();
    private long ranNanos;
    private long calledNanos;
    private boolean hadPrimary;
    private long fetchable;

    /// @param lastIndex the last entry that is committed
    void onTime(long nowNanos, boolean hasPrimary, long lastIndex) {
      if (hadPrimary && hasPrimary) {
        ranNanos += Math.min(nowNanos - calledNanos, GAP_NANOS_MAX);
      }
      calledNanos = nowNanos;
      hadPrimary = hasPrimary;
      if (marks.isEmpty() || ranNanos - marks.getLast().ranNanos() >= MARK_NANOS) {
        marks.addLast(new Mark(lastIndex, ranNanos));
      }
      while (ranNanos - marks.getFirst().ranNanos() >= MIN.toNanos()) {
        fetchable = marks.removeFirst().index();
      }
    }

    /// The last entry that could be fetched for `MIN`; 0: none.
    long fetchable() {
      return fetchable;
    }
  }
}
