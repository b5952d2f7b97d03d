package holdfast.storage.snapshot;

import holdfast.chat.Command.WriteCodec;
import holdfast.replication.log.HardState;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.MembershipReader;
import holdfast.replication.log.Timeline;
import holdfast.storage.log.LogFiles;
import holdfast.storage.log.LogSummary;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.DiskFullException;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.StoreException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Installs a complete snapshot at startup, before any connection is open. First the log is
/// adjusted so that it contains the snapshot's position. Then one rename replaces the database.
/// After a crash, the next startup completes the installation.
///
/// A log that already contains the snapshot's position is kept, because this server may have
/// acknowledged later entries. Any other log is replaced, because the snapshot either covers its
/// entries or conflicts with them. If that log belongs to an earlier timeline, the client writes in
/// it are rescued first (`TimelineMove`). The old database is kept under another name: see
/// `DatabaseTrust`.
public final class SnapshotInstall {
  /// The tables in which a snapshot carries data from the sender's log: a `LogSummary`, and
  /// entries.
  static final List<String> COPIED_LOG =
      List.of(
          "CREATE TABLE copied_summary(one INTEGER PRIMARY KEY, summary BLOB NOT NULL) STRICT",
          "CREATE TABLE copied_log(log_index INTEGER PRIMARY KEY, term INTEGER NOT NULL, command BLOB NOT NULL) STRICT");

  private static final Logger log = LoggerFactory.getLogger(SnapshotInstall.class);

  private static final int CACHE_KIB = 8 * 1024;

  /// Copied entries are appended to the log in steps of this size.
  private static final int STEP_BYTES = 64 << 10;

  /// How long to wait for another program, such as `status` or `sqlite3`, to close the database.
  private static final Duration READER_TIMEOUT = Duration.ofSeconds(5);

  private static final Duration READER_POLL_INTERVAL = Duration.ofMillis(50);

  private SnapshotInstall() {}

  /// Returns whether a complete snapshot awaits installation.
  public static boolean isReady(DataDirectory data) {
    return SnapshotFiles.waitingIn(data.directory()).isPresent();
  }

  /// Installs the complete snapshot, if there is one. Deletes it instead if it is unusable.
  public static void runIfReady(
      DataDirectory data,
      LogFiles.Settings settings,
      MembershipReader memberships,
      WriteCodec writes)
      throws IOException {
    SnapshotFiles files = new SnapshotFiles(data);
    Path ready = files.ready();
    if (!Files.exists(ready)) {
      return;
    }
    try {
      LogPosition position;
      DatabaseTrust trust = new DatabaseTrust(data);
      boolean differs;
      try (LogFiles own = LogFiles.open(data.directory(), settings, memberships);
          Sqlite copy = Sqlite.open(ready, CACHE_KIB, "synchronous=FULL")) {
        differs = trust.corruption().isPresent() || own.has(SnapshotState.of(copy).position());
        position = adaptLog(own, copy, data, writes);
      }
      boolean hasRows = awaitUnused(data.main());
      DataDirectory.delete(data.search());
      Path kept = data.file(differs ? DatabaseTrust.REPLACED : DatabaseTrust.BEHIND);
      // Keep the current database under another name. The exception is a database that itself came
      // from a snapshot and is still unconfirmed: it must not overwrite an older database that is
      // already kept under that name.
      if (hasRows && !(trust.isUnconfirmed() && Files.exists(kept))) {
        files.rename(data.main(), kept);
      }
      trust.markUnconfirmed();
      trust.clearCorruption();
      files.rename(ready, data.main());
      log.info("installed the snapshot of {}", position);
    } catch (DiskFullException | DiskFailedException | StoreException e) {
      if (e instanceof DiskFailedException failure
          && !failure.corruptFile().equals(Optional.of(ready))) {
        throw failure;
      }
      log.error("cannot install the snapshot: {}", e.getMessage());
      DataDirectory.delete(ready);
    }
  }

  /// Waits until no other program has `database` open, and returns whether it has rows. SQLite
  /// deletes the companion files when the last connection that may write closes, so each attempt
  /// opens the database again.
  public static boolean awaitUnused(Path database) throws IOException {
    long deadline = System.nanoTime() + READER_TIMEOUT.toNanos();
    while (true) {
      boolean hasRows = hasRows(database);
      if (Stream.of("-wal", "-shm", "-journal")
          .noneMatch(suffix -> Files.exists(DataDirectory.withSuffix(database, suffix)))) {
        return hasRows;
      }
      if (System.nanoTime() - deadline >= 0) {
        throw new IOException(
            "another program has had %s open for %d s; close that program, and start the server again"
                .formatted(database, READER_TIMEOUT.toSeconds()));
      }
      LockSupport.parkNanos(READER_POLL_INTERVAL.toNanos());
    }
  }

