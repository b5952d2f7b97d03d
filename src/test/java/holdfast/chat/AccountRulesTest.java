package holdfast.chat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.ChatEvent.RoomChange;
import holdfast.chat.ChatMachine.ApplyResult;
import holdfast.chat.model.Account;
import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.LoginSession;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.RequestKey;
import holdfast.chat.model.Room.RoomMember;
import holdfast.chat.model.RoomRole;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Passwords, deletion of accounts, preferences and blocks.
final class AccountRulesTest {
  private final ChatBench chat = new ChatBench();
  private final long alice = chat.account("alice");
  private final long bob = chat.account("bob");
  private final ConversationId direct = ConversationId.direct(alice, bob);

  private Account row(long account) {
    return chat.state.account(account).orElseThrow();
  }

  private static ApplyResult done(long id) {
    return new ApplyResult(new Outcome.Done(id), false, List.of());
  }

  @Test
  void aNewPasswordRevokesAllTokens() {
    ApplyResult applied = chat.setPassword(alice, "hash of alice", "new hash");
    assertEquals(new Outcome.Done(3), applied.outcome());
    assertEquals(List.of(new ChatEvent.TokensRevoked(3, 0, alice, 3, false)), applied.events());
    assertEquals("new hash", row(alice).passwordHash());
    assertEquals(3, row(alice).generation());
    assertEquals(0, row(bob).generation());
  }

  @Test
  void everyRevocationIncreasesTheGeneration() {
    List<Long> generations = new ArrayList<>();
    chat.logoutAll(alice);
    generations.add(row(alice).generation());
    chat.setPassword(alice, "hash of alice", "b");
    generations.add(row(alice).generation());
    chat.logoutAll(alice);
    generations.add(row(alice).generation());
    chat.logoutAll(alice);
    generations.add(row(alice).generation());
    chat.setPassword(alice, "b", "c");
    generations.add(row(alice).generation());
    assertEquals(List.of(1L, 4L, 5L, 6L, 7L), generations);
  }

  @Test
  void aPasswordThatWasChangedInTheMeantimeIsRejected() {
    chat.setPassword(alice, "hash of alice", "b");
    ApplyResult late = chat.setPassword(alice, "hash of alice", "c");
    assertEquals(RejectionCode.BAD_CREDENTIALS, ChatBench.rejection(late));
    assertEquals("b", row(alice).passwordHash());
    Digest old = ChatBench.payload("hash of alice");
    RequestKey request = ChatBench.request(alice, "d", "");
    assertEquals(
        RejectionCode.BAD_CREDENTIALS,
        ChatBench.rejection(chat.apply(new Command.DeleteAccount(chat.now(), request, old))));
    assertFalse(row(alice).isDeleted());
  }

  @Test
  void aDeletedAccountKeepsItsNameAndMessages() {
    chat.send(alice, direct, "hi");
    chat.pass(5);
    ApplyResult applied = chat.delete(alice);
    assertEquals(List.of(new ChatEvent.TokensRevoked(4, 0, alice, 4, true)), applied.events());
    Account gone = chat.state.accountNamed("alice").orElseThrow();
    assertEquals(chat.now(), gone.deleted());
    assertEquals("", gone.passwordHash());
    assertEquals("hi", chat.state.message(3).orElseThrow().text());
    assertEquals(
        RejectionCode.USERNAME_TAKEN,
        ChatBench.rejection(
            chat.apply(
                TestCommands.register(
                    chat.now(), ChatBench.registration("alice", "again"), "hash"))));
  }

  private static void signUp(ChatBench cluster, String name) {
    cluster.apply(
        new Command.Register(
            cluster.now(), ChatBench.registration(name, "r"), "hash", Optional.empty(), 0, true));
  }

  private static List<RoomRole> inGeneral(ChatBench cluster) {
    return cluster.state.roomNamed("#general").stream()
        .flatMap(room ->
            Stream.of("alice", "program", "bob")
                .map(name -> cluster.state.accountNamed(name).orElseThrow().id())
                .flatMap(account -> cluster.state.member(room.id(), account).stream()))
        .map(RoomMember::role)
        .toList();
  }

  @Test
  void theFirstUserCreatesGeneralAndLaterUsersJoinIt() {
    ChatBench cluster = new ChatBench();
    signUp(cluster, "alice");
    cluster.register("program");
    signUp(cluster, "bob");
    assertEquals(List.of(RoomRole.OWNER, RoomRole.MEMBER), inGeneral(cluster));
    ChatBench old = new ChatBench();
    old.register("alice");
    signUp(old, "bob");
    assertEquals(List.of(), inGeneral(old));
  }

