package holdfast.storage;

import holdfast.storage.sqlite.Sqlite;
import java.nio.file.Path;
import java.util.List;

/// Runs SQL on a database file or a backup. The server may be running.
public final class RawSql {
  private static final int CACHE_KIB = 1_024;

  private RawSql() {}

  /// Returns the first column of the query's result.
  public static List<String> strings(Path database, String query) {
    try (Sqlite sqlite = Sqlite.openReadOnly(database, CACHE_KIB)) {
      return sqlite.prepare(query).list(row -> row.getString(1));
    }
  }

  /// Returns the first column of the query's result as numbers.
  public static List<Long> longs(Path database, String query) {
    return strings(database, query).stream().map(Long::valueOf).toList();
  }

  /// Changes rows as a bug or faulty memory would, so that their pages keep valid checksums.
  /// Returns the number of changed rows.
  public static int change(Path database, String statement) {
    try (Sqlite sqlite = Sqlite.open(database, CACHE_KIB)) {
      int[] rows = {0};
      sqlite.inTransaction(() -> rows[0] = sqlite.prepare(statement).update());
      return rows[0];
    }
  }

  public static long countMessages(Path database) {
    return longs(database, "SELECT count(*) FROM message").getFirst();
  }
}
