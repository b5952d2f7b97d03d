package holdfast.replication;

import static holdfast.replication.TestLog.at;
import static holdfast.replication.TestLog.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.replication.log.LogPosition;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests the bootstrap entry of a cluster.
final class BootstrapTest {
  @Test
  void aPrimaryWithAnEmptyLogAsksForTheBootstrapEntryAndRejectsProposalsBeforeIt() {
    TestServer server = TestServer.fresh(3);
    server.winElection();
    assertTrue(server.bootstrapNeeded());
    assertEquals(LogPosition.NONE, server.replica().last(), "no no-op entry either");
    server.propose(1, "a");
    assertEquals(
        List.of(new ReplicaResponse.Rejected(1, ReplicaResponse.Reason.BUSY)),
        server.takeResponses());
    server.tick(1);
    assertTrue(server.bootstrapNeeded(), "in every step");
    server.step(new Event.BootstrapProposed(bytes("members 1 2 3")));
    assertFalse(server.bootstrapNeeded());
    assertEquals(at(1, 1), server.replica().last());
    assertTrue(server.replica().membership().isBootstrapped());
  }

  @Test
  void anUnwantedBootstrapEntryIsIgnored() {
    TestServer server = TestServer.committedPrimary(3);
    server.step(new Event.BootstrapProposed(bytes("members 1 2 3")));
    assertEquals(at(2, 2), server.replica().last());
    TestServer backup = TestServer.fresh(3);
    backup.step(new Event.BootstrapProposed(bytes("members 1 2 3")));
    assertEquals(LogPosition.NONE, backup.replica().last());
  }

  @Test
  void aBootstrapEntryThatNoQuorumCouldCommitIsIgnored() {
    TestServer server = TestServer.fresh(3);
    server.winElection();
    server.step(new Event.BootstrapProposed(bytes("members 1 -2 -3")));
    assertTrue(server.bootstrapNeeded());
    server.step(new Event.BootstrapProposed(bytes("no members")));
    assertTrue(server.bootstrapNeeded());
  }

  @Test
  void theBootstrapEntryHasThePrimarysTerm() {
    TestServer server = TestServer.fresh(3);
    server.winElection();
    server.step(new Event.ReadRequested(7));
    server.step(new Event.BootstrapProposed(bytes("members 1 2 3")));
    server.acknowledge(2);
    assertTrue(server.replica().committedInOwnTerm());
    server.acknowledgeLastRound(2);
    assertEquals(List.of(new ReplicaResponse.ReadReady(7, 1)), server.takeResponses());
  }
}
