package holdfast.session;

import holdfast.api.service.ClientChannel;
import holdfast.quota.LifeCycle;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/// Limits the requests in flight of one connection, by number and by memory. Thread-safe.
final class RequestWindow {
  /// The connection stops reading when it has this many requests in flight.
  static final int REQUESTS_MAX = 1_024;

  /// The connection stops reading when its requests in flight use this much memory.
  private static final int BYTES_MAX = 8 << 20;

  /// Interval at which a waiting thread checks whether other connections have freed memory.
  private static final long CHECK_INTERVAL_MS = 200;

  private final ClientChannel.Memory memory;
  private final LifeCycle lifeCycle;

  // Guarded by `this`.
  private int open;
  private int reads;
  private long bytes;

  /// When the last request ended (`System.nanoTime`).
  private long endedNanos;

  RequestWindow(ClientChannel.Memory memory, LifeCycle lifeCycle) {
    this.memory = memory;
    this.lifeCycle = lifeCycle;
  }

  /// Changes the number of requests, the number of reads among them, and their memory.
  void add(int addedRequests, int addedReads, long addedBytes) {
    // The budget may evict connections, so it must be called without the lock.
    memory.add(addedBytes);
    synchronized (this) {
      open += addedRequests;
      reads += addedReads;
      bytes += addedBytes;
      if (addedRequests < 0) {
        endedNanos = System.nanoTime();
        notifyAll();
      }
    }
  }

  /// Wakes the waiting threads, because the connection is closing.
  synchronized void onClosing() {
    notifyAll();
  }

  /// Returns true if no request is in flight.
  synchronized boolean isEmpty() {
    return open == 0;
  }

  /// Waits until another request fits, or the connection is closing.
  synchronized void awaitCapacity() {
    boolean mayWait = true;
    while (mayWait && !hasCapacity()) {
      mayWait = awaitChange();
    }
  }

  /// Returns true if another request fits.
  synchronized boolean hasCapacity() {
    return open < REQUESTS_MAX && bytes <= BYTES_MAX && memory.allowsRequests(bytes);
  }

  /// Waits until at most `count` requests are in flight. Gives up if no request ends for
  /// `stallMax`, or if the connection is closing.
  synchronized void awaitAtMost(int count, Duration stallMax) {
    await(() -> open <= count, stallMax);
  }

  /// Waits like `awaitAtMost` until no read is in flight.
  synchronized void awaitReads(Duration stallMax) {
    await(() -> reads == 0, stallMax);
  }

  private void await(BooleanSupplier condition, Duration stallMax) {
    endedNanos = System.nanoTime();
    boolean mayWait = true;
    while (mayWait
        && !condition.getAsBoolean()
        && System.nanoTime() - endedNanos < stallMax.toNanos()) {
      mayWait = awaitChange();
    }
  }

  /// Waits briefly for a change. Returns false if the connection is closing or the thread is
  /// interrupted.
  @SuppressWarnings("WaitNotInLoop") // The callers loop.
  private boolean awaitChange() {
    try {
      if (lifeCycle.isOpen()) {
        wait(CHECK_INTERVAL_MS);
      }
      return lifeCycle.isOpen();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
