package holdfast.storage.chat;

import holdfast.chat.OwnershipState;
import holdfast.chat.model.Account;
import holdfast.chat.model.Room.RoomMember;
import holdfast.chat.model.RoomRole;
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
