package holdfast.storage;

import holdfast.check.LogThrottle;
import holdfast.check.ProcessEnd;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.DiskFullException;
import holdfast.storage.sqlite.MainFile;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.Threads;
import holdfast.storage.sqlite.WriteAheadLog;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Syncs the main file's write-ahead log (WAL) and copies it into the file, on a thread and a
/// connection of its own, so that no commit waits for it.
///
/// Under constant writes these checkpoints never reach the WAL's end, so SQLite could never restart
/// the WAL. When it has become too long, the writer copies the rest itself between two
/// transactions. That is little work, because everything before is copied and synced.
final class Checkpointer implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Checkpointer.class);
  private static final int CACHE_KIB = 256;

  /// The minimum time between two syncs. It is short, because one large sync would delay the redo
  /// log's syncs.
  private static final Duration SYNC_INTERVAL = Duration.ofMillis(10);

  /// The number of applied entries that make a sync worthwhile.
  private static final int SYNC_ENTRIES_MIN = 64;

  /// After this time fewer entries are synced, too.
  private static final Duration SYNC_INTERVAL_MAX = Duration.ofMillis(50);

  /// How often the thread checks for work when idle. It polls, because a wake-up would cost a
  /// system call for each commit.
  private static final Duration INTERVAL = Duration.ofMillis(200);

  /// How often the WAL's length is checked while there is work.
  private static final Duration COPY_INTERVAL = Duration.ofMillis(50);

  /// After this time even a short WAL is copied.
  private static final Duration IDLE = Duration.ofSeconds(5);

  /// The number of waiting pages that make a checkpoint worth its two syncs. Copying much at once
  /// would delay the redo log's syncs.
  private static final long COPY_PAGES_MIN = (1L << 20) / Schema.PAGE_BYTES;

  /// When the WAL is longer than this, the writer finishes the checkpoint.
  private static final long WAL_PAGES_MAX = (32L << 20) / Schema.PAGE_BYTES;

  /// At most one line about a full disk in this time.
  private static final Duration FULL_LOG_PAUSE = Duration.ofMinutes(10);

  private final LogThrottle fullLog = new LogThrottle(FULL_LOG_PAUSE);
  private final MainFile file;
  private final WriteAheadLog.Background writeAheadLog;
  private final Sqlite sqlite;
  private final Thread thread;
  private long syncedAtNanos = System.nanoTime();
  private long lookedAtNanos = System.nanoTime();
  private long copiedAtNanos = lookedAtNanos;

  /// Nothing was committed since the whole WAL was copied.
  private boolean isCopied;

  private volatile boolean closing;
  private volatile boolean tooLong;
  private volatile Optional<RuntimeException> failure = Optional.empty();

  /// @param file the main file of `directory`
  Checkpointer(DataDirectory directory, MainFile file, WriteAheadLog wal) throws IOException {
    this.file = file;
    this.writeAheadLog = wal.background();
    sqlite = Sqlite.open(directory.main(), CACHE_KIB);
    thread = ProcessEnd.vitalThread("checkpoint").daemon().unstarted(this::run);
  }

  void start() {
    thread.start();
  }

  private void run() {
    while (!closing) {
      boolean behind = false;
      try {
        behind = sync();
        isCopied &= !behind;
        if (!isCopied && System.nanoTime() - lookedAtNanos >= COPY_INTERVAL.toNanos()) {
          lookedAtNanos = System.nanoTime();
          round();
        }
      } catch (DiskFullException e) {
        logFull(e);
        behind = false;
      } catch (RuntimeException e) {
        log.error("writing to the database failed", e);
        failure = Optional.of(e);
        return;
      }
      try {
        Thread.sleep(behind ? SYNC_INTERVAL : INTERVAL);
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

  /// Syncs if that is worthwhile. Returns false if there was nothing to sync for a while.
  private boolean sync() {
    long waited = System.nanoTime() - syncedAtNanos;
    if (writeAheadLog.entriesBehind() < SYNC_ENTRIES_MIN && waited < SYNC_INTERVAL_MAX.toNanos()) {
      return true;
    }
    syncedAtNanos = System.nanoTime();
    return writeAheadLog.syncIfBehind();
  }

  private void round() {
    Sqlite.WalState wal = sqlite.checkpoint(Sqlite.CheckpointMode.NOOP);
    long waiting = wal.pages() - wal.copied();
    boolean idle = System.nanoTime() - copiedAtNanos >= IDLE.toNanos();
    if (waiting >= COPY_PAGES_MIN || (waiting > 0 && idle)) {
      wal = copy();
    }
    isCopied = wal.pages() == wal.copied();
    if (wal.pages() > WAL_PAGES_MAX) {
      // Copies what was written during the first copy, so that little is left to the writer. If a
      // reader prevents the copying, the writer could not finish it either.
      wal = copy();
      tooLong = wal.pages() > WAL_PAGES_MAX && wal.pages() - wal.copied() < COPY_PAGES_MIN;
    }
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
  public void close() throws IOException {
    closing = true;
    thread.interrupt();
    Threads.join(thread);
    try (writeAheadLog) {
      sqlite.close();
    }
  }
}
