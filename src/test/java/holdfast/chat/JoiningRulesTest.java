package holdfast.chat;

import static holdfast.chat.ChatBench.changes;
import static holdfast.chat.ChatBench.rejection;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.ChatEvent.RoomChange;
import holdfast.chat.ChatMachine.ApplyResult;
import holdfast.chat.model.Audience;
import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.MessageContent;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.RoomOptions;
import holdfast.chat.model.RoomRole;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// Tests adding accounts to rooms, the default rooms, new members' read positions, and `@all`.
final class JoiningRulesTest {
  private static final Digest CODE = new Digest(1, 1);

  private ChatBench chat;
  private long admin;
  private long ann;
  private long general;
  private long project;

  private void createTeam() {
    createTeam(ChatLimits.defaults(), Command.VERSION_1_6);
  }

  private void createTeam(ChatLimits limits, int version) {
    chat = new ChatBench(limits);
    chat.apply(new Command.Members(chat.now(), false, version));
    admin = signUp("admin", Optional.empty());
    chat.apply(new Command.SetAdministrator(chat.now(), chat.own(0), admin, false));
    ann = signUp("ann", Optional.empty());
    general = chat.state.roomNamed("#general").orElseThrow().id();
    project = chat.create(ann, "#project").outcome().id();
  }

  private long signUp(String name, Optional<Digest> code) {
    return chat.apply(
            new Command.Register(
                chat.now(), ChatBench.registration(name, "r"), "hash", code, 0, true))
        .outcome()
        .id();
  }

  private List<Long> roomsOfNewAccount() {
    return chat.state.roomsOf(signUp("new" + chat.lastId(), Optional.empty()));
  }

  private List<Long> accounts(int count) {
    return IntStream.range(0, count).mapToObj(_ -> chat.account("user" + chat.lastId())).toList();
  }

  private ApplyResult addAccounts(long by, long room, List<Long> accounts) {
    return chat.apply(new Command.AddAccounts(chat.now(), chat.own(by), room, accounts));
  }

  private ApplyResult addMembers(long by, long room, Long... accounts) {
    return chat.apply(new Command.AddMembers(chat.now(), chat.own(by), room, List.of(accounts)));
  }

  private ApplyResult setDefault(long room, boolean isDefault) {
    return chat.apply(new Command.SetDefaultRoom(chat.now(), chat.own(admin), room, !isDefault));
  }

  private void setPrivate(long by, long room, boolean isPrivate) {
    chat.apply(new Command.SetPrivate(chat.now(), chat.own(by), room, isPrivate));
  }

  private void setExternal(long account, boolean isExternal) {
    chat.apply(new Command.SetExternal(chat.now(), chat.own(0), account, !isExternal));
  }

  private long unread(long account, long room) {
    ConversationId conversation = ConversationId.room(room);
    return chat.state.lastSeq(conversation) - chat.state.readSeq(account, conversation);
  }

  @Test
  void administratorAddsAllButTheBannedTheBlockingAndTheDisabled() {
    createTeam();
    List<Long> users = accounts(4);
    chat.ban(ann, project, users.get(0));
    chat.block(users.get(1), admin);
    chat.apply(new Command.DisableAccount(chat.now(), chat.own(0), users.get(2), true));
    addAccounts(admin, project, users);
    assertEquals(List.of(ann, users.get(3)), chat.state.accountsIn(project));
    assertEquals(RejectionCode.FORBIDDEN, rejection(addAccounts(ann, project, users)));
  }

  @Test
  void administratorAddsNobodyToAPrivateRoomOfOthers() {
    createTeam();
    setPrivate(ann, project, true);
    assertEquals(
        RejectionCode.NO_SUCH_ROOM, rejection(addAccounts(admin, project, List.of(admin))));
    assertEquals(RejectionCode.NO_SUCH_ROOM, rejection(setDefault(project, true)));
    long own = chat.createPrivate(admin, "#own").outcome().id();
    addAccounts(admin, own, List.of(ann));
    assertEquals(List.of(admin, ann), chat.state.accountsIn(own));
    assertEquals(RejectionCode.BAD_REQUEST, rejection(setDefault(own, true)));
  }

  @Test
  void ownerAddsAllOrNoneWithinHalfOfTheirRoomLimit() {
    createTeam(new ChatLimits(ChatLimits.DAY_MS, 1_000, 3, 4), Command.VERSION_1_6);
    List<Long> users = accounts(5);
    chat.ban(ann, project, users.get(0));
    assertEquals(
        RejectionCode.FORBIDDEN, rejection(addMembers(ann, project, users.get(1), users.get(0))));
    chat.create(users.get(1), "#one");
    chat.create(users.get(1), "#two");
    assertEquals(RejectionCode.LIMIT, rejection(addMembers(ann, project, users.get(1))));
    assertEquals(
        RejectionCode.LIMIT,
        rejection(addMembers(ann, project, users.get(2), users.get(3), users.get(4))));
    assertEquals(List.of(ann), chat.state.accountsIn(project));

    addMembers(ann, project, ann, users.get(2), users.get(2));
    addAccounts(admin, project, users);
    assertEquals(List.of(ann, users.get(1), users.get(2)), chat.state.accountsIn(project));
  }

