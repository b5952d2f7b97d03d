package holdfast.replication;

import static holdfast.replication.TestLog.at;
import static holdfast.replication.TestLog.id;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.replication.PeerMessage.ElectionTiming;
import holdfast.replication.PeerMessage.Heartbeat;
import holdfast.replication.PeerMessage.HeartbeatAck;
import holdfast.replication.PeerMessage.RequestVote;
import holdfast.replication.PeerMessage.TakeOver;
import holdfast.replication.PeerMessage.VoteDenial;
import holdfast.replication.PeerMessage.VoteResponse;
import holdfast.replication.log.HardState;
import holdfast.replication.log.LogPosition;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/// Tests pre-vote (thesis §9.6), voters with a live primary (thesis §4.2.3), and the detection of a
/// crashed primary.
final class PreVoteTest {
  private static final int MIN = TestServer.SETTINGS.electionTicksMin();
  private static final int MAX = TestServer.SETTINGS.electionTicksMax();
  private static final int HEARTBEAT = TestServer.SETTINGS.heartbeatTicks();
  private static final int DIED = TestServer.SETTINGS.failoverTicksMax();

  private static RequestVote preVote(long term, LogPosition last) {
    return new RequestVote(term, true, false, last);
  }

  private static RequestVote vote(long term, LogPosition last) {
    return new RequestVote(term, false, false, last);
  }

  private static VoteResponse preDenied(long term, VoteDenial denial) {
    return new VoteResponse(term, true, Optional.of(denial));
  }

  /// Returns server 1 of a bootstrapped cluster, in term 1, just after a heartbeat from primary 2.
  private static TestServer backup(int voters) {
    TestServer server = TestServer.bootstrapped(voters, 1);
    server.tick(3);
    server.receive(2, new Heartbeat(1, 1, 1, ElectionTiming.UNKNOWN));
    server.takeSent();
    return server;
  }

  private static Optional<VoteDenial> responseTo(
      TestServer server, int candidate, RequestVote request) {
    server.takeSent();
    server.receive(candidate, request);
    return server.sentTo(candidate, VoteResponse.class).getLast().denial();
  }

  // ---- the candidate

  @Test
  void aPreCandidateAsksForTheNextTermButDoesNotEnterIt() {
    TestServer server = TestServer.bootstrapped(3, 1);
    server.timeOut();
    assertEquals(1, server.replica().term());
    assertEquals(new HardState(1, Optional.empty()), server.savedHardState());
    assertEquals(List.of(preVote(2, at(1, 1))), server.sentTo(2));
    assertEquals(List.of(preVote(2, at(1, 1))), server.sentTo(3));
    assertEquals(Optional.empty(), server.replica().primary());
  }

  @Test
  void aServerThatIsCutOffNeverRaisesItsTerm() {
    TestServer server = TestServer.bootstrapped(3, 1);
    server.tick(50 * MAX);
    assertEquals(1, server.replica().term());
  }

  @Test
  void aMajorityOfRejectionsEndsThePreVote() {
    TestServer server = backup(3);
    server.timeOut();
    server.receive(2, preDenied(1, VoteDenial.PRIMARY_ALIVE));
    assertEquals(Role.CANDIDATE, server.replica().role());
    server.receive(3, preDenied(1, VoteDenial.PRIMARY_ALIVE));
    assertEquals(Role.BACKUP, server.replica().role());
    assertEquals(Optional.of(id(2)), server.replica().primary());
    server.tick(MIN - 1);
    assertEquals(Role.BACKUP, server.replica().role(), "it waits a full timeout");
    server.tick(MAX - MIN + 1);
    assertEquals(Role.CANDIDATE, server.replica().role());
  }

  @Test
  void aPreCandidateBecomesABackupAgainOnAHeartbeat() {
    TestServer server = backup(3);
    server.timeOut();
    server.receive(2, new Heartbeat(1, 1, 2, ElectionTiming.UNKNOWN));
    assertEquals(Role.BACKUP, server.replica().role());
    assertEquals(Optional.of(id(2)), server.replica().primary());
  }

