package holdfast.storage.rescue;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.Command;
import holdfast.chat.TestCommands;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RequestKey;
import holdfast.chat.model.RoomRole;
import holdfast.replication.log.Timeline;
import holdfast.storage.Reads;
import holdfast.storage.StoreFixture;
import holdfast.storage.TimelineServer;
import holdfast.storage.rescue.RescuedWrites.RescuedCommand;
import holdfast.storage.rescue.RescuedWrites.UnreplayableWrite;
import holdfast.util.Check;
import holdfast.util.Steps;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Resubmitting the writes of a lost timeline: their ids, their order, and writes that cannot be
/// resubmitted.
final class SqliteRescuedWritesTest {
  private static final Command FOUND = TestCommands.bootstrap(1, "c1", new byte[32]);
  private static final Command ALONE = TestCommands.members(1, true);
  private static final long TERM = 3;
  private static final long FIRST = new Timeline(1, 1).firstTerm();
  private static final long SECOND = new Timeline(2, 2).firstTerm();

  /// The accounts and the room that both sides have.
  private static final long ALICE = 2;

  @TempDir Path temp;

  private TimelineServer winner;
  private TimelineServer loser;
  private int written;

  @BeforeEach
  void aClusterOfTwo() {
    winner = new TimelineServer(temp.resolve("winner"));
    loser = new TimelineServer(temp.resolve("loser"));
    for (TimelineServer server : List.of(winner, loser)) {
      server.write(TERM, FOUND, TimelineServer.register("alice", "r"));
    }
  }

  @AfterEach
  void close() {
    winner.close();
    loser.close();
  }

  private RequestKey request(long account) {
    written++;
    return TimelineServer.request(account, "q" + written);
  }

  private Command.Send send(long from, ConversationId to, String text) {
    return TestCommands.send(1, request(from), to, text, Optional.empty());
  }

  /// Lets the winner continue alone. It writes something first, so that ids differ between the
  /// sides.
  private void split() {
    winner.write(TERM + 1, send(ALICE, ConversationId.direct(ALICE, ALICE), "here"));
    winner.write(FIRST, ALONE);
  }

  private void submitAll() {
    Steps.until(
        () -> loser.store.rescuedWrites().waiting() == 0, () -> loser.resubmitNext(winner, FIRST));
  }

  private List<UnreplayableWrite> unreplayable() {
    return loser.store.rescuedWrites().unreplayable(0, 100);
  }

  /// The winner may have applied the write and then forgotten its request id. It must not be
  /// applied twice.
  @Test
  void aWriteIsUnreplayableOnceTheWinnerHasForgottenRequestsSinceTheSplit() throws Exception {
    ConversationId notes = ConversationId.direct(ALICE, ALICE);
    Command.Send both = send(ALICE, notes, "on both sides");
    loser.write(TERM, both, send(ALICE, notes, "alone"));
    winner.write(TERM + 1, both);
    split();
    for (int i = 0; i < StoreFixture.LIMITS.requestsKept(); i++) {
      winner.write(FIRST, send(ALICE, notes, "more"));
    }
    loser.moveTo(winner);
    submitAll();
    assertEquals(
        List.of("on both sides", "alone"),
        unreplayable().stream()
            .map(row -> ((Command.Send) row.command()).content().text())
            .toList());
    assertEquals(
        StoreFixture.LIMITS.requestsKept() + 2,
        (long) winner.store.reads().run(view -> view.index().lastSeq(notes)),
        "each once");
  }

  @Test
  void aRetryIsNotAppliedAgainIfTheWinnerHasForgottenItsFirstAttempt() throws Exception {
    ConversationId notes = ConversationId.direct(ALICE, ALICE);
    Command.Send retried =
        TestCommands.send(1, request(ALICE).withSince(ALICE), notes, "once", Optional.empty());
    Command[] shared = {retried, send(ALICE, notes, "two"), send(ALICE, notes, "three")};
    winner.write(TERM, shared);
    loser.write(TERM, shared);
    loser.write(TERM, retried);
    split();
    // The winner forgets the first attempt, but no request since the split.
    for (int i = 0; i < StoreFixture.LIMITS.requestsKept() - shared.length; i++) {
      winner.write(FIRST, send(ALICE, notes, "more"));
    }
    long lastSeq = winner.store.reads().run(view -> view.index().lastSeq(notes));
    loser.moveTo(winner);
    submitAll();
    assertEquals(lastSeq, (long) winner.store.reads().run(view -> view.index().lastSeq(notes)));
  }

