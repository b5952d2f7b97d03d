package holdfast.quota;

import static java.util.concurrent.TimeUnit.MICROSECONDS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import holdfast.util.MonotonicClock;

/// The slots for unapplied writes that accounts can borrow beyond their own; see
/// `Quota.beginWrite`. A write that waits to be applied delays all later ones, so the pool is
/// small. It grows only for writes that wait for something else: distant servers or slow disks.
/// Thread-safe.
public final class WritePool {
  /// The size of the pool if a commit takes no time.
  static final int SLOTS_MIN = 32;

  /// The pool grows so that this rate is possible however long a commit takes.
  private static final int WRITES_PER_SECOND = 1_000;

  /// The pool does not grow once applying commands has taken more than half of the time, by this
  /// many microseconds.
  private static final long BACKLOG_MICROS = 5_000;

  /// Maximum time for which such a backlog is assumed after the last command was applied.
  private static final long BACKLOG_NANOS_MAX = MILLISECONDS.toNanos(100);

  /// The cluster counts as stalled if the pool is in use, and nothing has been applied for this
  /// long. `PendingWrites` holds a write for the same time.
  static final long STALL_NANOS = SECONDS.toNanos(3);

  private final MonotonicClock clock;
  private final TokenBucket applying;

  // Guarded by `this`.
  private int borrowed;
  private long distanceSlots;

  /// When a command was last applied, or the pool last had a free slot.
  private long progressNanos;

  WritePool(MonotonicClock clock) {
    this.clock = clock;
    progressNanos = clock.nanos();
    applying = new TokenBucket(MICROSECONDS.toNanos(2), BACKLOG_MICROS, progressNanos);
  }

  /// Sets the round-trip time from the primary to the other servers, including their fsync. A
  /// forwarded write takes two round trips.
  public synchronized void setRoundTrip(long nanos) {
    distanceSlots = 2 * nanos / TokenBucket.perSecond(WRITES_PER_SECOND);
  }

  /// Records that applying a command took `nanos`.
  synchronized void onApplied(long nanos, long nowNanos) {
    applying.add(Quotas.micros(nanos), nowNanos, BACKLOG_NANOS_MAX);
    progressNanos = nowNanos;
  }

  /// Returns the number of slots that are borrowed.
  public synchronized int borrowed() {
    return borrowed;
  }

  /// Returns whether another write may borrow slots.
  synchronized boolean hasSlot() {
    return borrowed < SLOTS_MIN
        || (borrowed < SLOTS_MIN + distanceSlots && applying.waitMs(clock.nanos()) == 0);
  }

  /// Returns whether waiting for a slot is pointless, because the cluster commits nothing.
  synchronized boolean isStalled() {
    return borrowed >= SLOTS_MIN && clock.nanos() - progressNanos >= STALL_NANOS;
  }

  /// Records that `count` slots were borrowed, or returned if it is negative.
  synchronized void onBorrowed(int count) {
    if (borrowed < SLOTS_MIN) {
      progressNanos = clock.nanos();
    }
    borrowed += count;
  }
}
