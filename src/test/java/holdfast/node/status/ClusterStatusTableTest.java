package holdfast.node.status;

import static holdfast.server.TestCore.ONE;
import static holdfast.server.TestCore.THREE;
import static holdfast.server.TestCore.TWO;
import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.NoLink;
import holdfast.api.ServerStatus;
import holdfast.api.TestPayloads;
import holdfast.replication.Event;
import holdfast.replication.PeerMessage;
import holdfast.replication.PeerMessage.ElectionTiming;
import holdfast.replication.ReplicaSettings;
import holdfast.replication.TestEvents;
import holdfast.replication.log.ServerId;
import holdfast.server.TestCore;
import holdfast.wire.peer.PeerFrame;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/// Tests the status table of server 1, a backup.
final class ClusterStatusTableTest {
  private final TestCore core = new TestCore(ReplicaSettings.defaults(), 1, "1 2 3");
  private long nanos;
  private final ClusterStatusTable table =
      new ClusterStatusTable(ONE, "1", () -> nanos, 10_000_000);

  @Test
  void aBackupShowsWhatThePrimaryKnowsWhileItHasOne() {
    core.receive(TWO, new PeerMessage.Heartbeat(core.replica.term(), 1, 1, ElectionTiming.UNKNOWN));
    assertEquals(0, table.failuresTolerated(core.replica), "nothing is reported yet");
    table.onPrimaryReport(new PeerFrame.ClusterReport(List.of(), 1, 0));
    assertEquals(1, table.failuresTolerated(core.replica));
    core.step(new Event.PeerDied(TWO));
    assertEquals(0, table.failuresTolerated(core.replica));
  }

  @Test
  void primaryKeepsEntriesForRespondingVotersAndANewPrimaryForAll() {
    ReplicaSettings settings = ReplicaSettings.defaults();
    core.winElection();
    core.hold(TWO);
    core.beat(TWO);
    assertEquals(0, table.heldByVoters(core.replica), "server 3 may still answer");
    for (int i = 0; i <= settings.electionTicksMax() / settings.heartbeatTicks(); i++) {
      core.beat(TWO);
    }
    assertEquals(2, table.heldByVoters(core.replica), "server 3 is away");
    core.beat(TWO, THREE);
    core.receive(THREE, new PeerMessage.ReplicateAck(core.replica.term(), 1));
    assertEquals(1, table.heldByVoters(core.replica));
    core.step(new Event.PeerDied(THREE));
    assertEquals(2, table.heldByVoters(core.replica));
  }

  @Test
  void aBackupKeepsEntriesForVotersThatThePrimaryReportsAsUp() {
    core.receive(TWO, new PeerMessage.Heartbeat(1, 1, 1, ElectionTiming.UNKNOWN));
    assertEquals(0, table.heldByVoters(core.replica), "nothing is reported yet");
    report(row(TWO, true, 9), row(THREE, false, 5));
    assertEquals(Long.MAX_VALUE, table.heldByVoters(core.replica));
    report(row(TWO, true, 9), row(THREE, true, 5));
    assertEquals(5, table.heldByVoters(core.replica));
    core.receive(TWO, new PeerMessage.Heartbeat(2, 1, 1, ElectionTiming.UNKNOWN));
    assertEquals(0, table.heldByVoters(core.replica), "the report is of an earlier term");
  }

  @Test
  void aBackupPausesCompactionForAFollowingVoterThatItHasAlreadyPassed() {
    core.receive(TWO, new PeerMessage.Heartbeat(1, 1, 1, ElectionTiming.UNKNOWN));
    core.replica.onCompacted(core.replica.last());
    report(row(TWO, true, 9), row(THREE, true, 0, 200));
    assertEquals(0, table.heldByVoters(core.replica));
    report(row(TWO, true, 9), row(THREE, true, 0, 60_000));
    assertEquals(Long.MAX_VALUE, table.heldByVoters(core.replica), "server 3 needs a snapshot");
  }

  private void report(ServerStatus... rows) {
    table.onPrimaryReport(new PeerFrame.ClusterReport(List.of(rows), 1, 0));
  }

