package holdfast.tools;

import holdfast.demo.ClusterDrill;
import holdfast.demo.DrillException;
import holdfast.demo.LossCheck;
import holdfast.demo.Narrator;
import holdfast.operate.ClusterStatus;
import holdfast.operate.Poll;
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
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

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
  boolean run(int rounds, Preparation preparation, Round round)
      throws IOException, InterruptedException, SQLException {
    try {
      preparation.run();
      for (int number = 1; number <= rounds; number++) {
        if (!round.run(number)) {
          return keepFiles();
        }
      }
      return true;
    } catch (DrillException e) {
      narrator.bad("FAILED: " + e.getMessage());
      return keepFiles();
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
  void awaitMessages(int messages) throws InterruptedException, DrillException, SQLException {
    int wanted = drill.acknowledged().count() + messages;
    await("%d more messages".formatted(messages), () -> drill.acknowledged().count() >= wanted);
  }

  /// Waits until the cluster tolerates at least `failures` failures. Returns the primary's status.
  ClusterStatus.Response awaitTolerated(int failures) throws InterruptedException, DrillException {
    return Poll.until(
            TIMEOUT,
            () -> drill.status().primary().filter(p -> p.status().failuresTolerated() >= failures))
        .orElseThrow(
            () -> new DrillException("the cluster does not tolerate " + failures + " failures"));
  }

  /// Waits until server `member` reports that it continues alone.
  void awaitSolo(Member member) throws InterruptedException, DrillException, SQLException {
    await(
        "server " + member.id() + " to continue alone",
        () -> drill.status().of(member).filter(response -> response.status().solo()).isPresent());
  }

  /// Waits until all rescued writes from other timelines have been replayed.
  void awaitRescued() throws InterruptedException, DrillException, SQLException {
    await(
        "the replay of all rescued writes",
        () -> rows("SELECT count(*) FROM rescued WHERE done = 0") == 0);
  }

  /// Returns the faults in `report`, plus one if any rescued writes could not be replayed.
  List<String> faults(LossCheck.Report report) throws SQLException {
    List<String> faults = new ArrayList<>(report.faults());
    long unreplayable = rows("SELECT count(*) FROM unreplayable");
    if (unreplayable > 0) {
      faults.add(unreplayable + " writes could not be replayed");
    }
    return faults;
  }

  private long rows(String query) throws SQLException {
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

  private interface Condition {
    boolean holds() throws SQLException, InterruptedException;
  }

  private static void await(String what, Condition condition)
      throws InterruptedException, DrillException, SQLException {
    if (Poll.until(TIMEOUT, () -> condition.holds() ? Optional.of(what) : Optional.empty())
        .isEmpty()) {
      throw new DrillException(
          "timed out waiting for %s after %d s".formatted(what, TIMEOUT.toSeconds()));
    }
  }
}
