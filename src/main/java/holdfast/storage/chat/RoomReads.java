package holdfast.storage.chat;

import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Message;
import holdfast.chat.model.Room;
import holdfast.chat.model.RoomOptions;
import holdfast.chat.model.RoomRole;
import holdfast.storage.index.IndexRows;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import java.util.List;
import java.util.Optional;

/// The queries about the life of rooms: who may return to one, whether its name has passed to
/// another, and who still looks after it.
public final class RoomReads {
  /// The maximum number of owners, and of members, that a summary names.
  private static final int NAMES_MAX = 10;

  private static final int OWNER = ChatRows.codeOf(RoomRole.OWNER);

  private final Sqlite main;
  private final IndexRows index;

  /// A room as operators and administrators see it, without any text.
  ///
  /// @param messages the number of its messages, including tombstones
  /// @param lastMessage the time of its newest message, in ms since the epoch
  public record Summary(
      Room room,
      RoomOptions options,
      Accounts owners,
      Accounts members,
      long messages,
      long deletedMessages,
      Optional<Long> lastMessage,
      boolean isOnHold) {}

  /// Some of a room's members.
  ///
  /// @param enabled how many of them are not disabled
  /// @param names the first names, in alphabetical order
  public record Accounts(long count, long enabled, List<String> names) {}

  /// Creates a reader. `main` and `index` must use the same read transaction.
  public RoomReads(Sqlite main, IndexRows index) {
    this.main = main;
    this.index = index;
  }

  /// Returns an SQL condition for the row `r` of `room`: the account in the parameter `account` may
  /// return to it, as defined by `KeeperRules.roleOnReturn`.
  static String mayReturn(Sqlite main, String account) {
    return """
    (%s = %s AND NOT EXISTS (SELECT 1 FROM room_member o CROSS JOIN account oa ON oa.id = o.account
      WHERE o.room = r.id AND o.role = %d AND %s))
    """
        .formatted(
            Schema.isAtLeast(main, Schema.VERSION_1_5) ? "keeper" : "NULL",
            account,
            OWNER,
            Schema.isAtLeast(main, Schema.VERSION_1_6) ? "oa.disabled = 0" : "1");
  }

  /// Returns whether `account` may return to the room without an invitation, as its keeper.
  public boolean mayReturn(long room, long account) {
    return main.query("SELECT count(*) FROM room r WHERE id = ?1 AND " + mayReturn(main, "?2"))
            .with(room, account)
            .number()
        > 0;
  }

  /// Returns whether an archived room was read-only before it was archived. Returns false until the
  /// schema has the index for that.
  public boolean wasReadOnly(long room) {
    return Schema.isAtLeast(main, Schema.VERSION_1_5)
        && main.query(
                "SELECT detail = ?2 FROM room_event INDEXED BY posting_event"
                    + " WHERE room = ?1 AND change = 'POSTING' AND detail <> ?3 ORDER BY id DESC LIMIT 1")
            .set(1, room)
            .set(2, RoomOptions.Posting.MODERATORS.text())
            .set(3, RoomOptions.Posting.NOBODY.text())
            .first(row -> row.getBoolean(1))
            .orElse(false);
  }

  /// Returns whether another room that had `name`, a name or alias of `room`, was closed after the
  /// command `since`.
  public boolean hasReplacedAnother(long room, String name, long since) {
    if (Schema.isAtLeast(main, Schema.VERSION_1_6)) {
      return new FormerNameRows(main).isClosedAfter(name, since);
    }
    return main.query(
                """
                SELECT EXISTS (SELECT 1 FROM (SELECT max(id) AS old FROM room WHERE closed > 0
                    AND name = (SELECT name FROM room WHERE id = ?1))
                  CROSS JOIN room_event WHERE id > max(?2, old) AND id < ?1
                    AND room = old AND change = 'CLOSED')
                """)
            .with(room, since)
            .number()
        > 0;
  }

  /// Returns whether a room that had this name or alias has been closed.
  public boolean isReused(String name) {
    return Schema.isAtLeast(main, Schema.VERSION_1_6)
        && new FormerNameRows(main).isClosedAfter(name, 0);
  }

  /// Returns a page of the open rooms, ordered by name.
  ///
  /// @param viewer the administrator, who gets no private rooms of others, or 0 for an operator
  public Page<Summary> summaries(long viewer, String pattern, Optional<String> after, int limit) {
    Page<Room> page = new ListReads(main).allRooms(viewer, pattern, after, limit);
    return new Page<>(page.items().stream().map(this::summary).toList(), page.more());
  }

  /// Counts a room's tombstones.
  public long deletedMessages(long room) {
    ConversationId conversation = ConversationId.room(room);
    return new MessageRows(main).deletedAfter(conversation, index.expired(conversation).seq());
  }

  private Summary summary(Room room) {
    ConversationId conversation = ConversationId.room(room.id());
    long last = index.lastSeq(conversation);
    return new Summary(
        room,
        new ChatRows(main).roomOptions(room.id()),
        accounts(room.id(), "role = " + OWNER),
        accounts(room.id(), "1"),
        last - index.expired(conversation).seq(),
        deletedMessages(room.id()),
        new VerifiedMessages(main, index).at(conversation, last).map(Message::sentAt),
        new ChatRows(main).isOnHold(conversation));
  }

  private Accounts accounts(long room, String condition) {
    String from =
        " FROM room_member m CROSS JOIN account a ON a.id = m.account WHERE room = ? AND "
            + condition;
    List<String> names =
        main.query("SELECT username" + from + " ORDER BY username LIMIT " + NAMES_MAX)
            .with(room)
            .list(row -> row.getString(1));
    return main.query("SELECT count(*), count(*) FILTER (WHERE disabled = 0)" + from)
        .with(room)
        .first(row -> new Accounts(row.getLong(1), row.getLong(2), names))
        .orElseThrow();
  }
}
