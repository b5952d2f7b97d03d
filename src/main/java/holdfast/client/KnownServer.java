package holdfast.client;

/// The address of a server and the state of the attempts to connect to it. Owned by the client's
/// loop.
final class KnownServer {
  private final HostPort address;
  private int failures;
  private long nextAttemptAt;
  private boolean attempting;
  private boolean runsOwnCluster;

  KnownServer(HostPort address, long now) {
    this.address = address;
    this.nextAttemptAt = now;
  }

  HostPort address() {
    return address;
  }

  /// Returns the earliest `System.nanoTime` of the next attempt.
  long nextAttemptAt() {
    return nextAttemptAt;
  }

  /// Returns true from the start of an attempt until its connection is adopted or dropped.
  boolean attempting() {
    return attempting;
  }

  /// Returns true if the [PreferredCluster] responded last, and no connection has failed to open
  /// since.
  boolean runsOwnCluster() {
    return runsOwnCluster;
  }

  void setRunsOwnCluster(boolean runs) {
    runsOwnCluster = runs;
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

  /// Records a failure. The back-off doubles up to a maximum, and the client never stops trying.
  void failed(long now, ClientTimeouts timeouts, double jitter) {
    failures++;
    long wait = timeouts.backoff().after(failures).toNanos();
    nextAttemptAt = now + wait + (long) (wait * jitter);
  }

  void resetFailures() {
    failures = 0;
  }
}
