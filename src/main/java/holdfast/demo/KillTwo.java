package holdfast.demo;

import holdfast.config.ConfigException;
import holdfast.demo.ClusterDrill.Failover;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/// The check behind test-scripts/kill-two-of-five.sh. Each round kills two of five servers under
/// load, restarts them, and compares all five databases.
public final class KillTwo {
  private static final int SERVERS = 5;

  /// Time between two messages of a writer.
  private static final Duration WRITE_INTERVAL = Duration.ofMillis(20);

  /// Number of undisturbed messages before each kill.
  private static final int MESSAGES_BEFORE_KILL = 200;

  private final ClusterDrill drill;
  private final Narrator narrator;
  private final Rounds rounds;
  private final List<Duration> waits = new ArrayList<>();
  private int crashes;
  private long terms;

  private KillTwo(ClusterDrill drill, Narrator narrator) {
    this.drill = drill;
    this.narrator = narrator;
    this.rounds = new Rounds(drill, narrator);
  }

  /// Runs the check. Returns true if all rounds succeeded. A slow failover passes as long as writes
  /// resume within 30 s.
  ///
  /// @param rounds empty for as many as fit into about a minute
  public static boolean run(
      Optional<Integer> rounds, int writers, List<String> sets, Narrator narrator)
      throws IOException, ConfigException, InterruptedException, SQLException {
    try (ClusterDrill drill = ClusterDrill.of(SERVERS, sets);
        var _ = drill.cluster().closeOnSignal(narrator)) {
      return new KillTwo(drill, narrator).run(rounds, writers);
    }
  }

  private boolean run(Optional<Integer> number, int writers)
      throws IOException, InterruptedException, SQLException {
    narrator.chapter(
        "Five servers in %s, %d writers. Each round kills the primary and then its successor"
                .formatted(drill.cluster().directory(), writers)
            + " (kill -9), restarts both, and compares all five databases.");
    boolean passed =
        rounds.run(
            number,
            () -> {
              drill.startAll();
              drill.startLoad(writers, WRITE_INTERVAL);
            },
            this::round);
    if (passed) {
      conclude();
    }
    return passed;
  }

  private boolean round(int round)
      throws InterruptedException, DrillException, IOException, SQLException {
    rounds.awaitMessages(MESSAGES_BEFORE_KILL);
    Failover first = drill.awaitFailover(drill.killPrimary());
    rounds.awaitMessages(MESSAGES_BEFORE_KILL);
    Failover second = drill.awaitFailover(drill.killPrimary());
    drill.restart(List.of(first.killed(), second.killed()));
    drill.awaitAllUp();
    LossCheck.Report report = drill.compare();
    String line =
        String.format(
            Locale.ROOT,
            "round %2d: killed %s and %s; writes resumed after %d ms (longest %d) and %d ms (longest"
                + " %d); %s messages, %s",
            round,
            first.killed(),
            second.killed(),
            first.median().toMillis(),
            first.longest().toMillis(),
            second.median().toMillis(),
            second.longest().toMillis(),
            Narrator.grouped(report.messages()),
            report.faults().isEmpty() ? "equal on all five" : "WITH FAULTS");
    for (Failover failover : List.of(first, second)) {
      waits.addAll(failover.waits());
      crashes++;
      terms += failover.terms();
    }
    if (!rounds.report(line, report.faults())) {
      return false;
    }
    drill.resumeLoad();
    return true;
  }

  private void conclude() {
    narrator.say(
        String.format(
            Locale.ROOT,
            "Write outage as seen by clients: median %d ms (target %d), longest %d ms (target"
                + " %d). %d crashes, %d terms.",
            Failover.median(waits).toMillis(),
            Failover.MEDIAN_TARGET.toMillis(),
            Collections.max(waits).toMillis(),
            Failover.LONGEST_TARGET.toMillis(),
            crashes,
            terms));
  }
}
