package holdfast.storage;

import holdfast.storage.sqlite.DiskFullException;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.SyncedFile;
import holdfast.storage.sqlite.Threads;
import holdfast.util.LogThrottle;
import holdfast.util.ProcessEnd;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Copies the database's write-ahead log (WAL) into the file, on a thread and a connection of its
/// own, so that no commit waits for it. SQLite syncs the WAL before that.
///
/// Under constant writes these checkpoints never reach the WAL's end, so SQLite could never restart
/// the WAL. When it has become too long, the writer copies the rest itself between two
/// transactions. That is little work, because everything before is copied and synced.
final class Checkpointer implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Checkpointer.class);
  private static final int CACHE_KIB = 256;

  /// How often the thread checks for work when idle. It polls, because a wake-up would cost a
  /// system call for each commit.
  private static final Duration INTERVAL = Duration.ofMillis(200);

  /// How often the WAL's length is checked while there is work.
  private static final Duration COPY_INTERVAL = Duration.ofMillis(50);

  /// After this time even a short WAL is copied.
  private static final Duration IDLE = Duration.ofSeconds(5);

  /// The number of waiting pages that make a checkpoint worth its two syncs. Copying much at once
  /// would delay the syncs of the server's log.
  private static final long COPY_PAGES_MIN = (1L << 20) / Schema.PAGE_BYTES;

  /// When the WAL is longer than this, the writer finishes the checkpoint.
  private static final long WAL_PAGES_MAX = (32L << 20) / Schema.PAGE_BYTES;

  /// At most one line about a full disk in this time.
  private static final Duration FULL_LOG_PAUSE = Duration.ofMinutes(10);

  private final LogThrottle fullLog = new LogThrottle(FULL_LOG_PAUSE);
  private final SyncedFile file;
  private final Sqlite sqlite;
  private final Thread thread;
  private long copiedAtNanos = System.nanoTime();

  /// Something was committed since the last round.
  private volatile boolean isWritten;

  private volatile boolean closing;
  private volatile boolean tooLong;
  private volatile Optional<RuntimeException> failure = Optional.empty();

  /// @param file the database. SQLite syncs it only when a checkpoint reaches the end of the WAL,
  ///   on the writer's thread, which would then wait for everything copied before
  Checkpointer(Path database, SyncedFile file) {
    this.file = file;
    sqlite = Sqlite.open(database, CACHE_KIB);
    thread = ProcessEnd.criticalThread("checkpoint").daemon().unstarted(this::run);
  }

  void start() {
    thread.start();
  }

  private void run() {
    boolean isCopied = false;
    while (!closing) {
      boolean isBusy = isWritten;
      if (isBusy) {
        // Clearing it unconditionally could lose a commit since the line above.
        isWritten = false;
      }
      try {
        isCopied = (isCopied && !isBusy) || round();
      } catch (DiskFullException e) {
        logFull(e);
        isCopied = false;
      } catch (RuntimeException e) {
        log.error("writing to the database failed", e);
        failure = Optional.of(e);
        return;
      }
      try {
        Thread.sleep(isBusy ? COPY_INTERVAL : INTERVAL);
      } catch (InterruptedException e) {
        return;
      }
    }
  }

  private void logFull(DiskFullException e) {
    fullLog
        .next(System.nanoTime())
        .ifPresent(more ->
            log.warn("the disk is full; the write-ahead log grows: {}{}", e.getMessage(), more));
  }

  /// Returns whether the whole WAL is copied.
  private boolean round() {
    Sqlite.WalState wal = sqlite.checkpoint(Sqlite.CheckpointMode.NOOP);
    long waiting = wal.pages() - wal.copied();
    boolean idle = System.nanoTime() - copiedAtNanos >= IDLE.toNanos();
    if (waiting >= COPY_PAGES_MIN || (waiting > 0 && idle)) {
      wal = copy();
    }
    if (wal.pages() > WAL_PAGES_MAX) {
      // Copies what was written during the first copy, so that little is left to the writer. If a
      // reader prevents the copying, the writer could not finish it either.
      wal = copy();
      tooLong = wal.pages() > WAL_PAGES_MAX && wal.pages() - wal.copied() < COPY_PAGES_MIN;
    }
    return wal.pages() == wal.copied();
  }

  private Sqlite.WalState copy() {
    copiedAtNanos = System.nanoTime();
    Sqlite.WalState wal = sqlite.checkpoint(Sqlite.CheckpointMode.PASSIVE);
    file.sync();
    return wal;
  }

  /// Called between two transactions of the writer: finishes the checkpoint if the WAL has become
  /// too long. Throws the exception that ended the thread, if any.
  void afterCommit(Sqlite writer) {
    isWritten = true;
    if (failure.isPresent()) {
      throw failure.get();
    }
    if (tooLong) {
      // Once per round: a reader may prevent the copying for a while.
      tooLong = false;
      try {
        writer.checkpoint(Sqlite.CheckpointMode.PASSIVE);
      } catch (DiskFullException e) {
        logFull(e);
      }
    }
  }

  /// Waits for the thread to finish its round and end.
  @Override
  public void close() {
    closing = true;
    thread.interrupt();
    Threads.join(thread);
    sqlite.close();
  }
}
