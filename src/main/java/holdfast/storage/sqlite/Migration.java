package holdfast.storage.sqlite;

import java.util.List;

/// A schema change that is triggered by a log entry, so that every server changes its schema at the
/// same log index. A migration blocks the replica thread, so it must not read or rewrite the large
/// table `message`.
///
/// @param commandVersion the migration runs when a log entry raises the command version to this
///   value
/// @param columns the columns to add
/// @param sql statements that run after the columns are added
record Migration(int commandVersion, List<Column> columns, String sql) {
  /// A column to add. Existing rows read as `defaultValue`, which is an SQL literal.
  record Column(String table, String name, String type, String defaultValue) {
    private String alterTable() {
      return "ALTER TABLE %s ADD COLUMN %s %s NOT NULL DEFAULT %s"
          .formatted(table, name, type, defaultValue);
    }
  }

  /// Applies this migration in the open transaction.
  void run(Sqlite sqlite) {
    columns.forEach(column -> add(sqlite, column));
    sqlite.runAll(sql);
  }

  /// Adds a column in constant time. On a STRICT table, ALTER TABLE would verify every row. To
  /// avoid that, the statement is run on an empty copy of the table, and the resulting definition
  /// is written directly to `sqlite_master`. See the end of
  /// sqlite.org/lang_altertable.html#otheralter.
  private static void add(Sqlite sqlite, Column column) {
    String definition;
    try (Sqlite empty = Sqlite.inMemory(sqlite)) {
      empty.run(definitionOf(sqlite, column.table));
      empty.run(column.alterTable());
      definition = definitionOf(empty, column.table);
    }
    long cookie = sqlite.number("PRAGMA schema_version");
    sqlite.run("PRAGMA writable_schema=ON");
    try {
      sqlite
          .query("UPDATE sqlite_master SET sql = ? WHERE type = 'table' AND name = ?")
          .set(1, definition)
          .set(2, column.table)
          .update();
      // Makes every connection reload the schema and prepare its statements again.
      sqlite.run("PRAGMA schema_version=" + (cookie + 1));
    } finally {
      sqlite.run("PRAGMA writable_schema=RESET");
    }
  }

  private static String definitionOf(Sqlite sqlite, String table) {
    return sqlite
        .query("SELECT sql FROM sqlite_master WHERE type = 'table' AND name = ?")
        .set(1, table)
        .first(row -> row.getString(1))
        .orElseThrow(
            () -> new DiskFailedException(sqlite.file(), "table " + table + " is missing"));
  }
}
