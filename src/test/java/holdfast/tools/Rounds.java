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

/// Runs rounds of a check until one fails. Then logs and databases are kept for analysis.
final class Rounds {
  private static final Duration PATIENCE = Duration.ofSeconds(60);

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
    /// Returns true if the round succeeded. Faults have been reported by then.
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

  /// Waits until that many more messages are acknowledged.
  void awaitMessages(int messages) throws InterruptedException, DrillException, SQLException {
    int wanted = drill.acknowledged().count() + messages;
    await("%d more messages".formatted(messages), () -> drill.acknowledged().count() >= wanted);
  }

  /// Waits until the cluster tolerates that many failures. Returns the primary's status.
  ClusterStatus.Response awaitTolerated(int failures) throws InterruptedException, DrillException {
    return Poll.until(
            PATIENCE,
            () -> drill.status().primary().filter(p -> p.status().failuresTolerated() >= failures))
        .orElseThrow(() -> new DrillException("not " + failures + " more failures tolerated"));
  }

  /// Waits until server `member` reports that it continues alone.
  void awaitSolo(Member member) throws InterruptedException, DrillException, SQLException {
    await(
        "server " + member.id() + " alone",
        () -> drill.status().of(member).filter(answer -> answer.status().solo()).isPresent());
  }

  /// Waits until no disk has writes of another timeline that are still to be logged again.
  void awaitRescued() throws InterruptedException, DrillException, SQLException {
    await(
        "every write of the other timeline",
        () -> rows("SELECT count(*) FROM rescued WHERE done = 0") == 0);
  }

  /// Returns the faults after servers that were alone have been merged.
  List<String> faults(LossCheck.Report report) throws SQLException {
    List<String> faults = new ArrayList<>(report.faults());
    long unreplayable = rows("SELECT count(*) FROM unreplayable");
    if (unreplayable > 0) {
      faults.add(unreplayable + " writes could not be logged again");
    }
    return faults;
  }

  private long rows(String query) throws SQLException {
    long rows = 0;
    for (Path main : drill.cluster().databases().values()) {
      Path file = main.resolveSibling("rescued.db");
      // It is created, and then given its tables, when a server leaves a timeline.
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
    if (Poll.until(PATIENCE, () -> condition.holds() ? Optional.of(what) : Optional.empty())
        .isEmpty()) {
      throw new DrillException("not %s within %d s".formatted(what, PATIENCE.toSeconds()));
    }
  }
}
