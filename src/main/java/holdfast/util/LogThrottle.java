package holdfast.util;

import java.time.Duration;
import java.util.Optional;

/// Limits a log line that may come often to one in a time, and counts the omitted ones.
/// Thread-safe.
public final class LogThrottle {
  private final long pauseNanos;
  private boolean logged;
  private long loggedNanos;
  private long omitted;

  public LogThrottle(Duration pause) {
    this.pauseNanos = pause.toNanos();
  }

  /// Returns the end of the line, which states how many were omitted since the last one. Empty if
  /// this line must be omitted, too.
  public synchronized Optional<String> next(long nowNanos) {
    if (logged && nowNanos - loggedNanos < pauseNanos) {
      omitted++;
      return Optional.empty();
    }
    String end = omitted == 0 ? "" : "; %d more since the last such line".formatted(omitted);
    logged = true;
    loggedNanos = nowNanos;
    omitted = 0;
    return Optional.of(end);
  }
}
