package holdfast.gateway.http;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/// Counts the connections that have left the budget while Jetty still holds their memory. Strangers
/// are not read while there are many, or a flood would fill the heap faster than it is freed.
/// Thread-safe.
final class ClosingConnections {
  private static final int CONNECTIONS_MAX = 32;

  /// A reader goes on after this time in any case.
  private static final Duration WAIT_MAX = Duration.ofSeconds(1);

  private int count;

  synchronized void add() {
    count++;
  }

  synchronized void remove() {
    if (--count == CONNECTIONS_MAX) {
      notifyAll();
    }
  }

  /// Waits until only a few are left.
  synchronized void awaitFew() {
    long deadline = System.nanoTime() + WAIT_MAX.toNanos();
    try {
      while (count > CONNECTIONS_MAX && deadline - System.nanoTime() > 0) {
        TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
