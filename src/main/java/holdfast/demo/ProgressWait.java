package holdfast.demo;

import holdfast.operate.Poll;
import java.time.Duration;
import java.util.Optional;

/// Waits for as long as the remaining work decreases, so that a slow machine fails no drill. Only a
/// new minimum counts as progress, so every wait ends.
final class ProgressWait {
  /// Time between two polls. Most of them connect to every server, which costs the servers CPU
  /// time.
  static final Duration INTERVAL = Duration.ofMillis(200);

  private final Duration stallTimeout;
  private volatile Optional<String> current = Optional.empty();

  /// Measures the remaining work in any unit. It is done at 0 or below.
  @FunctionalInterface
  interface Remaining<E extends Exception> {
    long measure() throws E, InterruptedException;
  }

  ProgressWait(Duration stallTimeout) {
    this.stallTimeout = stallTimeout;
  }

  /// Waits until no work remains.
  ///
  /// @param what completes "waiting for"
  /// @throws DrillException if there is no progress for the stall timeout
  <E extends Exception> void await(String what, Remaining<E> remaining)
      throws E, InterruptedException, DrillException {
    current = Optional.of("waiting for " + what);
    for (long least = remaining.measure(); least > 0; ) {
      long before = least;
      least =
          Poll.until(
                  stallTimeout,
                  INTERVAL,
                  () -> Optional.of(remaining.measure()).filter(n -> n < before))
              .orElseThrow(() ->
                  new DrillException(
                      "no progress for %d s while waiting for %s"
                          .formatted(stallTimeout.toSeconds(), what)));
    }
    current = Optional.empty();
  }

  /// Describes the wait in progress, if any. Thread-safe.
  Optional<String> current() {
    return current;
  }
}
