package holdfast.replication;

import java.util.function.IntSupplier;
import java.util.random.RandomGenerator;

/// The election timer, counted in ticks. Every timeout is randomized, so that servers do not
/// repeatedly start elections at the same time (thesis §3.4).
final class ElectionTimer {
  private final ReplicaSettings settings;
  private final ElectionTimeout timeout;
  private final RandomGenerator random;
  private long now;
  private long deadline;
  private int attempts;
  private IntSupplier preferenceDelay = () -> 0;

  ElectionTimer(ReplicaSettings settings, ElectionTimeout timeout, RandomGenerator random) {
    this.settings = settings;
    this.timeout = timeout;
    this.random = random;
    restart();
  }

  /// Sets an extra delay for all future deadlines, which lets preferred servers start their
  /// elections first.
  void setPreferenceDelay(IntSupplier ticks) {
    preferenceDelay = ticks;
  }

  ElectionTimeout timeout() {
    return timeout;
  }

  long now() {
    return now;
  }

  void advance(int ticks) {
    now += ticks;
  }

  /// Returns the number of ticks until the timer expires, at least 1.
  int remainingTicks() {
    return (int) Math.max(1, deadline - now);
  }

  boolean expired() {
    return now >= deadline;
  }

  /// Restarts the timer with a full election timeout.
  void restart() {
    int spread = timeout.max() - timeout.min() + 1;
    deadline = now + timeout.min() + random.nextInt(spread) + extraDelay();
  }

  /// Restarts the timer with `ticks` plus a short random delay. Used when the primary is known to
  /// be gone. The range of the delay doubles with every failed election, up to the election
  /// timeout.
  void restartSoonAfter(int ticks) {
    deadline = now + ticks + shortDelay() + extraDelay();
  }

  /// Makes the timer expire after a short random delay (see [#restartSoonAfter]), unless it would
  /// expire earlier anyway.
  void shorten() {
    deadline = Math.min(deadline, now + shortDelay() + extraDelay());
  }

  /// Postpones the deadline after this server has granted a pre-vote, so that it does not compete
  /// with the candidate. The candidate's real vote request needs about one round trip to arrive.
  void yieldToCandidate() {
    int trip = timeout.roundTripTicks();
    deadline = Math.max(deadline, now + trip + trip / 2);
  }

  private int extraDelay() {
    return preferenceDelay.getAsInt() + timeout.rankDelayTicks();
  }

  private int shortDelay() {
    long limit = (long) settings.failoverTicksMax() << Math.min(attempts, Integer.SIZE - 2);
    return 1 + random.nextInt((int) Math.min(limit, timeout.max()));
  }

  /// Records an election attempt.
  void onAttempt() {
    attempts++;
  }

  /// Resets the number of attempts, because a primary was elected.
  void onPrimary() {
    attempts = 0;
  }
}
