package holdfast.replication.log;

import holdfast.util.Check;
import holdfast.util.ProcessEnd.DataLoss;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// The core's in-memory view of the log. It holds the term of every retained entry, the entries
/// that are not yet synced or applied, and a bounded cache of older entries. All other entries are
/// read through `LogReader`.
///
/// Invariant: compacted <= applied <= commit index <= last, and synced <= last. An entry can be
/// committed before it is on this server's own disk.
public final class ReplicatedLog {
  private final LogReader reader;
  private final MembershipHistory memberships;
  private final long cacheBytesMax;

  /// Maps the first log index of each term to that term. Covers all entries that are not compacted.
  private final TreeMap<Long, Long> runs = new TreeMap<>();

  private final EntryWindow window;

  /// The entries appended since the last call of `takeUnsaved`. They are also the last entries of
  /// `window`.
  private final List<LogEntry> unsaved = new ArrayList<>();

  private final boolean hasState;

  private LogPosition compactedPosition;
  private LogPosition last;
  private long syncedIndex;
  private long appliedIndex;
  private long commitIndex;

  /// The term in which corruption destroyed the end of this server's log, or 0 if no entries were
  /// lost (see `StoredLog.lostTailTerm`). Invariant: the value is 0, or at least the term of the
  /// last entry.
  ///
  /// The value is reset to 0 when an entry of a later term is appended. That entry comes from a
  /// later primary, which has every committed entry. This log then matches that primary's log, so
  /// it no longer lacks any entry that was committed before the loss.
  private long lostTailTerm;

  /// See `Event.ApplyStopped`.
  private boolean isApplyStopped;

  /// The last index that `cachedBytes` accounts for. All entries up to it are applied and synced.
  private long cachedIndex;

  /// The total size of the commands in `window` that are both applied and synced.
  private long cachedBytes;

