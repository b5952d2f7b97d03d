package holdfast.storage.restore;

import holdfast.chat.model.AccountKind;
import holdfast.chat.model.AdminAction;
import holdfast.chat.model.ErasedName;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// The accounts of a database, and what they own. A restore reads it from the data that it
/// replaces, and [RepeatedChanges] applies it to the backup.
///
/// @param accounts by id
/// @param owners the enabled owners of each room, longest-standing first
/// @param webhooks the account that is responsible for each valid webhook, by the first half of its
///   digest
public record LaterAccounts(
    NavigableMap<Long, Row> accounts, Map<Long, List<Long>> owners, Map<Long, Long> webhooks) {
  public static final LaterAccounts NONE = new LaterAccounts(new TreeMap<>(), Map.of(), Map.of());

  private static final String LAST_ERASURE =
      "(SELECT coalesce(max(id), 0) FROM admin_action WHERE admin_action.account = account.id"
          + " AND admin_action.kind = 'DELETE_ACCOUNT' AND detail GLOB '"
          + AdminAction.WITH_MESSAGES
          + "*')";

  /// An account.
  ///
  /// @param responsible who is responsible for a bot, or 0
  /// @param erasure the id of the last command that began to erase it, or 0. In the result of
  ///   `since`, only a command after the backup counts
  public record Row(
      String username, long created, AccountKind kind, long responsible, long erasure) {
    boolean isErased() {
      return ErasedName.matches(username);
    }

    /// Returns whether an erasure has begun, and a hold or an interruption has left its name.
    boolean isPartlyErased() {
      return erasure > 0 && !isErased();
    }

    private Row since(Row earlier) {
      return new Row(username, created, kind, responsible, erasure > earlier.erasure ? erasure : 0);
    }
  }

  static LaterAccounts read(Sqlite sqlite) {
    NavigableMap<Long, Row> accounts = new TreeMap<>();
    String kind =
        Schema.isAtLeast(sqlite, Schema.VERSION_1_6) ? "kind, responsible" : "'ORDINARY', 0";
    String erasure = Schema.isAtLeast(sqlite, Schema.VERSION_1_1) ? LAST_ERASURE : "0";
    sqlite
        .prepare("SELECT id, username, created, " + kind + ", " + erasure + " FROM account")
        .visit(row -> {
          accounts.put(
              row.getLong(1),
              new Row(
                  row.getString(2),
                  row.getLong(3),
                  AccountKind.valueOf(row.getString(4)),
                  row.getLong(5),
                  row.getLong(6)));
          return true;
        });
    // Role 2 is the owner.
    Map<Long, List<Long>> owners =
        pairs(
                sqlite,
                "SELECT room, account FROM room_member CROSS JOIN account ON account.id = account"
                    + " WHERE role = 2 AND disabled = 0 ORDER BY joined, account")
            .stream()
            .collect(
                Collectors.groupingBy(
                    Map.Entry::getKey,
                    Collectors.mapping(Map.Entry::getValue, Collectors.toList())));
    Map<Long, Long> webhooks = new HashMap<>();
    // See Webhook.revoked.
    pairs(sqlite, "SELECT high, by FROM webhook WHERE low <> 0")
        .forEach(webhook -> webhooks.put(webhook.getKey(), webhook.getValue()));
    return new LaterAccounts(accounts, owners, webhooks);
  }

  private static List<Map.Entry<Long, Long>> pairs(Sqlite sqlite, String sql) {
    return sqlite.prepare(sql).list(row -> Map.entry(row.getLong(1), row.getLong(2)));
  }

  /// Returns what later databases know of the accounts of `backup`. The newest one that has an
  /// account decides. Accounts that are as in the backup are kept, because they may be successors.
  static LaterAccounts since(LaterAccounts backup, List<LaterAccounts> newestFirst) {
    if (newestFirst.isEmpty()) {
      return NONE;
    }
    NavigableMap<Long, Row> known = new TreeMap<>();
    backup.accounts.forEach((id, earlier) ->
        newestFirst.stream()
            .filter(later -> later.continues(backup, id))
            .findFirst()
            .ifPresent(later -> known.put(id, later.accounts.get(id).since(earlier))));
    return new LaterAccounts(known, newestFirst.getFirst().owners, newestFirst.getFirst().webhooks);
  }

  /// Returns whether this data has a later state of the backup's account `id`. Clusters that older
  /// releases have restored reuse ids, and a name can change.
  boolean continues(LaterAccounts backup, long id) {
    Row earlier = backup.accounts.get(id);
    return Optional.ofNullable(accounts.get(id))
        .filter(row -> row.created == earlier.created || row.username.equals(earlier.username))
        .isPresent();
  }

  /// Returns the names that `backup` has for the accounts that have since become `changed`, by id.
  Map<Long, String> changedSince(LaterAccounts backup, Predicate<Row> changed) {
    return accounts.keySet().stream()
        .filter(id -> changed.test(accounts.get(id)) && !changed.test(backup.accounts.get(id)))
        .collect(Collectors.toMap(id -> id, id -> backup.accounts.get(id).username()));
  }
}
