package holdfast.replication;

import java.util.ArrayDeque;

/// Bounds the bytes in flight to one receiver by what its line is measured to carry: in a round
/// trip without a queue, and in `queueTime` on top. So the line is always busy, and what is sent
/// next, such as a heartbeat, waits behind them no longer than `queueTime`. As BBR measures it
/// (Cardwell and others, 2016): the rate is the greatest number of bytes that arrived while one
/// message was on its way, by that time; the shortest such time is the round trip without a queue.
///
/// A round ends with the first acknowledgement of something that was sent in it.
///
/// Time has any unit, the same in all calls. Not thread-safe.
public final class SendWindow {
  /// The window until something is measured. TCP begins with less, so that nobody waits for it.
  private static final long FIRST_BYTES = 32 << 10;

  /// The smallest window, and the smallest part of a larger one that is worth a frame of its own.
  private static final long PART_BYTES = 16 << 10;

  /// Parts in which a full window is sent, so that the line is busy while one is acknowledged.
  private static final int PARTS = 4;

  /// A window at most doubles in a round.
  private static final int GROWTH_MAX = 2;

  /// How long a measured rate counts, as a multiple of `queueTime`: at least 1 s.
  private static final int RATE_QUEUE_TIMES = 10;

  /// How long the lowest measured round trip counts, as a multiple of `queueTime`: 10 s.
  private static final int ROUND_TRIP_QUEUE_TIMES = 100;

  /// Replaces `ROUND_TRIP_QUEUE_TIMES` if answers are late although little is in flight: 1 s. A
  /// slow disk or another route may be the cause, and a smaller window would only cost throughput.
  private static final int DOUBTED_QUEUE_TIMES = 10;

  private static final long NONE = Long.MAX_VALUE;

  /// @param arrivedBefore bytes that had arrived when it was sent
  private record Sent(long number, long bytes, long time, long arrivedBefore) {}

  private final long bytesMax;
  private final long queueTime;
  private final ArrayDeque<Sent> inFlight = new ArrayDeque<>();
  private long bytesInFlight;
  private long bytesArrived;
  private long window;

  /// What the window grows to, by as much as arrives, so that it is not filled at one moment.
  private long target;

  /// The round trip without a queue, and when it was measured.
  private long shortest = NONE;

  private long shortestTime;

  /// The line is to run empty, so that the round trip without a queue can be measured again.
  private boolean drains;

  /// The greatest rate since `rateTime`, in bytes by unit of time, and the one of the time before.
  private double rate;

  private double rateBefore;
  private long rateTime;

  /// Whether the line, and not the sender, has bounded the last round.
  private boolean isFull;

  // The present round: it ends when a number after `roundNumber` is acknowledged.
  private long lastNumber;
  private long roundNumber;
  private long roundBytes;
  private long roundShortest = NONE;
  private long roundLongest;

  /// @param bytesMax bound of the window on the fastest line
  /// @param queueTime how long something may wait behind the bytes in flight
  public SendWindow(long bytesMax, long queueTime) {
    this.bytesMax = bytesMax;
    this.queueTime = queueTime;
    this.window = Math.min(FIRST_BYTES, bytesMax);
    this.target = window;
  }

  /// The number of bytes to send next; 0: none before something is acknowledged. A larger message
  /// that cannot be divided may be sent if there is any room.
  public long room() {
    long free = window - bytesInFlight;
    // Not in crumbs.
    boolean isWorthIt = inFlight.isEmpty() || free >= Math.min(PART_BYTES, window / PARTS) / 2;
    return drains || !isWorthIt ? 0 : Math.clamp(free, 0, Math.max(window / PARTS, PART_BYTES));
  }

  public boolean isEmpty() {
    return inFlight.isEmpty();
  }

  public long bytesInFlight() {
    return bytesInFlight;
  }

  /// The bytes that the line carries by unit of time, if it is full; else 0.
  public double fullRate() {
    return isFull && !inFlight.isEmpty() ? Math.max(rate, rateBefore) : 0;
  }

  /// Records that `bytes` were sent.
  ///
  /// @param number names them; increases with each call
  public void onSent(long number, long bytes, long now) {
    inFlight.addLast(new Sent(number, bytes, now, bytesArrived));
    lastNumber = number;
    bytesInFlight += bytes;
    roundBytes = Math.max(roundBytes, bytesInFlight);
  }

  /// Everything up to `number` has arrived.
  public void onAcknowledged(long number, long now) {
    boolean roundEnds = false;
    boolean isUsed = roundBytes > window / 2;
    while (!inFlight.isEmpty() && inFlight.getFirst().number() <= number) {
      Sent arrived = inFlight.removeFirst();
      bytesInFlight -= arrived.bytes();
      bytesArrived += arrived.bytes();
      window = Math.min(target, window + arrived.bytes());
      long took = Math.max(1, now - arrived.time());
      roundShortest = Math.min(roundShortest, took);
      roundLongest = Math.max(roundLongest, took);
      double measured = (double) (bytesArrived - arrived.arrivedBefore()) / took;
      if (isUsed || measured > rate) {
        onRate(measured, now);
      }
      roundEnds |= arrived.number() > roundNumber;
    }
    if (roundShortest <= shortest) {
      shortest = roundShortest;
      shortestTime = now;
    }
    if (roundEnds) {
      endRound(isUsed, now);
    }
    if (drains && inFlight.isEmpty()) {
      drains = false;
      shortest = NONE;
    }
  }

  /// Rates count for a while, since a slow disk or a full processor delays some answers. What is
  /// measured while there is little to send says nothing, unless it is more.
  private void onRate(double measured, long now) {
    if (now - rateTime > RATE_QUEUE_TIMES * queueTime) {
      rateBefore = rate;
      rate = 0;
      rateTime = now;
    }
    rate = Math.max(rate, measured);
  }

  private void endRound(boolean isUsed, long now) {
    long wanted = (long) (Math.max(rate, rateBefore) * (shortest + queueTime));
    boolean isSmall = wanted < FIRST_BYTES;
    isFull = isUsed && window < bytesMax;
    if (isUsed) {
      // Without a queue the line carries more than was sent, nobody knows how much.
      boolean hasQueue = roundLongest > shortest + queueTime / 2;
      long more = window * GROWTH_MAX;
      target =
          Math.clamp(
              hasQueue ? Math.min(wanted, more) : more, Math.min(PART_BYTES, bytesMax), bytesMax);
      window = Math.min(window, target);
    }
    long valid = isSmall ? DOUBTED_QUEUE_TIMES : ROUND_TRIP_QUEUE_TIMES;
    if (now - shortestTime > valid * queueTime) {
      measureAgain(isUsed && window < bytesMax, now);
    }
    roundNumber = lastNumber;
    roundBytes = bytesInFlight;
    roundShortest = NONE;
    roundLongest = 0;
  }

  /// The route may be another by now. A full line has to run empty first. One that is not full
  /// shows its round trip anyway, but what a large window is worth there is not known any more.
  private void measureAgain(boolean isFull, long now) {
    if (isFull) {
      drains = true;
    } else {
      shortest = roundShortest;
      shortestTime = now;
      target = Math.max(Math.min(window, FIRST_BYTES), window / 2);
      window = target;
    }
  }

  /// Nothing is in flight any more: it has arrived or is lost.
  public void clear() {
    inFlight.clear();
    bytesInFlight = 0;
    roundNumber = lastNumber;
    roundBytes = 0;
    roundShortest = NONE;
    roundLongest = 0;
    drains = false;
  }

  @Override
  public String toString() {
    return bytesInFlight + " of " + window + " bytes in flight";
  }
}
