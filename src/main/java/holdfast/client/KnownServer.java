package holdfast.client;

/// Address of a server with its connection attempts. Owned by the client's loop.
final class KnownServer {
  private final HostPort address;
  private int failures;
  private long nextAttemptAt;
  private boolean attempting;

  KnownServer(HostPort address, long now) {
    this.address = address;
    this.nextAttemptAt = now;
  }

  HostPort address() {
    return address;
  }

  /// Earliest time of the next attempt, ns.
  long nextAttemptAt() {
    return nextAttemptAt;
  }

  /// True from the start of an attempt until its connection is adopted or dropped.
  boolean attempting() {
    return attempting;
  }

  void notBefore(long time) {
    if (time - nextAttemptAt > 0) {
      nextAttemptAt = time;
    }
  }

  void attemptBegan() {
    attempting = true;
  }

  void attemptEnded() {
    attempting = false;
  }

  /// Records a failure. The pause before the next attempt doubles up to a maximum; attempts never
  /// end.
  void failed(long now, ClientTimeouts timing, double jitter) {
    failures++;
    long wait = timing.backoff(failures).toNanos();
    nextAttemptAt = now + wait + (long) (wait * jitter);
  }

  void resetFailures() {
    failures = 0;
  }
}