  /// Returns the row of a voter in term 1 that has applied its whole log.
  private static ServerStatus row(ServerId id, boolean up, long index) {
    return row(id, up, index, 0);
  }

  private static ServerStatus row(ServerId id, boolean up, long index, long lagMs) {
    return new ServerStatus(
        id.toString(),
        "localhost",
        1,
        2,
        "BACKUP",
        1,
        up,
        index,
        index,
        index,
        true,
        lagMs,
        0,
        "1",
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  @Test
  void reasonForHavingNoPrimaryDistinguishesDownServersFromADifferentSecret() {
    core.step(new Event.PeerDied(TWO));
    PeerConditions conditions = table.conditions();
    conditions.onNoLink(TWO, NoLink.DOWN);
    conditions.onNoLink(
        new ServerId(3),
        new NoLink(NoLink.Cause.MISCONFIGURED, "runs, but is not linked: its secret differs"));
    assertMentions(why(), "1 of 3", "needs 2", "start server 2", "server 3", "secret");
    conditions.onRejection(TWO, "its disk is not mounted");
    assertMentions(
        why(), "1 of 3", "needs 2; server 2", "its disk is not mounted", "server 3", "secret");
  }

  @Test
  void serverWithAWrongAddressIsNamedWithBothAddresses() {
    core.step(new Event.PeerDied(TWO));
    PeerConditions conditions = table.conditions();
    conditions.onNoLink(TWO, NoLink.DOWN);
    conditions.onInbound(TWO, Optional.of("10.0.0.9"));
    assertTrue(why().orElseThrow().contains("server 2 runs at 10.0.0.9, but"), why()::toString);
    table.linkUp(TWO);
    table.linkUp(new ServerId(3));
    conditions.onInbound(TWO, Optional.empty());
    assertTrue(why().orElseThrow().contains("an election is in progress"));
    nanos = TimeUnit.SECONDS.toNanos(6);
    assertMentions(why(), "server 1", "receives nothing", "2, 3");
  }

  @Test
  void machineThatLostPowerIsNotReportedAsRunning() {
    core.step(new Event.PeerDied(TWO));
    PeerConditions conditions = table.conditions();
    conditions.onInbound(TWO, Optional.of("10.0.0.2"));
    table.linkDown(TWO);
    conditions.onNoLink(TWO, NoLink.DOWN);
    assertEquals(Optional.of("is down: start it"), conditions.noLink(TWO).map(NoLink::text));
    conditions.onFrame(TWO);
    assertTrue(conditions.noLink(TWO).orElseThrow().text().contains("runs at 10.0.0.2, but"));
  }

  @Test
  void theLagOfASilentServerGrows() {
    core.winElection();
    table.onAck(
        TWO,
        TestEvents.heartbeatAck(core.replica.term(), 1, 0, 0),
        new PeerFrame.Report(
            5,
            0,
            0,
            "",
            0,
            "1",
            Optional.empty(),
            0,
            Optional.empty(),
            Optional.empty(),
            Optional.empty()),
        TimeUnit.SECONDS.toNanos(10));
    core.step(new Event.PeerDied(TWO));
    ClusterStatusTable.Own own =
        new ClusterStatusTable.Own(0, 0, 0, 0, 0, TestPayloads.stats(0, 0, 0, Optional.empty()));
    List<Long> lags =
        table.rows(core.replica, own, TimeUnit.SECONDS.toNanos(40)).stream()
            .map(ServerStatus::lagMs)
            .toList();
    assertEquals(List.of(0L, 30_005L, 40_000L), lags);
  }

  @Test
  void warningsOfOtherServersAreShownWhileTheyAreResent() {
    PeerConditions conditions = table.conditions();
    Condition full = new Condition.DiskFull(TWO);
    conditions.onWarnings(TWO, Warning.frame(1, List.of(full)), 0);
    assertEquals(List.of(Warning.own(full)), conditions.warnings(PeerConditions.EXPIRY_NANOS - 1));
    assertEquals(List.of(), conditions.warnings(PeerConditions.EXPIRY_NANOS));
  }

  private Optional<String> why() {
    return table.why(core.replica).map(Condition::text);
  }
}
