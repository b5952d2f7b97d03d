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

  /// Guarded by `this`.
  private final SequencedSet<Thread> waiting = new LinkedHashSet<>();

  /// Returns whether the first thread must `pause` before it may try to pass. Each thread pauses at
  /// most once, so that it makes progress even if others keep this condition true.
  boolean isPauseDue() {
    return false;
  }

  /// Pauses the first thread. Returns false if its connection reaches `limit` first. Called without
  /// the lock.
  boolean pause(LifeCycle connection, LifeCycle.State limit) {
    return true;
  }

  /// Returns 0 if the first thread may pass, and otherwise the time after which to try again.
  /// Called with the lock.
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
      if (waiting.isEmpty() && !isPauseDue() && retryNanos() == 0) {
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
      if (isPauseDue() && !pause(connection, limit)) {
        return false;
      }
      for (long nanos = lockedRetryNanos(); nanos > 0; nanos = lockedRetryNanos()) {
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

  private synchronized long lockedRetryNanos() {
    return retryNanos();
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
