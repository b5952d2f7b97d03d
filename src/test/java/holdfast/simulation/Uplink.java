package holdfast.simulation;

/// A network uplink with limited bandwidth and an unbounded send queue. Several links may share
/// one.
final class Uplink {
  private final long bytesPerSecond;
  private final long delayUs;

  /// The time at which the queue will be empty.
  private long freeUs;

  /// @param delayUs the one-way propagation delay
  Uplink(long bytesPerSecond, long delayUs) {
    this.bytesPerSecond = bytesPerSecond;
    this.delayUs = delayUs;
  }

  /// Sends `bytes`, and returns the time until the last byte arrives.
  long send(long nowUs, long bytes) {
    freeUs = Math.max(freeUs, nowUs) + bytes * Scheduler.SECOND / bytesPerSecond;
    return freeUs - nowUs + delayUs;
  }
}
