package holdfast.storage.log;

import holdfast.check.Check;
import holdfast.replication.log.HardState;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.Membership;
import holdfast.replication.log.Membership.MembershipReader;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.StoredLog;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.PreparedQuery;
import holdfast.storage.sqlite.Sqlite;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.zip.CRC32C;

/// The replicated log, the hard state and the memberships in the database. Used by the replica
/// thread inside its transactions; reads see the changes of the open transaction.
public final class LogTable {
  /// The maximum size of a row's packed entries, so that truncation and look-ups within a row stay
  /// cheap. A single larger entry gets its own row.
  static final int ROW_BYTES_MAX = 1 << 20;

  /// The maximum number of rows that one `compact` deletes, so that it does not delay writes.
  static final int COMPACTED_ROWS_MAX = 256;

  /// The number of terms that are remembered after their entries were deleted. With them a server
  /// of another timeline finds the last common entry (`TimelineMove`).
  private static final int RUNS_KEPT = 10_000;

  private static final String COLUMNS = "first_index, count, term, checksum, entries";

  private final Sqlite main;
  private final Path file;
  private final MembershipReader memberships;
  private final PreparedQuery rowsFrom;
  private final PreparedQuery bytesFrom;

  /// The values that change with every append. The committed ones are kept for `rolledBack`.
  private record Extent(LogPosition compacted, LogPosition last, long bytes) {}

  private Extent extent;
  private Extent committed;

  /// Reads the extent of the log. Verifies the entries after `appliedIndex`: unlike the others,
  /// they still count in elections and will be applied.
  public LogTable(Sqlite main, MembershipReader memberships, long appliedIndex) {
    this.main = main;
    this.memberships = memberships;
    file = main.file();
    rowsFrom =
        main.prepare(
            "SELECT "
                + COLUMNS
                + " FROM log WHERE first_index >="
                + " (SELECT max(first_index) FROM log WHERE first_index <= ?) ORDER BY first_index");
    bytesFrom =
        main.prepare("SELECT coalesce(sum(length(entries)), 0) FROM log WHERE first_index >= ?");
    extent = load(main, appliedIndex);
    committed = extent;
  }

  private Extent load(Sqlite main, long appliedIndex) {
    LogPosition compacted =
        main.prepare("SELECT term, log_index FROM log_start")
            .first(row -> new LogPosition(row.getLong(1), row.getLong(2)))
            .orElseThrow();
    Extent[] found = {new Extent(compacted, compacted, 0)};
    main.prepare("SELECT first_index, count, term, length(entries) FROM log ORDER BY first_index")
        .visit(row -> {
          Extent before = found[0];
          if (row.getLong(1) != before.last().index() + 1 || row.getLong(2) < 1) {
            throw new DiskFailedException(
                file, "the log has a gap after index " + before.last().index());
          }
          LogPosition last = new LogPosition(row.getLong(3), row.getLong(1) + row.getLong(2) - 1);
          found[0] = new Extent(compacted, last, before.bytes() + row.getLong(4));
          return true;
        });
    if (appliedIndex < compacted.index() || appliedIndex > found[0].last().index()) {
      throw new DiskFailedException(
          file,
          "index %d is applied, but the log holds %s to %s"
              .formatted(appliedIndex, compacted, found[0].last()));
    }
    main.prepare("SELECT " + COLUMNS + " FROM log WHERE first_index + count - 1 > ?")
        .with(appliedIndex)
        .visit(row -> {
          verified(row);
          return true;
        });
    return found[0];
  }

  LogPosition last() {
    return extent.last();
  }

  /// The position before the first entry that is kept.
  LogPosition compacted() {
    return extent.compacted();
  }

  long bytes() {
    return extent.bytes();
  }

  /// The size of the rows that begin after `index`.
  long bytesAfter(long index) {
    return bytesFrom.with(index + 1).number();
  }

  void saveHardState(HardState state) {
    main.query("UPDATE hard_state SET term = ?, vote = ?")
        .with(state.term(), state.vote().map(ServerId::value).orElse(0))
        .update();
  }

