package holdfast.storage.snapshot;

import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.StoreException;
import java.util.List;

/// Reads backups made by the last builds before release 1.0. These backups use the current table
/// names, but may lack some columns. Missing columns get their default values.
final class OldBackup {
  private static final int SCHEMA_MIN = 8;

  private OldBackup() {}

  static SnapshotState state(Sqlite old) throws StoreException {
    if (old.number("PRAGMA user_version") < SCHEMA_MIN
        || old.number("SELECT count(*) FROM identity") > 0) {
      throw Schema.beforeVersion1(old.file());
    }
    return SnapshotState.of(old, "(SELECT term FROM log_start)");
  }

  /// Copies the rows of `backup` into `target`, which is empty.
  static void convert(StateFile backup, Sqlite target) {
    target.prepare("ATTACH ? AS old").set(1, backup.file().toUri() + "?mode=ro").update();
    target.inTransaction(() -> {
      Schema.MAIN.create(target);
      for (String table : SnapshotTables.ALL) {
        List<String> shared =
            target
                .query(
                    "SELECT name FROM pragma_table_info(?1, 'main')"
                        + " INTERSECT SELECT name FROM pragma_table_info(?1, 'old')")
                .set(1, table)
                .list(row -> row.getString(1));
        if (!shared.isEmpty()) {
          target.run(
              "INSERT INTO main.%1$s(%2$s) SELECT %2$s FROM old.%1$s"
                  .formatted(table, String.join(", ", shared)));
        }
      }
      target.run("UPDATE main.state SET applied_term = " + backup.position().term());
      // Pre-1.0 builds with a schema version below 10 marked a closed room with `closed = 1`
      // instead of the time at which it was closed.
      target.run("UPDATE main.room SET closed = %d WHERE closed = 1".formatted(backup.time()));
    });
    target.run("DETACH old");
  }
}
