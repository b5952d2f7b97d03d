package holdfast.storage.chat;

import holdfast.chat.model.Account;
import holdfast.chat.model.AccountKind;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.Identity;
import holdfast.chat.model.InviteCode;
import holdfast.chat.model.LoginSession;
import holdfast.chat.model.Message;
import holdfast.chat.model.MessageContent;
import holdfast.chat.model.RequestKey;
import holdfast.chat.model.Room;
import holdfast.chat.model.Room.RoomMember;
import holdfast.chat.model.RoomOptions;
import holdfast.chat.model.RoomRole;
import holdfast.chat.model.Webhook;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.FilesColumn;
import holdfast.storage.sqlite.PreparedQuery;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Looks up chat rows by key on one connection, and maps rows to model objects.
public final class ChatRows {
  /// The select list for `readAccount`. It is `*` rather than a list of names, because migrations
  /// add columns. A query that named a new column would fail until the migration had run, whereas
  /// SQLite expands `*` again after every schema change.
  static final String ACCOUNT_COLUMNS = "*";

  static final String ROOM_COLUMNS = "id, name, topic, private, closed, pins";

  static final String SESSIONS =
      "SELECT account, id, client, begin, last_seen, ended, asker, push_endpoint, push_p256dh,"
          + " push_auth FROM login_session WHERE account = ?";

  /// Selects `*` like `ACCOUNT_COLUMNS`.
  static final String INVITE_CODES = "SELECT * FROM invite_code";

  private static final int INVITE_CODE_COLUMNS_BEFORE_6 = 7;

  static final String WEBHOOKS = "SELECT high, low, room, account, by, used FROM webhook";

  /// The select list for `readMessage`; see `ACCOUNT_COLUMNS`. The query must not select any other
  /// column, because `readMessage` infers the schema version from the number of columns.
  public static final String MESSAGE_COLUMNS = "*";

  /// Selects a message's column `deleted`. That column is stored behind the text, so reading it
  /// directly would load every page of a long text. A deleted message has no text.
  static final String IS_DELETED = "iif(octet_length(text) > 0, 0, deleted)";

  private static final int ACCOUNT_COLUMNS_BEFORE_6 = 13;

  // The number of columns before schema version 3.
  private static final int ACCOUNT_COLUMNS_BEFORE_3 = 10;
  private static final int MESSAGE_COLUMNS_BEFORE_3 = 16;

  /// The roles, indexed by their codes in the database. The order must not change.
  private static final List<RoomRole> ROLES =
      List.of(RoomRole.MEMBER, RoomRole.MODERATOR, RoomRole.OWNER);

  // The bits of the column `message.notice`.
  private static final int NOTICE_BIT = 1;
  private static final int TO_ALL_BIT = 2;

  /// The largest valid value of the column `message.notice`.
  public static final int NOTICE_COLUMN_MAX = NOTICE_BIT | TO_ALL_BIT;

  private static final Pattern WORDS = Pattern.compile(" ");

  private static final String MEMBER_COLUMNS = "room, account, role, joined";

  /// An SQL condition that requires the `room_member` row `m` to be in both of the table's indexes.
  /// SQLite normally consults only one index, so a single flipped bit in that index could give a
  /// non-member access to a room.
  private static final String IN_TABLE_AND_INDEX =
      """
       AND EXISTS (SELECT 1 FROM room_member INDEXED BY sqlite_autoindex_room_member_1
        WHERE room = m.room AND account = m.account)
      AND EXISTS (SELECT 1 FROM room_member INDEXED BY room_member_by_account
        WHERE room = m.room AND account = m.account)
      """;

  private final Sqlite main;

  public ChatRows(Sqlite main) {
    this.main = main;
  }

  public Optional<Account> account(long id) {
    return main.query("SELECT " + ACCOUNT_COLUMNS + " FROM account WHERE id = ?")
        .with(id)
        .first(ChatRows::readAccount);
  }

