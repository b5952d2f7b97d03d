package holdfast.node.members;

import static holdfast.node.members.Retirement.EXPIRY_NANOS;
import static holdfast.node.members.Retirement.TIMEOUT_NANOS;
import static holdfast.server.TestCore.THREE;
import static holdfast.server.TestCore.TWO;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.node.status.Condition;
import holdfast.replication.Event;
import holdfast.replication.PeerMessage;
import holdfast.replication.PeerMessage.ElectionTiming;
import holdfast.replication.ReplicaSettings;
import holdfast.replication.log.ServerId;
import holdfast.server.TestCore;
import holdfast.wire.peer.DirectoryContent;
import holdfast.wire.peer.PeerIdentity;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/// Tests what server 1 of cluster `old` concludes from the handshakes at server 3's address.
final class RetirementTest {
  private static final long SECOND = 1_000_000_000L;
  private static final int PORT_OF_THREE = 8093;
  private static final PeerIdentity RESTORED = identity("new", PORT_OF_THREE, "older", "old");

  private final TestCore core = new TestCore(ReplicaSettings.defaults(), 1, "1 2 3");
  private final Set<String> overruled = new HashSet<>();
  private final Set<String> retiredBy = new HashSet<>();
  private final Retirement retirement =
      new Retirement(
          core.replica, () -> Optional.of("old"), overruled::contains, retiredBy::add, 0);
  private long now;

  private static PeerIdentity identity(String cluster, int peerPort, String... replaces) {
    DirectoryContent content =
        new DirectoryContent(1, 1, Optional.empty(), false, List.of(replaces));
    return new PeerIdentity(Optional.of(cluster), "key", "boot", PeerIdentity.ALL_COMMANDS, content)
        .at(Optional.of(new PeerIdentity.Address("127.0.0.1", 8083, peerPort)));
  }

  /// Advances time while `answering` answers at the address of `peer`, once per second.
  private void pass(long nanos, ServerId peer, PeerIdentity answering) {
    retirement.onDialled(TWO);
    for (long end = now + nanos; now < end; ) {
      retirement.onAnswer(peer, answering, now);
      retirement.onDialled(THREE);
      now += SECOND;
      retirement.onTime(now);
    }
  }

  private void followServerTwo() {
    core.receive(TWO, new PeerMessage.Heartbeat(core.replica.term(), 1, 1, ElectionTiming.UNKNOWN));
  }

  private void assertUnaffected() {
    assertTrue(retirement.mayVote() && retirement.mayBecomePrimary());
    assertEquals(Set.of(), retiredBy);
  }

  @Test
  void serverBecomesPrimaryOnlyAfterItHasDialledEveryMember() {
    retirement.onDialled(TWO);
    assertTrue(retirement.mayVote());
    assertFalse(retirement.mayBecomePrimary());
    retirement.onDialled(THREE);
    assertUnaffected();
  }

  @Test
  void serverWithoutAPrimaryAbstainsAtOnceAndThenRetires() {
    pass(TIMEOUT_NANOS - SECOND, THREE, RESTORED);
    assertFalse(retirement.mayVote() || retirement.mayBecomePrimary());
    assertEquals(Set.of(), retiredBy);
    pass(SECOND, THREE, RESTORED);
    assertEquals(Set.of("new"), retiredBy);
  }

  @Test
  void serverThatIsReachedByAPrimaryOnlyWarns() {
    pass(TIMEOUT_NANOS - SECOND, THREE, RESTORED);
    followServerTwo();
    pass(100 * TIMEOUT_NANOS, THREE, RESTORED);
    assertUnaffected();
    assertEquals(List.of(new Condition.Replaced(THREE, "new")), retirement.warnings());
  }

  @Test
  void serverThatLosesItsPrimaryHasTimeToElectAnother() {
    followServerTwo();
    pass(TIMEOUT_NANOS, THREE, RESTORED);
    core.step(new Event.PeerDied(TWO));
    pass(TIMEOUT_NANOS - SECOND, THREE, RESTORED);
    assertUnaffected();
    pass(SECOND, THREE, RESTORED);
    assertEquals(Set.of("new"), retiredBy);
  }

  @Test
  void pauseDoesNotCountAsWaitingForAPrimary() {
    pass(SECOND, THREE, RESTORED);
    retirement.onTime(now + TIMEOUT_NANOS);
    assertEquals(Set.of(), retiredBy);
  }

  @Test
  void successorThatHasGoneIsForgotten() {
    followServerTwo();
    pass(SECOND, THREE, RESTORED);
    pass(EXPIRY_NANOS, TWO, identity("old", 8092));
    core.step(new Event.PeerDied(TWO));
    pass(2 * TIMEOUT_NANOS, TWO, identity("old", 8092));
    assertUnaffected();
  }

  @Test
  void memberThatReturnsToItsAddressEndsTheWait() {
    pass(TIMEOUT_NANOS - SECOND, THREE, RESTORED);
    pass(2 * TIMEOUT_NANOS, THREE, identity("old", PORT_OF_THREE));
    assertUnaffected();
  }

  @Test
  void copyAtAnotherAddressAndUnrelatedClusterAreNoSuccessors() {
    pass(2 * TIMEOUT_NANOS, THREE, identity("new", 9999, "old"));
    pass(2 * TIMEOUT_NANOS, new ServerId(9), RESTORED);
    pass(2 * TIMEOUT_NANOS, THREE, identity("new", PORT_OF_THREE, "another"));
    assertUnaffected();
    assertEquals(List.of(), retirement.warnings());
  }

  @Test
  void revivedServerIgnoresOnlyTheClusterThatRetiredIt() {
    overruled.add("new");
    pass(2 * TIMEOUT_NANOS, THREE, RESTORED);
    assertUnaffected();
    pass(TIMEOUT_NANOS, THREE, identity("newer", PORT_OF_THREE, "old"));
    assertEquals(Set.of("newer"), retiredBy);
  }
}
