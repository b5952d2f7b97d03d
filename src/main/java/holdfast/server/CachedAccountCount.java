package holdfast.server;

import holdfast.storage.RejectedReadException;
import holdfast.storage.sqlite.DiskFailedException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A cached count of the accounts. The constructor counts them immediately, so that a server with
/// accounts never reports 0 to its peers. Thread-safe.
final class CachedAccountCount {
  /// Minimum interval between two counts. Accounts are counted only on demand.
  private static final Duration INTERVAL = Duration.ofSeconds(2);

  private static final Logger log = LoggerFactory.getLogger(CachedAccountCount.class);

  private final LongSupplier accounts;
  private final AtomicLong nextCount;
  private volatile long last;

  /// @param accounts counts the accounts in the database
  CachedAccountCount(LongSupplier accounts) {
    this.accounts = accounts;
    count();
    this.nextCount = new AtomicLong(System.nanoTime() + INTERVAL.toNanos());
  }

  /// Returns the cached count, and refreshes it in the background if it is stale. Never blocks.
  long last() {
    long now = System.nanoTime();
    long next = nextCount.get();
    if (now - next >= 0 && nextCount.compareAndSet(next, now + INTERVAL.toNanos())) {
      Thread.ofVirtual().name("count-accounts").start(this::count);
    }
    return last;
  }

  private void count() {
    try {
      last = accounts.getAsLong();
    } catch (RejectedReadException | DiskFailedException e) {
      log.debug("cannot count the accounts: {}", e.getMessage());
    }
  }
}
