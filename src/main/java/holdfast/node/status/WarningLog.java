package holdfast.node.status;

import holdfast.replication.log.ServerId;
import holdfast.util.Durations;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Logs each warning twice: once when its condition begins, and again, with its duration, when the
/// condition is resolved. Owned by the replica thread.
final class WarningLog {
  /// A condition counts as resolved after it has been absent for this long, so that a flapping
  /// condition does not flood the log.
  static final long ABSENT_NANOS = TimeUnit.SECONDS.toNanos(5);

  private static final Logger log = LoggerFactory.getLogger(WarningLog.class);

  private final Map<Key, Span> spans = new LinkedHashMap<>();

  /// Identifies a condition by its kind and server. A condition therefore keeps its identity when
  /// its details, such as the free disk space, change.
  private record Key(Class<? extends Condition> kind, ServerId server) {}

  /// A condition as it was first seen, with the times of the first and last pass in which it was
  /// present.
  private record Span(Condition first, long firstNanos, long lastNanos) {
    Span until(long nowNanos) {
      return new Span(first, firstNanos, nowNanos);
    }
  }

  /// Logs the warnings that are new or resolved.
  ///
  /// @param present the current warnings
  /// @param primary whether this server is primary. If not, conditions that only a primary can
  ///   observe are dropped without being logged as resolved.
  void update(List<Condition> present, boolean primary, long nowNanos) {
    for (Condition condition : present) {
      Key key = new Key(condition.getClass(), condition.server());
      Span span = spans.get(key);
      if (span == null) {
        log.atLevel(condition.level()).log(condition.text());
      }
      spans.put(key, span == null ? new Span(condition, nowNanos, nowNanos) : span.until(nowNanos));
    }
    Iterator<Map.Entry<Key, Span>> all = spans.entrySet().iterator();
    while (all.hasNext()) {
      Map.Entry<Key, Span> entry = all.next();
      Span span = entry.getValue();
      boolean isWorse =
          spans.values().stream().anyMatch(other -> other.first().supersedes(span.first()));
      if (span.first() instanceof Condition.SeenByPrimary && !primary) {
        all.remove();
      } else if (isWorse) {
        // Do not log this condition as resolved. It has been replaced by a worse condition, which
        // has already been logged.
        entry.setValue(span.until(nowNanos));
      } else if (nowNanos - span.lastNanos() >= ABSENT_NANOS) {
        all.remove();
        long lasted = span.lastNanos() - span.firstNanos();
        log.info(
            "resolved{}: {}",
            lasted > 0 ? " after " + Durations.format(lasted) : "",
            span.first().text());
      }
    }
  }
}
