package holdfast.demo;

import holdfast.demo.ClusterDrill.Failover;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/// The check behind test-scripts/kill-two-of-five.sh. Each round kills two of five servers under
/// load, restarts them, and compares all five databases.
public final class KillTwo extends Scenario {
  private final int writers;
  private final List<Duration> waits = new ArrayList<>();
  private int crashes;
  private long terms;

  /// @param drill a cluster of five servers
  public KillTwo(ClusterDrill drill, Narrator narrator, int writers) {
    super(drill, narrator);
    this.writers = writers;
  }

  @Override
  String description() {
    return "Five servers, %d writers. Each round kills the primary and then its successor (kill -9), restarts both, and compares all five databases."
        .formatted(writers);
  }

  @Override
  void prepare() throws DrillException, IOException, InterruptedException {
    drill.startAll();
    drill.startLoad(writers, WRITE_INTERVAL);
  }

  @Override
  void round(int round) throws InterruptedException, DrillException, IOException, SQLException {
    awaitMessages();
    Failover first = drill.awaitFailover(drill.killPrimary());
    awaitMessages();
    Failover second = drill.awaitFailover(drill.killPrimary());
    drill.restart(List.of(first.killed(), second.killed()));
    drill.awaitAllUp();
    String events =
        "killed %s and %s; writes resumed after %s and %s"
            .formatted(first.killed(), second.killed(), record(first), record(second));
    report(round, events, drill.compare());
    drill.resumeLoad();
  }

  /// Adds a failover to the summary, and describes its outage.
  private String record(Failover failover) {
    waits.addAll(failover.waits());
    crashes++;
    terms += failover.terms();
    return failover.median().toMillis() + " ms (longest " + failover.longest().toMillis() + ")";
  }

  @Override
  String summary() {
    return "Write outage as seen by clients: median %d ms (target %d), longest %d ms (target %d). %d crashes, %d terms."
        .formatted(
            Failover.median(waits).toMillis(),
            Failover.MEDIAN_TARGET.toMillis(),
            Collections.max(waits).toMillis(),
            Failover.LONGEST_TARGET.toMillis(),
            crashes,
            terms);
  }
}