  public ReplicatedLog(
      StoredLog stored, LogReader reader, MembershipReader membershipReader, long cacheBytesMax) {
    this.reader = reader;
    this.memberships =
        new MembershipHistory(
            stored.configured(), stored.memberships(), membershipReader, stored.appliedIndex());
    this.cacheBytesMax = cacheBytesMax;
    this.hasState = stored.hasState();
    this.compactedPosition = stored.compacted();
    this.last = stored.last();
    this.lostTailTerm = last.term() > stored.lostTailTerm() ? 0 : stored.lostTailTerm();
    this.syncedIndex = last.index();
    this.appliedIndex = stored.appliedIndex();
    this.commitIndex = stored.appliedIndex();
    this.cachedIndex = appliedIndex;
    this.window = new EntryWindow(last.index() + 1);
    for (LogPosition first : stored.terms()) {
      runs.put(first.index(), first.term());
    }
    Check.that(
        compactedPosition.index() <= appliedIndex && appliedIndex <= last.index(),
        "the stored log is inconsistent: the applied index is outside the log (compacted %s, applied %d, last %s)",
        compactedPosition,
        appliedIndex,
        last);
    Check.that(
        last.equals(compactedPosition)
            || (runs.firstKey() == compactedPosition.index() + 1
                && runs.lastEntry().getValue() == last.term()),
        "the stored log is inconsistent: its table of terms %s does not cover the entries from %s to %s",
        runs,
        compactedPosition,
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
  public boolean mayHaveLostEntries() {
    return lostTailTerm > 0;
  }

  /// Returns the position that this server compares with a candidate's last log position when it
  /// decides on a vote. Normally this is the position of its own last entry. If entries may have
  /// been lost, it is the highest position at which the log could have ended before the loss. This
  /// server then grants only votes that it would also have granted with its complete log.
  public LogPosition lastPossible() {
    return mayHaveLostEntries() ? new LogPosition(lostTailTerm, Long.MAX_VALUE) : last;
  }

  /// Stops treating this log as possibly incomplete, so that `mayHaveLostEntries` returns false.
  public void acceptLoss() {
    lostTailTerm = 0;
  }

  public LogPosition compactedPosition() {
    return compactedPosition;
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

  /// Returns the term of the entry at `index`, or empty if it is compacted or beyond the end of the
  /// log. Index 0 has term 0.
  public Optional<Long> termAt(long index) {
    if (index == compactedPosition.index()) {
      return Optional.of(compactedPosition.term());
    }
    if (index < compactedPosition.index() || index > last.index()) {
      return Optional.empty();
    }
    return Optional.of(runs.floorEntry(index).getValue());
  }

  public LogPosition positionAt(long index) {
    Optional<Long> term = termAt(index);
    Check.that(
        term.isPresent(),
        "index %d is outside the log, which runs from %s to %s",
        index,
        compactedPosition,
        last);
    return new LogPosition(term.orElseThrow(), index);
  }

  /// Returns whether the log has the entry at `position`. Compacted entries are committed, so they
  /// match any primary's log (Leader Completeness, thesis §3.6.3).
  public boolean matches(LogPosition position) {
    return position.index() < compactedPosition.index()
        || termAt(position.index()).equals(Optional.of(position.term()));
  }

  /// Returns where the primary should probe next after a REPLICATE whose `prev` did not match
  /// (thesis §3.5). See `PeerMessage.ReplicateConflict`.
  public LogPosition conflictAt(long prevIndex) {
    if (prevIndex > last.index()) {
      return new LogPosition(0, last.index() + 1);
    }
    requireUncommitted(prevIndex);
    Map.Entry<Long, Long> run = runs.floorEntry(prevIndex);
    // Committed entries cannot conflict, so never report an index at or below the commit index.
    return new LogPosition(run.getValue(), Math.max(run.getKey(), commitIndex + 1));
  }

  /// Returns the last index of `term`, or empty if the log has no entry of that term.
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
    Check.that(
        entry.index() == last.index() + 1,
        "cannot append entry %s: its index does not follow the last entry %s",
        entry,
        last);
    Check.that(
        entry.term() >= last.term(),
        "cannot append entry %s: its term is below that of the last entry %s",
        entry,
        last);
    if (runs.isEmpty() || runs.lastEntry().getValue() != entry.term()) {
      runs.put(entry.index(), entry.term());
    }
    window.append(entry);
    unsaved.add(entry);
    last = entry.position();
    if (entry.term() > lostTailTerm) {
      acceptLoss();
    }
    memberships.append(entry);
  }

  /// Merges entries from the primary into this log. The caller must have checked that this log
  /// matches the primary's just before the first of them. Entries that are already present are
  /// kept, so that a late duplicate never shortens the log. If an existing entry conflicts with a
  /// new entry, the log is truncated at that index (thesis §3.5).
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

  /// Checks that the entry at `index`, which conflicts with the primary's log, is not committed.
  private void requireUncommitted(long index) {
    if (index <= commitIndex) {
      throw new EntriesLostException(
          "committed entry %d is missing from the primary's log: either an operator accepted its loss (`holdfast check accept-loss`), or other disks have lost data. Keep this data directory, which may have the only copy. See `status`, and \"A disk is lost\" in REFERENCE.md"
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
    last =
        runs.isEmpty()
            ? compactedPosition
            : new LogPosition(runs.lastEntry().getValue(), index - 1);
    syncedIndex = Math.min(syncedIndex, last.index());
  }

  public void commit(long index) {
    Check.that(
        index >= commitIndex && index <= last.index(),
        "new commit index %d is not between the commit index %d and the last entry %s",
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
    long lastSaved = unsaved.isEmpty() ? last.index() : unsaved.getFirst().index() - 1;
    syncedIndex = Math.max(syncedIndex, Math.min(position.index(), lastSaved));
    trim();
  }

  public void applied(long index) {
    Check.that(
        index <= commitIndex, "applied index %d is past the commit index %d", index, commitIndex);
    appliedIndex = Math.max(appliedIndex, index);
    memberships.appliedUpTo(appliedIndex);
    trim();
  }

  /// Records that no more entries will be applied. From then on, committed entries are evicted from
  /// memory as if they were applied.
  public void stopApplying() {
    isApplyStopped = true;
  }

  /// Returns whether `stopApplying` was called.
  public boolean isApplyStopped() {
    return isApplyStopped;
  }

  /// Returns the highest index, at most `index`, that this step may acknowledge to the primary. An
  /// entry qualifies if it is already on disk, or will be after this step's fsync.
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

  /// Reads entries starting at `fromIndex`. Returns at most `entriesMax` entries and `bytesMax`
  /// bytes of commands. Returns at least one entry, unless the first one is already applied and is
  /// corrupt on disk.
  public List<LogEntry> entries(long fromIndex, int entriesMax, long bytesMax) {
    Check.that(
        fromIndex > compactedPosition.index() && fromIndex <= last.index() && entriesMax >= 1,
        "cannot read %d entries at index %d: the log runs from %s to %s",
        entriesMax,
        fromIndex,
        compactedPosition,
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
    // Read from disk only the entries before the in-memory window. At the indexes that the window
    // covers, the disk may still hold old entries that have been replaced in memory.
    int max = (int) Math.min(entriesMax, window.firstIndex() - fromIndex);
    List<LogEntry> found = reader.read(fromIndex, max, bytesMax);
    Check.that(
        (!found.isEmpty() || fromIndex <= commitIndex) && found.size() <= max,
        "the log reader returned %d entries, but 1 to %d were expected",
        found.size(),
        max);
    for (int i = 0; i < found.size(); i++) {
      LogEntry entry = found.get(i);
      Check.that(
          entry.index() == fromIndex + i && matches(entry.position()),
          "the log on disk returned entry %s, but entry %s was expected",
          entry,
          positionAt(fromIndex + i));
    }
    return found;
  }

  public void onCompacted(LogPosition upTo) {
    Check.that(
        upTo.index() <= cachedIndex && upTo.index() >= compactedPosition.index() && matches(upTo),
        "cannot compact the log up to %s: that is not an applied and synced entry of this log (applied and synced up to %d, already compacted up to %s)",
        upTo,
        cachedIndex,
        compactedPosition);
    long firstKept = upTo.index() + 1;
    if (firstKept <= last.index()) {
      runs.put(firstKept, runs.floorEntry(firstKept).getValue());
    }
    runs.headMap(firstKept, false).clear();
    compactedPosition = upTo;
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
    Check.that(
        removed.index() <= cachedIndex,
        "entry %s was evicted before it was applied and synced",
        removed);
    cachedBytes -= removed.command().length;
  }

  public void checkInvariants() {
    Check.that(
        compactedPosition.index() <= appliedIndex
            && appliedIndex <= commitIndex
            && commitIndex <= last.index(),
        "log indexes are out of order: compacted %s, applied %d, committed %d, last %s",
        compactedPosition,
        appliedIndex,
        commitIndex,
        last);
    Check.that(
        syncedIndex <= last.index() - unsaved.size(),
        "synced index %d is too high: the log ends at %s and has %d unsaved entries",
        syncedIndex,
        last,
        unsaved.size());
    Check.that(
        window.endIndex() == last.index() + 1 && window.firstIndex() <= syncedIndex + 1,
        "the entries in memory (%d to %d) do not cover the range from the synced index %d to the last entry %s",
        window.firstIndex(),
        window.endIndex() - 1,
        syncedIndex,
        last);
  }

  /// Thrown if committed entries are missing from the primary's log, because other disks have lost
  /// data (thesis §3.8).
  public static final class EntriesLostException extends IllegalStateException implements DataLoss {
    private static final long serialVersionUID = 1L;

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
    /// The backing list is compacted only when it has more than this many unused slots at the
    /// front.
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

    /// Returns the index of the first entry, or of the next entry to append if the window is empty.
    long firstIndex() {
      return firstIndex;
    }

    /// Returns the index after the last entry.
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
      Check.that(
          entry.index() == endIndex(),
          "cannot append entry %s: the entries in memory end at index %d",
          entry,
          endIndex() - 1);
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
