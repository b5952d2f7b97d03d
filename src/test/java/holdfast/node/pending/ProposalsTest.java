package holdfast.node.pending;

import static holdfast.server.TestCore.ONE;
import static holdfast.server.TestCore.THREE;
import static holdfast.server.TestCore.TWO;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ErrorCode;
import holdfast.api.RequestHeader.AckLevel;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.ChatMachine;
import holdfast.chat.Command;
import holdfast.chat.MemoryChatState;
import holdfast.chat.TestCommands;
import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RequestKey;
import holdfast.node.members.ClusterClock;
import holdfast.node.pending.Proposals.ProposalOrigin;
import holdfast.replication.Event;
import holdfast.replication.ReplicaResponse;
import holdfast.replication.ReplicaSettings;
import holdfast.replication.Role;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.server.TestCore;
import holdfast.session.PendingWrite;
import holdfast.session.WriteReply;
import holdfast.session.WriteSession;
import holdfast.util.Steps;
import holdfast.wire.CommandCodec;
import holdfast.wire.peer.PeerFrame;
import holdfast.wire.peer.Peers;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// The primary's answers to writes and reads of its own clients and of other servers.
final class ProposalsTest {
  /// The limit for uncommitted bytes is so low that a second command is refused while the first one
  /// is uncommitted.
  private static final int UNCOMMITTED_BYTES = 200;

  private static final long TERM = 2;

  /// The session of a client of another server.
  private static final long LANE = 7;

  private static final long SECOND = Duration.ofSeconds(1).toNanos();

  /// Frames sent to other servers.
  private record Sent(ServerId to, PeerFrame frame) {}

  private final TestCore core = TestCore.primary(settings());
  private final List<Sent> sent = new ArrayList<>();
  private final ClusterClock clock = new ClusterClock(ONE, InstantSource.system(), () -> 0);
  private final ChatMachine machine = new ChatMachine(new MemoryChatState(), ChatLimits.defaults());
  private final PendingWrites pendingWrites =
      new PendingWrites(
          () -> machine,
          _ -> Optional.empty(),
          new PendingWrites.Channel() {
            @Override
            public void confirmReadIndex(CompletableFuture<Void> done, long deadlineNanos) {
              done.complete(null);
            }

            @Override
            public Optional<RequestRejectedException> refusal() {
              return Optional.empty();
            }

            @Override
            public boolean open() {
              return core.replica.role() == Role.PRIMARY;
            }

            @Override
            public boolean local() {
              return true;
            }

            @Override
            public boolean send(WriteSession session, PendingWrite write) {
              proposals.propose(write.body, new ProposalOrigin.Local(session, write));
              return true;
            }
          },
          5 * SECOND,
          System::nanoTime,
          1);

  /// Reads that this server requested for itself.
  private final List<Long> ownReads = new ArrayList<>();

  private final ReadIndexWaiters reads =
      new ReadIndexWaiters(ownReads::add, System::nanoTime, 1_000);
  private boolean diskFull;
  private Optional<ErrorCode> closed = Optional.empty();
  private final Proposals proposals =
      new Proposals(
          core.replica,
          new RecordingPeers(),
          clock,
          pendingWrites,
          reads,
          () -> diskFull,
          () -> closed,
          index -> core.applied() >= index && !machine.isReadOnly());

  @BeforeEach
  void listenToTheCore() {
    core.answerTo(proposals::onAnswer);
  }

  private static ReplicaSettings settings() {
    return ReplicaSettings.builder().uncommittedBytesMax(UNCOMMITTED_BYTES).build();
  }

  private final class RecordingPeers implements Peers {
    @Override
    public boolean send(ServerId to, PeerFrame frame) {
      return sent.add(new Sent(to, frame));
    }

    @Override
    public void flush() {
      throw new AssertionError("the caller flushes");
    }

    @Override
    public void dial(List<Member> members) {
      throw new AssertionError("no business of proposals");
    }

    @Override
    public void drop(ServerId peer) {
      throw new AssertionError("no business of proposals");
    }
  }

  // ---- helpers

  private static RequestKey key(String requestId) {
    return new RequestKey(2, Optional.empty(), requestId, new Digest(7, 7));
  }

