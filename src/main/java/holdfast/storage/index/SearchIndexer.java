package holdfast.storage.index;

import holdfast.chat.model.Attachment;
import holdfast.chat.model.ConversationId;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.DiskFullException;
import holdfast.storage.sqlite.FilesColumn;
import holdfast.storage.sqlite.Pacer;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.Threads;
import holdfast.util.LogThrottle;
import holdfast.util.ProcessEnd;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Adds messages to the full-text index in the background. It reads them from the main database in
/// small batches, and pauses in between (see `PACE`). Searches scan the messages that are not
/// indexed yet, so a backlog only makes them slower. A full disk suspends indexing; any other disk
/// failure stops it until the next restart.
///
/// After a power failure, the index may list messages that the main database has lost. That is
/// harmless: searches ignore index entries without a message, and the cluster has committed those
/// messages, so they are applied again with the same ids.
public final class SearchIndexer implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(SearchIndexer.class);

  /// The approximate number of messages indexed per step. It is also the maximum number of edits
  /// and deletions fetched per read.
  static final int STEP_ROWS = 2_048;

  /// The number of messages in one read.
  public static final int READ_ROWS = 256;

  /// The maximum number of segment merges per step. This is about twice as many as are needed to
  /// keep up with the words added in each step.
  private static final int MERGES_MAX = 256;

  /// The indexer uses half of a core on an idle server, and 2.5 % on a busy one. It works for only
  /// 0.2 ms at a time, because a thread that wakes up to handle a write could otherwise wait up to
  /// 3 ms until Linux preempts it.
  private static final Pacer.Settings PACE =
      new Pacer.Settings(TimeUnit.MICROSECONDS.toNanos(200), 1, 40);

  /// The server counts as busy for a second after each this many commands.
  private static final int BUSY_COMMANDS = 100;

  /// The polling interval while there is nothing to do.
  private static final long IDLE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /// The delay after startup before indexing begins, if there is a backlog of more than one step.
  private static final long START_NANOS = TimeUnit.SECONDS.toNanos(2);

  /// Erasing removed words rewrites the whole index. The next erasure therefore waits for one
  /// second per this many bytes of the index, but at most for `ERASE_INTERVAL_MAX`.
  private static final long ERASE_BYTES_PER_SECOND = 4 << 10;

  private static final Duration ERASE_INTERVAL_MAX = Duration.ofDays(1);

  /// The minimum interval between two warnings about a full disk.
  private static final Duration DISK_FULL_LOG_INTERVAL = Duration.ofMinutes(10);

  private final LogThrottle diskFullLog = new LogThrottle(DISK_FULL_LOG_INTERVAL);
  private final Sqlite main;
  private final IndexCorruption corruption;
  private final SearchFile index;
  private final Pacer pacer;
  private final ThreadMXBean threads = ManagementFactory.getThreadMXBean();
  private final Thread thread;

  /// The thread's CPU time at the last call of `pauseIfDue`.
  private long cpuNanos;

  /// Whether there may be segments to merge.
  private boolean unmerged = true;

  /// The earliest time of the next erasure.
  private long eraseNanos = System.nanoTime();

  /// Whether the write-ahead log may hold erased words. It may after a crash.
  private boolean isWalStale = true;

  private record Row(long id, ConversationId conversation, String text, List<Attachment> files) {}

  private record Change(long id, long message) {}

  /// The result of one read.
  ///
  /// @param rows the messages by id, with empty values for deleted ones
  /// @param upTo the id up to which the batch is complete
  /// @param more whether more messages follow
  private record Batch(SortedMap<Long, Optional<Row>> rows, long upTo, boolean more) {}

  /// @param main a connection for this thread only
  /// @param newestId supplies the id of the last applied command, from which the load is measured.
  ///   The database's own applied id is not suitable, because it advances only at each SQL commit
  public SearchIndexer(
      Sqlite main, IndexCorruption corruption, SearchFile index, LongSupplier newestId) {
    this.main = main;
    this.corruption = corruption;
    this.index = index;
    pacer = new Pacer(() -> newestId.getAsLong() / BUSY_COMMANDS, PACE, System.nanoTime());
    thread = ProcessEnd.criticalThread("search-index").daemon().unstarted(this::run);
  }

  public void start() {
    thread.start();
  }

  private void run() {
    try {
      LockSupport.parkNanos(isBehind() ? START_NANOS : 0);
      while (!thread.isInterrupted()) {
        LockSupport.parkNanos(stepUnlessFull());
      }
    } catch (DiskFailedException e) {
      log.error("search indexing has stopped until the next restart", e);
      SearchFile.deleteIfCorrupt(index.file(), e);
      corruption.onFailure(e);
    }
  }

  /// Runs one step, and returns how long to pause afterwards, in nanoseconds.
  private long stepUnlessFull() {
    try {
      step();
      pauseIfDue();
      return unmerged || isBehind() ? 0 : IDLE_NANOS;
    } catch (DiskFullException e) {
      diskFullLog
          .next(System.nanoTime())
          .ifPresent(more ->
              log.warn(
                  "search indexing is suspended, because the disk is full: {}{}",
                  e.getMessage(),
                  more));
      return IDLE_NANOS;
    }
  }

  /// Pauses in proportion to the CPU time used. That includes wake-ups and checkpoints, but not the
  /// time spent waiting for the disk or for a CPU.
  private void pauseIfDue() {
    long before = cpuNanos;
    cpuNanos = threads.getCurrentThreadCpuTime();
    LockSupport.parkNanos(pacer.pauseNanos(cpuNanos - before, System.nanoTime()));
  }

  /// Stops the thread after its current transaction.
  @Override
  public void close() {
    thread.interrupt();
    Threads.join(thread);
  }

  private long appliedId() {
    return main.query("SELECT applied_id FROM state").number();
  }

  /// Merges segments of the full-text index, then indexes the next messages. Merging comes first,
  /// because if segments accumulated, FTS5 would merge many of them at once, without throttling.
  /// Each step merges only a limited amount, because finishing a merge of large segments takes
  /// minutes.
  private void step() {
    for (int i = 0; i < MERGES_MAX && unmerged && !thread.isInterrupted(); i++) {
      unmerged = index.mergeSegments();
      index.checkpointIfLong();
      pauseIfDue();
    }
    if (!unmerged) {
      erase();
    }
    long from = index.searchedId();
    Batch first = read(from);
    if (first.upTo() > from) {
      index.inTransaction(() -> put(first));
      unmerged = true;
      index.checkpointIfLong();
    }
  }

  /// Removes the words of deleted and edited messages from the files. No merge may be in progress.
  private void erase() {
    isWalStale = isWalStale && !index.tryTruncateWal();
    if (System.nanoTime() - eraseNanos >= 0 && index.hasRemovedWords()) {
      index.eraseRemovedWords();
      unmerged = true;
      isWalStale = true;
      long seconds =
          Math.min(index.bytes() / ERASE_BYTES_PER_SECOND, ERASE_INTERVAL_MAX.toSeconds());
      eraseNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
    }
  }

  /// Returns whether the full-text index lags behind the main database by more than `STEP_ROWS`
  /// ids, the work of one indexing step.
  private boolean isBehind() {
    return appliedId() - index.searchedId() > STEP_ROWS;
  }

  /// Indexes the batch `first` and the batches after it, until about `STEP_ROWS` messages are
  /// indexed or none are left.
  private void put(Batch first) {
    Batch found = first;
    long indexed = index.searchedId();
    int rows = putWords(found, indexed);
    while (found.more() && rows < STEP_ROWS && !thread.isInterrupted()) {
      indexed = found.upTo();
      found = read(indexed);
      rows += putWords(found, indexed);
    }
    index.moveSearchedId(found.upTo());
  }

  /// @param indexed the id up to which messages are already in the index
  private int putWords(Batch found, long indexed) {
    if (!found.rows().isEmpty() && found.rows().firstKey() <= indexed) {
      index.markRemovedWords();
    }
    found
        .rows()
        .forEach((id, row) -> {
          index.putWords(id, row.map(SearchIndexer::documentOf).orElse(""));
          pauseIfDue();
        });
    return found.rows().size();
  }

  /// Reads the next messages after the id `from`, as well as older messages that were edited or
  /// deleted by a command after `from`.
  private Batch read(long from) {
    return main.inSnapshot(() -> {
      List<Row> rows =
          main.query(
                  "SELECT id, low, high, text, files FROM message WHERE id > ? ORDER BY id LIMIT "
                      + READ_ROWS)
              .with(from)
              .list(SearchIndexer::row);
      boolean more = rows.size() == READ_ROWS;
      long last = more ? rows.getLast().id() : appliedId();
      // Edited, deleted or expired messages; see `MessageRows.KINDS`.
      List<Change> changesFound =
          main.query(
                  "SELECT id, message FROM message_change WHERE id > ? AND id <= ? AND kind IN (0, 1, 6)"
                      + " ORDER BY id LIMIT "
                      + STEP_ROWS)
              .with(from, last)
              .list(row -> new Change(row.getLong(1), row.getLong(2)));
      if (changesFound.size() < STEP_ROWS) {
        return toBatch(from, last, rows, changesFound, more);
      }
      // The row limit may have cut off some changes of the last command, so end the batch before
      // that command.
      return toBatch(from, changesFound.getLast().id() - 1, rows, changesFound, true);
    });
  }

  private Batch toBatch(long from, long upTo, List<Row> rows, List<Change> changes, boolean more) {
    SortedMap<Long, Optional<Row>> found = new TreeMap<>();
    for (Change change : changes) {
      if (change.id() <= upTo && change.message() <= from) {
        Optional<Row> row =
            main.query(
                    "SELECT id, low, high, text, files FROM message WHERE id = ? AND deleted = 0")
                .with(change.message())
                .first(SearchIndexer::row);
        found.put(change.message(), row);
      }
    }
    for (Row row : rows) {
      if (row.id() <= upTo) {
        found.put(row.id(), Optional.of(row));
      }
    }
    return new Batch(found, upTo, more && upTo > from);
  }

  private static String documentOf(Row row) {
    return row.text().isEmpty()
        ? ""
        : SearchTerms.documentOf(row.conversation(), row.text(), row.files());
  }

  private static Row row(ResultSet row) throws SQLException {
    return new Row(
        row.getLong(1),
        new ConversationId(row.getLong(2), row.getLong(3)),
        Objects.requireNonNull(row.getString(4)),
        FilesColumn.decodeLeniently(row.getString(5)));
  }
}
