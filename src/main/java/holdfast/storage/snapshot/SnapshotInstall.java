package holdfast.storage.snapshot;

import holdfast.chat.Command.WriteCodec;
import holdfast.replication.log.LogPosition;
import holdfast.storage.snapshot.StateFile.SnapshotState;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.DiskFullException;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.StoreException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Replaces the database with a complete snapshot at the start, before any other connection is
/// open. A crash at any moment leaves either the old database with the snapshot still waiting, or
/// the new one.
///
/// This server's own data is kept: its key, its term and its vote. Its log is kept, too, if it
/// continues after the snapshot, because this server may have acknowledged those entries. If the
/// log ends before the snapshot or differs from it, its other entries can never be committed, and
/// it is dropped.
///
/// A snapshot of a later timeline is different: writes that only this server has are kept, to be
/// submitted again (`TimelineMove`), and the term becomes the snapshot's. Writes that are already
/// waiting for that are always kept.
public final class SnapshotInstall {
  private static final Logger log = LoggerFactory.getLogger(SnapshotInstall.class);
  private static final int CACHE_KIB = 8 * 1024;

  private final DataDirectory data;
  private final SnapshotFiles files;
  private final WriteCodec writes;

  private SnapshotInstall(DataDirectory data, WriteCodec writes) {
    this.data = data;
    this.files = new SnapshotFiles(data);
    this.writes = writes;
  }

  /// Installs the waiting snapshot, if there is one and it is useful.
  public static void runIfReady(DataDirectory data, WriteCodec writes)
      throws IOException, StoreException {
    SnapshotInstall install = new SnapshotInstall(data, writes);
    if (Files.exists(install.files.ready())) {
      install.run(install.files.ready());
    }
  }

  private void run(Path ready) throws IOException, StoreException {
    Optional<LogPosition> complete = Optional.empty();
    try {
      complete = complete(ready);
    } catch (DiskFullException e) {
      log.error("disk full: the snapshot is not installed: {}", e.getMessage());
    } catch (DiskFailedException e) {
      if (!e.damagedFile().equals(Optional.of(ready))) {
        throw e;
      }
      log.error("the snapshot is damaged and not installed: {}", e.getMessage());
    }
    if (complete.isEmpty()) {
      files.dropReady();
      return;
    }
    for (String companion : new String[] {"-wal", "-shm", "-journal"}) {
      for (Path database : new Path[] {data.main(), ready}) {
        if (Files.exists(DataDirectory.besides(database, companion))) {
          throw new IOException(
              database + companion + " exists although all connections are closed");
        }
      }
    }
    files.noteInstalled(complete.get().index());
    DataDirectory.delete(data.search());
    data.sync();
    files.rename(ready, data.main());
    log.info("installed the snapshot");
  }

  /// Copies this server's own data into the snapshot; doing it again does no harm. Returns the
  /// position of the snapshot, or empty if it is not useful.
  private Optional<LogPosition> complete(Path ready) throws IOException, StoreException {
    // The checkpoint empties the old database's write-ahead log, and closing removes it. The
    // program may have been upgraded since the snapshot arrived, and both files must have the same
    // columns.
    try (Sqlite old = Sqlite.open(data.main(), CACHE_KIB)) {
      Schema.MAIN.upgrade(old, data.main());
      old.checkpoint(Sqlite.CheckpointMode.TRUNCATE);
    }
    try (Sqlite next = Sqlite.open(ready, CACHE_KIB)) {
      next.run("PRAGMA synchronous=FULL");
      Schema.MAIN.upgrade(next, ready);
      next.run("ATTACH '%s' AS old".formatted(data.main().toString().replace("'", "''")));
      SnapshotState state = SnapshotState.of(next, "main");
      SnapshotState oldState = SnapshotState.of(next, "old");
      TimelineMove.Course course = TimelineMove.course(next);
      boolean goesOn = termInOldLog(next, state.position().index()) == state.position().term();
      if (!isOfUse(state, oldState, course, goesOn)) {
        log.error(
            "ignoring the snapshot of {}: this server has applied {}",
            state.position(),
            oldState.position());
        return Optional.empty();
      }
      log.info(
          "installing the snapshot of {}; applied here was {}",
          state.position(),
          oldState.position());
      next.run("BEGIN IMMEDIATE");
      keepOwn(next);
      switch (course) {
        case BACK -> throw new IllegalStateException("a snapshot of an earlier timeline is of use");
        case STAY -> {
          // No entry may have a later term than the server itself.
          if (goesOn) {
            keepLog(next, state.position());
          }
          next.run(
              "UPDATE main.hard_state SET term = %1$d, vote = 0 WHERE term < %1$d"
                  .formatted(state.position().term()));
        }
        case MOVE -> {
          try {
            move(next, state.position());
          } catch (StoreException e) {
            log.error("the snapshot is not installed: {}", e.getMessage());
            next.run("ROLLBACK");
            return Optional.empty();
          }
        }
      }
      next.run("COMMIT");
      return Optional.of(state.position());
    }
  }

