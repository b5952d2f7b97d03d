package holdfast.storage.restore;

import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.DiskFullException;
import holdfast.storage.sqlite.PreparedQuery;
import holdfast.storage.sqlite.Sqlite;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/// Finds the messages of a backup that were deleted or edited after it was made. A restore makes
/// their text readable again.
final class RemovedText {
  private static final int CACHE_KIB = 8 * 1024;

  private RemovedText() {}

  /// Returns the number of such messages by their sender's name.
  ///
  /// @param later databases that continue the backup. Each is read up to its first corrupt page,
  ///   because corruption is a reason to restore
  static Map<String, Long> countBySender(Path backup, List<Path> later) {
    Map<Long, String> senders = new HashMap<>();
    try (Sqlite then = Sqlite.openReadOnly(backup, CACHE_KIB)) {
      PreparedQuery senderIfOlder =
          then.prepare(
              "SELECT username FROM message JOIN account ON account.id = sender"
                  + " WHERE message.id = ? AND NOT message.deleted AND (? OR edited < ?)");
      later.forEach(file -> collect(file, senderIfOlder, senders));
    }
    return senders.values().stream()
        .collect(Collectors.groupingBy(name -> name, Collectors.counting()));
  }

  private static void collect(Path file, PreparedQuery senderIfOlder, Map<Long, String> senders) {
    try (Sqlite sqlite = Sqlite.openReadOnly(file, CACHE_KIB)) {
      sqlite
          .prepare("SELECT id, deleted, edited FROM message WHERE deleted OR edited > 0")
          .visit(row -> {
            long id = row.getLong(1);
            senderIfOlder
                .with(id, row.getLong(2), row.getLong(3))
                .first(found -> found.getString(1))
                .ifPresent(sender -> senders.put(id, sender));
            return true;
          });
    } catch (DiskFailedException | DiskFullException _) {
      // Keep what was readable.
    }
  }
}
