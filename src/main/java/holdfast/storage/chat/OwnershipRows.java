package holdfast.storage.chat;

import holdfast.chat.OwnershipState;
import holdfast.chat.model.Account;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Room;
import holdfast.chat.model.Room.RoomMember;
import holdfast.chat.model.RoomOptions;
import holdfast.chat.model.RoomRole;
import holdfast.chat.model.Webhook;
import holdfast.storage.sqlite.Sqlite;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/// The SQLite implementation of [OwnershipState], on any connection.
final class OwnershipRows implements OwnershipState {
  private static final String MEMBERS = "SELECT room, account, role, joined FROM room_member";

  private final Sqlite main;
  private final ChatRows rows;

  OwnershipRows(Sqlite main) {
    this.main = main;
    this.rows = new ChatRows(main);
  }

  @Override
  public int commandVersion() {
    return Math.toIntExact(main.query("SELECT command_version FROM state").number());
  }

  @Override
  public Optional<Account> account(long id) {
    return rows.account(id);
  }

  @Override
  public List<Long> botsWithPasswordFrom(long administrator) {
    return main.query(
            "SELECT id FROM account WHERE password_issuer = ? AND password_issuer <> 0 ORDER BY id")
        .with(administrator)
        .list(row -> row.getLong(1));
  }

  @Override
  public List<Long> botsOf(long account) {
    return main.query(
            "SELECT id FROM account WHERE responsible = ? AND responsible <> 0 AND deleted = 0 ORDER BY id")
        .with(account)
        .list(row -> row.getLong(1));
  }

  @Override
  public Optional<Room> room(long id) {
    return rows.room(id);
  }

  @Override
  public RoomOptions roomOptions(long room) {
    return rows.roomOptions(room);
  }

  @Override
  public boolean isOnHold(ConversationId conversation) {
    return rows.isOnHold(conversation);
  }

  @Override
  public Optional<Room.Keeper> keeper(long room) {
    return main.query("SELECT keeper, keeper_role FROM room WHERE id = ? AND keeper <> 0")
        .with(room)
        .first(row -> new Room.Keeper(row.getLong(1), ChatRows.roleOf(row.getInt(2))));
  }

  @Override
  public List<Long> roomsKeptBy(long account) {
    return main.query(
            "SELECT id FROM room WHERE keeper = ? AND keeper <> 0 AND closed = 0 ORDER BY id")
        .with(account)
        .list(row -> row.getLong(1));
  }

  @Override
  public Optional<RoomMember> member(long room, long account) {
    return rows.member(room, account);
  }

  @Override
  public int memberCount(long room) {
    return Math.toIntExact(
        main.query("SELECT coalesce((SELECT members FROM room WHERE id = ?), 0)")
            .with(room)
            .number());
  }

  @Override
  public List<Long> roomsOf(long account) {
    return rows.roomsOf(account);
  }

  @Override
  public boolean isBanned(long room, long account) {
    return rows.isBanned(room, account);
  }

  @Override
  public List<Webhook> webhooks(long room) {
    return rows.webhooks(room);
  }

  @Override
  public Optional<RoomMember> firstMember(long room, RoomRole role, Predicate<RoomMember> filter) {
    List<RoomMember> found = new ArrayList<>();
    main.query(MEMBERS + " WHERE room = ? AND role = ? ORDER BY joined, account")
        .with(room, ChatRows.codeOf(role))
        .visit(row -> {
          Optional.of(ChatRows.readMember(row)).filter(filter).ifPresent(found::add);
          return found.isEmpty();
        });
    return found.stream().findFirst();
  }

  @Override
  public Optional<RoomMember> successor(long room, long leaving) {
    return main.query(
            MEMBERS
                + " WHERE room = ? AND account <> ? ORDER BY account IN ("
                + SqliteChatState.GUESTS
                + "), role DESC, joined LIMIT 1")
        .with(room, leaving)
        .first(ChatRows::readMember);
  }
}