  @Test
  void aPreCandidateLearnsAHigherTermFromARejection() {
    TestServer server = TestServer.bootstrapped(3, 1);
    server.timeOut();
    server.receive(2, preDenied(4, VoteDenial.STALE_TERM));
    assertEquals(new HardState(4, Optional.empty()), server.savedHardState());
    server.takeSent();
    server.tick(2 * DIED);
    assertEquals(preVote(5, at(1, 1)), server.sentTo(2).getFirst(), "and asks again soon");
  }

  @Test
  void aGrantForAnotherTermDoesNotCount() {
    TestServer server = TestServer.bootstrapped(3, 1);
    server.timeOut();
    server.receive(2, new VoteResponse(7, true, Optional.empty()));
    assertEquals(1, server.replica().term());
    assertEquals(Role.CANDIDATE, server.replica().role());
  }

  @Test
  void grantingAPreVoteDoesNotUseTheVote() {
    TestServer server = TestServer.bootstrapped(5, 1);
    server.timeOut();
    server.receive(2, new VoteResponse(2, true, Optional.empty()));
    server.receive(3, new VoteResponse(2, true, Optional.empty()));
    assertEquals(2, server.replica().term());
    server.receive(4, new VoteResponse(2, true, Optional.empty()));
    server.receive(5, new VoteResponse(2, true, Optional.empty()));
    assertEquals(Role.CANDIDATE, server.replica().role());
  }

  // ---- the voter

  @Test
  void grantingAPreVoteChangesNothing() {
    TestServer server = TestServer.bootstrapped(3, 1);
    server.timeOut();
    server.takeSent();
    HardState before = server.savedHardState();
    server.receive(2, preVote(9, at(1, 1)));
    assertEquals(before, server.savedHardState());
    assertEquals(1, server.replica().term());
    assertEquals(
        List.of(new VoteResponse(9, true, Optional.empty())),
        server.sentTo(2),
        "a grant carries the term asked for");
    assertEquals(Optional.empty(), responseTo(server, 3, preVote(9, at(1, 1))), "any number");
  }

  @Test
  void aVoterWithALivePrimaryDeniesItsVoteAndKeepsItsTerm() {
    TestServer server = backup(3);
    assertEquals(
        Optional.of(VoteDenial.PRIMARY_ALIVE), responseTo(server, 3, preVote(2, at(1, 1))));
    assertEquals(Optional.of(VoteDenial.PRIMARY_ALIVE), responseTo(server, 3, vote(2, at(1, 1))));
    assertEquals(1, server.sentTo(3).getFirst().term());
    assertEquals(new HardState(1, Optional.empty()), server.savedHardState());
    assertEquals(Optional.of(id(2)), server.replica().primary());
  }

  @Test
  void aPrimaryCountsAsAliveForTheShortestElectionTimeout() {
    TestServer server = backup(3);
    server.tick(MIN - 1);
    assertEquals(
        Optional.of(VoteDenial.PRIMARY_ALIVE), responseTo(server, 3, preVote(2, at(1, 1))));
    server.tick(1);
    assertEquals(Optional.empty(), responseTo(server, 3, preVote(2, at(1, 1))));
    assertEquals(Optional.empty(), responseTo(server, 3, vote(2, at(1, 1))));
  }

  @Test
  void aRestartedVoterAssumesThatAPrimaryIsAlive() {
    TestServer server = TestServer.bootstrapped(3, 1);
    server.tick(MIN - 1);
    assertEquals(
        Optional.of(VoteDenial.PRIMARY_ALIVE), responseTo(server, 3, preVote(2, at(1, 1))));
    assertEquals(Optional.of(VoteDenial.PRIMARY_ALIVE), responseTo(server, 3, vote(2, at(1, 1))));
    server.tick(1);
    assertEquals(Optional.empty(), responseTo(server, 3, preVote(2, at(1, 1))));
  }

  @Test
  void aPrimaryDeniesItsVote() {
    TestServer server = TestServer.bootstrapped(3, 1);
    server.winElection();
    assertEquals(
        Optional.of(VoteDenial.PRIMARY_ALIVE), responseTo(server, 3, preVote(9, at(9, 9))));
    assertEquals(Optional.of(VoteDenial.PRIMARY_ALIVE), responseTo(server, 3, vote(9, at(9, 9))));
    assertEquals(Role.PRIMARY, server.replica().role());
    assertEquals(2, server.replica().term());
  }