  private static byte[] body(String requestId) {
    return CommandCodec.body(
        TestCommands.send(
            0, key(requestId), ConversationId.direct(2, 2), "hello", Optional.empty()));
  }

  private static PeerFrame.Forward forward(long session, long number, AckLevel ack) {
    return new PeerFrame.Forward(TERM, session, number, body("q" + number), ack);
  }

  private void forward(ServerId from, long session, long number) {
    proposals.onForward(from, forward(session, number, AckLevel.MAJORITY));
  }

  /// Passes the proposals to the core.
  private void pass() {
    proposals.take().ifPresent(core::step);
  }

  /// The frames sent since the last call.
  private List<Sent> takeSent() {
    List<Sent> taken = List.copyOf(sent);
    sent.clear();
    return taken;
  }

  private static Sent refused(ServerId to, long number, String code, long expected) {
    return new Sent(to, new PeerFrame.ForwardRejected(TERM, LANE, number, code, expected));
  }

  private static List<String> requestsOf(Optional<Event> taken) throws Exception {
    List<String> requests = new ArrayList<>();
    for (Event.Proposal proposal : ((Event.Proposed) taken.orElseThrow()).proposals()) {
      requests.add(((Command.Write) CommandCodec.decode(proposal.command())).request().requestId());
    }
    return requests;
  }

  /// Proposes a write of this server's own client. Returns the replies it gets.
  private List<String> submit(String requestId, AckLevel ack) {
    List<String> told = new ArrayList<>();
    WriteReply reply =
        new WriteReply() {
          @Override
          public void applied(Outcome outcome, boolean repeat, OptionalInt acked) {
            told.add("applied " + acked.orElse(0));
          }

          @Override
          public void accepted() {
            told.add("accepted");
          }

          @Override
          public void failed(RequestRejectedException refusal) {
            told.add(refusal.code().name());
          }
        };
    pendingWrites.submit(
        new WriteSession(), new PendingWrite(key(requestId), body(requestId), ack, true, reply, 0));
    return told;
  }

  // ---- proposals to the core

  @Test
  void proposalsOfAPassReachTheCoreAsOneEventInOrder() throws Exception {
    assertTrue(proposals.isEmpty());
    assertEquals(Optional.empty(), proposals.take());
    forward(TWO, LANE, 1);
    submit("own", AckLevel.MAJORITY);
    forward(TWO, LANE, 2);
    assertFalse(proposals.isEmpty());
    assertEquals(List.of("q1", "own", "q2"), requestsOf(proposals.take()));
    assertTrue(proposals.isEmpty());
    assertEquals(Optional.empty(), proposals.take(), "once");
  }

  @Test
  void commandsCarryTheClusterTime() {
    long later = System.currentTimeMillis() + 1_000_000_000;
    clock.onNewestEntry(later);
    forward(TWO, LANE, 1);
    Event.Proposed taken = (Event.Proposed) proposals.take().orElseThrow();
    assertEquals(
        OptionalLong.of(later), CommandCodec.timeOf(taken.proposals().getFirst().command()));
  }

  // ---- forwarded writes

  @Test
  void forwardAfterAGapIsRefusedWithTheMissingNumber() throws Exception {
    forward(TWO, LANE, 1);
    forward(TWO, LANE, 3);
    assertEquals(List.of(refused(TWO, 3, PeerFrame.ForwardRejected.GAP, 2)), takeSent());
    forward(TWO, LANE, 2);
    forward(TWO, LANE, 3);
    assertEquals(List.of(), takeSent());
    assertEquals(List.of("q1", "q2", "q3"), requestsOf(proposals.take()));
  }

  @Test
  void repeatedForwardIsNeitherLoggedAgainNorAnswered() {
    forward(TWO, LANE, 1);
    pass();
    forward(TWO, LANE, 1);
    assertEquals(Optional.empty(), proposals.take());
    assertEquals(List.of(), takeSent());
  }

