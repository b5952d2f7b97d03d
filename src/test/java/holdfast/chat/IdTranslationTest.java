package holdfast.chat;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.chat.model.Audience;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.Identity;
import holdfast.chat.model.MessageContent;
import holdfast.chat.model.Registration;
import holdfast.chat.model.RequestKey;
import holdfast.chat.model.RoomRole;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Test;

/// Translates every kind of write, once with all ids increased by 100, and once with one id
/// missing.
final class IdTranslationTest {
  private static final RequestKey OPERATOR = ChatBench.request(0, "admin", "x");

  private static final Digest DIGEST = new Digest(1, 2);
  private static final ConversationId TALK = ConversationId.direct(1, 2);
  private static final ConversationId ROOM = ConversationId.room(3);

  private static RequestKey by(long account) {
    return new RequestKey(account, Optional.empty(), "q", DIGEST);
  }

  private static List<Command.Write> writes(int more) {
    RequestKey by = by(1 + more);
    ConversationId talk = ConversationId.direct(1 + more, 2 + more);
    ConversationId room = ConversationId.room(3 + more);
    long message = 4L + more;
    return List.of(
        new Command.SsoRegister(9, by, new Identity("https://a", "7"), "Anna", "anna"),
        new Command.SsoLink(9, by, new Identity("https://a", "7"), by.payload()),
        new Command.LogoutAll(9, by),
        new Command.SetPassword(9, by, "hash", DIGEST),
        new Command.DeleteAccount(9, by, DIGEST, List.of(3L + more)),
        new Command.DeleteRoom(9, by, 3L + more),
        new Command.SetPreference(9, by, "name", Optional.of("value")),
        new Command.Block(9, by, 2L + more),
        new Command.Unblock(9, by, 2L + more),
        TestCommands.send(9, by, talk, "text", Optional.empty()),
        TestCommands.send(9, by, room, "text", Optional.of(message)),
        new Command.Edit(9, by, talk, message, "text"),
        TestCommands.delete(9, by, room, List.of(message, 5L + more), true),
        new Command.React(9, by, room, message, "+1", true),
        new Command.MarkRead(9, by, talk, message),
        new Command.Edit(9, by, talk, message, "new", Optional.of(DIGEST)),
        new Command.SetPreference(9, by, "p", Optional.of("a"), Optional.of("a"), Optional.empty()),
        new Command.MuteThread(9, by, room, message, false),
        new Command.CreateRoom(9, by, "#room", "topic", true),
        new Command.JoinRoom(9, by, 3L + more),
        TestCommands.leaveRoom(9, by, 3L + more),
        new Command.Invite(9, by, 3L + more, 2L + more),
        TestCommands.kick(9, by, 3L + more, 2L + more),
        new Command.Ban(9, by, 3L + more, 2L + more),
        new Command.Unban(9, by, 3L + more, 2L + more),
        new Command.SetRole(9, by, 3L + more, 2L + more, RoomRole.MODERATOR),
        new Command.SetTopic(9, by, 3L + more, "topic"),
        new Command.SetPrivate(9, by, 3L + more, true),
        new Command.SetInviteCode(9, by, DIGEST, 3L + more, 1, 7),
        new Command.UseInviteCode(9, by, DIGEST),
        new Command.SetInviteCode(9, OPERATOR, DIGEST, 3L + more, 1, 7),
        new Command.DisableAccount(9, OPERATOR, 2L + more, true),
        new Command.EndAccountSession(9, OPERATOR, 2L + more, 5),
        new Command.GiveRoom(9, OPERATOR, 3L + more, 2L + more),
        new Command.RemoveRoom(9, OPERATOR, 3L + more),
        new Command.RemoveAccount(9, OPERATOR, 2L + more, List.of(3L + more), true),
        new Command.EraseAccount(9, OPERATOR, 2L + more, List.of(3L + more), true),
        new Command.RemoveMessages(
            9, OPERATOR, 2L + more, ConversationId.room(3L + more), List.of(4L + more)),
        new Command.CreateAccount(9, OPERATOR, "bob", "hash", false));
  }

