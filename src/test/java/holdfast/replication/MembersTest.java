package holdfast.replication;

import static holdfast.replication.TestLog.id;
import static holdfast.replication.TestLog.membership;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.replication.PeerMessage.Heartbeat;
import holdfast.replication.PeerMessage.Replicate;
import holdfast.replication.PeerMessage.RequestVote;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.replication.member.MemberChange;
import holdfast.replication.member.MemberRules.ChangeDenial;
import holdfast.replication.member.MemberRules.ChangeStep;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// Membership changes, on the primary and on the others (thesis §4.1–4.3).
final class MembersTest {
  private static final ReplicaSettings SETTINGS = TestServer.SETTINGS;

  /// Returns a primary whose next heartbeat round `peers` have acknowledged.
  private static TestServer committedPrimary(int voters, int... peers) {
    TestServer server = TestServer.committedPrimary(voters);
    beat(server, peers);
    return server;
  }

  private static void beat(TestServer server, int... peers) {
    server.takeSent();
    server.tick(SETTINGS.heartbeatTicks());
    for (int peer : peers) {
      server.acknowledgeLastRound(peer);
    }
  }

  private static void propose(TestServer server, String members) {
    server.step(new Event.ChangeProposed(TestLog.bytes("members " + members)));
  }

  private static String latest(TestServer server) {
    StringBuilder text = new StringBuilder();
    for (Member member : server.replica().membership().members()) {
      text.append(member.key().isPresent() ? " " : " -").append(member.id());
      text.append(member.voter() ? "" : "l");
    }
    server.replica().membership().retired().forEach(id -> text.append(" x").append(id));
    return text.toString().strip();
  }

  @Test
  void aMembershipTakesEffectOnceItIsInTheLog() {
    TestServer server = committedPrimary(3, 2, 3);
    propose(server, "1 2 3 4l");
    assertEquals("1 2 3 4l", latest(server));
    assertEquals(membership(1, 1, "1 2 3"), server.replica().committedMembership());
    assertEquals(
        1, server.sentTo(4, Replicate.class).size(), "the new member is probed immediately");
  }

  @Test
  void noChangeBeforeAnEntryOfTheOwnTermIsCommitted() {
    TestServer server = TestServer.primary(3);
    propose(server, "1 2 3 4l");
    assertEquals("1 2 3", latest(server));
    assertEquals(
        Optional.of(ChangeDenial.NOT_READY), server.replica().denialOf(membership(9, "1 2 3 4l")));
    server.acknowledge(2);
    propose(server, "1 2 3 4l");
    assertEquals("1 2 3 4l", latest(server));
  }

  @Test
  void theNextChangeWaitsUntilThePreviousOneIsCommitted() {
    TestServer server = committedPrimary(3, 2, 3);
    propose(server, "1 2 3 4l");
    propose(server, "1 2 3 4l 5l");
    assertEquals("1 2 3 4l", latest(server));
    assertEquals(
        Optional.of(new ChangeStep.Later("the change at log index 3 is waiting for a majority")),
        server.replica().nextStep(new MemberChange.Remove(id(2))));
    server.acknowledge(2);
    propose(server, "1 2 3 4l 5l");
    assertEquals("1 2 3 4l 5l", latest(server));
  }

  @Test
  void noChangeDuringAHandOver() {
    TestServer server = committedPrimary(3, 2, 3);
    server.step(new Event.TakeOverRequested(Optional.of(id(3))));
    propose(server, "1 2 3 4l");
    assertEquals("1 2 3", latest(server));
    assertEquals(
        Optional.of(new ChangeStep.Later("the primary is handing over its role")),
        server.replica().nextStep(new MemberChange.Remove(id(2))));
  }

  @Test
  void onlyThePrimaryChangesTheMembership() {
    TestServer server = TestServer.bootstrapped(3, 1);
    propose(server, "1 2 3 4l");
    assertEquals("1 2 3", latest(server));
    assertEquals(Optional.empty(), server.replica().nextStep(new MemberChange.Remove(id(2))));
    assertEquals(
        Optional.of(ChangeDenial.NOT_READY), server.replica().denialOf(membership(9, "1 2 3 4l")));
    assertEquals(Optional.empty(), server.replica().automaticChange());
  }

  @Test
  void aDeadMemberCountsAsSilentUntilItsLinkIsBack() {
    TestServer server = committedPrimary(3, 2, 3);
    server.step(new Event.PeerDied(id(3)));
    assertEquals(
        Optional.of(ChangeDenial.TOO_FEW_IN_SYNC),
        server.replica().denialOf(membership(9, "1 3 x2")));
    server.step(new Event.PeerAlive(id(3)));
    assertEquals(Optional.empty(), server.replica().denialOf(membership(9, "1 3 x2")));
  }

  @Test
  void aLearnersAcknowledgementsDoNotCount() {
    TestServer server = committedPrimary(3, 2, 3);
    propose(server, "1 2 3 4l");
    server.acknowledge(2);
    server.propose(1, "a");
    server.acknowledge(4);
    assertEquals(3, server.replica().commitIndex());
    server.acknowledge(3);
    assertEquals(4, server.replica().commitIndex());
  }