  @Test
  void roomGetsOneEventForManyNewMembersAndOneEachForAFew() {
    createTeam();
    Party room = Party.room(project);
    assertEquals(
        List.of(RoomChange.JOINED, RoomChange.JOINED),
        changes(addAccounts(admin, project, accounts(2))));

    List<Long> many = accounts(AdditionRules.ANNOUNCED_MAX + 1);
    List<ChatEvent> events = addAccounts(admin, project, many).events();
    assertEquals(
        many.stream().map(one -> List.of(Party.account(one))).toList(),
        events.subList(0, many.size()).stream().map(ChatEvent::audience).toList());
    assertEquals(room, events.getLast().audience().getFirst());
    assertEquals(
        new RoomChangeDetail.NewMembers(many.size(), false),
        ((ChatEvent.RoomChanged) events.getLast()).detail());

    addAccounts(
        admin, project, accounts(AdditionRules.DELIVERIES_MAX / AdditionRules.ANNOUNCED_MAX));
    assertEquals(
        RoomChange.ADDED,
        changes(addAccounts(admin, project, accounts(AdditionRules.ANNOUNCED_MAX))).getLast());
  }

  @Test
  void firstChoiceOfADefaultRoomKeepsGeneralUntilThatIsRemoved() {
    createTeam();
    assertEquals(List.of(general), roomsOfNewAccount());
    setDefault(project, true);
    assertEquals(List.of(general, project), roomsOfNewAccount());
    setDefault(general, false);
    assertEquals(List.of(project), roomsOfNewAccount());
    setDefault(project, false);
    assertEquals(List.of(), roomsOfNewAccount());
  }

  @Test
  void roomThatWasPrivateOrDeletedIsNoLongerADefaultRoom() {
    createTeam();
    setDefault(project, true);
    setPrivate(ann, project, true);
    setPrivate(ann, project, false);
    chat.apply(new Command.DeleteRoom(chat.now(), chat.own(admin), general));
    chat.create(admin, "#general");
    assertEquals(List.of(), roomsOfNewAccount());
  }

  @Test
  void defaultRoomsAreBounded() {
    createTeam();
    for (int n = 1; n < DefaultRooms.ROOMS_MAX; n++) {
      setDefault(chat.create(ann, "#r" + n).outcome().id(), true);
    }
    assertEquals(RejectionCode.LIMIT, rejection(setDefault(project, true)));
    assertEquals(DefaultRooms.ROOMS_MAX, roomsOfNewAccount().size());
  }

  @Test
  void accountIsInTheDefaultRoomsOnlyWhileItIsNotExternal() {
    createTeam();
    setDefault(project, true);
    long bob = signUp("bob", Optional.empty());
    setExternal(bob, true);
    assertEquals(List.of(), chat.state.roomsOf(bob));
    setExternal(bob, false);
    assertEquals(List.of(general, project), chat.state.roomsOf(bob));
  }

  @Test
  void generalStaysADefaultRoomWhenAnAbandonedImportEmptiesIt() {
    createTeam();
    setDefault(project, true);
    chat.apply(
        new Command.ImportRoom(
            chat.now(), chat.own(0), 1, 1, "#general", "", false, RoomOptions.DEFAULT));
    chat.apply(
        new Command.ImportMessage(
            chat.now(),
            chat.own(ann),
            ConversationId.room(general),
            1,
            "old",
            Optional.empty(),
            0,
            false,
            false,
            List.of(),
            List.of(),
            1,
            false));
    long emptied =
        chat.apply(new Command.EndImport(chat.now(), chat.own(0), 1, List.of(), true))
            .outcome()
            .id();
    assertEquals(List.of(project, emptied), roomsOfNewAccount());
  }

  @Test
  void beforeVersion6ASignUpMarksOnlyItsFirstRoomAsRead() {
    createTeam(ChatLimits.defaults(), Command.VERSION_1_5);
    chat.send(ann, ConversationId.room(general), "old");
    chat.send(ann, ConversationId.room(project), "old");
    chat.apply(new Command.SetInviteCode(chat.now(), chat.own(ann), CODE, project, 1, 1));
    long bob = signUp("bob", Optional.of(CODE));
    assertEquals(List.of(0L, 1L), List.of(unread(bob, project), unread(bob, general)));
  }

