package holdfast.util;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

final class LatencyHistogramTest {
  @Test
  void eachBucketIncludesItsUpperBound() {
    LatencyHistogram times = new LatencyHistogram();
    long[] bounds = LatencyHistogram.bounds();
    long[] expected = new long[bounds.length + 1];
    long total = 0;
    for (int bucket = 0; bucket < bounds.length; bucket++) {
      times.record(bounds[bucket]);
      times.record(bounds[bucket] + 1);
      total += 2 * bounds[bucket] + 1;
      expected[bucket]++;
      expected[bucket + 1]++;
    }
    assertArrayEquals(expected, times.counts());
    assertEquals(total, times.totalNanos());
  }
}
