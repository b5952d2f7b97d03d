package holdfast.node.survivor;

import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ErrorCode;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.ChatMachine;
import holdfast.chat.ChatMachine.ApplyResult;
import holdfast.chat.Command;
import holdfast.chat.MemoryChatState;
import holdfast.chat.TestCommands;
import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.RequestKey;
import holdfast.node.pending.PendingWrites;
import holdfast.replication.log.Timeline;
import holdfast.session.PendingWrite;
import holdfast.session.WriteSession;
import holdfast.storage.TimelineServer;
import holdfast.storage.rescue.RescuedWrites.UnreplayableWrite;
import holdfast.storage.rescue.SqliteRescuedWrites;
import holdfast.wire.CommandCodec;
import holdfast.wire.peer.PeerFrame;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the replay of a lost timeline's writes (DESIGN, rule 34). Uses a server that has moved to
/// another timeline, its real database, and a scripted primary.
final class RescuedWriteReplayerTest {
  private static final long TERM = 3;
  private static final long FIRST = new Timeline(1, 1).firstTerm();
  private static final long ALICE = 2;
  private static final ConversationId NOTES = ConversationId.direct(ALICE, ALICE);
  private static final long TIMEOUT = Duration.ofSeconds(5).toNanos();

  @TempDir Path temp;

  private TimelineServer winner;
  private TimelineServer loser;
  private Supplier<ChatMachine> machine = () -> loser.machine;
  private PendingWrites pendingWrites;
  private RescuedWriteReplayer replayer;

  /// Writes submitted to the primary.
  private final List<PendingWrite> submitted = new ArrayList<>();

  private boolean open = true;
  private Optional<RequestRejectedException> rejection = Optional.empty();

  private final PendingWrites.Channel channel =
      new PendingWrites.Channel() {
        @Override
        public void confirmReadIndex(CompletableFuture<Void> done, long deadlineNanos) {
          done.complete(null);
        }

        @Override
        public Optional<RequestRejectedException> rejection() {
          return rejection;
        }

        @Override
        public boolean isOpen() {
          return open;
        }

        @Override
        public boolean isLocal() {
          return false;
        }

        @Override
        public boolean send(WriteSession session, PendingWrite write) {
          return submitted.add(write);
        }
      };

  @BeforeEach
  void createAClusterOfTwo() {
    winner = new TimelineServer(temp.resolve("winner"));
    loser = new TimelineServer(temp.resolve("loser"));
    for (TimelineServer server : List.of(winner, loser)) {
      server.write(
          TERM,
          TestCommands.bootstrap(1, "c1", new byte[32]),
          TimelineServer.register("alice", "r"));
    }
  }

  @AfterEach
  void close() {
    winner.close();
    loser.close();
  }

  // ---- helpers

  private static Command.Send note(String text) {
    return TestCommands.send(1, TimelineServer.request(ALICE, text), NOTES, text, Optional.empty());
  }

  /// The loser accepts these commands alone, then moves to the winner's timeline, which has
  /// continued.
  private void lose(Command... commands) throws Exception {
    loser.write(TERM, commands);
    winner.write(TERM + 1, note("here"));
    winner.write(FIRST, TestCommands.members(1, true));
    loser.moveTo(winner);
    pendingWrites =
        new PendingWrites(
            () -> machine.get(), _ -> Optional.empty(), channel, TIMEOUT, System::nanoTime, 1);
    replayer =
        new RescuedWriteReplayer(
            loser.store.rescuedWrites(), pendingWrites, () -> machine.get(), System::nanoTime);
  }

  /// Does what the replica thread does at the end of each pass.
  private void pass(long nowNanos) {
    if (replayer.isIdle()) {
      replayer.submitNext(nowNanos);
    }
  }

  /// Runs a pass after the retry delay.
  private void passLater() {
    pass(System.nanoTime() + RescuedWriteReplayer.RETRY_NANOS);
  }

  private List<String> submittedRequests() {
    return submitted.stream().map(write -> write.key().requestId()).toList();
  }

  /// The winner logs and applies the last submitted write.
  private PendingWrite log() throws Exception {
    PendingWrite write = submitted.getLast();
    winner.write(FIRST, CommandCodec.decode(CommandCodec.stamp(write.body(), 2)));
    return write;
  }

  /// Runs a step of the replica thread: stores the replayer's results, then applies the winner's
  /// entries.
  private void write(PendingWrite... logged) {
    loser.store.begin();
    replayer.write();
    List<ApplyResult> applied = loser.follow(winner);
    for (int i = 0; i < applied.size(); i++) {
      pendingWrites.onApplied(
          logged[i].key(), applied.get(i).outcome(), applied.get(i).duplicate());
    }
  }

  private void commit(PendingWrite... logged) {
    write(logged);
    loser.store.commit();
  }