  @Test
  void referencesToRescuedWritesAreTranslated() throws Exception {
    long bob = loser.create(TERM, TimelineServer.register("bob", "r"));
    ConversationId talk = ConversationId.direct(ALICE, bob);
    long hall = loser.create(TERM, new Command.CreateRoom(1, request(bob), "#hall", "t", false));
    ConversationId inHall = ConversationId.room(hall);
    loser.write(TERM, new Command.JoinRoom(1, request(ALICE), hall));
    long hello = loser.create(TERM, send(bob, inHall, "hello"));
    long typo = loser.create(TERM, send(ALICE, talk, "typo"));
    loser.write(
        TERM,
        TestCommands.send(1, request(ALICE), inHall, "hello, bob", Optional.of(hello)),
        new Command.Edit(1, request(ALICE), talk, typo, "type"),
        new Command.React(1, request(ALICE), inHall, hello, "+1", false),
        new Command.MarkRead(1, request(bob), talk, typo),
        new Command.SetRole(1, request(bob), hall, ALICE, RoomRole.OWNER),
        TestCommands.leaveRoom(1, request(bob), hall),
        new Command.Block(1, request(bob), ALICE));
    split();
    loser.moveTo(winner);
    assertEquals(12, loser.store.rescuedWrites().waiting());
    assertEquals(12, SqliteRescuedWrites.waitingIn(loser.directory));
    submitAll();

    assertEquals(List.of(), unreplayable());
    for (TimelineServer server : List.of(winner, loser)) {
      Reads reads = server.store.reads();
      long newBob = reads.accountNamed("bob").orElseThrow().id();
      long newHall = reads.roomNamed("#hall").orElseThrow().id();
      assertTrue(newBob > bob && newHall > hall, "ids of another timeline");
      ConversationId room = ConversationId.room(newHall);
      assertEquals("hello", reads.run(view -> view.messages().at(room, 1)).orElseThrow().text());
      assertEquals(newBob, reads.run(view -> view.messages().at(room, 1)).orElseThrow().sender());
      assertEquals(
          Optional.of(1L),
          reads.run(view -> view.messages().at(room, 2)).orElseThrow().replyToSeq());
      ConversationId newTalk = ConversationId.direct(ALICE, newBob);
      assertEquals("type", reads.run(view -> view.messages().at(newTalk, 1)).orElseThrow().text());
      assertEquals(1, (long) reads.run(view -> view.index().readSeq(newBob, newTalk)));
      assertEquals(RoomRole.OWNER, reads.member(newHall, ALICE).orElseThrow().role());
      assertEquals(Optional.empty(), reads.member(newHall, newBob));
      assertEquals(List.of(ALICE), reads.run(view -> view.rows().blocked(newBob)));
    }
  }

  /// An account that was locked out in the lost timeline stays locked out.
  @Test
  void rescuedWritesThatRevokeAccessStayInForce() throws Exception {
    loser.write(
        TERM,
        new Command.Sessions(1, List.of(new Command.SeenSession(ALICE, 0, 77, "phone", 1))),
        new Command.EndSession(1, request(ALICE), 77, 0),
        new Command.CreateAccount(1, request(0), "carol", "hash", false));
    long carol = loser.store.reads().accountNamed("carol").orElseThrow().id();
    loser.write(TERM, new Command.DisableAccount(1, request(0), carol, true));
    split();
    loser.moveTo(winner);
    submitAll();
    assertEquals(List.of(), unreplayable());
    for (TimelineServer server : List.of(winner, loser)) {
      Reads reads = server.store.reads();
      assertTrue(reads.account(ALICE).orElseThrow().generation() > 0, "a token of session 77");
      assertTrue(reads.accountNamed("carol").orElseThrow().isDisabled());
    }
  }

