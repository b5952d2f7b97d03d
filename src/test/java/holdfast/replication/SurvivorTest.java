package holdfast.replication;

import static holdfast.replication.TestLog.at;
import static holdfast.replication.TestLog.bytes;
import static holdfast.replication.TestLog.entry;
import static holdfast.replication.TestLog.id;
import static holdfast.replication.TestLog.membership;
import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.replication.PeerMessage.ElectionTiming;
import holdfast.replication.PeerMessage.Heartbeat;
import holdfast.replication.PeerMessage.RequestVote;
import holdfast.replication.log.HardState;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.Membership;
import holdfast.replication.log.Timeline;
import holdfast.replication.member.MemberChange;
import holdfast.replication.member.MemberRules.ChangeDenial;
import holdfast.replication.member.MemberRules.ChangeStep;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/// Tests the demotion of silent voters, and continuing alone (DESIGN, rules 27, 28, 29 and 37).
final class SurvivorTest {
  private static final int TAKEOVER = 60;
  private static final ReplicaSettings OFF = TestServer.SETTINGS;
  private static final ReplicaSettings SETTINGS =
      new SettingsBuilder(OFF).survivorTicks(TAKEOVER).build();
  private static final Event ALONE = newTimeline("members 1 2l 3l");

  private static Event newTimeline(String list) {
    return new Event.TimelineProposed(bytes(list), false);
  }

  private static Event forced(String list) {
    return new Event.TimelineProposed(bytes(list), true);
  }

  /// Returns server 1 with a log of these memberships, of which the first `applied` are applied.
  private static TestServer server(ReplicaSettings settings, int applied, String... lists) {
    List<LogEntry> log = new ArrayList<>();
    for (String list : lists) {
      log.add(entry(log.size() + 1, 1, list.startsWith("c") ? list : "members " + list));
    }
    return new TestServer(
        id(1),
        TestLog.configured(3),
        new HardState(1, Optional.empty()),
        log,
        applied,
        settings,
        1);
  }

  private static TestServer oneOfTwo() {
    return server(SETTINGS, 2, "1 2 3", "1 2 3l", "c3");
  }

  /// Returns a primary that has committed an entry in its term. Its membership is the last of
  /// `lists`, or three voters by default.
  private static TestServer primary(ReplicaSettings settings, String... lists) {
    TestServer server = server(settings, lists.length, lists);
    server.winElection();
    server.acknowledge(2);
    server.acknowledge(3);
    return server;
  }

  /// Runs `count` heartbeat rounds, which `peers` acknowledge with a complete log.
  private static void beats(TestServer server, int count, int... peers) {
    for (int i = 0; i < count; i++) {
      server.takeSent();
      server.tick(SETTINGS.heartbeatTicks());
      long last = server.replica().last().index();
      for (int peer : peers) {
        server.acknowledge(peer);
        server.receive(
            peer,
            TestEvents.heartbeatAck(server.replica().term(), server.lastRound(peer), last, last));
      }
    }
  }

  private static Optional<Membership> list(String ids) {
    return Optional.of(membership(1, 1, ids));
  }

  // ---- demotion and promotion

  @Test
  void aVoterThatIsSilentForAnElectionTimeoutIsDemoted() {
    TestServer server = primary(SETTINGS, "1 2 3");
    beats(server, 10, 2, 3);
    assertEquals(Optional.empty(), server.replica().automaticChange());
    int ticks = 0;
    while (server.replica().automaticChange().isEmpty()) {
      beats(server, 1, 2);
      ticks += SETTINGS.heartbeatTicks();
      assertTrue(ticks <= SETTINGS.electionTicksMax() + 2 * SETTINGS.heartbeatTicks());
    }
    assertTrue(ticks >= SETTINGS.electionTicksMax(), "after " + ticks);
    assertEquals(list("1 2 3l"), server.replica().automaticChange());
  }

  @Test
  void aVoterWhoseProcessDiedIsDemotedSooner() {
    TestServer server = primary(SETTINGS, "1 2 3");
    beats(server, 10, 2, 3);
    server.step(new Event.PeerDied(id(3)));
    int ticks = 0;
    while (server.replica().automaticChange().isEmpty()) {
      beats(server, 1, 2);
      ticks += SETTINGS.heartbeatTicks();
      assertTrue(ticks <= TAKEOVER, "no demotion");
    }
    assertTrue(
        ticks > SETTINGS.electionTicksMin() && ticks < SETTINGS.electionTicksMax(),
        "after " + ticks);
  }

