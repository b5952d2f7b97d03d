package holdfast.node.pending;

import holdfast.replication.SendWindow;
import java.util.concurrent.TimeUnit;

/// Paces the writes that are forwarded to another primary: how many bytes of them may be under way,
/// and after which time without an answer one is sent again. Both follow what is measured. Owned by
/// the replica thread.
final class ForwardFlow {
  /// Bytes under way on the fastest line.
  private static final long BYTES_MAX = 8L << 20;

  /// How long answers to heartbeats may wait behind forwarded writes. More than the queue of the
  /// way back, which the answers to these writes pass, too: else that one would count as theirs.
  private static final long QUEUE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  /// The shortest time after which a write is sent again. The link keeps the order and loses
  /// nothing while it lasts, so there is no hurry.
  static final long RESEND_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(500);

  /// The longest one.
  private static final long RESEND_NANOS_MAX = TimeUnit.SECONDS.toNanos(60);

  // As TCP does for its retransmissions (RFC 6298).
  private static final int MEAN_SHARE = 8;
  private static final int DEVIATION_SHARE = 4;
  private static final int DEVIATIONS = 4;

  private final SendWindow window = new SendWindow(BYTES_MAX, QUEUE_NANOS);
  private long lastNumber;
  private long mean;
  private long deviation;
  private long resendNanos = RESEND_NANOS_MIN;

  /// When something was sent or answered last.
  private long movedNanos;

  /// Whether another write may be sent.
  boolean hasRoom() {
    return window.available() > 0;
  }

  /// Returns the number of the sending, for `onAnswered`.
  long onSent(long bytes, long nowNanos) {
    movedNanos = nowNanos;
    window.onSent(++lastNumber, bytes, nowNanos);
    return lastNumber;
  }

  /// The primary has handled a sending, and so all before it: the link keeps the order.
  void onAnswered(long number, long nowNanos) {
    movedNanos = nowNanos;
    window.onAcknowledged(number, nowNanos);
  }

  /// Gives up what is under way if nothing has moved for long. There may be nobody left to hear the
  /// answers: those who wrote have gone.
  void onTime(long nowNanos) {
    if (!window.isEmpty() && nowNanos - movedNanos >= resendNanos) {
      window.clear();
    }
  }

  /// A write that was sent once was applied after `nanos`.
  void onRoundTrip(long nanos) {
    if (mean == 0) {
      mean = nanos;
      deviation = nanos / 2;
    } else {
      deviation += (Math.abs(nanos - mean) - deviation) / DEVIATION_SHARE;
      mean += (nanos - mean) / MEAN_SHARE;
    }
    resendNanos = bounded(mean + DEVIATIONS * deviation);
  }

  /// Writes were sent again for want of an answer. Their answers do not tell which sending they are
  /// for, so the next time is twice as long until there is a measurement.
  void onResent() {
    resendNanos = bounded(2 * resendNanos);
  }

  private static long bounded(long nanos) {
    return Math.clamp(nanos, RESEND_NANOS_MIN, RESEND_NANOS_MAX);
  }

  /// A write without an answer for so long is sent again.
  long resendNanos() {
    return resendNanos;
  }

  /// There is another primary, or another link to it: what was under way may be lost.
  void restart() {
    window.clear();
  }
}
