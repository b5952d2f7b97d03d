package holdfast.replication;

import java.util.ArrayDeque;

/// Limits the bytes in flight to one receiver, based on the measured bandwidth of the link. The
/// window size is the bandwidth multiplied by the sum of the minimum round-trip time and
/// `queueTime`. This keeps the link busy, but delays the next message, such as a heartbeat, by at
/// most `queueTime`.
///
/// The estimates follow BBR (Cardwell et al., 2016). Each acknowledged message gives a rate sample:
/// the bytes acknowledged during its round trip, divided by that round-trip time. The bandwidth is
/// the highest recent sample. The window is adjusted once per round. A round ends with the first
/// acknowledgement of a message that was sent in that round.
///
/// Times may have any unit, as long as all calls use the same one. Not thread-safe.
public final class SendWindow {
  /// The initial window size. It does not slow down a new connection, because TCP's own initial
  /// window is smaller.
  private static final long INITIAL_BYTES = 32 << 10;

  /// The minimum window size. A larger window is filled by several messages, called parts.
  /// `available` allows each part at least this many bytes, as long as the window has that much
  /// free space.
  private static final long PART_BYTES = 16 << 10;

  /// The number of messages (parts) that a full window is split into, so that the link stays busy
  /// while the sender waits for the acknowledgement of one part.
  private static final int PARTS = 4;

  /// The maximum factor by which the window grows in one round.
  private static final int GROWTH_MAX = 2;

  /// How long a rate sample stays valid, as a multiple of `queueTime`. With the default
  /// `queueTime`, the result is 1 s.
  private static final int RATE_QUEUE_TIMES = 10;

  /// How long the minimum round-trip time stays valid, as a multiple of `queueTime`. With the
  /// default `queueTime`, the result is 10 s.
  private static final int ROUND_TRIP_QUEUE_TIMES = 100;

  /// Replaces `ROUND_TRIP_QUEUE_TIMES` while the estimated window is small, so that the minimum
  /// round-trip time expires sooner (after 1 s by default). An outdated round-trip time may be the
  /// reason for the small estimate, for example after a disk has slowed down or a route has
  /// changed.
  private static final int SMALL_WINDOW_QUEUE_TIMES = 10;

  private static final long NONE = Long.MAX_VALUE;

  /// A message in flight.
  ///
  /// @param arrivedBefore the total number of bytes that had been acknowledged when this message
  ///   was sent
  private record Sent(long number, long bytes, long time, long arrivedBefore) {}

  private final long bytesMax;
  private final long queueTime;
  private final ArrayDeque<Sent> inFlight = new ArrayDeque<>();
  private long bytesInFlight;
  private long bytesArrived;
  private long window;

  /// The size towards which the window grows. Each acknowledgement enlarges the window by at most
  /// the acknowledged bytes, which avoids bursts.
  private long target;

  /// The minimum round-trip time, and when it was measured.
  private long minRtt = NONE;

  private long minRttTime;

  /// Whether sending is paused until the queue is empty, to measure the minimum round-trip time
  /// again.
  private boolean draining;

  /// The highest rate sample since `rateTime`, in bytes per time unit. `previousRate` is the
  /// highest sample of the period before `rateTime`.
  private double rate;

  private double previousRate;
  private long rateTime;

  /// Whether throughput in the last round was limited by the link's bandwidth, as opposed to the
  /// sender having too little to send.
  private boolean isSaturated;

  // The following fields describe the current round. It ends when a message numbered above
  // `roundNumber` is acknowledged.
  private long lastNumber;
  private long roundNumber;
  private long roundBytes;
  private long roundMinRtt = NONE;
  private long roundMaxRtt;

  /// @param bytesMax the maximum window size
  /// @param queueTime how long a message may be queued behind the bytes in flight
  public SendWindow(long bytesMax, long queueTime) {
    this.bytesMax = bytesMax;
    this.queueTime = queueTime;
    this.window = Math.min(INITIAL_BYTES, bytesMax);
    this.target = window;
  }

  /// Returns the number of bytes that may be sent now, or 0 if the sender must wait for an
  /// acknowledgement. If the result is positive, the sender may exceed it with one message that
  /// cannot be split.
  public long available() {
    long free = window - bytesInFlight;
    // Avoid tiny frames.
    boolean isLargeEnough = inFlight.isEmpty() || free >= Math.min(PART_BYTES, window / PARTS) / 2;
    return draining || !isLargeEnough
        ? 0
        : Math.clamp(free, 0, Math.max(window / PARTS, PART_BYTES));
  }