  /// Returns the account with this name or alias. The subquery makes SQLite read the name from the
  /// row instead of the SQL index. If that name differs from `username`, the lookup has detected
  /// corruption.
  public Optional<Account> accountNamed(String username) {
    return main.query(
            "SELECT "
                + ACCOUNT_COLUMNS
                + " FROM account WHERE id = (SELECT id FROM account WHERE username = ?)")
        .set(1, username)
        .first(ChatRows::readAccount)
        .filter(found -> requireName(found.username(), username))
        .or(() -> new FormerNameRows(main).account(username).flatMap(this::account));
  }

  /// See `NameState.isUsernameTaken`.
  public boolean isUsernameTaken(String username) {
    return accountNamed(username).isPresent()
        || new FormerNameRows(main).isFormerUsername(username);
  }

  public long accountCount() {
    return main.query("SELECT count(*) FROM account").number();
  }

  /// Returns when the oldest account was created, or 0 if there is none. An account that a salvage
  /// has recreated has no such time.
  public long firstAccountTime() {
    return main.query("SELECT coalesce(min(created), 0) FROM account WHERE created > 0").number();
  }

  public boolean isAdministrator(long account) {
    return main.query("SELECT count(*) FROM administrator WHERE account = ?").with(account).number()
        > 0;
  }

  public RoomOptions roomOptions(long room) {
    String reservesAll = Schema.isAtLeast(main, Schema.VERSION_1_6) ? "reserves_all" : "0";
    return main.query(
            "SELECT title, posting, %s, %s FROM room_option WHERE room = ?"
                .formatted(groupColumn(main), reservesAll))
        .with(room)
        .first(row ->
            new RoomOptions(
                row.getString(1),
                RoomOptions.Posting.valueOf(row.getString(2)),
                row.getBoolean(3),
                row.getBoolean(4)))
        .orElse(RoomOptions.DEFAULT);
  }

  /// See `OwnershipState.isOnHold`.
  public boolean isOnHold(ConversationId conversation) {
    return conversation.isRoom()
        && main.query("SELECT count(*) FROM room WHERE id = ? AND " + holdColumn(main))
                .with(conversation.roomId())
                .number()
            > 0;
  }

  /// Returns the SQL for `room.on_hold`, which is 0 until the schema has that column.
  public static String holdColumn(Sqlite main) {
    return Schema.isAtLeast(main, Schema.VERSION_1_6) ? "on_hold" : "0";
  }

  /// Returns the SQL for `room_option.is_group`, which is 0 until the schema has that column.
  private static String groupColumn(Sqlite main) {
    return Schema.isAtLeast(main, Schema.VERSION_1_3) ? "is_group" : "0";
  }

  /// Returns an SQL query for the members who are notified of all messages in their room, with the
  /// columns `room`, `name` (the room's) and `account`. They are those who chose that level, and in
  /// a group also those who chose none.
  ///
  /// @param rooms an SQL query for the ids of the rooms
  static String subscribersQuery(Sqlite main, String rooms) {
    return """
    SELECT room.id AS room, room.name, preference.account FROM room
      CROSS JOIN preference ON preference.name = 'notify.' || room.name AND preference.value = 'all'
      CROSS JOIN room_member member ON member.room = room.id AND member.account = preference.account
      WHERE room.id IN (%1$s)
    UNION ALL SELECT room.id, room.name, member.account FROM room_option
      CROSS JOIN room ON room.id = room_option.room
      CROSS JOIN room_member member ON member.room = room.id
      WHERE room_option.room IN (%1$s) AND %2$s AND NOT EXISTS (SELECT 1 FROM preference
        WHERE account = member.account AND name = 'notify.' || room.name)
    """
        .formatted(rooms, groupColumn(main));
  }

  public Optional<String> preference(long account, String name) {
    return main.query("SELECT value FROM preference WHERE account = ? AND name = ?")
        .set(1, account)
        .set(2, name)
        .first(row -> row.getString(1));
  }

