package holdfast.storage.chat;

import holdfast.chat.Visibility;
import holdfast.chat.model.Account;
import holdfast.chat.model.ConversationId;
import holdfast.storage.index.IndexRows;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import java.util.Optional;

/// The facts of [Visibility] in a read transaction, and its rule as SQL conditions for lists.
final class VisibilityReads implements Visibility.Facts {
  private final Sqlite main;
  private final IndexRows index;

  VisibilityReads(Sqlite main, IndexRows index) {
    this.main = main;
    this.index = index;
  }

  @Override
  public Optional<Account> account(long id) {
    return new ChatRows(main).account(id);
  }

  @Override
  public boolean shareRoom(long account, long other) {
    return shareRoom(main, account, other);
  }

  static boolean shareRoom(Sqlite main, long account, long other) {
    return main.query(
                "SELECT EXISTS (SELECT 1 FROM room_member a CROSS JOIN room_member b"
                    + " ON b.room = a.room AND b.account = ?2 WHERE a.account = ?1)")
            .with(account, other)
            .number()
        > 0;
  }

  @Override
  public long lastSeq(ConversationId conversation) {
    return index.lastSeq(conversation);
  }

  /// Returns [Visibility#knows] as an SQL condition. The arguments are SQL expressions.
  static String knows(Sqlite main, String viewer, String other) {
    return """
    (NOT %3$s OR %2$s = %1$s
      OR %2$s IN (SELECT theirs.account FROM room_member own CROSS JOIN room_member theirs
        ON theirs.room = own.room WHERE own.account = %1$s)
      OR %2$s IN (SELECT iif(low = %1$s, high, low) FROM account_conversation
        WHERE account = %1$s AND %1$s IN (low, high) AND low > 0))
    """
        .formatted(viewer, other, isExternal(main, viewer));
  }

  /// Returns [Visibility#isPublicFor] as an SQL condition for the row `r` of `room`.
  static String isPublicFor(Sqlite main, String viewer) {
    return "(r.private = 0 AND NOT " + isExternal(main, viewer) + ")";
  }

  private static String isExternal(Sqlite main, String account) {
    return "EXISTS (SELECT 1 FROM account v WHERE v.id = %s AND %s = 'EXTERNAL')"
        .formatted(account, kind(main, "v"));
  }

  /// Returns an SQL expression for the kind of the row `alias` of `account`, in any schema.
  static String kind(Sqlite main, String alias) {
    return Schema.isAtLeast(main, Schema.VERSION_1_6) ? alias + ".kind" : "'ORDINARY'";
  }
}
