package holdfast.storage.chat;

import holdfast.chat.model.ConversationId;
import holdfast.chat.model.ImportItem;
import holdfast.chat.model.Message;
import holdfast.storage.sqlite.Sqlite;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/// Reads and writes the table `import_item` on one connection.
public final class ImportRows {
  /// An SQL condition that selects the rows of `message` that were not imported.
  public static final String NOT_IMPORTED =
      "request_id NOT GLOB '" + Message.IMPORTED_ID_PREFIX + "*'";

  private static final String ITEMS =
      "SELECT id, source, account, low, high, locked FROM import_item";

  private final Sqlite main;

  public ImportRows(Sqlite main) {
    this.main = main;
  }

  public Optional<ImportItem> item(long id) {
    return main.query(ITEMS + " WHERE id = ?").with(id).first(ImportRows::read);
  }

  /// Returns the items that come from the export `source`, as well as items from any export that
  /// are still being imported (locked). They are ordered by id, starting after `after`.
  public List<ImportItem> page(long source, long after, int limit) {
    return main.query(ITEMS + " WHERE id > ? AND (source = ? OR locked) ORDER BY id LIMIT ?")
        .with(after, source, limit)
        .list(ImportRows::read);
  }

  /// Returns the conversations that are being imported.
  public List<ConversationId> locked() {
    return main.query("SELECT low, high FROM import_item WHERE locked ORDER BY low, high")
        .list(row -> new ConversationId(row.getLong(1), row.getLong(2)));
  }

  /// Returns the direct conversations of `account` that are being imported.
  List<ConversationId> lockedDirects(long account) {
    return main.query("SELECT low, high FROM import_item WHERE locked AND ? IN (low, high)")
        .with(account)
        .list(row -> new ConversationId(row.getLong(1), row.getLong(2)));
  }

  void put(ImportItem item) {
    main.query("INSERT OR REPLACE INTO import_item VALUES (?, ?, ?, ?, ?, ?)")
        .with(
            item.id(),
            item.source(),
            item.account(),
            item.conversation().map(ConversationId::low).orElse(0L),
            item.conversation().map(ConversationId::high).orElse(0L),
            item.locked() ? 1 : 0)
        .update();
  }

  void remove(long id) {
    main.query("DELETE FROM import_item WHERE id = ?").with(id).update();
  }

  private static ImportItem read(ResultSet row) throws SQLException {
    return new ImportItem(
        row.getLong(1),
        row.getLong(2),
        row.getLong(3),
        row.getLong(5) == 0
            ? Optional.empty()
            : Optional.of(new ConversationId(row.getLong(4), row.getLong(5))),
        row.getBoolean(6));
  }
}
