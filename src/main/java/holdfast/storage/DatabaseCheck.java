package holdfast.storage;

import holdfast.chat.model.EntryId;
import holdfast.storage.TableDigests.Slice;
import holdfast.storage.log.LogTable.LogRow;
import holdfast.storage.snapshot.SnapshotTables;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.PreparedQuery;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.Sqlite.LongRead;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/// Checks the tables of a data directory while its server runs, through connections of its own:
/// SQLite's integrity check, the checksums of the log, and whether the index agrees with the
/// messages. Also computes a digest of each table, so that servers can be compared. Tables that are
/// only appended to are read in small steps with pauses. Needs a platform thread of its own.
public final class DatabaseCheck {
  private static final int CACHE_KIB = 4 * 1024;

  /// Rows read in one step.
  private static final int STEP_ROWS = 8_192;

  /// Rows of the log read in one step; they are larger.
  private static final int LOG_STEP_ROWS = 64;

  /// After each step the thread pauses for this many times the step's duration.
  private static final int REST_FACTOR = 1;

  /// The maximum number of faults reported for one table.
  private static final int FAULTS_MAX = 10;

  private final Path main;
  private final Path index;
  private final List<String> faults = new ArrayList<>();
  private final List<Table> tables = new ArrayList<>();

  DatabaseCheck(DataDirectory data) {
    main = data.main();
    index = data.index();
  }

  /// The result for one table.
  ///
  /// @param logIndex the rows are those of commands up to this index
  /// @param digest SHA-256 over all columns but texts that versions word differently, hex
  public record Table(String name, long logIndex, long rows, String digest) {}

  /// The result for all tables.
  ///
  /// @param faults sentences; empty if no fault was found
  public record Result(List<Table> tables, List<String> faults) {
    public Result {
      tables = List.copyOf(tables);
      faults = List.copyOf(faults);
    }
  }

  /// Checks the rows written by commands up to `logIndex`, which must be applied and committed.
  public Result run(long logIndex) throws InterruptedException {
    try (Sqlite sqlite = Sqlite.openToRead(main, CACHE_KIB);
        LongRead longRead = new LongRead(sqlite, LongRead.LOG_GROWTH_BYTES_MAX)) {
      soundness(sqlite, longRead);
      log(sqlite);
      appended(sqlite, "message", logIndex);
      for (String table : SnapshotTables.APPENDED) {
        appended(sqlite, table, logIndex);
      }
      unlessTooLong(longRead, main + ", accounts and rooms", () -> changed(sqlite));
      unlessTooLong(longRead, main + ", members of rooms", () -> rooms(sqlite));
      try (Sqlite merged = Sqlite.openToRead(index, CACHE_KIB);
          LongRead longMerged = new LongRead(merged, LongRead.LOG_GROWTH_BYTES_MAX)) {
        soundness(merged, longMerged);
        unlessTooLong(longMerged, index.toString(), () -> index(sqlite, merged));
      }
    } catch (DiskFailedException e) {
      faults.add(e.getMessage());
    }
    return new Result(tables, faults);
  }

  private static void rest(long begun) throws InterruptedException {
    TimeUnit.NANOSECONDS.sleep(REST_FACTOR * (System.nanoTime() - begun));
  }

  /// Runs a part that needs one long read transaction.
  private void unlessTooLong(LongRead longRead, String what, Runnable part) {
    if (!longRead.run(part)) {
      faults.add(
          "%s: not checked to the end, because too much was written at the same time; repeat the check when fewer people write"
              .formatted(what));
    }
  }

  /// Checks table by table, so that no read transaction lasts for the whole file.
  private void soundness(Sqlite sqlite, LongRead longRead) throws InterruptedException {
    List<String> names =
        sqlite
            .prepare("SELECT name FROM sqlite_master WHERE type = 'table' AND rootpage > 0")
            .list(row -> row.getString(1));
    for (String name : names) {
      long begun = System.nanoTime();
      String table = "%s, table %s".formatted(sqlite.file(), name);
      unlessTooLong(longRead, table, () -> soundness(sqlite, name, table));
      rest(begun);
    }
  }

  private void soundness(Sqlite sqlite, String name, String table) {
    sqlite
        .prepare("SELECT * FROM pragma_quick_check(?) LIMIT " + FAULTS_MAX)
        .set(1, name)
        .visit(row -> {
          if (!row.getString(1).equals("ok")) {
            faults.add("%s: %s".formatted(table, row.getString(1)));
          }
          return true;
        });
  }

  private void log(Sqlite sqlite) throws InterruptedException {
    PreparedQuery rows =
        sqlite.prepare(
            "SELECT first_index, count, term, checksum, entries FROM log WHERE first_index > ?"
                + " ORDER BY first_index LIMIT "
                + LOG_STEP_ROWS);
    long last = -1;
    while (true) {
      long begun = System.nanoTime();
      List<LogRow> step = rows.with(last).list(LogRow::read);
      for (LogRow row : step) {
        if (!row.intact()) {
          faults.add(
              "%s: wrong checksum of log entries %d to %d"
                  .formatted(main, row.firstIndex(), row.lastIndex()));
        }
      }
      if (step.isEmpty()) {
        return;
      }
      last = step.getLast().firstIndex();
      rest(begun);
    }
  }

