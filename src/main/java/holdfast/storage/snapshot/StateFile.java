package holdfast.storage.snapshot;

import holdfast.replication.log.LogPosition;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.StoreException;
import holdfast.storage.sqlite.StoreException.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// A file with a complete copy of a cluster's state, such as a backup, or the database of a stopped
/// server.
///
/// @param file the path
/// @param clusterId the id of its cluster
/// @param position the position of the last applied command
/// @param time the time of that command, ms since the epoch
/// @param accounts the number of accounts
/// @param messages the number of messages
public record StateFile(
    Path file, String clusterId, LogPosition position, long time, long accounts, long messages) {
  private static final int CACHE_KIB = 8 * 1024;

  /// The same copy after it has been moved.
  StateFile at(Path moved) {
    return new StateFile(moved, clusterId, position, time, accounts, messages);
  }

  /// Opens `file` and checks all of it.
  ///
  /// @throws StoreException if it is no such copy, of an unknown version, or damaged
  public static StateFile verified(Path file) throws IOException, StoreException {
    if (!Files.isRegularFile(file)) {
      throw new StoreException(Kind.REFUSED, file + " does not exist or is not a file");
    }
    if (file.endsWith(DataDirectory.MAIN)) {
      DirectorySeeder.checkAtRest(file.toAbsolutePath().getParent());
    }
    try (Sqlite sqlite = Sqlite.openUntouched(file, CACHE_KIB)) {
      boolean isOld = Schema.isBeforeVersion1(sqlite);
      if (!isOld) {
        Schema.MAIN.verifyKnown(sqlite, file);
      }
      sqlite.checkPages();
      SnapshotState state = isOld ? OldBackup.state(sqlite) : SnapshotState.of(sqlite);
      if (state.position().index() == 0) {
        throw StoreException.refused(file + " is empty");
      }
      return new StateFile(
          file,
          state.clusterId(),
          state.position(),
          sqlite.number("SELECT time FROM state"),
          sqlite.number("SELECT count(*) FROM account"),
          sqlite.number("SELECT count(*) FROM message"));
    } catch (DiskFailedException e) {
      throw new StoreException(
          Kind.REFUSED, "%s cannot be read as a backup: %s".formatted(file, e.getMessage()), e);
    }
  }

  /// What a database has applied.
  ///
  /// @param clusterId empty if the cluster is not founded
  /// @param position the position of the last applied command
  /// @param appliedId that command's id
  public record SnapshotState(
      String clusterId, String keySalt, LogPosition position, long appliedId) {
    public static SnapshotState of(Sqlite sqlite) {
      return of(sqlite, "applied_term");
    }

    /// @param term an SQL expression for the term of the last applied command
    static SnapshotState of(Sqlite sqlite, String term) {
      return sqlite
          .query(
              "SELECT cluster_id, key_salt, %s, applied_index, applied_id FROM state"
                  .formatted(term))
          .first(row ->
              new SnapshotState(
                  row.getString(1),
                  row.getString(2),
                  new LogPosition(row.getLong(3), row.getLong(4)),
                  row.getLong(5)))
          .orElseThrow(() -> new DiskFailedException(sqlite.file(), "the state row is missing"));
    }
  }
}
