package holdfast.util;

import io.prometheus.metrics.core.metrics.Histogram;

/// Creates the histograms of durations, all with the same buckets.
public final class Latencies {
  /// The upper bound of each bucket. A last bucket has everything longer.
  private static final double[] BOUNDS_SECONDS = {
    0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.1, 0.5, 2.5
  };

  private Latencies() {}

  /// Returns a histogram of seconds that is not registered yet.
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