  @Test
  void withoutSurvivorModeNoVoterIsDemoted() {
    TestServer server = primary(OFF, "1 2 3");
    beats(server, 30, 2);
    assertEquals(Optional.empty(), server.replica().automaticChange());
  }

  @Test
  void atLeastTwoVotersStay() {
    TestServer server = primary(SETTINGS, "1 2 3", "1 2 3l");
    server.step(new Event.PeerDied(id(2)));
    for (int i = 0; i < 30; i++) {
      server.tick(1);
      assertEquals(Optional.empty(), server.replica().automaticChange());
    }
  }

  @Test
  void noVoterIsDemotedUnlessAllRemainingVotersRespond() {
    TestServer server = server(SETTINGS, 1, "1 2 3 4 5");
    server.winElection();
    server.acknowledge(2);
    server.acknowledge(3);
    beats(server, 30, 2, 3);
    assertEquals(Optional.empty(), server.replica().automaticChange(), "4 and 5 are silent");
    beats(server, 1, 2, 3, 4);
    assertEquals(list("1 2 3 4 5l"), server.replica().automaticChange());
  }

  @Test
  void noLearnerIsPromotedUnlessAllVotersRespond() {
    TestServer server = primary(SETTINGS, "1 2 3 4", "1 2 3 4l");
    beats(server, 10, 2, 3, 4);
    assertTrue(server.replica().automaticChange().isPresent());
    for (int i = 0; i < 4; i++) {
      beats(server, 1, 2, 4);
    }
    assertEquals(Optional.empty(), server.replica().automaticChange(), "3 does not respond");
    assertEquals(
        Optional.of(ChangeDenial.TOO_FEW_IN_SYNC),
        server.replica().denialOf(membership(9, "1 2 3 4")));
  }

  @Test
  void anOperatorsRemovalNeedsAllRemainingVotersToRespond() {
    TestServer server = server(SETTINGS, 1, "1 2 3 4");
    server.winElection();
    server.acknowledge(2);
    server.acknowledge(3);
    beats(server, 2, 2, 3);
    assertMentions(
        assertInstanceOf(
                ChangeStep.Rejected.class,
                server.replica().nextStep(new MemberChange.Remove(id(2))).orElseThrow())
            .reason(),
        "server 2",
        "3 voters",
        "2 of",
        "need 3",
        "server 4");
  }

  @Test
  void oneOfTwoVotersMayFailOnceBothKnowTheirMembershipIsCommitted() {
    TestServer server = primary(SETTINGS, "1 2 3");
    beats(server, 3, 2, 3);
    assertEquals(1, server.replica().failuresTolerated());
    beats(server, 10, 2);
    assertEquals(0, server.replica().failuresTolerated());
    server.step(new Event.ChangeProposed(bytes("members 1 2 3l")));
    beats(server, 1);
    server.acknowledge(2);
    server.acknowledge(3);
    server.receive(2, TestEvents.heartbeatAck(server.replica().term(), server.lastRound(2), 3, 2));
    assertEquals(0, server.replica().failuresTolerated(), "2 does not know yet");
    beats(server, 1, 2);
    assertEquals(1, server.replica().failuresTolerated());
  }

  // ---- continuing alone

  @Test
  void oneOfTwoVotersMayContinueAloneAfterTheOtherWasSilent() {
    TestServer server = oneOfTwo();
    server.tick(TAKEOVER - 1);
    assertEquals(Optional.empty(), server.replica().soloMembership());
    server.tick(1);
    Membership wanted = server.replica().soloMembership().orElseThrow();
    assertTrue(wanted.hasSameMembers(membership(0, "1 2l 3l")));
    assertFalse(server.replica().isSolo());
    server.step(ALONE);
    assertEquals(Role.PRIMARY, server.replica().role());
    assertTrue(server.replica().isSolo());
    long term = new Timeline(1, 1).firstTerm();
    assertEquals(new HardState(term, Optional.of(id(1))), server.savedHardState());
    assertEquals(
        at(4, term), server.replica().last(), "after all its entries, and without a no-op");
    assertEquals(4, server.replica().commitIndex(), "with what was not known to be committed");
    assertEquals(membership(4, term, "1 2l 3l"), server.replica().appliedMembership());
    assertTrue(server.replica().committedInOwnTerm());
    server.propose(1, "a");
    assertEquals(5, server.replica().commitIndex());
    assertEquals(Optional.empty(), server.replica().soloMembership());
  }