  @Test
  void newAccountsJoinTheGeneralOfSomeUserOnlyOnceAnAdministratorOwnsIt() {
    chat.create(bob, "#general");
    long general = chat.lastId();
    assertTrue(joinsGeneral(chat, "before-the-upgrade"));
    chat.apply(new Command.Members(chat.now(), false, Command.VERSION_1_5));
    assertFalse(joinsGeneral(chat, "carol"));
    long carol = chat.lastId();
    chat.state.setAdministrator(carol, true);
    chat.join(carol, general);
    assertFalse(joinsGeneral(chat, "dave"));
    chat.setRole(bob, general, carol, RoomRole.OWNER);
    assertTrue(joinsGeneral(chat, "erin"));
  }

  @Test
  void newAccountsJoinTheGeneralOfTheFirstAccountEvenAfterItHasGone() {
    chat.apply(new Command.Members(chat.now(), false, Command.VERSION_1_5));
    chat.create(alice, "#general");
    assertTrue(joinsGeneral(chat, "carol"));
    ChatBench classroom = new ChatBench();
    classroom.apply(new Command.Members(classroom.now(), false, Command.VERSION_1_5));
    signUp(classroom, "teacher");
    long teacher = classroom.lastId();
    classroom.register("program");
    assertTrue(joinsGeneral(classroom, "student"));
    classroom.leave(teacher, teacher);
    classroom.state.deleteAccount(teacher, classroom.now());
    assertTrue(joinsGeneral(classroom, "latecomer"));
  }

  private static boolean joinsGeneral(ChatBench cluster, String name) {
    signUp(cluster, name);
    return !cluster.state.roomsOf(cluster.lastId()).isEmpty();
  }

  @Test
  void conversationsWithADeletedAccountAreReadOnly() {
    chat.send(alice, direct, "hi");
    chat.createPrivate(bob, "#den");
    chat.delete(alice);
    assertEquals(RejectionCode.NO_SUCH_USER, ChatBench.rejection(chat.send(bob, direct, "?")));
    assertEquals(RejectionCode.NO_SUCH_USER, ChatBench.rejection(chat.invite(bob, 4, alice)));
    assertEquals(RejectionCode.NO_SUCH_USER, ChatBench.rejection(chat.block(bob, alice)));
    assertFalse(chat.markRead(bob, direct, 3).outcome() instanceof Outcome.Rejected);
    assertEquals(1, chat.state.readSeq(bob, direct));
  }

  @Test
  void writesFromADeletedAccountAreRejected() {
    chat.delete(alice);
    assertEquals(RejectionCode.NOT_LOGGED_IN, ChatBench.rejection(chat.send(alice, direct, "boo")));
    assertEquals(RejectionCode.NOT_LOGGED_IN, ChatBench.rejection(chat.create(alice, "#den")));
    long seen = row(alice).lastSeen();
    chat.pass(50);
    chat.apply(new Command.Seen(chat.now(), List.of(alice, bob)));
    assertEquals(seen, row(alice).lastSeen());
    assertEquals(chat.now(), row(bob).lastSeen());
  }

  @Test
  void aDeletedAccountLeavesItsRooms() {
    chat.create(alice, "#mine");
    chat.create(alice, "#ours");
    chat.join(bob, 4);
    chat.create(bob, "#his");
    chat.join(alice, 6);
    ApplyResult applied = chat.delete(alice);
    List<String> roomChanges = new ArrayList<>();
    for (ChatEvent event : applied.events()) {
      if (event instanceof ChatEvent.RoomChanged c) {
        assertEquals(alice, c.by());
        roomChanges.add(c.room() + " " + c.change() + " " + c.account());
      }
    }
    assertEquals(
        List.of("3 LEFT 1", "3 CLOSED 1", "4 LEFT 1", "4 ROLE 2", "6 LEFT 1"), roomChanges);
    for (int part = 0; part < applied.events().size(); part++) {
      assertEquals(part, applied.events().get(part).part());
    }
    assertEquals(List.of(), chat.state.roomsOf(alice));
    assertEquals(RoomRole.OWNER, chat.state.member(4, bob).orElseThrow().role());
    assertTrue(chat.state.room(3).orElseThrow().closed());
  }

