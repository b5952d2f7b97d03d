package holdfast.util;

import java.util.concurrent.TimeUnit;

/// Durations in log lines.
public final class Durations {
  /// Up to here in milliseconds, then in seconds.
  private static final long MS_MAX = 10_000;

  private Durations() {}

  /// For example `843 ms` or `75 s`.
  public static String text(long nanos) {
    long ms = TimeUnit.NANOSECONDS.toMillis(nanos);
    return ms < MS_MAX ? ms + " ms" : ms / 1_000 + " s";
  }
}
