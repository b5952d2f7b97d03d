package holdfast.session;

import holdfast.api.service.ClientChannel;
import holdfast.transport.budget.ConnectionBudget;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/// Limits the open requests of one connection, by number and by memory. Thread-safe.
final class RequestWindow {
  /// The connection stops reading input when its open requests reach this total weight. Most
  /// requests weigh 1.
  static final int REQUESTS_MAX = 1_024;

  /// The weight that a read adds to the normal request weight of 1. Reads weigh more because each
  /// read has its own thread.
  private static final int READ_EXTRA = 31;

  /// Memory used by a waiting read: its virtual thread and stack.
  private static final int READ_BYTES = 3 << 10;

  /// The connection stops reading when its open requests use this much memory.
  static final int BYTES_MAX = 4 << 20;

  /// A request's memory is estimated as `BYTES_PER_BYTE` times its length, plus `REQUEST_BYTES`.
  private static final int BYTES_PER_BYTE = 2;

  private static final int REQUEST_BYTES = 512;

  /// Interval at which a waiting thread checks whether the connection is closing. The requests of a
  /// closed connection may never get a response.
  private static final long CHECK_INTERVAL_MS = 200;

  private final BooleanSupplier isClosed;
  private final ClientChannel.Memory memory;

  // Guarded by `this`.
  private int open;
  private int reads;
  private long bytes;

  RequestWindow(ClientChannel.Memory memory, BooleanSupplier isClosed) {
    this.memory = memory;
    this.isClosed = isClosed;
  }

  /// Adds a request that was received as a line of `lineBytes` bytes.
  void beginRequest(int lineBytes) {
    begin(1, REQUEST_BYTES + (long) BYTES_PER_BYTE * lineBytes);
  }

  /// Records that a read has started. A read counts as more weight and memory than other requests;
  /// this method adds the difference.
  void beginRead() {
    synchronized (this) {
      reads++;
    }
    begin(READ_EXTRA, READ_BYTES);
  }

  /// Records that a read has finished, and subtracts the weight and memory that `beginRead` added.
  void endRead() {
    synchronized (this) {
      reads--;
    }
    end(READ_EXTRA);
  }

  private void begin(int count, long addedBytes) {
    synchronized (this) {
      open += count;
      bytes += addedBytes;
    }
    memory.add(addedBytes);
  }

  /// Subtracts `count` from the total weight of the open requests, and releases a proportional
  /// share of their memory.
  void end(int count) {
    long releasedBytes;
    synchronized (this) {
      // The size of each request is not tracked, so release the average amount of memory per unit
      // of weight.
      releasedBytes = count >= open ? bytes : bytes / open * count;
      open -= count;
      bytes -= releasedBytes;
      notifyAll();
    }
    memory.add(-releasedBytes);
  }

  /// Releases the memory of all open requests, which will get no response.
  void discard() {
    long releasedBytes;
    synchronized (this) {
      releasedBytes = bytes;
      bytes = 0;
    }
    memory.add(-releasedBytes);
  }

  /// Returns true if no request is open.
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
    long max = memory.isAuthenticated() ? BYTES_MAX : ConnectionBudget.GUARANTEED_BYTES;
    return open < REQUESTS_MAX && bytes <= max && memory.allows(bytes);
  }

  /// Waits until the open requests weigh at most `count`. Returns false if `limit` passes first, or
  /// if the connection is closing.
  synchronized boolean awaitAtMost(int count, Duration limit) {
    await(() -> open <= count, limit);
    return open <= count;
  }

  /// Waits until no read is open, `limit` has passed, or the connection is closing.
  synchronized void awaitReads(Duration limit) {
    await(() -> reads == 0, limit);
  }

  private void await(BooleanSupplier condition, Duration limit) {
    long deadlineNanos = System.nanoTime() + limit.toNanos();
    boolean mayWait = true;
    while (mayWait && !condition.getAsBoolean() && deadlineNanos - System.nanoTime() > 0) {
      mayWait = awaitChange();
    }
  }

  /// Waits briefly for a change. Returns false if the connection is closing or the thread is
  /// interrupted.
  @SuppressWarnings("WaitNotInLoop") // The callers loop.
  private boolean awaitChange() {
    try {
      wait(CHECK_INTERVAL_MS);
      return !isClosed.getAsBoolean();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
