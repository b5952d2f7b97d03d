package holdfast.storage;

import holdfast.chat.model.EntryId;
import holdfast.storage.TableDigests.Slice;
import holdfast.storage.log.LogFiles;
import holdfast.storage.snapshot.SnapshotTables;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.LongRead;
import holdfast.storage.sqlite.Pacer;
import holdfast.storage.sqlite.Sqlite;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/// Checks the tables of a data directory while its server runs, through connections of its own:
/// SQLite's integrity check, the checksums of the log, and whether the index agrees with the
/// messages. Also computes a digest of each table, so that servers can be compared. Tables that are
/// only appended to are read in small steps; see `Pacer`. Needs a platform thread of its own.
public final class DatabaseCheck {
  private static final int CACHE_KIB = 4 * 1024;

  /// While people write, a pause lasts this many times as long as the step before it.
  private static final int PAUSE_FACTOR = 1;

  /// The maximum number of faults reported for one table.
  private static final int FAULTS_MAX = 10;

  private final Path main;
  private final LogFiles logFiles;
  private final Path search;
  private final List<String> faults = new ArrayList<>();
  private final List<Table> tables = new ArrayList<>();

  DatabaseCheck(DataDirectory data, LogFiles logFiles) {
    this.logFiles = logFiles;
    main = data.main();
    search = data.search();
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
      Pacer pacer = new Pacer(sqlite, PAUSE_FACTOR);
      soundness(sqlite, longRead, pacer);
      appended(sqlite, "message", logIndex, pacer);
      for (String table : SnapshotTables.APPENDED) {
        appended(sqlite, table, logIndex, pacer);
      }
      unlessTooLong(longRead, main + ", accounts and rooms", () -> changed(sqlite));
      unlessTooLong(longRead, main + ", members of rooms", () -> rooms(sqlite));
      unlessTooLong(longRead, main + ", the index", () -> index(sqlite));
      try (Sqlite words = Sqlite.openToRead(search, CACHE_KIB);
          LongRead longWords = new LongRead(words, LongRead.LOG_GROWTH_BYTES_MAX)) {
        soundness(words, longWords, pacer);
      }
      logFiles.verify();
    } catch (DiskFailedException e) {
      faults.add(e.getMessage());
    }
    return new Result(tables, faults);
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
  private void soundness(Sqlite sqlite, LongRead longRead, Pacer pacer)
      throws InterruptedException {
    List<String> names =
        sqlite
            .prepare("SELECT name FROM sqlite_master WHERE type = 'table' AND rootpage > 0")
            .list(row -> row.getString(1));
    for (String name : names) {
      long begun = System.nanoTime();
      String table = "%s, table %s".formatted(sqlite.file(), name);
      unlessTooLong(longRead, table, () -> soundness(sqlite, name, table));
      pacer.afterStep(begun);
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

  // ---- digests

  /// Opens a connection for digests alone, which the caller closes.
  public TableDigests digests() {
    return new TableDigests(Sqlite.openToRead(main, CACHE_KIB));
  }

  private void appended(Sqlite sqlite, String table, long logIndex, Pacer pacer)
      throws InterruptedException {
    TableDigests digests = new TableDigests(sqlite);
    Slice all = new Slice(0, "", OptionalLong.of(0));
    while (all.next().isPresent()) {
      long begun = System.nanoTime();
      long from = all.next().getAsLong();
      all =
          all.then(
              digests.read(
                  table, from, TableDigests.SLICE_BYTES, id -> EntryId.indexOf(id) > logIndex));
      pacer.afterStep(begun);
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

  /// Checks that the index has no gap in the numbers of a conversation's messages, and as many
  /// messages as are stored up to the merge point. It may have more: purged ones, and later ones.
  private void index(Sqlite sqlite) {
    sqlite.run("BEGIN");
    sqlite
        .query(
            """
            SELECT low, high, before FROM (SELECT low, high, last_seq - length(ids) / 8 AS follows,
              lag(last_seq) OVER (PARTITION BY low, high ORDER BY last_seq) AS before
              FROM message_index) WHERE follows <> before LIMIT ?
            """)
        .with(FAULTS_MAX)
        .visit(row ->
            faults.add(
                "%s: the index of conversation (%d, %d) does not continue after message %d"
                    .formatted(main, row.getLong(1), row.getLong(2), row.getLong(3))));
    long indexed = sqlite.number("SELECT coalesce(sum(length(ids)), 0) / 8 FROM message_index");
    long stored =
        sqlite.number("SELECT count(*) FROM message WHERE id <= (SELECT id FROM merge_point)");
    sqlite.run("COMMIT");
    if (stored > indexed) {
      faults.add("%s: the index has %d messages instead of %d".formatted(main, indexed, stored));
    }
  }
}
