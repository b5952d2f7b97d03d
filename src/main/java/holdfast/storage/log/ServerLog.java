package holdfast.storage.log;

import holdfast.check.Check;
import holdfast.replication.log.HardState;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.Membership;
import holdfast.replication.log.StoredLog;
import holdfast.storage.log.LogTable.LogRow;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// The log and the hard state of this server. Most of it is in database rows; the newest entries
/// wait in memory for the transaction that will write their rows, and are in the redo log until
/// then. The changes of one step are staged first, and can be undone until `kept` is called.
public final class ServerLog {
  private final LogTable table;

  /// Entries after those in the rows, or replacing the last of them.
  private List<LogEntry> waiting = new ArrayList<>();

  private long waitingBytes;
  private Optional<HardState> waitingHardState = Optional.empty();

  /// The state at the beginning of the step.
  private Mark mark = mark();

  /// The changes of the step.
  private final List<LogEntry> staged = new ArrayList<>();

  private Optional<HardState> stagedHardState = Optional.empty();

  /// Whether the step replaces entries that have rows.
  private boolean cutsRows;

  private record Mark(
      List<LogEntry> waiting, int count, long bytes, Optional<HardState> hardState) {}

  public ServerLog(LogTable table) {
    this.table = table;
  }

  private Mark mark() {
    return new Mark(waiting, waiting.size(), waitingBytes, waitingHardState);
  }

  // ---- one step

  /// Begins a step.
  public void begin() {
    mark = mark();
    staged.clear();
    stagedHardState = Optional.empty();
    cutsRows = false;
  }

  public void saveHardState(HardState state) {
    stagedHardState = Optional.of(state);
    waitingHardState = stagedHardState;
  }

  /// Appends consecutive `entries`. If the log reaches their first index, it is truncated there
  /// first.
  public void append(List<LogEntry> entries, long appliedIndex) {
    LogEntry first = entries.getFirst();
    LogPosition last = last();
    if (first.index() <= last.index()) {
      Check.that(first.index() > appliedIndex, "%s would undo applied %d", first, appliedIndex);
      Check.that(
          first.index() > table.compacted().index(),
          "%s is compacted up to %s",
          first,
          table.compacted());
      truncateFrom(first.index());
      staged.removeIf(entry -> entry.index() >= first.index());
      last = new LogPosition(0, first.index() - 1);
    }
    for (LogEntry entry : entries) {
      Check.that(
          entry.index() == last.index() + 1 && entry.term() >= last.term(),
          "%s does not follow %s",
          entry,
          last);
      last = new LogPosition(entry.term(), entry.index());
      waitingBytes += bytes(entry);
    }
    waiting.addAll(entries);
    staged.addAll(entries);
  }

  private void truncateFrom(long index) {
    List<LogEntry> kept = new ArrayList<>();
    waitingBytes = 0;
    for (LogEntry entry : waiting) {
      if (entry.index() < index) {
        kept.add(entry);
        waitingBytes += bytes(entry);
      }
    }
    // The old list stays unchanged for `takeBack`.
    waiting = kept;
    cutsRows = cutsRows || index <= table.last().index();
  }

  private static int bytes(LogEntry entry) {
    return LogRow.LENGTH_BYTES + entry.command().length;
  }

  public boolean hasStaged() {
    return stagedHardState.isPresent() || !staged.isEmpty();
  }

  /// The step's changes as a record of the redo log.
  public RedoRecord step(long sequence) {
    return new RedoRecord(sequence, stagedHardState, staged);
  }

  /// Whether the step's entries replace others that have rows. Then the rows must be written before
  /// the next step.
  public boolean cutsRows() {
    return cutsRows;
  }

  /// Ends the step and keeps its changes.
  public void kept() {
    begin();
  }

  /// Ends the step and undoes its changes.
  public void takeBack() {
    waiting = mark.waiting();
    waiting.subList(mark.count(), waiting.size()).clear();
    waitingBytes = mark.bytes();
    waitingHardState = mark.hardState();
    begin();
  }

  // ---- rows

  /// Whether anything waits for its row.
  public boolean isWaiting() {
    return !waiting.isEmpty() || waitingHardState.isPresent();
  }

  /// The size of the waiting entries.
  public long waitingBytes() {
    return waitingBytes;
  }

  /// Writes the rows of everything that waits, in the open transaction.
  ///
  /// @param appliedIndex the applied index before this transaction
  public void writeRows(long appliedIndex) {
    waitingHardState.ifPresent(table::saveHardState);
    if (!waiting.isEmpty()) {
      table.append(waiting, appliedIndex);
    }
  }

  /// The transaction that wrote the rows was committed.
  public void rowsCommitted() {
    table.committed();
    waiting = new ArrayList<>();
    waitingBytes = 0;
    waitingHardState = Optional.empty();
    begin();
  }

  /// The transaction was rolled back: everything kept waits again.
  public void rowsRolledBack() {
    table.rolledBack();
  }

  /// See `SqliteStore.compact`. Only considers rows, not what waits.
  public Optional<LogPosition> compact(
      long upToIndex, long appliedIndex, long keepBytes, long bytesMax) {
    return table.compact(upToIndex, appliedIndex, keepBytes, bytesMax);
  }

  // ---- reading

  public LogPosition last() {
    if (waiting.isEmpty()) {
      return table.last();
    }
    LogEntry last = waiting.getLast();
    return new LogPosition(last.term(), last.index());
  }

  public long bytes() {
    return table.bytes() + waitingBytes;
  }

  /// The size of the rows that begin after `index`, and of everything that waits.
  public long bytesAfter(long index) {
    return table.bytesAfter(index) + waitingBytes;
  }

  /// See `LogReader`.
  public List<LogEntry> read(long fromIndex, int entriesMax, long bytesMax) {
    Check.that(
        fromIndex <= last().index(), "index %d is not in the log, up to %s", fromIndex, last());
    if (waiting.isEmpty()) {
      return table.read(fromIndex, entriesMax, bytesMax);
    }
    long waitingFrom = waiting.getFirst().index();
    List<LogEntry> found = new ArrayList<>();
    long bytes = 0;
    if (fromIndex < waitingFrom) {
      found = table.read(fromIndex, entriesMax, bytesMax);
      found.removeIf(entry -> entry.index() >= waitingFrom);
      if (found.getLast().index() < waitingFrom - 1) {
        return found;
      }
      bytes = found.stream().mapToLong(entry -> entry.command().length).sum();
    }
    int skipped = Math.toIntExact(Math.max(0, fromIndex - waitingFrom));
    for (LogEntry entry : waiting.subList(skipped, waiting.size())) {
      bytes += entry.command().length;
      if (!found.isEmpty() && (found.size() >= entriesMax || bytes > bytesMax)) {
        break;
      }
      found.add(entry);
    }
    return found;
  }

  /// The state that the replication core starts from. Nothing may be waiting.
  public StoredLog storedLog(Membership configured, long appliedIndex) {
    Check.that(waiting.isEmpty() && waitingHardState.isEmpty(), "%d entries wait", waiting.size());
    return table.storedLog(configured, appliedIndex);
  }
}