  @Test
  void writesThatReferToMissingOnesAreUnreplayable() throws Exception {
    // Each side has another bob: a message to the loser's bob must not reach the winner's.
    Command theirBob = TimelineServer.register("bob", "theirs");
    long bob = loser.create(TERM, TimelineServer.register("bob", "mine"));
    long room = loser.create(TERM, new Command.CreateRoom(1, request(bob), "#r", "", false));
    loser.write(
        TERM,
        send(bob, ConversationId.room(room), "secret"),
        send(ALICE, ConversationId.direct(ALICE, bob), "for bob"),
        send(ALICE, ConversationId.direct(ALICE, ALICE), "note"));
    winner.write(TERM + 1, theirBob);
    split();
    loser.moveTo(winner);
    submitAll();
    assertEquals(4, loser.store.rescuedWrites().unreplayableCount());
    assertEquals(
        List.of(
            "bob is taken; choose another name",
            SqliteRescuedWrites.UNTRANSLATABLE,
            SqliteRescuedWrites.UNTRANSLATABLE,
            SqliteRescuedWrites.UNTRANSLATABLE),
        unreplayable().stream().map(UnreplayableWrite::reason).toList());
    UnreplayableWrite secret = unreplayable().get(2);
    assertEquals("secret", ((Command.Send) secret.command()).content().text());
    assertEquals(List.of(secret), loser.store.rescuedWrites().unreplayable(2, 1), "in pages");
    // The note comes after "here".
    Reads reads = loser.store.reads();
    assertEquals(
        2, (long) reads.run(view -> view.index().lastSeq(ConversationId.direct(ALICE, ALICE))));
    long theirs = reads.accountNamed("bob").orElseThrow().id();
    assertEquals(
        0, (long) reads.run(view -> view.index().lastSeq(ConversationId.direct(ALICE, theirs))));
    // These rows are local to this server and are always kept.
    loser.reopen();
    assertEquals(4, unreplayable().size());
    assertEquals(0, winner.store.rescuedWrites().unreplayableCount());
    loser.store.begin();
    loser.store.rescuedWrites().deleteUnreplayable(secret.position());
    loser.store.commit();
    assertEquals(1, loser.store.rescuedWrites().unreplayableCount(), "the operator has seen three");
    loser.reopen();
    assertEquals(1, unreplayable().size());
    assertEquals(1, loser.store.rescuedWrites().unreplayableCount());
  }

  @Test
  void aDuplicateOfAWinnersWriteIsSkippedAndItsMessageCanBeReferredTo() throws Exception {
    // The client got no response from one side, and retried on the other.
    Command.Send asked = send(ALICE, ConversationId.direct(ALICE, ALICE), "once");
    long there = loser.create(TERM, asked);
    loser.write(
        TERM, new Command.Edit(1, request(ALICE), asked.conversation(), there, "once, edited"));
    split();
    winner.write(FIRST, asked);
    loser.moveTo(winner);
    submitAll();
    assertEquals(List.of(), unreplayable());
    assertEquals(
        2, (long) loser.store.reads().run(view -> view.index().lastSeq(asked.conversation())));
    assertEquals(
        "once, edited",
        loser
            .store
            .reads()
            .run(view -> view.messages().at(asked.conversation(), 2))
            .orElseThrow()
            .text());
  }

  @Test
  void anIdUsedOnBothSidesRefersToTheObjectOfItsOwnSide() throws Exception {
    // The winner was forced to continue alone, and kept its uncommitted entries. They have the same
    // timeline and index as entries that were committed without it.
    long mine = loser.create(TERM, send(ALICE, ConversationId.direct(ALICE, ALICE), "mine"));
    long theirs =
        winner.create(TERM + 1, send(ALICE, ConversationId.direct(ALICE, ALICE), "theirs"));
    assertEquals(mine, theirs);
    loser.write(
        TERM,
        new Command.Edit(
            1, request(ALICE), ConversationId.direct(ALICE, ALICE), mine, "mine, edited"));
    winner.write(FIRST, ALONE);
    loser.moveTo(winner);
    submitAll();
    Reads reads = winner.store.reads();
    assertEquals(
        "theirs",
        reads
            .run(view -> view.messages().at(ConversationId.direct(ALICE, ALICE), 1))
            .orElseThrow()
            .text());
    assertEquals(
        "mine, edited",
        reads
            .run(view -> view.messages().at(ConversationId.direct(ALICE, ALICE), 2))
            .orElseThrow()
            .text());
  }

