package holdfast.node.status;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// Records when the replica thread last started a pass. It runs several passes per second even when
/// idle, so other threads can detect that it is blocked. Thread-safe.
public final class ReplicaHeartbeat {
  /// The replica thread counts as blocked if one pass takes longer than this. By then, this
  /// server's view of the cluster may be outdated, and the other servers consider it down.
  static final long PASS_NANOS_MAX = TimeUnit.SECONDS.toNanos(2);

  private final LongSupplier nanoTime;
  private volatile long passedNanos;

  /// @param nanoTime a monotonic clock such as `System.nanoTime`
  public ReplicaHeartbeat(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    passed();
  }

  /// Called by the replica thread at the start of each pass.
  public void passed() {
    passedNanos = nanoTime.getAsLong();
  }

  /// Returns the start time of the last pass, which changes with every pass.
  public long lastPass() {
    return passedNanos;
  }

  /// Returns the time since the last pass began.
  long ageNanos() {
    return nanoTime.getAsLong() - passedNanos;
  }

  boolean isOverdue() {
    return ageNanos() > PASS_NANOS_MAX;
  }
}
