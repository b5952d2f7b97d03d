package holdfast.storage.index;

import holdfast.chat.dedup.ClearedPrefix;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import java.util.List;
import java.util.stream.Collectors;

/// Clears the oldest rows of `request` and `mark`, and reads what remains of them.
///
/// A cleared mark moves to `last_mark`, where it replaces the previous one of its reader and
/// conversation. It keeps its id there, so it still reaches a client that resumes from an older
/// cursor. Finding the previous one in `mark` would need an index, and so a random write per mark.
public final class ClearedRows {
  private final Sqlite main;

  public ClearedRows(Sqlite main) {
    this.main = main;
  }

  public ClearedPrefix prefix() {
    return ClearedPrefix.ofPreference(
        main.query("SELECT value FROM preference WHERE account = 0 AND name = ?")
            .set(1, ClearedPrefix.PREFERENCE)
            .first(row -> row.getString(1)));
  }

  /// Returns the tables that hold read marks. They have the same columns.
  public List<String> markTables() {
    return Schema.isAtLeast(main, Schema.VERSION_1_6)
        ? List.of("last_mark", "mark")
        : List.of("mark");
  }

  /// Returns a query for all read marks. `select` is a query with `%s` in place of the table.
  /// SQLite merges the tables without sorting if the caller appends `ORDER BY id`.
  public String allMarks(String select) {
    return markTables().stream().map(select::formatted).collect(Collectors.joining(" UNION ALL "));
  }

  /// See `ChatState.lastRequestBefore`.
  public long lastRequestBefore(long time, long after, int limit) {
    long[] last = {after};
    main.query("SELECT id, time FROM request WHERE id > ? ORDER BY id LIMIT ?")
        .with(after, limit)
        .visit(row -> {
          boolean isOld = row.getLong(2) < time;
          if (isOld) {
            last[0] = row.getLong(1);
          }
          return isOld;
        });
    return last[0];
  }

  /// See `ChatState.clearRows`.
  public void clear(long after, long upTo) {
    for (String sql :
        List.of(
            "INSERT OR REPLACE INTO last_mark SELECT * FROM mark WHERE id > ? AND id <= ? ORDER BY id",
            "DELETE FROM mark WHERE id > ? AND id <= ?",
            "DELETE FROM request WHERE id > ? AND id <= ?"
                + " AND NOT EXISTS (SELECT 1 FROM room_event WHERE room_event.id = request.id)")) {
      main.query(sql).with(after, upTo).update();
    }
  }
}
