package holdfast.storage.chat;

import holdfast.chat.ChatEvent;
import holdfast.chat.model.Account;
import holdfast.chat.model.AccountKind;
import holdfast.chat.model.InviteCode;
import holdfast.chat.model.Room;
import holdfast.chat.model.RoomRole;
import holdfast.chat.model.Webhook;
import holdfast.storage.sqlite.PreparedQuery;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// The queries for lists in the main database, such as users, rooms, members and bans.
public final class ListReads {
  /// A string that sorts after every possible name.
  private static final String AFTER_ALL_NAMES = Character.toString(Character.MAX_CODE_POINT);

  /// An upper bound on the length of any name.
  private static final int NAME_CHARS_MAX = 64;

  private static final Pattern STARS = Pattern.compile("\\*+");

  private static final String HAS_REAL_NAME =
      "id IN (SELECT account FROM profile WHERE instr(folded, ?6) > 0)";

  /// The maximum number of invitations in one response.
  private static final int INVITATIONS_MAX = 50;

  /// The maximum number of invited accounts in one response. A room can have no more.
  private static final int INVITEES_MAX = 1_000;

  /// A profile as other users see it.
  public record ProfileRow(
      String username, Optional<String> name, Optional<String> faceId, Optional<String> face) {}

  private final Sqlite main;

  public ListReads(Sqlite main) {
    this.main = main;
  }

  /// Returns a query that selects the valid invite codes, as defined by `InviteRules.valid`.
  private String inviteCodes(String condition) {
    return """
    SELECT c.high, r.name, c.uses, c.until, a.username, %s FROM invite_code c
      LEFT JOIN room r ON r.id = c.room LEFT JOIN account a ON a.id = c.by
      WHERE %s c.high > ?1 AND c.until > (SELECT time FROM state)
        AND (c.by = 0 OR c.room = 0 OR EXISTS (SELECT 1 FROM room_member m
          WHERE m.room = c.room AND m.account = c.by AND m.role = %d))
      ORDER BY c.high LIMIT ?2
    """
        .formatted(
            Schema.isAtLeast(main, Schema.VERSION_1_6) ? "c.external_rooms" : "''",
            condition,
            ChatRows.codeOf(RoomRole.OWNER));
  }

  /// Returns the valid invite codes of `room`, ordered by id. If `room` is absent, returns the
  /// codes of all rooms.
  ///
  /// @param after the last id of the previous page
  public Page<InviteCodeRow> inviteCodes(OptionalLong room, Optional<String> after, int limit) {
    Page.checkLimit(limit);
    PreparedQuery query = main.query(inviteCodes(room.isPresent() ? "c.room = ?3 AND" : ""));
    query.set(1, after.map(InviteCode::digestHighOf).orElse(Long.MIN_VALUE)).set(2, limit + 1);
    if (room.isPresent()) {
      query.set(3, room.getAsLong());
    }
    List<InviteCodeRow> found =
        query.list(row ->
            new InviteCodeRow(
                InviteCode.idOf(row.getLong(1)),
                Optional.ofNullable(row.getString(2)),
                row.getLong(3),
                row.getLong(4),
                Optional.ofNullable(row.getString(5)),
                ChatRows.ids(row.getString(6))));
    return Page.cut(found, limit);
  }

  /// Returns the names of the rooms that an account is invited to, newest room first.
  public List<String> invitations(long account) {
    return main.query(
            "SELECT r.name FROM invitation i CROSS JOIN room r ON r.id = i.room"
                + " WHERE i.account = ? AND r.closed = 0 ORDER BY i.room DESC LIMIT "
                + INVITATIONS_MAX)
        .with(account)
        .list(row -> row.getString(1));
  }

  /// Returns the names of the accounts that are invited to a room, sorted.
  public List<String> invitees(long room) {
    return main.query(
            "SELECT username FROM account WHERE id IN (SELECT account FROM invitation"
                + " WHERE room = ? LIMIT ?) ORDER BY username")
        .with(room, INVITEES_MAX)
        .list(row -> row.getString(1));
  }

