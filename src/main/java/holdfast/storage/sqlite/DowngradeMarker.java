package holdfast.storage.sqlite;

/// An empty table that shows whether a release before 1.5 has used a database. Those releases write
/// pages without updating their checksums. Their first write at each start drops the table
/// `copied_log`, and so changes page 1, which `PageStamp.isInUse` notices.
///
/// They reject a database from schema version 5 on, so that needs no marker.
public final class DowngradeMarker {
  private DowngradeMarker() {}

  /// Creates the table if the database needs it.
  public static void place(Sqlite database) {
    if (database.hasChecksums() && !Schema.isAtLeast(database, Schema.VERSION_1_5)) {
      database.run("CREATE TABLE IF NOT EXISTS copied_log(log_index INTEGER PRIMARY KEY) STRICT");
    }
  }

  /// Runs `change` without the table, in the open transaction. The next new table takes its page,
  /// so the marker moves no other table's root page.
  public static void without(Sqlite database, Runnable change) {
    database.run("DROP TABLE IF EXISTS copied_log");
    change.run();
    place(database);
  }
}
