package holdfast.demo;

import holdfast.demo.ClusterDrill.Failover;
import holdfast.operate.ClusterStatus;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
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

/// Base class of the drills. Runs their rounds, and stops at the first failure. After a failure,
/// logs and databases are kept for analysis.
public abstract class Scenario {
  /// Time between two messages of a writer.
  static final Duration WRITE_INTERVAL = Duration.ofMillis(20);

  /// Number of undisturbed messages between two steps.
  private static final long MESSAGES_BETWEEN_STEPS = 200;

  /// Unless the number of rounds is given, a round starts only if it should end within this time.
  private static final Duration DEFAULT_DURATION = Duration.ofSeconds(75);

  /// The usual duration of the start, and of most drills' rounds, on two cores.
  private static final long ROUND_SECONDS = 20;

  final ClusterDrill drill;
  final Narrator narrator;

  Scenario(ClusterDrill drill, Narrator narrator) {
    this.drill = drill;
    this.narrator = narrator;
  }

  /// Says what a round does.
  abstract String description();

  long roundSeconds() {
    return ROUND_SECONDS;
  }

  /// Starts the servers and the load.
  abstract void prepare() throws DrillException, IOException, InterruptedException;

  /// Runs one round, and ends it with [#report].
  abstract void round(int round)
      throws DrillException, IOException, InterruptedException, SQLException;

  /// Runs any checks that follow the last round.
  void finish() throws DrillException, IOException, InterruptedException, SQLException {}

  /// Sums up the rounds after all have succeeded.
  abstract String summary();

  /// Returns true if all rounds succeeded.
  ///
  /// @param rounds empty for as many as fit into `DEFAULT_DURATION`, but at least one
  public boolean run(Optional<Integer> rounds)
      throws IOException, InterruptedException, SQLException {
    narrator.chapter(description());
    narrator.say(
        rounds
            .map(n ->
                "This takes about %d s on two cores.".formatted(ROUND_SECONDS + n * roundSeconds()))
            .orElse("This takes a minute or two. For a longer run, pass the number of rounds."));
    long deadline = System.nanoTime() + DEFAULT_DURATION.toNanos();
    Thread reporter =
        narrator.reportSilences(() -> drill.progress().current().orElse("still running"));
    try (var _ = drill.cluster().closeOnSignal(narrator)) {
      narrator.aside("starting " + drill.cluster().members().size() + " servers");
      prepare();
      int done = 0;
      for (boolean more = true; more; ) {
        long begun = System.nanoTime();
        round(++done);
        long now = System.nanoTime();
        more = rounds.isPresent() ? done < rounds.get() : now - begun < deadline - now;
      }
      finish();
      narrator.good(
          "%d %s: no acknowledged message lost, duplicated or reordered"
              .formatted(done, done == 1 ? "round" : "rounds"));
      narrator.say(summary());
      return true;
    } catch (DrillException e) {
      narrator.bad("FAILED: " + e.getMessage());
      narrator.say("Logs and databases are kept in " + drill.cluster().directory());
      drill.cluster().keepFiles();
      return false;
    } finally {
      reporter.interrupt();
    }
  }

  /// Prints the `events` of a round and its result.
  ///
  /// @throws DrillException if there are faults, or rescued writes could not be replayed
  void report(int round, String events, LossCheck.Report result) throws DrillException {
    String line = "round %2d: %s; %,d messages".formatted(round, events, result.messages());
    List<String> faults = new ArrayList<>(result.faults());
    long unreplayable = rows("SELECT count(*) FROM unreplayable");
    if (unreplayable > 0) {
      faults.add(unreplayable + " writes could not be replayed");
    }
    if (!faults.isEmpty()) {
      throw new DrillException(line + "\n  " + String.join("\n  ", faults));
    }
    narrator.say(line + ", equal on all servers");
  }

  /// Starts the servers, and then the writers.
  void startUnderLoad(int writers) throws DrillException, IOException, InterruptedException {
    ServerId primary = drill.startAll().member().id();
    narrator.aside("server %s is the primary; signing up %d writers".formatted(primary, writers));
    drill.startLoad(writers, WRITE_INTERVAL);
  }

  /// Kills the primary, and waits until writes resume.
  Failover killPrimary() throws InterruptedException, DrillException {
    return awaitFailover(drill.killPrimary(), "the primary");
  }

  /// Announces a crash, and waits until writes resume.
  Failover awaitFailover(ClusterDrill.Crash crash, String role)
      throws InterruptedException, DrillException {
    narrator.aside("killing server %s, %s".formatted(crash.id(), role));
    Failover failover = drill.awaitFailover(crash);
    narrator.aside("writes continue, with server " + failover.successor() + " as the primary");
    return failover;
  }

  void restart(ServerId id) throws IOException {
    narrator.aside("restarting server " + id);
    drill.restart(List.of(id));
  }

  LossCheck.Report compare() throws InterruptedException, DrillException, SQLException {
    narrator.aside("comparing the databases");
    return drill.compare();
  }

  /// Waits until `MESSAGES_BETWEEN_STEPS` more messages are acknowledged.
  void awaitMessages() throws InterruptedException, DrillException {
    long wanted = drill.acknowledged().count() + MESSAGES_BETWEEN_STEPS;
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
