package holdfast.storage.snapshot;

import holdfast.chat.model.EntryId;
import holdfast.chat.model.Timelines;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.Tables;
import java.util.List;

/// Tells the receiver of a snapshot which of its rows the sender has cleared since they were sent.
/// Those are the gaps between the rows that the sender still has, so the receiver needs no rule.
final class ClearedRanges {
  /// The number of log indexes that one part covers. It bounds the receiver's transaction and the
  /// size of the part, which has 18 bytes for at most every second index.
  static final int INDEXES_MAX = 8_192;

  private ClearedRanges() {}

  /// Adds the next deletions to `rows`, and returns the new value of `SnapshotCursor.cleared`. That
  /// is `cleared` if no deletion is left. Rows that are read from now on need none up to there.
  ///
  /// @param cleared the end of the sender's `ClearedPrefix` in the open transaction
  static long add(RowBatch rows, Sqlite sender, SnapshotCursor cursor, long cleared) {
    long after = cursor.cleared();
    long due = Math.min(cleared, cursor.id());
    if (after >= due) {
      return cleared;
    }
    Timelines timelines =
        new Timelines(
            sender
                .query("SELECT first_id FROM timeline ORDER BY first_id")
                .list(row -> row.getLong(1)));
    long end = timelines.idAt(EntryId.indexOf(after) + INDEXES_MAX);
    long upTo = Math.min(due, end);
    for (String table : Tables.names(Schema.versionOf(sender), Tables.Kind.CLEARED)) {
      List<Long> kept =
          sender
              .query("SELECT id FROM " + table + " WHERE id > ? AND id <= ? ORDER BY id")
              .with(after, upTo)
              .list(row -> row.getLong(1));
      long last = after;
      for (long id : kept) {
        if (id - 1 > last) {
          rows.deleteRange(table, last, id - 1);
        }
        last = id;
      }
      rows.deleteRange(table, last, upTo);
    }
    return upTo < due ? upTo : cleared;
  }
}