  /// Returns the account with this single sign-on identity. The result of the index lookup is
  /// checked against the row, because a flipped bit in the index must not sign a user in to another
  /// account. Must be called in a transaction.
  public Optional<Account> accountOf(Identity identity) {
    String select = "SELECT id FROM account INDEXED BY account_by_identity WHERE ";
    PreparedQuery query =
        Schema.isAtLeast(main, Schema.VERSION_1_2)
            ? main.query(select + "identity = ? AND identity <> ''").set(1, identity.text())
            : main.query(select + "password_hash = ? AND password_hash GLOB 'oidc *'")
                .set(1, identity.credential());
    return query
        .first(row -> row.getLong(1))
        .flatMap(this::account)
        .filter(found -> found.identity().map(Identity::text).equals(Optional.of(identity.text())));
  }

  /// Returns the accounts with this `Account.claimAddress`, through the index of that name.
  public List<Account> accountsWithClaimAddress(String digest) {
    return main.query(
            "SELECT "
                + ACCOUNT_COLUMNS
                + " FROM account WHERE password_hash GLOB '[?]*@*'"
                + " AND substr(password_hash, instr(password_hash, '@') + 1) = ?")
        .set(1, digest)
        .list(ChatRows::readAccount);
  }

  public Optional<Room> room(long id) {
    return main.query("SELECT " + ROOM_COLUMNS + " FROM room WHERE id = ?")
        .with(id)
        .first(ChatRows::readRoom);
  }

  /// Returns the open room with this name or alias.
  public Optional<Room> roomNamed(String name) {
    return main.query(
            "SELECT "
                + ROOM_COLUMNS
                + " FROM room WHERE id = (SELECT id FROM room WHERE name = ? AND closed = 0)")
        .set(1, name)
        .first(ChatRows::readRoom)
        .filter(found -> requireName(found.name(), name))
        .or(() -> new FormerNameRows(main).room(name).flatMap(this::room));
  }

  /// See `NameState.lastOwners`.
  public Optional<List<Long>> lastOwners(String room) {
    return new FormerNameRows(main).lastOwners(room);
  }

  /// Checks that a row found through an index has the name that was looked up. Throws if the name
  /// differs, because a corrupt index could otherwise send a message to the wrong recipient.
  /// Returns true if the name matches, so that the method can be used as a filter.
  private boolean requireName(String found, String expected) {
    if (!expected.equals(found)) {
      throw new DiskFailedException(
          main.file(),
          "the index entry for the name " + expected + " points to a row with a different name");
    }
    return true;
  }

  Optional<RoomMember> member(long roomId, long accountId) {
    return main.query(
            "SELECT " + MEMBER_COLUMNS + " FROM room_member WHERE room = ? AND account = ?")
        .with(roomId, accountId)
        .first(ChatRows::readMember);
  }

  List<RoomMember> members(long roomId) {
    return main.query(
            "SELECT " + MEMBER_COLUMNS + " FROM room_member WHERE room = ? ORDER BY account")
        .with(roomId)
        .list(ChatRows::readMember);
  }

  /// Returns a room member like [#member], but only if both SQL indexes of the table `room_member`
  /// contain the row. Use this method for access checks, so that one corrupt index cannot grant
  /// access.
  public Optional<RoomMember> verifiedMember(long roomId, long accountId) {
    return main.query(
            "SELECT "
                + MEMBER_COLUMNS
                + " FROM room_member m WHERE room = ? AND account = ?"
                + IN_TABLE_AND_INDEX)
        .with(roomId, accountId)
        .first(ChatRows::readMember);
  }

  public List<Long> roomsOf(long accountId) {
    return new ArrayList<>(joined(accountId).keySet());
  }

  /// Maps each room of an account to the id of the command by which the account joined it.
  SortedMap<Long, Long> joined(long accountId) {
    SortedMap<Long, Long> rooms = new TreeMap<>();
    main.query("SELECT room, joined FROM room_member m WHERE account = ?" + IN_TABLE_AND_INDEX)
        .with(accountId)
        .visit(row -> {
          rooms.put(row.getLong(1), row.getLong(2));
          return true;
        });
    return rooms;
  }

