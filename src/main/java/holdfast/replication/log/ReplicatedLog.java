package holdfast.replication.log;

import holdfast.util.Check;
import holdfast.util.ProcessEnd.LostData;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// The log as the core sees it: the term of every index that is kept, the entries that are not
/// synced or applied yet, and a bounded number of older ones. Anything older is read through
/// `LogReader`.
///
/// Invariant: compacted <= applied <= commit index <= last, and synced <= last. An entry can be
/// committed before it is on this server's own disk.
public final class ReplicatedLog {
  private final LogReader reader;
  private final MembershipHistory memberships;
  private final long cacheBytesMax;

  /// The first index of each run of entries with the same term, mapped to that term. Covers all
  /// kept entries.
  private final TreeMap<Long, Long> runs = new TreeMap<>();

  private final EntryWindow window;

  /// Entries appended since `takeUnsaved`: the tail of `window`.
  private final List<LogEntry> unsaved = new ArrayList<>();

  private final boolean hasState;

  private LogPosition compacted;
  private LogPosition last;
  private long syncedIndex;
  private long appliedIndex;
  private long commitIndex;

  /// See `StoredLog.doubtTerm`. Invariant: 0, or at least the term of the last entry. No lost entry
  /// can follow one of a later term, so with such an entry the log is what it would be without the
  /// damage.
  private long doubtTerm;

  /// See `Event.ApplyStopped`.
  private boolean isApplyStopped;

  /// The end of the range already counted in `windowBytesBehind`: applied and synced.
  private long cachedIndex;

  /// Bytes of commands in the window that are applied and synced.
  private long cachedBytes;

  public ReplicatedLog(
      StoredLog stored, LogReader reader, MembershipReader membershipReader, long cacheBytesMax) {
    this.reader = reader;
    this.memberships =
        new MembershipHistory(
            stored.configured(), stored.memberships(), membershipReader, stored.appliedIndex());
    this.cacheBytesMax = cacheBytesMax;
    this.hasState = stored.hasState();
    this.compacted = stored.compacted();
    this.last = stored.last();
    this.doubtTerm = last.term() > stored.doubtTerm() ? 0 : stored.doubtTerm();
    this.syncedIndex = last.index();
    this.appliedIndex = stored.appliedIndex();
    this.commitIndex = stored.appliedIndex();
    this.cachedIndex = appliedIndex;
    this.window = new EntryWindow(last.index() + 1);
    for (LogPosition first : stored.terms()) {
      runs.put(first.index(), first.term());
    }
    Check.that(
        compacted.index() <= appliedIndex && appliedIndex <= last.index(),
        "stored log: compacted %s, applied %d, last %s",
        compacted,
        appliedIndex,
        last);
    Check.that(
        last.equals(compacted)
            || (runs.firstKey() == compacted.index() + 1
                && runs.lastEntry().getValue() == last.term()),
        "stored log: terms %s do not cover %s to %s",
        runs,
        compacted,
        last);
    commit(stored.commitIndex());
  }

  /// See `StoredLog.hasState`.
  public boolean hasState() {
    return hasState;
  }

  public MembershipHistory memberships() {
    return memberships;
  }

  public LogPosition last() {
    return last;
  }

  /// Returns whether this log may lack entries that the server has acknowledged.
  public boolean isInDoubt() {
    return doubtTerm > 0;
  }

  /// The latest position at which this log may have ended without damage. Votes compare with it, so
  /// a server in doubt grants only votes that it would have granted with the lost entries.
  public LogPosition lastPossible() {
    return isInDoubt() ? new LogPosition(doubtTerm, Long.MAX_VALUE) : last;
  }

  /// Gives up the entries that may be lost.
  public void endDoubt() {
    doubtTerm = 0;
  }

  public LogPosition compacted() {
    return compacted;
  }

  public long syncedIndex() {
    return syncedIndex;
  }

  public long appliedIndex() {
    return appliedIndex;
  }

  public long commitIndex() {
    return commitIndex;
  }