  @Test
  void aLearnerCountsNeitherForCheckQuorumNorForReads() {
    TestServer server = committedPrimary(3, 2, 3);
    propose(server, "1 2 3 4l");
    server.acknowledge(2);
    server.takeResponses();
    server.takeSent();
    server.step(new Event.ReadRequested(7));
    server.acknowledgeLastRound(4);
    assertEquals(List.of(), server.takeResponses());
    for (int i = 0;
        i < 2 * SETTINGS.electionTicksMin() && server.replica().role() == Role.PRIMARY;
        i++) {
      server.takeSent();
      server.tick(1);
      if (!server.sentTo(4, Heartbeat.class).isEmpty()) {
        server.acknowledgeLastRound(4);
      }
    }
    assertEquals(Role.BACKUP, server.replica().role());
  }

  @Test
  void aLearnerIsPromotedAfterItHasBeenCaughtUpForAWhile() {
    TestServer server = committedPrimary(3, 2, 3);
    propose(server, "1 2 3 4l");
    IntStream.of(2, 4).forEach(server::acknowledge);
    int beats = 0;
    while (server.replica().automaticChange().isEmpty()) {
      assertTrue(beats <= 2 + SETTINGS.caughtUpTicks() / SETTINGS.heartbeatTicks(), "never");
      beat(server, 2, 3, 4);
      beats++;
    }
    assertTrue(beats > SETTINGS.caughtUpTicks() / SETTINGS.heartbeatTicks(), "after " + beats);
    assertEquals(
        "1 2 3 4",
        server.replica().automaticChange().orElseThrow().voters().stream()
            .map(ServerId::toString)
            .reduce("", (all, id) -> (all + " " + id).strip()));
  }

  @Test
  void aLearnerThatFallsBehindStartsItsWaitAgain() {
    TestServer server = committedPrimary(3, 2, 3);
    propose(server, "1 2 3 4l");
    IntStream.of(2, 4).forEach(server::acknowledge);
    beat(server, 2, 3, 4);
    assertTrue(server.replica().isInSync(id(4)));
    server.propose(1, "a");
    server.acknowledge(2);
    for (int i = 0; i <= SETTINGS.electionTicksMax() / SETTINGS.heartbeatTicks(); i++) {
      assertTrue(server.replica().isInSync(id(4)), "beat " + i);
      beat(server, 2, 3, 4);
    }
    assertFalse(server.replica().isInSync(id(4)), "it lacks an entry for an election timeout");
    server.acknowledge(4);
    assertTrue(server.replica().isInSync(id(4)));
    for (int i = 0; i < SETTINGS.caughtUpTicks() / SETTINGS.heartbeatTicks(); i++) {
      assertEquals(Optional.empty(), server.replica().automaticChange(), "beat " + i);
      beat(server, 2, 3, 4);
    }
  }

  @Test
  void aChangeOfVotersNeedsMajoritiesOfBothMemberships() {
    TestServer server = committedPrimary(4, 2, 3, 4);
    server.acknowledge(4);
    propose(server, "1 2 3 x4");
    assertTrue(server.replica().jointMembership().pending());
    server.acknowledge(2);
    assertEquals(2, server.replica().commitIndex(), "two of three, but two of four");
    server.acknowledge(4);
    assertEquals(3, server.replica().commitIndex(), "the one that leaves still counts");
    assertFalse(server.replica().jointMembership().pending());
    server.propose(1, "a");
    server.acknowledge(4);
    assertEquals(3, server.replica().commitIndex(), "from now on it does not");
    server.acknowledge(2);
    assertEquals(4, server.replica().commitIndex());
  }

  @Test
  void aRemovedMemberIsReplicatedToUntilItsRemovalIsCommitted() {
    TestServer server = committedPrimary(3, 2, 3);
    propose(server, "1 2 x3");
    assertEquals(1, server.sentTo(3, Replicate.class).size());
    server.acknowledge(2);
    server.takeSent();
    server.propose(1, "a");
    server.tick(SETTINGS.heartbeatTicks());
    assertEquals(List.of(), server.sentTo(3));
    assertEquals(1, server.sentTo(2, Heartbeat.class).size());
  }

  @Test
  void aTruncatedMembershipIsNoLongerInEffect() {
    TestServer server = TestServer.bootstrapped(3, 1);
    server.receive(
        2, new Replicate(2, at(1, 1), List.of(TestLog.entry(2, 2, "members 1 2 x3")), 1));
    assertEquals("1 2 x3", latest(server));
    assertTrue(server.replica().jointMembership().pending());
    server.receive(3, new Replicate(3, at(1, 1), List.of(TestLog.entry(2, 3, "noop")), 1));
    assertEquals("1 2 3", latest(server));
    assertFalse(server.replica().jointMembership().pending());
  }

