package holdfast.storage.chat;

import holdfast.chat.model.Account;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Message;
import holdfast.chat.model.Room;
import holdfast.chat.model.Room.RoomMember;
import holdfast.chat.model.RoomOptions;
import holdfast.storage.index.ExpiredRows;
import holdfast.storage.sqlite.PreparedQuery;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.StoreException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.LongStream;

/// Reads the user-visible content of a backup with any supported schema version, one message thread
/// at a time. A backup has no indexes and is never modified, so temporary tables serve as indexes.
public final class BackupContent implements AutoCloseable {
  private static final int CACHE_KIB = 16 << 10;

  private final Sqlite main;
  private final ChatRows rows;
  private final boolean hasRoomOptions;

  /// The ids of the rooms that `limitTo` has chosen; empty for everything.
  private final Set<Long> chosenRooms = new HashSet<>();

  /// The ids of the accounts that appear in `chosenRooms`.
  private final Set<Long> chosenAccounts = new HashSet<>();

  private BackupContent(Sqlite main) {
    this.main = main;
    this.rows = new ChatRows(main);
    hasRoomOptions =
        main.number("SELECT count(*) FROM sqlite_master WHERE name = 'room_option'") > 0;
    main.run("BEGIN");
    main.run("CREATE TEMP TABLE root(low, high, id, PRIMARY KEY (low, high, id)) WITHOUT ROWID");
    main.run("INSERT INTO root SELECT low, high, id FROM message WHERE reply_to = 0");
    main.run("CREATE TEMP TABLE reply(id INTEGER PRIMARY KEY, root INTEGER, deleted INTEGER)");
    main.run("CREATE INDEX temp.reply_by_root ON reply(root, id)");
    Map<Long, Long> standIns = new HashMap<>();
    main.query(
            "SELECT id, reply_to, deleted, low, high, EXISTS (SELECT 1 FROM message WHERE id = m.reply_to)"
                + " FROM message m WHERE reply_to > 0 ORDER BY id")
        .visit(row -> {
          long id = row.getLong(1);
          long parent = row.getLong(2);
          if (!row.getBoolean(6)) {
            // The oldest remaining reply stands in for a root that is gone.
            long root =
                new ExpiredRows(main).rootOf(parent).map(ExpiredRows.Root::id).orElse(parent);
            parent = standIns.computeIfAbsent(root, _ -> id);
          }
          PreparedQuery add =
              parent == id
                  ? main.query("INSERT INTO root VALUES (?, ?, ?)")
                      .with(row.getLong(4), row.getLong(5), id)
                  : main.query(
                          "INSERT INTO reply SELECT ?1, coalesce((SELECT root FROM reply WHERE id = ?2), ?2), ?3")
                      .with(id, parent, row.getLong(3));
          return add.update() > 0;
        });
  }

  /// Opens a backup.
  ///
  /// @throws StoreException if the file is not a backup
  public static BackupContent open(Path file) throws IOException, StoreException {
    if (Schema.MAIN.versionInHeader(file).isEmpty()) {
      throw StoreException.rejected(
          file + " is not a backup made by this release of Holdfast or an earlier release");
    }
    return new BackupContent(Sqlite.openReadOnly(file, CACHE_KIB));
  }

  /// Limits the content to these rooms, and to the accounts that are their members, or whose
  /// messages or reactions they show. Direct conversations are left out.
  ///
  /// @throws IOException if one of the rooms does not exist, or is deleted
  public void limitTo(List<String> roomNames) throws IOException {
    for (String name : roomNames) {
      long room =
          rows.roomNamed(name)
              .orElseThrow(() -> new IOException("no room is named " + name + "; see `room list`"))
              .id();
      chosenRooms.add(room);
      chosenAccounts.addAll(
          main.query(
                  """
                  WITH shown AS (SELECT id, sender FROM message WHERE low = 0 AND high = ?1
                    AND (NOT deleted OR id IN (SELECT root FROM temp.reply WHERE NOT deleted)))
                  SELECT account FROM room_member WHERE room = ?1 UNION SELECT sender FROM shown
                  UNION SELECT account FROM reaction WHERE message IN (SELECT id FROM shown)
                  """)
              .with(room)
              .list(row -> row.getLong(1)));
    }
  }

