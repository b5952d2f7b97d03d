package holdfast.chat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.ChatEvent.RoomChange;
import holdfast.chat.ChatMachine.ApplyResult;
import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.RequestKey;
import holdfast.chat.model.Room.RoomMember;
import holdfast.chat.model.RoomRole;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/// Invitations, kicks, roles and topics. `ChatMachineTest` tests joining and leaving.
final class RoomRulesTest {
  private static final long DEN = 5;

  private final ChatBench chat = new ChatBench();
  private final long owner = chat.account("owner");
  private final long moderator = chat.account("moderator");
  private final long member = chat.account("member");
  private final long nonMember = chat.account("outsider");

  private void makeDen() {
    chat.createPrivate(owner, "#den");
    for (long account : List.of(moderator, member)) {
      chat.invite(owner, DEN, account);
      chat.join(account, DEN);
    }
    chat.setRole(owner, DEN, moderator, RoomRole.MODERATOR);
  }

  private static void assertQuietlyDone(ApplyResult applied) {
    assertTrue(applied.outcome() instanceof Outcome.Done, applied::toString);
    assertEquals(List.of(), applied.events());
  }

  private static void assertDone(ApplyResult applied) {
    assertTrue(applied.outcome() instanceof Outcome.Done, applied::toString);
  }

  private Optional<RoomRole> role(long account) {
    return chat.state.member(DEN, account).map(RoomMember::role);
  }

  @Test
  void anInvitationAllowsOneJoin() {
    makeDen();
    assertEquals(RejectionCode.FORBIDDEN, ChatBench.rejection(chat.join(nonMember, DEN)));
    ApplyResult invited = chat.invite(moderator, DEN, nonMember);
    assertEquals(
        List.of(ChatBench.changed(chat.lastId(), 0, DEN, RoomChange.INVITED, nonMember, moderator)),
        invited.events());
    assertFalse(chat.state.member(DEN, nonMember).isPresent(), "inviting is not joining");
    assertDone(chat.join(nonMember, DEN));
    assertEquals(Optional.of(RoomRole.MEMBER), role(nonMember));
    chat.leave(nonMember, DEN);
    assertEquals(RejectionCode.FORBIDDEN, ChatBench.rejection(chat.join(nonMember, DEN)));
  }

  @Test
  void invitingAMemberOrInvitingTwiceSucceedsWithoutAnEvent() {
    makeDen();
    chat.invite(owner, DEN, nonMember);
    assertQuietlyDone(chat.invite(moderator, DEN, nonMember));
    assertQuietlyDone(chat.invite(moderator, DEN, member));
    assertFalse(chat.state.isInvited(DEN, member));
  }

  @Test
  void anInvitationCanBeDeclined() {
    makeDen();
    chat.invite(owner, DEN, nonMember);
    assertQuietlyDone(chat.leave(nonMember, DEN));
    assertFalse(chat.state.isInvited(DEN, nonMember));
    assertEquals(RejectionCode.NOT_A_MEMBER, ChatBench.rejection(chat.leave(nonMember, DEN)));
  }

  @Test
  void onlyModeratorsCanInviteKickAndSetTheTopic() {
    makeDen();
    assertEquals(RejectionCode.FORBIDDEN, ChatBench.rejection(chat.invite(member, DEN, nonMember)));
    assertEquals(RejectionCode.FORBIDDEN, ChatBench.rejection(chat.kick(member, DEN, moderator)));
    assertEquals(RejectionCode.FORBIDDEN, ChatBench.rejection(chat.setTopic(member, DEN, "mine")));
    assertEquals(
        RejectionCode.NOT_A_MEMBER, ChatBench.rejection(chat.invite(nonMember, DEN, nonMember)));
    assertEquals(
        RejectionCode.NOT_A_MEMBER, ChatBench.rejection(chat.kick(nonMember, DEN, member)));
    assertEquals(
        RejectionCode.NOT_A_MEMBER, ChatBench.rejection(chat.setTopic(nonMember, DEN, "x")));
    assertDone(chat.invite(moderator, DEN, nonMember));
    assertDone(chat.setTopic(moderator, DEN, "ours"));
    assertDone(chat.kick(moderator, DEN, member));
  }

