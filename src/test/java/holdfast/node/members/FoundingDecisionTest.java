package holdfast.node.members;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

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

/// When servers without data found a cluster, and what they say while they wait.
final class FoundingDecisionTest {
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
  private final Map<ServerId, FoundingDecision.Founded> founded = new TreeMap<>();
  private final PeerConditions conditions = new PeerConditions(SELF);
  private Optional<String> putAside = Optional.empty();

  private FoundingDecision decide(boolean ordered) {
    return FoundingDecision.of(
        SELF, putAside, List.of(new ServerId(1), new ServerId(3)), linked, founded, ordered);
  }

  private String sentence() {
    return decide(false).condition(SELF, CONFIGURED, conditions).map(Condition::text).orElse("");
  }

  @Test
  void aMajorityWithoutDataIsNotEnough() {
    linked.put(new ServerId(1), EMPTY);
    assertEquals(new FoundingDecision.Missing(List.of(new ServerId(3))), decide(false));
    assertTrue(sentence().contains("waits for server 3"), this::sentence);
    assertTrue(sentence().contains("found"), this::sentence);
    linked.put(new ServerId(3), EMPTY);
    assertEquals(new FoundingDecision.Found(), decide(false));
    assertEquals("", sentence());
  }

  @Test
  void aServerWithAnotherSecretIsNamedAndNoOrderIsAdvised() {
    PeerLinks.NoLink why =
        new PeerLinks.NoLink(true, "runs, but is not linked: its secret differs");
    conditions.onNoLink(new ServerId(1), why);
    conditions.onNoLink(new ServerId(3), why);
    assertEquals(
        "no cluster yet: server 2 waits: server 1 runs, but is not linked: its secret differs (the same with server 3)",
        sentence());
  }

  @Test
  void anOrderReplacesTheMissingAnswersButNoClusterThatIsKnown() {
    assertEquals(new FoundingDecision.Found(), decide(true));
    founded.put(new ServerId(1), new FoundingDecision.Founded(FULL, Optional.empty()));
    assertInstanceOf(FoundingDecision.ClusterExists.class, decide(true));
  }

  @Test
  void dataThatWasPutAsideAnywhereNeedsAnOrder() {
    linked.put(new ServerId(1), EMPTY);
    linked.put(
        new ServerId(3),
        new PeerIdentity(
            Optional.empty(),
            "key",
            "boot",
            PeerIdentity.ALL_COMMANDS,
            new DirectoryContent(0, 0, Optional.of("older data in data/server-3.old-1"))));
    assertTrue(sentence().contains("older data in data/server-3.old-1"), this::sentence);
    putAside = Optional.of("older data in data/server-2.old-1");
    assertTrue(sentence().contains("server 2 has no data"), this::sentence);
    assertEquals(new FoundingDecision.Found(), decide(true));
  }

  @Test
  void aServerThatIsNoMemberIsToldWhichClusterThereIsAndHowToJoinIt() {
    linked.put(new ServerId(3), EMPTY);
    founded.put(
        new ServerId(1),
        new FoundingDecision.Founded(
            FULL,
            Optional.of(new PeerLinks.Rejection(PeerLinks.Rejection.NOT_A_MEMBER, "no member"))));
    String sentence = sentence();
    assertTrue(
        sentence.contains("cluster ab12cd34 with 51,204 log entries and 12 accounts"), sentence);
    assertTrue(sentence.endsWith("`add 2 127.0.0.1:8092:8082`"), sentence);
  }

  @Test
  void theClusterThatAcceptsThisServerIsNamedFirst() {
    founded.put(
        new ServerId(1),
        new FoundingDecision.Founded(
            FULL, Optional.of(new PeerLinks.Rejection("LOST_DISK", "replace it"))));
    assertTrue(sentence().endsWith("replace it"), this::sentence);
    founded.put(new ServerId(3), new FoundingDecision.Founded(FULL, Optional.empty()));
    assertTrue(sentence().contains("will send a copy"), this::sentence);
  }
}
