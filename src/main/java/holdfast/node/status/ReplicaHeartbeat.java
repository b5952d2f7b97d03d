package holdfast.node.status;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// The time of the replica thread's last pass. It makes several a second, so other threads can tell
/// a blocked thread from an idle one. Thread-safe.
public final class ReplicaHeartbeat {
  /// A longer pass is overdue: this server's view of the cluster may be outdated, and the other
  /// servers consider it down.
  static final long PASS_NANOS_MAX = TimeUnit.SECONDS.toNanos(2);

  private final LongSupplier nanoTime;
  private volatile long passedNanos;

  /// @param nanoTime as `System.nanoTime`
  public ReplicaHeartbeat(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    passed();
  }

  /// Called by the replica thread at the start of each pass.
  public void passed() {
    passedNanos = nanoTime.getAsLong();
  }

  /// The start of the last pass, in `nanoTime`. It changes with every pass.
  public long lastPass() {
    return passedNanos;
  }

  /// The time since the last pass began.
  long ageNanos() {
    return nanoTime.getAsLong() - passedNanos;
  }

  /// Whether the current pass is overdue.
  boolean isOverdue() {
    return ageNanos() > PASS_NANOS_MAX;
  }
}
