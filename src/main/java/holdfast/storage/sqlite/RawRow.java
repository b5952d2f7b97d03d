package holdfast.storage.sqlite;

import java.sql.ResultSet;
import java.sql.SQLException;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;
import org.sqlite.core.CoreStatement;
import org.sqlite.core.DB;

/// The current row of a result set, read directly from the driver, for jobs that read millions of
/// rows. JDBC's `getObject` boxes numbers, decodes text and takes a lock for each value, which is
/// more than twice as slow. Columns are numbered from 1.
public final class RawRow {
  private static final Type[] TYPES = Type.values();
  private static final byte[] NO_BYTES = {};

  private final DB db;
  private final long statement;

  /// SQLite's storage classes, in the order of their codes: sqlite.org/c3ref/c_blob.html.
  public enum Type {
    INTEGER,
    REAL,
    TEXT,
    BLOB,
    NULL
  }

  /// Converts a row. It must not keep the row, which refers to native memory.
  public interface Reader<T> {
    T read(RawRow row) throws SQLException;
  }

  /// Uses a row. It must not keep the row, which refers to native memory.
  public interface Consumer {
    void accept(RawRow row) throws SQLException;
  }

  private RawRow(DB db, long statement) {
    this.db = db;
    this.statement = statement;
  }

  /// Passes the current row of `result` to `reader`.
  public static <T> T read(ResultSet result, Reader<T> reader) throws SQLException {
    return ((CoreStatement) result.getStatement())
        .pointer.safeRun((db, statement) -> reader.read(new RawRow(db, statement)));
  }

  /// Passes the current row of `result` to `consumer`.
  public static void accept(ResultSet result, Consumer consumer) throws SQLException {
    ((CoreStatement) result.getStatement())
        .pointer.safeRunConsume((db, statement) -> consumer.accept(new RawRow(db, statement)));
  }

  /// Returns an exception for a row that is corrupt although SQLite can read it.
  public static SQLException corruptionError(String message) {
    return new SQLiteException(message, SQLiteErrorCode.SQLITE_CORRUPT);
  }

  public int columns() throws SQLException {
    return db.column_count(statement);
  }

  /// Returns the type of a value. Call it before reading the value, because reading may convert it.
  public Type type(int column) throws SQLException {
    return TYPES[db.column_type(statement, column - 1) - 1];
  }

  public long integer(int column) throws SQLException {
    return db.column_long(statement, column - 1);
  }

  /// Returns the bytes of a blob, or any other value as UTF-8 text. NULL yields an empty array.
  public byte[] bytes(int column) throws SQLException {
    byte[] bytes = db.column_blob(statement, column - 1);
    return bytes == null ? NO_BYTES : bytes;
  }
}
