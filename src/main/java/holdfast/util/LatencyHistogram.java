package holdfast.util;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;

/// Counts durations in fixed buckets, for monitoring. One thread records, any thread reads, and
/// neither waits for the other: recording costs a few nanoseconds and allocates nothing.
public final class LatencyHistogram {
  /// The upper bound of each bucket, ns. A last bucket has everything longer.
  private static final long[] BOUNDS = {
    TimeUnit.MICROSECONDS.toNanos(250),
    TimeUnit.MICROSECONDS.toNanos(500),
    TimeUnit.MILLISECONDS.toNanos(1),
    TimeUnit.MICROSECONDS.toNanos(2_500),
    TimeUnit.MILLISECONDS.toNanos(5),
    TimeUnit.MILLISECONDS.toNanos(10),
    TimeUnit.MILLISECONDS.toNanos(25),
    TimeUnit.MILLISECONDS.toNanos(100),
    TimeUnit.MILLISECONDS.toNanos(500),
    TimeUnit.MILLISECONDS.toNanos(2_500)
  };

  private final AtomicLongArray counts = new AtomicLongArray(BOUNDS.length + 1);
  private final AtomicLong totalNanos = new AtomicLong();

  /// Records a duration. Only one thread may call this.
  public void record(long nanos) {
    int bucket = 0;
    while (bucket < BOUNDS.length && nanos > BOUNDS[bucket]) {
      bucket++;
    }
    totalNanos.setRelease(totalNanos.getPlain() + nanos);
    counts.setRelease(bucket, counts.getPlain(bucket) + 1);
  }

  /// The upper bound of each bucket, ns; the last bucket has none.
  public static long[] bounds() {
    return BOUNDS.clone();
  }

  /// The number of durations in each bucket.
  public long[] counts() {
    long[] copy = new long[counts.length()];
    for (int bucket = 0; bucket < copy.length; bucket++) {
      copy[bucket] = counts.getAcquire(bucket);
    }
    return copy;
  }

  /// The sum of all durations.
  public long totalNanos() {
    return totalNanos.getAcquire();
  }
}
