package holdfast.session;

import holdfast.api.service.ClientChannel;
import holdfast.transport.budget.ConnectionBudget;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/// Limits the unanswered requests of one connection, by number and by memory. Thread-safe.
final class RequestWindow {
  /// Weight of open requests at which reading stops. Most requests weigh 1.
  static final int REQUESTS_MAX = 1_024;

  /// Additional weight of a read, which has a thread.
  private static final int READ_EXTRA = 31;

  /// Memory of a read that waits: its virtual thread with the stack.
  private static final int READ_BYTES = 3 << 10;

  /// Memory of open requests at which reading stops.
  static final int BYTES_MAX = 4 << 20;

  /// A request takes up to this many bytes for each byte of its line, and some for itself.
  private static final int BYTES_PER_BYTE = 2;

  private static final int REQUEST_BYTES = 512;

  /// Interval at which a waiting thread checks whether the connection is closing. The requests of a
  /// closed connection may never be answered.
  private static final long CHECK_MS = 200;

  private final BooleanSupplier isClosed;
  private final ClientChannel.Memory memory;

  // Guarded by `this`.
  private int open;
  private long bytes;

  RequestWindow(ClientChannel.Memory memory, BooleanSupplier isClosed) {
    this.memory = memory;
    this.isClosed = isClosed;
  }

  /// Adds a request that came in a line of this length.
  void beginRequest(int lineBytes) {
    begin(1, REQUEST_BYTES + (long) BYTES_PER_BYTE * lineBytes);
  }

  /// Adds what a read takes beside other requests.
  void beginRead() {
    begin(READ_EXTRA, READ_BYTES);
  }

  /// Marks a read as ended.
  void endRead() {
    end(READ_EXTRA);
  }

  private void begin(int count, long more) {
    synchronized (this) {
      open += count;
      bytes += more;
    }
    memory.add(more);
  }

  /// Marks `count` as answered.
  void end(int count) {
    long less;
    synchronized (this) {
      // Which request it was is not known: each counts as the average.
      less = count >= open ? bytes : bytes / open * count;
      open -= count;
      bytes -= less;
      notifyAll();
    }
    memory.add(-less);
  }

  /// The requests will not be answered, and their memory is free.
  void discard() {
    long less;
    synchronized (this) {
      less = bytes;
      bytes = 0;
    }
    memory.add(-less);
  }

  /// Whether no request is open.
  synchronized boolean isEmpty() {
    return open == 0;
  }

  /// Waits until another request fits, or the connection is closing.
  synchronized void awaitRoom() {
    boolean mayWait = true;
    while (mayWait && !hasRoom()) {
      mayWait = awaitChange();
    }
  }

  /// Whether another request fits.
  synchronized boolean hasRoom() {
    long max = memory.isAuthenticated() ? BYTES_MAX : ConnectionBudget.SHARE_BYTES;
    return open < REQUESTS_MAX && bytes <= max && memory.allows(bytes);
  }

  /// Waits until at most `count` is open. Returns false after `limit`, or if the connection is
  /// closing.
  synchronized boolean awaitAtMost(int count, Duration limit) {
    long deadlineNanos = System.nanoTime() + limit.toNanos();
    boolean mayWait = true;
    while (mayWait && open > count && deadlineNanos - System.nanoTime() > 0) {
      mayWait = awaitChange();
    }
    return open <= count;
  }

  /// Returns false if waiting longer is of no use.
  @SuppressWarnings("WaitNotInLoop") // The callers loop.
  private boolean awaitChange() {
    try {
      wait(CHECK_MS);
      return !isClosed.getAsBoolean();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