  private static boolean hasRows(Path database) {
    try (Sqlite old = Sqlite.openQueryOnly(database, CACHE_KIB)) {
      return SnapshotState.of(old).position().index() > 0;
    }
  }

  /// Replaces this server's log, unless it already contains the snapshot's position. If the
  /// snapshot is from a later timeline, the log is always replaced, after its client writes have
  /// been rescued. Returns the snapshot's position.
  private static LogPosition adaptLog(
      LogFiles own, Sqlite copy, DataDirectory data, WriteCodec writes)
      throws IOException, StoreException {
    // The program may have been upgraded since the snapshot arrived.
    Schema.MAIN.upgrade(copy, copy.file());
    SnapshotState state = SnapshotState.of(copy);
    LogPosition position = state.position();
    LogSummary theirs = summaryOf(copy);
    Optional<LogPosition> common = checkUsable(own, theirs);
    if (common.isPresent()) {
      TimelineMove.rescue(data, own, common.get(), state.appliedId(), writes);
    } else if (own.has(position)) {
      return position;
    }
    // The server's term must be at least the term of its last entry.
    HardState hardState =
        position.term() > own.hardState().term()
            ? new HardState(position.term(), Optional.empty())
            : own.hardState();
    long start =
        copy.number(
            "SELECT coalesce(min(log_index) - 1, %d) FROM copied_log".formatted(position.index()));
    own.replace(
        theirs.upTo(Math.max(start, theirs.firstKnown())),
        hardState,
        new LogFiles.Cluster(state.clusterId(), state.keySalt()),
        index -> entriesAfter(copy, index));
    return position;
  }

  static LogSummary summaryOf(Sqlite copy) throws IOException {
    return LogSummary.decode(
        copy.query("SELECT summary FROM copied_summary")
            .first(row -> row.getBytes(1))
            .orElseThrow(() -> new DiskFailedException(copy.file(), "the log summary is missing")));
  }

  /// Rejects a snapshot that this server cannot use. If the snapshot is from a later timeline,
  /// returns the last entry common to this server's log and the sender's log.
  ///
  /// A server with an empty log accepts a snapshot from any timeline, because it has nothing to
  /// lose. A cluster that was restored from a backup relies on this rule. It cannot commit an entry
  /// in its new timeline until a majority has the restored state. The snapshots that distribute
  /// this state therefore still belong to the earlier timeline.
  static Optional<LogPosition> checkUsable(LogFiles own, LogSummary theirs) throws StoreException {
    int timelineOrder =
        own.last().index() == 0
            ? 0
            : Timeline.of(theirs.last().term()).compareTo(Timeline.of(own.hardState().term()));
    if (timelineOrder < 0) {
      throw StoreException.rejected("the snapshot is from an earlier timeline");
    }
    if (timelineOrder == 0 && theirs.last().index() < own.start().index()) {
      throw StoreException.rejected("the snapshot is older than this server's log");
    }
    if (timelineOrder == 0) {
      return Optional.empty();
    }
    return Optional.of(
        own.summary(Long.MAX_VALUE)
            .lastCommon(theirs)
            .orElseThrow(() ->
                StoreException.rejected(
                    "this server's log shares no entry with the log of the later timeline, so the writes that exist only on this server cannot be identified; keep this server's data directory, and see \"A split brain does not heal\" in REFERENCE.md")));
  }

  private static List<LogEntry> entriesAfter(Sqlite copy, long index) {
    List<LogEntry> entries = new ArrayList<>();
    long[] bytes = {0};
    copy.query("SELECT log_index, term, command FROM copied_log WHERE log_index > ? ORDER BY 1")
        .with(index)
        .visit(row -> {
          entries.add(new LogEntry(row.getLong(1), row.getLong(2), row.getBytes(3)));
          bytes[0] += entries.getLast().command().length;
          return bytes[0] < STEP_BYTES;
        });
    return entries;
  }

  /// Drops the tables in which a snapshot carries the sender's log.
  public static void dropCopiedLog(Sqlite database) {
    if (Schema.definitions(database).stream()
        .anyMatch(one -> one.name().equals("copied_summary"))) {
      database.inTransaction(
          () -> database.runAll("DROP TABLE IF EXISTS copied_log;\nDROP TABLE copied_summary"));
    }
  }
}
