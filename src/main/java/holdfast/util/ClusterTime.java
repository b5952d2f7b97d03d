package holdfast.util;

/// The time on which the servers agree (DESIGN, "Determinism and time"). The timestamps of entries,
/// messages and tokens are compared only with this clock. Durations need a [MonotonicClock].
@FunctionalInterface
public interface ClusterTime {
  /// Returns the milliseconds since the epoch.
  long millis();
}
