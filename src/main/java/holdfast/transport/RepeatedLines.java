package holdfast.transport;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/// Keeps lines that come again and again, such as one for every attempt to connect, from filling
/// the log: each is logged when it first comes, and then at most once an hour, with a count. For
/// any number of threads.
final class RepeatedLines {
  static final Duration PAUSE = Duration.ofHours(1);

  /// Different lines that are remembered. Beyond, the one that was remembered first is new again.
  static final int LINES_MAX = 64;

  /// @param since when it was logged, in ns
  /// @param omitted how often it came since
  private record Seen(long since, long omitted) {}

  private final Map<String, Seen> lines = new LinkedHashMap<>();

  /// What to log when `line` comes; empty: nothing.
  synchronized Optional<String> next(String line, long nowNanos) {
    Seen seen = lines.get(line);
    if (seen == null) {
      if (lines.size() >= LINES_MAX) {
        lines.remove(lines.keySet().iterator().next());
      }
      lines.put(line, new Seen(nowNanos, 0));
      return Optional.of(line);
    }
    if (nowNanos - seen.since() < PAUSE.toNanos()) {
      lines.put(line, new Seen(seen.since(), seen.omitted() + 1));
      return Optional.empty();
    }
    lines.put(line, new Seen(nowNanos, 0));
    return Optional.of(
        String.format(
            Locale.ROOT,
            "%s (%,d more times since this was last logged)",
            line,
            seen.omitted() + 1));
  }
}