  public boolean isEmpty() {
    return inFlight.isEmpty();
  }

  public long bytesInFlight() {
    return bytesInFlight;
  }

  /// Returns the bandwidth in bytes per time unit if the link is saturated, and 0 otherwise.
  public double saturatedBandwidth() {
    return isSaturated && !inFlight.isEmpty() ? Math.max(rate, previousRate) : 0;
  }

  /// Records that `bytes` were sent.
  ///
  /// @param number identifies the message, and must increase with each call
  public void onSent(long number, long bytes, long now) {
    inFlight.addLast(new Sent(number, bytes, now, bytesArrived));
    lastNumber = number;
    bytesInFlight += bytes;
    roundBytes = Math.max(roundBytes, bytesInFlight);
  }

  /// Records that all messages up to `number` have arrived.
  public void onAcknowledged(long number, long now) {
    boolean roundEnds = false;
    boolean isUsed = roundBytes > window / 2;
    while (!inFlight.isEmpty() && inFlight.getFirst().number() <= number) {
      Sent arrived = inFlight.removeFirst();
      bytesInFlight -= arrived.bytes();
      bytesArrived += arrived.bytes();
      window = Math.min(target, window + arrived.bytes());
      long rtt = Math.max(1, now - arrived.time());
      roundMinRtt = Math.min(roundMinRtt, rtt);
      roundMaxRtt = Math.max(roundMaxRtt, rtt);
      double measured = (double) (bytesArrived - arrived.arrivedBefore()) / rtt;
      if (isUsed || measured > rate) {
        onRate(measured, now);
      }
      roundEnds |= arrived.number() > roundNumber;
    }
    if (roundMinRtt <= minRtt) {
      minRtt = roundMinRtt;
      minRttTime = now;
    }
    if (roundEnds) {
      endRound(isUsed, now);
    }
    if (draining && inFlight.isEmpty()) {
      draining = false;
      minRtt = NONE;
    }
  }

  /// Records a rate sample. The highest recent sample is used as the bandwidth, because a slow disk
  /// or a busy CPU makes some samples too low. Samples are also too low while there is little to
  /// send. In that case, the caller passes in a sample only if it raises the estimate.
  private void onRate(double measured, long now) {
    if (now - rateTime > RATE_QUEUE_TIMES * queueTime) {
      previousRate = rate;
      rate = 0;
      rateTime = now;
    }
    rate = Math.max(rate, measured);
  }

  private void endRound(boolean isUsed, long now) {
    long wanted = (long) (Math.max(rate, previousRate) * (minRtt + queueTime));
    boolean isSmall = wanted < INITIAL_BYTES;
    isSaturated = isUsed && window < bytesMax;
    if (isUsed) {
      // If no message was noticeably delayed, the link still has spare capacity, so keep growing.
      boolean hasQueue = roundMaxRtt > minRtt + queueTime / 2;
      long more = window * GROWTH_MAX;
      target =
          Math.clamp(
              hasQueue ? Math.min(wanted, more) : more, Math.min(PART_BYTES, bytesMax), bytesMax);
      window = Math.min(window, target);
    }
    long valid = isSmall ? SMALL_WINDOW_QUEUE_TIMES : ROUND_TRIP_QUEUE_TIMES;
    if (now - minRttTime > valid * queueTime) {
      measureAgain(isUsed && window < bytesMax, now);
    }
    roundNumber = lastNumber;
    roundBytes = bytesInFlight;
    roundMinRtt = NONE;
    roundMaxRtt = 0;
  }

  /// Measures the minimum round-trip time again, because the route may have changed. On a saturated
  /// link, queueing would distort the measurement, so sending pauses until nothing is in flight. On
  /// an unsaturated link, the last round's minimum is used directly. In that case the window is
  /// also halved, because the bandwidth estimate is stale.
  private void measureAgain(boolean saturated, long now) {
    if (saturated) {
      draining = true;
    } else {
      minRtt = roundMinRtt;
      minRttTime = now;
      target = Math.max(Math.min(window, INITIAL_BYTES), window / 2);
      window = target;
    }
  }

  /// Forgets all messages in flight, which have either arrived or been lost.
  public void clear() {
    inFlight.clear();
    bytesInFlight = 0;
    roundNumber = lastNumber;
    roundBytes = 0;
    roundMinRtt = NONE;
    roundMaxRtt = 0;
    draining = false;
  }

  @Override
  public String toString() {
    return bytesInFlight + " of " + window + " bytes in flight";
  }
}
