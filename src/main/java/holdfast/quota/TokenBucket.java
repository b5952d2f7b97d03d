package holdfast.quota;

import java.util.concurrent.TimeUnit;

/// A rate limiter with a fixed rate, which allows a burst after an idle period. Thread-safe.
public final class TokenBucket {
  private final long intervalNanos;
  private final long burstNanos;

  /// The time at which the bucket will be full again, if no further events occur. Each counted
  /// event moves this time forward by `intervalNanos`.
  private long paidUntil;

  /// @param intervalNanos the time between two events at the fixed rate
  /// @param burst the number of events admitted at once after an idle period
  public TokenBucket(long intervalNanos, long burst, long nowNanos) {
    this.intervalNanos = intervalNanos;
    burstNanos = intervalNanos * burst;
    paidUntil = nowNanos;
  }

  /// Returns the interval between events at a rate of `events` per second.
  public static long perSecond(long events) {
    return TimeUnit.SECONDS.toNanos(1) / events;
  }

  /// Admits one event and returns 0, or returns the milliseconds after which to try again. A
  /// rejected attempt is not counted.
  public long take(long nowNanos) {
    return take(1, nowNanos);
  }

  /// Admits all of the events or none, like [#take(long)]. They must fit into the burst.
  public synchronized long take(int events, long nowNanos) {
    long waitMs = waitMs(nowNanos, burstNanos - (events - 1) * intervalNanos);
    if (waitMs == 0) {
      add(events, nowNanos);
    }
    return waitMs;
  }

  /// Counts events that have already happened, even if they exceed the limit.
  public synchronized void add(long events, long nowNanos) {
    paidUntil = nowNanos + Math.max(0, paidUntil - nowNanos) + events * intervalNanos;
  }

  /// Counts events like `add`, but forgives those that would delay the next one by more than
  /// `waitNanosMax`.
  synchronized void add(long events, long nowNanos, long waitNanosMax) {
    add(events, nowNanos);
    paidUntil = nowNanos + Math.min(paidUntil - nowNanos, burstNanos + waitNanosMax);
  }

  /// Returns the time until the bucket is full again.
  synchronized long unpaidNanos(long nowNanos) {
    return Math.max(0, paidUntil - nowNanos);
  }

  /// Returns how much of the burst capacity is in use, from 0 to 1.
  synchronized double usage(long nowNanos) {
    return Math.clamp((double) unpaidNanos(nowNanos) / burstNanos, 0, 1);
  }

  /// Returns the milliseconds until an event would be admitted, or 0 if it would be admitted now.
  public synchronized long waitMs(long nowNanos) {
    return waitMs(nowNanos, burstNanos);
  }

  /// Returns the milliseconds until less than half of the burst capacity is in use, or 0 if less
  /// than half is in use now.
  public synchronized long waitForHalfMs(long nowNanos) {
    return waitMs(nowNanos, burstNanos / 2);
  }

  private long waitMs(long nowNanos, long allowedNanos) {
    long wait = Math.max(0, paidUntil - nowNanos) + intervalNanos - allowedNanos;
    return wait > 0 ? TimeUnit.NANOSECONDS.toMillis(wait) + 1 : 0;
  }
}