  @Test
  void aTakeOverIsGrantedWhileThePrimaryIsAlive() {
    TestServer server = backup(3);
    assertEquals(
        Optional.empty(), responseTo(server, 3, new RequestVote(2, false, true, at(1, 1))));
    assertEquals(new HardState(2, Optional.of(id(3))), server.savedHardState());
  }

  @Test
  void aTakeOverStillNeedsAnUpToDateLog() {
    TestServer server = TestServer.bootstrapped(3, 1, 1);
    assertEquals(
        Optional.of(VoteDenial.LOG_BEHIND),
        responseTo(server, 3, new RequestVote(2, false, true, at(1, 1))));
  }

  /// A server that requests votes has stepped down, no matter how recent its last heartbeat is. So
  /// a primary that steps down for a higher term is re-elected within a few messages.
  @Test
  void aVoteRequestOfThePrimaryItselfIsNotRejected() {
    TestServer server = backup(3);
    assertEquals(Optional.empty(), responseTo(server, 2, preVote(4, at(1, 1))));
    assertEquals(Optional.empty(), responseTo(server, 2, vote(4, at(1, 1))));
  }

  @Test
  void aPrimaryThatStepsDownForAHigherTermCampaignsAgainSoon() {
    TestServer server = TestServer.bootstrapped(3, 1);
    server.winElection();
    server.receive(3, TestEvents.heartbeatAck(5, HeartbeatAck.NO_ROUND, 1, 1));
    assertEquals(Role.BACKUP, server.replica().role());
    assertEquals(new HardState(5, Optional.empty()), server.savedHardState());
    server.takeSent();
    server.tick(DIED);
    assertEquals(List.of(preVote(6, at(2, 2))), server.sentTo(2));
  }

  @Test
  void aPrimaryWithoutAQuorumCampaignsAgainSoon() {
    TestServer server = TestServer.committedPrimary(3);
    server.step(TestEvents.tick(500));
    assertEquals(Role.BACKUP, server.replica().role());
    server.tick(DIED);
    assertEquals(List.of(preVote(3, at(2, 2))), server.sentTo(2));
    assertEquals(2, server.replica().term());
    server.takeSent();
    server.tick(MIN - DIED);
    assertEquals(List.of(), server.sentTo(2), "only once, if no voter responds");
  }

  @Test
  void aPrimaryThatWasReplacedDuringAPauseFollowsItsSuccessor() {
    TestServer server = TestServer.committedPrimary(3);
    server.step(
        TestEvents.tick(500),
        new Event.Received(id(3), new Heartbeat(3, 1, 1, ElectionTiming.UNKNOWN)));
    server.tick(DIED + 1);
    assertEquals(List.of(), server.sentTo(2, RequestVote.class));
    assertEquals(Optional.of(id(3)), server.replica().primary());
  }

  @Test
  void aBackupWithALivePrimaryIgnoresHigherTerms() {
    TestServer server = backup(3);
    server.receive(3, preDenied(8, VoteDenial.STALE_TERM));
    server.receive(3, TestEvents.heartbeatAck(8, HeartbeatAck.NO_ROUND, 1, 1));
    assertEquals(1, server.replica().term());
    assertEquals(Optional.of(id(2)), server.replica().primary());
  }

  /// The voter has entries that the candidate lacks, so it can win.
  @Test
  void aVoterThatRejectsAnOutdatedLogSoonCampaignsItself() {
    TestServer server = withSilentPrimary(3);
    assertEquals(Optional.of(VoteDenial.LOG_BEHIND), responseTo(server, 3, preVote(2, at(1, 1))));
    assertEquals(Role.BACKUP, server.replica().role(), "not at once");
    server.tick(DIED);
    assertEquals(Role.CANDIDATE, server.replica().role());
    assertEquals(1, server.replica().term());
  }

  /// Servers 3, 4 and 5 can elect one of themselves. A higher term would only disturb them.
  @Test
  void aVoterThatRejectsAnOutdatedLogWaitsIfOthersHaveAQuorum() {
    TestServer server = withSilentPrimary(5);
    assertEquals(Optional.of(VoteDenial.LOG_BEHIND), responseTo(server, 3, preVote(2, at(1, 1))));
    server.tick(DIED - 1);
    assertEquals(Role.BACKUP, server.replica().role());
    server.step(new Event.PeerDied(id(5)));
    assertEquals(Optional.of(VoteDenial.LOG_BEHIND), responseTo(server, 3, preVote(2, at(1, 1))));
    server.tick(DIED);
    assertEquals(Role.CANDIDATE, server.replica().role(), "with one of them dead it has to");
  }