  /// The term of the entry at `index`. Empty if it is compacted or beyond the end. Index 0 has term
  /// 0.
  public Optional<Long> termAt(long index) {
    if (index == compacted.index()) {
      return Optional.of(compacted.term());
    }
    if (index < compacted.index() || index > last.index()) {
      return Optional.empty();
    }
    return Optional.of(runs.floorEntry(index).getValue());
  }

  public LogPosition positionAt(long index) {
    Optional<Long> term = termAt(index);
    Check.that(term.isPresent(), "no term for index %d of %s to %s", index, compacted, last);
    return new LogPosition(term.orElseThrow(), index);
  }

  /// Returns whether the log has the entry at `position`. Compacted entries are committed, so they
  /// match any primary's log (Leader Completeness, thesis §3.6.3).
  public boolean matches(LogPosition position) {
    return position.index() < compacted.index()
        || termAt(position.index()).equals(Optional.of(position.term()));
  }

  /// Where the primary should probe next after a REPLICATE whose `prev` did not match (thesis
  /// §3.5); see `PeerMessage.ReplicateConflict`.
  public LogPosition conflictAt(long prevIndex) {
    if (prevIndex > last.index()) {
      return new LogPosition(0, last.index() + 1);
    }
    requireUncommitted(prevIndex);
    Map.Entry<Long, Long> run = runs.floorEntry(prevIndex);
    // Committed entries cannot differ, so the search ends there.
    return new LogPosition(run.getValue(), Math.max(run.getKey(), commitIndex + 1));
  }

  /// The last index of `term`, if the log has an entry of it.
  public Optional<Long> lastIndexOf(long term) {
    for (Map.Entry<Long, Long> run : runs.descendingMap().entrySet()) {
      if (run.getValue() == term) {
        Long next = runs.higherKey(run.getKey());
        return Optional.of(next == null ? last.index() : next - 1);
      }
      if (run.getValue() < term) {
        break;
      }
    }
    return Optional.empty();
  }

  public void append(LogEntry entry) {
    Check.that(entry.index() == last.index() + 1, "append %s after %s", entry, last);
    Check.that(entry.term() >= last.term(), "append %s after %s", entry, last);
    if (runs.isEmpty() || runs.lastEntry().getValue() != entry.term()) {
      runs.put(entry.index(), entry.term());
    }
    window.append(entry);
    unsaved.add(entry);
    last = entry.position();
    if (entry.term() > doubtTerm) {
      endDoubt();
    }
    memberships.append(entry);
  }

  /// Merges a primary's entries after a matching position. Entries that are already here stay, so
  /// that a late duplicate never shortens the log. The first entry that differs is removed with all
  /// after it (thesis §3.5).
  public void merge(List<LogEntry> entries) {
    for (LogEntry entry : entries) {
      if (entry.index() <= last.index() && !matches(entry.position())) {
        truncateFrom(entry.index());
      }
      if (entry.index() > last.index()) {
        append(entry);
      }
    }
  }

  /// @param index of an entry that differs from the primary's
  private void requireUncommitted(long index) {
    if (index <= commitIndex) {
      throw new EntriesLostException(
          "the primary's log lacks entry %d, which this server knows to be committed: an operator has accepted its loss (`holdfast check accept-loss`), or other disks have lost data; keep the directory, which may have the only copy, and replace this server (`holdfast replace`)"
              .formatted(index));
    }
  }

  private void truncateFrom(long index) {
    requireUncommitted(index);
    while (!unsaved.isEmpty() && unsaved.getLast().index() >= index) {
      unsaved.removeLast();
    }
    window.removeFrom(index);
    runs.tailMap(index, true).clear();
    memberships.truncateFrom(index);
    last = runs.isEmpty() ? compacted : new LogPosition(runs.lastEntry().getValue(), index - 1);
    syncedIndex = Math.min(syncedIndex, last.index());
  }

  public void commit(long index) {
    Check.that(
        index >= commitIndex && index <= last.index(),
        "commit %d after %d, last is %s",
        index,
        commitIndex,
        last);
    commitIndex = index;
    memberships.committedUpTo(index);
  }

