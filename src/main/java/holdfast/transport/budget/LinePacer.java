package holdfast.transport.budget;

import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/// Keeps connections that send continuously from starving the others. Thread-safe.
///
/// Virtual threads are not preempted. A connection's thread therefore handles a fixed number of
/// lines, called a turn, and then sleeps briefly. Yielding would not be enough, because threads
/// that yield can still monopolize a carrier thread.
///
/// An unauthenticated client gets its first turn at once. Its later turns are subject to a rate
/// limit that all unauthenticated clients share.
public final class LinePacer {
  /// The number of lines per turn of a signed-in connection.
  static final int TURN_LINES = 256;

  static final int UNAUTHENTICATED_TURN_LINES = 16;

  /// The number of bytes that count as one extra line, so that long lines use up a turn faster.
  private static final int LINE_BYTES = 1 << 10;

  /// The cost of one line under the rate limit that all unauthenticated clients share. This value
  /// allows 20,000 lines per second in total.
  private static final long UNAUTHENTICATED_LINE_NANOS = 50_000;

  /// Maximum time that a thread spends handling lines before it lets others run, even in the middle
  /// of a turn.
  static final long WORK_NANOS_MAX = 5_000_000;

  /// The state of the shared rate limit: the `System.nanoTime` at which the next turn of an
  /// unauthenticated client may start. Each completed turn moves this time forward by the cost of
  /// its lines.
  private final AtomicLong reservedNanos = new AtomicLong(System.nanoTime());

  /// Creates the pacing state for a new connection.
  public Pace newPace() {
    return new Pace();
  }

  /// The pacing state of one connection. Owned by the connection's thread.
  public final class Pace {
    private int lines;

    /// The time spent on lines since the last sleep.
    private long workNanos;

    private Pace() {}

    /// Counts a line, and sleeps if the connection has now used up its turn.
    ///
    /// @param isAuthenticated whether the client is authenticated
    public void onLine(int bytes, boolean isAuthenticated) {
      long sleepNanos = sleepAfter(bytes, isAuthenticated, System.nanoTime());
      if (sleepNanos > 0) {
        LockSupport.parkNanos(sleepNanos);
      }
    }

    /// Counts the time spent handling a line, and lets other threads run once the total reaches
    /// `WORK_NANOS_MAX`.
    public void onWork(long nanos) {
      if (isDueAfter(nanos)) {
        LockSupport.parkNanos(1);
      }
    }

    boolean isDueAfter(long nanos) {
      workNanos += nanos;
      if (workNanos < WORK_NANOS_MAX) {
        return false;
      }
      workNanos = 0;
      return true;
    }

    long sleepAfter(int bytes, boolean isAuthenticated, long nowNanos) {
      lines += 1 + bytes / LINE_BYTES;
      if (lines < (isAuthenticated ? TURN_LINES : UNAUTHENTICATED_TURN_LINES)) {
        return 0;
      }
      long turnNanos = lines * UNAUTHENTICATED_LINE_NANOS;
      lines = 0;
      workNanos = 0;
      if (isAuthenticated) {
        return 1;
      }
      return reservedNanos.updateAndGet(end -> (end - nowNanos > 0 ? end : nowNanos) + turnNanos)
          - nowNanos;
    }
  }
}