  @Test
  void rejectingAnOutdatedLogDoesNotDeposeALivePrimary() {
    TestServer server = withSilentPrimary(3);
    server.receive(2, new Heartbeat(1, 2, 2, ElectionTiming.UNKNOWN));
    assertEquals(
        Optional.of(VoteDenial.PRIMARY_ALIVE), responseTo(server, 3, preVote(2, at(1, 1))));
    server.tick(MIN - 1);
    assertEquals(Role.BACKUP, server.replica().role());
  }

  /// Returns server 1, with one more entry than the others. Its primary 2 has been silent for the
  /// minimum election timeout, and its own timer expires a few ticks later.
  private static TestServer withSilentPrimary(int voters) {
    for (int seed = 0; seed < 100; seed++) {
      TestServer patient = backup(voters, seed);
      patient.tick(MIN + 2 * DIED);
      if (patient.replica().role() == Role.BACKUP) {
        TestServer server = backup(voters, seed);
        server.tick(MIN);
        return server;
      }
    }
    throw new AssertionError("every election timeout is short");
  }

  private static TestServer backup(int voters, int seed) {
    TestServer server =
        new TestServer(
            id(1),
            TestLog.configured(voters),
            new HardState(1, Optional.empty()),
            TestLog.log(voters, 1, 1),
            1,
            TestServer.SETTINGS,
            seed);
    server.receive(2, new Heartbeat(1, 1, 1, ElectionTiming.UNKNOWN));
    return server;
  }

  // ---- a primary that is known to have died

  @Test
  void theDeathOfThePrimarysProcessStartsAnElectionWithinAFewTicks() {
    for (int seed = 0; seed < 20; seed++) {
      TestServer server =
          new TestServer(
              id(1),
              TestLog.configured(3),
              new HardState(1, Optional.empty()),
              TestLog.log(3, 1),
              1,
              TestServer.SETTINGS,
              seed);
      server.receive(2, new Heartbeat(1, 1, 1, ElectionTiming.UNKNOWN));
      server.step(new Event.PeerDied(id(2)));
      assertEquals(Optional.empty(), server.replica().primary());
      assertEquals(Role.BACKUP, server.replica().role(), "not at once");
      server.tick(DIED);
      assertEquals(Role.CANDIDATE, server.replica().role());
    }
  }

  @Test
  void theDeathOfAnotherProcessStartsNoElection() {
    TestServer server = backup(3);
    server.step(new Event.PeerDied(id(3)));
    server.tick(MIN - 1);
    assertEquals(Role.BACKUP, server.replica().role());
    assertEquals(Optional.of(id(2)), server.replica().primary());
    assertEquals(
        Optional.of(VoteDenial.PRIMARY_ALIVE), responseTo(server, 3, preVote(2, at(1, 1))));
  }

  @Test
  void aVoterThatKnowsOfThePrimarysDeathGrants() {
    TestServer server = backup(3);
    server.step(new Event.PeerDied(id(2)));
    assertEquals(Optional.empty(), responseTo(server, 3, preVote(2, at(1, 1))));
    assertEquals(Optional.empty(), responseTo(server, 3, vote(2, at(1, 1))));
  }

  @Test
  void aNewLinkToThePrimaryCancelsTheEvidence() {
    TestServer server = backup(3);
    server.step(new Event.PeerDied(id(2)));
    server.step(new Event.PeerAlive(id(2)));
    assertEquals(Optional.of(id(2)), server.replica().primary());
    assertEquals(
        Optional.of(VoteDenial.PRIMARY_ALIVE), responseTo(server, 3, preVote(2, at(1, 1))));
    server.tick(2 * HEARTBEAT - 1);
    server.receive(2, new Heartbeat(1, 1, 2, ElectionTiming.UNKNOWN));
    server.tick(MIN - 1);
    assertEquals(Role.BACKUP, server.replica().role());
  }