  @Test
  void missingRoomsAndAccountsAreReportedBeforeMissingRights() {
    makeDen();
    assertEquals(RejectionCode.NO_SUCH_USER, ChatBench.rejection(chat.invite(member, DEN, 99)));
    assertEquals(RejectionCode.NO_SUCH_USER, ChatBench.rejection(chat.kick(member, 99, 99)));
    assertEquals(
        RejectionCode.NO_SUCH_ROOM,
        ChatBench.rejection(chat.setRole(member, 99, owner, RoomRole.OWNER)));
    assertEquals(RejectionCode.NO_SUCH_ROOM, ChatBench.rejection(chat.setTopic(member, 99, "x")));
    assertEquals(
        RejectionCode.NOT_A_MEMBER, ChatBench.rejection(chat.kick(member, DEN, nonMember)));
  }

  @Test
  void aKickedMemberNeedsANewInvitation() {
    makeDen();
    ApplyResult kicked = chat.kick(moderator, DEN, member);
    assertEquals(
        List.of(ChatBench.changed(chat.lastId(), 0, DEN, RoomChange.KICKED, member, moderator)),
        kicked.events());
    assertEquals(
        RejectionCode.NOT_A_MEMBER,
        ChatBench.rejection(chat.send(member, ConversationId.room(DEN), "?")));
    assertEquals(
        RejectionCode.NOT_A_MEMBER, ChatBench.rejection(chat.kick(moderator, DEN, member)));
    assertEquals(RejectionCode.FORBIDDEN, ChatBench.rejection(chat.join(member, DEN)));
  }

  @Test
  void onlyMembersOfALowerRoleCanBeKicked() {
    makeDen();
    chat.invite(owner, DEN, nonMember);
    chat.join(nonMember, DEN);
    chat.setRole(owner, DEN, nonMember, RoomRole.MODERATOR);
    assertEquals(RejectionCode.FORBIDDEN, ChatBench.rejection(chat.kick(moderator, DEN, owner)));
    assertEquals(
        RejectionCode.FORBIDDEN, ChatBench.rejection(chat.kick(moderator, DEN, nonMember)));
    assertEquals(RejectionCode.FORBIDDEN, ChatBench.rejection(chat.kick(owner, DEN, owner)));
    chat.setRole(owner, DEN, nonMember, RoomRole.OWNER);
    assertDone(chat.kick(owner, DEN, nonMember));
    assertDone(chat.kick(owner, DEN, moderator));
  }

  @Test
  void kickingAnInvitedAccountCancelsTheInvitation() {
    makeDen();
    chat.invite(moderator, DEN, nonMember);
    assertEquals(RejectionCode.FORBIDDEN, ChatBench.rejection(chat.kick(member, DEN, nonMember)));
    assertQuietlyDone(chat.kick(moderator, DEN, nonMember));
    assertEquals(RejectionCode.FORBIDDEN, ChatBench.rejection(chat.join(nonMember, DEN)));
  }

  @Test
  void onlyOwnersCanSetRoles() {
    makeDen();
    assertEquals(
        RejectionCode.FORBIDDEN,
        ChatBench.rejection(chat.setRole(moderator, DEN, member, RoomRole.MODERATOR)));
    assertEquals(
        RejectionCode.NOT_A_MEMBER,
        ChatBench.rejection(chat.setRole(nonMember, DEN, member, RoomRole.MODERATOR)));
    assertEquals(
        RejectionCode.NOT_A_MEMBER,
        ChatBench.rejection(chat.setRole(owner, DEN, nonMember, RoomRole.MODERATOR)));
    ApplyResult applied = chat.setRole(owner, DEN, member, RoomRole.OWNER);
    assertEquals(
        List.of(
            ChatBench.changed(
                chat.lastId(),
                0,
                DEN,
                RoomChange.ROLE,
                member,
                owner,
                new RoomChangeDetail.NewRole(RoomRole.OWNER))),
        applied.events());
    assertQuietlyDone(chat.setRole(owner, DEN, member, RoomRole.OWNER));
    assertDone(chat.setRole(member, DEN, owner, RoomRole.MEMBER));
    assertEquals(Optional.of(RoomRole.MEMBER), role(owner));
  }

