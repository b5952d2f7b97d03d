package holdfast.quota;

import java.util.LinkedHashSet;
import java.util.SequencedSet;
import java.util.concurrent.locks.LockSupport;

/// Admits threads one at a time, in the order of their arrival. Only the first thread checks the
/// condition, so thousands of waiting connections use no CPU time, and never become runnable all at
/// once. Thread-safe.
abstract class Turnstile {
  /// The result of `retryNanos` if only `wakeFirst` can end the wait.
  static final long UNTIL_WOKEN = Long.MAX_VALUE;

  /// Guarded by `this`, like all calls of the methods that subclasses implement.
  private final SequencedSet<Thread> waiting = new LinkedHashSet<>();

  /// Returns how long the first thread must pause before it may try to pass. Each thread pauses at
  /// most once, so that it makes progress even if others keep the result above 0.
  long pauseNanos() {
    return 0;
  }

  /// Called when the first thread begins to pause.
  void onPause() {}

  /// Returns 0 if the first thread may pass, and otherwise the time after which to try again.
  long retryNanos() {
    return 0;
  }

  /// Waits until the calling thread has passed. Returns false if its connection reaches `limit`
  /// first.
  final boolean pass(LifeCycle connection, LifeCycle.State limit) {
    return pass(connection, limit, () -> {});
  }

  /// Waits like the other `pass`, and runs `onPass` before the next thread is checked.
  final boolean pass(LifeCycle connection, LifeCycle.State limit, Runnable onPass) {
    Thread self = Thread.currentThread();
    synchronized (this) {
      if (waiting.isEmpty() && pauseNanos() == 0 && retryNanos() == 0) {
        onPass.run();
        return true;
      }
      waiting.add(self);
    }
    try {
      while (!isFirst(self)) {
        if (!connection.park(limit, UNTIL_WOKEN)) {
          return false;
        }
      }
      long endNanos = System.nanoTime() + beginPause();
      for (long nanos = waitNanos(endNanos); nanos > 0; nanos = waitNanos(endNanos)) {
        if (!connection.park(limit, nanos)) {
          return false;
        }
      }
      onPass.run();
      return true;
    } finally {
      leave(self);
    }
  }

  private synchronized boolean isFirst(Thread thread) {
    return waiting.getFirst().equals(thread);
  }

  private synchronized long beginPause() {
    long nanos = pauseNanos();
    if (nanos > 0) {
      onPause();
    }
    return nanos;
  }

  private synchronized long waitNanos(long pauseEndNanos) {
    long leftNanos = pauseEndNanos - System.nanoTime();
    return leftNanos > 0 ? leftNanos : retryNanos();
  }

  private synchronized void leave(Thread thread) {
    boolean wasFirst = isFirst(thread);
    waiting.remove(thread);
    if (wasFirst) {
      wakeFirst();
    }
  }

  /// Makes the first thread call `retryNanos` again.
  final synchronized void wakeFirst() {
    if (!waiting.isEmpty()) {
      LockSupport.unpark(waiting.getFirst());
    }
  }

  final synchronized boolean hasWaiters() {
    return !waiting.isEmpty();
  }
}
