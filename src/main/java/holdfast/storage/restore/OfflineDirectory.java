package holdfast.storage.restore;

import holdfast.replication.log.LogPosition;
import holdfast.replication.log.Membership;
import holdfast.replication.log.MembershipReader;
import holdfast.replication.log.StoredLog;
import holdfast.storage.log.LogFiles;
import holdfast.storage.log.PositionsFile;
import holdfast.storage.snapshot.SnapshotFiles;
import holdfast.storage.snapshot.SnapshotState;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.DiskFullException;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.StoreException;
import holdfast.storage.sqlite.StoreException.Kind;
import holdfast.util.OwnerOnly;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;

/// A summary of a stopped server's data directory, read without modifying it.
///
/// @param memberKey the directory's identity
/// @param last the position of its last log entry
/// @param appliedIndex the index up to which entries are known to be committed
/// @param time the time of the last applied command, ms since the epoch
/// @param membership the latest membership in its log
/// @param mayHaveLostEntries whether corruption or a rollback may have removed acknowledged entries
///   from its log
public record OfflineDirectory(
    Path directory,
    String memberKey,
    String clusterId,
    LogPosition last,
    long appliedIndex,
    long time,
    Membership membership,
    boolean mayHaveLostEntries) {
  private static final int CACHE_KIB = 8 * 1024;

  /// Reads `directory`.
  ///
  /// @throws StoreException if a server is running there, if it has never been part of a cluster,
  ///   or if its log or database is missing, corrupt or in an unknown format
  public static OfflineDirectory inspect(Path directory, MembershipReader memberships)
      throws IOException, StoreException {
    // If a complete snapshot is waiting, read it instead of the database, because it will replace
    // the database when the directory is opened.
    Path file = SnapshotFiles.waitingIn(directory).orElse(directory.resolve(DataDirectory.MAIN));
    if (!Files.isRegularFile(file)) {
      throw withoutDatabase(directory);
    }
    DirectorySeeder.checkStopped(directory);
    try (Sqlite sqlite = Sqlite.openReadOnly(file, CACHE_KIB)) {
      Schema.MAIN.verifyKnown(sqlite, file);
      SnapshotState state = SnapshotState.of(sqlite);
      LogFiles log = logOf(directory, memberships);
      StoredLog stored = log.storedLog(new Membership(0, List.of()), state.position().index());
      if (!stored.hasState()) {
        throw withoutDatabase(directory);
      }
      if (state.clusterId().isEmpty() || stored.memberships().isEmpty()) {
        throw StoreException.rejected(
            directory + " has never been part of a cluster: there is nothing to recover");
      }
      return new OfflineDirectory(
          directory,
          log.memberKey(),
          state.clusterId(),
          Collections.max(List.of(log.last(), state.position())),
          stored.commitIndex(),
          sqlite.number("SELECT time FROM state"),
          stored.memberships().getLast(),
          stored.lostTailTerm() > 0
              || new PositionsFile(directory, log.memberKey()).rollback().isPending());
    } catch (DiskFullException | DiskFailedException e) {
      throw new StoreException(
          Kind.REJECTED, "cannot read %s: %s".formatted(directory, e.getMessage()), e);
    }
  }

  private static StoreException withoutDatabase(Path directory) {
    return StoreException.rejected(
        LogFiles.existsIn(directory)
            ? directory
                + " has a log but no database. If this server and the other surviving servers form a majority, just start them; nothing is lost. Otherwise copy holdfast.db* from another server's data directory into this directory, or run the command without this directory"
            : directory + " is not a server's data directory");
  }

  private static LogFiles logOf(Path directory, MembershipReader memberships)
      throws StoreException {
    try {
      return LogFiles.inspect(directory, memberships);
    } catch (DiskFailedException | IOException e) {
      throw StoreException.rejected(
          "the log of %s is missing or corrupt (%s). Its database may lack the latest acknowledged messages, but can still be newer than the other directories. Before it asks for confirmation, `restore` shows the time of a source's last write: compare them, and restore from %s if it is the latest, or the only one"
              .formatted(directory, e.getMessage(), directory.resolve(DataDirectory.MAIN)));
    }
  }

  /// Copies the files needed to open the directory elsewhere. The original is not changed.
  public void copyTo(Path target) throws IOException, StoreException {
    try (DataDirectory data = DataDirectory.lock(target);
        Stream<Path> logFiles = Files.list(directory.resolve(DataDirectory.LOG))) {
      OwnerOnly.createDirectory(data.file(DataDirectory.LOG));
      for (Path file :
          Stream.concat(logFiles, SnapshotFiles.waitingIn(directory).stream()).toList()) {
        SnapshotFiles.copy(file, target.resolve(directory.relativize(file)));
      }
      SnapshotFiles.copyDatabase(directory.resolve(DataDirectory.MAIN), data.main());
    }
  }
}