  /// Records that the log is on disk up to `position`. A sync that began before a truncation may
  /// report a position that is no longer in the log; it is ignored.
  public void synced(LogPosition position) {
    if (!matches(position)) {
      return;
    }
    long handedOut = unsaved.isEmpty() ? last.index() : unsaved.getFirst().index() - 1;
    syncedIndex = Math.max(syncedIndex, Math.min(position.index(), handedOut));
    trim();
  }

  public void applied(long index) {
    Check.that(index <= commitIndex, "applied %d, committed is %d", index, commitIndex);
    appliedIndex = Math.max(appliedIndex, index);
    memberships.appliedUpTo(appliedIndex);
    trim();
  }

  /// Records that nothing more is applied. Committed entries then leave memory as applied ones do.
  public void stopApplying() {
    isApplyStopped = true;
  }

  /// Whether `stopApplying` was called.
  public boolean isApplyStopped() {
    return isApplyStopped;
  }

  /// How much of a match up to `index` may be acknowledged in this step's `sendAfterSync`: what
  /// this step's sync, or an earlier one, makes durable.
  public long acknowledgeable(long index) {
    return unsaved.isEmpty() ? Math.min(index, syncedIndex) : index;
  }

  /// Returns the entries to write in this step.
  public List<LogEntry> takeUnsaved() {
    List<LogEntry> taken = List.copyOf(unsaved);
    unsaved.clear();
    return taken;
  }

  public boolean inMemory(long index) {
    return window.holds(index);
  }

  /// Reads entries from `fromIndex`: at most `entriesMax`, and at most `bytesMax` bytes of
  /// commands, but at least one unless they are applied and damaged on disk.
  public List<LogEntry> entries(long fromIndex, int entriesMax, long bytesMax) {
    Check.that(
        fromIndex > compacted.index() && fromIndex <= last.index() && entriesMax >= 1,
        "%d entries from %d of a log from %s to %s",
        entriesMax,
        fromIndex,
        compacted,
        last);
    if (!window.holds(fromIndex)) {
      return entriesOnDisk(fromIndex, entriesMax, bytesMax);
    }
    List<LogEntry> found = new ArrayList<>();
    long bytes = 0;
    for (long i = fromIndex; i <= last.index() && found.size() < entriesMax; i++) {
      LogEntry entry = window.at(i);
      bytes += entry.command().length;
      if (bytes > bytesMax && !found.isEmpty()) {
        break;
      }
      found.add(entry);
    }
    return found;
  }

  private List<LogEntry> entriesOnDisk(long fromIndex, int entriesMax, long bytesMax) {
    // The disk may still have a tail that was replaced in memory, so never read as far as the
    // window.
    int max = (int) Math.min(entriesMax, window.firstIndex() - fromIndex);
    List<LogEntry> found = reader.read(fromIndex, max, bytesMax);
    Check.that(
        (!found.isEmpty() || fromIndex <= commitIndex) && found.size() <= max,
        "%d entries of %d",
        found.size(),
        max);
    for (int i = 0; i < found.size(); i++) {
      LogEntry entry = found.get(i);
      Check.that(
          entry.index() == fromIndex + i && matches(entry.position()),
          "the disk has %s where %s belongs",
          entry,
          positionAt(fromIndex + i));
    }
    return found;
  }

  public void compacted(LogPosition upTo) {
    Check.that(
        upTo.index() <= cachedIndex && upTo.index() >= compacted.index() && matches(upTo),
        "compact to %s, applied and synced is %d, compacted %s",
        upTo,
        cachedIndex,
        compacted);
    long firstKept = upTo.index() + 1;
    if (firstKept <= last.index()) {
      runs.put(firstKept, runs.floorEntry(firstKept).getValue());
    }
    runs.headMap(firstKept, false).clear();
    compacted = upTo;
    while (window.firstIndex() < firstKept && window.holds(window.firstIndex())) {
      removeFirst();
    }
  }