  /// Returns the login sessions of an account that have not ended, most recently used first.
  public List<LoginSession> sessions(long accountId) {
    return main.query(SESSIONS + " AND ended = 0 ORDER BY last_seen DESC, id")
        .with(accountId)
        .list(ChatRows::readSession);
  }

  /// See `ChatState.tokenFloor`.
  public long tokenFloor(long account) {
    return Schema.isAtLeast(main, Schema.VERSION_1_5)
        ? main.query("SELECT token_floor FROM account WHERE id = ?")
            .with(account)
            .first(row -> row.getLong(1))
            .orElse(0L)
        : 0;
  }

  public List<Long> blocked(long account) {
    return main.query("SELECT blocked FROM block WHERE account = ?")
        .with(account)
        .list(row -> row.getLong(1));
  }

  /// See `ChatState.isTokenRevoked`.
  public boolean isTokenRevoked(long account, long session, long begin) {
    return main.query("SELECT ended FROM login_session WHERE account = ? AND id = ?")
        .with(account, session)
        .first(row -> row.getBoolean(1))
        .orElseGet(() -> begin < tokenFloor(account));
  }

  /// Returns the ids of the messages that `account` has saved, in descending order. Only ids below
  /// `before` are included.
  public List<Long> saved(long account, long before, int limit) {
    return main.query(
            "SELECT message FROM saved WHERE account = ? AND message < ? ORDER BY message DESC LIMIT ?")
        .with(account, before, limit)
        .list(row -> row.getLong(1));
  }

  /// Returns up to `limit` of the account's preferences whose names follow `after`, in order.
  public List<Map.Entry<String, String>> preferences(long account, String after, int limit) {
    return main.query(
            "SELECT name, value FROM preference WHERE account = ? AND name > ? ORDER BY name LIMIT ?")
        .set(1, account)
        .set(2, after)
        .set(3, limit)
        .list(row -> Map.entry(row.getString(1), row.getString(2)));
  }

  public boolean isBanned(long room, long account) {
    return main.query("SELECT count(*) FROM ban WHERE room = ? AND account = ?")
            .with(room, account)
            .number()
        > 0;
  }

  public boolean isInvited(long room, long account) {
    return main.query("SELECT count(*) FROM invitation WHERE room = ? AND account = ?")
            .with(room, account)
            .number()
        > 0;
  }

  /// Returns whether `account` has blocked `blocked`.
  boolean isBlocked(long account, long blocked) {
    return main.query("SELECT count(*) FROM block WHERE account = ? AND blocked = ?")
            .with(account, blocked)
            .number()
        > 0;
  }

  static LoginSession readSession(ResultSet row) throws SQLException {
    return new LoginSession(
        row.getLong(1),
        row.getLong(2),
        row.getString(3),
        row.getLong(4),
        row.getLong(5),
        row.getBoolean(6),
        row.getLong(7),
        Optional.of(
                new LoginSession.Subscription(
                    row.getString(8), row.getString(9), row.getString(10)))
            .filter(subscription -> !subscription.endpoint().isEmpty()));
  }

  public Optional<InviteCode> inviteCode(Digest code) {
    return main.query(INVITE_CODES + " WHERE high = ? AND low = ?")
        .with(code.high(), code.low())
        .first(ChatRows::readInviteCode);
  }

  public Optional<Webhook> webhook(Digest secret) {
    return main.query(WEBHOOKS + " WHERE high = ? AND low = ?")
        .with(secret.high(), secret.low())
        .first(ChatRows::readWebhook);
  }

  public List<Webhook> webhooks(long roomId) {
    return main.query(WEBHOOKS + " WHERE room = ? ORDER BY high, low")
        .with(roomId)
        .list(ChatRows::readWebhook);
  }

  static Webhook readWebhook(ResultSet row) throws SQLException {
    Digest secret = new Digest(row.getLong(1), row.getLong(2));
    return new Webhook(secret, row.getLong(3), row.getLong(4), row.getLong(5), row.getLong(6));
  }

