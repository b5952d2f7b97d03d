package holdfast.util;

import java.time.Duration;

/// An exponential back-off without jitter. The caller counts its consecutive failures.
///
/// @param min the delay after the first failure, which doubles with each further one
/// @param max the longest delay
public record Backoff(Duration min, Duration max) {
  public Backoff {
    Check.that(min.isPositive() && min.compareTo(max) <= 0, "back-off from %s to %s", min, max);
  }

  /// Returns the delay after `failures` consecutive failures, or zero if there was none.
  public Duration after(int failures) {
    // The conversion to `long` saturates instead of overflowing.
    long nanos = failures <= 0 ? 0 : (long) Math.scalb((double) min.toNanos(), failures - 1);
    return Duration.ofNanos(Math.min(nanos, max.toNanos()));
  }
}
