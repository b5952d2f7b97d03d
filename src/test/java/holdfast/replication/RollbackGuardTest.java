package holdfast.replication;

import static holdfast.replication.TestLog.at;
import static holdfast.replication.TestLog.bytes;
import static holdfast.replication.TestLog.entry;
import static holdfast.replication.TestLog.id;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.replication.PeerMessage.Replicate;
import holdfast.replication.PeerMessage.RequestVote;
import holdfast.replication.PeerMessage.VoteDenial;
import holdfast.replication.PeerMessage.VoteResponse;
import holdfast.replication.log.HardState;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.Timeline;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/// Tests a server that was rolled back to an older copy of itself (DESIGN, rule 25).
final class RollbackGuardTest {
  private static final int TIMEOUT = TestServer.SETTINGS.electionTicksMax();
  private static final int TAKEOVER = 60;
  private static final Optional<VoteDenial> IF_UNANIMOUS = Optional.of(VoteDenial.ROLLED_BACK);
  private static final long LATER_TIMELINE = new Timeline(1, 2).firstTerm();

  /// Reports what `peer` has seen, and still has in its own log.
  private static void report(TestServer server, int peer, LogPosition seen) {
    server.step(new Event.LogSeen(id(peer), seen, seen.index()));
  }

  /// Returns one of three voters. Its log ends at 2@1, but server 2 has seen it hold 5@2.
  private static TestServer rolledBack() {
    TestServer server = TestServer.bootstrapped(3, 1, 1);
    report(server, 2, at(5, 2));
    return server;
  }

  /// Returns a server in survivor mode, whose log has one committed entry with these members.
  private static TestServer survivor(long term, String members) {
    return new TestServer(
        id(1),
        TestLog.configured(3),
        new HardState(term, Optional.empty()),
        List.of(entry(1, term, "members " + members)),
        1,
        new SettingsBuilder(TestServer.SETTINGS).survivorTicks(TAKEOVER).build(),
        1);
  }

  private static Optional<VoteDenial> responseTo(TestServer server, LogPosition last) {
    server.tick(TestServer.SETTINGS.electionTicksMin());
    server.receive(2, new RequestVote(server.replica().term() + 1, false, false, last));
    return server.sentTo(2, VoteResponse.class).getLast().denial();
  }

  /// Makes the server a candidate, with the pre-votes of servers 2 and 3.
  private static long campaign(TestServer server) {
    server.timeOut();
    long term = server.replica().term();
    server.receive(2, new VoteResponse(term, true, IF_UNANIMOUS));
    server.receive(3, new VoteResponse(term, true, IF_UNANIMOUS));
    assertEquals(term + 1, server.replica().term());
    return term + 1;
  }

  @Test
  void aLogThatReachesTheReportedEntryIsNotRolledBack() {
    TestServer server = TestServer.bootstrapped(3, 1, 1, 3);
    for (LogPosition seen : List.of(LogPosition.NONE, at(2, 1), at(3, 3), at(9, 2))) {
      report(server, 2, seen);
    }
    assertFalse(server.replica().isRolledBack());
    assertEquals(3, server.replica().term());
  }

  @Test
  void aRolledBackServerGrantsNoVoteEvenAfterARestart() {
    TestServer server = rolledBack();
    assertEquals(IF_UNANIMOUS, responseTo(server, at(5, 2)));
    server.restart();
    assertEquals(IF_UNANIMOUS, responseTo(server, at(5, 2)));
  }

  @Test
  void aRolledBackServerSupportsNoLogThatIsShorterThanAPeers() {
    TestServer server = rolledBack();
    server.tick(3 * TIMEOUT);
    assertEquals(List.of(), server.takeSent(), "it starts no election");
    assertEquals(Optional.of(VoteDenial.LOG_BEHIND), responseTo(server, at(4, 2)));
    report(server, 2, LogPosition.NONE);
    assertEquals(IF_UNANIMOUS, responseTo(server, at(4, 2)), "the peer was rolled back, too");
  }

  @Test
  void theVoteOfARolledBackServerCountsOnlyIfAllVotersAgree() {
    TestServer server = TestServer.bootstrapped(3, 1, 1);
    long term = campaign(server);
    server.receive(2, new VoteResponse(term, false, IF_UNANIMOUS));
    server.receive(3, new VoteResponse(term - 1, false, IF_UNANIMOUS));
    assertEquals(Role.CANDIDATE, server.replica().role());
    server.receive(3, new VoteResponse(term, false, IF_UNANIMOUS));
    assertEquals(Role.PRIMARY, server.replica().role());
  }

  @Test
  void aRolledBackServerWithTheNewestLogNeedsAllVoters() {
    TestServer server = TestServer.bootstrapped(3, 1, 1);
    server.step(new Event.LogSeen(id(2), at(5, 2), 1));
    long term = campaign(server);
    server.receive(2, new VoteResponse(term, false, Optional.empty()));
    assertEquals(Role.CANDIDATE, server.replica().role());
    server.receive(3, new VoteResponse(term, false, Optional.empty()));
    assertEquals(Role.PRIMARY, server.replica().role());
    assertFalse(server.replica().isRolledBack());
  }

