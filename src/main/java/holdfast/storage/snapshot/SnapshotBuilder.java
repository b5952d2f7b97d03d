package holdfast.storage.snapshot;

import holdfast.replication.log.SnapshotPart;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.DiskFullException;
import holdfast.storage.sqlite.PreparedQuery;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.SpareRoom;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.StoreException;
import holdfast.util.Check;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Builds a copy of a server's state from its parts, in a file of its own. Each part is one
/// transaction, which also records how far the copy has got, so that it can be continued later. For
/// one thread at a time.
///
/// All methods may throw DiskFullException, when the copy would take room that the log may need.
public final class SnapshotBuilder implements AutoCloseable {
  private static final int CACHE_KIB = 8 * 1024;

  /// How much of a copy is synced at a time. More would delay the syncs of the server's log.
  static final int SYNC_BYTES = 4 << 20;

  private static final List<String> CRASH_SAFE =
      List.of(
          "journal_mode=WAL",
          "synchronous=NORMAL",
          "wal_autocheckpoint=" + SYNC_BYTES / Schema.PAGE_BYTES);

  /// Writes each page once instead of twice.
  private static final List<String> DISPOSABLE = List.of("journal_mode=MEMORY", "synchronous=OFF");

  /// The rows that one statement inserts. A call of the driver costs as much as a row.
  private static final int INSERT_ROWS = 32;

  private static final String JOB = "a copy of the database";

  private final Path file;
  private final SpareRoom room;
  private final List<String> pragmas;

  /// Open while the copy has begun.
  private Optional<Sqlite> sqlite = Optional.empty();

  private final Map<String, PreparedQuery> statements = new HashMap<>();
  private String reached = "";

  /// Whether there is known to be room for the rest.
  private boolean fits;

  /// Continues the copy in `file`, or begins one there.
  public SnapshotBuilder(Path file, SpareRoom room) throws IOException {
    this(file, room, CRASH_SAFE);
  }

  /// Begins a copy that is never continued, because a crash may damage it. The caller syncs `file`
  /// as it grows.
  static SnapshotBuilder disposable(Path file, SpareRoom room) throws IOException {
    DataDirectory.delete(file);
    return new SnapshotBuilder(file, room, DISPOSABLE);
  }

  private SnapshotBuilder(Path file, SpareRoom room, List<String> pragmas) throws IOException {
    this.file = file;
    this.pragmas = pragmas;
    this.room = room;
    if (Files.exists(file)) {
      try {
        Sqlite found = open();
        sqlite = Optional.of(found);
        reached =
            found.prepare("SELECT reached FROM progress").first(row -> row.getString(1)).orElse("");
      } catch (DiskFailedException e) {
        // It has no such table, or is damaged.
        drop();
      }
    }
  }

  private Sqlite open() {
    return Sqlite.open(file, CACHE_KIB, pragmas.toArray(String[]::new));
  }

  /// How far the copy has got, for the sender; empty: it has not begun.
  public String reached() {
    return reached;
  }

  /// Adds a part. Returns whether the copy is consistent now. A part that does not follow is
  /// ignored.
  ///
  /// @throws StoreException if the sender's tables are of a newer version
  /// @throws IOException if the part was damaged on the way
  public boolean add(SnapshotPart part) throws IOException, StoreException {
    if (!part.from().equals(reached)) {
      return false;
    }
    if (part.schema() > 0) {
      begin(part.schema());
    }
    try {
      // The whole is checked once, and the room for each part.
      room.require(JOB, fits ? part.rows().length : missing(part));
      fits = true;
      store(part);
    } catch (DiskFullException e) {
      // SQLite does not say how much is missing.
      room.require(JOB, missing(part));
      throw e;
    }
    return part.last();
  }

  private long missing(SnapshotPart part) throws IOException {
    return Math.max(part.rows().length, part.bytes() - Files.size(file));
  }

  private void begin(int schema) throws IOException, StoreException {
    drop();
    DataDirectory.create(file);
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
    room.limit(copy);
    copy.run("BEGIN IMMEDIATE");
    boolean stored = false;
    try {
      RowBatch.read(part.rows(), this::change);
      statement("UPDATE progress SET reached = ?").set(1, part.to()).update();
      copy.run("COMMIT");
      stored = true;
    } finally {
      if (!stored) {
        copy.rollBack();
      }
    }
    reached = part.to();
  }

  private void change(RowBatch.Action action, String table, int columns, List<Object> values) {
    for (int at = 0; at < values.size(); ) {
      boolean isBulk = action == RowBatch.Action.ADD && values.size() - at >= INSERT_ROWS * columns;
      int rows = isBulk ? INSERT_ROWS : 1;
      PreparedQuery statement =
          statements.computeIfAbsent(
              action + " " + rows + " " + table,
              _ -> database().prepare(sql(action, table, columns, rows)));
      run(statement, values.subList(at, at + rows * columns));
      at += rows * columns;
    }
  }

  private static void run(PreparedQuery statement, List<Object> values) {
    for (int i = 0; i < values.size(); i++) {
      switch (values.get(i)) {
        case Long number -> statement.set(i + 1, number);
        case String text -> statement.set(i + 1, text);
        case byte[] blob -> statement.set(i + 1, blob);
        default -> Check.that(false, "a value of a row is a %s", values.get(i).getClass());
      }
    }
    statement.update();
  }

  private String sql(RowBatch.Action action, String table, int columns, int rows) {
    // Also checks that there is such a table.
    String key =
        database()
            .prepare("SELECT name FROM pragma_table_info(?) WHERE cid = 0")
            .set(1, table)
            .first(row -> row.getString(1))
            .orElseThrow(() -> new DiskFailedException(file, "it has no table " + table));
    return switch (action) {
      case ADD -> {
        String row = "(" + String.join(", ", Collections.nCopies(columns, "?")) + ")";
        // OR FAIL needs no statement journal. After a failure the whole part is rolled back.
        yield "INSERT OR FAIL INTO %s VALUES %s"
            .formatted(table, String.join(", ", Collections.nCopies(rows, row)));
      }
      case DELETE -> "DELETE FROM %s WHERE %s = ?".formatted(table, key);
      case DELETE_AFTER -> "DELETE FROM %s WHERE %s > ?".formatted(table, key);
    };
  }

  private PreparedQuery statement(String sql) {
    return statements.computeIfAbsent(sql, _ -> database().prepare(sql));
  }

  /// The copy, which must have begun.
  Sqlite database() {
    return sqlite.orElseThrow();
  }

  /// Ends a consistent copy: it becomes one file, which is on disk when this returns.
  public void finish() throws IOException {
    database().run("DROP TABLE progress");
    database().run("PRAGMA journal_mode=DELETE");
    close();
    SnapshotFiles.force(file);
  }

  /// Deletes the copy.
  public void drop() throws IOException {
    close();
    DataDirectory.delete(file);
  }

  /// Keeps the copy to be continued later.
  @Override
  public void close() {
    statements.clear();
    reached = "";
    fits = false;
    sqlite.ifPresent(Sqlite::close);
    sqlite = Optional.empty();
  }
}
