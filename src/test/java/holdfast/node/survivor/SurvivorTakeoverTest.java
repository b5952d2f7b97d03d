package holdfast.node.survivor;

import static holdfast.server.TestCore.ONE;
import static holdfast.server.TestCore.THREE;
import static holdfast.server.TestCore.TWO;
import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ConditionCode;
import holdfast.chat.Command;
import holdfast.node.members.ChangeResult;
import holdfast.node.status.Condition;
import holdfast.replication.Event;
import holdfast.replication.PeerMessage;
import holdfast.replication.PeerMessage.ElectionTiming;
import holdfast.replication.ReplicaSettings;
import holdfast.replication.Role;
import holdfast.replication.SettingsBuilder;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.Timeline;
import holdfast.server.TestCore;
import holdfast.wire.CommandCodec;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/// Tests when a server continues alone, automatically or at an operator's request, and what it
/// reports (DESIGN, rules 28, 29, 33 and 37).
final class SurvivorTakeoverTest {
  private static final int TICKS = 1_000;
  private static final Duration TAKEOVER = Duration.ofSeconds(10);
  private static final ReplicaSettings SETTINGS =
      new SettingsBuilder(ReplicaSettings.defaults()).survivorTicks(TICKS).build();
  private static final String ALONE = "1 2l 3l";
  private long clusterTime;
  private boolean rejected;

  private SurvivorTakeover takeoverOf(TestCore core) {
    return new SurvivorTakeover(
        ONE,
        core.replica,
        Optional.of(TAKEOVER),
        () -> rejected,
        () -> clusterTime,
        System::nanoTime);
  }

  private static SurvivorTakeover off(TestCore core) {
    return new SurvivorTakeover(
        ONE, core.replica, Optional.empty(), () -> false, () -> 0, System::nanoTime);
  }

  /// Returns a server that knows that it is one of two voters. The third server has no vote.
  private static TestCore oneOfTwo() {
    return new TestCore(SETTINGS, 2, "1 2 3", "1 2 3l");
  }

  /// Advances time by `survivor.takeover` without any message.
  private static TestCore silent(TestCore core) {
    core.tick(TICKS);
    return core;
  }

  private TestCore solo() {
    TestCore core = silent(oneOfTwo());
    core.step(takeoverOf(core).onTime(0).orElseThrow());
    return core;
  }

  private static ChangeResult survive(SurvivorTakeover takeover) {
    CompletableFuture<ChangeResult> result = new CompletableFuture<>();
    takeover.continueAlone(result);
    return resultOf(result);
  }

  private static ChangeResult resultOf(CompletableFuture<ChangeResult> result) {
    return result.getNow(new ChangeResult.Unknown("nothing yet"));
  }

  private static String rejection(ChangeResult result) {
    return assertInstanceOf(ChangeResult.Rejected.class, result).message();
  }

  /// Checks the entry that creates the timeline.
  private static Command.Members checkTimelineCreated(Optional<Event> event, boolean forced)
      throws Exception {
    Event.TimelineProposed created = (Event.TimelineProposed) event.orElseThrow();
    assertEquals(forced, created.forced());
    assertTrue(
        new CommandCodec()
            .membershipOf(new LogEntry(3, 1, created.command()))
            .orElseThrow()
            .hasSameMembers(TestCore.membership(ALONE)));
    return (Command.Members) CommandCodec.decode(created.command());
  }

  // ---- automatic

  @Test
  void serverWithoutContactToTheOtherVoterContinuesAlone() throws Exception {
    TestCore core = oneOfTwo();
    SurvivorTakeover takeover = takeoverOf(core);
    core.tick(TICKS - 1);
    assertEquals(Optional.empty(), takeover.onTime(0));
    core.tick(1);
    Optional<Event> creation = takeover.onTime(0);
    Command.Members command = checkTimelineCreated(creation, false);
    assertTrue(command.outside(), "requests of the others must be kept");
    core.step(creation.orElseThrow());
    assertTrue(core.replica.isSolo());
    assertEquals(Optional.empty(), takeover.onTime(0), "once");
  }

  @Test
  void firstEntryHasTheClusterTime() throws Exception {
    clusterTime = 1_234_567;
    assertEquals(
        clusterTime, checkTimelineCreated(takeoverOf(silent(oneOfTwo())).onTime(0), false).time());
  }

