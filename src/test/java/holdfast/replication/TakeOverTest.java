package holdfast.replication;

import static holdfast.replication.TestLog.at;
import static holdfast.replication.TestLog.id;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.replication.PeerMessage.Heartbeat;
import holdfast.replication.PeerMessage.TakeOver;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/// Planned hand-over, at the primary (thesis §3.10). `PreVoteTest` tests the successor.
final class TakeOverTest {
  private static final ReplicaSettings SETTINGS = TestServer.SETTINGS;

  /// Returns the primary of three servers that are in sync.
  private static TestServer primaryInSync() {
    TestServer server = TestServer.committedPrimary(3);
    server.tick(SETTINGS.heartbeatTicks());
    server.acknowledgeLastRound(2);
    server.acknowledgeLastRound(3);
    server.takeSent();
    return server;
  }

  @Test
  void takeOverIsSentOnceTheSuccessorHasEverything() {
    TestServer server = primaryInSync();
    server.propose(1, "a");
    server.takeSent();
    server.step(new Event.TakeOverRequested(Optional.of(id(3))));
    assertTrue(server.replica().handingOver());
    assertEquals(List.of(), server.sentTo(3, TakeOver.class));
    server.acknowledge(3);
    assertEquals(List.of(new TakeOver(2)), server.sentTo(3, TakeOver.class));
    assertEquals(List.of(), server.sentTo(2, TakeOver.class));
  }

  @Test
  void duringAHandOverProposalsAreRejectedButReadsAndReplicationContinue() {
    TestServer server = primaryInSync();
    server.propose(1, "a");
    server.step(new Event.TakeOverRequested(Optional.of(id(3))));
    server.takeResponses();
    server.takeSent();
    server.propose(2, "b");
    server.step(new Event.ReadRequested(7));
    server.acknowledgeLastRound(2);
    assertEquals(
        List.of(
            new ReplicaResponse.Rejected(2, ReplicaResponse.Reason.HANDING_OVER),
            new ReplicaResponse.ReadReady(7, 2)),
        server.takeResponses());
    server.acknowledge(2);
    assertEquals(3, server.replica().commitIndex());
  }

  @Test
  void theLiveVoterWithTheHighestMatchIndexTakesOver() {
    TestServer server = TestServer.primary(5);
    server.tick(SETTINGS.heartbeatTicks());
    server.acknowledgeLastRound(2);
    server.acknowledgeLastRound(3);
    server.acknowledgeLastRound(4);
    server.acknowledge(3);
    server.acknowledge(5);
    server.propose(1, "a");
    server.acknowledge(5);
    server.takeSent();
    server.step(new Event.TakeOverRequested(Optional.empty()));
    server.acknowledge(2);
    server.acknowledge(3);
    server.acknowledge(4);
    assertEquals(1, server.sentTo(3, TakeOver.class).size(), "5 has more, but is not up");
    assertEquals(List.of(), server.sentTo(5, TakeOver.class));
  }

  @Test
  void withoutACandidateForTheTakeOverThePrimaryStays() {
    TestServer server = TestServer.committedPrimary(3);
    server.step(new Event.TakeOverRequested(Optional.empty()));
    assertFalse(server.replica().handingOver(), "no voter is up");
    server.step(new Event.TakeOverRequested(Optional.of(id(3))));
    assertFalse(server.replica().handingOver(), "3 has not responded");
    server.step(new Event.TakeOverRequested(Optional.of(id(9))));
    assertFalse(server.replica().handingOver(), "not a member");
    server.step(new Event.TakeOverRequested(Optional.of(id(1))));
    assertFalse(server.replica().handingOver(), "itself");
  }

  @Test
  void aHandOverEndsAfterAnElectionTimeoutWithoutANewTerm() {
    TestServer server = primaryInSync();
    server.step(new Event.TakeOverRequested(Optional.of(id(3))));
    for (int i = 0; i < SETTINGS.electionTicksMax(); i++) {
      assertTrue(server.replica().handingOver(), "after " + i + " ticks");
      server.tick(1);
      if (!server.sentTo(2, Heartbeat.class).isEmpty()) {
        server.acknowledgeLastRound(2);
      }
    }
    assertFalse(server.replica().handingOver());
    server.propose(2, "b");
    assertEquals(List.of(new ReplicaResponse.Appended(2, at(3, 2))), server.takeResponses());
  }

  @Test
  void takeOverIsResentEveryHeartbeatInterval() {
    TestServer server = primaryInSync();
    server.step(new Event.TakeOverRequested(Optional.of(id(3))));
    server.tick(2 * SETTINGS.heartbeatTicks());
    assertEquals(3, server.sentTo(3, TakeOver.class).size());
  }

  private static void report(TestServer server, int peer, long appliedIndex, boolean applyStopped) {
    server.tick(SETTINGS.heartbeatTicks());
    long last = server.replica().last().index();
    server.receive(
        peer,
        new PeerMessage.HeartbeatAck(
            2, server.lastRound(peer), last, appliedIndex, false, applyStopped));
  }

  @Test
  void primaryThatCannotApplyHandsOverOnlyToAVoterThatHasAppliedTheEntry() {
    TestServer server = primaryInSync();
    long applied = server.replica().appliedAndSynced();
    server.step(new Event.ApplyStopped());
    report(server, 2, applied, true);
    // A server before version 1.2 does not report that it has stopped applying.
    report(server, 3, applied, false);
    server.step(new Event.TakeOverRequested(Optional.empty()));
    assertFalse(server.replica().handingOver());
    report(server, 3, applied + 1, false);
    server.step(new Event.TakeOverRequested(Optional.empty()));
    assertEquals(List.of(new TakeOver(2)), server.sentTo(3, TakeOver.class));
  }

  @Test
  void voterThatCannotApplyIsNotInSyncAndDoesNotGetTheRoleBack() {
    TestServer server = primaryInSync();
    report(server, 3, server.replica().appliedAndSynced() - 1, true);
    assertFalse(server.replica().isInSync(id(3)));
    assertEquals(0, server.replica().failuresTolerated());
    server.step(new Event.TakeOverRequested(Optional.of(id(3))));
    assertFalse(server.replica().handingOver());
  }

  @Test
  void theDeathOfTheSuccessorEndsTheHandOver() {
    TestServer server = primaryInSync();
    server.step(new Event.TakeOverRequested(Optional.of(id(3))));
    server.step(new Event.PeerDied(id(2)));
    assertTrue(server.replica().handingOver());
    server.step(new Event.PeerDied(id(3)));
    assertFalse(server.replica().handingOver());
  }
}