  private void waits(int waiting, int unreplayable) {
    assertEquals(new PeerFrame.Rescue(waiting, unreplayable), replayer.counts());
  }

  private List<String> reasons() {
    return replayer.unreplayable(0, 10).stream().map(UnreplayableWrite::reason).toList();
  }

  /// Creates two unreplayable writes and returns their positions.
  private List<Long> twoUnreplayable() throws Exception {
    winner.write(
        TERM + 1,
        TimelineServer.register("bob", "theirs"),
        TimelineServer.register("carol", "theirs"));
    lose(TimelineServer.register("bob", "mine"), TimelineServer.register("carol", "mine"));
    for (int i = 0; i < 2; i++) {
      pass(System.nanoTime());
      commit(log());
      commit();
    }
    waits(0, 2);
    return replayer.unreplayable(0, 10).stream().map(UnreplayableWrite::position).toList();
  }

  // ---- order

  @Test
  void writesAreReplayedOneAtATimeInOrder() throws Exception {
    lose(note("one"), note("two"), note("three"));
    waits(3, 0);
    List<String> expected = new ArrayList<>();
    for (String text : List.of("one", "two", "three")) {
      expected.add(text);
      pass(System.nanoTime());
      passLater();
      assertEquals(expected, submittedRequests(), "each with its own request id");
      commit(log());
      passLater();
      assertEquals(expected, submittedRequests(), "the next one waits until the result is stored");
      commit();
    }
    waits(0, 0);
    pass(System.nanoTime());
    assertEquals(expected, submittedRequests());
    assertEquals(4, (long) loser.store.reads().run(view -> view.index().lastSeq(NOTES)));
    assertEquals(
        "three",
        loser.store.reads().run(view -> view.messages().at(NOTES, 4)).orElseThrow().text());
  }

  @Test
  void resultIsStoredInTheTransactionAfterTheApply() throws Exception {
    lose(note("one"));
    pass(System.nanoTime());
    assertFalse(replayer.hasRows());
    commit(log());
    assertTrue(replayer.hasRows(), "the loop must begin a transaction");
    assertFalse(replayer.isIdle(), "no other write may be submitted before");
    waits(1, 0);
    commit();
    waits(0, 0);
    assertFalse(replayer.hasRows());
    assertFalse(replayer.isIdle(), "nothing waits");
  }

  @Test
  void writeThatTheWinnerHasIsNotSubmitted() throws Exception {
    winner.write(TERM + 1, note("both"));
    lose(note("both"));
    pass(System.nanoTime());
    assertEquals(List.of(), submittedRequests());
    commit();
    waits(0, 0);
    assertEquals(2, (long) loser.store.reads().run(view -> view.index().lastSeq(NOTES)));
  }

  // ---- temporary failures

  @Test
  void failedWriteIsRetriedAfterADelay() throws Exception {
    lose(note("one"), note("two"));
    rejection = Optional.of(new RequestRejectedException(ErrorCode.DISK_FULL, "disk full"));
    long before = System.nanoTime();
    pass(before);
    long after = System.nanoTime();
    assertFalse(replayer.hasRows());
    waits(2, 0);
    rejection = Optional.empty();
    pass(before + RescuedWriteReplayer.RETRY_NANOS - 1);
    assertEquals(List.of(), submittedRequests());
    pass(after + RescuedWriteReplayer.RETRY_NANOS);
    assertEquals(List.of("one"), submittedRequests());
  }

  /// An example is a BAN that was acknowledged in a timeline in which all servers were upgraded.
  @Test
  void writeThatNotAllMembersCanReadWaitsForTheirUpgrade() throws Exception {
    lose(note("one"), note("two"));
    rejection =
        Optional.of(new RequestRejectedException(ErrorCode.UNKNOWN_TYPE, "server 3 is older"));
    pass(System.nanoTime());
    waits(2, 0);
    rejection = Optional.empty();
    passLater();
    assertEquals(List.of("one"), submittedRequests());
  }

  @Test
  void writeIsRetriedWhileThereIsNoPrimary() throws Exception {
    lose(note("one"), note("two"));
    open = false;
    pass(System.nanoTime());
    pendingWrites.onTime(System.nanoTime() + PendingWrites.HOLD_NANOS);
    assertEquals(List.of(), submittedRequests());
    assertTrue(replayer.isIdle());
    open = true;
    passLater();
    assertEquals(List.of("one"), submittedRequests());
  }

  @Test
  void writeThatWasLoggedAfterATimeoutIsDone() throws Exception {
    lose(note("one"), note("two"));
    pass(System.nanoTime());
    pendingWrites.onTime(System.nanoTime() + TIMEOUT);
    assertTrue(replayer.isIdle());
    commit(log());
    assertFalse(replayer.hasRows(), "its reply was no longer expected");
    passLater();
    commit();
    waits(1, 0);
    passLater();
    assertEquals(List.of("one", "two"), submittedRequests());
  }

