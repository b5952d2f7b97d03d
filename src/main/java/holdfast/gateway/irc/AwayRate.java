package holdfast.gateway.irc;

import java.util.concurrent.TimeUnit;

/// Limits how often others are notified that one account is away or back. Changes that come too
/// fast are merged into one later notification, so the last state always arrives. Thread-safe.
final class AwayRate {
  /// The shortest time between two notifications.
  private static final long NOTIFY_EVERY_NANOS = TimeUnit.SECONDS.toNanos(1);

  /// The shortest time between two notifications with a reason, which is unsolicited text.
  private static final long REASON_EVERY_NANOS = TimeUnit.MINUTES.toNanos(1);

  private long notifiedNanos = System.nanoTime() - NOTIFY_EVERY_NANOS;
  private long reasonNanos = System.nanoTime() - REASON_EVERY_NANOS;
  private boolean isScheduled;

  /// Runs `notification` now or later, unless one is scheduled. It must send the state as of then.
  synchronized void onChange(Runnable notification) {
    if (isScheduled) {
      return;
    }
    long waitNanos = notifiedNanos + NOTIFY_EVERY_NANOS - System.nanoTime();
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

  /// Admits a reason. Returns false if the notification may only say that the account is away.
  synchronized boolean takeReason() {
    long now = System.nanoTime();
    if (now - reasonNanos < REASON_EVERY_NANOS) {
      return false;
    }
    reasonNanos = now;
    return true;
  }
}