  @Test
  void aVoterWithACorruptLastRecordContinuesAloneOnlyIfForced() {
    TestServer server = oneOfTwo();
    server.corruptLastRecord();
    server.restart();
    server.tick(TAKEOVER);
    assertEquals(Optional.empty(), server.replica().soloMembership());
    server.step(forced("members 1 2l 3l"));
    assertTrue(server.replica().isSolo());
    assertFalse(server.replica().mayHaveLostEntries());
  }

  @Test
  void termAndEntryOfANewTimelineAreDurableBeforeAnyMessageIsSent() {
    TestServer server = oneOfTwo();
    server.tick(TAKEOVER);
    server.takeSent();
    server.holdSyncs();
    server.step(ALONE);
    assertEquals(List.of(), server.takeSent());
    assertEquals(2, server.replica().commitIndex(), "its own disk does not count yet");
    server.restart();
    assertEquals(Timeline.of(0), Timeline.of(server.replica().term()));
    assertEquals(3, server.replica().last().index());
  }

  @Test
  void theCreatorOfATimelineNeedsANewTermAfterARestart() {
    TestServer server = oneOfTwo();
    server.tick(TAKEOVER);
    server.step(ALONE);
    server.restart();
    assertEquals(Role.BACKUP, server.replica().role());
    server.tick(1);
    assertEquals(Role.PRIMARY, server.replica().role());
    assertEquals(new Timeline(1, 1).firstTerm() + 1, server.replica().term());
    assertTrue(server.replica().isSolo());
  }

  @Test
  void anyMessageOfTheOtherVoterRestartsTheWait() {
    TestServer server = oneOfTwo();
    server.tick(TAKEOVER - 1);
    server.receive(3, new RequestVote(9, true, false, at(1, 1)));
    assertEquals(Optional.empty(), server.replica().soloMembership());
    server.receive(2, new RequestVote(new Timeline(4, 2).firstTerm(), true, false, at(1, 1)));
    server.tick(TAKEOVER - 1);
    assertEquals(
        Optional.empty(), server.replica().soloMembership(), "a message from any timeline counts");
    server.step(ALONE);
    assertNotEquals(Role.PRIMARY, server.replica().role());
    server.tick(1);
    server.receive(3, new RequestVote(9, true, false, at(1, 1)));
    server.step(ALONE);
    assertEquals(Role.PRIMARY, server.replica().role(), "a message from a learner does not count");
    assertEquals(
        new Timeline(5, 1), Timeline.of(server.replica().term()), "higher than any timeline seen");
  }

  @Test
  void aPauseDoesNotCountAsSilence() {
    TestServer server = oneOfTwo();
    server.step(TestEvents.tick(10 * TAKEOVER));
    assertEquals(Optional.empty(), server.replica().soloMembership());
  }

  @Test
  void withoutSurvivorModeNoServerContinuesAlone() {
    TestServer server = server(OFF, 2, "1 2 3", "1 2 3l");
    server.tick(10 * TAKEOVER);
    assertEquals(Optional.empty(), server.replica().soloMembership());
    assertEquals(Optional.empty(), server.replica().forcedSoloMembership());
  }

  @Test
  void moreThanTwoVotersOrAnUncommittedMembershipPreventANewTimeline() {
    for (TestServer server :
        List.of(
            server(SETTINGS, 1, "1 2 3"),
            server(SETTINGS, 1, "1 2 3", "1 2 3l"),
            server(SETTINGS, 2, "1 2 3", "1 2 3l", "1 2 3"),
            server(SETTINGS, 2, "1 2 3", "1l 2 3"))) {
      server.tick(TAKEOVER);
      assertEquals(Optional.empty(), server.replica().soloMembership(), server.disk().toString());
      server.step(ALONE);
      assertNotEquals(Role.PRIMARY, server.replica().role());
    }
  }