  private void trim() {
    long behind = Math.min(isApplyStopped ? commitIndex : appliedIndex, syncedIndex);
    for (; cachedIndex < behind; cachedIndex++) {
      if (window.holds(cachedIndex + 1)) {
        cachedBytes += window.at(cachedIndex + 1).command().length;
      }
    }
    while (cachedBytes > cacheBytesMax) {
      removeFirst();
    }
  }

  private void removeFirst() {
    LogEntry removed = window.removeFirst();
    Check.that(removed.index() <= cachedIndex, "entry %s leaves memory too early", removed);
    cachedBytes -= removed.command().length;
  }

  public void checkInvariants() {
    Check.that(
        compacted.index() <= appliedIndex
            && appliedIndex <= commitIndex
            && commitIndex <= last.index(),
        "compacted %s, applied %d, committed %d, last %s",
        compacted,
        appliedIndex,
        commitIndex,
        last);
    Check.that(
        syncedIndex <= last.index() - unsaved.size(),
        "synced %d, last %s, %d not handed out",
        syncedIndex,
        last,
        unsaved.size());
    Check.that(
        window.endIndex() == last.index() + 1 && window.firstIndex() <= syncedIndex + 1,
        "in memory %d to %d, synced %d, last %s",
        window.firstIndex(),
        window.endIndex() - 1,
        syncedIndex,
        last);
  }

  /// This server's log, or the primary's, lacks entries that were acknowledged: a disk has lost
  /// them, or is an older copy. A vote may be lost, too (Raft thesis §3.8).
  public static final class EntriesLostException extends IllegalStateException implements LostData {
    private static final long serialVersionUID = 1L;

    /// @param acknowledged the index of the last entry that the primary knows to be here
    public EntriesLostException(long acknowledged, LogPosition last) {
      super(
          "this server has acknowledged the log up to entry %d, but its disk has it up to %d: it was brought back from an older copy, or the disk has lost data; keep the directory, and replace this server (`holdfast replace`)"
              .formatted(acknowledged, last.index()));
    }

    private EntriesLostException(String remedy) {
      super(remedy);
    }

    @Override
    public Optional<String> remedy() {
      return Optional.of(getMessage());
    }
  }

  /// A contiguous range of entries in memory that grows at the end and shrinks at both ends.
  private static final class EntryWindow {
    /// The number of free slots at the front from which the rest is moved down.
    private static final int FREE_SLOTS_MAX = 1_024;

    /// A placeholder for removed entries, so that they can be garbage-collected.
    private static final LogEntry GONE = new LogEntry(0, 0, new byte[0]);

    private final ArrayList<LogEntry> slots = new ArrayList<>();
    private int head;
    private long firstIndex;

    /// @param firstIndex the index of the first entry to be appended
    EntryWindow(long firstIndex) {
      this.firstIndex = firstIndex;
    }

    /// The first entry's index; if empty, the index of the next entry.
    long firstIndex() {
      return firstIndex;
    }

    /// One past the last entry's index.
    long endIndex() {
      return firstIndex + slots.size() - head;
    }

    boolean holds(long index) {
      return index >= firstIndex && index < endIndex();
    }

    LogEntry at(long index) {
      Check.that(holds(index), "entry %d is not in memory", index);
      return slots.get(head + (int) (index - firstIndex));
    }

    void append(LogEntry entry) {
      Check.that(entry.index() == endIndex(), "entry %s after index %d", entry, endIndex() - 1);
      slots.add(entry);
    }

    LogEntry removeFirst() {
      LogEntry first = at(firstIndex);
      slots.set(head, GONE);
      head++;
      firstIndex++;
      if (head > FREE_SLOTS_MAX && head > slots.size() / 2) {
        slots.subList(0, head).clear();
        head = 0;
      }
      return first;
    }

    /// Removes the entries from `index` on. The next entry to append is `index`.
    void removeFrom(long index) {
      if (index <= firstIndex) {
        slots.clear();
        head = 0;
        firstIndex = index;
      } else {
        slots.subList(head + (int) (index - firstIndex), slots.size()).clear();
      }
    }
  }
}
