package holdfast.storage;

import holdfast.chat.model.EntryId;
import holdfast.storage.TableDigests.Slice;
import holdfast.storage.index.ClearedRows;
import holdfast.storage.index.IndexCheck;
import holdfast.storage.index.IndexCorruption;
import holdfast.storage.index.SearchCheck;
import holdfast.storage.index.SearchFile;
import holdfast.storage.log.LogFiles;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.LongRead;
import holdfast.storage.sqlite.Pacer;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.Tables;
import holdfast.storage.sqlite.Tables.Kind;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/// Checks a data directory while its server is running, using separate connections. It runs
/// SQLite's integrity check, verifies the log's checksums, and compares the indexes with the rows.
/// Index corruption is reported to `IndexCorruption`. It also computes a digest of each table, so
/// that servers can be compared.
///
/// Append-only tables are read in small steps; see `Pacer`. Must run on a dedicated platform
/// thread.
public final class DatabaseCheck {
  private static final int CACHE_KIB = 4 * 1024;

  /// While clients are writing, the check pauses after each step. The pause lasts this many times
  /// as long as the step did.
  private static final int PAUSE_FACTOR = 1;

  /// The maximum number of faults reported for one table.
  private static final int FAULTS_MAX = 10;

  private final Path main;
  private final IndexCorruption corruption;
  private final LogFiles logFiles;
  private final Path search;
  private final List<String> faults = new ArrayList<>();
  private final List<Table> tables = new ArrayList<>();

  DatabaseCheck(DataDirectory data, IndexCorruption corruption, LogFiles logFiles) {
    this.corruption = corruption;
    this.logFiles = logFiles;
    main = data.main();
    search = data.search();
  }

  /// The result for one table.
  ///
  /// @param logIndex the digest covers the rows written by commands up to this index. It is 0 if
  ///   rows changed while they were read, so that the digest belongs to no index
  /// @param digest the SHA-256 of the rows, in hex. Error messages are left out, because their
  ///   wording differs between releases
  public record Table(String name, long logIndex, long rows, String digest) {}

  /// The result for all tables.
  ///
  /// @param faults a description of each fault that was found
  public record Result(List<Table> tables, List<String> faults) {
    public Result {
      tables = List.copyOf(tables);
      faults = List.copyOf(faults);
    }
  }

  /// Checks the rows written by commands up to `logIndex`, which must be applied and committed.
  public Result run(long logIndex) throws InterruptedException {
    try (Sqlite sqlite = Sqlite.openQueryOnly(main, CACHE_KIB);
        LongRead longRead = new LongRead(sqlite, LongRead.LOG_GROWTH_BYTES_MAX)) {
      Pacer pacer = new Pacer(sqlite, PAUSE_FACTOR);
      checkIntegrity(sqlite, longRead, pacer);
      digestAppendOnlyTable(sqlite, "message", logIndex, pacer);
      for (String table : Tables.appended(Schema.versionOf(sqlite))) {
        digestAppendOnlyTable(sqlite, table, logIndex, pacer);
      }
      runAbortable(longRead, main + ", accounts and rooms", () -> digestMutableTables(sqlite));
      runAbortable(longRead, main + ", members of rooms", () -> checkMemberCounts(sqlite));
      long startNanos = System.nanoTime();
      runAbortable(longRead, main + ", the indexes", () -> checkIndexes(sqlite));
      pacer.afterStep(startNanos);
      checkSearchIndex(sqlite, pacer);
    } catch (DiskFailedException e) {
      onFailure(e);
    }
    // A fault in a database must not hide one in the log.
    try {
      logFiles.verify();
    } catch (DiskFailedException e) {
      onFailure(e);
    }
    return new Result(tables, faults);
  }

  private void onFailure(DiskFailedException failure) {
    faults.add(failure.getMessage());
    SearchFile.deleteIfCorrupt(search, failure);
    if (failure.corruptFile().equals(Optional.of(main))) {
      corruption.report(failure.getMessage());
    }
  }

  private void checkSearchIndex(Sqlite sqlite, Pacer pacer) throws InterruptedException {
    if (Files.notExists(search)) {
      faults.add(search + " was corrupt and will be rebuilt at the next startup");
      return;
    }
    try (Sqlite words = Sqlite.openQueryOnly(search, CACHE_KIB);
        LongRead longWords = new LongRead(words, LongRead.LOG_GROWTH_BYTES_MAX)) {
      checkIntegrity(words, longWords, pacer);
    }
    if (Files.exists(search)) {
      SearchCheck.run(sqlite, search, pacer);
    }
  }