  @Test
  void aLogThatLacksTheFirstEntryOfItsTimelinePreventsANewTimeline() {
    TestServer server =
        new TestServer(
            id(1),
            TestLog.configured(3),
            new HardState(new Timeline(1, 2).firstTerm(), Optional.empty()),
            List.of(entry(1, 1, "members 1 2 3"), entry(2, 1, "members 1 2 3l")),
            2,
            SETTINGS,
            1);
    server.tick(TAKEOVER);
    assertEquals(Optional.empty(), server.replica().soloMembership());
  }

  @Test
  void aServerThatSeesAHigherTimelineCreatesNoneAutomatically() {
    TestServer server = oneOfTwo();
    server.tick(TAKEOVER);
    server.receive(3, new Heartbeat(new Timeline(1, 3).firstTerm(), 1, 1, ElectionTiming.UNKNOWN));
    assertEquals(Optional.empty(), server.replica().soloMembership());
    server.step(ALONE);
    assertEquals(Role.BACKUP, server.replica().role());
  }

  @Test
  void onlyTheExpectedMembershipCreatesATimeline() {
    TestServer server = oneOfTwo();
    server.tick(TAKEOVER);
    server.step(newTimeline("members 1 2 3l"));
    server.step(newTimeline("members 1 2l"));
    server.step(newTimeline("c"));
    assertNotEquals(Role.PRIMARY, server.replica().role());
  }

  @Test
  void theFirstEntryOfATimelineCommitsTheEntriesBeforeIt() {
    TestServer server = oneOfTwo();
    server.tick(TAKEOVER);
    server.step(ALONE);
    assertFalse(server.replica().jointMembership().pending());
    server.takeSent();
    server.tick(SETTINGS.heartbeatTicks());
    assertEquals(1, server.sentTo(2, Heartbeat.class).size(), "the others get heartbeats");
    assertEquals(1, server.sentTo(3, Heartbeat.class).size());
  }

  @Test
  void anOperatorCanForceAnyMemberToContinueAlone() {
    TestServer server = server(SETTINGS, 1, "1 2 3", "1l 2 3", "c3");
    assertTrue(
        server
            .replica()
            .forcedSoloMembership()
            .orElseThrow()
            .hasSameMembers(membership(0, "1 2l 3l")));
    server.step(ALONE);
    assertEquals(Role.BACKUP, server.replica().role());
    server.step(forced("members 1 2l 3l"));
    assertEquals(Role.PRIMARY, server.replica().role());
    assertEquals(4, server.replica().commitIndex());
  }

  @Test
  void aTimelineCannotBeForcedWithALivePrimaryOrWithoutACluster() {
    TestServer server = server(SETTINGS, 1, "1 2 3");
    server.receive(2, new Heartbeat(1, 1, 1, ElectionTiming.UNKNOWN));
    assertEquals(Optional.empty(), server.replica().forcedSoloMembership());
    assertEquals(Optional.empty(), server(SETTINGS, 1, "-1 2 3").replica().forcedSoloMembership());
    assertEquals(Optional.empty(), server(SETTINGS, 1, "2 3 x1").replica().forcedSoloMembership());
    TestServer empty = server(SETTINGS, 0);
    assertEquals(Optional.empty(), empty.replica().forcedSoloMembership());
    TestServer primary = primary(SETTINGS, "1 2 3");
    assertEquals(Optional.empty(), primary.replica().forcedSoloMembership());
  }

  @Test
  void theCreatorOfATimelinePromotesTheOthersOneByOne() {
    TestServer server = oneOfTwo();
    server.tick(TAKEOVER);
    server.step(ALONE);
    long term = server.replica().term();
    beats(server, 6, 2);
    assertTrue(
        server.replica().automaticChange().orElseThrow().hasSameMembers(membership(0, "1 2 3l")));
    server.step(new Event.ChangeProposed(bytes("members 1 2 3l")));
    assertTrue(server.replica().jointMembership().pending());
    server.acknowledge(2);
    assertFalse(server.replica().jointMembership().pending());
    assertFalse(server.replica().isSolo());
    assertEquals(term, server.replica().term());
  }
}
