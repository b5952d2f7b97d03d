package holdfast.demo;

import holdfast.operate.ClusterStatus;
import holdfast.replication.log.Member;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Runs the rounds of a check, and stops at the first failure. After a failure, logs and databases
/// are kept for analysis.
final class Rounds {
  /// Unless the number of rounds is given, a round starts only if it should end within this time.
  private static final Duration DEFAULT_DURATION = Duration.ofSeconds(75);

  /// The usual duration of a round on two cores.
  private static final long ROUND_SECONDS = 20;

  private final ClusterDrill drill;
  private final Narrator narrator;

  Rounds(ClusterDrill drill, Narrator narrator) {
    this.drill = drill;
    this.narrator = narrator;
  }

  /// Runs before the first round.
  @FunctionalInterface
  interface Preparation {
    void run() throws DrillException, IOException, InterruptedException, SQLException;
  }

  /// One round.
  @FunctionalInterface
  interface Round {
    /// Runs the round and reports any faults. Returns true if it succeeded.
    boolean run(int number) throws DrillException, IOException, InterruptedException, SQLException;
  }

  /// Returns true if all rounds succeeded.
  ///
  /// @param rounds empty for as many as fit into `DEFAULT_DURATION`, but at least one
  boolean run(Optional<Integer> rounds, Preparation preparation, Round round)
      throws IOException, InterruptedException, SQLException {
    narrator.say(
        rounds
            .map(n -> "This takes about %d s on two cores.".formatted((n + 1L) * ROUND_SECONDS))
            .orElse("This takes about a minute. For a longer run, pass the number of rounds."));
    long deadline = System.nanoTime() + DEFAULT_DURATION.toNanos();
    Thread reporter =
        narrator.reportSilences(() -> drill.progress().current().orElse("still running"));
    try {
      preparation.run();
      int done = 0;
      for (boolean more = true; more; ) {
        long begun = System.nanoTime();
        if (!round.run(++done)) {
          return keepFiles();
        }
        long now = System.nanoTime();
        more = rounds.isPresent() ? done < rounds.get() : now - begun < deadline - now;
      }
      narrator.good(
          "%d %s: no acknowledged message lost, duplicated or reordered"
              .formatted(done, done == 1 ? "round" : "rounds"));
      return true;
    } catch (DrillException e) {
      narrator.bad("FAILED: " + e.getMessage());
      return keepFiles();
    } finally {
      reporter.interrupt();
    }
  }

  /// Reports a round. Returns true if there are no faults.
  boolean report(String line, List<String> faults) {
    if (faults.isEmpty()) {
      narrator.say(line);
      return true;
    }
    narrator.bad(line);
    faults.forEach(narrator::bad);
    return false;
  }

  private boolean keepFiles() {
    narrator.say("Logs and databases are kept in " + drill.cluster().directory());
    drill.cluster().keepFiles();
    return false;
  }

  /// Waits until `messages` more messages are acknowledged.
  void awaitMessages(int messages) throws InterruptedException, DrillException {
    long wanted = (long) drill.acknowledged().count() + messages;
    drill.progress().await("more messages", () -> wanted - drill.acknowledged().count());
  }

  /// Waits until the cluster tolerates at least `failures` failures. Returns the primary's status.
  ClusterStatus.Response awaitTolerated(int failures) throws InterruptedException, DrillException {
    return drill.awaitPrimary(
        "the cluster to tolerate another failure", p -> p.status().failuresTolerated() >= failures);
  }

  /// Waits until server `member` reports that it continues alone.
  void awaitSolo(Member member) throws InterruptedException, DrillException {
    drill
        .progress()
        .await(
            "server " + member.id() + " to continue alone",
            () -> drill.status().of(member).filter(own -> own.status().solo()).isPresent() ? 0 : 1);
  }

  /// Waits until all rescued writes from other timelines have been replayed.
  void awaitRescued() throws InterruptedException, DrillException {
    String waiting = "SELECT count(*) FROM rescued WHERE done = 0";
    drill.progress().await("the replay of all rescued writes", () -> rows(waiting));
  }

  /// Returns the faults in `report`, plus one if any rescued writes could not be replayed.
  List<String> faults(LossCheck.Report report) {
    List<String> faults = new ArrayList<>(report.faults());
    long unreplayable = rows("SELECT count(*) FROM unreplayable");
    if (unreplayable > 0) {
      faults.add(unreplayable + " writes could not be replayed");
    }
    return faults;
  }

  private long rows(String query) {
    long rows = 0;
    for (Path main : drill.cluster().databases().values()) {
      Path file = main.resolveSibling("rescued.db");
      // The file is created when a server leaves a timeline. Its tables follow a moment later.
      if (!Files.exists(file)) {
        continue;
      }
      try (Connection database = LossCheck.open(file);
          Statement statement = database.createStatement();
          ResultSet row = statement.executeQuery(query)) {
        rows += row.next() ? row.getLong(1) : 0;
      } catch (SQLException e) {
        rows++;
      }
    }
    return rows;
  }
}
