package holdfast.demo;

import static holdfast.api.RequestHeader.PLAIN;
import static holdfast.demo.SteadyLoad.RECOVERY_TIMEOUT;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.client.ChatClient;
import holdfast.client.ChatException;
import holdfast.client.DirectClient;
import holdfast.demo.ClusterDrill.Failover;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/// The check behind test-scripts/kill-two-of-five.sh. Each round kills two of five servers under
/// load, restarts them, and compares all five databases. A last step checks that replication is
/// synchronous, which crashes cannot show: on one machine, the backups get every entry at once.
public final class KillTwo extends Scenario {
  /// The number of frozen backups that leaves the primary without a majority.
  private static final int FROZEN = 3;

  /// Maximum number of attempts to write before the primary steps down.
  private static final int ATTEMPTS_MAX = 5;

  private static final String SENDER = "checker";
  private static final String PASSWORD = "password of checker";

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
    startUnderLoad(writers);
  }

  @Override
  void round(int round) throws InterruptedException, DrillException, IOException, SQLException {
    awaitMessages();
    Failover first = killPrimary();
    awaitMessages();
    Failover second = killPrimary();
    restart(first.killed());
    restart(second.killed());
    drill.awaitAllUp();
    String events =
        "killed %s and %s; writes resumed after %s and %s"
            .formatted(first.killed(), second.killed(), record(first), record(second));
    report(round, events, compare());
    drill.resumeLoad();
  }

  @Override
  void finish() throws DrillException, IOException, InterruptedException, SQLException {
    try (ChatClient client =
        SteadyLoad.signUp(SENDER, PASSWORD, drill.primary(), new ChatClient.Listener() {})) {
      boolean isShown = false;
      for (int attempt = 1; !isShown; attempt++) {
        if (attempt > ATTEMPTS_MAX) {
          throw new DrillException(
              "the primary stepped down before each write; the machine may be overloaded");
        }
        String text = "frozen-" + attempt;
        var send =
            new ClientRequest.Send(RequestHeader.of(text), "@" + SENDER, text, Optional.empty());
        isShown = writeWithoutMajority(drill.primary(), send);
        narrator.aside("retrying the write with the same request_id");
        var sent = SteadyLoad.await(client.ask(send, OkPayload.Sent.class), "the retry failed");
        drill.acknowledged().add(SENDER, text, sent.seq());
        drill.awaitAllUp();
      }
    }
    List<String> faults = compare().faults();
    if (!faults.isEmpty()) {
      throw new DrillException(String.join("\n  ", faults));
    }
    narrator.good(
        "replication is synchronous: no OK without a majority, and the retry is stored once");
  }

  /// Sends a write to the primary while a majority is frozen. Returns false if the primary had
  /// already stepped down, in which case the attempt shows nothing.
  ///
  /// @throws DrillException if the write is acknowledged
  private boolean writeWithoutMajority(Member primary, ClientRequest.Send send)
      throws DrillException, IOException, InterruptedException {
    List<ServerId> backups =
        drill.cluster().members().stream()
            .map(Member::id)
            .filter(id -> !id.equals(primary.id()))
            .limit(FROZEN)
            .toList();
    boolean isPrimary = false;
    try (var direct = DirectClient.open(primary.host(), primary.clientPort(), RECOVERY_TIMEOUT)) {
      var login = ClientRequest.Login.byPassword(PLAIN, SENDER, PASSWORD);
      direct.askWithRetries(login, OkPayload.LoggedIn.class, RECOVERY_TIMEOUT);
      narrator.aside(
          "freezing the backups %s, and writing to server %s, the primary"
              .formatted(backups, primary.id()));
      for (ServerId id : backups) {
        drill.cluster().pause(id);
      }
      var hello = new ClientRequest.Hello(PLAIN, Optional.empty(), Optional.empty());
      isPrimary =
          direct.ask(hello, OkPayload.Hello.class, RECOVERY_TIMEOUT).role().equals("PRIMARY");
      direct.ask(send, OkPayload.Sent.class, RECOVERY_TIMEOUT);
      throw new DrillException(
          "replication is not synchronous: server %s acknowledged a write without a majority"
              .formatted(primary.id()));
    } catch (ChatException.Rejected e) {
      // Any other error means that the write did not enter the log.
      boolean isShown = isPrimary && e.code() == ErrorCode.TIMEOUT;
      narrator.aside(
          isShown
              ? "no OK: the write timed out"
              : "too late (" + e.code() + "): this step will be repeated");
      return isShown;
    } finally {
      narrator.aside("resuming the backups");
      for (ServerId id : backups) {
        drill.cluster().resume(id);
      }
    }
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
