package holdfast.storage.restore;

import holdfast.storage.chat.ChatRows;
import holdfast.storage.sqlite.Sqlite;
import java.util.List;
import java.util.Optional;

/// The clusters that a restored cluster has replaced, directly or through earlier restores. They
/// are a setting in its database, so that every member knows them.
///
/// @param ids the cluster ids, the most recently replaced first
public record Predecessors(List<String> ids) {
  /// The preference of account 0 that holds the ids, separated by spaces.
  public static final String PREFERENCE = "replaces";

  /// The ids must fit into a handshake frame.
  private static final int IDS_MAX = 16;

  public Predecessors {
    ids = ids.stream().filter(id -> !id.isEmpty()).distinct().limit(IDS_MAX).toList();
  }

  public static Predecessors ofPreference(Optional<String> value) {
    return new Predecessors(List.of(value.orElse("").split(" ", -1)));
  }

  static Predecessors of(Sqlite sqlite) {
    return ofPreference(new ChatRows(sqlite).preference(0, PREFERENCE));
  }

  void storeIn(Sqlite sqlite) {
    sqlite
        .prepare("INSERT OR REPLACE INTO preference(account, name, value) VALUES (0, ?, ?)")
        .set(1, PREFERENCE)
        .set(2, String.join(" ", ids))
        .update();
  }
}