  @Test
  void whenTheLastOwnerStepsDownAModeratorBecomesOwner() {
    makeDen();
    ApplyResult applied = chat.setRole(owner, DEN, owner, RoomRole.MEMBER);
    long id = chat.lastId();
    assertEquals(
        List.of(
            ChatBench.changed(
                id,
                0,
                DEN,
                RoomChange.ROLE,
                owner,
                owner,
                new RoomChangeDetail.NewRole(RoomRole.MEMBER)),
            ChatBench.changed(
                id,
                1,
                DEN,
                RoomChange.ROLE,
                moderator,
                owner,
                new RoomChangeDetail.NewRole(RoomRole.OWNER))),
        applied.events());
    assertEquals(Optional.of(RoomRole.MEMBER), role(owner));
    assertEquals(Optional.of(RoomRole.OWNER), role(moderator));
  }

  @Test
  void theOnlyMemberOfARoomStaysItsOwner() {
    chat.create(owner, "#den");
    assertEquals(
        RejectionCode.FORBIDDEN,
        ChatBench.rejection(chat.setRole(owner, DEN, owner, RoomRole.MEMBER)));
    assertEquals(Optional.of(RoomRole.OWNER), role(owner));
  }

  @Test
  void aModeratorIsPromotedBeforeLongerStandingMembers() {
    chat.create(owner, "#den");
    chat.join(member, DEN);
    chat.join(moderator, DEN);
    chat.setRole(owner, DEN, moderator, RoomRole.MODERATOR);
    chat.leave(owner, DEN);
    assertEquals(Optional.of(RoomRole.OWNER), role(moderator));
    assertEquals(Optional.of(RoomRole.MEMBER), role(member));
  }

  @Test
  void moderatorsPinMessagesUntilTheyAreDeleted() {
    makeDen();
    ConversationId den = ConversationId.room(DEN);
    chat.send(member, den, "one");
    long first = chat.lastId();
    chat.send(member, den, "two");
    long second = chat.lastId();
    assertEquals(RejectionCode.FORBIDDEN, ChatBench.rejection(chat.pin(member, DEN, first, false)));
    assertEquals(
        RejectionCode.NOT_A_MEMBER, ChatBench.rejection(chat.pin(nonMember, DEN, first, false)));
    assertEquals(
        RejectionCode.NO_SUCH_MESSAGE, ChatBench.rejection(chat.pin(owner, DEN, 99, false)));
    chat.pin(moderator, DEN, second, false);
    ApplyResult applied = chat.pin(moderator, DEN, first, false);
    assertEquals(
        List.of(
            ChatBench.changed(
                chat.lastId(),
                0,
                DEN,
                RoomChange.PINNED,
                moderator,
                moderator,
                new RoomChangeDetail.PinnedMessage(1))),
        applied.events());
    assertEquals(List.of(2L, 1L), chat.state.room(DEN).orElseThrow().pins());
    assertQuietlyDone(chat.pin(moderator, DEN, first, false));
    assertDone(chat.pin(moderator, DEN, second, true));
    chat.apply(TestCommands.delete(9, chat.own(member), den, List.of(first), false));
    assertEquals(List.of(), chat.state.room(DEN).orElseThrow().pins());
  }

  @Test
  void aRoomHasAtMostTwentyPinnedMessages() {
    makeDen();
    for (int i = 0; i < 20; i++) {
      chat.send(member, ConversationId.room(DEN), "one of many");
      assertDone(chat.pin(owner, DEN, chat.lastId(), false));
    }
    chat.send(member, ConversationId.room(DEN), "one too many");
    assertEquals(
        RejectionCode.LIMIT, ChatBench.rejection(chat.pin(owner, DEN, chat.lastId(), false)));
  }

