package holdfast.transport;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/// Detects a stalled link to a server older than version 1.2, which keeps sending liveness signals
/// even if it receives nothing. Such a server is sent probes (`PeerCodec.probe`), and the link is
/// stalled if no response arrives on the link that the server dialed. Thread-safe.
///
/// A probe may wait behind a large frame, whose progress this end cannot see. So the timeout grows
/// by the time that the largest recent frame takes on a very slow link.
final class ProbeTimer {
  /// The bandwidth of the slowest link that is never mistaken for a stalled one: 64 kbit/s.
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