  /// The process may be a new one, which is not primary.
  @Test
  void afterANewLinkThePrimaryHasTwoHeartbeatIntervalsToSendAHeartbeat() {
    TestServer server = backup(3);
    server.step(new Event.PeerDied(id(2)));
    server.step(new Event.PeerAlive(id(2)));
    server.tick(2 * HEARTBEAT - 1);
    assertEquals(
        Optional.of(VoteDenial.PRIMARY_ALIVE), responseTo(server, 3, preVote(2, at(1, 1))));
    server.tick(1);
    assertEquals(Role.BACKUP, server.replica().role());
    assertEquals(Optional.empty(), responseTo(server, 3, preVote(2, at(1, 1))));
    server.tick(DIED);
    assertEquals(Role.CANDIDATE, server.replica().role());
  }

  /// A server that restarts immediately sends responses and vote requests, but is no longer
  /// primary.
  @Test
  void otherMessagesOfADeadPrimaryDoNotCancelTheEvidence() {
    TestServer server = backup(3);
    server.step(new Event.PeerDied(id(2)));
    server.receive(2, vote(1, at(1, 1)));
    server.receive(2, TestEvents.heartbeatAck(1, 1, 1, 1));
    server.receive(2, new Heartbeat(0, 0, 1, ElectionTiming.UNKNOWN));
    assertEquals(Optional.empty(), server.replica().primary());
    assertEquals(Optional.empty(), responseTo(server, 3, preVote(2, at(1, 1))));
  }

  @Test
  void aHeartbeatCancelsTheEvidence() {
    TestServer server = backup(3);
    server.step(new Event.PeerDied(id(2)));
    server.receive(2, new Heartbeat(1, 1, 2, ElectionTiming.UNKNOWN));
    server.tick(MIN - 1);
    assertEquals(Role.BACKUP, server.replica().role());
    assertEquals(
        Optional.of(VoteDenial.PRIMARY_ALIVE), responseTo(server, 3, preVote(2, at(1, 1))));
  }

  @Test
  void aNewLinkEndsAPreVoteThatBeganWithEvidence() {
    TestServer server = backup(3);
    server.step(new Event.PeerDied(id(2)));
    server.tick(DIED);
    server.step(new Event.PeerAlive(id(2)));
    assertEquals(Role.BACKUP, server.replica().role());
    assertEquals(Optional.of(id(2)), server.replica().primary());
  }

  /// The other voters may detect the crash slightly later.
  @Test
  void afterADeathPreVotesAreRetriedWithGrowingDelays() {
    TestServer server = backup(5);
    server.step(new Event.PeerDied(id(2)));
    int asked = 0;
    int thirdTick = 0;
    int ticks = 30 * MAX;
    for (int tick = 1; tick <= ticks; tick++) {
      server.takeSent();
      server.tick(1);
      if (!server.sentTo(3, RequestVote.class).isEmpty()) {
        asked++;
        thirdTick = asked == 3 ? tick : thirdTick;
      }
    }
    assertTrue(thirdTick <= DIED + 2 * DIED + 4 * DIED, "the third time at tick " + thirdTick);
    assertTrue(asked >= 30, "at least every election timeout, and asked " + asked + " times");
    assertTrue(asked < ticks / 4, "and not every few ticks forever: " + asked + " times");
  }

  @Test
  void aNewPrimaryResetsTheDelayBetweenAttempts() {
    TestServer server = backup(5);
    server.step(new Event.PeerDied(id(2)));
    server.tick(30 * MAX);
    server.receive(2, new Heartbeat(1, 1, 2, ElectionTiming.UNKNOWN));
    server.step(new Event.PeerDied(id(2)));
    server.tick(DIED);
    assertEquals(Role.CANDIDATE, server.replica().role());
  }

  @Test
  void aNewLinkDoesNotMakeASilentPrimaryAlive() {
    TestServer server = backup(3);
    server.tick(MIN - 1);
    server.step(new Event.PeerDied(id(2)));
    server.step(new Event.PeerAlive(id(2)));
    server.tick(1);
    assertEquals(Optional.empty(), responseTo(server, 3, preVote(2, at(1, 1))));
  }

