package holdfast.fuzz;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.util.concurrent.TimeUnit;

/// Limits the memory and the CPU time that a parser may use, both linear in the size of its input.
/// They are measured for the calling thread, so other threads and processes do not count.
///
/// @param slowdown the factor by which instrumentation may increase the CPU time
record CostLimit(int slowdown) {
  static final CostLimit PLAIN = new CostLimit(1);
  static final CostLimit INSTRUMENTED = new CostLimit(3);

  private static final long BASE_BYTES = 1 << 20;

  private static final long BASE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /// Four times the cost of the most expensive known input, on a slow machine.
  private static final long NANOS_PER_BYTE = 4_000;

  /// The cheapest of this many runs counts, because the first runs load classes and are
  /// interpreted.
  private static final int RUNS_MAX = 4;

  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  /// Parses the input, and throws an `AssertionError` if that exceeds the limit.
  void check(FuzzTarget target, byte[] input) throws Exception {
    long bytesMax = BASE_BYTES + (long) target.allocationFactor() * input.length;
    long nanosMax = slowdown * (BASE_NANOS + NANOS_PER_BYTE * input.length);
    long bytes = Long.MAX_VALUE;
    long nanos = Long.MAX_VALUE;
    for (int run = 0; run < RUNS_MAX; run++) {
      long bytesBefore = THREADS.getCurrentThreadAllocatedBytes();
      long nanosBefore = THREADS.getCurrentThreadCpuTime();
      target.parser().parse(input);
      nanos = Math.min(nanos, THREADS.getCurrentThreadCpuTime() - nanosBefore);
      bytes = Math.min(bytes, THREADS.getCurrentThreadAllocatedBytes() - bytesBefore);
      if (bytes <= bytesMax && nanos <= nanosMax) {
        return;
      }
    }
    throw new AssertionError(
        "an input of %,d bytes allocated %,d bytes (limit %,d) and took %,d ms (limit %,d)"
            .formatted(
                input.length,
                bytes,
                bytesMax,
                TimeUnit.NANOSECONDS.toMillis(nanos),
                TimeUnit.NANOSECONDS.toMillis(nanosMax)));
  }
}