  private boolean includesRoom(long room) {
    return chosenRooms.isEmpty() || chosenRooms.contains(room);
  }

  /// Returns the accounts, ordered by name.
  public List<Account> accounts() {
    return main
        .query("SELECT " + ChatRows.ACCOUNT_COLUMNS + " FROM account ORDER BY username")
        .list(ChatRows::readAccount)
        .stream()
        .filter(account -> chosenRooms.isEmpty() || chosenAccounts.contains(account.id()))
        .toList();
  }

  /// Returns the account's real name, or an empty string if it has none.
  public String realName(long account) {
    return main.query("SELECT name FROM profile WHERE account = ?")
        .with(account)
        .first(row -> row.getString(1))
        .orElse("");
  }

  /// Returns the account's avatar as a JPEG in base64, or an empty string if it has none.
  public String avatar(long account) {
    return main.query("SELECT face FROM profile WHERE account = ?")
        .with(account)
        .first(row -> row.getString(1))
        .orElse("");
  }

  /// Returns whether any message refers to a missing account, which can happen in a salvaged
  /// database.
  public boolean lacksAccounts() {
    return main.number(
            "WITH known AS (SELECT id FROM account) SELECT EXISTS (SELECT 1 FROM message"
                + " WHERE sender NOT IN known OR (low > 0 AND (low NOT IN known OR high NOT IN known)))")
        > 0;
  }

  /// Returns the open rooms, ordered by name.
  public List<Room> rooms() {
    return main
        .query("SELECT " + ChatRows.ROOM_COLUMNS + " FROM room WHERE closed = 0 ORDER BY name")
        .list(ChatRows::readRoom)
        .stream()
        .filter(room -> includesRoom(room.id()))
        .toList();
  }

  public RoomOptions options(long room) {
    return hasRoomOptions ? rows.roomOptions(room) : RoomOptions.DEFAULT;
  }

  /// Returns the memberships of an account, ordered by room name.
  public List<RoomMember> memberships(long account) {
    return main
        .query(
            "SELECT room, account, role, joined FROM room_member JOIN room ON id = room WHERE account = ? ORDER BY name")
        .with(account)
        .list(ChatRows::readMember)
        .stream()
        .filter(member -> includesRoom(member.room()))
        .toList();
  }

  /// Returns the direct conversations in which at least one account is not deleted.
  public List<ConversationId> directs() {
    if (!chosenRooms.isEmpty()) {
      return List.of();
    }
    return main.query(
            "SELECT DISTINCT low, high FROM root WHERE low > 0 AND EXISTS (SELECT 1 FROM account WHERE id IN (low, high) AND deleted = 0)")
        .list(row -> new ConversationId(row.getLong(1), row.getLong(2)));
  }

  /// Returns the ids of the messages that begin a thread or are not part of one, oldest first.
  public long[] roots(ConversationId conversation) {
    LongStream.Builder ids = LongStream.builder();
    main.query("SELECT id FROM root WHERE low = ? AND high = ? ORDER BY id")
        .with(conversation.low(), conversation.high())
        .visit(row -> {
          ids.add(row.getLong(1));
          return true;
        });
    return ids.build().toArray();
  }

  /// Returns the ids of a thread's replies that are not deleted, oldest first.
  public List<Long> replies(long root) {
    return main.query("SELECT id FROM reply WHERE root = ? AND deleted = 0 ORDER BY id")
        .with(root)
        .list(row -> row.getLong(1));
  }

  public Message message(long id) {
    return rows.message(id).orElseThrow();
  }

  /// Returns the reactions to a message, oldest first.
  public List<Message.Reaction> reactions(long message) {
    return new MessageRows(main).reactions(message);
  }

  @Override
  public void close() {
    main.close();
  }
}