  @Test
  void rolledBackVoterOutranksNoTimeline() {
    TestCore core = oneOfTwo();
    assertTrue(takeoverOf(core).outrank(TestCore.TWO).isPresent());
    core.step(new Event.LogSeen(TestCore.TWO, new LogPosition(1, 9), 9));
    assertEquals(Optional.empty(), takeoverOf(core).outrank(TestCore.TWO));
  }

  @Test
  void serverThatMayLackAcknowledgedWritesNeverContinuesAutomatically() {
    for (TestCore core :
        List.of(
            new TestCore(SETTINGS, 1, "1 2 3"),
            new TestCore(SETTINGS, 1, "1 2 3", "1 2 3l"),
            new TestCore(SETTINGS, 2, "1 2 3", "1l 2 3"))) {
      assertEquals(
          Optional.empty(),
          takeoverOf(silent(core)).onTime(0),
          () -> core.replica.membership().toString());
    }
  }

  @Test
  void serverRejectedAsRemovedDoesNotContinueAlone() {
    SurvivorTakeover takeover = takeoverOf(silent(oneOfTwo()));
    rejected = true;
    assertEquals(Optional.empty(), takeover.onTime(0));
    rejected = false;
    assertTrue(takeover.onTime(0).isPresent());
  }

  /// If the voter joined that timeline instead, it would lose the writes that its log no longer
  /// has.
  @Test
  void voterCreatesATimelineThatOutranksALongAbsentServer() throws Exception {
    TestCore core = oneOfTwo();
    TestCore learner = new TestCore(SETTINGS, 2, "1 2 3", "1l 2 3");
    long later = new Timeline(5, 3).firstTerm();
    for (TestCore each : List.of(core, learner)) {
      each.receive(THREE, new PeerMessage.Heartbeat(later, 1, 1, ElectionTiming.UNKNOWN));
      assertEquals(Optional.of(THREE), each.replica.higherTimelinePrimary());
    }
    assertEquals(Optional.empty(), takeoverOf(learner).outrank(THREE));
    Optional<Event> creation = takeoverOf(core).outrank(THREE);
    checkTimelineCreated(creation, true);
    core.step(creation.orElseThrow());
    assertTrue(core.replica.isSolo());
    assertEquals(new Timeline(6, 1), Timeline.of(core.replica.term()));
    assertEquals(Optional.empty(), core.replica.higherTimelinePrimary());
  }

  @Test
  void noServerContinuesAloneWhenTheSettingIsOff() {
    TestCore core = silent(oneOfTwo());
    assertTrue(core.replica.soloMembership().isPresent(), "the core would allow it");
    SurvivorTakeover takeover = off(core);
    assertEquals(Optional.empty(), takeover.onTime(0));
    assertMentions(rejection(survive(takeover)), "survivor.takeover", "server 1", "`restore`");
    assertEquals(Optional.empty(), takeover.onTime(0));
    assertEquals(Optional.empty(), takeover.advice());
    assertEquals(List.of(), texts(off(solo()).warnings()));
  }

  // ---- at an operator's request

  @Test
  void operatorCanForceAServerToContinueAlone() throws Exception {
    TestCore core = new TestCore(SETTINGS, 1, "1 2 3");
    SurvivorTakeover takeover = takeoverOf(core);
    assertEquals(Optional.empty(), takeover.onTime(0));
    CompletableFuture<ChangeResult> result = new CompletableFuture<>();
    takeover.continueAlone(result);
    Optional<Event> creation = takeover.onTime(System.nanoTime());
    checkTimelineCreated(creation, true);
    assertFalse(result.isDone(), "it has not happened yet");
    core.step(creation.orElseThrow());
    assertEquals(Optional.empty(), takeover.onTime(System.nanoTime()));
    assertEquals(new ChangeResult.Done(), resultOf(result));
  }

  @Test
  void requestSucceedsImmediatelyIfTheServerIsAlreadyAlone() {
    assertEquals(new ChangeResult.Done(), survive(takeoverOf(solo())));
  }

