package holdfast.storage.sqlite;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Optional;
import org.sqlite.SQLiteConfig;
import org.sqlite.SQLiteErrorCode;

/// Installs [ChecksumVfs] once per process, and tests it on a small database. If the test fails, no
/// connection uses it. Thread-safe.
public final class PageChecksums {
  private static final String READ = "SELECT hex(value) FROM sample";

  private static boolean isTested;
  private static Optional<String> failure = Optional.empty();

  private PageChecksums() {}

  /// Returns why this process cannot verify pages, or empty if it can. SQLite's library must be
  /// loaded.
  ///
  /// @param database its directory is used for the test if the temporary directory is not suitable
  public static synchronized Optional<String> failure(Path database) {
    if (!isTested) {
      isTested = true;
      failure = install(database);
    }
    return failure;
  }

  private static Optional<String> install(Path database) {
    try {
      ChecksumVfs.register(Sqlite.VFS);
      ChecksumVfs.register(Sqlite.EXCLUSIVE_VFS);
    } catch (SQLException | ReflectiveOperationException | RuntimeException | LinkageError e) {
      return Optional.of(e.toString());
    }
    return test(Path.of(System.getProperty("java.io.tmpdir")))
        .flatMap(_ -> test(database.toAbsolutePath().getParent()));
  }

  /// Runs the test in `directory`, and returns why it failed.
  static Optional<String> test(Path directory) {
    try {
      Path file = Files.createTempFile(directory, "holdfast-checksums-", ".db");
      try {
        return detectsFlippedBit(file)
            ? Optional.empty()
            : Optional.of("a flipped bit was not detected");
      } finally {
        DataDirectory.delete(file);
      }
    } catch (IOException | SQLException e) {
      return Optional.of(e.toString());
    }
  }

  /// Writes a value of several pages through the write-ahead log, and reads it before and after one
  /// of its bits changes. This also links every method of the VFS.
  private static boolean detectsFlippedBit(Path file) throws IOException, SQLException {
    PageStamp.createDatabase(file);
    run(
        file,
        List.of(
            "PRAGMA journal_mode=WAL",
            "CREATE TABLE sample AS SELECT zeroblob(%s) AS value".formatted(4 * Schema.PAGE_BYTES),
            "PRAGMA shrink_memory",
            READ));
    run(file, List.of(READ));
    try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
      bytes.seek(bytes.length() - Schema.PAGE_BYTES * 3 / 2);
      bytes.write(1);
    }
    try {
      run(file, List.of(READ));
      return false;
    } catch (SQLException e) {
      return e.getErrorCode() == SQLiteErrorCode.SQLITE_CORRUPT.code;
    }
  }

  private static void run(Path file, List<String> statements) throws SQLException {
    SQLiteConfig config = new SQLiteConfig();
    config.setSynchronous(SQLiteConfig.SynchronousMode.OFF);
    String url = Sqlite.url(file, ChecksumVfs.PREFIX + Sqlite.EXCLUSIVE_VFS);
    try (Connection connection = config.createConnection(url);
        Statement statement = connection.createStatement()) {
      for (String sql : statements) {
        statement.execute(sql);
      }
    }
  }
}