  @Test
  void aRemovedServerStartsElectionsUntilItKnowsThatItsRemovalIsCommitted() {
    TestServer server = TestServer.bootstrapped(3, 1);
    Replicate removal =
        new Replicate(2, at(1, 1), List.of(TestLog.entry(2, 2, "members 2 3 x1")), 1);
    server.receive(2, removal);
    server.takeSent();
    server.timeOut();
    assertEquals(
        1,
        server.sentTo(2, RequestVote.class).size(),
        "it may have the only copy of the membership");
    server.receive(2, new PeerMessage.Commit(2, 2));
    server.takeSent();
    server.tick(3 * SETTINGS.electionTicksMax());
    assertEquals(Role.BACKUP, server.replica().role());
    assertEquals(List.of(), server.sentTo(2, RequestVote.class));
  }

  @Test
  void aRemovedPrimaryCommitsItsRemovalWithoutItsOwnVoteAndStepsDown() {
    TestServer server = TestServer.bootstrapped(3, 1);
    server.receive(
        2, new Replicate(2, at(1, 1), List.of(TestLog.entry(2, 2, "members 2 3 x1")), 1));
    server.timeOut();
    for (boolean preVote : new boolean[] {true, false}) {
      server.receive(2, new PeerMessage.VoteResponse(3, preVote, Optional.empty()));
      assertEquals(Role.CANDIDATE, server.replica().role(), "one of the two, and not itself");
      server.receive(3, new PeerMessage.VoteResponse(3, preVote, Optional.empty()));
    }
    assertEquals(Role.PRIMARY, server.replica().role());
    server.acknowledge(2);
    assertEquals(1, server.replica().commitIndex(), "two of the old three, one of the new two");
    server.acknowledge(3);
    assertEquals(3, server.replica().commitIndex());
    server.tick(1);
    assertEquals(Role.BACKUP, server.replica().role());
  }

  @Test
  void aMembershipAppliedAnywhereNoLongerWaitsForRemovedMembers() {
    TestServer server = TestServer.bootstrapped(4, 1);
    server.receive(
        2, new Replicate(2, at(1, 1), List.of(TestLog.entry(2, 2, "members 1 2 3 x4")), 1));
    server.winElection();
    assertTrue(server.replica().jointMembership().pending());
    server.acknowledge(2);
    assertEquals(1, server.replica().commitIndex(), "two of the old four");
    server.receive(2, TestEvents.heartbeatAck(3, 1, 3, 2));
    assertFalse(server.replica().jointMembership().pending());
    server.tick(1);
    assertEquals(3, server.replica().commitIndex());
  }

  @Test
  void aLearnerNeitherStartsAnElectionNorIsAskedForItsVote() {
    TestServer learner = TestServer.bootstrapped(3, 1);
    learner.receive(
        2, new Replicate(2, at(1, 1), List.of(TestLog.entry(2, 2, "members 1l 2 3")), 2));
    learner.tick(3 * SETTINGS.electionTicksMax());
    assertEquals(Role.BACKUP, learner.replica().role());
    TestServer voter = TestServer.bootstrapped(3, 1);
    voter.receive(2, new Replicate(2, at(1, 1), List.of(TestLog.entry(2, 2, "members 1 2 3l")), 2));
    voter.timeOut();
    assertEquals(1, voter.sentTo(2, RequestVote.class).size());
    assertEquals(List.of(), voter.sentTo(3, RequestVote.class));
    voter.receive(3, new PeerMessage.VoteResponse(3, true, Optional.empty()));
    assertEquals(2, voter.replica().term(), "and its vote does not count");
  }

  @Test
  void theVoteOfAMemberDoesNotCountOnceItsRemovalIsInTheLog() {
    TestServer server = TestServer.bootstrapped(3, 1);
    server.receive(
        2, new Replicate(2, at(1, 1), List.of(TestLog.entry(2, 2, "members 1 2 x3")), 1));
    server.timeOut();
    server.receive(2, new PeerMessage.VoteResponse(3, true, Optional.empty()));
    server.receive(3, new PeerMessage.VoteResponse(3, false, Optional.empty()));
    assertEquals(Role.CANDIDATE, server.replica().role());
    server.receive(2, new PeerMessage.VoteResponse(3, false, Optional.empty()));
    assertEquals(Role.PRIMARY, server.replica().role());
  }

  @Test
  void messagesFromRetiredServersAndMembersWithAnotherKeyAreRejected() {
    TestServer server = committedPrimary(3, 2, 3);
    assertTrue(server.replica().acceptsMessagesFrom(id(2), "key2"));
    assertFalse(server.replica().acceptsMessagesFrom(id(2), "another"), "it lost its disk");
    assertTrue(
        server.replica().acceptsMessagesFrom(id(7), "key7"), "this membership may be outdated");
    propose(server, "1 2 x3");
    assertTrue(server.replica().acceptsMessagesFrom(id(3), "key3"), "its removal is not committed");
    assertFalse(server.replica().acceptsMessagesFrom(id(3), "another"));
    server.acknowledge(2);
    assertFalse(server.replica().acceptsMessagesFrom(id(3), "key3"));
  }

  private static LogPosition at(long index, long term) {
    return TestLog.at(index, term);
  }
}
