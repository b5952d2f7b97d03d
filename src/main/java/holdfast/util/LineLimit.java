package holdfast.util;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/// Limits the log lines that outsiders can cause, for each source, and counts the omitted ones. So
/// nobody can push other lines out of the log. Thread-safe.
public final class LineLimit {
  private static final long WINDOW_NANOS = Duration.ofMinutes(1).toNanos();

  /// The source of all for which there is no room.
  private static final String OTHERS = "";

  private final int linesMax;
  private final int sourcesMax;
  private final Map<String, Count> counts = new HashMap<>();

  private static final class Count {
    private long beganNanos;
    private int lines;
    private long omitted;
  }

  /// @param linesMax lines of one source in a minute
  /// @param sourcesMax sources that are told apart at a time; further ones count as one
  public LineLimit(int linesMax, int sourcesMax) {
    this.linesMax = linesMax;
    this.sourcesMax = sourcesMax;
  }

  /// Returns the end of the line, which states how many of this source were omitted before. Empty
  /// if this line must be omitted, too.
  public synchronized Optional<String> next(String source, long nowNanos) {
    Count count = count(source, nowNanos);
    if (nowNanos - count.beganNanos >= WINDOW_NANOS) {
      count.beganNanos = nowNanos;
      count.lines = 0;
    }
    if (count.lines == linesMax) {
      count.omitted++;
      return Optional.empty();
    }
    count.lines++;
    String end = count.omitted == 0 ? "" : "; %d more before it".formatted(count.omitted);
    count.omitted = 0;
    return Optional.of(end);
  }

  private Count count(String source, long now) {
    if (!counts.containsKey(source) && counts.size() >= sourcesMax) {
      counts.values().removeIf(count -> now - count.beganNanos >= WINDOW_NANOS);
    }
    String counted = counts.containsKey(source) || counts.size() < sourcesMax ? source : OTHERS;
    return counts.computeIfAbsent(
        counted,
        _ -> {
          Count first = new Count();
          first.beganNanos = now;
          return first;
        });
  }
}