  @Test
  void deletionRemovesPreferencesBlocksAndInvitations() {
    chat.createPrivate(bob, "#den");
    chat.invite(bob, 3, alice);
    chat.prefer(alice, "theme", Optional.of("dark"));
    chat.block(alice, bob);
    chat.block(bob, alice);
    chat.delete(alice);
    assertFalse(chat.state.isInvited(3, alice));
    assertEquals(0, chat.state.preferenceCount(alice, ""));
    assertEquals(0, chat.state.blockCount(alice));
    assertFalse(chat.unblock(bob, alice).outcome() instanceof Outcome.Rejected);
    assertEquals(0, chat.state.blockCount(bob));
  }

  @Test
  void aBlockedAccountCannotSendTextIndirectly() {
    long sent = chat.send(alice, direct, "hi").outcome().id();
    long den = chat.create(alice, "#read-this").outcome().id();
    chat.invite(alice, den, bob);
    chat.block(bob, alice);
    assertFalse(chat.state.isInvited(den, bob));
    assertEquals(RejectionCode.BLOCKED, ChatBench.rejection(chat.invite(alice, den, bob)));
    assertEquals(
        RejectionCode.BLOCKED, ChatBench.rejection(delete(direct, sent, Optional.of("read this"))));
    assertTrue(delete(direct, sent, Optional.empty()).outcome() instanceof Outcome.Done);
  }

  private ApplyResult delete(ConversationId conversation, long message, Optional<String> reason) {
    return chat.apply(
        new Command.Delete(
            chat.now(), chat.own(alice), conversation, List.of(message), false, reason));
  }

  @Test
  void aBlockedAccountCannotSendButTheOtherCan() {
    assertEquals(done(3), chat.block(bob, alice));
    assertEquals(RejectionCode.BLOCKED, ChatBench.rejection(chat.send(alice, direct, "?")));
    assertEquals(0, chat.state.lastSeq(direct));
    assertFalse(chat.send(bob, direct, "!").outcome() instanceof Outcome.Rejected);
    chat.unblock(bob, alice);
    assertFalse(chat.send(alice, direct, "?").outcome() instanceof Outcome.Rejected);
  }

  @Test
  void aBlockDoesNotAffectRooms() {
    chat.create(bob, "#den");
    chat.join(alice, 3);
    chat.block(bob, alice);
    assertFalse(
        chat.send(alice, ConversationId.room(3), "hi").outcome() instanceof Outcome.Rejected);
  }

  @Test
  void blockAndUnblockAreIdempotent() {
    chat.block(bob, alice);
    assertEquals(done(4), chat.block(bob, alice));
    assertEquals(done(5), chat.unblock(alice, bob));
    assertEquals(RejectionCode.NO_SUCH_USER, ChatBench.rejection(chat.block(bob, 77)));
    assertEquals(RejectionCode.NO_SUCH_USER, ChatBench.rejection(chat.unblock(bob, 77)));
    assertEquals(RejectionCode.BAD_REQUEST, ChatBench.rejection(chat.block(bob, bob)));
  }

  @Test
  void blocksAndPreferencesAreLimited() {
    ChatBench small = new ChatBench(new ChatLimits(1_000, 10, 5, 2, 1, 1, 1, 2));
    long one = small.account("one");
    long two = small.account("two");
    long three = small.account("three");
    small.block(one, two);
    assertEquals(RejectionCode.LIMIT, ChatBench.rejection(small.block(one, three)));
    assertFalse(small.block(one, two).outcome() instanceof Outcome.Rejected);
    small.prefer(one, "a", Optional.of("1"));
    small.prefer(one, "b", Optional.of("1"));
    assertEquals(
        RejectionCode.LIMIT, ChatBench.rejection(small.prefer(one, "c", Optional.of("1"))));
    small.prefer(one, "b", Optional.of("2"));
    assertEquals(Optional.of("2"), small.state.preference(one, "b"));
    small.prefer(one, "a", Optional.empty());
    small.prefer(one, "c", Optional.of("3"));
    assertEquals(Optional.of("3"), small.state.preference(one, "c"));
    assertEquals(0, small.state.preferenceCount(two, ""));
  }

  @Test
  void removingAMissingPreferenceSucceeds() {
    assertEquals(done(3), chat.prefer(alice, "theme", Optional.empty()));
    chat.prefer(alice, "theme", Optional.of(""));
    assertEquals(Optional.of(""), chat.state.preference(alice, "theme"));
  }

  @Test
  void closingARoomRemovesInvitationsWithoutAnEvent() {
    chat.createPrivate(alice, "#den");
    chat.invite(alice, 3, bob);
    assertEquals(
        List.of(RoomChange.LEFT, RoomChange.CLOSED), ChatBench.changes(chat.leave(alice, 3)));
    assertFalse(chat.state.isInvited(3, bob));
    assertEquals(RejectionCode.NO_SUCH_ROOM, ChatBench.rejection(chat.join(bob, 3)));
  }

