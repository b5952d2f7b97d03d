package holdfast.storage.restore;

import holdfast.storage.chat.ChatRows;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/// The names in one database, from which [LaterNames] is computed. Each list of names is in the
/// order in which they were given, and ends with the current one.
///
/// @param accounts the names of each account, by id
/// @param rooms the open and closed rooms that were ever in use, by id
/// @param reservesNames whether the cluster has reached command version 6
record StoredNames(
    NavigableMap<Long, List<String>> accounts,
    NavigableMap<Long, Room> rooms,
    boolean reservesNames) {
  private static final long OPEN = Long.MAX_VALUE;

  /// Derives the columns `closing` and `last_owners` as the migration to schema version 6 does.
  private static final String CLOSINGS =
      """
       LEFT JOIN (SELECT room AS closed_room, max(id) AS closing, account AS last_owners
        FROM room_event WHERE change = 'CLOSED' GROUP BY room) ON closed_room = id
      """;

  /// A room.
  ///
  /// @param closing the id of the command that closed it, or `OPEN`
  /// @param lastOwners empty while it is open
  record Room(
      long id,
      List<String> names,
      boolean isPrivate,
      boolean isImported,
      long closing,
      List<Long> lastOwners) {
    boolean isOpen() {
      return closing == OPEN;
    }
  }

  static StoredNames read(Sqlite sqlite) {
    boolean hasAliases = Schema.isAtLeast(sqlite, Schema.VERSION_1_6);
    NavigableMap<Long, List<String>> accounts = names(sqlite, "account", "username", hasAliases);
    NavigableMap<Long, List<String>> names = names(sqlite, "room", "name", hasAliases);
    String isImported =
        Schema.isAtLeast(sqlite, Schema.VERSION_1_1)
            ? "id IN (SELECT high FROM import_item WHERE low = 0)"
            : "0";
    NavigableMap<Long, Room> rooms = new TreeMap<>();
    sqlite
        .prepare(
            "SELECT id, private, "
                + isImported
                + ", closed, closing, coalesce(last_owners, '') FROM room"
                + (hasAliases ? "" : CLOSINGS)
                + " WHERE closed = 0 OR closing > 0")
        .list(row ->
            new Room(
                row.getLong(1),
                names.get(row.getLong(1)),
                row.getBoolean(2),
                row.getBoolean(3),
                row.getLong(4) == 0 ? OPEN : row.getLong(5),
                ChatRows.ids(row.getString(6))))
        .forEach(room -> rooms.put(room.id(), room));
    return new StoredNames(accounts, rooms, hasAliases);
  }

  private static NavigableMap<Long, List<String>> names(
      Sqlite sqlite, String table, String column, boolean hasAliases) {
    List<String> queries = new ArrayList<>();
    if (hasAliases) {
      queries.add(
          "SELECT %1$s, name FROM former_name WHERE %1$s <> 0 ORDER BY id".formatted(table));
    }
    queries.add("SELECT id, %s FROM %s".formatted(column, table));
    NavigableMap<Long, List<String>> names = new TreeMap<>();
    for (String query : queries) {
      sqlite
          .prepare(query)
          .visit(row ->
              names.computeIfAbsent(row.getLong(1), _ -> new ArrayList<>()).add(row.getString(2)));
    }
    return names;
  }

  /// Maps each name of a room to the open room that has it, or else to the one closed last.
  Map<String, Room> holders() {
    Map<String, Room> holders = new HashMap<>();
    rooms.values().stream()
        .sorted(Comparator.comparingLong(Room::closing))
        .forEach(room -> room.names().forEach(name -> holders.put(name, room)));
    return holders;
  }
}
