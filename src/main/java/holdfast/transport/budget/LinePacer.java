package holdfast.transport.budget;

import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/// Keeps connections that send without a pause from delaying the others. Virtual threads have no
/// time slices, so a connection's thread sleeps after each turn of some lines. It sleeps instead of
/// yielding, because threads that yield can keep a carrier among themselves. Strangers get their
/// first turn at once, and share one rate for further ones. Thread-safe.
public final class LinePacer {
  /// Lines in a turn of a connection that has signed in, and of a stranger's.
  static final int TURN_LINES = 256;

  static final int STRANGER_TURN_LINES = 16;

  /// A line counts as a further one for each of these bytes.
  private static final int LINE_BYTES = 1 << 10;

  /// Time that one line of a stranger takes of the shared rate: 20,000 lines per second.
  private static final long STRANGER_LINE_NANOS = 50_000;

  /// Time that handling lines may take before the thread lets others run, however few they are.
  static final long WORK_NANOS_MAX = 5_000_000;

  /// The end of the last turn that strangers have reserved.
  private final AtomicLong reservedNanos = new AtomicLong(System.nanoTime());

  /// Creates the pace of a new connection.
  public Pace newPace() {
    return new Pace();
  }

  /// The pace of one connection. Owned by its thread.
  public final class Pace {
    private int lines;

    /// The time spent on lines since the last pause.
    private long workNanos;

    private Pace() {}

    /// Counts a line, and sleeps if it ends a turn.
    ///
    /// @param isTrusted the client has signed in or proved a secret
    public void onLine(int bytes, boolean isTrusted) {
      long pauseNanos = pauseAfter(bytes, isTrusted, System.nanoTime());
      if (pauseNanos > 0) {
        LockSupport.parkNanos(pauseNanos);
      }
    }

    /// Counts the time that a line's handler took, and lets other threads run if it adds up.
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

    long pauseAfter(int bytes, boolean isTrusted, long nowNanos) {
      lines += 1 + bytes / LINE_BYTES;
      if (lines < (isTrusted ? TURN_LINES : STRANGER_TURN_LINES)) {
        return 0;
      }
      long turnNanos = lines * STRANGER_LINE_NANOS;
      lines = 0;
      workNanos = 0;
      if (isTrusted) {
        return 1;
      }
      return reservedNanos.updateAndGet(end -> (end - nowNanos > 0 ? end : nowNanos) + turnNanos)
          - nowNanos;
    }
  }
}
