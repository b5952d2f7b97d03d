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
import holdfast.replication.SettingsBuilder;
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

/// Tests the primary's responses to local and forwarded writes and reads.
final class ProposalsTest {
  /// The limit for uncommitted bytes. It is so low that a second command is rejected while the
  /// first is uncommitted.
  private static final int UNCOMMITTED_BYTES = 200;

  private static final long TERM = 2;

  /// The session of a client of another server.
  private static final long SESSION = 7;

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
            public Optional<RequestRejectedException> rejection() {
              return Optional.empty();
            }

            @Override
            public boolean isOpen() {
              return core.replica.role() == Role.PRIMARY;
            }

            @Override
            public boolean isLocal() {
              return true;
            }

            @Override
            public boolean send(WriteSession session, PendingWrite write) {
              proposals.propose(write.body(), new ProposalOrigin.Local(session, write));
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
    core.respondTo(proposals::onResponse);
  }

  private static ReplicaSettings settings() {
    return new SettingsBuilder(ReplicaSettings.defaults())
        .uncommittedBytesMax(UNCOMMITTED_BYTES)
        .build();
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

  /// Returns the frames sent since the last call.
  private List<Sent> takeSent() {
    List<Sent> taken = List.copyOf(sent);
    sent.clear();
    return taken;
  }

  private static Sent rejected(ServerId to, long number, String code, long expected) {
    return new Sent(to, new PeerFrame.ForwardRejected(TERM, SESSION, number, code, expected));
  }

  private static List<String> requestsOf(Optional<Event> taken) throws Exception {
    List<String> requests = new ArrayList<>();
    for (Event.Proposal proposal : ((Event.Proposed) taken.orElseThrow()).proposals()) {
      requests.add(((Command.Write) CommandCodec.decode(proposal.command())).request().requestId());
    }
    return requests;
  }

  /// Proposes a write from a local client, and returns the list that collects its responses.
  private List<String> submit(String requestId, AckLevel ack) {
    List<String> responses = new ArrayList<>();
    WriteReply reply =
        new WriteReply() {
          @Override
          public void applied(Outcome outcome, boolean duplicate, OptionalInt acked) {
            responses.add("applied " + acked.orElse(0));
          }

          @Override
          public void accepted() {
            responses.add("accepted");
          }

          @Override
          public void failed(RequestRejectedException rejection) {
            responses.add(rejection.code().name());
          }
        };
    pendingWrites.submit(
        new WriteSession(), new PendingWrite(key(requestId), body(requestId), ack, true, reply, 0));
    return responses;
  }

  // ---- proposals to the core

  @Test
  void proposalsOfAPassReachTheCoreAsOneEventInOrder() throws Exception {
    assertTrue(proposals.isEmpty());
    assertEquals(Optional.empty(), proposals.take());
    forward(TWO, SESSION, 1);
    submit("own", AckLevel.MAJORITY);
    forward(TWO, SESSION, 2);
    assertFalse(proposals.isEmpty());
    assertEquals(List.of("q1", "own", "q2"), requestsOf(proposals.take()));
    assertTrue(proposals.isEmpty());
    assertEquals(Optional.empty(), proposals.take(), "once");
  }

  @Test
  void commandsCarryTheClusterTime() {
    long later = System.currentTimeMillis() + 1_000_000_000;
    clock.onNewestEntry(later);
    forward(TWO, SESSION, 1);
    Event.Proposed taken = (Event.Proposed) proposals.take().orElseThrow();
    assertEquals(
        OptionalLong.of(later), CommandCodec.timeOf(taken.proposals().getFirst().command()));
  }

  // ---- forwarded writes

  @Test
  void forwardAfterAGapIsRejectedWithTheMissingNumber() throws Exception {
    forward(TWO, SESSION, 1);
    forward(TWO, SESSION, 3);
    assertEquals(List.of(rejected(TWO, 3, PeerFrame.ForwardRejected.GAP, 2)), takeSent());
    forward(TWO, SESSION, 2);
    forward(TWO, SESSION, 3);
    assertEquals(List.of(), takeSent());
    assertEquals(List.of("q1", "q2", "q3"), requestsOf(proposals.take()));
  }

  @Test
  void duplicateForwardIsIgnored() {
    forward(TWO, SESSION, 1);
    pass();
    forward(TWO, SESSION, 1);
    assertEquals(Optional.empty(), proposals.take());
    assertEquals(List.of(), takeSent());
  }

  @Test
  void eachSessionHasItsOwnNumbering() throws Exception {
    forward(TWO, SESSION, 1);
    forward(TWO, SESSION + 1, 1);
    forward(THREE, SESSION, 1);
    assertEquals(List.of("q1", "q1", "q1"), requestsOf(proposals.take()));
    assertEquals(List.of(), takeSent());
  }

  @Test
  void forwardsFromAnotherTermOrToABackupAreRejected() {
    proposals.onForward(
        TWO, new PeerFrame.Forward(TERM - 1, SESSION, 1, body("old"), AckLevel.MAJORITY));
    assertEquals(
        List.of(
            new Sent(TWO, new PeerFrame.ForwardRejected(TERM - 1, SESSION, 1, "NO_PRIMARY", 1))),
        takeSent());
    core.losePrimaryRole();
    forward(TWO, SESSION, 1);
    assertEquals(List.of(rejected(TWO, 1, "NO_PRIMARY", 1)), takeSent());
    assertTrue(proposals.isEmpty());
  }

  @Test
  void rejectedForwardNamesTheReason() {
    closed = Optional.of(ErrorCode.DISK_FULL);
    forward(TWO, SESSION, 1);
    assertEquals(List.of(rejected(TWO, 1, "DISK_FULL", 1)), takeSent());
    assertTrue(proposals.isEmpty());
    closed = Optional.empty();
    forward(TWO, SESSION, 1);
    assertFalse(proposals.isEmpty(), "the expected number must not change");
  }

  @Test
  void duplicateForwardIsNotRejectedAfterTheDiskBecameFull() {
    forward(TWO, SESSION, 1);
    pass();
    closed = Optional.of(ErrorCode.DISK_FULL);
    forward(TWO, SESSION, 1);
    assertEquals(List.of(), takeSent());
  }

  @Test
  void writeRejectedByTheCoreMustBeResentBeforeLaterOnes() {
    forward(TWO, SESSION, 1);
    forward(TWO, SESSION, 2);
    forward(TWO, SESSION, 3);
    pass();
    assertEquals(List.of(rejected(TWO, 2, "BUSY", 0), rejected(TWO, 3, "BUSY", 0)), takeSent());
    forward(TWO, SESSION, 3);
    assertEquals(List.of(rejected(TWO, 3, PeerFrame.ForwardRejected.GAP, 2)), takeSent());
    core.hold(TWO, THREE);
    forward(TWO, SESSION, 2);
    pass();
    assertEquals(List.of(), takeSent());
  }

  @Test
  void duringATransferOfThePrimaryRoleWritesWaitForTheNextPrimary() {
    core.step(new Event.TakeOverRequested(Optional.of(TWO)));
    forward(TWO, SESSION, 1);
    List<String> responses = submit("own", AckLevel.MAJORITY);
    pass();
    assertEquals(List.of(rejected(TWO, 1, "NO_PRIMARY", 0)), takeSent());
    assertEquals(List.of(), responses, "it waits for the next primary");
    assertFalse(pendingWrites.isEmpty());
  }

  @Test
  void localClientGetsBusyWhenTheCoreIsBusy() {
    List<String> first = submit("a", AckLevel.MAJORITY);
    List<String> second = submit("b", AckLevel.MAJORITY);
    pass();
    assertEquals(List.of(), first);
    assertEquals(List.of("BUSY"), second);
  }

  @Test
  void serversOwnProposalsGetNoResponse() {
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
  void ackMajorityIsAcknowledgedWhenApplied() {
    forward(TWO, SESSION, 1);
    pass();
    core.hold(TWO, THREE);
    List<String> responses = submit("own", AckLevel.MAJORITY);
    pass();
    core.hold(TWO, THREE);
    proposals.completeAckAlls(core.applied());
    assertEquals(List.of(), takeSent());
    assertEquals(List.of(), responses);
    pendingWrites.onApplied(key("own"), new Outcome.Done(4), false);
    assertEquals(List.of("applied 0"), responses);
  }

  @Test
  void ackPrimaryIsAcknowledgedWhenOnThePrimarysDisk() {
    List<String> responses = submit("own", AckLevel.PRIMARY);
    pass();
    assertEquals(List.of("accepted"), responses);
    core.hold(TWO, THREE);
    proposals.onForward(TWO, forward(SESSION, 1, AckLevel.PRIMARY));
    assertEquals(List.of(), takeSent());
    pass();
    assertEquals(
        List.of(new Sent(TWO, new PeerFrame.Forwarded(TERM, SESSION, 1, 4, TERM, 1))), takeSent());
  }

  @Test
  void ackPrimaryIsNotAcknowledgedBehindAnUnappliedSetReadOnly() {
    proposals.propose(
        CommandCodec.body(new Command.SetReadOnly(0, key("stop"), true)), new ProposalOrigin.Own());
    pass();
    proposals.onForward(
        TWO, new PeerFrame.Forward(TERM, SESSION, 1, CommandCodec.noop(), AckLevel.PRIMARY));
    pass();
    assertEquals(4, core.replica.last().index());
    assertEquals(List.of(), takeSent());
  }

  @Test
  void newPrimaryAcknowledgesAckPrimaryOnlyAfterApplyingEarlierTerms() {
    proposals.propose(body("earlier"), new ProposalOrigin.Own());
    pass();
    proposals.onRoleChanged(TERM, false);
    proposals.onForward(
        TWO, new PeerFrame.Forward(TERM, SESSION, 1, CommandCodec.noop(), AckLevel.PRIMARY));
    pass();
    assertEquals(4, core.replica.last().index());
    assertEquals(List.of(), takeSent());
    core.hold(TWO, THREE);
    proposals.onForward(TWO, forward(SESSION, 2, AckLevel.PRIMARY));
    pass();
    assertEquals(
        List.of(new Sent(TWO, new PeerFrame.Forwarded(TERM, SESSION, 2, 5, TERM, 1))), takeSent());
  }

  @Test
  void ackPrimaryIsNotAcknowledgedWhileTheDiskIsFull() {
    diskFull = true;
    List<String> responses = submit("own", AckLevel.PRIMARY);
    pass();
    core.hold(TWO, THREE);
    proposals.onForward(TWO, forward(SESSION, 1, AckLevel.PRIMARY));
    pass();
    assertEquals(List.of(), responses);
    assertEquals(List.of(), takeSent());
  }

  @Test
  void ackAllIsAcknowledgedWhenEveryVoterHasIt() {
    proposals.onForward(TWO, forward(SESSION, 1, AckLevel.ALL));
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
        List.of(new Sent(TWO, new PeerFrame.Forwarded(TERM, SESSION, 1, 3, TERM, 3))), takeSent());
  }

  @Test
  void ackAllIgnoresVotersThatAreDown() {
    List<String> responses = submit("own", AckLevel.ALL);
    pass();
    core.hold(TWO);
    pendingWrites.onApplied(key("own"), new Outcome.Done(3), false);
    proposals.completeAckAlls(core.applied());
    assertEquals(List.of(), responses);
    Steps.until(() -> !core.replica.isUp(THREE), () -> core.beat(TWO));
    proposals.completeAckAlls(core.applied());
    assertEquals(List.of("applied 2"), responses);
  }

  // ---- reads

  @Test
  void readFromABackupGetsTheReadIndex() {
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
  void afterLosingThePrimaryRoleReadsAreRejectedAndRequestedAgain() {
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
    proposals.onForward(TWO, forward(SESSION, 1, AckLevel.ALL));
    pass();
    long other = readId(proposals.requestReadIndex(Optional.of(TWO), 9));
    CompletableFuture<Void> done = new CompletableFuture<>();
    reads.confirm(done, System.nanoTime() + SECOND);
    long own = readId(proposals.requestReadIndex(Optional.empty(), ownReads.getFirst()));
    core.hold(TWO, THREE);

    proposals.onRoleChanged(TERM, false);
    proposals.completeAckAlls(core.applied());
    proposals.onResponse(new ReplicaResponse.ReadReady(other, 2));
    assertEquals(List.of(), takeSent());
    proposals.onResponse(new ReplicaResponse.ReadReady(own, 2));
    assertTrue(done.isDone(), "the core itself answers this server's own reads");
  }

  private static long readId(Event asked) {
    return ((Event.ReadRequested) asked).readId();
  }

  @Test
  void pendingRequestsAreKeptWhilePrimaryInTheSameTerm() {
    proposals.onForward(TWO, forward(SESSION, 1, AckLevel.ALL));
    pass();
    long other = readId(proposals.requestReadIndex(Optional.of(TWO), 9));
    core.hold(TWO, THREE);
    proposals.onRoleChanged(TERM, true);
    proposals.completeAckAlls(core.applied());
    proposals.onResponse(new ReplicaResponse.ReadReady(other, 2));
    assertEquals(2, takeSent().size());
    forward(TWO, SESSION, 1);
    assertTrue(proposals.isEmpty(), "the numbering must continue");
  }

  @Test
  void newTermRestartsNumberingAndUsesTheNewTermInResponses() {
    forward(TWO, SESSION, 1);
    pass();
    core.hold(TWO, THREE);
    proposals.onRoleChanged(TERM + 1, false);
    forward(TWO, SESSION, 2);
    assertEquals(List.of(rejected(TWO, 2, "NO_PRIMARY", 1)), takeSent(), "of the old term");
    proposals.onForward(
        TWO, new PeerFrame.Forward(TERM + 1, SESSION, 1, body("again"), AckLevel.PRIMARY));
    pass();
    assertEquals(
        List.of(new Sent(TWO, new PeerFrame.Forwarded(TERM + 1, SESSION, 1, 4, TERM, 1))),
        takeSent());
  }

  @Test
  void proposalsNotYetTakenAreRejectedAfterLosingThePrimaryRole() {
    forward(TWO, SESSION, 1);
    List<String> responses = submit("own", AckLevel.MAJORITY);
    core.losePrimaryRole();
    pass();
    assertEquals(List.of(rejected(TWO, 1, "NO_PRIMARY", 0)), takeSent());
    assertEquals(List.of(), responses, "it waits for the next primary");
    pendingWrites.onTime(PendingWrites.HOLD_NANOS);
    assertEquals(List.of("NO_PRIMARY"), responses, "in no log");
  }
}
