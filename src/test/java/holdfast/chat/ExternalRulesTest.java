package holdfast.chat;

import static holdfast.chat.ChatBench.rejection;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.ChatMachine.ApplyResult;
import holdfast.chat.model.AdminAction;
import holdfast.chat.model.Audience;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.MessageContent;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.Registration;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.RoomOptions;
import holdfast.chat.model.RoomRole;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class ExternalRulesTest {
  private static final Digest CODE = new Digest(1, 1);

  private final ChatBench chat = new ChatBench();
  private long admin;
  private long ann;
  private long general;
  private long project;

  @BeforeEach
  void createTeam() {
    chat.apply(new Command.Members(chat.now(), false, Command.VERSION_1_6));
    admin = signUp("admin", Optional.empty()).outcome().id();
    chat.apply(new Command.SetAdministrator(chat.now(), chat.own(0), admin, false));
    ann = signUp("ann", Optional.empty()).outcome().id();
    general = chat.state.roomNamed("#general").orElseThrow().id();
    project = chat.create(ann, "#project").outcome().id();
  }

  private ApplyResult signUp(String name, Optional<Digest> code) {
    return chat.apply(
        new Command.Register(
            chat.now(), ChatBench.registration(name, "r"), "hash of " + name, code, 0, true));
  }

  private ApplyResult link(long by, Long... rooms) {
    return chat.apply(
        new Command.SetInviteCode(chat.now(), chat.own(by), CODE, 0, 10, 1, List.of(rooms)));
  }

  private ApplyResult setExternal(long by, long account, boolean isExternal) {
    return chat.apply(new Command.SetExternal(chat.now(), chat.own(by), account, !isExternal));
  }

  private boolean isExternal(long account) {
    return chat.state.account(account).orElseThrow().isExternal();
  }

  private RoomRole role(long room, long account) {
    return chat.state.member(room, account).orElseThrow().role();
  }

  @Test
  void administratorsLinkCreatesExternalAccountInItsRoomsOnlyEvenInTeamMode() {
    chat.apply(new Command.SetRegistration(chat.now(), chat.own(0), Registration.TEAM));
    long own = chat.createPrivate(admin, "#own").outcome().id();
    link(admin, project, own);
    long eve = signUp("eve", Optional.of(CODE)).outcome().id();
    assertTrue(isExternal(eve));
    assertEquals(List.of(project, own), chat.state.roomsOf(eve));
    assertEquals(
        admin, chat.state.lastAdminAction(AdminAction.Kind.ISSUE_EXTERNAL_LINK).orElseThrow().by());
    assertEquals(RejectionCode.FORBIDDEN, rejection(link(ann, project)));
    // An update must not turn the link into one for ordinary accounts.
    assertEquals(RejectionCode.BAD_REQUEST, rejection(link(admin)));
  }

  @Test
  void linkLetsNoAdministratorIntoAPrivateRoom() {
    long secret = chat.createPrivate(ann, "#secret").outcome().id();
    assertEquals(RejectionCode.NO_SUCH_ROOM, rejection(link(admin, project, secret)));
    long lobby = chat.create(ann, "#lobby").outcome().id();
    link(admin, project, lobby);
    chat.apply(new Command.SetPrivate(chat.now(), chat.own(ann), project, true));
    assertEquals(
        List.of(lobby), chat.state.roomsOf(signUp("eve", Optional.of(CODE)).outcome().id()));
    chat.apply(new Command.SetPrivate(chat.now(), chat.own(ann), lobby, true));
    assertEquals(RejectionCode.INVITE_CODE_NEEDED, rejection(signUp("puppet", Optional.of(CODE))));
    assertEquals(
        RejectionCode.INVITE_CODE_NEEDED,
        rejection(chat.apply(new Command.UseInviteCode(chat.now(), chat.own(admin), CODE))));
  }

  @Test
  void existingAccountThatUsesTheLinkKeepsItsKindAndCannotUndoAKick() {
    link(admin, project);
    long bob = chat.account("bob");
    chat.apply(new Command.UseInviteCode(chat.now(), chat.own(bob), CODE));
    assertEquals(List.of(project), chat.state.roomsOf(bob));
    assertFalse(isExternal(bob));
    chat.kick(ann, project, bob);
    assertEquals(
        RejectionCode.FORBIDDEN,
        rejection(chat.apply(new Command.UseInviteCode(chat.now(), chat.own(bob), CODE))));
  }

  @Test
  void changedAccountHandsOverItsRoomsAndLeavesGeneralUntilItIsOrdinaryAgain() {
    long bob = chat.account("bob");
    chat.join(bob, project);
    assertEquals(RejectionCode.FORBIDDEN, rejection(setExternal(bob, ann, true)));
    assertEquals(RejectionCode.FORBIDDEN, rejection(setExternal(0, admin, true)));
    setExternal(admin, ann, true);
    assertEquals(List.of(project), chat.state.roomsOf(ann));
    assertEquals(RoomRole.MEMBER, role(project, ann));
    assertEquals(RoomRole.OWNER, role(project, bob));
    assertEquals(RejectionCode.FORBIDDEN, rejection(chat.join(ann, general)));
    assertEquals(
        ann, chat.state.lastAdminAction(AdminAction.Kind.MAKE_EXTERNAL).orElseThrow().account());

    setExternal(admin, ann, false);
    assertFalse(isExternal(ann));
    assertEquals(List.of(general, project), chat.state.roomsOf(ann));
  }

  @Test
  void changedAccountDoesNotReturnToAPublicRoomThatItWasTheLastToLeave() {
    long notes = chat.createPrivate(ann, "#notes").outcome().id();
    for (long room : List.of(project, notes)) {
      chat.send(ann, ConversationId.room(room), "hello");
      chat.leave(ann, room);
    }
    chat.join(admin, project);
    setExternal(admin, ann, true);
    assertInstanceOf(Outcome.Rejected.class, chat.join(ann, project).outcome());
    assertInstanceOf(Outcome.Done.class, chat.join(ann, notes).outcome());
  }

  @Test
  void linkCannotNameARoomThatIsBeingImported() {
    long imported =
        chat.apply(
                new Command.ImportRoom(
                    chat.now(), chat.own(0), 1, 1, "#old", "", false, RoomOptions.DEFAULT))
            .outcome()
            .id();
    assertInstanceOf(Outcome.Rejected.class, link(admin, project, imported).outcome());
  }

  @Test
  void externalAccountDoesNotNotifyAWholeRoom() {
    setExternal(0, ann, true);
    ApplyResult sent =
        chat.apply(
            new Command.Send(
                chat.now(),
                chat.own(ann),
                ConversationId.room(project),
                MessageContent.plain("@all"),
                Optional.empty(),
                Optional.of(new Audience(List.of(), true))));
    assertFalse(assertInstanceOf(ChatEvent.MessageSent.class, sent.events().getFirst()).toAll());
  }

  @Test
  void externalAccountNeverOwnsAdministersOrReachesWhatItWasNotGiven() {
    Random random = new Random(1);
    List<Long> people = List.of(ann, chat.account("bob"), chat.account("cy"), chat.account("di"));
    List<Long> rooms = new ArrayList<>(List.of(general, project));
    Visibility visibility = new Visibility(chat.state);
    int refused = 0;
    for (int step = 0; step < 5_000; step++) {
      long actor = people.get(random.nextInt(people.size()));
      long other = people.get(random.nextInt(people.size()));
      long room = rooms.get(random.nextInt(rooms.size()));
      switch (random.nextInt(11)) {
        case 0 -> setExternal(0, actor, random.nextBoolean());
        case 1 ->
            chat.apply(
                new Command.SetAdministrator(
                    chat.now(), chat.own(0), actor, random.nextInt(4) > 0));
        case 2 -> chat.apply(new Command.GiveRoom(chat.now(), chat.own(0), room, actor));
        case 3 ->
            chat.setRole(actor, room, other, List.of(RoomRole.values()).get(random.nextInt(3)));
        case 4, 5 -> chat.leave(actor, room);
        case 6 -> chat.invite(actor, room, other);
        case 7 -> chat.send(actor, ConversationId.room(room), "hello");
        case 8 -> {
          if (chat.create(actor, "#r" + random.nextInt(4)).outcome() instanceof Outcome.Done done) {
            assertFalse(isExternal(actor));
            rooms.add(done.id());
          }
        }
        case 9 -> {
          boolean isKnown = visibility.knows(actor, other);
          assertEquals(
              isKnown,
              chat.send(actor, ConversationId.direct(actor, other), "hi").outcome()
                  instanceof Outcome.Sent);
        }
        default -> {
          boolean isAdmitted =
              chat.state.member(room, actor).isPresent()
                  || chat.state.isInvited(room, actor)
                  || chat.state
                      .keeper(room)
                      .filter(keeper -> keeper.account() == actor)
                      .isPresent();
          if (isExternal(actor) && !isAdmitted) {
            assertInstanceOf(Outcome.Rejected.class, chat.join(actor, room).outcome());
            refused++;
          } else {
            chat.join(actor, room);
          }
        }
      }
      for (long account : people.stream().filter(this::isExternal).toList()) {
        assertFalse(chat.state.isAdministrator(account), "step " + step);
        assertTrue(
            chat.state.roomsOf(account).stream()
                .noneMatch(one -> role(one, account) == RoomRole.OWNER),
            "step " + step);
      }
    }
    assertTrue(refused > 0);
  }
}