  @Test
  void writeThatBecameUnreplayableDoesNotBlockTheNextOne() throws Exception {
    long hall =
        loser.create(
            TERM,
            new Command.CreateRoom(1, TimelineServer.request(ALICE, "hall"), "#hall", "", false));
    lose(
        TestCommands.send(
            1,
            TimelineServer.request(ALICE, "in hall"),
            ConversationId.room(hall),
            "hello",
            Optional.empty()),
        note("two"));
    pass(System.nanoTime());
    commit(log());
    commit();
    pass(System.nanoTime());
    assertEquals(List.of("hall", "in hall"), submittedRequests());
    pendingWrites.onTime(System.nanoTime() + TIMEOUT);
    // The request that created the room has been evicted from the deduplication table.
    ChatMachine forgetful = new ChatMachine(new MemoryChatState(), ChatLimits.defaults());
    machine = () -> forgetful;
    passLater();
    commit();
    waits(1, 1);
    passLater();
    assertEquals(List.of("hall", "in hall", "two"), submittedRequests());
  }

  // ---- unreplayable writes

  @Test
  void writeRejectedWhenAppliedIsUnreplayableWithItsReason() throws Exception {
    winner.write(TERM + 1, TimelineServer.register("bob", "theirs"));
    lose(TimelineServer.register("bob", "mine"), note("two"));
    pass(System.nanoTime());
    commit(log());
    commit();
    waits(1, 1);
    assertEquals(List.of("bob is taken; choose another name"), reasons());
    pass(System.nanoTime());
    assertEquals(List.of("mine", "two"), submittedRequests(), "the next one follows");
  }

  @Test
  void writeWithAUsedRequestIdIsUnreplayableWithItsReason() throws Exception {
    RequestKey key = new RequestKey(ALICE, Optional.empty(), "q", new Digest(1, 2));
    winner.write(TERM + 1, TestCommands.send(1, key, NOTES, "other", Optional.empty()));
    lose(TestCommands.send(1, TimelineServer.request(ALICE, "q"), NOTES, "mine", Optional.empty()));
    pass(System.nanoTime());
    assertEquals(List.of(), submittedRequests());
    commit();
    waits(0, 1);
    assertMentions(reasons(), "request_id q", "already used");
  }

  @Test
  void writeWhoseObjectIsMissingIsUnreplayableAndNotSubmitted() throws Exception {
    winner.write(TERM + 1, TimelineServer.register("bob", "theirs"));
    long bob = loser.create(TERM, TimelineServer.register("bob", "mine"));
    lose(
        TestCommands.send(
            1,
            TimelineServer.request(ALICE, "to bob"),
            ConversationId.direct(ALICE, bob),
            "for my bob",
            Optional.empty()));
    pass(System.nanoTime());
    commit(log());
    commit();
    pass(System.nanoTime());
    assertEquals(List.of("mine"), submittedRequests());
    commit();
    waits(0, 2);
    assertEquals(SqliteRescuedWrites.UNTRANSLATABLE, reasons().getLast());
  }

  // ---- a full disk

  @Test
  void writeWhoseApplyWasRolledBackIsDoneBecauseTheClusterCommittedIt() throws Exception {
    lose(note("one"), note("two"));
    pass(System.nanoTime());
    PendingWrite logged = log();
    write(logged);
    loser.rollback();
    commit(logged);
    waits(1, 0);
    assertEquals(List.of("one"), submittedRequests());
    assertEquals(2, (long) loser.store.reads().run(view -> view.index().lastSeq(NOTES)));
  }

  // ---- deletion by operators

  @Test
  void deletionIsReportedWhenCommitted() throws Exception {
    List<Long> positions = twoUnreplayable();
    CompletableFuture<Void> done = new CompletableFuture<>();
    replayer.deleteUnreplayable(positions.getFirst(), done);
    assertTrue(replayer.hasRows());
    assertFalse(done.isDone());
    commit();
    assertTrue(done.isDone());
    waits(0, 1);
    assertEquals(
        positions.getLast(),
        replayer.unreplayable(0, 10).getFirst().position(),
        "the other one stays");
    assertFalse(replayer.hasRows());
  }

  @Test
  void twoDeletionsInOneTransactionBothTakeEffect() throws Exception {
    List<Long> positions = twoUnreplayable();
    CompletableFuture<Void> all = new CompletableFuture<>();
    CompletableFuture<Void> first = new CompletableFuture<>();
    replayer.deleteUnreplayable(positions.getLast(), all);
    replayer.deleteUnreplayable(positions.getFirst(), first);
    commit();
    assertTrue(all.isDone() && first.isDone());
    waits(0, 0);
  }
}
