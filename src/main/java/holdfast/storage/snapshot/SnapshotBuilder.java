package holdfast.storage.snapshot;

import holdfast.replication.log.SnapshotPart;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.DiskFullException;
import holdfast.storage.sqlite.DiskMonitor;
import holdfast.storage.sqlite.PageStamp;
import holdfast.storage.sqlite.PreparedQuery;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.SpareSpace;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.StoreException;
import holdfast.util.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Assembles a copy of a server's state from its parts, in a separate file. Each part is stored in
/// one transaction together with the cursor, so that the copy can be resumed later. Not
/// thread-safe.
///
/// All methods may throw DiskFullException if the copy would use the disk space that is reserved
/// for the log.
public final class SnapshotBuilder implements AutoCloseable {
  private static final int CACHE_KIB = 8 * 1024;

  /// A copy is fsynced each time this many bytes have been written. Larger fsyncs would delay
  /// appends to the server's log.
  public static final int SYNC_BYTES = 4 << 20;

  private static final List<String> CRASH_SAFE =
      List.of(
          "journal_mode=WAL",
          "synchronous=NORMAL",
          "wal_autocheckpoint=" + SYNC_BYTES / Schema.PAGE_BYTES);

  /// Pragmas that write each page once instead of twice, at the cost of crash safety.
  private static final List<String> DISPOSABLE = List.of("journal_mode=MEMORY", "synchronous=OFF");

  /// The number of rows that one statement inserts. Rows are batched because each call to the
  /// driver costs as much as inserting a row.
  private static final int INSERT_ROWS = 32;

  private static final String JOB = "a copy of the database";

  private final Path file;
  private final SpareSpace space;
  private final List<String> pragmas;

  /// The connection to the copy, or empty if the copy has not begun.
  private Optional<Sqlite> sqlite = Optional.empty();

  private final Map<Change, PreparedQuery> statements = new HashMap<>();
  private String reached = "";

  /// True once the disk space for the whole copy has been checked.
  private boolean isSpaceChecked;

  /// What one execution of a statement does.
  private record Change(RowBatch.Action action, String table, int columns, int rows) {}

  /// Resumes the copy in `file`, or begins a new one there.
  public SnapshotBuilder(Path file, SpareSpace space) throws IOException {
    this(file, space, CRASH_SAFE);
  }

  /// Begins a copy that is not crash-safe, and therefore cannot be resumed. The caller must fsync
  /// `file` as it grows.
  public static SnapshotBuilder disposable(Path file, SpareSpace space) throws IOException {
    DataDirectory.delete(file);
    return new SnapshotBuilder(file, space, DISPOSABLE);
  }

  private SnapshotBuilder(Path file, SpareSpace space, List<String> pragmas) throws IOException {
    this.file = file;
    this.pragmas = pragmas;
    this.space = space;
    if (Files.exists(file)) {
      try {
        Sqlite found = open();
        sqlite = Optional.of(found);
        reached =
            found.prepare("SELECT reached FROM progress").first(row -> row.getString(1)).orElse("");
      } catch (DiskFailedException e) {
        // The file has no `progress` table, or is corrupt.
        drop();
      }
    }
  }

  private Sqlite open() {
    return Sqlite.open(file, CACHE_KIB, pragmas.toArray(String[]::new));
  }

  /// Returns the cursor from which the sender should continue, or an empty string if the copy has
  /// not begun.
  public String reached() {
    return reached;
  }

  /// Adds a part, and returns whether the copy is now complete. A part that does not start at the
  /// current cursor is ignored.
  ///
  /// @throws StoreException if the sender has a newer schema version
  /// @throws IOException if the part was corrupted in transit
  public boolean add(SnapshotPart part) throws IOException, StoreException {
    if (!part.from().equals(reached)) {
      return false;
    }
    if (part.schema() > 0) {
      begin(part.schema());
    }
    try {
      // For the first part, check that the rest of the copy fits on the disk. For each later part,
      // check only that the part itself fits.
      space.require(JOB, isSpaceChecked ? part.rows().length : missing(part));
      isSpaceChecked = true;
      store(part);
    } catch (DiskFullException e) {
      // SQLite's error does not say how much space is needed, so prefer the exception from
      // `require`, which does.
      space.require(JOB, missing(part));
      throw e;
    }
    return part.last();
  }