  @Test
  void aMemberWhoNeitherReadsNorWritesHasExactlyTheMessagesSinceJoiningUnread() {
    Set<Class<?>> ways = new HashSet<>();
    for (int seed = 0; seed < 40; seed++) {
      createTeam();
      Random random = new Random(seed);
      List<Long> rooms = List.of(general, project, chat.create(ann, "#third").outcome().id());
      List<Long> users = new ArrayList<>(accounts(3));
      List<ChatEvent.MessageSent> sent = new ArrayList<>();
      for (int step = 0; step < 150; step++) {
        long written = rooms.get(random.nextInt(rooms.size()));
        sent.add(
            (ChatEvent.MessageSent)
                chat.send(ann, ConversationId.room(written), "news").events().getFirst());
        Command command = randomChange(random, rooms, users);
        ApplyResult result = chat.apply(command);
        if (command instanceof Command.Register && chat.state.account(chat.lastId()).isPresent()) {
          users.add(chat.lastId());
        }
        if (result.events().stream()
            .anyMatch(e -> e instanceof ChatEvent.RoomChanged c && c.change().isArrival())) {
          ways.add(command.getClass());
        }
        for (long user : users) {
          for (long room : chat.state.roomsOf(user)) {
            long joined = chat.state.member(room, user).orElseThrow().joined();
            assertEquals(
                sent.stream()
                    .filter(m -> m.conversation().roomId() == room && m.id() > joined)
                    .count(),
                unread(user, room),
                "seed " + seed + ", " + command);
          }
        }
      }
    }
    assertEquals(
        Set.of(
            Command.Register.class,
            Command.UseInviteCode.class,
            Command.JoinRoom.class,
            Command.AddMembers.class,
            Command.AddAccounts.class,
            Command.GiveRoom.class,
            Command.SetExternal.class,
            Command.DisableAccount.class),
        ways);
  }

  private Command randomChange(Random random, List<Long> rooms, List<Long> users) {
    long room = rooms.get(random.nextInt(rooms.size()));
    long user = users.get(random.nextInt(users.size()));
    long other = users.get(random.nextInt(users.size()));
    Digest code = new Digest(1, 1L + random.nextInt(2));
    long now = chat.now();
    return switch (random.nextInt(16)) {
      case 0 ->
          new Command.Register(
              now,
              ChatBench.registration("n" + chat.lastId(), "r"),
              "hash",
              Optional.of(code),
              0,
              true);
      case 1 -> new Command.SetInviteCode(now, chat.own(0), new Digest(1, 1), project, 9, 1);
      case 2 -> new Command.SetInviteCode(now, chat.own(0), new Digest(1, 2), 0, 9, 1, rooms);
      case 3 -> new Command.UseInviteCode(now, chat.own(user), code);
      case 4 -> new Command.JoinRoom(now, chat.own(user), room);
      case 5 -> new Command.AddMembers(now, chat.own(ann), room, List.of(user, other));
      case 6 -> new Command.AddAccounts(now, chat.own(admin), room, List.of(user, other));
      case 7, 14 -> new Command.GiveRoom(now, chat.own(0), room, user);
      case 8 -> new Command.SetExternal(now, chat.own(0), user, random.nextInt(3) > 0);
      case 9 -> new Command.SetDefaultRoom(now, chat.own(admin), room, random.nextInt(3) == 0);
      // A webhook takes the successor into its room.
      case 10 ->
          new Command.CreateWebhook(
              now, chat.own(user), room, new Digest(2, chat.lastId()), "hook");
      case 11 -> new Command.DisableAccount(now, chat.own(0), user, true, other);
      case 12, 13 -> new Command.DisableAccount(now, chat.own(0), user, false);
      default -> new Command.LeaveRoom(now, chat.own(user), room, Optional.empty());
    };
  }

  @Test
  void reservedAllNotifiesOnlyIfAModeratorWritesIt() {
    createTeam();
    chat.join(admin, project);
    assertEquals(RejectionCode.FORBIDDEN, rejection(reserveAll(admin, true)));
    assertEquals(List.of(RoomChange.ALL_RESERVED), changes(reserveAll(ann, true)));
    chat.apply(
        new Command.SetRoom(
            chat.now(), chat.own(ann), project, Optional.of("Title"), Optional.empty()));
    assertFalse(notifiesAll(admin));
    assertTrue(notifiesAll(ann));
    chat.setRole(ann, project, admin, RoomRole.MODERATOR);
    assertTrue(notifiesAll(admin));
    chat.setRole(ann, project, admin, RoomRole.MEMBER);
    assertEquals(List.of(RoomChange.ALL_ALLOWED), changes(reserveAll(ann, false)));
    assertTrue(notifiesAll(admin));
  }

  private ApplyResult reserveAll(long by, boolean isReserved) {
    return chat.apply(
        new Command.SetRoom(
            chat.now(),
            chat.own(by),
            project,
            Optional.empty(),
            Optional.empty(),
            Optional.of(isReserved)));
  }

  private boolean notifiesAll(long sender) {
    chat.pass(60_000);
    Command send =
        new Command.Send(
            chat.now(),
            chat.own(sender),
            ConversationId.room(project),
            MessageContent.plain("@all"),
            Optional.empty(),
            Optional.of(new Audience(List.of(), true)));
    return ((ChatEvent.MessageSent) chat.apply(send).events().getFirst()).toAll();
  }
}