  @Test
  void onlyAnOwnerMakesARoomPublicOrPrivate() {
    makeDen();
    assertEquals(RejectionCode.FORBIDDEN, ChatBench.rejection(setPrivate(moderator, false)));
    assertEquals(
        List.of(ChatBench.changed(chat.lastId() + 1, 0, DEN, RoomChange.PUBLIC, owner, owner)),
        setPrivate(owner, false).events());
    assertQuietlyDone(setPrivate(owner, false));
    assertDone(chat.join(nonMember, DEN));
    assertDone(setPrivate(owner, true));
    assertTrue(chat.state.member(DEN, nonMember).isPresent(), "existing members stay");
    assertDone(chat.leave(nonMember, DEN));
    assertEquals(RejectionCode.FORBIDDEN, ChatBench.rejection(chat.join(nonMember, DEN)));
  }

  private ApplyResult setPrivate(long actor, boolean isPrivate) {
    return chat.apply(new Command.SetPrivate(chat.now(), chat.own(actor), DEN, isPrivate));
  }

  @Test
  void theEventCarriesTheReasonForLeavingOrForAKick() {
    makeDen();
    Optional<String> why = Optional.of("BANNED");
    ApplyResult left = chat.apply(new Command.LeaveRoom(chat.now(), chat.own(member), DEN, why));
    ApplyResult kicked =
        chat.apply(new Command.Kick(chat.now(), chat.own(owner), DEN, moderator, why));
    for (ApplyResult applied : List.of(left, kicked)) {
      assertEquals(
          new RoomChangeDetail.Reason("BANNED"),
          ((ChatEvent.RoomChanged) applied.events().getFirst()).detail());
    }
  }

  @Test
  void theTopicEventCarriesTheNewTopic() {
    makeDen();
    ApplyResult applied = chat.setTopic(moderator, DEN, "news");
    assertEquals(
        List.of(
            ChatBench.changed(
                chat.lastId(),
                0,
                DEN,
                RoomChange.TOPIC,
                moderator,
                moderator,
                new RoomChangeDetail.NewTopic("news"))),
        applied.events());
    assertEquals("news", chat.state.room(DEN).orElseThrow().topic());
    assertQuietlyDone(chat.setTopic(owner, DEN, "news"));
    assertDone(chat.setTopic(owner, DEN, ""));
    assertEquals("", chat.state.room(DEN).orElseThrow().topic());
  }

  @Test
  void pendingInvitationsPerRoomAreLimited() {
    ChatBench small = new ChatBench(new ChatLimits(1_000, 10, 5, 5, 1, 1, 1, 1));
    long one = small.account("one");
    long two = small.account("two");
    long three = small.account("three");
    small.create(one, "#a");
    small.invite(one, 4, two);
    assertEquals(RejectionCode.LIMIT, ChatBench.rejection(small.invite(one, 4, three)));
    small.join(two, 4);
    assertDone(small.invite(one, 4, three));
  }

  @Test
  void groupsCannotUseUpAnAccountsRoomLimit() {
    ChatBench small = new ChatBench(new ChatLimits(1_000, 10, 5, 4));
    small.apply(new Command.Members(small.now(), false, Command.VERSION_1_1));
    long victim = small.account("victim");
    assertDone(groupByOther(small, "one", victim));
    assertDone(groupByOther(small, "two", victim));
    assertEquals(RejectionCode.LIMIT, ChatBench.rejection(groupByOther(small, "three", victim)));
    assertDone(small.create(victim, "#own"));
  }

  @Test
  void groupsAndSettingsKeepTheirOldRulesUntilCommandVersion4() {
    ChatBench bench = new ChatBench(ChatLimits.defaults());
    bench.apply(new Command.Members(bench.now(), false, Command.VERSION_1_2));
    long bob = bench.account("bob");
    assertDone(groupByOther(bench, "old", bob));
    long old = bench.lastId();
    assertDone(groupByOther(bench, "left", bob));
    assertDone(bench.leave(bob, bench.lastId()));
    bench.apply(new Command.Members(bench.now(), false, Command.VERSION_1_3));
    assertDone(groupByOther(bench, "new", bob));

    assertTrue(bench.state.roomOptions(bench.lastId()).isGroup());
    assertFalse(bench.state.roomOptions(old).isGroup());
    assertEquals(Map.of("notify.#old", "all", "notify.#left", "all"), bench.state.preferences(bob));
  }

