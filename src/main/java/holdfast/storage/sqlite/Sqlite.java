package holdfast.storage.sqlite;

import static java.util.function.Predicate.not;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.sqlite.ProgressHandler;
import org.sqlite.SQLiteConfig;
import org.sqlite.SQLiteConnection;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;
import org.sqlite.SQLiteOpenMode;

/// A connection to a database file, used by one thread at a time. A statement outside an explicit
/// transaction commits immediately.
///
/// If the file has page checksums, the connection writes and verifies them ([ChecksumVfs]).
///
/// JDBC's transaction methods are not used. They start a new transaction after each commit, and
/// `PRAGMA synchronous` cannot be changed inside a transaction.
public final class Sqlite implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Sqlite.class);

  /// Files up to this size are checked in full at each startup. Corruption in a larger file is
  /// found when the affected page is read, or by `check`.
  public static final long CHECKED_BYTES_MAX = 32L << 20;

  /// How long a connection waits for a lock, in milliseconds. In WAL mode, a connection has to wait
  /// only while another connection is opening, closing or recovering the database, or while two
  /// connections try to write.
  private static final int BUSY_TIMEOUT_MS = 5_000;

  /// The size to which a write-ahead log is truncated after it has grown during a long read. This
  /// is more than the log's usual size, so that the file normally need not grow again: a growing
  /// file takes longer to fsync.
  static final long WAL_BYTES_KEPT = 64L << 20;

  /// How often the `interruptIf` condition is tested: once per this many SQLite instructions, or
  /// once per this many pages during an integrity check.
  private static final int PROGRESS_STEPS = 4_000;

  /// The types of file system that use copy-on-write. When one of them is full, a write to SQLite's
  /// memory-mapped WAL index (`-shm`) kills the process with SIGBUS.
  private static final Set<String> COPY_ON_WRITE = Set.of("btrfs", "bcachefs");

  /// SQLite's default VFS.
  static final String VFS = "unix";

  /// Makes SQLite keep the WAL index on the heap. No other process can then open the file.
  static final String EXCLUSIVE_VFS = "unix-excl";

  private final Path file;
  private final Connection connection;
  private final boolean hasChecksums;
  private final Map<String, PreparedQuery> statements = new HashMap<>();

  private Sqlite(Path file, Connection connection, boolean hasChecksums) {
    this.file = file;
    this.connection = connection;
    this.hasChecksums = hasChecksums;
  }

  /// Opens `file` with a page cache of `cacheKib`, and runs `pragmas`. Does not check the content.
  public static Sqlite open(Path file, int cacheKib, String... pragmas) {
    return open(file, isOnCopyOnWriteFileSystem(file), cacheKib, pragmas);
  }

  /// @param exclusive whether to prevent other processes from opening the file
  static Sqlite open(Path file, boolean exclusive, int cacheKib, String... pragmas) {
    SQLiteConfig config = new SQLiteConfig();
    config.setBusyTimeout(BUSY_TIMEOUT_MS);
    // Otherwise the driver would run a SELECT after every INSERT, which costs more than the INSERT.
    config.setGetGeneratedKeys(false);
    // Used by one thread at a time, so SQLite need not lock the connection.
    config.setOpenMode(SQLiteOpenMode.NOMUTEX);
    Sqlite sqlite = connectVerified(file, config, exclusive, "");
    try {
      // Otherwise the driver would try to begin a transaction after each statement.
      sqlite.connection.unwrap(SQLiteConnection.class).getConnectionConfig().setAutoCommit(false);
    } catch (SQLException e) {
      throw failure(file, e);
    }
    try {
      sqlite.run("PRAGMA cache_size=-" + cacheKib);
      sqlite.run("PRAGMA temp_store=MEMORY");
      // Overwrite deleted content with zeros.
      sqlite.run("PRAGMA secure_delete=ON");
      sqlite.run("PRAGMA wal_autocheckpoint=0");
      sqlite.run("PRAGMA journal_size_limit=" + WAL_BYTES_KEPT);
      for (String pragma : pragmas) {
        sqlite.run("PRAGMA " + pragma);
      }
    } catch (DiskFullException | DiskFailedException e) {
      // SQLite first reads the file when a statement runs, so a pragma can fail although the
      // connection opened successfully.
      sqlite.close();
      throw e;
    }
    return sqlite;
  }

  /// Opens `file` with a connection that rejects all statements that write.
  public static Sqlite openQueryOnly(Path file, int cacheKib) {
    return open(file, cacheKib, "query_only=ON");
  }

  /// Opens `file` in read-only mode. Unlike `openQueryOnly`, this never modifies the file, not even
  /// to checkpoint the write-ahead log of a crashed process. Large results spill to temporary
  /// files.
  public static Sqlite openReadOnly(Path file, int cacheKib) {
    return connectVerified(file, readOnly(), false, "").with("cache_size=-" + cacheKib);
  }

  /// Opens `file` like `openReadOnly`, but ignores its write-ahead log. Tolerates a file that is
  /// shorter than its header says, as in the middle of a checkpoint.
  static Sqlite openWithoutWal(Path file) {
    return connectVerified(file, readOnly(), false, "&immutable=1").with("writable_schema=ON");
  }

  /// Opens `file` like `openReadOnly`, but verifies no checksums, and tolerates invalid table and
  /// index definitions.
  static Sqlite openReadOnlyLenient(Path file) {
    return connect(file, readOnly(), url(file)).with("writable_schema=ON");
  }

  private static SQLiteConfig readOnly() {
    SQLiteConfig config = new SQLiteConfig();
    config.setBusyTimeout(BUSY_TIMEOUT_MS);
    config.setReadOnly(true);
    return config;
  }

  /// Runs a pragma on a new connection, and closes the connection if that fails.
  private Sqlite with(String pragma) {
    try {
      run("PRAGMA " + pragma);
      return this;
    } catch (RuntimeException e) {
      close();
      throw e;
    }
  }

  /// Opens a scratch copy of a corrupt file. The connection verifies no checksums, tolerates an
  /// invalid schema, and may modify the schema table.
  public static Sqlite openCorrupt(Path file) {
    return connect(file, new SQLiteConfig(), url(file))
        .with("writable_schema=ON")
        .with("cell_size_check=ON");
  }

  /// Copies the write-ahead log of a crashed process into `file`, with the checksums as they are.
  /// Only then does the file show whether that process kept them up to date. Does nothing if the
  /// file is unreadable or in use. Run [WalCheck] first.
  public static void recoverWal(Path file) {
    String url = isOnCopyOnWriteFileSystem(file) ? url(file, EXCLUSIVE_VFS) : url(file);
    // The last connection that closes runs a checkpoint.
    try (Sqlite sqlite = connect(file, new SQLiteConfig(), url)) {
      sqlite.run("PRAGMA user_version");
    } catch (DiskFailedException e) {
      log.debug("cannot recover the write-ahead log", e);
    }
  }

  /// Opens an empty in-memory database. `reference` only supplies the path for error messages.
  static Sqlite inMemory(Sqlite reference) {
    return connect(reference.file, new SQLiteConfig(), "jdbc:sqlite::memory:");
  }

  /// Connects through `ChecksumVfs`, unless the file has no checksums or the platform lacks them.
  ///
  /// @param parameters appended to the URL
  private static Sqlite connectVerified(
      Path file, SQLiteConfig config, boolean exclusive, String parameters) {
    loadLibrary(file);
    String vfs = exclusive ? EXCLUSIVE_VFS : VFS;
    if (PageChecksums.failure(file).isEmpty()) {
      String url = url(file, ChecksumVfs.PREFIX + vfs) + parameters;
      try {
        return new Sqlite(file, config.createConnection(url), true);
      } catch (SQLException e) {
        if (e.getErrorCode() != ChecksumVfs.NO_STAMPS.code) {
          throw failure(file, e);
        }
      }
    }
    return connect(file, config, url(file, vfs) + parameters);
  }

  private static Sqlite connect(Path file, SQLiteConfig config, String url) {
    loadLibrary(file);
    try {
      return new Sqlite(file, config.createConnection(url), false);
    } catch (SQLException e) {
      throw failure(file, e);
    }
  }

  private static boolean isOnCopyOnWriteFileSystem(Path file) {
    try {
      return COPY_ON_WRITE.contains(Files.getFileStore(file.toAbsolutePath().getParent()).type());
    } catch (IOException e) {
      // Opening the file will fail too, with a better error message.
      return false;
    }
  }

  /// Returns the JDBC URL of `file`. It uses a URI, because the driver treats everything after a
  /// `?` in a plain path as settings.
  private static String url(Path file) {
    return "jdbc:sqlite:" + file.toUri();
  }

  static String url(Path file, String vfs) {
    return url(file) + "?vfs=" + vfs;
  }

  private static void loadLibrary(Path file) {
    try {
      NativeLibrary.load(file);
    } catch (IOException e) {
      throw new DiskFailedException(e.getMessage(), e);
    }
  }

  public Path file() {
    return file;
  }

  /// Returns whether this connection verifies each page that it reads.
  public boolean hasChecksums() {
    return hasChecksums;
  }

  /// Attaches a database without verifying its checksums. It must have no write-ahead log, and must
  /// not change while it is attached.
  public void attachUnverified(Path other, String name) {
    prepare("ATTACH ? AS " + name).set(1, other.toUri() + "?immutable=1&vfs=" + VFS).update();
  }

  /// Returns the cached statement for `sql`, and prepares it on first use. The cache is never
  /// evicted, so pass values as parameters instead of building them into the SQL.
  public PreparedQuery query(String sql) {
    PreparedQuery known = statements.get(sql);
    return known != null ? known : statements.computeIfAbsent(sql, this::prepare);
  }

  /// Prepares a statement that the caller keeps. It is closed with the connection.
  public PreparedQuery prepare(String sql) {
    try {
      return new PreparedQuery(file, connection, sql);
    } catch (SQLException e) {
      throw failure(file, e);
    }
  }

  /// Runs a statement once and ignores its result.
  public void run(String sql) {
    try (Statement statement = connection.createStatement()) {
      statement.execute(sql);
    } catch (SQLException e) {
      throw failure(file, e);
    }
  }

  /// Runs a script. Its statements are separated by a semicolon at the end of a line.
  public void runAll(String script) {
    Stream.of(script.split(";\n")).filter(not(String::isBlank)).forEach(this::run);
  }

  /// Begins a write transaction. If another program holds the write lock, waits indefinitely
  /// instead of reporting a disk failure. The rest of the cluster continues without this server in
  /// the meantime.
  public void begin() {
    begin(() ->
        log.warn(
            "{} is locked by another program, so this server is waiting; close that program, and let it work on a copy made with `backup` instead",
            file));
  }

  /// @param onLocked called after each attempt that fails because another program holds the lock
  void begin(Runnable onLocked) {
    while (true) {
      try (Statement statement = connection.createStatement()) {
        statement.execute("BEGIN IMMEDIATE");
        return;
      } catch (SQLException e) {
        if (!isLocked(e)) {
          throw failure(file, e);
        }
        onLocked.run();
      }
    }
  }

  /// Runs `work` in a write transaction, and rolls back if `work` throws.
  public void inTransaction(Runnable work) {
    begin();
    try {
      work.run();
      run("COMMIT");
    } catch (RuntimeException e) {
      rollBack();
      throw e;
    }
  }

  /// Runs `work` in one read transaction.
  public <T> T inSnapshot(Supplier<T> work) {
    query("BEGIN").update();
    try {
      return work.get();
    } finally {
      query("COMMIT").update();
    }
  }

  /// Returns whether `failure` is a constraint violation.
  public static boolean isConstraintViolation(RuntimeException failure) {
    return failure.getCause() instanceof SQLiteException sqlite
        && (sqlite.getResultCode().code & 0xff) == SQLiteErrorCode.SQLITE_CONSTRAINT.code;
  }

  private static boolean isLocked(SQLException e) {
    return e instanceof SQLiteException sqlite
        && sqlite.getResultCode() == SQLiteErrorCode.SQLITE_BUSY;
  }

  /// Runs a statement once and returns the first column of its only row.
  public long number(String sql) {
    try (Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery(sql)) {
      row.next();
      return row.getLong(1);
    } catch (SQLException e) {
      throw failure(file, e);
    }
  }

  /// Checks the structure of every page that is in use, and its checksum if it has one.
  ///
  /// @throws DiskFailedException if a page is corrupt
  public void checkPages() {
    String result = query("PRAGMA quick_check(1)").first(row -> row.getString(1)).orElseThrow();
    if (!result.equals("ok")) {
      throw new DiskFailedException(file, result.replace('\n', ' '));
    }
  }

  /// Rolls back the open transaction, if any. SQLite may already have done so because of a full
  /// disk.
  public void rollBack() {
    try (Statement statement = connection.createStatement()) {
      statement.execute("ROLLBACK");
    } catch (SQLException e) {
      boolean noneOpen =
          e instanceof SQLiteException sqlite
              && sqlite.getResultCode() == SQLiteErrorCode.SQLITE_ERROR;
      if (!noneOpen) {
        throw failure(file, e);
      }
    }
  }

  /// Makes statements fail with InterruptedQueryException once `shouldAbort` returns true. The
  /// condition is tested frequently, on the thread that runs the statement.
  void interruptIf(BooleanSupplier shouldAbort) {
    ProgressHandler handler =
        new ProgressHandler() {
          @Override
          protected int progress() {
            return shouldAbort.getAsBoolean() ? 1 : 0;
          }
        };
    try {
      ProgressHandler.setHandler(connection, PROGRESS_STEPS, handler);
    } catch (SQLException e) {
      throw failure(file, e);
    }
  }

  void clearInterruptCondition() {
    try {
      ProgressHandler.clearHandler(connection);
    } catch (SQLException e) {
      throw failure(file, e);
    }
  }

  /// Runs a checkpoint and returns how much of the write-ahead log is copied into the file. PASSIVE
  /// copies as much as possible without waiting; NOOP copies nothing.
  public WalState checkpoint(CheckpointMode mode) {
    try (Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery("PRAGMA wal_checkpoint(" + mode + ")")) {
      row.next();
      return new WalState(row.getLong(2), row.getLong(3));
    } catch (SQLException e) {
      throw failure(file, e);
    }
  }

  /// Copies the write-ahead log into the file, and empties it. A log that is merely reused keeps
  /// old versions of pages, and thus deleted text, beyond its end. Returns false, without waiting,
  /// if another connection is using the log.
  public boolean tryTruncateWal() {
    run("PRAGMA busy_timeout=0");
    try {
      return checkpoint(CheckpointMode.TRUNCATE).pages() == 0;
    } finally {
      run("PRAGMA busy_timeout=" + BUSY_TIMEOUT_MS);
    }
  }

  @Override
  public void close() {
    try {
      connection.close();
    } catch (SQLException e) {
      throw failure(file, e);
    }
  }

  /// Converts an exception of the driver to the matching exception of this package.
  static RuntimeException failure(Path file, SQLException e) {
    String message = file + ": " + e.getMessage();
    if (!(e instanceof SQLiteException sqlite)) {
      return new DiskFailedException(message, e);
    }
    SQLiteErrorCode code = sqlite.getResultCode();
    // SQLite reports a full disk as SQLITE_FULL, except when its shared-memory file cannot grow.
    if (code == SQLiteErrorCode.SQLITE_FULL || code == SQLiteErrorCode.SQLITE_IOERR_SHMSIZE) {
      return new DiskFullException(message, e);
    }
    // SQLite reports an exhausted quota as an I/O error.
    if (code == SQLiteErrorCode.SQLITE_IOERR_WRITE && !DiskMonitor.probeWrite(file)) {
      return new DiskFullException(message, e);
    }
    if (isLocked(e)) {
      return new DiskFailedException(
          file
              + " is in use by another process; use `backup` to copy the database of a running server",
          e);
    }
    if (code == SQLiteErrorCode.SQLITE_INTERRUPT) {
      return new InterruptedQueryException(message, e);
    }
    int primary = code.code & 0xff;
    boolean isCorrupt =
        primary == SQLiteErrorCode.SQLITE_CORRUPT.code
            || primary == SQLiteErrorCode.SQLITE_NOTADB.code;
    return isCorrupt
        ? new DiskFailedException(file, message + ", or a page fails its checksum", e)
        : new DiskFailedException(message, e);
  }

  /// The modes of `PRAGMA wal_checkpoint`.
  public enum CheckpointMode {
    NOOP,
    PASSIVE,
    TRUNCATE
  }

  /// The number of pages in the write-ahead log, and how many of them have been copied into the
  /// file.
  public record WalState(long pages, long copied) {}

  /// Thrown when a statement is aborted by `Sqlite.interruptIf`.
  static final class InterruptedQueryException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    InterruptedQueryException(String message, Throwable cause) {
      super(message, cause);
    }
  }
}