  @Test
  void eachSessionHasItsOwnNumbering() throws Exception {
    forward(TWO, LANE, 1);
    forward(TWO, LANE + 1, 1);
    forward(THREE, LANE, 1);
    assertEquals(List.of("q1", "q1", "q1"), requestsOf(proposals.take()));
    assertEquals(List.of(), takeSent());
  }

  @Test
  void forwardsOfAnotherTermOrToABackupAreRefused() {
    proposals.onForward(
        TWO, new PeerFrame.Forward(TERM - 1, LANE, 1, body("old"), AckLevel.MAJORITY));
    assertEquals(
        List.of(new Sent(TWO, new PeerFrame.ForwardRejected(TERM - 1, LANE, 1, "NO_PRIMARY", 1))),
        takeSent());
    core.losePrimaryRole();
    forward(TWO, LANE, 1);
    assertEquals(List.of(refused(TWO, 1, "NO_PRIMARY", 1)), takeSent());
    assertTrue(proposals.isEmpty());
  }

  @Test
  void refusedForwardNamesTheReason() {
    closed = Optional.of(ErrorCode.DISK_FULL);
    forward(TWO, LANE, 1);
    assertEquals(List.of(refused(TWO, 1, "DISK_FULL", 1)), takeSent());
    assertTrue(proposals.isEmpty());
    closed = Optional.empty();
    forward(TWO, LANE, 1);
    assertFalse(proposals.isEmpty(), "the expected number must not change");
  }

  @Test
  void repeatedForwardIsNotRefusedAfterTheDiskBecameFull() {
    forward(TWO, LANE, 1);
    pass();
    closed = Optional.of(ErrorCode.DISK_FULL);
    forward(TWO, LANE, 1);
    assertEquals(List.of(), takeSent());
  }

  @Test
  void writeRefusedByTheCoreMustComeAgainBeforeLaterOnes() {
    forward(TWO, LANE, 1);
    forward(TWO, LANE, 2);
    forward(TWO, LANE, 3);
    pass();
    assertEquals(List.of(refused(TWO, 2, "BUSY", 0), refused(TWO, 3, "BUSY", 0)), takeSent());
    forward(TWO, LANE, 3);
    assertEquals(List.of(refused(TWO, 3, PeerFrame.ForwardRejected.GAP, 2)), takeSent());
    core.hold(TWO, THREE);
    forward(TWO, LANE, 2);
    pass();
    assertEquals(List.of(), takeSent());
  }

  @Test
  void duringATransferOfThePrimaryRoleWritesWaitForTheNextPrimary() {
    core.step(new Event.TakeOverRequested(Optional.of(TWO)));
    forward(TWO, LANE, 1);
    List<String> told = submit("own", AckLevel.MAJORITY);
    pass();
    assertEquals(List.of(refused(TWO, 1, "NO_PRIMARY", 0)), takeSent());
    assertEquals(List.of(), told, "it waits for the next primary");
    assertFalse(pendingWrites.isEmpty());
  }

  @Test
  void ownClientGetsBusyWhenTheCoreIsBusy() {
    List<String> first = submit("a", AckLevel.MAJORITY);
    List<String> second = submit("b", AckLevel.MAJORITY);
    pass();
    assertEquals(List.of(), first);
    assertEquals(List.of("BUSY"), second);
  }

  @Test
  void proposalsOfTheServerItselfGetNoAnswer() {
    proposals.propose(body("seen"), new ProposalOrigin.Own());
    proposals.propose(body("refused"), new ProposalOrigin.Own());
    pass();
    core.hold(TWO, THREE);
    proposals.completeAckAlls(core.applied());
    assertEquals(3, core.applied());
    assertEquals(List.of(), takeSent());
  }

  // ---- ack levels

  @Test
  void ackMajorityIsAnsweredWhenApplied() {
    forward(TWO, LANE, 1);
    pass();
    core.hold(TWO, THREE);
    List<String> told = submit("own", AckLevel.MAJORITY);
    pass();
    core.hold(TWO, THREE);
    proposals.completeAckAlls(core.applied());
    assertEquals(List.of(), takeSent());
    assertEquals(List.of(), told);
    pendingWrites.onApplied(key("own"), new Outcome.Done(4), false);
    assertEquals(List.of("applied 0"), told);
  }