  /// Maps the name of each of the account's rooms to its title, which may be empty.
  public Map<String, String> roomTitlesOf(long account) {
    return main
        .query(
            "SELECT r.name, coalesce(o.title, '') FROM room_member m CROSS JOIN room r ON r.id = m.room"
                + " LEFT JOIN room_option o ON o.room = r.id WHERE m.account = ? AND r.closed = 0")
        .with(account)
        .list(row -> Map.entry(row.getString(1), row.getString(2)))
        .stream()
        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
  }

  /// Returns the accounts that are banned from a room and exist for `viewer`, ordered by name.
  public Page<BanRow> bans(long viewer, long room, Optional<String> afterUsername, int limit) {
    Page.checkLimit(limit);
    List<BanRow> found =
        main.query(
                "SELECT a.username, m.username, b.time FROM ban b CROSS JOIN account a ON a.id = b.account"
                    + " JOIN account m ON m.id = b.by"
                    + " WHERE b.room = ?1 AND a.username > ?2 AND "
                    + VisibilityReads.knows(main, "?4", "a.id")
                    + " ORDER BY a.username LIMIT ?3")
            .set(4, viewer)
            .set(1, room)
            .set(2, afterUsername.orElse(""))
            .set(3, limit + 1)
            .list(row -> new BanRow(row.getString(1), row.getString(2), row.getLong(3)));
    return Page.cut(found, limit);
  }

  /// Returns the newest `limit` announcements after `time`, oldest first.
  public List<ChatEvent.Announced> announcementsSince(long time, int limit) {
    return main.query(
            new EventTextRows(main).activeAnnouncements()
                + " AND time > ? ORDER BY id DESC LIMIT ?")
        .with(time, limit)
        .list(row -> new ChatEvent.Announced(row.getLong(1), 0, row.getLong(2), row.getString(3)))
        .reversed();
  }

  /// Returns the accounts that exist for `viewer`, ordered by name, whose usernames match `pattern`
  /// and whose real names contain the text `folded` (see `Profile.folded`). A `*` in `pattern`
  /// matches any text.
  public Page<Account> users(
      long viewer, String pattern, String folded, Optional<String> after, int limit) {
    Page.checkLimit(limit);
    return accounts(viewer, "disabled = 0 AND " + HAS_REAL_NAME, pattern, folded, after, limit);
  }

  /// See `AdminReads.accounts`.
  Page<Account> accounts(String pattern, String folded, Optional<String> after, int limit) {
    return accounts(
        0, "instr(username, ?6) > 0 OR " + HAS_REAL_NAME, pattern, folded, after, limit);
  }

  /// Returns a page of accounts.
  ///
  /// @param match the SQL condition for accounts that match `folded`, which is bound as parameter 6
  private Page<Account> accounts(
      long viewer, String match, String pattern, String folded, Optional<String> after, int limit) {
    if (matchesNothing(pattern)) {
      return new Page<>(List.of(), false);
    }
    PreparedQuery users =
        main.query(
            "SELECT "
                + ChatRows.ACCOUNT_COLUMNS
                + " FROM account WHERE username > ?1 AND username >= ?2 AND username < ?3"
                + " AND deleted = 0 AND username GLOB ?4 AND (?6 = '' OR "
                + match
                + ") AND "
                + VisibilityReads.knows(main, "?7", "account.id")
                + " AND password_hash <> '"
                + Webhook.NO_PASSWORD
                + "' ORDER BY username LIMIT ?5");
    setNames(
        users,
        new ChatRows(main).accountNamed(pattern).map(Account::username).orElse(pattern),
        after,
        limit);
    users.set(6, folded).set(7, viewer);
    return Page.cut(users.list(ChatRows::readAccount), limit);
  }

