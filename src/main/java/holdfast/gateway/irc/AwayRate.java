package holdfast.gateway.irc;

import holdfast.quota.TokenBucket;
import java.util.concurrent.TimeUnit;

/// Limits how often other users are notified that one account is away or back. Rapid changes are
/// coalesced into one later notification, so the final state is always delivered. Thread-safe.
final class AwayRate {
  /// Minimum interval between notifications.
  private static final long NOTIFY_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

  /// Minimum interval between notifications that include the away message. It is long because the
  /// message is free text, which could be used for spam.
  private static final long REASON_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

  private long notifiedNanos = System.nanoTime() - NOTIFY_INTERVAL_NANOS;
  private final TokenBucket reasons = new TokenBucket(REASON_INTERVAL_NANOS, 1, System.nanoTime());
  private boolean isScheduled;

  /// Runs `notification` now, or as soon as the interval has passed. Does nothing if a notification
  /// is already scheduled, so `notification` must send the away state that is current when it runs.
  synchronized void onChange(Runnable notification) {
    if (isScheduled) {
      return;
    }
    long waitNanos = notifiedNanos + NOTIFY_INTERVAL_NANOS - System.nanoTime();
    if (waitNanos <= 0) {
      run(notification);
    } else {
      isScheduled = true;
      IrcClient.later(TimeUnit.NANOSECONDS.toMillis(waitNanos) + 1, () -> run(notification));
    }
  }

  private synchronized void run(Runnable notification) {
    isScheduled = false;
    notifiedNanos = System.nanoTime();
    notification.run();
  }

  /// Returns whether a notification may include the away message now. After returning true, this
  /// method returns false for the next `REASON_INTERVAL_NANOS`.
  boolean takeReason() {
    return reasons.take(System.nanoTime()) == 0;
  }
}
