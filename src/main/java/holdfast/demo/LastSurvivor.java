package holdfast.demo;

import holdfast.demo.ClusterDrill.Failover;
import holdfast.operate.ClusterStatus;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/// The check behind test-scripts/kill-two-of-three.sh. Each round kills two of three servers under
/// load, one after the other, until the third continues alone. Then it restarts them and compares
/// all three databases.
public final class LastSurvivor extends Scenario {
  /// The setting that lets the last server continue alone. `--set` may override it.
  public static final String TAKEOVER = "survivor.takeover=4s";

  private final int writers;
  private final List<Duration> first = new ArrayList<>();
  private final List<Duration> second = new ArrayList<>();

  /// @param drill a cluster of three servers with [#TAKEOVER]
  public LastSurvivor(ClusterDrill drill, Narrator narrator, int writers) {
    super(drill, narrator);
    this.writers = writers;
  }

  @Override
  String description() {
    return "Three servers, %d writers. Each round kills two, one after the other (kill -9): the third continues alone. Both are restarted, and all three databases are compared."
        .formatted(writers);
  }

  @Override
  void prepare() throws DrillException, IOException, InterruptedException {
    startUnderLoad(writers);
  }

  @Override
  void round(int round) throws InterruptedException, DrillException, IOException, SQLException {
    awaitMessages();
    // Wait right before each kill, because a backup may fall behind on a busy machine.
    awaitTolerated(1);
    Failover one = killPrimary();
    awaitMessages();
    ClusterStatus.Response pair = awaitTolerated(1);
    // Alternates between the primary and the backup of the remaining two.
    ServerId victim =
        drill.cluster().running().stream()
            .map(Member::id)
            .filter(id -> id.equals(pair.member().id()) == (round % 2 == 1))
            .findFirst()
            .orElseThrow();
    Failover two =
        awaitFailover(
            new ClusterDrill.Crash(victim, pair.status().term(), drill.cluster().kill(victim)),
            victim.equals(pair.member().id()) ? "the primary" : "the last backup");
    awaitSolo(drill.cluster().running().getFirst());
    awaitMessages();
    restartBoth(round, one.killed(), two.killed());
    drill.awaitAllUp();
    awaitTolerated(1);
    awaitRescued();
    first.addAll(one.waits());
    second.addAll(two.waits());
    String events =
        "killed %s, writes resumed after %d ms; killed %s, and %s alone after %d ms"
            .formatted(
                one.killed(),
                one.median().toMillis(),
                two.killed(),
                two.successor(),
                two.median().toMillis());
    report(round, events, compare());
    drill.resumeLoad();
  }

  /// Restarts both servers, in a different order each round. The server that was killed first lacks
  /// later writes and must not become primary.
  private void restartBoth(int round, ServerId killedFirst, ServerId killedLast)
      throws IOException, InterruptedException, DrillException {
    boolean isReversed = round % 3 == 0;
    restart(isReversed ? killedLast : killedFirst);
    if (round % 3 != 1) {
      awaitMessages();
    }
    restart(isReversed ? killedFirst : killedLast);
  }

  @Override
  String summary() {
    return "Write outage as seen by clients: after the first crash median %d ms, longest %d ms; after the second, which includes survivor.takeover, median %d ms, longest %d ms."
        .formatted(
            Failover.median(first).toMillis(),
            Collections.max(first).toMillis(),
            Failover.median(second).toMillis(),
            Collections.max(second).toMillis());
  }
}