  /// Appends `entries`. If the log reaches their first index, it is truncated there first.
  void append(List<LogEntry> entries, long appliedIndex) {
    long first = entries.getFirst().index();
    if (first <= extent.last().index()) {
      Check.that(
          first > appliedIndex, "%s would undo applied %d", entries.getFirst(), appliedIndex);
      truncateFrom(first);
    }
    List<LogEntry> row = new ArrayList<>();
    int rowBytes = 0;
    for (LogEntry entry : entries) {
      int bytes = LogRow.LENGTH_BYTES + entry.command().length;
      boolean fits = !row.isEmpty() && row.getFirst().term() == entry.term();
      if (!row.isEmpty() && (!fits || rowBytes + bytes > ROW_BYTES_MAX)) {
        appendRow(row);
        row.clear();
        rowBytes = 0;
      }
      row.add(entry);
      rowBytes += bytes;
      keepMembership(entry, appliedIndex);
    }
    appendRow(row);
  }

  private void appendRow(List<LogEntry> entries) {
    LogRow row = LogRow.pack(entries);
    LogPosition last = extent.last();
    Check.that(
        row.firstIndex() == last.index() + 1 && row.term() >= last.term(),
        "%d@%d does not follow %s",
        row.firstIndex(),
        row.term(),
        last);
    for (int i = 0; i < entries.size(); i++) {
      Check.that(entries.get(i).index() == row.firstIndex() + i, "%s out of order", entries.get(i));
    }
    write(main.query("INSERT INTO log(" + COLUMNS + ") VALUES (?, ?, ?, ?, ?)"), row);
    if (row.term() != last.term()) {
      main.query("INSERT INTO term_run(first_index, term) VALUES (?, ?)")
          .with(row.firstIndex(), row.term())
          .update();
    }
    extent = new Extent(extent.compacted(), row.last(), extent.bytes() + row.entries().length);
  }

  private void keepMembership(LogEntry entry, long appliedIndex) {
    if (memberships.membershipOf(entry).isPresent()) {
      // Only memberships that may be rolled back, and the one in force before them, are needed.
      main.query(
              "DELETE FROM membership WHERE log_index <"
                  + " (SELECT max(log_index) FROM membership WHERE log_index <= ?)")
          .with(appliedIndex)
          .update();
      main.query("INSERT INTO membership(log_index, term, command) VALUES (?, ?, ?)")
          .with(entry.index(), entry.term())
          .set(3, entry.command())
          .update();
    }
  }

  /// Truncates the log before `first`, which may be inside a row.
  private void truncateFrom(long first) {
    Check.that(
        first > extent.compacted().index(), "%d is compacted up to %s", first, extent.compacted());
    LogRow cut = rowAt(first);
    long bytes = extent.bytes() - bytesFrom.with(cut.firstIndex()).number();
    main.query("DELETE FROM log WHERE first_index >= ?").with(cut.firstIndex()).update();
    LogPosition last;
    if (cut.firstIndex() < first) {
      List<LogEntry> kept = new ArrayList<>();
      cut.unpack(cut.firstIndex(), entry -> entry.index() < first && kept.add(entry));
      LogRow prefix = LogRow.pack(kept);
      write(
          main.query("INSERT OR REPLACE INTO log(" + COLUMNS + ") VALUES (?, ?, ?, ?, ?)"), prefix);
      bytes += prefix.entries().length;
      last = prefix.last();
    } else if (first - 1 == extent.compacted().index()) {
      last = extent.compacted();
    } else {
      last = rowAt(first - 1).last();
    }
    main.query("DELETE FROM term_run WHERE first_index >= ?").with(first).update();
    main.query("DELETE FROM membership WHERE log_index >= ?").with(first).update();
    extent = new Extent(extent.compacted(), last, bytes);
  }

  private LogRow rowAt(long index) {
    LogRow row = rowsFrom.with(index).first(this::verified).orElseThrow();
    Check.that(
        row.firstIndex() <= index && index <= row.lastIndex(),
        "index %d is not in row %d to %d",
        index,
        row.firstIndex(),
        row.lastIndex());
    return row;
  }

