package holdfast.server;

import holdfast.storage.RejectedReadException;
import holdfast.storage.sqlite.DiskFailedException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The number of accounts as of a moment ago. Counted when it is created, so that no server calls
/// itself empty that has data. Thread-safe.
final class AccountCount {
  /// Minimum time between two counts. Accounts are counted only on request.
  private static final Duration INTERVAL = Duration.ofSeconds(2);

  private static final Logger log = LoggerFactory.getLogger(AccountCount.class);

  private final LongSupplier accounts;
  private final AtomicLong nextCount;
  private volatile long last;

  /// @param accounts reads the database
  AccountCount(LongSupplier accounts) {
    this.accounts = accounts;
    count();
    this.nextCount = new AtomicLong(System.nanoTime() + INTERVAL.toNanos());
  }

  /// The last count. Never blocks; begins another count if this one is old.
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
      log.debug("accounts not counted: {}", e.getMessage());
    }
  }
}