  /// Copies the data that only this server has.
  private static void keepOwn(Sqlite next) {
    next.run("INSERT OR REPLACE INTO main.identity SELECT * FROM old.identity");
    next.run("INSERT OR REPLACE INTO main.hard_state SELECT * FROM old.hard_state");
    next.run("DELETE FROM main.unreplayable");
    next.run("INSERT INTO main.unreplayable SELECT * FROM old.unreplayable");
    next.run("DELETE FROM main.rescued");
    // Submitted writes are kept while others wait, because those may refer to what they created.
    next.run(
        "INSERT INTO main.rescued SELECT * FROM old.rescued"
            + " WHERE EXISTS (SELECT 1 FROM old.rescued WHERE done = 0)");
  }

  private void move(Sqlite next, LogPosition position) throws StoreException {
    // Writes submitted to the timeline that is left must be submitted again.
    next.run(
        "UPDATE main.rescued SET done = %d WHERE done = %d"
            .formatted(SqliteRescuedWrites.WAITING, SqliteRescuedWrites.SETTLED));
    long rescued = TimelineMove.rescue(next, data.main(), writes);
    next.run("UPDATE main.hard_state SET term = %d, vote = 0".formatted(position.term()));
    log.warn(
        "moving to the timeline of {}: {} writes that only this server has will be submitted again",
        position,
        rescued);
  }

  /// A server never goes back to a state that its log cannot complete, nor to another cluster or an
  /// earlier timeline.
  private static boolean isOfUse(
      SnapshotState state, SnapshotState old, TimelineMove.Course course, boolean goesOn) {
    boolean forward =
        switch (course) {
          case BACK -> false;
          case STAY -> goesOn || state.position().index() > old.position().index();
          case MOVE -> true;
        };
    return forward && (old.clusterId().isEmpty() || old.clusterId().equals(state.clusterId()));
  }

  /// The term of the entry at `index` in the old log; -1 if it has none.
  private static long termInOldLog(Sqlite next, long index) {
    return next.number(
        """
        SELECT CASE
          WHEN %1$d < log_index THEN -1
          WHEN %1$d = log_index THEN term
          WHEN %1$d > (SELECT coalesce(max(first_index + count - 1), 0) FROM old.log) THEN -1
          ELSE coalesce((SELECT term FROM old.term_run WHERE first_index <= %1$d
            ORDER BY first_index DESC LIMIT 1), term)
          END FROM old.log_start
        """
            .formatted(index));
  }

  private static void keepLog(Sqlite next, LogPosition position) {
    for (String table : new String[] {"log", "log_start"}) {
      next.run("DELETE FROM main." + table);
      next.run("INSERT INTO main.%s SELECT * FROM old.%s".formatted(table, table));
    }
    // Either of them may remember older terms.
    next.run("INSERT OR IGNORE INTO main.term_run SELECT * FROM old.term_run");
    next.run(
        "INSERT OR IGNORE INTO main.membership SELECT * FROM old.membership WHERE log_index > "
            + position.index());
  }
}
