package holdfast.demo;

import holdfast.config.ConfigException;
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
import java.util.Locale;
import java.util.Optional;

/// The check behind test-scripts/kill-two-of-three.sh. Each round kills two of three servers under
/// load, one after the other, until the third continues alone. Then it restarts them and compares
/// all three databases.
public final class LastSurvivor {
  /// The setting that lets the last server continue alone. `--set` may override it.
  public static final String TAKEOVER = "survivor.takeover=4s";

  private static final int SERVERS = 3;

  /// Time between two messages of a writer.
  private static final Duration WRITE_INTERVAL = Duration.ofMillis(20);

  /// Number of undisturbed messages before each kill, and while one server is alone.
  private static final int MESSAGES_BEFORE_KILL = 200;

  private final ClusterDrill drill;
  private final Narrator narrator;
  private final Rounds rounds;
  private final List<Duration> first = new ArrayList<>();
  private final List<Duration> second = new ArrayList<>();

  private LastSurvivor(ClusterDrill drill, Narrator narrator) {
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
    List<String> all = new ArrayList<>(List.of(TAKEOVER));
    all.addAll(sets);
    try (ClusterDrill drill = ClusterDrill.of(SERVERS, all);
        var _ = drill.cluster().closeOnSignal(narrator)) {
      return new LastSurvivor(drill, narrator).run(rounds, writers);
    }
  }

  private boolean run(Optional<Integer> number, int writers)
      throws IOException, InterruptedException, SQLException {
    narrator.chapter(
        "Three servers in %s, %d writers. Each round kills two, one after the other (kill -9): the"
                .formatted(drill.cluster().directory(), writers)
            + " third continues alone. Both are restarted, and all three databases are compared.");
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
    // Wait right before each kill, because a backup may fall behind on a busy machine.
    rounds.awaitTolerated(1);
    Failover one = drill.awaitFailover(drill.killPrimary());
    rounds.awaitMessages(MESSAGES_BEFORE_KILL);
    ClusterStatus.Response pair = rounds.awaitTolerated(1);
    // Alternates between the primary and the backup of the remaining two.
    ServerId victim =
        round % 2 == 1 ? pair.member().id() : backup(pair.member().id(), one.killed());
    Failover two =
        drill.awaitFailover(
            new ClusterDrill.Crash(victim, pair.status().term(), drill.cluster().kill(victim)));
    Member survivor = member(two.successor());
    rounds.awaitSolo(survivor);
    rounds.awaitMessages(MESSAGES_BEFORE_KILL);
    restartBoth(round, one.killed(), two.killed());
    drill.awaitAllUp();
    rounds.awaitTolerated(1);
    rounds.awaitRescued();
    LossCheck.Report report = drill.compare();
    List<String> faults = rounds.faults(report);
    first.addAll(one.waits());
    second.addAll(two.waits());
    String line =
        String.format(
            Locale.ROOT,
            "round %2d: killed %s, writes resumed after %d ms; killed %s, and %s alone after %d ms;"
                + " both restarted: %s messages, %s",
            round,
            one.killed(),
            one.median().toMillis(),
            two.killed(),
            two.successor(),
            two.median().toMillis(),
            Narrator.grouped(report.messages()),
            faults.isEmpty() ? "equal on all three" : "WITH FAULTS");
    if (!rounds.report(line, faults)) {
      return false;
    }
    drill.resumeLoad();
    return true;
  }

  /// Restarts both servers, in a different order each round. The server that was killed first lacks
  /// later writes and must not become primary.
  private void restartBoth(int round, ServerId killedFirst, ServerId killedLast)
      throws IOException, InterruptedException, DrillException {
    switch (round % 3) {
      case 0 -> {
        drill.restart(List.of(killedLast));
        rounds.awaitMessages(MESSAGES_BEFORE_KILL);
        drill.restart(List.of(killedFirst));
      }
      case 1 -> drill.restart(List.of(killedFirst, killedLast));
      default -> {
        drill.restart(List.of(killedFirst));
        rounds.awaitMessages(MESSAGES_BEFORE_KILL);
        drill.restart(List.of(killedLast));
      }
    }
  }

  private ServerId backup(ServerId primary, ServerId dead) {
    return drill.cluster().members().stream()
        .map(Member::id)
        .filter(id -> !id.equals(primary) && !id.equals(dead))
        .findFirst()
        .orElseThrow();
  }

  private Member member(ServerId id) {
    return drill.cluster().members().stream()
        .filter(member -> member.id().equals(id))
        .findFirst()
        .orElseThrow();
  }

  private void conclude() {
    narrator.say(
        String.format(
            Locale.ROOT,
            "Write outage as seen by clients: after the first crash median %d ms, longest %d"
                + " ms; after the second, which includes %s, median %d ms, longest %d ms.",
            Failover.median(first).toMillis(),
            Collections.max(first).toMillis(),
            TAKEOVER.substring(0, TAKEOVER.indexOf('=')),
            Failover.median(second).toMillis(),
            Collections.max(second).toMillis()));
  }
}
