package holdfast.node.pending;

import holdfast.replication.SendWindow;
import java.util.concurrent.TimeUnit;

/// Flow control for writes that are forwarded to a remote primary. Limits the bytes in flight, and
/// computes the resend timeout. Both adapt to measurements. Owned by the replica thread.
final class ForwardFlowControl {
  /// Maximum bytes in flight.
  private static final long BYTES_MAX = 8L << 20;

  /// The longest time that forwarded writes may delay a heartbeat ack that is queued behind them on
  /// the link to the primary.
  ///
  /// The delay is estimated from round-trip times, so it also includes any queueing in the opposite
  /// direction, from the primary to this server. This value must therefore exceed the delay that
  /// the primary allows in that direction. Otherwise the primary's traffic alone would throttle
  /// forwarding.
  private static final long QUEUE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  /// Minimum resend timeout. An open link preserves order and loses nothing, so there is no need to
  /// resend quickly.
  static final long RESEND_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(500);

  /// Maximum resend timeout.
  private static final long RESEND_NANOS_MAX = TimeUnit.SECONDS.toNanos(60);

  // The smoothing factors of TCP's retransmission timer (RFC 6298).
  private static final int MEAN_DIVISOR = 8;
  private static final int DEVIATION_DIVISOR = 4;
  private static final int DEVIATIONS = 4;

  private final SendWindow window = new SendWindow(BYTES_MAX, QUEUE_NANOS);
  private long lastNumber;
  private long mean;
  private long deviation;
  private long resendNanos = RESEND_NANOS_MIN;

  /// The time of the last send or response.
  private long lastActivityNanos;

  /// Returns true if another write may be sent.
  boolean hasCapacity() {
    return window.available() > 0;
  }

  /// Records a send, and returns its sequence number for `onResponse`.
  long onSent(long bytes, long nowNanos) {
    lastActivityNanos = nowNanos;
    window.onSent(++lastNumber, bytes, nowNanos);
    return lastNumber;
  }

  /// Records that the primary has handled the forwarded write with sequence number `number`. The
  /// link preserves order, so the primary has handled all earlier writes too.
  void onResponse(long number, long nowNanos) {
    lastActivityNanos = nowNanos;
    window.onAcknowledged(number, nowNanos);
  }

  /// Clears the send window if nothing was sent or acknowledged for a whole resend timeout. Without
  /// this the window could stay full forever: when a client disconnects, its writes are dropped,
  /// and `onResponse` is never called for them.
  void onTime(long nowNanos) {
    if (!window.isEmpty() && nowNanos - lastActivityNanos >= resendNanos) {
      window.clear();
    }
  }

  /// Records the round-trip time of a write that was sent only once.
  void onRoundTrip(long nanos) {
    if (mean == 0) {
      mean = nanos;
      deviation = nanos / 2;
    } else {
      deviation += (Math.abs(nanos - mean) - deviation) / DEVIATION_DIVISOR;
      mean += (nanos - mean) / MEAN_DIVISOR;
    }
    resendNanos = bounded(mean + DEVIATIONS * deviation);
  }

  /// Doubles the resend timeout after writes were resent. The doubled timeout applies until the
  /// next round-trip time is measured. Resent writes are not measured, because their response could
  /// belong to either attempt.
  void onResent() {
    resendNanos = bounded(2 * resendNanos);
  }

  private static long bounded(long nanos) {
    return Math.clamp(nanos, RESEND_NANOS_MIN, RESEND_NANOS_MAX);
  }

  /// Returns how long to wait for a response before a write is resent.
  long resendNanos() {
    return resendNanos;
  }

  /// Clears the window after the primary or its link has changed, because the writes in flight may
  /// be lost.
  void restart() {
    window.clear();
  }
}