  /// Returns the profiles of the given accounts. Omits accounts that have no profile, are disabled,
  /// or are blocked by `viewer`.
  public List<ProfileRow> profiles(long viewer, List<String> usernames, boolean withAvatars) {
    return usernames.stream()
        .flatMap(username ->
            main
                .query(
                    "SELECT nullif(p.name, ''), nullif(p.face_id, 0), iif(?2, nullif(p.face, ''), NULL) FROM account a"
                        + " JOIN profile p ON p.account = a.id WHERE a.username = ?3 AND a.disabled = 0"
                        + " AND NOT EXISTS (SELECT 1 FROM block WHERE account = ?1 AND blocked = a.id)")
                .with(viewer, withAvatars ? 1 : 0)
                .set(3, username)
                .first(row ->
                    new ProfileRow(
                        username,
                        Optional.ofNullable(row.getString(1)),
                        Optional.ofNullable(row.getString(2)),
                        Optional.ofNullable(row.getString(3))))
                .stream())
        .filter(row -> row.name().isPresent() || row.faceId().isPresent())
        .toList();
  }

  /// Returns those of the given names and aliases whose accounts are deleted.
  public List<String> deletedAccounts(List<String> usernames) {
    return usernames.stream()
        .filter(username ->
            new ChatRows(main).accountNamed(username).filter(Account::isDeleted).isPresent())
        .toList();
  }

  /// Returns the names of up to `limit` members of a room, other than `account`, in sorted order.
  public List<String> otherMembers(long room, long account, int limit) {
    return main.query(
            "SELECT a.username FROM (SELECT account FROM room_member WHERE room = ?1 AND account <> ?2"
                + " ORDER BY account LIMIT ?3) m CROSS JOIN account a ON a.id = m.account ORDER BY 1")
        .with(room, account, limit)
        .list(row -> row.getString(1));
  }

  /// Returns the open rooms whose names (with `#`) match `pattern`, ordered by name. A private room
  /// is included only if `account` is a member or is invited.
  public Page<RoomRow> rooms(long account, String pattern, Optional<String> after, int limit) {
    Page.checkLimit(limit);
    if (matchesNothing(pattern)) {
      return new Page<>(List.of(), false);
    }
    PreparedQuery rooms =
        main.query(
            "SELECT "
                + ChatRows.ROOM_COLUMNS
                + ", members, EXISTS (SELECT 1 FROM room_member m WHERE m.room = r.id AND m.account = ?6)"
                + " AS inside, EXISTS (SELECT 1 FROM invitation i WHERE i.room = r.id AND i.account = ?6)"
                + " AS invited FROM room r WHERE closed = 0 AND name > ?1 AND name >= ?2 AND name < ?3"
                + " AND name GLOB ?4 AND ("
                + VisibilityReads.isPublicFor(main, "?6")
                + " OR inside OR invited OR "
                + RoomReads.mayReturn(main, "?6")
                + ") ORDER BY name LIMIT ?5");
    setNames(rooms, withoutRoomAlias(pattern), after, limit);
    rooms.set(6, account);
    List<RoomRow> found =
        rooms.list(row ->
            new RoomRow(
                ChatRows.readRoom(row), row.getLong(7), row.getBoolean(8), row.getBoolean(9)));
    return Page.cut(found, limit);
  }

  /// Returns the room's current name if the pattern is an alias, and otherwise the pattern.
  private String withoutRoomAlias(String pattern) {
    return new ChatRows(main).roomNamed(pattern).map(Room::name).orElse(pattern);
  }

  /// Maps each room that has enabled external members to their number.
  public Map<Long, Long> externalMembers() {
    if (!Schema.isAtLeast(main, Schema.VERSION_1_6)) {
      return Map.of();
    }
    return main
        .query(
            "SELECT m.room FROM account a INDEXED BY external_account CROSS JOIN room_member m ON m.account = a.id WHERE a.kind = 'EXTERNAL' AND a.disabled = 0")
        .list(row -> row.getLong(1))
        .stream()
        .collect(Collectors.groupingBy(room -> room, Collectors.counting()));
  }

