package holdfast.storage.chat;

import holdfast.chat.JoiningState;
import holdfast.chat.model.Account;
import holdfast.chat.model.Room;
import holdfast.chat.model.Room.RoomMember;
import holdfast.chat.model.RoomRole;
import holdfast.storage.sqlite.Sqlite;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/// The SQLite implementation of [JoiningState], on any connection, and the queries that report on
/// adding accounts to a room.
public final class JoiningRows implements JoiningState {
  private final Sqlite main;
  private final ChatRows rows;
  private final OwnershipRows ownership;

  JoiningRows(Sqlite main) {
    this.main = main;
    this.rows = new ChatRows(main);
    this.ownership = new OwnershipRows(main);
  }

  /// Returns the oldest `limit` accounts that are not in the room, and that `filter` accepts. Omits
  /// deleted ones.
  public List<Account> nonMembers(long room, Predicate<Account> filter, int limit) {
    List<Account> found = new ArrayList<>();
    main.query(
            "SELECT "
                + ChatRows.ACCOUNT_COLUMNS
                + " FROM account WHERE deleted = 0 AND NOT EXISTS ("
                + "SELECT 1 FROM room_member m WHERE m.room = ? AND m.account = account.id) ORDER BY id")
        .with(room)
        .visit(row -> {
          Optional.of(ChatRows.readAccount(row)).filter(filter).ifPresent(found::add);
          return found.size() < limit;
        });
    return found;
  }

  /// Returns how many accounts have joined a room by the command `id`.
  public long joinedBy(long id) {
    return main.query("SELECT count(*) FROM room_event WHERE id = ? AND change = 'JOINED'")
        .with(id)
        .number();
  }

  @Override
  public int commandVersion() {
    return ownership.commandVersion();
  }

  @Override
  public Optional<Account> account(long id) {
    return rows.account(id);
  }

  @Override
  public boolean isAdministrator(long account) {
    return rows.isAdministrator(account);
  }

  @Override
  public boolean isBlocked(long account, long blocked) {
    return rows.isBlocked(account, blocked);
  }

  @Override
  public Optional<String> preference(long account, String name) {
    return rows.preference(account, name);
  }

  @Override
  public Optional<Room> room(long id) {
    return rows.room(id);
  }

  @Override
  public Optional<Room> roomNamed(String name) {
    return rows.roomNamed(name);
  }

  @Override
  public Optional<RoomMember> member(long room, long account) {
    return rows.member(room, account);
  }

  @Override
  public int memberCount(long room) {
    return ownership.memberCount(room);
  }

  @Override
  public boolean isBanned(long room, long account) {
    return rows.isBanned(room, account);
  }

  @Override
  public Optional<Long> firstAccount() {
    return main.query("SELECT id FROM account WHERE password_hash <> '' ORDER BY id LIMIT 1")
        .first(row -> row.getLong(1));
  }

  @Override
  public List<Long> owners(long room) {
    return main.query(
            "SELECT account FROM room_member WHERE room = ? AND role = ? ORDER BY +account")
        .with(room, ChatRows.codeOf(RoomRole.OWNER))
        .list(row -> row.getLong(1));
  }

  @Override
  public Optional<Long> creatorOf(long room) {
    return main.query(
            "SELECT account FROM room_event WHERE id = ?1 AND room = ?1 AND change = 'CREATED'")
        .with(room)
        .first(row -> row.getLong(1));
  }

  @Override
  public int roomCount(long account) {
    return Math.toIntExact(
        main.query("SELECT count(*) FROM room_member WHERE account = ?").with(account).number());
  }
}