  private long missing(SnapshotPart part) throws IOException {
    return Math.max(part.rows().length, part.bytes() - Files.size(file));
  }

  private void begin(int schema) throws IOException, StoreException {
    drop();
    try {
      PageStamp.createDatabase(file);
    } catch (IOException e) {
      if (DiskMonitor.isFull(file, e)) {
        throw DiskMonitor.failure(file, e);
      }
      throw e;
    }
    Sqlite copy = open();
    sqlite = Optional.of(copy);
    copy.run("BEGIN IMMEDIATE");
    Schema.MAIN.createAs(copy, schema);
    SnapshotInstall.COPIED_LOG.forEach(copy::run);
    copy.run(
        "CREATE TABLE progress(one INTEGER PRIMARY KEY CHECK (one = 1), reached TEXT NOT NULL) STRICT");
    copy.run("INSERT INTO progress VALUES (1, '')");
    copy.run("COMMIT");
  }

  private void store(SnapshotPart part) throws IOException {
    Sqlite copy = database();
    space.limit(copy);
    copy.run("BEGIN IMMEDIATE");
    boolean stored = false;
    try {
      RowBatch.read(part.rows(), this::change);
      copy.query("UPDATE progress SET reached = ?").set(1, part.to()).update();
      copy.run("COMMIT");
      stored = true;
    } finally {
      if (!stored) {
        copy.rollBack();
      }
    }
    reached = part.to();
  }

  private void change(
      RowBatch.Action action, String table, int columns, int rows, RowBatch.Values values)
      throws IOException {
    int bulks = action == RowBatch.Action.ADD ? rows / INSERT_ROWS : 0;
    run(new Change(action, table, columns, INSERT_ROWS), bulks, values);
    run(new Change(action, table, columns, 1), rows - bulks * INSERT_ROWS, values);
  }

  private void run(Change change, int times, RowBatch.Values values) throws IOException {
    if (times == 0) {
      return;
    }
    PreparedQuery statement =
        statements.computeIfAbsent(change, _ -> database().prepare(sql(change)));
    for (int i = 0; i < times; i++) {
      values.bind(statement, change.rows() * change.columns());
      statement.update();
    }
  }

  private String sql(Change change) {
    String table = change.table();
    // Look up the table's first column. This also checks that the table exists.
    String key =
        database()
            .prepare("SELECT name FROM pragma_table_info(?) WHERE cid = 0")
            .set(1, table)
            .first(row -> row.getString(1))
            .orElseThrow(() -> new DiskFailedException(file, "table " + table + " is missing"));
    return switch (change.action()) {
      case ADD -> {
        String row = "(" + String.join(", ", Collections.nCopies(change.columns(), "?")) + ")";
        // With OR FAIL, SQLite needs no journal to undo a partly executed statement. That is safe,
        // because a failure rolls back the whole transaction.
        yield "INSERT OR FAIL INTO %s VALUES %s"
            .formatted(table, String.join(", ", Collections.nCopies(change.rows(), row)));
      }
      case DELETE -> "DELETE FROM %s WHERE %s = ?".formatted(table, key);
      case DELETE_AFTER -> "DELETE FROM %s WHERE %s > ?".formatted(table, key);
      case DELETE_RANGE -> "DELETE FROM %s WHERE %s > ? AND %2$s <= ?".formatted(table, key);
    };
  }

  /// Returns the connection to the copy, which must have begun.
  Sqlite database() {
    return sqlite.orElseThrow();
  }

  /// Finishes a complete copy. It becomes a single file, which is on disk when this returns.
  public void finish() throws IOException {
    database().run("DROP TABLE progress");
    database().run("PRAGMA journal_mode=DELETE");
    close();
    DurableFiles.sync(file);
  }

  /// Deletes the copy.
  public void drop() throws IOException {
    close();
    DataDirectory.delete(file);
  }

  /// Closes the copy, and keeps it so that it can be resumed.
  @Override
  public void close() {
    statements.clear();
    reached = "";
    isSpaceChecked = false;
    sqlite.ifPresent(Sqlite::close);
    sqlite = Optional.empty();
  }
}