  /// See `RoomReads.summaries`.
  Page<Room> allRooms(long viewer, String pattern, Optional<String> after, int limit) {
    if (matchesNothing(pattern)) {
      return new Page<>(List.of(), false);
    }
    PreparedQuery rooms =
        main.query(
            "SELECT "
                + ChatRows.ROOM_COLUMNS
                + " FROM room r WHERE closed = 0 AND name > ?1 AND name >= ?2 AND name < ?3"
                + " AND name GLOB ?4 AND (private = 0 OR ?6 = 0 OR EXISTS (SELECT 1 FROM room_member m"
                + " WHERE m.room = r.id AND m.account = ?6)) ORDER BY name LIMIT ?5");
    setNames(rooms, withoutRoomAlias(pattern), after, limit);
    return Page.cut(rooms.set(6, viewer).list(ChatRows::readRoom), limit);
  }

  /// Returns the members of a room, ordered by name.
  public Page<MemberRow> members(long room, Optional<String> afterUsername, int limit) {
    Page.checkLimit(limit);
    // The join starts from the room's members, because a room has far fewer members than there are
    // accounts.
    List<MemberRow> found =
        main.query(
                "SELECT a.id, a.username, m.role, a.password_hash = '', "
                    + VisibilityReads.kind(main, "a")
                    + " FROM room_member m CROSS JOIN account a ON a.id = m.account"
                    + " WHERE m.room = ? AND a.username > ? ORDER BY a.username LIMIT ?")
            .set(1, room)
            .set(2, afterUsername.orElse(""))
            .set(3, limit + 1)
            .list(row ->
                new MemberRow(
                    row.getLong(1),
                    row.getString(2),
                    ChatRows.roleOf(row.getInt(3)),
                    row.getBoolean(4),
                    AccountKind.valueOf(row.getString(5))));
    return Page.cut(found, limit);
  }

  /// Binds parameters 1 to 5 of a query that searches for names matching `pattern`. The text before
  /// the pattern's first `*` narrows the range of the index scan.
  private static void setNames(
      PreparedQuery query, String pattern, Optional<String> after, int limit) {
    int star = pattern.indexOf('*');
    String prefix = star < 0 ? pattern : pattern.substring(0, star);
    query
        .set(1, after.orElse(""))
        .set(2, prefix)
        .set(3, prefix + AFTER_ALL_NAMES)
        .set(4, globOf(pattern))
        .set(5, limit + 1);
  }

  /// Returns whether the pattern, without its wildcards, is longer than any name. Such a pattern is
  /// not passed to SQLite, because it could exceed SQLite's limit on pattern length.
  private static boolean matchesNothing(String pattern) {
    return pattern.chars().filter(c -> c != '*').count() > NAME_CHARS_MAX;
  }

  /// Converts the pattern to SQLite's GLOB syntax, escaping every special character except `*`.
  private static String globOf(String pattern) {
    return STARS.matcher(pattern).replaceAll("*").replace("[", "[[]").replace("?", "[?]");
  }

  /// A ban from a room.
  ///
  /// @param by the name of the account that imposed the ban
  /// @param time when it was imposed, in ms since the epoch
  public record BanRow(String username, String by, long time) {}

  /// An entry in the list of invite codes.
  ///
  /// @param id see `InviteCode.id`
  /// @param room the name of its room, if it has one
  /// @param by the name of the account that created it; empty for an operator
  public record InviteCodeRow(
      String id,
      Optional<String> room,
      long uses,
      long until,
      Optional<String> by,
      List<Long> externalRooms) {}

  /// A member in the list of a room's members.
  ///
  /// @param guest see `Account.isGuest`
  public record MemberRow(
      long account, String username, RoomRole role, boolean guest, AccountKind kind) {}

  /// An entry in the list of rooms. `member` and `invited` refer to the requesting account.
  public record RoomRow(Room room, long members, boolean member, boolean invited) {}
}
