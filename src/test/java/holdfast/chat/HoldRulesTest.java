package holdfast.chat;

import static holdfast.chat.ChatBench.rejection;
import static holdfast.chat.model.ChatLimits.DAY_MS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.model.Attachment;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.MessageContent;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.Registration;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.Room;
import holdfast.chat.model.RoomOptions;
import holdfast.chat.model.StoredFile;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/// Tests rooms on hold, and the audit of rooms that close.
final class HoldRulesTest {
  private static final String FILE = "a".repeat(32);

  private final ChatBench chat = new ChatBench();
  private final long ann;
  private final long bob;
  private final long room;
  private final ConversationId den;
  private final long message;

  HoldRulesTest() {
    chat.apply(new Command.Members(chat.now(), false, Command.VERSION_1_6));
    ann = chat.account("ann");
    bob = chat.account("bob");
    room = chat.create(ann, "#den").outcome().id();
    den = ConversationId.room(room);
    chat.join(bob, room);
    StoredFile file = new StoredFile(FILE, bob, 3, "b".repeat(64));
    Attachment attachment = new Attachment(file, "a.txt", "text/plain", Optional.empty(), 0, 0);
    MessageContent content = new MessageContent("evidence", false, List.of(attachment), false);
    message =
        done(new Command.Send(0, chat.own(bob), den, content, Optional.empty(), Optional.empty()));
    done(new Command.React(0, chat.own(ann), den, message, "x", false));
    hold(room, true);
  }

  private Outcome apply(Command command) {
    return HoldInvariant.check(chat.state, List.of(room), command, () -> chat.apply(command))
        .outcome();
  }

  private long done(Command command) {
    Outcome outcome = apply(command);
    assertFalse(outcome instanceof Outcome.Rejected, outcome::toString);
    return outcome.id();
  }

  private void assertHeld(Command command) {
    assertEquals(
        new Outcome.Rejected(chat.lastId() + 1, RejectionCode.FORBIDDEN, Room.ON_HOLD),
        apply(command),
        command::toString);
  }

  private void hold(long id, boolean isOnHold) {
    done(new Command.SetHold(0, chat.own(0), id, !isOnHold));
  }

  private Command delete(long by, boolean forMe) {
    return new Command.Delete(0, chat.own(by), den, List.of(message), forMe, Optional.empty());
  }

  private List<String> audit() {
    return chat.state.adminActions().stream().map(one -> one.kind() + " " + one.room()).toList();
  }

  @Test
  void deletionsAndEditsAreRejectedUntilTheHoldIsLifted() {
    List<Supplier<Command>> changes =
        List.of(
            () -> new Command.Edit(0, chat.own(bob), den, message, "nothing"),
            () -> new Command.React(0, chat.own(ann), den, message, "x", true),
            () -> new Command.RemoveFiles(0, chat.own(0), List.of(FILE)),
            () -> new Command.SetTopic(0, chat.own(ann), room, "new"),
            () -> new Command.SetRoom(0, chat.own(ann), room, Optional.of("T"), Optional.empty()),
            () -> new Command.Withdraw(0, chat.own(bob).withdrawal(), Optional.of(message)),
            () -> delete(bob, false),
            () -> delete(ann, false),
            () -> new Command.DeleteRoom(0, chat.own(ann), room));
    changes.forEach(change -> assertHeld(change.get()));
    assertHeld(new Command.RemoveRoom(0, chat.own(0), room));
    hold(room, false);
    changes.forEach(change -> done(change.get()));
  }

  @Test
  void membersStillPostReactHideAndArchive() {
    assertInstanceOf(Outcome.Sent.class, chat.send(bob, den, "more").outcome());
    done(new Command.React(0, chat.own(bob), den, message, "y", false));
    done(delete(bob, true));
    done(
        new Command.SetRoom(
            0, chat.own(ann), room, Optional.of(""), Optional.of(RoomOptions.Posting.NOBODY)));
  }

  @Test
  void anAuthorWhoHasLeftCannotDeleteAndOtherNonMembersLearnNothing() {
    chat.leave(bob, room);
    assertHeld(delete(bob, false));
    assertEquals(
        RejectionCode.NOT_A_MEMBER, rejection(chat.apply(delete(chat.account("cat"), false))));
  }

  @Test
  void theRoomAndItsMessagesOutliveTheirAccounts() {
    done(new Command.RemoveAccount(0, chat.own(0), bob, List.of(), true));
    assertFalse(new HandOver(chat.state, ann, 0, 0, true).rooms().getFirst().isSolitary());
    done(new Command.RemoveAccount(0, chat.own(0), ann, List.of(room), true));
    for (long account : List.of(ann, bob)) {
      apply(new Command.RemoveMessages(0, chat.own(0), account, den, List.of(message)));
    }
    assertEquals("evidence", chat.state.message(message).orElseThrow().text());
    assertEquals(1, chat.state.reactions(message).size());
  }

  @Test
  void aRoomWithoutMessagesStaysOpenAfterItsLastMember() {
    long empty = chat.create(ann, "#empty").outcome().id();
    hold(empty, true);
    chat.leave(ann, empty);
    assertFalse(chat.state.room(empty).orElseThrow().closed());
  }

  @Test
  void retentionSkipsTheRoomUntilTheHoldIsLifted() {
    done(new Command.SetRetention(chat.now(), chat.own(0), 1));
    chat.pass(2 * DAY_MS);
    done(new Command.Expire(chat.now(), List.of(message)));
    assertTrue(chat.state.message(message).isPresent());
    hold(room, false);
    done(new Command.Expire(chat.now(), List.of(message)));
    assertTrue(chat.state.message(message).isEmpty());
  }

  @Test
  void anImportCannotBeAbandonedDuringAHold() {
    long old =
        done(new Command.ImportRoom(0, chat.own(0), 1, 1, "#old", "", false, RoomOptions.DEFAULT));
    hold(old, true);
    assertHeld(new Command.EndImport(0, chat.own(0), 1, List.of(), true));
    hold(old, false);
    done(new Command.EndImport(0, chat.own(0), 1, List.of(), true));
    assertEquals(List.of("LIFT_HOLD " + old, "DELETE_ROOM " + old), audit().subList(2, 4));
  }

  @Test
  void onlyAnOperatorChangesAHoldAndEachChangeIsAudited() {
    done(new Command.SetAdministrator(0, chat.own(0), ann, false));
    assertEquals(
        RejectionCode.FORBIDDEN,
        rejection(chat.apply(new Command.SetHold(0, chat.own(ann), room, true))));
    hold(room, true);
    hold(room, false);
    assertEquals(
        List.of("HOLD_ROOM " + room, "APPOINT_ADMINISTRATOR 0", "LIFT_HOLD " + room), audit());
  }

  @Test
  void aRoomThatClosesWithItsLastMemberOrWithAGuestIsAudited() {
    long empty = chat.create(ann, "#empty").outcome().id();
    chat.leave(ann, empty);
    assertEquals("DELETE_ROOM " + empty, audit().getLast());

    done(new Command.SetRegistration(0, chat.own(0), Registration.GUESTS));
    long quiet = done(new Command.EnterAsGuest(0, ChatBench.registration("quiet", "g")));
    done(Command.DeleteAccount.ofGuestWhoLeft(quiet));
    assertEquals("SET_REGISTRATION 0", audit().getLast());
    long host = done(new Command.EnterAsGuest(0, ChatBench.registration("host", "g")));
    chat.create(host, "#party");
    done(Command.DeleteAccount.ofGuestWhoLeft(host));
    assertEquals("DELETE_ACCOUNT 0", audit().getLast());
  }
}