  @Test
  void serverWithAPrimaryRejectsTheRequest() {
    TestCore core = new TestCore(SETTINGS, 1, "1 2 3");
    core.receive(TWO, new PeerMessage.Heartbeat(1, 1, 1, ElectionTiming.UNKNOWN));
    assertMentions(rejection(survive(takeoverOf(core))), "server 2 is primary", "no server needs");
    TestCore primary = TestCore.primary(SETTINGS);
    assertMentions(rejection(survive(takeoverOf(primary))), "server 1 is primary");
  }

  @Test
  void serverThatIsJoiningALaterTimelineRejectsTheRequest() {
    TestCore core = silent(oneOfTwo());
    core.receive(
        THREE,
        new PeerMessage.Heartbeat(new Timeline(1, 3).firstTerm(), 1, 1, ElectionTiming.UNKNOWN));
    assertMentions(rejection(survive(takeoverOf(core))), "server 3", "later timeline");
    assertEquals(Optional.empty(), takeoverOf(core).onTime(0));
  }

  @Test
  void serverWithoutAClusterRejectsTheRequest() {
    assertMentions(
        rejection(survive(takeoverOf(new TestCore(SETTINGS, 0)))), "server 1", "not joined");
  }

  @Test
  void onlyOneRequestIsAcceptedAtATime() {
    SurvivorTakeover takeover = takeoverOf(new TestCore(SETTINGS, 1, "1 2 3"));
    CompletableFuture<ChangeResult> first = new CompletableFuture<>();
    takeover.continueAlone(first);
    assertMentions(rejection(survive(takeover)), "still in progress");
    assertFalse(first.isDone());
  }

  @Test
  void requestWithoutEffectFailsWithAReason() {
    SurvivorTakeover takeover = takeoverOf(new TestCore(SETTINGS, 1, "1 2 3"));
    CompletableFuture<ChangeResult> result = new CompletableFuture<>();
    long before = System.nanoTime();
    takeover.continueAlone(result);
    long after = System.nanoTime();
    takeover.onTime(before + SurvivorTakeover.REQUEST_TIMEOUT_NANOS - 1);
    assertFalse(result.isDone());
    assertEquals(Optional.empty(), takeover.onTime(after + SurvivorTakeover.REQUEST_TIMEOUT_NANOS));
    assertMentions(rejection(resultOf(result)), "server 1 cannot", "log");
    CompletableFuture<ChangeResult> again = new CompletableFuture<>();
    takeover.continueAlone(again);
    assertFalse(again.isDone(), "another request is accepted");
  }

  @Test
  void requestFailsWhenThereIsAPrimaryInAnyTimeline() {
    for (long term : List.of(1L, new Timeline(1, 2).firstTerm())) {
      TestCore core = new TestCore(SETTINGS, 1, "1 2 3");
      SurvivorTakeover takeover = takeoverOf(core);
      CompletableFuture<ChangeResult> result = new CompletableFuture<>();
      takeover.continueAlone(result);
      core.receive(TWO, new PeerMessage.Heartbeat(term, 1, 1, ElectionTiming.UNKNOWN));
      assertEquals(Optional.empty(), takeover.onTime(System.nanoTime()));
      assertMentions(
          rejection(resultOf(result)),
          "server 2 is primary",
          term == 1 ? "no server needs" : "later timeline");
    }
  }

  @Test
  void requestSucceedsOnlyWhenTheDiskHasRecordedIt() {
    TestCore core = new TestCore(SETTINGS, 1, "1 2 3");
    SurvivorTakeover takeover = takeoverOf(core);
    CompletableFuture<ChangeResult> result = new CompletableFuture<>();
    takeover.continueAlone(result);
    core.fillDisk();
    core.step(takeover.onTime(System.nanoTime()).orElseThrow());
    assertEquals(Role.PRIMARY, core.replica.role());
    takeover.onTime(System.nanoTime());
    assertFalse(result.isDone(), "a crash now would lose it");
    assertMentions(rejection(survive(takeover)), "still in progress");
    takeover.onTime(System.nanoTime() + SurvivorTakeover.REQUEST_TIMEOUT_NANOS);
    assertMentions(
        assertInstanceOf(ChangeResult.Unknown.class, resultOf(result)).message(),
        "server 1",
        "disk");
    CompletableFuture<ChangeResult> again = new CompletableFuture<>();
    takeover.continueAlone(again);
    core.freeDisk();
    takeover.onTime(System.nanoTime());
    assertEquals(new ChangeResult.Done(), resultOf(again));
  }