  /// See `LogReader`.
  List<LogEntry> read(long fromIndex, int entriesMax, long bytesMax) {
    Check.that(
        fromIndex > extent.compacted().index() && fromIndex <= extent.last().index(),
        "index %d is not in the log, %s to %s",
        fromIndex,
        extent.compacted(),
        extent.last());
    List<LogEntry> found = new ArrayList<>();
    long[] bytes = {0};
    rowsFrom
        .with(fromIndex)
        .visit(row ->
            verified(row)
                .unpack(
                    fromIndex,
                    entry -> {
                      bytes[0] += entry.command().length;
                      boolean fits =
                          found.isEmpty() || (found.size() < entriesMax && bytes[0] <= bytesMax);
                      return fits && found.add(entry);
                    }));
    return found;
  }

  /// See `SqliteStore.compact`.
  Optional<LogPosition> compact(long upToIndex, long appliedIndex, long keepBytes, long bytesMax) {
    Check.that(upToIndex <= appliedIndex, "compact to %d, applied %d", upToIndex, appliedIndex);
    LogPosition[] last = {extent.compacted()};
    long[] bytes = {0};
    main.query(
            "SELECT first_index + count - 1, term, length(entries) FROM log"
                + " WHERE first_index + count - 1 <= ? ORDER BY first_index LIMIT "
                + COMPACTED_ROWS_MAX)
        .with(upToIndex)
        .visit(row -> {
          long more = bytes[0] + row.getLong(3);
          if (extent.bytes() - more < keepBytes || (bytes[0] > 0 && more > bytesMax)) {
            return false;
          }
          last[0] = new LogPosition(row.getLong(2), row.getLong(1));
          bytes[0] = more;
          return true;
        });
    if (last[0].equals(extent.compacted())) {
      return Optional.empty();
    }
    // A log that is cut because of its length reuses the free pages soon. Clearing them first would
    // write everything twice.
    boolean isLong = keepBytes >= ROW_BYTES_MAX;
    if (isLong) {
      main.run("PRAGMA secure_delete=FAST");
    }
    main.query("DELETE FROM log WHERE first_index <= ?").with(last[0].index()).update();
    if (isLong) {
      main.run("PRAGMA secure_delete=ON");
    }
    main.query(
            "DELETE FROM term_run WHERE first_index < (SELECT first_index FROM term_run"
                + " WHERE first_index <= ? ORDER BY first_index DESC LIMIT 1 OFFSET "
                + RUNS_KEPT
                + ")")
        .with(last[0].index() + 1)
        .update();
    main.query("UPDATE log_start SET term = ?, log_index = ?")
        .with(last[0].term(), last[0].index())
        .update();
    extent = new Extent(last[0], extent.last(), extent.bytes() - bytes[0]);
    return Optional.of(last[0]);
  }

  StoredLog storedLog(Membership configured, long appliedIndex) {
    HardState stored =
        main.query("SELECT term, vote FROM hard_state")
            .first(row ->
                new HardState(
                    row.getLong(1),
                    row.getInt(2) == 0
                        ? Optional.empty()
                        : Optional.of(new ServerId(row.getInt(2)))))
            .orElseThrow();
    return new StoredLog(
        stored,
        extent.compacted(),
        extent.last(),
        terms(),
        membershipsFrom(appliedIndex),
        configured,
        appliedIndex);
  }

  /// The runs of equal terms among the kept entries. There is a row for each change of term.
  /// Entries before the first row have the term in which the log starts, as after a snapshot.
  private List<LogPosition> terms() {
    long start = extent.compacted().index() + 1;
    List<LogPosition> found = new ArrayList<>();
    if (start > extent.last().index()) {
      return found;
    }
    found.add(new LogPosition(extent.compacted().term(), start));
    for (LogPosition run :
        main.query("SELECT term, first_index FROM term_run ORDER BY first_index")
            .list(row -> new LogPosition(row.getLong(1), row.getLong(2)))) {
      if (run.index() <= start) {
        found.clear();
      }
      found.add(new LogPosition(run.term(), Math.max(run.index(), start)));
    }
    return found;
  }

