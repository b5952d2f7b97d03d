package holdfast.storage.chat;

import holdfast.chat.ChatEvent;
import holdfast.chat.model.ErasedName;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import java.util.List;
import java.util.Optional;

/// Reads and writes the table `former_name`; see `NameState`. Before schema version 6, it reads as
/// empty.
public final class FormerNameRows {
  /// Selects the closed rooms that had the name or alias `?1`.
  private static final String CLOSED_ROOMS =
      """
      FROM room WHERE closed > 0 AND id IN (SELECT id FROM room WHERE name = ?1 AND closed > 0
        UNION ALL SELECT room FROM former_name WHERE name = ?1)
      """;

  private final Sqlite main;

  public FormerNameRows(Sqlite main) {
    this.main = main;
  }

  private boolean exists() {
    return Schema.isAtLeast(main, Schema.VERSION_1_6);
  }

  /// Returns the account that has this alias.
  Optional<Long> account(String alias) {
    return lookUp("SELECT account FROM former_name WHERE name = ? AND NOT retired", alias);
  }

  /// Returns the open room that has this alias.
  Optional<Long> room(String alias) {
    return lookUp(
        "SELECT room FROM former_name f CROSS JOIN room r ON r.id = f.room"
            + " WHERE f.name = ? AND r.closed = 0",
        alias);
  }

  /// Returns whether an account had this name, even if it no longer resolves.
  public boolean isFormerUsername(String name) {
    return lookUp("SELECT account FROM former_name WHERE name = ?", name).isPresent();
  }

  private Optional<Long> lookUp(String sql, String name) {
    return exists() ? main.query(sql).set(1, name).first(row -> row.getLong(1)) : Optional.empty();
  }

  /// Returns the account's aliases, oldest first.
  public List<String> accountAliases(long account) {
    return aliases("account = ? AND account <> 0", account);
  }

  /// Returns the room's aliases, oldest first.
  public List<String> roomAliases(long room) {
    return aliases("room = ? AND room <> 0", room);
  }

  private List<String> aliases(String condition, long owner) {
    return exists()
        ? main.query(
                "SELECT name FROM former_name WHERE " + condition + " AND NOT retired ORDER BY id")
            .with(owner)
            .list(row -> row.getString(1))
        : List.of();
  }

  /// See `NameState.lastOwners`.
  public Optional<List<Long>> lastOwners(String name) {
    if (!exists()) {
      return Optional.empty();
    }
    return main.query(
            "SELECT private, last_owners "
                + CLOSED_ROOMS
                + "AND closing > 0 ORDER BY closing DESC, id DESC LIMIT 1")
        .set(1, name)
        .first(row ->
            row.getBoolean(1)
                ? Optional.of(ChatRows.ids(row.getString(2)))
                : Optional.<List<Long>>empty())
        .flatMap(owners -> owners);
  }

  /// Returns whether a room with this name or alias was closed after the command `since`. Requires
  /// schema version 6.
  boolean isClosedAfter(String name, long since) {
    return main.query("SELECT EXISTS (SELECT 1 " + CLOSED_ROOMS + "AND closing > ?2)")
            .set(1, name)
            .set(2, since)
            .number()
        > 0;
  }

  /// Returns up to `limit` renames by the commands `from` to `to`, in log order: those of accounts,
  /// and those of `rooms`, which is a JSON array. Of an erased account, only the erasure is
  /// returned, with its new name as the old one.
  List<ChatEvent.Renamed> events(long from, long to, String rooms, int limit) {
    if (!exists()) {
      return List.of();
    }
    return main.query(
            "SELECT id, part, account, room, name, retired FROM former_name AS own"
                + " WHERE id BETWEEN ?1 AND ?2 AND (NOT retired OR id = (SELECT max(id)"
                + " FROM former_name WHERE account = own.account AND account <> 0))"
                + " AND (room = 0 OR room IN (SELECT value FROM json_each(?4)))"
                + " ORDER BY id, part LIMIT ?3")
        .with(from, to, limit)
        .set(4, rooms)
        .list(row ->
            new ChatEvent.Renamed(
                row.getLong(1),
                row.getInt(2),
                row.getLong(3),
                row.getLong(4),
                row.getBoolean(6) ? ErasedName.of(row.getLong(3)) : row.getString(5)));
  }

  /// Records a rename of either an account or a room; the other id is 0.
  void add(long id, int part, long account, long room, String oldName, String newName) {
    main.query("DELETE FROM former_name WHERE account = ? AND room = ? AND name = ?")
        .with(account, room)
        .set(3, newName)
        .update();
    main.query("INSERT INTO former_name(id, part, account, room, name) VALUES (?, ?, ?, ?, ?)")
        .with(id, part, account, room)
        .set(5, oldName)
        .update();
  }

  void hideOfRoom(long room) {
    main.query("UPDATE former_name SET retired = 1 WHERE room = ? AND room <> 0")
        .with(room)
        .update();
  }

  void retire(long account) {
    main.query("UPDATE former_name SET retired = 1 WHERE account = ? AND account <> 0")
        .with(account)
        .update();
  }
}