  // ---- warnings of a primary

  private static List<String> texts(List<Condition> warnings) {
    return warnings.stream().map(Condition::text).toList();
  }

  @Test
  void singleServerWarnsAndNamesTheServersToRestart() {
    TestCore core = solo();
    SurvivorTakeover takeover = takeoverOf(core);
    assertMentions(texts(takeover.warnings()), "server 1", "alone", "servers 2 and 3", "disks");
    core.beat(TWO);
    assertMentions(texts(takeover.warnings()), "server 1", "alone", "server 3", "disk");
    core.beat(TWO, THREE);
    assertMentions(texts(takeover.warnings()), "server 1", "alone", "servers 2 and 3", "catch up");
  }

  @Test
  void singleServerWithoutOtherMembersAsksForANewOne() {
    TestCore core = new TestCore(SETTINGS, 1, "1 2 3");
    SurvivorTakeover takeover = takeoverOf(core);
    takeover.continueAlone(new CompletableFuture<>());
    core.step(takeover.onTime(System.nanoTime()).orElseThrow());
    for (ServerId gone : List.of(TWO, THREE)) {
      Membership left = core.replica.membership().without(gone);
      core.step(new Event.ChangeProposed(CommandCodec.members(2, left, gone.equals(TWO))));
    }
    assertMentions(texts(takeover.warnings()), "server 1", "alone", "add");
  }

  @Test
  void twoVotersNameTheMissingServersAndTheConsequence() {
    TestCore core = oneOfTwo();
    core.winElection();
    core.beat(TWO);
    assertMentions(
        texts(takeoverOf(core).warnings()),
        "server 3 has no vote",
        "servers 1 and 2",
        "alone",
        "10s");
    core.beat(TWO, THREE);
    assertEquals(List.of(), texts(takeoverOf(core).warnings()));
    TestCore four = new TestCore(SETTINGS, 1, "1 2 3l 4l");
    four.winElection();
    four.beat(TWO);
    assertMentions(
        texts(takeoverOf(four).warnings()),
        "servers 3 and 4 have no vote",
        "servers 1 and 2",
        "alone",
        "10s");
  }

  @Test
  void noWarningWithThreeVotersOrOnABackup() {
    TestCore core = new TestCore(SETTINGS, 1, "1 2 3 4l");
    core.winElection();
    assertEquals(List.of(), texts(takeoverOf(core).warnings()));
    assertEquals(List.of(), takeoverOf(silent(oneOfTwo())).warnings());
  }

  // ---- advice without a primary

  @Test
  void serverThatWillContinueAloneSaysWhen() {
    assertMentions(
        takeoverOf(oneOfTwo()).advice().map(Condition::text), "server 1", "server 2", "10s");
  }

  /// Without this advice, the server would wait forever. That happens with a two-voter membership
  /// that is not known to be committed (docs/DESIGN.md, "The last survivor").
  @Test
  void serverThatMayLackAcknowledgedWritesNamesTheOperatorsCommand() {
    for (TestCore core :
        List.of(
            new TestCore(SETTINGS, 1, "1 2 3"),
            new TestCore(SETTINGS, 1, "1 2 3", "1 2 3l"),
            new TestCore(SETTINGS, 2, "1 2 3", "1l 2 3"))) {
      assertEquals(
          Optional.of(ConditionCode.TAKEOVER_NEEDS_OPERATOR),
          takeoverOf(core).advice().map(Condition::code));
    }
  }

  @Test
  void noAdviceWithAPrimaryOrWithoutACluster() {
    TestCore served = oneOfTwo();
    served.receive(TWO, new PeerMessage.Heartbeat(1, 1, 1, ElectionTiming.UNKNOWN));
    assertEquals(Optional.empty(), takeoverOf(served).advice());
    TestCore superseded = oneOfTwo();
    superseded.receive(
        THREE,
        new PeerMessage.Heartbeat(new Timeline(1, 3).firstTerm(), 1, 1, ElectionTiming.UNKNOWN));
    assertEquals(Optional.empty(), takeoverOf(superseded).advice());
    assertEquals(
        Optional.empty(),
        takeoverOf(new TestCore(SETTINGS, 0)).advice(),
        "an operator's request would be rejected");
  }
}
