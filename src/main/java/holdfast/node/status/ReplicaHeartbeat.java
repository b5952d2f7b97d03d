package holdfast.node.status;

import holdfast.util.MonotonicClock;
import java.util.concurrent.TimeUnit;

/// Records when the replica thread last started a pass. It runs several passes per second even when
/// idle, so other threads can detect that it is blocked. Thread-safe.
public final class ReplicaHeartbeat {
  /// The replica thread counts as blocked if one pass takes longer than this. By then, this
  /// server's view of the cluster may be outdated, and the other servers consider it down.
  static final long PASS_NANOS_MAX = TimeUnit.SECONDS.toNanos(2);

  private final MonotonicClock monotonic;
  private volatile long passedNanos;

  public ReplicaHeartbeat(MonotonicClock monotonic) {
    this.monotonic = monotonic;
    passed();
  }

  /// Called by the replica thread at the start of each pass.
  public void passed() {
    passedNanos = monotonic.nanos();
  }

  /// Returns the start time of the last pass, which changes with every pass.
  public long lastPass() {
    return passedNanos;
  }

  /// Returns the time since the last pass began.
  long ageNanos() {
    return monotonic.nanos() - passedNanos;
  }

  boolean isOverdue() {
    return ageNanos() > PASS_NANOS_MAX;
  }
}
