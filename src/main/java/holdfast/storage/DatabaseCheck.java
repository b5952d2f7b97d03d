package holdfast.storage;

import holdfast.chat.model.EntryId;
import holdfast.storage.log.LogTable.LogRow;
import holdfast.storage.snapshot.SnapshotTables;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.PreparedQuery;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.Sqlite.LongRead;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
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

  private void appended(Sqlite sqlite, String table, long logIndex) throws InterruptedException {
    PreparedQuery stepEnd =
        sqlite.prepare(
            "SELECT coalesce(max(id), 0) FROM (SELECT id FROM %s WHERE id > ? ORDER BY id LIMIT %d)"
                .formatted(table, STEP_ROWS));
    PreparedQuery rows =
        sqlite.prepare(
            "SELECT %s FROM %s WHERE id > ? AND id <= ? ORDER BY %s"
                .formatted(columns(sqlite, table), table, key(sqlite, table)));
    MessageDigest sha = sha256();
    long[] count = {0};
    long last = 0;
    while (true) {
      long begun = System.nanoTime();
      long upTo = stepEnd.with(last).number();
      if (upTo == 0) {
        break;
      }
      boolean[] beyond = {false};
      rows.with(last, upTo)
          .visit(row -> {
            beyond[0] = EntryId.indexOf(row.getLong("id")) > logIndex;
            if (!beyond[0]) {
              add(sha, row);
              count[0]++;
            }
            return !beyond[0];
          });
      if (beyond[0]) {
        break;
      }
      last = upTo;
      rest(begun);
    }
    boolean changes = SnapshotTables.OF_MESSAGES.contains(table);
    long asOf = changes ? Math.max(logIndex, lastChange(sqlite)) : logIndex;
    tables.add(new Table(table, asOf, count[0], HexFormat.of().formatHex(sha.digest())));
  }

  /// The log index of the last command that changed a message. Older message rows may have been
  /// changed by it.
  private static long lastChange(Sqlite sqlite) {
    return EntryId.indexOf(sqlite.number("SELECT coalesce(max(id), 0) FROM message_change"));
  }

  /// Reads all these tables in one snapshot.
  private void changed(Sqlite sqlite) {
    sqlite.run("BEGIN");
    long applied = sqlite.number("SELECT applied_index FROM state");
    List<String> names = new ArrayList<>(SnapshotTables.CHANGED);
    names.add("reaction");
    for (String table : names) {
      MessageDigest sha = sha256();
      long[] count = {0};
      sqlite
          .prepare("SELECT * FROM %s ORDER BY %s".formatted(table, key(sqlite, table)))
          .visit(row -> {
            add(sha, row);
            count[0]++;
            return true;
          });
      tables.add(new Table(table, applied, count[0], HexFormat.of().formatHex(sha.digest())));
    }
    sqlite.run("COMMIT");
  }

  /// All columns but the text of refusals, which a newer version may word otherwise.
  private static String columns(Sqlite sqlite, String table) {
    return String.join(
        ", ",
        sqlite
            .prepare(
                "SELECT name FROM pragma_table_info(?1)"
                    + " WHERE NOT (?1 = 'request' AND name = 'message') ORDER BY cid")
            .set(1, table)
            .list(row -> row.getString(1)));
  }

  /// The columns of the table's primary key.
  private static String key(Sqlite sqlite, String table) {
    return String.join(
        ", ",
        sqlite
            .prepare("SELECT name FROM pragma_table_info(?) WHERE pk > 0 ORDER BY pk")
            .set(1, table)
            .list(row -> row.getString(1)));
  }

  private static void add(MessageDigest sha, ResultSet row) throws SQLException {
    int columns = row.getMetaData().getColumnCount();
    for (int i = 1; i <= columns; i++) {
      Object value = row.getObject(i);
      byte[] bytes =
          value instanceof byte[] blob
              ? blob
              : String.valueOf(value).getBytes(StandardCharsets.UTF_8);
      sha.update((bytes.length + ":").getBytes(StandardCharsets.US_ASCII));
      sha.update(bytes);
    }
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java platform has SHA-256", e);
    }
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
