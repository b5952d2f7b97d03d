package holdfast.util;

import io.prometheus.metrics.core.metrics.Histogram;

/// Creates latency histograms, all with the same buckets.
public final class Latencies {
  /// The upper bound of each bucket. An additional bucket counts all longer durations.
  private static final double[] BOUNDS_SECONDS = {
    0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.1, 0.5, 2.5
  };

  private Latencies() {}

  /// Returns a new, unregistered histogram whose unit is seconds.
  public static Histogram histogram(String name, String help) {
    return Histogram.builder()
        .name(name)
        .help(help)
        .classicOnly()
        .classicUpperBounds(BOUNDS_SECONDS)
        .withoutExemplars()
        .build();
  }
}