  @Test
  void ackPrimaryIsAnsweredWhenOnThePrimarysDisk() {
    List<String> told = submit("own", AckLevel.PRIMARY);
    pass();
    assertEquals(List.of("accepted"), told);
    core.hold(TWO, THREE);
    proposals.onForward(TWO, forward(LANE, 1, AckLevel.PRIMARY));
    assertEquals(List.of(), takeSent());
    pass();
    assertEquals(
        List.of(new Sent(TWO, new PeerFrame.Forwarded(TERM, LANE, 1, 4, TERM, 1))), takeSent());
  }

  @Test
  void ackPrimaryIsNotAnsweredBehindAnUnappliedOrderToStopWrites() {
    proposals.propose(
        CommandCodec.body(new Command.SetReadOnly(0, key("stop"), true)), new ProposalOrigin.Own());
    pass();
    proposals.onForward(
        TWO, new PeerFrame.Forward(TERM, LANE, 1, CommandCodec.noop(), AckLevel.PRIMARY));
    pass();
    assertEquals(4, core.replica.last().index());
    assertEquals(List.of(), takeSent());
  }

  @Test
  void newPrimaryAnswersAckPrimaryOnlyAfterApplyingTheEntriesOfEarlierOnes() {
    proposals.propose(body("earlier"), new ProposalOrigin.Own());
    pass();
    proposals.onRoleChanged(TERM, false);
    proposals.onForward(
        TWO, new PeerFrame.Forward(TERM, LANE, 1, CommandCodec.noop(), AckLevel.PRIMARY));
    pass();
    assertEquals(4, core.replica.last().index());
    assertEquals(List.of(), takeSent());
    core.hold(TWO, THREE);
    proposals.onForward(TWO, forward(LANE, 2, AckLevel.PRIMARY));
    pass();
    assertEquals(
        List.of(new Sent(TWO, new PeerFrame.Forwarded(TERM, LANE, 2, 5, TERM, 1))), takeSent());
  }

  @Test
  void ackPrimaryIsNotAnsweredWhileTheDiskIsFull() {
    diskFull = true;
    List<String> told = submit("own", AckLevel.PRIMARY);
    pass();
    core.hold(TWO, THREE);
    proposals.onForward(TWO, forward(LANE, 1, AckLevel.PRIMARY));
    pass();
    assertEquals(List.of(), told);
    assertEquals(List.of(), takeSent());
  }

  @Test
  void ackAllIsAnsweredWhenEveryVoterHasIt() {
    proposals.onForward(TWO, forward(LANE, 1, AckLevel.ALL));
    pass();
    proposals.completeAckAlls(core.applied());
    core.hold(TWO);
    proposals.completeAckAlls(core.applied());
    assertEquals(List.of(), takeSent(), "server 3 does not have it");
    core.hold(THREE);
    proposals.completeAckAlls(core.applied() - 1);
    assertEquals(List.of(), takeSent(), "not applied yet");
    proposals.completeAckAlls(core.applied());
    proposals.completeAckAlls(core.applied());
    assertEquals(
        List.of(new Sent(TWO, new PeerFrame.Forwarded(TERM, LANE, 1, 3, TERM, 3))), takeSent());
  }

  @Test
  void ackAllIgnoresVotersThatAreDown() {
    List<String> told = submit("own", AckLevel.ALL);
    pass();
    core.hold(TWO);
    pendingWrites.onApplied(key("own"), new Outcome.Done(3), false);
    proposals.completeAckAlls(core.applied());
    assertEquals(List.of(), told);
    Steps.until(() -> !core.replica.isUp(THREE), () -> core.beat(TWO));
    proposals.completeAckAlls(core.applied());
    assertEquals(List.of("applied 2"), told);
  }

  // ---- reads

  @Test
  void readOfABackupIsAnsweredWithTheReadIndex() {
    core.step(proposals.requestReadIndex(Optional.of(TWO), 9));
    assertEquals(List.of(), takeSent());
    core.acknowledgeBeat(THREE);
    assertEquals(List.of(new Sent(TWO, new PeerFrame.ReadIndexReply(TERM, 9, 2))), takeSent());
  }

