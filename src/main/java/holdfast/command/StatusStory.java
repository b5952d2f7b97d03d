package holdfast.command;

import holdfast.api.ServerStatus;
import holdfast.operate.ClusterStatus;
import holdfast.replication.log.Timeline;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.TreeSet;

/// Reports the changes between two polls of the status: servers that go down or return, and each
/// new primary.
final class StatusStory {
  /// Maximum number of lines shown.
  private static final int LINES = 8;

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("HH:mm:ss", Locale.ROOT).withZone(ZoneOffset.UTC);

  private final Deque<String> lines = new ArrayDeque<>();
  private TreeSet<String> up = new TreeSet<>();
  private long term;

  /// When the cluster was first seen without a primary, or empty while it has one.
  private Optional<Instant> lost = Optional.empty();

  private boolean hasBegun;

  /// Records the status polled at `now`, and returns the most recent changes.
  String after(ClusterStatus status, Instant now) {
    Optional<ClusterStatus.Answer> primary = status.primary();
    TreeSet<String> present = new TreeSet<>();
    status.answers().forEach(answer -> present.add(answer.member().id().toString()));
    primary.ifPresent(answer ->
        answer.status().servers().stream()
            .filter(ServerStatus::up)
            .forEach(row -> present.add(row.serverId())));
    List<String> events = new ArrayList<>();
    if (hasBegun) {
      up.stream().filter(id -> !present.contains(id)).forEach(id -> events.add(id + " is gone"));
      present.stream().filter(id -> !up.contains(id)).forEach(id -> events.add(id + " is back"));
    }
    primary.ifPresent(answer -> elected(answer, now, events));
    if (primary.isEmpty() && lost.isEmpty()) {
      lost = Optional.of(now);
    }
    if (!events.isEmpty()) {
      lines.add(TIME.format(now) + " server " + String.join("; server ", events));
    }
    if (lines.size() > LINES) {
      lines.removeFirst();
    }
    up = present;
    hasBegun = true;
    return lines.isEmpty() ? "" : "\n" + String.join("\n", lines) + "\n";
  }

  private void elected(ClusterStatus.Answer primary, Instant now, List<String> events) {
    if (hasBegun && primary.status().term() != term) {
      String without =
          lost.map(since ->
                  ", after " + Duration.between(since, now).toSeconds() + " s without a primary")
              .orElse("");
      events.add(
          "%s elected, term %s%s"
              .formatted(
                  primary.member().id(), Timeline.termText(primary.status().term()), without));
    }
    term = primary.status().term();
    lost = Optional.empty();
  }
}