  /// Runs a part of the check that needs one long read transaction. Records a fault if it is
  /// aborted.
  private void runAbortable(LongRead longRead, String what, Runnable part) {
    if (!longRead.run(part)) {
      faults.add(
          "%s: check aborted because of too many concurrent writes; run it again when the load is lower"
              .formatted(what));
    }
  }

  /// Runs SQLite's integrity check table by table, so that no read transaction spans the whole
  /// file.
  private void checkIntegrity(Sqlite sqlite, LongRead longRead, Pacer pacer)
      throws InterruptedException {
    List<String> names =
        sqlite
            .prepare("SELECT name FROM sqlite_master WHERE type = 'table' AND rootpage > 0")
            .list(row -> row.getString(1));
    for (String name : names) {
      long startNanos = System.nanoTime();
      String table = "%s, table %s".formatted(sqlite.file(), name);
      runAbortable(longRead, table, () -> checkIntegrity(sqlite, name));
      pacer.afterStep(startNanos);
    }
  }

  private void checkIntegrity(Sqlite sqlite, String name) {
    sqlite
        .prepare("SELECT * FROM pragma_quick_check(?) LIMIT " + FAULTS_MAX)
        .set(1, name)
        .visit(row -> {
          if (!row.getString(1).equals("ok")) {
            onFailure(
                new DiskFailedException(
                    sqlite.file(), "table %s: %s".formatted(name, row.getString(1))));
          }
          return true;
        });
  }

  // ---- digests

  /// Opens a connection for computing digests. The caller must close it.
  public TableDigests digests() {
    return new TableDigests(Sqlite.openQueryOnly(main, CACHE_KIB));
  }

  private void digestAppendOnlyTable(Sqlite sqlite, String table, long logIndex, Pacer pacer)
      throws InterruptedException {
    TableDigests digests = new TableDigests(sqlite);
    long changedBefore = lastChange(sqlite, table);
    Slice all = new Slice(0, "", OptionalLong.of(0));
    while (all.next().isPresent()) {
      long startNanos = System.nanoTime();
      long from = all.next().getAsLong();
      all =
          all.then(
              digests.read(
                  table, from, TableDigests.SLICE_BYTES, id -> EntryId.indexOf(id) > logIndex));
      pacer.afterStep(startNanos);
    }
    long changed = lastChange(sqlite, table);
    long asOf = changed == changedBefore ? Math.max(logIndex, changed) : 0;
    tables.add(new Table(table, asOf, all.rows(), all.digest()));
  }

  /// Returns the log index of the last command that changed or deleted existing rows of `table`, or
  /// 0. A digest of older rows also depends on the commands up to that index.
  private static long lastChange(Sqlite sqlite, String table) {
    if (table.equals("message")) {
      return EntryId.indexOf(sqlite.number("SELECT coalesce(max(id), 0) FROM message_change"));
    }
    return Tables.names(Schema.versionOf(sqlite), Kind.CLEARED).contains(table)
        ? EntryId.indexOf(new ClearedRows(sqlite).prefix().by())
        : 0;
  }

  /// Computes the digests of the mutable tables, in one read transaction.
  private void digestMutableTables(Sqlite sqlite) {
    TableDigests digests = new TableDigests(sqlite);
    long applied = digests.begin();
    int schema = Schema.versionOf(sqlite);
    List<String> names = new ArrayList<>(Tables.names(schema, Kind.MUTABLE));
    names.addAll(Tables.names(schema, Kind.BY_MESSAGE));
    names.remove("message");
    for (String table : names) {
      Slice all = digests.read(table, Long.MIN_VALUE, Long.MAX_VALUE, _ -> false);
      tables.add(new Table(table, applied, all.rows(), all.digest()));
    }
    digests.end();
  }

  // ---- consistency

  private void checkMemberCounts(Sqlite sqlite) {
    sqlite
        .prepare(
            "SELECT name, members, (SELECT count(*) FROM room_member WHERE room = id) AS counted"
                + " FROM room WHERE closed = 0 AND members <> counted LIMIT "
                + FAULTS_MAX)
        .visit(row ->
            faults.add(
                "%s: room %s has a member count of %d, but %d member rows"
                    .formatted(main, row.getString(1), row.getLong(2), row.getLong(3))));
  }

  private void checkIndexes(Sqlite sqlite) {
    for (String fault : IndexCheck.faults(sqlite)) {
      faults.add("%s: %s".formatted(main, fault));
      corruption.report(fault);
    }
  }
}