  // ---- digests

  /// Opens a connection for digests alone, which the caller closes.
  public TableDigests digests() {
    return new TableDigests(Sqlite.openToRead(main, CACHE_KIB));
  }

  private void appended(Sqlite sqlite, String table, long logIndex) throws InterruptedException {
    TableDigests digests = new TableDigests(sqlite);
    Slice all = new Slice(0, "", OptionalLong.of(0));
    while (all.next().isPresent()) {
      long begun = System.nanoTime();
      long from = all.next().getAsLong();
      all =
          all.then(
              digests.read(
                  table, from, TableDigests.SLICE_BYTES, id -> EntryId.indexOf(id) > logIndex));
      rest(begun);
    }
    boolean changes = SnapshotTables.OF_MESSAGES.contains(table);
    long asOf = changes ? Math.max(logIndex, lastChange(sqlite)) : logIndex;
    tables.add(new Table(table, asOf, all.rows(), all.digest()));
  }

  /// The log index of the last command that changed a message. Older message rows may have been
  /// changed by it.
  private static long lastChange(Sqlite sqlite) {
    return EntryId.indexOf(sqlite.number("SELECT coalesce(max(id), 0) FROM message_change"));
  }

  /// Reads all these tables in one snapshot.
  private void changed(Sqlite sqlite) {
    TableDigests digests = new TableDigests(sqlite);
    long applied = digests.begin();
    List<String> names = new ArrayList<>(SnapshotTables.CHANGED);
    names.add("reaction");
    for (String table : names) {
      Slice all = digests.read(table, Long.MIN_VALUE, Long.MAX_VALUE, _ -> false);
      tables.add(new Table(table, applied, all.rows(), all.digest()));
    }
    digests.end();
  }

  // ---- what must agree

  private void rooms(Sqlite sqlite) {
    sqlite
        .prepare(
            "SELECT name, members, (SELECT count(*) FROM room_member WHERE room = id) AS counted"
                + " FROM room WHERE closed = 0 AND members <> counted LIMIT "
                + FAULTS_MAX)
        .visit(row ->
            faults.add(
                "%s: room %s has %d members in its row, but %d member rows"
                    .formatted(main, row.getString(1), row.getLong(2), row.getLong(3))));
  }

  /// Checks that the numbers of each conversation's messages have no gap, and that the index has as
  /// many messages as the main file up to the merge point. It may still have some that were purged.
  /// All in one read transaction, so that no merge comes in between.
  private void index(Sqlite sqlite, Sqlite merged) {
    merged.run("BEGIN");
    long mergePoint = merged.number("SELECT id FROM merge_point");
    long[] before = {-1, -1, 0};
    long[] count = {0};
    merged
        .prepare(
            "SELECT low, high, first_seq, length(ids) / 8 FROM message_index"
                + " ORDER BY low, high, first_seq")
        .visit(row -> {
          boolean goesOn = row.getLong(1) == before[0] && row.getLong(2) == before[1];
          long expected = goesOn ? before[2] : row.getLong(3);
          if (row.getLong(3) != expected) {
            faults.add(
                "%s: conversation (%d, %d) continues with message %d instead of %d; the index can be rebuilt: stop the server and delete index.db"
                    .formatted(index, row.getLong(1), row.getLong(2), row.getLong(3), expected));
          }
          before[0] = row.getLong(1);
          before[1] = row.getLong(2);
          before[2] = row.getLong(3) + row.getLong(4);
          count[0] += row.getLong(4);
          return faults.size() < FAULTS_MAX;
        });
    merged.run("COMMIT");
    long messages = messagesUpTo(sqlite, mergePoint);
    if (messages > count[0] && faults.isEmpty()) {
      faults.add(
          "%s has %d messages instead of %d; it can be rebuilt: stop the server and delete it"
              .formatted(index, count[0], messages));
    }
  }

  /// Counts in steps, each in a read transaction of its own.
  private static long messagesUpTo(Sqlite sqlite, long lastId) {
    PreparedQuery step =
        sqlite.prepare(
            "SELECT count(*), coalesce(max(id), 0) FROM"
                + " (SELECT id FROM message WHERE id > ? AND id <= ? ORDER BY id LIMIT %d)"
                    .formatted(STEP_ROWS));
    long count = 0;
    long[] found = {0, 0};
    do {
      step.with(found[1], lastId)
          .visit(row -> {
            found[0] = row.getLong(1);
            found[1] = row.getLong(2);
            return true;
          });
      count += found[0];
    } while (found[0] == STEP_ROWS);
    return count;
  }
}