  /// The client's own `since` refers to the lost timeline, so it must be replaced.
  @Test
  void sinceBecomesTheLastCommandCommonToBothTimelines() {
    for (Optional<String> name : List.of(Optional.<String>empty(), Optional.of("al"))) {
      RequestKey key = new RequestKey(name.isEmpty() ? 1 : 0, name, "r", DIGEST, Optional.of(7L));
      Command.Write write = new Command.LogoutAll(9, key);
      RequestKey again = new RequestKey(key.account(), name, "r", DIGEST, Optional.of(5L));
      assertEquals(
          Optional.of(new Command.LogoutAll(9, again)),
          IdTranslation.of(write, Optional::of, Optional.of(5L)));
    }
  }

  @Test
  void aWithdrawalIsReplayedEvenIfItsMessageHasNoTranslation() {
    Command.Write withdraw = new Command.Withdraw(9, by(1).withdrawal(), Optional.of(7L));
    assertEquals(
        Optional.of(new Command.Withdraw(9, by(101).withdrawal(), Optional.of(107L))),
        translated(withdraw, id -> Optional.of(id + 100)));
    assertEquals(
        Optional.of(new Command.Withdraw(9, by(1).withdrawal(), Optional.empty())),
        translated(withdraw, id -> Optional.of(id).filter(_ -> id != 7)));
  }

  @Test
  void aReplayedMessageMarksNothingOfTheOtherTimelineAsRead() {
    MessageContent text = MessageContent.plain("text");
    Command.Write send =
        new Command.Send(9, by(1), ROOM, text, Optional.empty(), Optional.empty(), Optional.of(8L));
    Command.Send again = (Command.Send) translated(send, Optional::of).orElseThrow();
    assertEquals(Optional.of(0L), again.seen());
  }

  @Test
  void aMessageKeepsThePartOfItsAudienceThatExists() {
    Command.Send send =
        new Command.Send(
            9,
            by(1),
            ROOM,
            MessageContent.plain("text"),
            Optional.empty(),
            Optional.of(new Audience(List.of(2L, 7L), true, 5, List.of(2L, 7L))));
    Command.Send again =
        (Command.Send)
            translated(send, id -> Optional.of(id + 100).filter(_ -> id != 7)).orElseThrow();
    assertEquals(
        Optional.of(new Audience(List.of(102L), true, 105, List.of(102L))), again.audience());
  }

  @Test
  void operatorDecisionsThatMayBeStaleAreNotReplayed() {
    List<Command.Write> writes =
        List.of(
            new Command.ResetPassword(9, OPERATOR, 2, "hash"),
            new Command.DisableAccount(9, OPERATOR, 2, false),
            new Command.SetRegistration(9, OPERATOR, Registration.CLOSED),
            new Command.CreateAdministrator(9, OPERATOR, "anna", "hash"),
            new Command.SetReadOnly(9, OPERATOR, true),
            new Command.SetRetention(9, OPERATOR, 1),
            new Command.SetHold(9, OPERATOR, 3, true),
            new Command.SetSsoRequired(9, OPERATOR, false),
            new Command.SetSsoExempt(9, OPERATOR, 2, false),
            TestCommands.announce(9, OPERATOR, "soon"));
    for (Command.Write write : writes) {
      assertEquals(Optional.empty(), translated(write, Optional::of));
    }
  }

  @Test
  void stricterSingleSignOnIsReplayed() {
    Command.Write keep = new Command.SetRetention(9, OPERATOR, 0);
    assertEquals(Optional.of(keep), translated(keep, Optional::of));
    Command.Write require = new Command.SetSsoRequired(9, OPERATOR, true);
    assertEquals(Optional.of(require), translated(require, Optional::of));
    assertEquals(
        Optional.of(new Command.SetSsoExempt(9, OPERATOR, 102, true)),
        translated(new Command.SetSsoExempt(9, OPERATOR, 2, true), id -> Optional.of(id + 100)));
  }

