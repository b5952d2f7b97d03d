package holdfast.storage.restore;

import holdfast.replication.log.LogPosition;
import holdfast.storage.snapshot.SnapshotFiles;
import holdfast.storage.snapshot.SnapshotState;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.StoreException;
import holdfast.storage.sqlite.StoreException.Kind;
import holdfast.storage.sqlite.WalCheck;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// A file with a complete copy of a cluster's state, such as a backup, or the database of a stopped
/// server.
///
/// @param position the position of the last applied command
/// @param time the time of that command, ms since the epoch
/// @param accounts the number of accounts
/// @param messages the number of messages
public record StateFile(
    Path file, String clusterId, LogPosition position, long time, long accounts, long messages) {
  private static final int CACHE_KIB = 8 * 1024;

  /// Returns a copy of this record whose `file` is the given path.
  StateFile at(Path moved) {
    return new StateFile(moved, clusterId, position, time, accounts, messages);
  }

  /// Copies the file to the new file `target`, which is on disk when this returns.
  public void copyTo(Path target) throws IOException {
    SnapshotFiles.copy(file, target);
  }

  /// Opens `file` and checks all its pages.
  ///
  /// @throws StoreException if it is not a copy of a cluster's state, has an unknown schema
  ///   version, or is corrupt
  public static StateFile verified(Path file) throws IOException, StoreException {
    if (!Files.isRegularFile(file)) {
      throw new StoreException(Kind.REJECTED, file + " does not exist or is not a file");
    }
    if (file.endsWith(DataDirectory.MAIN)) {
      DirectorySeeder.checkStopped(file.toAbsolutePath().getParent());
    }
    if (WalCheck.run(file).mixesPages()) {
      throw StoreException.rejected(
          "%s is corrupt: its write-ahead log has a bad frame. Its server repairs it when it starts; otherwise `restore` salvages it"
              .formatted(file));
    }
    try (Sqlite sqlite = Sqlite.openReadOnly(file, CACHE_KIB)) {
      Schema.MAIN.verifyKnown(sqlite, file);
      sqlite.checkPages();
      SnapshotState state = SnapshotState.of(sqlite);
      if (state.position().index() == 0) {
        throw StoreException.rejected(file + " is empty");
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
          Kind.REJECTED, "cannot read %s as a backup: %s".formatted(file, e.getMessage()), e);
    }
  }
}
