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

/// Logs each warning once when its condition begins and once when it is over, with its duration.
/// Owned by the replica thread.
final class WarningLog {
  /// A condition is over when it has been absent for this long, so that one that comes and goes
  /// does not fill the log.
  static final long ABSENT_NANOS = TimeUnit.SECONDS.toNanos(5);

  private static final Logger log = LoggerFactory.getLogger(WarningLog.class);

  private final Map<Key, Span> spans = new LinkedHashMap<>();

  /// A condition stays the same one while its numbers change.
  private record Key(Class<? extends Condition> kind, ServerId server) {}

  /// The time from the first to the last pass in which a condition was present, and the condition
  /// as it began.
  private record Span(Condition first, long firstNanos, long lastNanos) {
    Span until(long nowNanos) {
      return new Span(first, firstNanos, nowNanos);
    }
  }

  /// @param present the warnings of now
  /// @param primary whether this server is primary. If not, it cannot know whether a condition that
  ///   it saw as primary is over.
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
        // It is not over: the worse one has been logged in its place.
        entry.setValue(span.until(nowNanos));
      } else if (nowNanos - span.lastNanos() >= ABSENT_NANOS) {
        all.remove();
        long lasted = span.lastNanos() - span.firstNanos();
        log.info(
            "over{}: {}",
            lasted > 0 ? " after " + Durations.format(lasted) : "",
            span.first().text());
      }
    }
  }
}
