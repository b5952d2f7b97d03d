package holdfast.quota;

import java.util.concurrent.TimeUnit;

/// Lets other virtual threads run before the calling one continues. All quotas of a server share
/// one instance. Thread-safe.
///
/// The scheduler has one queue for each thread that wakes virtual threads, such as the timer and
/// the socket poller. A carrier thread stays with one queue until it finds that queue empty. Busy
/// threads that merely yield or sleep keep their queue full, and so can starve all sockets for
/// seconds. Here only one thread sleeps at a time, and it sleeps twice. It does no work in between,
/// so its carrier finds the timer's queue empty, and turns to the other queues.
final class Yielding extends Turnstile {
  private static final long SLEEP_NANOS = TimeUnit.MICROSECONDS.toNanos(20);

  @Override
  boolean isPauseDue() {
    return true;
  }

  @Override
  boolean pause(LifeCycle connection, LifeCycle.State limit) {
    connection.sleep(limit, SLEEP_NANOS);
    return connection.sleep(limit, SLEEP_NANOS);
  }
}
