package holdfast.util;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/// Rate-limits a log statement, and counts the lines that it suppresses. Thread-safe.
///
/// The limit can apply per key, such as a client's address, so that a flood from one source does
/// not hide the lines of other sources. Only a bounded number of keys is tracked; all further keys
/// share a single limit.
public final class LogThrottle {
  /// All untracked keys share one rate limit; this is the maximum length of its interval. The
  /// interval is kept short so that a flood from many keys suppresses the lines of a new key only
  /// briefly.
  private static final long OVERFLOW_INTERVAL_NANOS_MAX = Duration.ofMinutes(1).toNanos();

  private final long intervalNanos;
  private final int linesMax;
  private final int keysMax;
  private final Map<String, Window> windows = new HashMap<>();

  /// Shared by the keys that do not fit into `windows`.
  private final Window overflow;

  /// Allows one line per `interval`.
  public LogThrottle(Duration interval) {
    this(interval, 1, 1);
  }

  /// Allows `linesMax` lines per key and `interval`, and tracks at most `keysMax` keys at a time.
  public LogThrottle(Duration interval, int linesMax, int keysMax) {
    this.intervalNanos = interval.toNanos();
    this.linesMax = linesMax;
    this.keysMax = keysMax;
    this.overflow = new Window(Math.min(intervalNanos, OVERFLOW_INTERVAL_NANOS_MAX));
  }

  /// Decides whether the caller may log a line now, and returns empty if it may not. Otherwise
  /// returns a suffix to append to the line. The suffix says how many lines were suppressed since
  /// the last logged line, and is "" if no line was suppressed.
  public Optional<String> next(long nowNanos) {
    return next("", nowNanos);
  }

  /// Like [#next(long)], but counts the line against the limit of `key`.
  public synchronized Optional<String> next(String key, long nowNanos) {
    if (!windows.containsKey(key) && windows.size() >= keysMax) {
      windows.values().removeIf(window -> window.hasExpired(nowNanos));
      if (windows.size() >= keysMax) {
        return overflow.next(nowNanos);
      }
    }
    return windows.computeIfAbsent(key, _ -> new Window(intervalNanos)).next(nowNanos);
  }

  /// Counts the lines of one interval, which starts with its first line.
  private final class Window {
    private final long lengthNanos;
    private long startNanos;
    private int lines;
    private long suppressed;

    Window(long lengthNanos) {
      this.lengthNanos = lengthNanos;
    }

    boolean hasExpired(long nowNanos) {
      return lines == 0 || nowNanos - startNanos >= lengthNanos;
    }

    Optional<String> next(long nowNanos) {
      if (hasExpired(nowNanos)) {
        startNanos = nowNanos;
        lines = 0;
      }
      if (lines == linesMax) {
        suppressed++;
        return Optional.empty();
      }
      lines++;
      String suffix = suppressed == 0 ? "" : "; similar lines suppressed: " + suppressed;
      suppressed = 0;
      return Optional.of(suffix);
    }
  }
}