  private static ApplyResult groupByOther(ChatBench bench, String name, long with) {
    RequestKey request = ChatBench.request(bench.account(name), "group", name);
    return bench.apply(
        new Command.CreateGroup(bench.now(), request, "#" + name, name, List.of(with)));
  }

  @Test
  void aBannedAccountCanNeitherJoinNorBeInvited() {
    makeDen();
    ApplyResult banned = chat.ban(moderator, DEN, member);
    assertEquals(
        List.of(
            ChatBench.changed(
                chat.lastId(),
                0,
                DEN,
                RoomChange.KICKED,
                member,
                moderator,
                new RoomChangeDetail.Banned())),
        banned.events());
    assertFalse(chat.state.member(DEN, member).isPresent());
    assertEquals(RejectionCode.FORBIDDEN, ChatBench.rejection(chat.join(member, DEN)));
    assertEquals(RejectionCode.FORBIDDEN, ChatBench.rejection(chat.invite(owner, DEN, member)));
    assertQuietlyDone(chat.ban(owner, DEN, member));
    assertQuietlyDone(chat.unban(moderator, DEN, member));
    assertQuietlyDone(chat.unban(moderator, DEN, member));
    assertDone(chat.invite(owner, DEN, member));
    assertDone(chat.join(member, DEN));
  }

  @Test
  void aBanCancelsThePendingInvitation() {
    makeDen();
    chat.invite(owner, DEN, nonMember);
    assertQuietlyDone(chat.ban(moderator, DEN, nonMember));
    assertFalse(chat.state.isInvited(DEN, nonMember));
    assertEquals(RejectionCode.FORBIDDEN, ChatBench.rejection(chat.join(nonMember, DEN)));
  }

  @Test
  void onlyModeratorsBanAndOnlyMembersOfALowerRole() {
    makeDen();
    assertEquals(RejectionCode.FORBIDDEN, ChatBench.rejection(chat.ban(member, DEN, nonMember)));
    assertEquals(RejectionCode.FORBIDDEN, ChatBench.rejection(chat.unban(member, DEN, nonMember)));
    assertEquals(RejectionCode.NOT_A_MEMBER, ChatBench.rejection(chat.ban(nonMember, DEN, member)));
    assertEquals(RejectionCode.FORBIDDEN, ChatBench.rejection(chat.ban(moderator, DEN, owner)));
    assertEquals(RejectionCode.FORBIDDEN, ChatBench.rejection(chat.ban(owner, DEN, owner)));
    assertDone(chat.ban(owner, DEN, moderator));
  }

  @Test
  void bansPerRoomAreLimitedAndEndWithTheRoomOrTheAccount() {
    ChatBench small = new ChatBench(new ChatLimits(1_000, 10, 5, 5, 1, 1, 1, 1));
    long one = small.account("one");
    long two = small.account("two");
    long three = small.account("three");
    small.create(one, "#a");
    assertDone(small.ban(one, 4, two));
    assertEquals(RejectionCode.LIMIT, ChatBench.rejection(small.ban(one, 4, three)));
    small.leave(one, 4);
    assertEquals(0, small.state.banCount(4));
  }

  @Test
  void duplicateRoomCommandsAreAppliedOnce() {
    makeDen();
    RequestKey request = ChatBench.request(owner, "k", "kick");
    Command kick = TestCommands.kick(chat.now(), request, DEN, member);
    ApplyResult first = chat.apply(kick);
    chat.invite(owner, DEN, member);
    chat.join(member, DEN);
    ApplyResult again = chat.apply(kick);
    assertEquals(new ApplyResult(first.outcome(), true, List.of()), again);
    assertTrue(chat.state.member(DEN, member).isPresent());
  }
}
