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
import java.time.InstantSource;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Copies the database's write-ahead log (WAL) into the database file. The checkpointer has its own
/// thread and connection, so that commits do not wait for checkpoints. SQLite fsyncs the WAL before
/// each checkpoint.
///
/// SQLite resets the WAL only after all of it has been copied. Under constant load, the checkpoint
/// thread never reaches the end of the WAL, because new pages keep arriving. So when the WAL gets
/// too long, the writer (the replica thread) copies the last pages itself, between two
/// transactions. That is fast, because all earlier pages are already copied and on disk.
final class Checkpointer implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Checkpointer.class);
  private static final int CACHE_KIB = 256;

  /// How often the thread checks for work when idle. It polls, because a wake-up would cost a
  /// system call for each commit.
  private static final Duration INTERVAL = Duration.ofMillis(200);

  /// How often the WAL's length is checked while transactions are being committed.
  private static final Duration COPY_INTERVAL = Duration.ofMillis(50);

  /// Once this much time has passed since the last checkpoint, a checkpoint runs even if only a few
  /// pages remain to be copied.
  private static final Duration IDLE = Duration.ofSeconds(5);

  /// A checkpoint starts once this many pages are waiting to be copied. A lower value would waste
  /// fsyncs, since each checkpoint costs two. A much higher value would make those fsyncs so large
  /// that they would delay appends to the replicated log.
  private static final long COPY_PAGES_MIN = (1L << 20) / Schema.PAGE_BYTES;

  /// When the WAL is longer than this, the writer finishes the checkpoint.
  private static final long WAL_PAGES_MAX = (32L << 20) / Schema.PAGE_BYTES;

  /// The WAL is emptied this often, so that it keeps no deleted text (`Sqlite.tryTruncateWal`). It
  /// must then grow again, which slows down fsyncs for a moment.
  static final Duration TRUNCATE_INTERVAL = Duration.ofHours(12);

  /// The delay before another attempt to empty the WAL, if it was in use.
  private static final Duration TRUNCATE_RETRY = Duration.ofSeconds(1);

  /// The minimum interval between two warnings about a full disk.
  private static final Duration DISK_FULL_LOG_INTERVAL = Duration.ofMinutes(10);

  private final LogThrottle diskFullLog = new LogThrottle(DISK_FULL_LOG_INTERVAL);
  private final SyncedFile file;
  private final Sqlite sqlite;
  private final Thread thread;
  private final InstantSource clock;
  private long copiedAtNanos = System.nanoTime();
  private long truncatedAtMs;
  private long truncateRetryNanos = copiedAtNanos;

  /// True if a transaction has been committed since the checkpoint thread last checked for work.
  private volatile boolean isWritten;

  private volatile boolean closing;
  private volatile boolean tooLong;
  private volatile Optional<RuntimeException> failure = Optional.empty();

  /// Creates a checkpointer. Call `start` to start its thread.
  ///
  /// @param file the database file, which the checkpoint thread fsyncs after every checkpoint.
  ///   SQLite itself fsyncs the file only when a checkpoint reaches the end of the WAL, and under
  ///   load only the writer's checkpoints do. Without the extra fsyncs, the writer would have to
  ///   wait for all previously copied pages to reach the disk
  Checkpointer(Path database, SyncedFile file, InstantSource clock) {
    this.clock = clock;
    truncatedAtMs = clock.millis();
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
        // Clear the flag only if it was read as true. Clearing it unconditionally could erase the
        // signal of a commit that happened just after the read.
        isWritten = false;
      }
      try {
        isCopied = (isCopied && !isBusy) || round();
        truncateIfDue();
      } catch (DiskFullException e) {
        logDiskFull(e);
        isCopied = false;
      } catch (RuntimeException e) {
        log.error("database checkpoint failed", e);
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

  private void logDiskFull(DiskFullException e) {
    diskFullLog
        .next(System.nanoTime())
        .ifPresent(more ->
            log.warn(
                "cannot checkpoint the write-ahead log, because the disk is full: {}{}",
                e.getMessage(),
                more));
  }

  /// Runs a checkpoint if one is due. Returns whether the whole WAL has been copied.
  private boolean round() {
    Sqlite.WalState wal = sqlite.checkpoint(Sqlite.CheckpointMode.NOOP);
    long waiting = wal.pages() - wal.copied();
    boolean idle = System.nanoTime() - copiedAtNanos >= IDLE.toNanos();
    if (waiting >= COPY_PAGES_MIN || (waiting > 0 && idle)) {
      wal = copy();
    }
    if (wal.pages() > WAL_PAGES_MAX) {
      // The WAL is too long. Copy the pages that were written since the last checkpoint began, so
      // that few are left for the writer to copy. If many are still left, a reader is blocking
      // checkpoints, and there is no point in asking the writer to try.
      wal = copy();
      tooLong = wal.pages() > WAL_PAGES_MAX && wal.pages() - wal.copied() < COPY_PAGES_MIN;
    }
    return wal.pages() == wal.copied();
  }

  private void truncateIfDue() {
    long now = clock.millis();
    if (Math.abs(now - truncatedAtMs) >= TRUNCATE_INTERVAL.toMillis()
        && System.nanoTime() - truncateRetryNanos >= 0) {
      truncateRetryNanos = System.nanoTime() + TRUNCATE_RETRY.toNanos();
      // Truncating blocks the writer, so leave it little to copy.
      var _ = copy();
      if (sqlite.tryTruncateWal()) {
        truncatedAtMs = now;
      }
    }
  }

  private Sqlite.WalState copy() {
    copiedAtNanos = System.nanoTime();
    Sqlite.WalState wal = sqlite.checkpoint(Sqlite.CheckpointMode.PASSIVE);
    file.sync();
    return wal;
  }

  /// Finishes the checkpoint if the WAL has become too long. The writer calls this between two
  /// transactions. Rethrows the exception that terminated the checkpoint thread, if any.
  void afterCommit(Sqlite writer) {
    isWritten = true;
    if (failure.isPresent()) {
      throw failure.get();
    }
    if (tooLong) {
      // Clear the flag so that the writer does not retry after every commit: a reader may block the
      // checkpoint for a while. The checkpoint thread sets the flag again if necessary.
      tooLong = false;
      try {
        writer.checkpoint(Sqlite.CheckpointMode.PASSIVE);
      } catch (DiskFullException e) {
        logDiskFull(e);
      }
    }
  }

  /// Stops the thread, and waits for it to finish its current round.
  @Override
  public void close() {
    closing = true;
    thread.interrupt();
    Threads.join(thread);
    sqlite.close();
  }
}