  private ApplyResult byOperator(String requestId, Function<RequestKey, Command> command) {
    return chat.apply(command.apply(ChatBench.request(0, requestId, "x")));
  }

  @Test
  void aOneTimePasswordRevokesTokensAndMustBeReplacedWithinADay() {
    long alice = chat.account("alice");
    long late = chat.account("late");
    for (long account : List.of(alice, late)) {
      ApplyResult reset =
          byOperator(
              "reset-" + account,
              key -> new Command.ResetPassword(chat.now(), key, account, "one-time"));
      assertEquals(
          List.of(new ChatEvent.TokensRevoked(chat.lastId(), 0, account, chat.lastId(), false)),
          reset.events());
      assertTrue(chat.state.account(account).orElseThrow().isReset());
    }
    Digest oneTime = chat.state.account(alice).orElseThrow().passwordDigest();
    chat.apply(
        new Command.SetPassword(chat.now(), ChatBench.request(alice, "s", "x"), "own", oneTime));
    assertFalse(chat.state.account(alice).orElseThrow().isReset());
    ApplyResult tooLate =
        chat.apply(
            new Command.SetPassword(
                chat.now() + ChatLimits.ONE_TIME_PASSWORD_MS + 1,
                ChatBench.request(late, "s", "x"),
                "own",
                oneTime));
    assertEquals(RejectionCode.BAD_CREDENTIALS, ChatBench.rejection(tooLate));
  }

  @Test
  void aDisabledAccountCannotWriteUntilItIsEnabled() {
    long alice = chat.account("alice");
    long bob = chat.account("bob");
    byOperator("d", key -> new Command.DisableAccount(chat.now(), key, alice, true));
    assertEquals(RejectionCode.FORBIDDEN, ChatBench.rejection(chat.create(alice, "#den")));
    assertTrue(chat.create(bob, "#den").outcome() instanceof Outcome.Done);
    ApplyResult again =
        byOperator("d2", key -> new Command.DisableAccount(chat.now(), key, alice, true));
    assertEquals(List.of(), again.events());
    byOperator("e", key -> new Command.DisableAccount(chat.now(), key, alice, false));
    assertTrue(chat.create(alice, "#other").outcome() instanceof Outcome.Done);
    assertEquals(
        RejectionCode.NO_SUCH_USER,
        ChatBench.rejection(
            byOperator("n", key -> new Command.DisableAccount(chat.now(), key, 999, true))));
  }

  @Test
  void aSessionThatTwoServersLogIsStoredOnce() {
    long alice = chat.account("alice");
    seen(alice, 0, 7, "");
    chat.pass(1_000);
    seen(alice, 0, 7, "phone");
    LoginSession known = chat.state.loginSession(alice, 7).orElseThrow();
    assertEquals("phone", known.client());
    chat.pass(1_000);
    seen(alice, 0, 7, "laptop");
    assertEquals(known, chat.state.loginSession(alice, 7).orElseThrow());
    chat.pass(3_600_000);
    seen(alice, 0, 7, "");
    assertEquals(
        known.lastSeen() + 3_602_000, chat.state.loginSession(alice, 7).orElseThrow().lastSeen());
  }

  private void seen(long account, long generation, long session) {
    seen(account, generation, session, "phone");
  }

  private void seen(long account, long generation, long session, String client) {
    chat.apply(
        new Command.Sessions(
            chat.now(), List.of(new Command.SeenSession(account, generation, session, client, 5))));
  }

  private ApplyResult endSession(long account, long session) {
    return endSession(account, session, session);
  }

  private ApplyResult endSession(long account, long session, long own) {
    RequestKey key = ChatBench.request(account, "end " + session, "x");
    return chat.apply(new Command.EndSession(chat.now(), key, session, own));
  }

  private Optional<RejectionCode> useTicket(
      String requestId, long generation, long session, long asker, long until) {
    RequestKey key = ChatBench.request(alice, requestId, "ticket " + session);
    Outcome outcome =
        chat.apply(
                new Command.UseTicket(chat.now(), key, generation, session, asker, until, "phone"))
            .outcome();
    return outcome instanceof Outcome.Rejected rejected
        ? Optional.of(rejected.code())
        : Optional.empty();
  }