  /// Otherwise a message would reach, or seem to come from, the wrong user.
  @Test
  void theIdOfACompactedCommandNeverRefersToAnObjectOfTheOtherSide() throws Exception {
    long bob = loser.create(TERM, TimelineServer.register("bob", "r"));
    loser.write(TERM, send(bob, ConversationId.direct(ALICE, bob), "secret"));
    loser.compact(4);
    assertEquals(bob, winner.create(TERM + 1, TimelineServer.register("carol", "r")));
    winner.write(FIRST, ALONE);
    loser.moveTo(winner);
    submitAll();
    assertEquals(
        0,
        (long)
            winner
                .store
                .reads()
                .run(view -> view.index().lastSeq(ConversationId.direct(ALICE, bob))));
    assertEquals(1, unreplayable().size());
  }

  /// The primary maintains these preferences, and the losing side's values may be outdated.
  @Test
  void clusterPreferencesAreNotResubmitted() throws Exception {
    loser.write(TERM, new Command.SetPreference(1, request(0), "certificate", Optional.of("old")));
    split();
    loser.moveTo(winner);
    assertEquals(0, loser.store.rescuedWrites().waiting());
  }

  @Test
  void aRescuedWriteIsDoneOnlyAfterItsCommit() throws Exception {
    loser.write(TERM, send(ALICE, ConversationId.direct(ALICE, ALICE), "one"));
    loser.write(TERM, send(ALICE, ConversationId.direct(ALICE, ALICE), "two"));
    split();
    loser.moveTo(winner);
    SqliteRescuedWrites rescuedWrites = loser.store.rescuedWrites();
    RescuedCommand first = rescuedWrites.next().orElseThrow();
    rescuedWrites.markApplied(first.position());
    assertEquals(1, rescuedWrites.waiting());
    RescuedCommand second = rescuedWrites.next().orElseThrow();
    rescuedWrites.unreplayable(second.position(), "no");
    assertEquals(1, rescuedWrites.unreplayableCount());
    assertThrows(Check.InvariantException.class, () -> rescuedWrites.markApplied(first.position()));
    loser.reopen();
    assertEquals(Optional.empty(), loser.store.rescuedWrites().next());
    assertEquals(1, loser.store.rescuedWrites().unreplayableCount());
  }

  @Test
  void idsOfTwoLostTimelinesAreTranslatedInTurn() throws Exception {
    long hall = loser.create(TERM, new Command.CreateRoom(1, request(ALICE), "#hall", "", false));
    loser.write(TERM, send(ALICE, ConversationId.room(hall), "one"));
    split();
    loser.moveTo(winner);
    // The room is created in the first winner's timeline and used there; its first message waits.
    long again = loser.resubmitNext(winner, FIRST).map(Outcome::id).orElseThrow();
    winner.write(FIRST, send(ALICE, ConversationId.room(again), "two"));
    loser.store.begin();
    loser.follow(winner);
    loser.store.commit();
    try (TimelineServer second = new TimelineServer(temp.resolve("second"))) {
      second.write(TERM, FOUND, TimelineServer.register("alice", "r"));
      second.write(SECOND, ALONE);
      loser.moveTo(second);
      Steps.until(
          () -> loser.store.rescuedWrites().waiting() == 0,
          () -> loser.resubmitNext(second, SECOND));
      assertEquals(List.of(), unreplayable());
      Reads reads = second.store.reads();
      ConversationId room = ConversationId.room(reads.roomNamed("#hall").orElseThrow().id());
      assertEquals("one", reads.run(view -> view.messages().at(room, 1)).orElseThrow().text());
      assertEquals("two", reads.run(view -> view.messages().at(room, 2)).orElseThrow().text());
      assertEquals(2, (long) reads.run(view -> view.index().lastSeq(room)));
      assertEquals(
          1,
          (long) reads.run(view -> view.index().lastSeq(ConversationId.direct(ALICE, ALICE))),
          "earlier messages remain");
    }
  }
}
