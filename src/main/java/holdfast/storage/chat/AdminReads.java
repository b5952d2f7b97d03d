package holdfast.storage.chat;

import holdfast.chat.model.Account;
import holdfast.chat.model.AdminAction;
import holdfast.storage.sqlite.Sqlite;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/// The queries for operators and administrators: the list of accounts, and the audit log.
public final class AdminReads {
  /// Selects the permanent rows of `admin_action` (see `AdminAction.NEWEST_KEPT`).
  static final String PERMANENT = "(kind = 'RESET_PASSWORD' AND by <> 0)";

  private static final String ACTIONS =
      "SELECT id, time, by, kind, account, room, detail FROM admin_action WHERE ";

  private final Sqlite main;

  /// An entry in the list of accounts. `name` is the real name, which is included even if the
  /// account is disabled.
  public record AccountRow(Account account, Optional<String> name, boolean administrator) {}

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
            .map(one -> new AccountRow(one, realName(one.id()), rows.isAdministrator(one.id())))
            .toList(),
        page.more());
  }

  private Optional<String> realName(long account) {
    return main.query("SELECT name FROM profile WHERE account = ? AND name <> ''")
        .with(account)
        .first(row -> row.getString(1));
  }

  /// Returns the actions with ids below `before`, newest first.
  public Page<AdminAction> actions(long before, int limit) {
    return Page.cut(
        main.query(ACTIONS + "id < ? ORDER BY id DESC LIMIT ?")
            .with(before, limit + 1)
            .list(AdminReads::readAction),
        limit);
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
