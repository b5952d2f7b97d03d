package holdfast.storage.restore;

import holdfast.chat.model.Registration;
import holdfast.storage.log.LogFiles;
import holdfast.storage.snapshot.SnapshotState;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.DiskFullException;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.StoreException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/// A summary of a data directory, read without modifying it.
///
/// @param memberKey the identity of the directory
/// @param keySalt see `Store.keySalt`
/// @param logEntries the index of the last log entry
/// @param applied the index of the last entry that the database contains
public record DirectorySummary(
    String clusterId,
    String keySalt,
    String memberKey,
    long logEntries,
    long applied,
    long accounts,
    Predecessors replaces) {
  private static final int CACHE_KIB = 1024;

  /// Returns whether `directory` contains the data of a cluster, or an unreadable database.
  public static boolean hasData(Path directory) {
    try {
      return inspect(directory).isPresent();
    } catch (StoreException e) {
      return true;
    }
  }

  /// Messages that were written after a backup.
  ///
  /// @param newest the time of the last one, ms since the epoch
  public record LaterMessages(long messages, long newest) {}

  /// Counts the messages in `directory` that are later than `time`. The directory must contain
  /// data.
  public static LaterMessages messagesAfter(Path directory, long time) throws StoreException {
    Path file = directory.resolve(DataDirectory.MAIN);
    try (Sqlite sqlite = Sqlite.openReadOnly(file, CACHE_KIB)) {
      return sqlite
          .prepare("SELECT count(*), coalesce(max(time), 0) FROM message WHERE time > ?")
          .with(time)
          .first(row -> new LaterMessages(row.getLong(1), row.getLong(2)))
          .orElseThrow();
    } catch (DiskFullException | DiskFailedException e) {
      throw unreadable(file, e);
    }
  }

  /// Returns true if the database in `directory` is readable, and has a registration mode.
  public static boolean hasRegistrationMode(Path directory) {
    try (Sqlite sqlite = Sqlite.openReadOnly(directory.resolve(DataDirectory.MAIN), CACHE_KIB)) {
      return sqlite
          .prepare("SELECT 1 FROM preference WHERE account = 0 AND name = ?")
          .set(1, Registration.PREFERENCE)
          .first(row -> row.getLong(1))
          .isPresent();
    } catch (DiskFullException | DiskFailedException e) {
      return false;
    }
  }

  /// Reads `directory`. Returns empty if it has no database, or one that has never been part of a
  /// cluster.
  ///
  /// @throws StoreException if the database is unreadable, or is missing although there is a log
  public static Optional<DirectorySummary> inspect(Path directory) throws StoreException {
    Path file = directory.resolve(DataDirectory.MAIN);
    Optional<DirectorySummary> found = Optional.empty();
    try {
      if (file.toFile().length() > 0) {
        try (Sqlite sqlite = Sqlite.openReadOnly(file, CACHE_KIB)) {
          if (!Schema.isEmpty(sqlite)) {
            Schema.MAIN.verifyKnown(sqlite, file);
            found = of(sqlite, directory);
          }
        }
      }
      if (found.isEmpty() && LogFiles.existsIn(directory) && logIn(directory).commitIndex() > 0) {
        throw StoreException.rejected(directory + " has a log, but has lost its database");
      }
      return found;
    } catch (DiskFullException | DiskFailedException | IOException e) {
      throw unreadable(file, e);
    }
  }

  private static Optional<DirectorySummary> of(Sqlite sqlite, Path directory) throws IOException {
    SnapshotState state = SnapshotState.of(sqlite);
    if (state.clusterId().isEmpty()) {
      return Optional.empty();
    }
    LogFiles log = logIn(directory);
    return Optional.of(
        new DirectorySummary(
            state.clusterId(),
            state.keySalt(),
            log.memberKey(),
            log.last().index(),
            state.position().index(),
            sqlite.number("SELECT count(*) FROM account"),
            Predecessors.of(sqlite)));
  }

  private static LogFiles logIn(Path directory) throws IOException {
    return LogFiles.inspect(directory, _ -> Optional.empty());
  }

  /// Returns the exception for a failed read. A full disk is a possible cause, because SQLite needs
  /// disk space for its WAL index even to read.
  private static StoreException unreadable(Path file, Exception cause) {
    return cause instanceof DiskFullException
        ? new StoreException(
            StoreException.Kind.DISK,
            "the disk of %s is full: free some space".formatted(file),
            cause)
        : StoreException.rejected("cannot read %s: %s".formatted(file, cause.getMessage()));
  }
}
