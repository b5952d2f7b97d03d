package holdfast.operate.status;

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
public final class StatusChangeLog {
  /// Maximum number of lines shown.
  private static final int LINES = 8;

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("HH:mm:ss", Locale.ROOT).withZone(ZoneOffset.UTC);

  private final Deque<String> lines = new ArrayDeque<>();
  private TreeSet<String> up = new TreeSet<>();
  private long term;

  /// When the cluster was first seen without a primary, or empty while it has one.
  private Optional<Instant> primaryLostAt = Optional.empty();

  private boolean hasPreviousPoll;

  /// Records the status polled at `now`, and returns the most recent changes.
  public String update(ClusterStatus status, Instant now) {
    Optional<ClusterStatus.Response> primary = status.primary();
    TreeSet<String> present = new TreeSet<>();
    status.responses().forEach(response -> present.add(response.member().id().toString()));
    primary.ifPresent(response ->
        response.status().servers().stream()
            .filter(ServerStatus::up)
            .forEach(row -> present.add(row.serverId())));
    List<String> events = new ArrayList<>();
    if (hasPreviousPoll) {
      up.stream().filter(id -> !present.contains(id)).forEach(id -> events.add(id + " is gone"));
      present.stream().filter(id -> !up.contains(id)).forEach(id -> events.add(id + " is back"));
    }
    primary.ifPresent(response -> addElection(response, now, events));
    if (primary.isEmpty() && primaryLostAt.isEmpty()) {
      primaryLostAt = Optional.of(now);
    }
    if (!events.isEmpty()) {
      lines.add(TIME.format(now) + " server " + String.join("; server ", events));
    }
    if (lines.size() > LINES) {
      lines.removeFirst();
    }
    up = present;
    hasPreviousPoll = true;
    return lines.isEmpty() ? "" : "\n" + String.join("\n", lines) + "\n";
  }

  private void addElection(ClusterStatus.Response primary, Instant now, List<String> events) {
    if (hasPreviousPoll && primary.status().term() != term) {
      String without =
          primaryLostAt
              .map(since ->
                  ", after " + Duration.between(since, now).toSeconds() + " s without a primary")
              .orElse("");
      events.add(
          "%s elected, term %s%s"
              .formatted(
                  primary.member().id(), Timeline.termText(primary.status().term()), without));
    }
    term = primary.status().term();
    primaryLostAt = Optional.empty();
  }
}
