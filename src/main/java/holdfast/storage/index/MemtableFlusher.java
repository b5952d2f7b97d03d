package holdfast.storage.index;

import holdfast.check.LogThrottle;
import holdfast.check.ProcessEnd;
import holdfast.storage.index.RequestBlock.RequestPacker;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.DiskFullException;
import holdfast.storage.sqlite.Threads;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The thread that merges full memtables into the index and stores blocks of requests there. When
/// idle, it packs older requests into blocks and makes messages searchable. If the disk is full, it
/// retries every second. Any other failure ends the thread, and the writer gets the exception when
/// it needs space.
public final class MemtableFlusher implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(MemtableFlusher.class);
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

  /// Blocks of requests are stored only if no table was merged for this time. They only speed up
  /// the next start, and on a busy disk they would delay messages.
  private static final long CALM_NANOS = 2_000_000_000L;

  /// At most one line about a full disk in this time.
  private static final Duration FULL_LOG_PAUSE = Duration.ofMinutes(10);

  private final LogThrottle fullLog = new LogThrottle(FULL_LOG_PAUSE);
  private final IndexFile index;
  private final MemtableList memtableList;
  private final SearchIndexer search;
  private final RequestBackfill backfill;
  private final BackgroundThrottle throttle;
  private final Thread thread;
  private long mergedAtNanos = System.nanoTime() - CALM_NANOS;

  public MemtableFlusher(
      IndexFile index, MemtableList memtableList, SearchIndexer search, RequestBackfill backfill) {
    this.index = index;
    this.memtableList = memtableList;
    this.search = search;
    this.backfill = backfill;
    throttle = BackgroundThrottle.ofMerging(memtableList);
    thread = ProcessEnd.vitalThread("index-merge").daemon().unstarted(this::run);
  }

  public void start() {
    thread.start();
  }

  private void run() {
    try {
      while (!Thread.currentThread().isInterrupted()) {
        if (!step()) {
          LockSupport.parkNanos(RETRY_INTERVAL.toNanos());
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (DiskFailedException e) {
      log.error("writing to the index failed", e);
      memtableList.failed(e);
      IndexFile.condemnIfDamaged(index.file(), e);
    } catch (RuntimeException e) {
      log.error("writing to the index failed", e);
      memtableList.failed(e);
    }
  }

  /// Does the most urgent work, waiting for some if necessary. Returns false if the disk is full.
  private boolean step() throws InterruptedException {
    boolean calm = System.nanoTime() - mergedAtNanos >= CALM_NANOS;
    long rest = calm ? Math.min(search.restNanos(), backfill.restNanos()) : search.restNanos();
    Optional<Memtable> memtable = memtableList.awaitFull(rest, calm);
    if (memtable.isPresent()) {
      return merge(memtable.get());
    }
    Optional<RequestPacker.Full> block = calm ? memtableList.takeBlock() : Optional.empty();
    if (block.isPresent()) {
      return unlessFull("the next start will take longer", () -> put(block.get()));
    }
    if (calm && backfill.restNanos() == 0) {
      return unlessFull("the next start will take longer", backfill::step);
    }
    return unlessFull("the search index waits", search::step);
  }

  private boolean merge(Memtable memtable) {
    try {
      throttle.begin();
      index.merge(memtable, memtable.lastId(), throttle::breathe);
      memtableList.merged();
      mergedAtNanos = System.nanoTime();
      index.checkpointIfLong();
      return true;
    } catch (DiskFullException e) {
      logFull("the index waits", e);
      memtableList.failed(e);
      return false;
    }
  }

  private void put(RequestPacker.Full full) {
    index.putRequests(full.block(), full.kept().blocks());
    index.checkpointIfLong();
    backfill.onPut(full.kept());
  }

  /// Runs work that no thread waits for. A full disk only delays it.
  private boolean unlessFull(String slower, Runnable work) {
    try {
      work.run();
      return true;
    } catch (DiskFullException e) {
      logFull(slower, e);
      return false;
    }
  }

  private void logFull(String effect, DiskFullException e) {
    fullLog
        .next(System.nanoTime())
        .ifPresent(more -> log.warn("the disk is full; {}: {}{}", effect, e.getMessage(), more));
  }

  boolean isAlive() {
    return thread.isAlive();
  }

  /// Waits for the current merge to finish and ends the thread.
  @Override
  public void close() {
    thread.interrupt();
    Threads.join(thread);
  }
}
