package holdfast.replication;

import static holdfast.replication.TestLog.at;
import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.replication.PeerMessage.Heartbeat;
import holdfast.replication.PeerMessage.RequestVote;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Linearizable reads by read index (thesis §6.4).
final class ReadIndexTest {
  private static final ReplicaSettings SETTINGS = TestServer.SETTINGS;

  @Test
  void aReadWaitsForARoundBegunAfterItArrived() {
    TestServer server = TestServer.committedPrimary(3);
    server.tick(SETTINGS.heartbeatTicks());
    long before = server.lastRound(2);
    server.step(new Event.ReadRequested(7));
    assertEquals(before + 1, server.lastRound(2));
    server.acknowledgeRound(2, before);
    server.acknowledgeRound(3, before);
    assertEquals(List.of(), server.takeResponses());
    server.acknowledgeRound(2, before + 1);
    assertEquals(List.of(new ReplicaResponse.ReadReady(7, 2)), server.takeResponses());
    server.acknowledgeRound(3, before + 1);
    assertEquals(List.of(), server.takeResponses(), "only one response");
  }

  @Test
  void aLaterRoundConfirmsAReadToo() {
    TestServer server = TestServer.committedPrimary(3);
    server.step(new Event.ReadRequested(7));
    server.takeSent();
    server.tick(SETTINGS.heartbeatTicks());
    server.acknowledgeLastRound(3);
    assertEquals(List.of(new ReplicaResponse.ReadReady(7, 2)), server.takeResponses());
  }

  @Test
  void readsOfOneStepShareOneRound() {
    TestServer server = TestServer.committedPrimary(3);
    server.step(new Event.ReadRequested(7), new Event.ReadRequested(8));
    assertEquals(1, server.sentTo(2, Heartbeat.class).size());
    server.acknowledgeLastRound(2);
    assertEquals(
        List.of(new ReplicaResponse.ReadReady(7, 2), new ReplicaResponse.ReadReady(8, 2)),
        server.takeResponses());
  }

  @Test
  void theNumberOfReadRoundsInFlightIsLimited() {
    TestServer server = TestServer.committedPrimary(3);
    for (int i = 0; i < 2 * ReadIndexes.ROUNDS_MAX; i++) {
      server.step(new Event.ReadRequested(i));
    }
    assertEquals(ReadIndexes.ROUNDS_MAX, server.sentTo(2, Heartbeat.class).size());
    server.acknowledgeLastRound(2);
    assertEquals(ReadIndexes.ROUNDS_MAX, server.takeResponses().size());
    assertEquals(ReadIndexes.ROUNDS_MAX + 1, server.sentTo(2, Heartbeat.class).size());
    server.acknowledgeLastRound(2);
    assertEquals(ReadIndexes.ROUNDS_MAX, server.takeResponses().size());
  }

  @Test
  void aReadWaitsUntilThePrimaryHasCommittedInItsOwnTerm() {
    TestServer server = TestServer.primary(3);
    server.step(new Event.ReadRequested(7));
    assertEquals(List.of(), server.sentTo(2, Heartbeat.class));
    server.tick(SETTINGS.heartbeatTicks());
    server.acknowledgeLastRound(2);
    assertEquals(List.of(), server.takeResponses());
    server.takeSent();
    server.acknowledge(2);
    server.acknowledgeLastRound(2);
    assertEquals(List.of(new ReplicaResponse.ReadReady(7, 2)), server.takeResponses());
  }

  @Test
  void waitingReadsAreRejectedWhenThePrimaryStepsDown() {
    TestServer server = TestServer.committedPrimary(3);
    server.step(new Event.ReadRequested(7));
    server.step(new Event.ReadRequested(8));
    server.receive(2, new RequestVote(3, false, true, at(2, 2)));
    assertEquals(
        List.of(new ReplicaResponse.ReadRejected(7), new ReplicaResponse.ReadRejected(8)),
        server.takeResponses());
  }

  @Test
  void readsBeyondTheLimitAreRejected() {
    TestServer server = TestServer.committedPrimary(3);
    List<Event> reads = new ArrayList<>();
    for (int i = 0; i <= ReadIndexes.WAITING_MAX; i++) {
      reads.add(new Event.ReadRequested(i));
    }
    server.step(reads.toArray(new Event[0]));
    assertEquals(
        List.of(new ReplicaResponse.ReadRejected(ReadIndexes.WAITING_MAX)), server.takeResponses());
    server.acknowledgeLastRound(2);
    assertEquals(ReadIndexes.WAITING_MAX, server.takeResponses().size());
    server.step(new Event.ReadRequested(7));
    server.acknowledgeLastRound(2);
    assertEquals(List.of(new ReplicaResponse.ReadReady(7, 2)), server.takeResponses());
  }

  @Test
  void theOnlyVoterConfirmsReadsAtOnceAfterItsFirstCommit() {
    TestServer server = TestServer.bootstrapped(1, 1);
    server.holdSyncs();
    server.tick(1);
    server.step(new Event.ReadRequested(7));
    server.syncAll();
    assertEquals(List.of(new ReplicaResponse.ReadReady(7, 2)), server.takeResponses());
    server.step(new Event.ReadRequested(8));
    assertEquals(List.of(new ReplicaResponse.ReadReady(8, 2)), server.takeResponses());
  }
}
