package holdfast.storage.sqlite;

import holdfast.util.Check;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// A reusable prepared statement. This class closes every result set, because an open one would
/// keep a read transaction open. Each use must set all parameters.
public final class PreparedQuery {
  private final Path file;
  private final Connection connection;
  private final String sql;
  private PreparedStatement statement;

  /// True if the last execution failed. The driver closes a statement that fails, so it must be
  /// prepared again before its next use. This happens after a full disk, for example.
  private boolean failed;

  /// True while a visitor iterates over the rows. The visitor must not use this statement, which is
  /// shared by all callers with the same SQL.
  private boolean isIterating;

  PreparedQuery(Path file, Connection connection, String sql) throws SQLException {
    this.file = file;
    this.connection = connection;
    this.sql = sql;
    statement = connection.prepareStatement(sql);
  }

  private PreparedStatement statement() throws SQLException {
    Check.that(
        !isIterating, "cannot reuse a prepared statement while its rows are still being read");
    if (failed) {
      statement.close();
      statement = connection.prepareStatement(sql);
      failed = false;
    }
    return statement;
  }

  private RuntimeException failure(SQLException e) {
    failed = true;
    return Sqlite.failure(file, e);
  }

  /// Sets the parameters, starting with the first.
  public PreparedQuery with(long... values) {
    try {
      PreparedStatement prepared = statement();
      for (int i = 0; i < values.length; i++) {
        prepared.setLong(i + 1, values[i]);
      }
      return this;
    } catch (SQLException e) {
      throw failure(e);
    }
  }

  public PreparedQuery set(int position, long value) {
    try {
      statement().setLong(position, value);
      return this;
    } catch (SQLException e) {
      throw failure(e);
    }
  }

  public PreparedQuery set(int position, String value) {
    try {
      statement().setString(position, value);
      return this;
    } catch (SQLException e) {
      throw failure(e);
    }
  }

  public PreparedQuery set(int position, byte[] value) {
    try {
      statement().setBytes(position, value);
      return this;
    } catch (SQLException e) {
      throw failure(e);
    }
  }

  /// Executes the statement and returns the number of changed rows.
  public int update() {
    try {
      return statement().executeUpdate();
    } catch (SQLException e) {
      throw failure(e);
    }
  }

  /// Converts a row. A value that cannot be converted is treated as corruption.
  private <T> T convert(RowReader<T> reader, ResultSet row) throws SQLException {
    try {
      return reader.read(row);
    } catch (DiskFailedException | DiskFullException | Sqlite.InterruptedQueryException e) {
      throw e;
    } catch (RuntimeException e) {
      throw new DiskFailedException(file, "%s: a row is invalid (%s)".formatted(file, e), e);
    }
  }

  /// Returns the first row, if any. `reader` must do nothing but convert the row, because any
  /// exception that it throws is treated as corruption. The same applies to the reader passed to
  /// `list`.
  public <T> Optional<T> first(RowReader<T> reader) {
    try (ResultSet row = statement().executeQuery()) {
      return row.next() ? Optional.of(convert(reader, row)) : Optional.empty();
    } catch (SQLException e) {
      throw failure(e);
    }
  }

  public <T> List<T> list(RowReader<T> reader) {
    List<T> found = new ArrayList<>();
    visit(row -> {
      found.add(convert(reader, row));
      return true;
    });
    return found;
  }

  /// Passes each row to `visitor` until there are no more or it returns false.
  public void visit(RowReader<Boolean> visitor) {
    try (ResultSet row = statement().executeQuery()) {
      isIterating = true;
      while (row.next()) {
        if (!visitor.read(row)) {
          return;
        }
      }
    } catch (SQLException e) {
      throw failure(e);
    } finally {
      isIterating = false;
    }
  }

  /// Returns the first column of the only row.
  public long number() {
    return first(row -> row.getLong(1)).orElseThrow();
  }

  /// Converts the current row of a result.
  @FunctionalInterface
  public interface RowReader<T> {
    T read(ResultSet row) throws SQLException;
  }
}
