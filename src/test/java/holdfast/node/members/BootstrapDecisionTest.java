package holdfast.node.members;

import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.NoLink;
import holdfast.node.status.Condition;
import holdfast.node.status.PeerConditions;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.transport.PeerLinks;
import holdfast.wire.peer.DirectoryContent;
import holdfast.wire.peer.PeerIdentity;
import holdfast.wire.peer.TestIdentities;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// Tests when servers without data bootstrap a cluster, and what they report while they wait.
final class BootstrapDecisionTest {
  private static final ServerId SELF = new ServerId(2);
  private static final PeerIdentity EMPTY = TestIdentities.of(Optional.empty(), "key", "boot");
  private static final PeerIdentity FULL =
      new PeerIdentity(
          Optional.of("ab12cd34ef56"),
          "key",
          "boot",
          PeerIdentity.ALL_COMMANDS,
          new DirectoryContent(51_204, 12, Optional.empty()));
  private static final Membership CONFIGURED =
      new Membership(
          0,
          IntStream.rangeClosed(1, 3)
              .mapToObj(id ->
                  new Member(
                      new ServerId(id), "127.0.0.1", 8090 + id, 8080 + id, true, Optional.empty()))
              .toList());

  private final Map<ServerId, PeerIdentity> linked = new TreeMap<>();
  private final Map<ServerId, BootstrapDecision.ClusterPeer> clusterPeers = new TreeMap<>();
  private final PeerConditions conditions = new PeerConditions(SELF);
  private Optional<String> oldData = Optional.empty();

  private BootstrapDecision decide(boolean ordered) {
    return BootstrapDecision.of(
        SELF, oldData, List.of(new ServerId(1), new ServerId(3)), linked, clusterPeers, ordered);
  }

  private String message() {
    return decide(false).condition(SELF, CONFIGURED, conditions).map(Condition::text).orElse("");
  }

  @Test
  void aMajorityWithoutDataIsNotEnough() {
    linked.put(new ServerId(1), EMPTY);
    assertEquals(new BootstrapDecision.PeersMissing(List.of(new ServerId(3))), decide(false));
    assertTrue(message().contains("cannot reach server 3"), this::message);
    assertTrue(message().contains("`bootstrap`"), this::message);
    linked.put(new ServerId(3), EMPTY);
    assertEquals(new BootstrapDecision.Proceed(), decide(false));
    assertEquals("", message());
  }

  @Test
  void serverWithADifferentSecretIsNamedAndBootstrapIsNotSuggested() {
    NoLink why =
        new NoLink(NoLink.Cause.MISCONFIGURED, "runs, but is not linked: its secret differs");
    conditions.onNoLink(new ServerId(1), why);
    conditions.onNoLink(new ServerId(3), why);
    assertMentions(message(), "server 2", "server 1", "secret differs", "server 3");
    assertFalse(message().contains("`bootstrap`"), this::message);
  }

  @Test
  void operatorOverridesMissingServersButNotAKnownCluster() {
    assertEquals(new BootstrapDecision.Proceed(), decide(true));
    clusterPeers.put(new ServerId(1), new BootstrapDecision.ClusterPeer(FULL, Optional.empty()));
    assertInstanceOf(BootstrapDecision.ClusterExists.class, decide(true));
  }

  @Test
  void oldDataOnAnyServerRequiresAnOperator() {
    linked.put(new ServerId(1), EMPTY);
    linked.put(
        new ServerId(3),
        new PeerIdentity(
            Optional.empty(),
            "key",
            "boot",
            PeerIdentity.ALL_COMMANDS,
            new DirectoryContent(0, 0, Optional.of("older data in data/server-3.old-1"))));
    assertTrue(message().contains("older data in data/server-3.old-1"), this::message);
    oldData = Optional.of("older data in data/server-2.old-1");
    assertTrue(message().contains("directory of server 2 is empty"), this::message);
    assertEquals(new BootstrapDecision.Proceed(), decide(true));
  }

  @Test
  void nonMemberReportsTheExistingClusterAndHowToJoinIt() {
    linked.put(new ServerId(3), EMPTY);
    clusterPeers.put(
        new ServerId(1),
        new BootstrapDecision.ClusterPeer(
            FULL,
            Optional.of(new PeerLinks.Rejection(PeerLinks.Rejection.NOT_A_MEMBER, "no member"))));
    String message = message();
    assertTrue(
        message.contains("cluster ab12cd34 with 51,204 log entries and 12 accounts"), message);
    assertTrue(message.endsWith("`add 2 127.0.0.1:8092:8082`"), message);
  }

  @Test
  void theClusterThatAcceptsThisServerIsNamedFirst() {
    clusterPeers.put(
        new ServerId(1),
        new BootstrapDecision.ClusterPeer(
            FULL, Optional.of(new PeerLinks.Rejection("LOST_DISK", "replace it"))));
    assertTrue(message().endsWith("replace it"), this::message);
    clusterPeers.put(new ServerId(3), new BootstrapDecision.ClusterPeer(FULL, Optional.empty()));
    assertTrue(message().contains("will send the data"), this::message);
  }
}
