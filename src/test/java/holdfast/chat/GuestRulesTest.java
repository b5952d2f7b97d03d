package holdfast.chat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.ChatEvent.RoomChange;
import holdfast.chat.ChatMachine.ApplyResult;
import holdfast.chat.model.Account;
import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.LoginId;
import holdfast.chat.model.LoginSession;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.Registration;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.RequestKey;
import holdfast.chat.model.RoomRole;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/// Guests who sign in, choose a password or leave, and the reuse of their names.
final class GuestRulesTest {
  private final ChatBench chat = new ChatBench();
  private final long bob = chat.account("bob");

  private int requests;

  GuestRulesTest() {
    allow(Registration.GUESTS);
  }

  private void allow(Registration registration) {
    requests++;
    chat.apply(
        new Command.SetRegistration(
            chat.now(), ChatBench.request(0, "s" + requests, ""), registration));
  }

  private ApplyResult enter(String name) {
    requests++;
    return chat.apply(
        new Command.EnterAsGuest(chat.now(), ChatBench.registration(name, "g" + requests)));
  }

  private long guest(String name) {
    return ((Outcome.Done) enter(name).outcome()).id();
  }

  @Test
  void aGuestCannotMentionAllMembers() {
    long anna = guest("anna");
    long room = chat.create(anna, "#room").outcome().id();
    long message = chat.send(anna, ConversationId.room(room), "@all").outcome().id();
    assertFalse(chat.state.message(message).orElseThrow().toAll());
  }

  private ApplyResult register(String name, long guest) {
    requests++;
    return chat.apply(
        new Command.Register(
            chat.now(),
            ChatBench.registration(name, "r" + requests),
            "hash",
            Optional.empty(),
            guest,
            false));
  }

  @Test
  void aRevokedLoginCannotSetAGuestsPassword() {
    var _ = chat.apply(new Command.Members(chat.now(), false, Command.VERSION_1_2));
    long anna = guest("anna");
    LoginId revoked = new LoginId(row(anna).generation(), 0);
    var _ =
        chat.apply(
            new Command.DisableAccount(chat.now(), ChatBench.request(0, "off", ""), anna, true));
    assertEquals(RejectionCode.NOT_LOGGED_IN, ChatBench.rejection(registerBy(revoked, anna)));
    var _ =
        chat.apply(
            new Command.DisableAccount(chat.now(), ChatBench.request(0, "on", ""), anna, false));
    assertEquals(RejectionCode.NOT_LOGGED_IN, ChatBench.rejection(registerBy(revoked, anna)));

    var _ = registerBy(new LoginId(row(anna).generation(), 0), anna);
    assertFalse(row(anna).isGuest());
  }

  private ApplyResult registerBy(LoginId login, long guest) {
    RequestKey key = ChatBench.registration(row(guest).username(), "own").sentBy(login);
    return chat.apply(
        new Command.Register(chat.now(), key, "hash", Optional.empty(), guest, false));
  }

  private Account row(long account) {
    return chat.state.account(account).orElseThrow();
  }

  @Test
  void guestsCanSignInOnlyIfTheyAreAllowed() {
    for (Registration other :
        List.of(Registration.OPEN, Registration.INVITE, Registration.CLOSED)) {
      allow(other);
      assertEquals(RejectionCode.FORBIDDEN, ChatBench.rejection(enter("anna")));
    }
    allow(Registration.GUESTS);
    assertTrue(row(guest("anna")).isGuest());
    assertEquals(RejectionCode.USERNAME_TAKEN, ChatBench.rejection(enter("anna")));
    assertEquals(RejectionCode.USERNAME_TAKEN, ChatBench.rejection(enter("bob")));
    assertEquals(RejectionCode.USERNAME_TAKEN, ChatBench.rejection(chat.register("anna")));
  }

  @Test
  void theNumberOfGuestsIsLimited() {
    for (int i = 0; i < ChatLimits.GUESTS_MAX; i++) {
      guest("g" + i);
    }
    assertEquals(RejectionCode.LIMIT, ChatBench.rejection(enter("anna")));
    chat.delete(chat.state.accountNamed("g7").orElseThrow().id());
    guest("anna");
  }

  @Test
  void aGuestWhoLeavesIsRemovedFromRoomsAndTheNameIsReleased() {
    long room = chat.create(bob, "#team").outcome().id();
    long anna = guest("anna");
    chat.join(anna, room);
    ApplyResult left = chat.delete(anna);
    ChatEvent.RoomChanged event = (ChatEvent.RoomChanged) left.events().getFirst();
    assertEquals(RoomChange.LEFT, event.change());
    assertEquals(new RoomChangeDetail.AccountDeleted(), event.detail());
    assertTrue(row(anna).isFormerGuest());
    assertEquals("anna", Account.originalName(row(anna).username()));
    assertEquals(Optional.empty(), chat.state.accountNamed("anna"));
    assertNotEquals(anna, guest("anna"));
  }

  @Test
  void guestsCannotInvite() {
    long anna = guest("anna");
    long room = chat.create(anna, "#read-this").outcome().id();
    assertEquals(RejectionCode.FORBIDDEN, ChatBench.rejection(chat.invite(anna, room, bob)));
  }

