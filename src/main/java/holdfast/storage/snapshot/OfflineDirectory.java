package holdfast.storage.snapshot;

import holdfast.replication.log.HardState;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.Membership;
import holdfast.replication.log.Membership.MembershipReader;
import holdfast.storage.log.RedoLog;
import holdfast.storage.log.RedoRecord;
import holdfast.storage.log.RedoRecovery;
import holdfast.storage.snapshot.StateFile.SnapshotState;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.DiskFullException;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.StoreException;
import holdfast.storage.sqlite.StoreException.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// The content of a stopped server's data directory, read without changing it.
///
/// @param memberKey the directory's identity
/// @param term the term of its hard state
/// @param last the position of its last log entry
/// @param appliedIndex everything up to here is known to be committed
/// @param time the time of the last applied command, ms since the epoch
/// @param membership the latest membership in its log
/// @param redoLogLost whether the redo log could not be read; then the latest acknowledged entries
///   may be missing
public record OfflineDirectory(
    Path directory,
    String memberKey,
    String clusterId,
    long term,
    LogPosition last,
    long appliedIndex,
    long time,
    Membership membership,
    boolean redoLogLost) {
  private static final int CACHE_KIB = 8 * 1024;

  /// The files of the database; the second one may be missing.
  private static final List<String> DATABASE_FILES = List.of("holdfast.db", "holdfast.db-wal");

  /// Reads `directory`.
  ///
  /// @param evenWithoutRedoLog whether to ignore a missing or damaged redo log
  /// @throws StoreException if a server runs there, or the database is missing, damaged, of an
  ///   unknown version, or has never been part of a cluster
  public static OfflineDirectory look(
      Path directory, MembershipReader memberships, boolean evenWithoutRedoLog)
      throws IOException, StoreException {
    Path file = directory.resolve("holdfast.db");
    if (!Files.isRegularFile(file)) {
      throw new StoreException(
          Kind.REFUSED, directory + " is not a server's data directory: it has no holdfast.db");
    }
    if (DataDirectory.isTaken(directory)) {
      throw new StoreException(
          Kind.TAKEN, "a server runs in " + directory + ": stop all servers first");
    }
    try (Sqlite sqlite = Sqlite.openUntouched(file, CACHE_KIB)) {
      Schema.MAIN.verifyKnown(sqlite, file);
      SnapshotState state = SnapshotState.of(sqlite, "main");
      Optional<List<RedoRecord>> redo = redo(directory, sqlite, evenWithoutRedoLog);
      List<RedoRecord> lacking = redo.orElse(List.of());
      Optional<Membership> membership =
          membership(lacking, memberships)
              .or(() -> membership(sqlite, memberships, beginning(lacking)));
      if (state.clusterId().isEmpty() || membership.isEmpty()) {
        throw new StoreException(
            Kind.REFUSED,
            directory + " has never been part of a cluster: there is nothing to recover");
      }
      OfflineDirectory found =
          new OfflineDirectory(
              directory,
              sqlite
                  .prepare("SELECT member_key FROM identity")
                  .first(row -> row.getString(1))
                  .orElse(""),
              state.clusterId(),
              term(lacking).orElseGet(() -> sqlite.number("SELECT term FROM hard_state")),
              last(lacking).orElseGet(() -> last(sqlite, state.compacted())),
              state.position().index(),
              sqlite.number("SELECT time FROM state"),
              membership.get(),
              redo.isEmpty());
      Optional<Path> snapshot = SnapshotFiles.waitingIn(directory);
      return snapshot.isPresent() ? found.with(snapshot.get()) : found;
    } catch (DiskFullException | DiskFailedException e) {
      throw new StoreException(
          Kind.REFUSED, "%s cannot be read: %s".formatted(directory, e.getMessage()), e);
    }
  }

  /// Takes a snapshot into account that was complete but not installed when the server stopped.
  /// `copyTo` copies it, too, and it is installed when the copy is opened.
  private OfflineDirectory with(Path snapshot) {
    try (Sqlite sqlite = Sqlite.openUntouched(snapshot, CACHE_KIB)) {
      SnapshotState state = SnapshotState.of(sqlite, "main");
      if (state.position().compareTo(last) <= 0) {
        return this;
      }
      return new OfflineDirectory(
          directory,
          memberKey,
          clusterId,
          term,
          state.position(),
          state.position().index(),
          sqlite.number("SELECT time FROM state"),
          membership,
          redoLogLost);
    }
  }

  // ---- the redo log

  /// Reads the records that the database lacks. Empty if the redo log is missing or damaged and
  /// that is accepted.
  private static Optional<List<RedoRecord>> redo(Path directory, Sqlite sqlite, boolean evenWithout)
      throws StoreException {
    try {
      return Optional.of(RedoRecovery.lacking(directory, sqlite));
    } catch (DiskFailedException | IOException e) {
      if (evenWithout) {
        return Optional.empty();
      }
      throw new StoreException(
          Kind.REFUSED,
          "%s is incomplete: %s. If there is no better copy, --without-redo-log uses its database alone, which may lack the latest acknowledged messages"
              .formatted(directory, e.getMessage()),
          e);
    }
  }

  private static Optional<Long> term(List<RedoRecord> lacking) {
    return lacking.reversed().stream()
        .flatMap(record -> record.hardState().stream())
        .map(HardState::term)
        .findFirst();
  }

  private static Optional<LogPosition> last(List<RedoRecord> lacking) {
    return lacking.reversed().stream()
        .filter(record -> !record.entries().isEmpty())
        .map(record -> record.entries().getLast())
        .map(entry -> new LogPosition(entry.term(), entry.index()))
        .findFirst();
  }

  /// The lowest index from which on the redo log has all entries.
  private static long beginning(List<RedoRecord> lacking) {
    return lacking.stream()
        .filter(record -> !record.entries().isEmpty())
        .mapToLong(record -> record.entries().getFirst().index())
        .min()
        .orElse(Long.MAX_VALUE);
  }

  private static Optional<Membership> membership(
      List<RedoRecord> lacking, MembershipReader memberships) {
    long truncatedFrom = Long.MAX_VALUE;
    for (RedoRecord record : lacking.reversed()) {
      for (LogEntry entry : record.entries().reversed()) {
        Optional<Membership> stated =
            entry.index() < truncatedFrom ? memberships.membershipOf(entry) : Optional.empty();
        if (stated.isPresent()) {
          return stated;
        }
      }
      if (!record.entries().isEmpty()) {
        truncatedFrom = Math.min(truncatedFrom, record.entries().getFirst().index());
      }
    }
    return Optional.empty();
  }

  // ---- the database

  private static LogPosition last(Sqlite sqlite, LogPosition compacted) {
    return sqlite
        .prepare("SELECT term, first_index + count - 1 FROM log ORDER BY first_index DESC LIMIT 1")
        .first(row -> new LogPosition(row.getLong(1), row.getLong(2)))
        .orElse(compacted);
  }

  private static Optional<Membership> membership(
      Sqlite sqlite, MembershipReader memberships, long beforeIndex) {
    return sqlite
        .prepare(
            "SELECT log_index, term, command FROM membership WHERE log_index < ?"
                + " ORDER BY log_index DESC LIMIT 1")
        .with(beforeIndex)
        .first(row -> new LogEntry(row.getLong(1), row.getLong(2), row.getBytes(3)))
        .flatMap(memberships::membershipOf);
  }

  /// Copies the files needed to open the directory elsewhere. The original is not changed.
  public void copyTo(Path target) throws IOException, StoreException {
    try (DataDirectory data = DataDirectory.lock(target)) {
      copyTo(data, DATABASE_FILES.stream().map(directory::resolve).toList());
      if (!redoLogLost) {
        copyTo(data, RedoLog.files(directory));
      }
      Optional<Path> snapshot = SnapshotFiles.waitingIn(directory);
      if (snapshot.isPresent()) {
        SnapshotFiles.copy(snapshot.get(), data.file(snapshot.get().getFileName().toString()));
      }
      if (redoLogLost) {
        try (Sqlite copy = Sqlite.open(data.main(), CACHE_KIB)) {
          copy.run("UPDATE redo SET written = 0");
        }
      }
      data.sync();
    }
  }

  private static void copyTo(DataDirectory data, List<Path> files) throws IOException {
    for (Path from : files) {
      if (Files.exists(from)) {
        SnapshotFiles.copy(from, data.file(from.getFileName().toString()));
      }
    }
  }

  /// What a data directory has, read without changing it.
  ///
  /// @param clusterId its cluster
  /// @param memberKey its identity
  /// @param keySalt see `Store.keySalt`
  /// @param logEntries the index of the last log entry in the database. The redo log may have a few
  ///   more
  public record DirectorySummary(
      String clusterId, String keySalt, String memberKey, long logEntries, long accounts) {
    private static final int CACHE_KIB = 1024;

    /// Whether `directory` has the data of a cluster, or a database that cannot be read.
    public static boolean hasData(Path directory) {
      try {
        return look(directory).isPresent();
      } catch (StoreException e) {
        return true;
      }
    }

    /// Messages that were written after a backup.
    ///
    /// @param newest the time of the last one, ms since the epoch
    public record Later(long messages, long newest) {}

    /// Counts the messages in `directory`, which has data, that are later than `time`.
    public static Later later(Path directory, long time) throws StoreException {
      Path file = directory.resolve("holdfast.db");
      try (Sqlite sqlite = Sqlite.openUntouched(file, CACHE_KIB)) {
        return sqlite
            .prepare("SELECT count(*), coalesce(max(time), 0) FROM message WHERE time > ?")
            .with(time)
            .first(row -> new Later(row.getLong(1), row.getLong(2)))
            .orElseThrow();
      } catch (DiskFullException | DiskFailedException e) {
        throw unreadable(file, e);
      }
    }

    /// Reads `directory`. Returns empty if it has no database, or one that has never been part of a
    /// cluster.
    ///
    /// @throws StoreException if the database cannot be read
    public static Optional<DirectorySummary> look(Path directory) throws StoreException {
      Path file = directory.resolve("holdfast.db");
      if (!Files.isRegularFile(file)) {
        return Optional.empty();
      }
      try (Sqlite sqlite = Sqlite.openUntouched(file, CACHE_KIB)) {
        if (sqlite.number("SELECT count(*) FROM sqlite_master") == 0) {
          return Optional.empty();
        }
        Schema.MAIN.verifyKnown(sqlite, file);
        // Earlier versions have no salt. The upgrade sets it to the cluster's id.
        boolean hasSalt =
            sqlite.number("SELECT count(*) FROM pragma_table_info('state') WHERE name = 'key_salt'")
                > 0;
        return sqlite
            .prepare(
                """
                SELECT cluster_id, %s, member_key,
                  max(applied_index, coalesce((SELECT max(first_index + count - 1) FROM log), 0)),
                  (SELECT count(*) FROM account)
                FROM state, identity
                """
                    .formatted(hasSalt ? "key_salt" : "cluster_id"))
            .first(row ->
                new DirectorySummary(
                    row.getString(1),
                    row.getString(2),
                    row.getString(3),
                    row.getLong(4),
                    row.getLong(5)))
            .filter(found -> !found.clusterId().isEmpty());
      } catch (DiskFullException | DiskFailedException e) {
        throw unreadable(file, e);
      }
    }

    /// Even a reader needs some room, for SQLite's index of the write-ahead log.
    private static StoreException unreadable(Path file, RuntimeException cause) {
      return cause instanceof DiskFullException
          ? new StoreException(
              StoreException.Kind.DISK, "the disk of %s is full: make room".formatted(file), cause)
          : StoreException.refused("%s cannot be read: %s".formatted(file, cause.getMessage()));
    }
  }
}