  @Test
  void aHoldIsReplayedForTheSameRoom() {
    assertEquals(
        Optional.of(new Command.SetHold(9, OPERATOR, 103, false)),
        translated(new Command.SetHold(9, OPERATOR, 3, false), id -> Optional.of(id + 100)));
  }

  @Test
  void everyIdInEveryWriteIsTranslated() {
    List<Command.Write> translated = new ArrayList<>();
    for (Command.Write write : writes(0)) {
      translated.add(translated(write, id -> Optional.of(id + 100)).orElseThrow());
    }
    assertEquals(writes(100), translated);
  }

  @Test
  void aWriteWithAMissingIdHasNoTranslation() {
    List<List<Long>> named = new ArrayList<>();
    for (Command.Write write : writes(0)) {
      List<Long> ids = new ArrayList<>();
      for (long id = 1; id <= 5; id++) {
        long gone = id;
        if (translated(write, asked -> asked == gone ? Optional.empty() : Optional.of(asked))
            .isEmpty()) {
          ids.add(id);
        }
      }
      named.add(ids);
    }
    List<Long> self = List.of(1L);
    List<Long> both = List.of(1L, 2L);
    List<Long> inRoom = List.of(1L, 3L);
    List<Long> memberInRoom = List.of(1L, 2L, 3L);
    assertEquals(
        List.of(
            self,
            self,
            self,
            self,
            self,
            inRoom,
            self,
            both,
            both,
            both,
            List.of(1L, 3L, 4L),
            List.of(1L, 2L, 4L),
            List.of(1L, 3L, 4L, 5L),
            List.of(1L, 3L, 4L),
            List.of(1L, 2L, 4L),
            List.of(1L, 2L, 4L),
            self,
            List.of(1L, 3L, 4L),
            self,
            inRoom,
            inRoom,
            memberInRoom,
            memberInRoom,
            memberInRoom,
            memberInRoom,
            memberInRoom,
            inRoom,
            inRoom,
            inRoom,
            self,
            List.of(3L),
            List.of(2L),
            List.of(2L),
            List.of(2L, 3L),
            List.of(3L),
            List.of(2L),
            List.of(2L),
            List.of(2L, 3L),
            List.of()),
        named);
  }

  @Test
  void aRegistrationHasNoIdsToTranslate() {
    Command.Register register =
        TestCommands.register(9, ChatBench.registration("bob", "r"), "hash");
    assertEquals(Optional.of(register), translated(register, _ -> Optional.empty()));
  }

  @Test
  void markReadWithoutAMessageKeepsZero() {
    Command.MarkRead nothing = new Command.MarkRead(9, by(1), TALK, 0);
    assertEquals(
        Optional.of(nothing),
        translated(nothing, id -> id == 0 ? Optional.empty() : Optional.of(id)));
    Command.MarkRead elsewhere = new Command.MarkRead(9, by(1), ROOM, 0);
    assertEquals(
        Optional.empty(),
        translated(elsewhere, id -> id == 3 ? Optional.empty() : Optional.of(id)));
  }

  @Test
  void theLowerAccountComesFirstAfterTranslation() {
    Command.Send send = TestCommands.send(9, by(1), TALK, "text", Optional.empty());
    Command.Write swapped = translated(send, id -> Optional.of(id == 1 ? 20L : 10L)).orElseThrow();
    assertEquals(
        TestCommands.send(9, by(20), ConversationId.direct(10, 20), "text", Optional.empty()),
        swapped);
  }

  private static Optional<Command.Write> translated(
      Command.Write write, LongFunction<Optional<Long>> ids) {
    return IdTranslation.of(write, ids, Optional.empty());
  }
}