  @Test
  void theNextUserOfTheSameNameInheritsNothing() {
    long room = chat.create(bob, "#team").outcome().id();
    long den = chat.createPrivate(bob, "#den").outcome().id();
    long anna = guest("anna");
    ConversationId before = ConversationId.direct(anna, bob);
    chat.join(anna, room);
    chat.setRole(bob, room, anna, RoomRole.MODERATOR);
    chat.send(bob, before, "for the first anna");
    long message = chat.send(anna, ConversationId.room(room), "hello").outcome().id();
    chat.invite(bob, den, anna);
    chat.block(bob, anna);
    chat.prefer(anna, "theme", Optional.of("dark"));
    chat.delete(anna);

    for (long next : List.of(guest("anna"), register("carl", 0).outcome().id())) {
      ConversationId direct = ConversationId.direct(next, bob);
      assertEquals(0, chat.state.lastSeq(direct));
      assertEquals(0, chat.state.readSeq(next, direct));
      assertEquals(List.of(), chat.state.roomsOf(next));
      assertEquals(0, chat.state.preferenceCount(next, ""));
      assertFalse(chat.state.isInvited(den, next));
      assertFalse(chat.send(next, direct, "hi").outcome() instanceof Outcome.Rejected);
      chat.join(next, room);
      assertEquals(RoomRole.MEMBER, chat.state.member(room, next).orElseThrow().role());
      ConversationId team = ConversationId.room(room);
      assertEquals(
          RejectionCode.FORBIDDEN,
          ChatBench.rejection(
              chat.apply(
                  new Command.Edit(
                      chat.now(), ChatBench.request(next, "e", ""), team, message, "no"))));
      assertEquals(
          RejectionCode.FORBIDDEN,
          ChatBench.rejection(
              chat.apply(
                  TestCommands.delete(
                      chat.now(),
                      ChatBench.request(next, "d", ""),
                      team,
                      List.of(message),
                      false))));
    }
    assertEquals(0, chat.state.blockCount(bob));
    assertEquals("hello", chat.state.message(message).orElseThrow().text());
  }

  @Test
  void aGuestWhoChoosesAPasswordKeepsEverything() {
    long room = chat.create(bob, "#team").outcome().id();
    long anna = guest("anna");
    chat.join(anna, room);
    assertEquals(RejectionCode.USERNAME_TAKEN, ChatBench.rejection(register("bob", anna)));
    assertFalse(register("anna", anna).outcome() instanceof Outcome.Rejected);
    assertEquals("hash", row(anna).passwordHash());
    assertFalse(row(anna).isGuest());
    assertEquals(0, row(anna).generation());
    assertTrue(chat.state.member(room, anna).isPresent());
    // The primary may already have proposed the guest's deletion.
    Digest noPassword = ChatBench.payload("");
    ApplyResult late =
        chat.apply(
            new Command.DeleteAccount(
                chat.now(), ChatBench.request(anna, "~left", ""), noPassword));
    assertEquals(RejectionCode.BAD_CREDENTIALS, ChatBench.rejection(late));
    assertEquals(RejectionCode.USERNAME_TAKEN, ChatBench.rejection(register("anna", anna)));
  }

  @Test
  void anotherUserCannotTakeOverAGuestAccount() {
    long anna = guest("anna");
    assertEquals(RejectionCode.USERNAME_TAKEN, ChatBench.rejection(register("anna", bob)));
    assertEquals(RejectionCode.USERNAME_TAKEN, ChatBench.rejection(register("anna", 0)));
    assertTrue(row(anna).isGuest());
    requests++;
    assertEquals(
        RejectionCode.FORBIDDEN,
        ChatBench.rejection(
            chat.apply(
                new Command.ResetPassword(
                    chat.now(), ChatBench.request(0, "p", ""), anna, "one-time"))));
  }

  @Test
  void guestsCannotControlRoomsThatOthersDependOn() {
    long anna = guest("anna");
    assertEquals(RejectionCode.FORBIDDEN, ChatBench.rejection(chat.createPrivate(anna, "#den")));
    long room = chat.create(anna, "#open").outcome().id();
    requests++;
    assertEquals(
        RejectionCode.FORBIDDEN,
        ChatBench.rejection(
            chat.apply(
                new Command.SetInviteCode(
                    chat.now(), ChatBench.request(anna, "c", ""), new Digest(1, 2), room, 1, 1))));
    long carl = guest("carl");
    chat.join(carl, room);
    chat.setRole(anna, room, carl, RoomRole.MODERATOR);
    chat.join(bob, room);
    chat.delete(anna);
    assertEquals(RoomRole.OWNER, chat.state.member(room, bob).orElseThrow().role());
    chat.leave(bob, room);
    assertEquals(RoomRole.OWNER, chat.state.member(room, carl).orElseThrow().role());
    chat.delete(carl);
    assertTrue(chat.state.room(room).orElseThrow().closed());
  }

  @Test
  void aGuestLeavesNoSessions() {
    long anna = guest("anna");
    chat.apply(
        new Command.Sessions(
            chat.now(), List.of(new Command.SeenSession(anna, 0, 123, "page", chat.now()))));
    assertEquals(
        List.of(123L), chat.state.loginSessions(anna).stream().map(LoginSession::id).toList());
    chat.delete(anna);
    assertEquals(List.of(), chat.state.loginSessions(anna));
  }

  @Test
  void guestsHaveALowerRoomLimit() {
    long anna = guest("anna");
    for (int i = 0; i <= RoomMemberRules.GUEST_ROOMS_MAX; i++) {
      Outcome outcome =
          chat.apply(
                  new Command.CreateRoom(
                      chat.now(), ChatBench.request(anna, "c" + i, ""), "#r" + i, "", false))
              .outcome();
      if (i < RoomMemberRules.GUEST_ROOMS_MAX) {
        assertTrue(outcome instanceof Outcome.Done, outcome::toString);
      } else {
        assertEquals(RejectionCode.LIMIT, ((Outcome.Rejected) outcome).code());
      }
    }
  }
}
