package holdfast.session.limits;

import java.util.concurrent.TimeUnit;

/// Rate limiter: a fixed rate per second, with a burst after a pause. Thread-safe.
final class TokenBucket {
  private final long intervalNanos;
  private final long burstNanos;

  /// The time at which everything admitted so far would have happened at an even rate.
  private long paidUntil;

  /// @param burst number admitted at once after a pause
  TokenBucket(int perSecond, long burst, long nowNanos) {
    this(TimeUnit.SECONDS.toNanos(1) / perSecond, burst, nowNanos);
  }

  /// @param intervalNanos time for one event
  TokenBucket(long intervalNanos, long burst, long nowNanos) {
    this.intervalNanos = intervalNanos;
    burstNanos = intervalNanos * burst;
    paidUntil = nowNanos;
  }

  /// Admits one event and returns 0, or returns the milliseconds after which to try again. A
  /// refused attempt is not counted.
  synchronized long take(long nowNanos) {
    long waitMs = waitMs(nowNanos);
    if (waitMs == 0) {
      add(1, nowNanos);
    }
    return waitMs;
  }

  /// Counts events that have happened, even if they were too many.
  synchronized void add(long events, long nowNanos) {
    paidUntil = nowNanos + Math.max(0, paidUntil - nowNanos) + events * intervalNanos;
  }

  /// The milliseconds until an event is admitted; 0: it is now.
  synchronized long waitMs(long nowNanos) {
    return waitMs(nowNanos, burstNanos);
  }

  /// The milliseconds until less than half of the burst is used; 0: it is now.
  synchronized long waitForHalfMs(long nowNanos) {
    return waitMs(nowNanos, burstNanos / 2);
  }

  private long waitMs(long nowNanos, long allowedNanos) {
    long wait = Math.max(0, paidUntil - nowNanos) + intervalNanos - allowedNanos;
    return wait > 0 ? TimeUnit.NANOSECONDS.toMillis(wait) + 1 : 0;
  }
}
