package peers;

import java.util.Arrays;
import java.util.concurrent.atomic.AtomicInteger;

/// The response times and the failure count of one phase. Thread-safe.
final class Samples {
  private static final int MAX = 4_000_000;

  private final int[] micros = new int[MAX];
  private final AtomicInteger acknowledged = new AtomicInteger();
  private final AtomicInteger failures = new AtomicInteger();
  private volatile Throwable firstFailure;

  void acknowledged(long nanos) {
    int i = acknowledged.getAndIncrement();
    if (i < micros.length) {
      micros[i] = (int) Math.min(Integer.MAX_VALUE, nanos / 1000);
    }
  }

  void failed(Throwable failure) {
    if (failures.getAndIncrement() == 0) {
      firstFailure = failure;
    }
  }

  /// Adds the statistics to `report`, under names that start with `prefix`.
  ///
  /// @param used the time and CPU used during the phase
  void report(Report report, String prefix, int seconds, Usage used) {
    int count = acknowledged.get();
    if (count == 0) {
      throw new IllegalStateException("no write was acknowledged", firstFailure);
    }
    int[] sorted = Arrays.copyOf(micros, Math.min(count, micros.length));
    Arrays.sort(sorted);
    report.put(prefix + "per_s", Math.round((double) count / seconds));
    report.put(prefix + "p50_ms", percentileMs(sorted, 0.50));
    report.put(prefix + "p99_ms", percentileMs(sorted, 0.99));
    report.put(prefix + "p999_ms", percentileMs(sorted, 0.999));
    report.put(prefix + "max_ms", percentileMs(sorted, 1));
    report.put(prefix + "servers_cpu_us", rounded(used.servers() * 1e6 / count));
    report.put(prefix + "driver_cpu_us", rounded(used.driver() * 1e6 / count));
    report.put(prefix + "other_cores", rounded(used.others() / used.seconds()));
    if (failures.get() > 0) {
      report.put(prefix + "failures", failures.get());
      report.put(prefix + "first_failure", firstFailure);
    }
  }

  private static double percentileMs(int[] sortedMicros, double share) {
    int i = (int) Math.ceil(share * sortedMicros.length) - 1;
    return rounded(sortedMicros[Math.clamp(i, 0, sortedMicros.length - 1)] / 1000.0);
  }

  private static double rounded(double value) {
    return Math.round(value * 100) / 100.0;
  }
}
