package holdfast.storage.chat;

import holdfast.chat.HandOver;
import holdfast.chat.model.Account;
import holdfast.chat.model.AccountKind;
import holdfast.chat.model.AdminAction;
import holdfast.chat.model.Webhook;
import holdfast.storage.sqlite.Sqlite;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// The queries for operators and administrators: the list of accounts, and the audit log.
public final class AdminReads {
  /// Selects the permanent rows of `admin_action` (see `AdminAction.NEWEST_KEPT`).
  static final String PERMANENT = "(kind = 'RESET_PASSWORD' AND by <> 0)";

  private static final String ACTIONS =
      "SELECT id, time, by, kind, account, room, detail FROM admin_action WHERE ";

  private final Sqlite main;

  /// An entry in the list of accounts. `name` is the real name, which is included even if the
  /// account is disabled.
  public record AccountRow(
      Account account,
      Optional<String> name,
      boolean administrator,
      Optional<String> responsible) {}

  public AdminReads(Sqlite main) {
    this.main = main;
  }

  /// Returns the accounts that are not deleted, ordered by name.
  ///
  /// @param pattern a username pattern, in which `*` matches any text
  /// @param folded a substring of the username or real name (see `Profile.folded`), or an empty
  ///   string to match all accounts
  public Page<AccountRow> accounts(
      String pattern, String folded, Optional<String> after, int limit) {
    Page<Account> page = new ListReads(main).accounts(pattern, folded, after, limit);
    ChatRows rows = new ChatRows(main);
    return new Page<>(
        page.items().stream()
            .map(one ->
                new AccountRow(
                    one, realName(one.id()), rows.isAdministrator(one.id()), responsible(one)))
            .toList(),
        page.more());
  }

  /// Returns who is responsible for a bot, unless that account has been disabled or deleted since.
  private Optional<String> responsible(Account account) {
    if (account.kind() != AccountKind.BOT) {
      return Optional.empty();
    }
    long id =
        main.query("SELECT responsible FROM account WHERE id = ?").with(account.id()).number();
    return new ChatRows(main).account(id).filter(HandOver::mayTakeOver).map(Account::username);
  }

  private Optional<String> realName(long account) {
    return main.query("SELECT name FROM profile WHERE account = ? AND name <> ''")
        .with(account)
        .first(row -> row.getString(1));
  }

  /// Returns the webhooks that the account has created, including revoked ones, ordered by room.
  public List<Webhook> webhooks(long creator) {
    return main.query(ChatRows.WEBHOOKS + " WHERE by = ? ORDER BY room, account")
        .with(creator)
        .list(ChatRows::readWebhook);
  }

  /// Returns the actions with ids below `before`, newest first.
  public Page<AdminAction> actions(long before, int limit) {
    List<AdminAction> stored =
        main.query(ACTIONS + "id < ? ORDER BY id DESC LIMIT ?")
            .with(before, limit + 1)
            .list(AdminReads::readAction);
    List<AdminAction> page = new ArrayList<>();
    for (AdminAction action : stored) {
      if (page.size() >= limit) {
        return new Page<>(page, true);
      }
      page.addAll(consequences(action));
      page.add(action);
    }
    return new Page<>(page, false);
  }

  /// Returns what an action did to rooms. One command has only one row in the audit log, so these
  /// entries come from its room events. They stay on the action's page, even beyond the limit.
  private List<AdminAction> consequences(AdminAction action) {
    return switch (action.kind()) {
      case DISABLE_ACCOUNT -> fromRoomEvents(action, "ROLE", AdminAction.Kind.PROMOTE_OWNER);
      case DELETE_ACCOUNT, MAKE_EXTERNAL ->
          Stream.concat(
                  fromRoomEvents(action, "ROLE", AdminAction.Kind.PROMOTE_OWNER).stream(),
                  fromRoomEvents(action, "CLOSED", AdminAction.Kind.DELETE_ROOM).stream())
              .toList();
      default -> List.of();
    };
  }

  private List<AdminAction> fromRoomEvents(
      AdminAction cause, String change, AdminAction.Kind kind) {
    return main.query(
            "SELECT account, room FROM room_event WHERE id = ? AND change = ?"
                + " AND (change <> 'ROLE' OR detail = 'OWNER') ORDER BY part DESC")
        .set(1, cause.id())
        .set(2, change)
        .list(row ->
            new AdminAction(
                cause.id(), cause.time(), cause.by(), kind, row.getLong(1), row.getLong(2), ""));
  }

  Optional<AdminAction> last(AdminAction.Kind kind) {
    return main.query(ACTIONS + "kind = ? ORDER BY id DESC LIMIT 1")
        .set(1, kind.name())
        .first(AdminReads::readAction);
  }

  /// Returns every reset of the account's password by an administrator, newest first.
  public List<AdminAction> resets(long account) {
    return main.query(ACTIONS + "account = ? AND " + PERMANENT + " ORDER BY id DESC")
        .with(account)
        .list(AdminReads::readAction);
  }

  private static AdminAction readAction(ResultSet row) throws SQLException {
    return new AdminAction(
        row.getLong(1),
        row.getLong(2),
        row.getLong(3),
        AdminAction.Kind.valueOf(row.getString(4)),
        row.getLong(5),
        row.getLong(6),
        row.getString(7));
  }
}
