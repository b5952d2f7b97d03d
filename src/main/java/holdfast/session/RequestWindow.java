package holdfast.session;

import holdfast.api.service.ClientChannel;
import holdfast.transport.budget.ConnectionBudget;
import java.time.Duration;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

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

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition fewer = lock.newCondition();
  private final ClientChannel.Memory memory;
  private final int requestsMax;

  // Guarded by `lock`.
  private int open;
  private long bytes;

  /// Reading has stopped.
  private boolean isFull;

  /// @param oneByOne reading stops at each request until it is answered
  RequestWindow(ClientChannel.Memory memory, boolean oneByOne) {
    this.memory = memory;
    this.requestsMax = oneByOne ? 1 : REQUESTS_MAX;
  }

  /// Adds a request that came in a line of this length.
  void beginRequest(int lineBytes) {
    begin(1, REQUEST_BYTES + (long) BYTES_PER_BYTE * lineBytes);
  }

  /// Adds what a read takes beside other requests.
  void beginRead() {
    begin(READ_EXTRA, READ_BYTES);
  }

  /// Marks a read as ended. Returns true if the caller should resume reading.
  boolean endRead() {
    return end(READ_EXTRA);
  }

  private void begin(int count, long more) {
    lock.lock();
    try {
      open += count;
      bytes += more;
    } finally {
      lock.unlock();
    }
    memory.add(more);
  }

  /// Whether the connection may read more requests. After false, `end` says when it may again.
  boolean allowMore() {
    lock.lock();
    try {
      isFull = !hasRoom();
      return !isFull;
    } finally {
      lock.unlock();
    }
  }

  private boolean hasRoom() {
    long max = memory.isTrusted() ? BYTES_MAX : ConnectionBudget.SHARE_BYTES;
    return open < requestsMax && bytes <= max && memory.allows(bytes);
  }

  /// Marks `count` as answered. Returns true if the caller should resume reading.
  boolean end(int count) {
    long less;
    boolean hasRoomAgain;
    lock.lock();
    try {
      // Which request it was is not known: each counts as the average.
      less = count >= open ? bytes : bytes / open * count;
      open -= count;
      bytes -= less;
      hasRoomAgain = isFull && hasRoom();
      if (hasRoomAgain) {
        isFull = false;
      }
      fewer.signalAll();
    } finally {
      lock.unlock();
    }
    memory.add(-less);
    return hasRoomAgain;
  }

  /// The requests will not be answered, and their memory is free.
  void discard() {
    long less;
    lock.lock();
    try {
      less = bytes;
      bytes = 0;
    } finally {
      lock.unlock();
    }
    memory.add(-less);
  }

  /// Waits until at most `count` is open. Returns false after `limit`, or if interrupted.
  boolean awaitAtMost(int count, Duration limit) {
    long nanos = limit.toNanos();
    lock.lock();
    try {
      while (open > count && nanos > 0) {
        nanos = fewer.awaitNanos(nanos);
      }
      return open <= count;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    } finally {
      lock.unlock();
    }
  }
}