  /// The report was outdated: the server has also forgotten entries of term 7.
  @Test
  void onlyAPrimaryThatWasElectedSinceEndsTheRestriction() {
    TestServer server = rolledBack();
    List<LogEntry> forgotten = List.of(entry(3, 2, "a"), entry(4, 2, "b"), entry(5, 2, "c"));
    server.receive(3, new Replicate(7, at(2, 1), List.of(entry(3, 7, "stale")), 2));
    assertEquals(at(2, 1), server.replica().last());
    long term = server.replica().term() + 1;
    server.receive(3, new Replicate(term, at(2, 1), forgotten, 5));
    server.receive(3, new Replicate(term, at(5, 2), List.of(entry(6, 7, "d")), 6));
    assertTrue(server.replica().isRolledBack());
    server.receive(3, new Replicate(term, at(6, 7), List.of(entry(7, term, "noop")), 6));
    server.restart();
    assertFalse(server.replica().isRolledBack());
    assertEquals(Optional.empty(), responseTo(server, at(7, term)));
    report(server, 2, at(8, term));
    assertTrue(server.replica().isRolledBack(), "a second rollback is noticed");
  }

  @Test
  void aPrimaryThatWasRolledBackStepsDown() {
    TestServer server = TestServer.committedPrimary(3);
    report(server, 2, at(9, 2));
    assertEquals(Role.BACKUP, server.replica().role());
  }

  @Test
  void anAcceptedLossIsNotReportedAgain() {
    TestServer server = rolledBack();
    server.step(new Event.LossAccepted());
    server.restart();
    report(server, 3, at(9, 7));
    assertEquals(Optional.empty(), responseTo(server, at(2, 1)));
  }

  @Test
  void aCorruptLastRecordIsNoRollbackEvenOnceItsLossIsAccepted() {
    TestServer server = TestServer.bootstrapped(3, 1, 2, 2);
    server.corruptLastRecord();
    server.restart();
    report(server, 2, at(3, 2));
    assertFalse(server.replica().isRolledBack());
    server.step(new Event.LossAccepted());
    server.restart();
    report(server, 2, at(3, 2));
    assertFalse(server.replica().isRolledBack());
  }

  @Test
  void aRolledBackServerContinuesAloneOnlyIfForced() {
    TestServer server = survivor(1, "1 2 3l");
    server.tick(TAKEOVER);
    assertTrue(server.replica().soloMembership().isPresent());
    report(server, 3, at(5, 1));
    assertEquals(Optional.empty(), server.replica().soloMembership());
    assertFalse(server.replica().canGoSoloOnceSilent());
    server.step(new Event.TimelineProposed(bytes("members 1 2l 3l"), true));
    assertTrue(server.replica().isSolo());
    assertFalse(server.replica().isRolledBack());
  }

  @Test
  void theOnlyVoterDoesNotElectItselfAfterARollback() {
    TestServer server = survivor(LATER_TIMELINE, "1 2l 3l");
    server.step(new Event.LogSeen(id(2), at(5, LATER_TIMELINE), 1));
    server.tick(3 * TIMEOUT);
    assertEquals(Role.BACKUP, server.replica().role());
    server.step(new Event.LossAccepted());
    server.tick(1);
    assertEquals(Role.PRIMARY, server.replica().role());
  }

  /// The copy is from before the other servers were added, so the server does not wait for them.
  @Test
  void theOnlyVoterNoticesARollbackAfterItHasElectedItself() {
    TestServer server = survivor(1, "1");
    server.tick(1);
    report(server, 2, at(1, 1));
    report(server, 3, LogPosition.NONE);
    assertEquals(Role.PRIMARY, server.replica().role());
    assertEquals(2, server.replica().last().term());
    report(server, 2, at(9, 1));
    assertEquals(Role.BACKUP, server.replica().role());
    server.restart();
    server.tick(3 * TIMEOUT);
    assertEquals(Role.BACKUP, server.replica().role());
    server.step(new Event.LossAccepted());
    server.tick(1);
    report(server, 2, at(9, 1));
    assertEquals(Role.PRIMARY, server.replica().role());
  }

  /// The server is moving to a later timeline, and has only the log from before the fork.
  @Test
  void anEntryOfAnAbandonedTimelineIsNotMissed() {
    TestServer server =
        new TestServer(
            id(1),
            TestLog.configured(3),
            new HardState(LATER_TIMELINE, Optional.empty()),
            TestLog.log(3, 1, 1),
            1,
            TestServer.SETTINGS,
            1);
    report(server, 3, at(5, 1));
    assertFalse(server.replica().isRolledBack());
  }

  @Test
  void aServerThatHasForgottenALaterTimelineWaitsForItsPrimary() {
    TestServer server = survivor(1, "1 2 3l");
    report(server, 3, at(5, LATER_TIMELINE));
    server.tick(2 * TAKEOVER);
    assertEquals(1, server.replica().term());
    assertEquals(List.of(), server.takeSent());
    assertEquals(Optional.empty(), server.replica().soloMembership());
    assertEquals(Optional.of(VoteDenial.LOG_BEHIND), responseTo(server, at(9, 1)));
  }
}