  @Test
  void withoutEvidenceThereIsOnePreVotePerElectionTimeout() {
    TestServer server = backup(5);
    server.timeOut();
    server.takeSent();
    server.tick(MIN - 1);
    assertEquals(List.of(), server.sentTo(3));
  }

  @Test
  void noVoteIsExpectedFromADeadVoter() {
    TestServer server = backup(5);
    server.step(new Event.PeerDied(id(2)));
    server.step(new Event.PeerDied(id(3)));
    server.tick(DIED);
    assertEquals(Role.CANDIDATE, server.replica().role());
    server.receive(4, preDenied(1, VoteDenial.PRIMARY_ALIVE));
    assertEquals(Role.BACKUP, server.replica().role(), "one more cannot make three of five");
  }

  /// The primary is alive, but has lost its quorum and stepped down. Its process is not known to be
  /// dead.
  @Test
  void withAMajorityDeadABackupForgetsThePreviousPrimary() {
    TestServer server = backup(5);
    for (int dead : new int[] {3, 4, 5}) {
      server.step(new Event.PeerDied(id(dead)));
    }
    assertEquals(Optional.of(id(2)), server.replica().primary(), "it may not know yet");
    server.tick(MAX);
    assertEquals(Role.BACKUP, server.replica().role());
    assertEquals(Optional.empty(), server.replica().primary());
    server.receive(2, new Heartbeat(1, 1, 2, ElectionTiming.UNKNOWN));
    assertEquals(Optional.of(id(2)), server.replica().primary(), "until its next heartbeat");
  }

  @Test
  void aVoterWithALivePrimaryMakesTheCandidateFollowItAgain() {
    TestServer server = backup(5);
    server.step(new Event.PeerDied(id(4)));
    server.step(new Event.PeerDied(id(5)));
    server.tick(MAX);
    server.receive(3, preDenied(1, VoteDenial.PRIMARY_ALIVE));
    assertEquals(Role.BACKUP, server.replica().role());
    assertEquals(Optional.of(id(2)), server.replica().primary());
  }

  @Test
  void rejectionsOfAnOutdatedLogDoNotShowThatAPrimaryIsAlive() {
    TestServer server = backup(3);
    server.timeOut();
    server.receive(2, preDenied(1, VoteDenial.LOG_BEHIND));
    server.receive(3, preDenied(1, VoteDenial.LOG_BEHIND));
    assertEquals(Role.BACKUP, server.replica().role());
    assertEquals(Optional.empty(), server.replica().primary());
  }

  /// A server that comes back gets a request within a few ticks, or within an election timeout if
  /// it was down for a long time.
  @Test
  void withAMajorityDeadPreVotesAreRetriedWithGrowingDelays() {
    TestServer server = backup(3);
    server.step(new Event.PeerDied(id(2)));
    server.step(new Event.PeerDied(id(3)));
    int asked = 0;
    int ticks = 30 * MAX;
    for (int tick = 1; tick <= ticks; tick++) {
      server.takeSent();
      server.tick(1);
      asked += server.sentTo(3, RequestVote.class).size();
    }
    assertTrue(asked >= 30, "at least every election timeout, and asked " + asked + " times");
    assertTrue(asked < ticks / 4, "and not every few ticks forever: " + asked + " times");
  }

  // ---- planned hand-over, at the successor

  @Test
  void aTakeOverRequestStartsAnElectionWithoutAPreVote() {
    TestServer server = backup(3);
    server.receive(2, new TakeOver(1));
    assertEquals(new HardState(2, Optional.of(id(1))), server.savedHardState());
    assertEquals(
        List.of(new RequestVote(2, false, true, at(1, 1))), server.sentTo(2, RequestVote.class));
  }

  @Test
  void onlyThePrimaryOfTheCurrentTermCanRequestATakeOver() {
    TestServer server = backup(3);
    server.receive(3, new TakeOver(1));
    server.receive(2, new TakeOver(0));
    assertEquals(Role.BACKUP, server.replica().role());
    assertEquals(1, server.replica().term());
  }

  @Test
  void anElectionAfterAFailedTakeOverIsAnOrdinaryOne() {
    TestServer server = backup(3);
    server.receive(2, new TakeOver(1));
    server.takeSent();
    server.tick(MAX);
    assertEquals(List.of(preVote(3, at(1, 1))), server.sentTo(3, RequestVote.class));
  }
}