  public Optional<Message> message(long id) {
    return main.query("SELECT " + MESSAGE_COLUMNS + " FROM message WHERE id = ?")
        .with(id)
        .first(ChatRows::readMessage);
  }

  static Account readAccount(ResultSet row) throws SQLException {
    String passwordHash = row.getString(3);
    int columns = row.getMetaData().getColumnCount();
    Optional<Identity> identity =
        columns > ACCOUNT_COLUMNS_BEFORE_3
            ? Identity.ofText(row.getString(11))
            : Identity.ofCredential(passwordHash);
    return new Account(
        row.getLong(1),
        row.getString(2),
        identity.isPresent() ? Account.SSO_PASSWORD_HASH : passwordHash,
        row.getLong(4),
        row.getLong(5),
        row.getLong(6),
        row.getLong(7),
        row.getLong(8),
        row.getLong(9),
        row.getBoolean(10),
        identity,
        columns > ACCOUNT_COLUMNS_BEFORE_6
            ? AccountKind.valueOf(row.getString(14))
            : AccountKind.ORDINARY);
  }

  static Room readRoom(ResultSet row) throws SQLException {
    return new Room(
        row.getLong(1),
        row.getString(2),
        row.getString(3),
        row.getBoolean(4),
        row.getLong(5) != 0,
        WORDS
            .splitAsStream(row.getString(6))
            .filter(w -> !w.isEmpty())
            .map(Long::valueOf)
            .toList());
  }

  static RoomMember readMember(ResultSet row) throws SQLException {
    return new RoomMember(row.getLong(1), row.getLong(2), roleOf(row.getInt(3)), row.getLong(4));
  }

  static InviteCode readInviteCode(ResultSet row) throws SQLException {
    return new InviteCode(
        new Digest(row.getLong(1), row.getLong(2)),
        row.getLong(3),
        row.getLong(4),
        row.getLong(5),
        row.getLong(6),
        row.getLong(7),
        row.getMetaData().getColumnCount() > INVITE_CODE_COLUMNS_BEFORE_6
            ? ids(row.getString(8))
            : List.of());
  }

  /// Decodes a list of ids that are separated by spaces.
  public static List<Long> ids(String text) {
    return text.isEmpty() ? List.of() : Stream.of(text.split(" ", -1)).map(Long::valueOf).toList();
  }

  /// Returns the value of the column `message.notice`.
  static int noticeColumn(Message message) {
    return (message.content().notice() ? NOTICE_BIT : 0) | (message.toAll() ? TO_ALL_BIT : 0);
  }

  /// Reads a row of `MESSAGE_COLUMNS`.
  public static Message readMessage(ResultSet row) throws SQLException {
    int bits = Objects.checkIndex(row.getInt(15), NOTICE_COLUMN_MAX + 1);
    long sender = row.getLong(5);
    boolean isMigrated = row.getMetaData().getColumnCount() > MESSAGE_COLUMNS_BEFORE_3;
    return new Message(
        row.getLong(1),
        new ConversationId(row.getLong(2), row.getLong(3)),
        row.getLong(4),
        sender,
        row.getLong(6),
        new MessageContent(
            row.getString(7),
            (bits & NOTICE_BIT) != 0,
            FilesColumn.decode(row.getString(16)),
            isMigrated && row.getBoolean(18)),
        unlessZero(row.getLong(8)),
        unlessZero(row.getLong(9)),
        new RequestKey(
            sender,
            Optional.empty(),
            row.getString(10),
            new Digest(row.getLong(11), row.getLong(12))),
        row.getLong(13),
        row.getBoolean(14),
        (bits & TO_ALL_BIT) != 0,
        isMigrated ? row.getLong(17) : 0);
  }

  /// Returns the code of a role in the database. Higher roles have higher codes.
  static int codeOf(RoomRole role) {
    return ROLES.indexOf(role);
  }

  public static RoomRole roleOf(int code) {
    return ROLES.get(code);
  }

  private static Optional<Long> unlessZero(long value) {
    return value == 0 ? Optional.empty() : Optional.of(value);
  }
}
