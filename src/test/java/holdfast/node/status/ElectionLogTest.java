package holdfast.node.status;

import static holdfast.server.TestCore.ONE;
import static holdfast.server.TestCore.THREE;
import static holdfast.server.TestCore.TWO;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.OkPayload;
import holdfast.replication.Event;
import holdfast.replication.PeerMessage;
import holdfast.replication.PeerMessage.ElectionTiming;
import holdfast.replication.ReplicaSettings;
import holdfast.replication.Role;
import holdfast.server.TestCore;
import holdfast.util.LogLines;
import holdfast.util.Steps;
import holdfast.wire.ClientCodec;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// Tests server 1 of three, in term 1. A tick takes 10 ms.
final class ElectionLogTest {
  /// The wall clock when `nowMs` was 0.
  private static final long WALL_MS = 1_800_000_000_000L;

  private final TestCore core = new TestCore(ReplicaSettings.defaults(), 1, "1 2 3");
  private final LogLines lines = new LogLines(ElectionLog.class);
  private long nowMs = 1_000;
  private final ElectionHistory history =
      new ElectionHistory(() -> Instant.ofEpochMilli(WALL_MS + nowMs));
  private final ElectionLog log =
      new ElectionLog(ONE, () -> TimeUnit.MILLISECONDS.toNanos(nowMs), history);

  @AfterEach
  void close() {
    lines.close();
  }

  private void tick() {
    nowMs += 10;
    core.tick(1);
    log.afterStep(core.replica);
  }

  private void heartbeat(long term) {
    log.onHeartbeat(TWO);
    core.receive(TWO, new PeerMessage.Heartbeat(term, 0, 1, ElectionTiming.UNKNOWN));
    log.afterStep(core.replica);
  }

  private void vote(boolean preVote) {
    PeerMessage.VoteResponse vote = new PeerMessage.VoteResponse(2, preVote, Optional.empty());
    log.onVote(THREE, vote);
    core.receive(THREE, vote);
    log.afterStep(core.replica);
  }

  /// Returns the only line logged since the last call.
  private String line() {
    List<String> taken = lines.take();
    assertEquals(1, taken.size(), taken.toString());
    return taken.getFirst();
  }

  private static void assertStates(String line, String... facts) {
    for (String fact : facts) {
      assertTrue(line.contains(fact), line + " lacks " + fact);
    }
  }

  @Test
  void silentPrimaryIsLoggedWithTheTimeAndTheElectionWithItsVotes() {
    heartbeat(1);
    assertStates(line(), "INFO", "BACKUP in term 1", "server 2 is primary");
    long lastContactMs = nowMs;
    Steps.until(() -> core.replica.role() != Role.BACKUP, () -> tick());
    long silentMs = nowMs - lastContactMs;
    assertStates(line(), "WARN server 2 is no longer primary in term 1", silentMs + " ms");
    nowMs += 7;
    vote(true);
    vote(false);
    assertStates(
        line(), "PRIMARY in term 2", "2 of 3 voters (1, 3)", "no primary for " + (silentMs + 7));
  }

  @Test
  void historyHasTheEndOfOneTermAndTheVotesOfTheNext() {
    heartbeat(1);
    long lastContactMs = nowMs;
    OkPayload.Election first =
        new OkPayload.Election(
            1, "2", WALL_MS + lastContactMs, List.of(), Optional.empty(), Optional.empty());
    assertEquals(List.of(first), history.payload().elections());
    Steps.until(() -> core.replica.role() != Role.BACKUP, () -> tick());
    long silentMs = nowMs - lastContactMs;
    nowMs += 7;
    vote(true);
    vote(false);
    OkPayload.PrimaryLoss loss =
        new OkPayload.PrimaryLoss(WALL_MS + lastContactMs, "no heartbeat for " + silentMs + " ms");
    OkPayload.Election second =
        new OkPayload.Election(
            2,
            "1",
            WALL_MS + nowMs,
            List.of("1", "3"),
            Optional.of(silentMs + 7),
            Optional.empty());
    assertEquals(
        new OkPayload.Elections(WALL_MS + nowMs, List.of(first.withEnd(loss), second)),
        history.payload());
  }

  @Test
  void historyIsBounded() {
    for (int term = 1; term <= 3 * ElectionHistory.TERMS_MAX; term++) {
      history.onElected(term, TWO, List.of(), Optional.of(0L));
      history.onLost(0, "x".repeat(5_000));
    }
    List<OkPayload.Election> kept = history.payload().elections();
    assertEquals(ElectionHistory.TERMS_MAX, kept.size());
    assertEquals(3 * ElectionHistory.TERMS_MAX, kept.getLast().term());
    int bytes = ClientCodec.ok(Optional.empty(), history.payload()).length;
    assertTrue(bytes < 128 << 10, "no smaller frame.max.bytes can be set, but they take " + bytes);
  }

  @Test
  void aLateVoteOfAnEarlierTermDoesNotClearTheNewOnes() {
    log.onVote(THREE, new PeerMessage.VoteResponse(2, false, Optional.empty()));
    log.onVote(TWO, new PeerMessage.VoteResponse(1, false, Optional.empty()));
    core.winElection();
    log.afterStep(core.replica);
    assertStates(line(), "in term 2", "elected by 2 of 3 voters (1, 3)");
  }

  @Test
  void attemptsWithoutAMajorityAreNotLogged() {
    heartbeat(1);
    for (int i = 0; i < 10_000; i++) {
      tick();
    }
    assertEquals(2, lines.take().size());
  }

  @Test
  void exitedProcessIsLoggedAsTheCause() {
    heartbeat(1);
    lines.take();
    log.onPeerDied(TWO);
    core.step(new Event.PeerDied(TWO));
    log.afterStep(core.replica);
    assertStates(line(), "WARN", "server 2 is no longer primary", "its process has exited");
  }

  @Test
  void transferIsNotLoggedAsAWarning() {
    heartbeat(1);
    lines.take();
    PeerMessage.RequestVote request =
        new PeerMessage.RequestVote(2, false, true, core.replica.last());
    log.onMessage(THREE, request);
    core.receive(THREE, request);
    log.afterStep(core.replica);
    assertStates(line(), "INFO", "transferring the role to server 3");
  }

  @Test
  void primaryWithoutAMajorityStatesWhyItStepsDown() {
    core.winElection();
    log.afterStep(core.replica);
    lines.take();
    Steps.until(() -> core.replica.role() != Role.PRIMARY, () -> tick());
    assertStates(
        line(),
        "WARN server 1 is no longer primary",
        "fewer than 2 of 3 voters",
        "server 3 has not responded");
    nowMs += 310;
    log.onHeartbeatAck(THREE);
    assertStates(line(), "INFO", "server 3 responded late", "310 ms");
    log.onHeartbeatAck(THREE);
    assertEquals(List.of(), lines.take());
  }
}