  private List<Membership> membershipsFrom(long appliedIndex) {
    return main.query(
            "SELECT log_index, term, command FROM membership WHERE log_index >="
                + " coalesce((SELECT max(log_index) FROM membership WHERE log_index <= ?), 0)"
                + " ORDER BY log_index")
        .with(appliedIndex)
        .list(row -> {
          LogEntry entry = new LogEntry(row.getLong(1), row.getLong(2), row.getBytes(3));
          return memberships
              .membershipOf(entry)
              .orElseThrow(() ->
                  new DiskFailedException(
                      file, entry + " is stored as a membership but states none"));
        });
  }

  void committed() {
    committed = extent;
  }

  void rolledBack() {
    extent = committed;
  }

  private static void write(PreparedQuery query, LogRow row) {
    query
        .with(row.firstIndex(), row.count(), row.term(), row.checksum())
        .set(5, row.entries())
        .update();
  }

  private LogRow verified(ResultSet row) throws SQLException {
    LogRow found = LogRow.read(row);
    if (!found.intact()) {
      throw new DiskFailedException(
          file,
          "log entries %d to %d are damaged".formatted(found.firstIndex(), found.lastIndex()));
    }
    return found;
  }

  /// A row of the log: entries of one term that were appended together. One row per batch is
  /// cheaper than one per entry. `entries` has the length (4 bytes) and bytes of each command.
  ///
  /// @param checksum CRC-32C over the rest of the row, which is checked before a row is used
  public record LogRow(long firstIndex, int count, long term, long checksum, byte[] entries) {
    public static final int LENGTH_BYTES = 4;

    /// Packs consecutive entries of one term.
    public static LogRow pack(List<LogEntry> entries) {
      int bytes = 0;
      for (LogEntry entry : entries) {
        bytes += LENGTH_BYTES + entry.command().length;
      }
      ByteBuffer packed = ByteBuffer.allocate(bytes);
      for (LogEntry entry : entries) {
        packed.putInt(entry.command().length).put(entry.command());
      }
      long firstIndex = entries.getFirst().index();
      long term = entries.getFirst().term();
      byte[] array = packed.array();
      return new LogRow(
          firstIndex,
          entries.size(),
          term,
          checksumOf(firstIndex, entries.size(), term, array),
          array);
    }

    /// Reads a row whose columns are those of this record. The checksum is not verified yet.
    public static LogRow read(ResultSet row) throws SQLException {
      return new LogRow(
          row.getLong(1), row.getInt(2), row.getLong(3), row.getLong(4), row.getBytes(5));
    }

    public long lastIndex() {
      return firstIndex + count - 1;
    }

    LogPosition last() {
      return new LogPosition(term, lastIndex());
    }

    /// Whether the checksum is right.
    public boolean intact() {
      return checksum == checksumOf(firstIndex, count, term, entries);
    }

    /// Passes the entries from `fromIndex` on to `taker` until it returns false. Returns whether it
    /// never did.
    public boolean unpack(long fromIndex, Predicate<LogEntry> taker) {
      ByteBuffer packed = ByteBuffer.wrap(entries);
      for (long index = firstIndex; index <= lastIndex(); index++) {
        int length = packed.getInt();
        if (index < fromIndex) {
          packed.position(packed.position() + length);
          continue;
        }
        byte[] command = new byte[length];
        packed.get(command);
        if (!taker.test(new LogEntry(index, term, command))) {
          return false;
        }
      }
      Check.that(!packed.hasRemaining(), "log row %d has bytes left over", firstIndex);
      return true;
    }

    private static long checksumOf(long firstIndex, int count, long term, byte[] entries) {
      CRC32C crc = new CRC32C();
      ByteBuffer head = ByteBuffer.allocate(2 * Long.BYTES + Integer.BYTES);
      head.putLong(firstIndex).putInt(count).putLong(term).flip();
      crc.update(head);
      crc.update(entries);
      return crc.getValue();
    }
  }
}
