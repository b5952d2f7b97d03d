package holdfast.util;

import java.util.concurrent.TimeUnit;

/// Formats durations for log lines.
public final class Durations {
  /// Shorter durations are shown in milliseconds, all others in seconds.
  private static final long MS_MAX = 10_000;

  private Durations() {}

  /// Formats a duration, for example as `843 ms` or `75 s`.
  public static String format(long nanos) {
    long ms = TimeUnit.NANOSECONDS.toMillis(nanos);
    return ms < MS_MAX ? ms + " ms" : ms / 1_000 + " s";
  }
}