  @Test
  void ownReadIsConfirmedLocally() {
    CompletableFuture<Void> done = new CompletableFuture<>();
    reads.confirm(done, System.nanoTime() + SECOND);
    core.step(proposals.requestReadIndex(Optional.empty(), ownReads.getFirst()));
    assertFalse(done.isDone());
    core.acknowledgeBeat(THREE);
    assertTrue(done.isDone());
    assertEquals(List.of(), takeSent());
  }

  @Test
  void afterLosingThePrimaryRoleReadsAreRefusedAndRequestedAgain() {
    reads.confirm(new CompletableFuture<>(), System.nanoTime() + SECOND);
    core.step(proposals.requestReadIndex(Optional.empty(), ownReads.getFirst()));
    core.step(proposals.requestReadIndex(Optional.of(TWO), 9));
    core.losePrimaryRole();
    assertEquals(List.of(new Sent(TWO, new PeerFrame.ReadIndexReply(TERM, 9, -1))), takeSent());
    reads.onTime(System.nanoTime());
    assertEquals(2, ownReads.size(), "requested again with another id");
  }

  // ---- changes of role

  @Test
  void losingThePrimaryRoleDropsRequestsOfOtherServers() {
    proposals.onForward(TWO, forward(LANE, 1, AckLevel.ALL));
    pass();
    long other = readId(proposals.requestReadIndex(Optional.of(TWO), 9));
    CompletableFuture<Void> done = new CompletableFuture<>();
    reads.confirm(done, System.nanoTime() + SECOND);
    long own = readId(proposals.requestReadIndex(Optional.empty(), ownReads.getFirst()));
    core.hold(TWO, THREE);

    proposals.onRoleChanged(TERM, false);
    proposals.completeAckAlls(core.applied());
    proposals.onAnswer(new ReplicaResponse.ReadReady(other, 2));
    assertEquals(List.of(), takeSent());
    proposals.onAnswer(new ReplicaResponse.ReadReady(own, 2));
    assertTrue(done.isDone(), "the core itself answers this server's own reads");
  }

  private static long readId(Event asked) {
    return ((Event.ReadRequested) asked).readId();
  }

  @Test
  void pendingRequestsAreKeptWhilePrimaryInTheSameTerm() {
    proposals.onForward(TWO, forward(LANE, 1, AckLevel.ALL));
    pass();
    long other = readId(proposals.requestReadIndex(Optional.of(TWO), 9));
    core.hold(TWO, THREE);
    proposals.onRoleChanged(TERM, true);
    proposals.completeAckAlls(core.applied());
    proposals.onAnswer(new ReplicaResponse.ReadReady(other, 2));
    assertEquals(2, takeSent().size());
    forward(TWO, LANE, 1);
    assertTrue(proposals.isEmpty(), "the numbering must continue");
  }

  @Test
  void newTermRestartsNumberingAndUsesTheNewTermInAnswers() {
    forward(TWO, LANE, 1);
    pass();
    core.hold(TWO, THREE);
    proposals.onRoleChanged(TERM + 1, false);
    forward(TWO, LANE, 2);
    assertEquals(List.of(refused(TWO, 2, "NO_PRIMARY", 1)), takeSent(), "of the old term");
    proposals.onForward(
        TWO, new PeerFrame.Forward(TERM + 1, LANE, 1, body("again"), AckLevel.PRIMARY));
    pass();
    assertEquals(
        List.of(new Sent(TWO, new PeerFrame.Forwarded(TERM + 1, LANE, 1, 4, TERM, 1))), takeSent());
  }

  @Test
  void proposalsNotYetTakenAreRefusedAfterLosingThePrimaryRole() {
    forward(TWO, LANE, 1);
    List<String> told = submit("own", AckLevel.MAJORITY);
    core.losePrimaryRole();
    pass();
    assertEquals(List.of(refused(TWO, 1, "NO_PRIMARY", 0)), takeSent());
    assertEquals(List.of(), told, "it waits for the next primary");
    pendingWrites.onTime(PendingWrites.HOLD_NANOS);
    assertEquals(List.of("NO_PRIMARY"), told, "in no log");
  }
}
