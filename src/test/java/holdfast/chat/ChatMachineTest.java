package holdfast.chat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.ChatEvent.RoomChange;
import holdfast.chat.ChatMachine.ApplyResult;
import holdfast.chat.model.Account;
import holdfast.chat.model.AccountKind;
import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.RequestKey;
import holdfast.chat.model.Room;
import holdfast.chat.model.Room.RoomMember;
import holdfast.chat.model.RoomRole;
import holdfast.util.Check;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class ChatMachineTest {
  private final ChatBench chat = new ChatBench();
  private final long alice = chat.account("alice");
  private final long bob = chat.account("bob");
  private final ConversationId direct = ConversationId.direct(alice, bob);

  @Test
  void registrationCreatesAnAccountWithTheCommandsId() {
    ApplyResult applied = chat.register("carol");
    assertEquals(new Outcome.Done(3), applied.outcome());
    assertEquals(
        Optional.of(
            new Account(
                3,
                "carol",
                "hash of carol",
                0,
                chat.now(),
                chat.now(),
                0,
                0,
                0,
                true,
                Optional.empty(),
                AccountKind.ORDINARY)),
        chat.state.accountNamed("carol"));
    assertEquals(List.of(), applied.events());
  }

  @Test
  void aUsernameIsAssignedOnce() {
    ApplyResult applied =
        chat.apply(
            TestCommands.register(
                chat.now(), ChatBench.registration("bob", "another"), "other hash"));
    assertEquals(RejectionCode.USERNAME_TAKEN, ChatBench.rejection(applied));
    assertEquals("hash of bob", chat.state.account(bob).orElseThrow().passwordHash());
  }

  @Test
  void aDuplicateRegistrationReturnsTheOriginalOutcomeWhateverItsHash() {
    ApplyResult applied =
        chat.apply(
            TestCommands.register(chat.now(), ChatBench.registration("bob", "r"), "a new salt"));
    assertEquals(new ApplyResult(new Outcome.Done(bob), true, List.of()), applied);
    assertEquals("hash of bob", chat.state.account(bob).orElseThrow().passwordHash());
  }

  @Test
  void messagesOfAConversationAreNumberedFromOneWithoutGaps() {
    ApplyResult first = chat.send(alice, direct, "one");
    ApplyResult second = chat.send(bob, direct, "two");
    assertEquals(new Outcome.Sent(3, direct, 1, chat.now()), first.outcome());
    assertEquals(new Outcome.Sent(4, direct, 2, chat.now()), second.outcome());
    ConversationId notes = ConversationId.direct(bob, bob);
    assertEquals(new Outcome.Sent(5, notes, 1, chat.now()), chat.send(bob, notes, "n").outcome());
  }

  @Test
  void aMessageIsSentToBothParties() {
    chat.send(alice, direct, "one");
    ApplyResult reply =
        chat.send(ChatBench.request(bob, "id-7", "x"), direct, "two", Optional.of(3L));
    assertEquals(
        List.of(
            new ChatEvent.MessageSent(
                4, 0, direct, 2, bob, chat.now(), "two", Optional.of(1L), "id-7")),
        reply.events());
    assertEquals(Optional.of(1L), chat.state.message(4).orElseThrow().replyToSeq());
  }

  @Test
  void aReplyMustReferToAMessageOfTheSameConversation() {
    chat.send(alice, ConversationId.direct(alice, alice), "note");
    RequestKey request = ChatBench.request(alice, "x", "y");
    assertEquals(
        RejectionCode.NO_SUCH_MESSAGE,
        ChatBench.rejection(chat.send(request, direct, "two", Optional.of(3L))));
    RequestKey other = ChatBench.request(alice, "x2", "y");
    assertEquals(
        RejectionCode.NO_SUCH_MESSAGE,
        ChatBench.rejection(chat.send(other, direct, "two", Optional.of(99L))));
    assertEquals(0, chat.state.lastSeq(direct));
  }

  @Test
  void writesOfUnknownAccountsAreRejected() {
    assertEquals(RejectionCode.NOT_LOGGED_IN, ChatBench.rejection(chat.send(77, direct, "boo")));
    assertEquals(RejectionCode.NOT_LOGGED_IN, ChatBench.rejection(chat.create(77, "#x")));
  }

  @Test
  void sendToUnknownAccountIsRejected() {
    ConversationId nobody = ConversationId.direct(alice, 77);
    assertEquals(RejectionCode.NO_SUCH_USER, ChatBench.rejection(chat.send(alice, nobody, "boo")));
    assertEquals(RejectionCode.NO_SUCH_USER, ChatBench.rejection(chat.markRead(alice, nobody, 0)));
  }

  @Test
  void sendToAConversationOfOtherAccountsIsRejected() {
    long carol = chat.account("carol");
    assertEquals(RejectionCode.BAD_REQUEST, ChatBench.rejection(chat.send(carol, direct, "boo")));
  }

  @Test
  void sendingMovesTheSendersReadPositionWithoutAnEvent() {
    chat.send(alice, direct, "one");
    assertEquals(1, chat.state.readSeq(alice, direct));
    assertEquals(0, chat.state.readSeq(bob, direct));
    assertEquals(1, chat.send(bob, direct, "two").events().size());
    assertEquals(2, chat.state.readSeq(bob, direct));
  }

  @Test
  void markReadMovesThePositionAndNotifiesBothParties() {
    chat.send(alice, direct, "one");
    chat.send(alice, direct, "two");
    ApplyResult applied = chat.markRead(bob, direct, 4);
    assertEquals(new Outcome.Done(5), applied.outcome());
    assertEquals(List.of(new ChatEvent.ReadMoved(5, 0, direct, bob, 2)), applied.events());
    assertEquals(2, chat.state.readSeq(bob, direct));
  }

  @Test
  void theReadPositionNeverGoesBack() {
    chat.send(alice, direct, "one");
    chat.send(alice, direct, "two");
    chat.markRead(bob, direct, 4);
    assertEquals(
        new ApplyResult(new Outcome.Done(6), false, List.of()), chat.markRead(bob, direct, 3));
    assertEquals(
        new ApplyResult(new Outcome.Done(7), false, List.of()), chat.markRead(bob, direct, 4));
    assertEquals(2, chat.state.readSeq(bob, direct));
  }

  @Test
  void markReadWithoutMessagesSucceeds() {
    ApplyResult applied = chat.markRead(bob, direct, 0);
    assertEquals(new ApplyResult(new Outcome.Done(3), false, List.of()), applied);
  }

  @Test
  void markReadNeedsAMessageOfTheConversation() {
    chat.send(alice, ConversationId.direct(alice, alice), "note");
    assertEquals(RejectionCode.NO_SUCH_MESSAGE, ChatBench.rejection(chat.markRead(bob, direct, 3)));
  }

  @Test
  void theCreatorOfARoomIsItsOwner() {
    ApplyResult applied = chat.create(alice, "#den");
    assertEquals(
        List.of(ChatBench.changed(3, 0, 3, RoomChange.CREATED, alice, alice)), applied.events());
    assertEquals(new Room(3, "#den", "", false, false), chat.state.roomNamed("#den").orElseThrow());
    assertEquals(
        Optional.of(new RoomMember(3, alice, RoomRole.OWNER, 3)), chat.state.member(3, alice));
  }

  @Test
  void theNameOfAnOpenRoomCannotBeUsedAgain() {
    chat.create(alice, "#den");
    assertEquals(RejectionCode.ROOM_EXISTS, ChatBench.rejection(chat.create(bob, "#den")));
  }

  @Test
  void onlyMembersCanReadAndWriteInARoom() {
    chat.create(alice, "#den");
    ConversationId den = ConversationId.room(3);
    chat.send(alice, den, "mine");
    assertEquals(RejectionCode.NOT_A_MEMBER, ChatBench.rejection(chat.send(bob, den, "boo")));
    assertEquals(RejectionCode.NOT_A_MEMBER, ChatBench.rejection(chat.markRead(bob, den, 4)));
    chat.join(bob, 3);
    assertEquals(new Outcome.Sent(8, den, 2, chat.now()), chat.send(bob, den, "hi").outcome());
  }

  @Test
  void aNonMemberDoesNotLearnWhichMessagesARoomHas() {
    chat.create(alice, "#den");
    RequestKey request = ChatBench.request(bob, "x", "y");
    assertEquals(
        RejectionCode.NOT_A_MEMBER,
        ChatBench.rejection(chat.send(request, ConversationId.room(3), "?", Optional.of(99L))));
  }

  @Test
  void commandsForAnUnknownRoomAreRejected() {
    assertEquals(
        RejectionCode.NO_SUCH_ROOM,
        ChatBench.rejection(chat.send(alice, ConversationId.room(9), "a")));
    assertEquals(RejectionCode.NO_SUCH_ROOM, ChatBench.rejection(chat.join(alice, 9)));
    assertEquals(RejectionCode.NO_SUCH_ROOM, ChatBench.rejection(chat.leave(alice, 9)));
  }

  @Test
  void joiningSetsTheReadPositionToTheLastMessage() {
    chat.create(alice, "#den");
    ConversationId den = ConversationId.room(3);
    chat.send(alice, den, "one");
    chat.send(alice, den, "two");
    ApplyResult applied = chat.join(bob, 3);
    assertEquals(
        List.of(ChatBench.changed(6, 0, 3, RoomChange.JOINED, bob, bob)), applied.events());
    assertEquals(2, chat.state.readSeq(bob, den));
  }

  @Test
  void joiningTwiceSucceedsWithoutAnEvent() {
    chat.create(alice, "#den");
    assertEquals(new ApplyResult(new Outcome.Done(4), false, List.of()), chat.join(alice, 3));
    assertEquals(RoomRole.OWNER, chat.state.member(3, alice).orElseThrow().role());
  }

  @Test
  void joiningAPrivateRoomNeedsAnInvitation() {
    chat.createPrivate(alice, "#den");
    assertEquals(RejectionCode.FORBIDDEN, ChatBench.rejection(chat.join(bob, 3)));
    assertFalse(chat.join(alice, 3).outcome() instanceof Outcome.Rejected);
  }

  @Test
  void joiningAFullRoomIsRejected() {
    ChatBench small = new ChatBench(new ChatLimits(1_000, 10, 1, 2));
    long one = small.account("one");
    long two = small.account("two");
    small.create(one, "#a");
    assertEquals(RejectionCode.LIMIT, ChatBench.rejection(small.join(two, 3)));
  }

  @Test
  void theNumberOfRoomsOfAnAccountIsLimited() {
    ChatBench small = new ChatBench(new ChatLimits(1_000, 10, 5, 2));
    long one = small.account("one");
    long two = small.account("two");
    small.create(one, "#a");
    small.create(one, "#b");
    small.create(two, "#c");
    assertEquals(RejectionCode.LIMIT, ChatBench.rejection(small.create(one, "#d")));
    assertEquals(RejectionCode.LIMIT, ChatBench.rejection(small.join(one, 5)));
    small.leave(one, 3);
    assertEquals(new Outcome.Done(9), small.join(one, 5).outcome());
  }

  @Test
  void anAccountThatLeftIsNoLongerAMember() {
    chat.create(alice, "#den");
    chat.join(bob, 3);
    ApplyResult applied = chat.leave(bob, 3);
    assertEquals(List.of(ChatBench.changed(5, 0, 3, RoomChange.LEFT, bob, bob)), applied.events());
    assertEquals(RejectionCode.NOT_A_MEMBER, ChatBench.rejection(chat.leave(bob, 3)));
  }

  @Test
  void whenTheLastOwnerLeavesTheLongestStandingMemberBecomesOwner() {
    long carol = chat.account("carol");
    chat.create(alice, "#den");
    chat.join(carol, 4);
    chat.join(bob, 4);
    ApplyResult applied = chat.leave(alice, 4);
    assertEquals(
        List.of(
            ChatBench.changed(7, 0, 4, RoomChange.LEFT, alice, alice),
            ChatBench.changed(
                7,
                1,
                4,
                RoomChange.ROLE,
                carol,
                alice,
                new RoomChangeDetail.NewRole(RoomRole.OWNER))),
        applied.events());
    assertEquals(RoomRole.OWNER, chat.state.member(4, carol).orElseThrow().role());
    assertEquals(RoomRole.MEMBER, chat.state.member(4, bob).orElseThrow().role());
  }

  @Test
  void whenOneOfTwoOwnersLeavesNobodyIsPromoted() {
    chat.create(alice, "#den");
    chat.join(bob, 3);
    chat.state.setRole(3, bob, RoomRole.OWNER);
    assertEquals(List.of(RoomChange.LEFT), ChatBench.changes(chat.leave(alice, 3)));
  }

  @Test
  void aRoomIsClosedWhenTheLastMemberLeavesAndItsNameIsFree() {
    chat.create(alice, "#den");
    ApplyResult applied = chat.leave(alice, 3);
    assertEquals(List.of(RoomChange.LEFT, RoomChange.CLOSED), ChatBench.changes(applied));
    assertEquals(RejectionCode.NO_SUCH_ROOM, ChatBench.rejection(chat.join(bob, 3)));
    assertEquals(
        RejectionCode.NO_SUCH_ROOM,
        ChatBench.rejection(chat.send(alice, ConversationId.room(3), "x")));
    assertEquals(new Outcome.Done(7), chat.create(bob, "#den").outcome());
    assertEquals(7, chat.state.roomNamed("#den").orElseThrow().id());
  }

  @Test
  void logoutAllRaisesTheGeneration() {
    ApplyResult applied = chat.logoutAll(alice);
    assertEquals(List.of(new ChatEvent.TokensRevoked(3, 0, alice, 1, false)), applied.events());
    assertEquals(1, chat.state.account(alice).orElseThrow().generation());
    assertEquals(0, chat.state.account(bob).orElseThrow().generation());
  }

  @Test
  void timeNeverGoesBack() {
    chat.pass(500);
    chat.send(alice, direct, "one");
    chat.pass(-400);
    assertEquals(
        new Outcome.Sent(4, direct, 2, ChatBench.START_MS + 500),
        chat.send(alice, direct, "two").outcome());
    assertEquals(ChatBench.START_MS + 500, chat.state.time());
  }

  @Test
  void commandsThatServersGenerateEmitNoEvents() {
    assertEquals(
        new ApplyResult(new Outcome.Done(3), false, List.of()), chat.apply(new Command.Noop()));
    chat.apply(TestCommands.bootstrap(chat.now(), "00ff", new byte[32]));
    assertEquals(Optional.of("00ff"), chat.state.clusterId());
    chat.pass(10);
    chat.apply(TestCommands.members(chat.now(), false));
    assertEquals(chat.now(), chat.state.time());
    chat.pass(10);
    assertEquals(List.of(), chat.apply(new Command.Seen(chat.now(), List.of(alice, 77L))).events());
    assertEquals(chat.now(), chat.state.account(alice).orElseThrow().lastSeen());
  }

  @Test
  void aNonPositiveIdBreaksAnInvariant() {
    ChatMachine machine = new ChatMachine(new MemoryChatState(), ChatLimits.defaults());
    assertThrows(Check.InvariantException.class, () -> machine.apply(0, new Command.Noop()));
  }

  @Test
  void everyRoomEventIsStoredForCatchingUp() {
    chat.create(alice, "#den");
    chat.join(bob, 3);
    chat.leave(alice, 3);
    assertTrue(
        chat.state
            .tables()
            .contains(
                List.of(
                    ChatBench.changed(3, 0, 3, RoomChange.CREATED, alice, alice),
                    ChatBench.changed(4, 0, 3, RoomChange.JOINED, bob, bob),
                    ChatBench.changed(5, 0, 3, RoomChange.LEFT, alice, alice),
                    ChatBench.changed(
                        5,
                        1,
                        3,
                        RoomChange.ROLE,
                        bob,
                        alice,
                        new RoomChangeDetail.NewRole(RoomRole.OWNER)))));
  }
}