  @Test
  void aTicketIsValidForOneClientWhichMayRetry() {
    long until = chat.now() + 60_000;
    assertEquals(Optional.empty(), useTicket("of the phone", 0, 7, 6, until));
    assertEquals("phone", chat.state.loginSession(alice, 7).orElseThrow().client());
    assertEquals(Optional.empty(), useTicket("of the phone", 0, 7, 6, until));
    assertEquals(
        Optional.of(RejectionCode.BAD_CREDENTIALS), useTicket("of a thief", 0, 7, 6, until));
    endSession(alice, 7);
    assertEquals(
        Optional.of(RejectionCode.BAD_CREDENTIALS), useTicket("of a thief", 0, 7, 6, until));
  }

  @Test
  void endingAnotherSessionEndsItsDescendantsExceptTheRequester() {
    long laptop = 6;
    long phone = 7;
    seen(alice, 0, laptop);
    useTicket("phone", 0, phone, laptop, chat.now() + 1);
    useTicket("tablet of the phone", 0, 8, phone, chat.now() + 1);
    useTicket("of a thief", 0, 9, laptop, chat.now() + 1);
    useTicket("another of the thief", 0, 10, 9, chat.now() + 1);
    endSession(alice, laptop, phone);
    assertEquals(List.of(phone, 8L), validSessions());
    endSession(alice, phone, phone);
    assertEquals(List.of(8L), validSessions(), "signing out oneself ends nothing else");
  }

  @Test
  void signInsWithAPasswordNeitherDropNorEndASessionFromATicket() {
    chat.apply(new Command.Members(chat.now(), false, Command.VERSION_1_2));
    useTicket("phone", 0, 7, 6, chat.now() + 1);
    for (int other = 100; other < 300; other++) {
      chat.pass(1);
      seen(alice, 0, other);
    }
    assertEquals(64, validSessions().size());
    assertEquals(7, validSessions().getFirst());
  }

  private List<Long> validSessions() {
    return chat.state.loginSessions(alice).stream()
        .filter(session -> !session.ended())
        .map(LoginSession::id)
        .toList();
  }

  @Test
  void aTicketExpiresAndIsRevokedWithTheSessionThatRequestedIt() {
    Optional<RejectionCode> rejected = Optional.of(RejectionCode.BAD_CREDENTIALS);
    long until = chat.now() + 60_000;
    seen(alice, 0, 6);
    endSession(alice, 6);
    assertEquals(rejected, useTicket("asker ended", 0, 7, 6, until));
    chat.pass(60_000);
    assertEquals(rejected, useTicket("late", 0, 8, 5, until));
    chat.logoutAll(alice);
    assertEquals(rejected, useTicket("all void", 0, 9, 5, chat.now() + 60_000));
    assertEquals(List.of(), chat.state.loginSessions(alice));
  }

  @Test
  void anEndedSessionIsKeptUntilAllTokensAreRevoked() {
    long alice = chat.account("alice");
    seen(alice, 0, 7);
    assertEquals(RejectionCode.BAD_REQUEST, ChatBench.rejection(endSession(alice, 8)));
    assertTrue(endSession(alice, 7).outcome() instanceof Outcome.Done);
    seen(alice, 0, 7);
    assertTrue(chat.state.loginSession(alice, 7).orElseThrow().ended());
    for (int other = 100; other < 300; other++) {
      chat.pass(1);
      seen(alice, 0, other);
    }
    // The 64 most recently used sessions, plus the ended one, which must not be evicted.
    assertEquals(65, chat.state.loginSessions(alice).size());
    assertTrue(chat.state.loginSession(alice, 7).orElseThrow().ended());
    assertTrue(chat.state.loginSession(alice, 299).isPresent());
    for (int other = 1_000; other < 2_023; other++) {
      seen(alice, 0, other);
      assertTrue(endSession(alice, other).outcome() instanceof Outcome.Done);
    }
    seen(alice, 0, 3_000);
    assertEquals(RejectionCode.LIMIT, ChatBench.rejection(endSession(alice, 3_000)));
    chat.logoutAll(alice);
    assertEquals(List.of(), chat.state.loginSessions(alice));
    seen(alice, 0, 299);
    assertEquals(List.of(), chat.state.loginSessions(alice));
  }

  @Test
  void anAnnouncementIsAppliedOnce() {
    Command announce = TestCommands.announce(chat.now(), ChatBench.request(0, "a", "x"), "soon");
    assertEquals(
        List.of(new ChatEvent.Announced(chat.lastId() + 1, 0, chat.now(), "soon")),
        chat.apply(announce).events());
    assertTrue(chat.apply(announce).duplicate());
    assertEquals(1, chat.state.announcements().size());
  }
}
