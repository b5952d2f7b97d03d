package holdfast.transport;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/// Detects a stalled link to a peer that runs a release older than 1.2. Thread-safe.
///
/// Those releases keep sending liveness signals even if they receive nothing, so the signals do not
/// prove that frames arrive. This server therefore sends probes (`PeerCodec.probe`). The link
/// counts as stalled if no response arrives on the opposite link, which the peer dialed.
///
/// A probe may be queued behind a large frame, and this server cannot see how much of that frame
/// has arrived. The timeout is therefore extended by the time that the largest recent frame would
/// take on a very slow link.
final class ProbeTimer {
  /// The lowest bandwidth that the timeout allows for: 64 kbit/s. A link that is at least this fast
  /// is never mistaken for a stalled one.
  private static final long BYTES_PER_SECOND_MIN = 8_000;

  private final long timeoutNanos;
  private long respondedNanos;

  /// The worst-case transfer time of the largest frame that may still be in flight.
  private long largestNanos;

  private long largestSentNanos;

  ProbeTimer(Duration timeout, long nowNanos) {
    this.timeoutNanos = timeout.toNanos();
    this.respondedNanos = nowNanos;
  }

  synchronized void onSent(int bytes, long nowNanos) {
    long nanos = TimeUnit.SECONDS.toNanos(bytes) / BYTES_PER_SECOND_MIN;
    if (nanos >= largestNanos) {
      largestNanos = nanos;
      largestSentNanos = nowNanos;
    }
  }

  /// Records that the peer last responded at `nanos`.
  synchronized void onResponse(long nanos) {
    if (nanos - respondedNanos > 0) {
      respondedNanos = nanos;
    }
    if (respondedNanos - largestSentNanos > largestNanos) {
      largestNanos = 0;
    }
  }

  synchronized boolean isExpired(long nowNanos) {
    return nowNanos - respondedNanos >= timeoutNanos + largestNanos;
  }
}
