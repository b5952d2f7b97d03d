package holdfast.chat;

import static holdfast.chat.ChatBench.rejection;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.model.AccountKind;
import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.RequestKey;
import holdfast.chat.model.RoomRole;
import holdfast.util.Cases;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

final class RoomOwnershipTest {
  private ChatBench chat = new ChatBench();
  private final long ann = chat.account("ann");
  private final long old = chat.account("old");
  private final long bob = chat.account("bob");

  private void upgrade(int version) {
    chat.apply(new Command.Members(chat.now(), false, version));
  }

  private long bot(String name) {
    return chat.apply(new Command.CreateAccount(chat.now(), chat.own(0), name, "hash", true))
        .outcome()
        .id();
  }

  private long external(String name) {
    long account = chat.account(name);
    chat.state.setKind(account, AccountKind.EXTERNAL);
    return account;
  }

  private void setDisabled(long account, boolean disabled) {
    chat.apply(new Command.DisableAccount(chat.now(), chat.own(0), account, disabled));
  }

  /// Creates a private room of `ann` with a message, which `members` join in this order.
  private long room(long... members) {
    long room = chat.createPrivate(ann, "#r" + chat.lastId()).outcome().id();
    for (long member : members) {
      chat.invite(ann, room, member);
      assertInstanceOf(Outcome.Done.class, chat.join(member, room).outcome());
    }
    chat.send(ann, ConversationId.room(room), "what we decided");
    return room;
  }

  @Test
  void disabledExternalAndBotAccountsDoNotInheritEvenAsModerators() {
    upgrade(Command.VERSION_1_6);
    long bot = bot("robot");
    long room = room(old, bot, external("contractor"), bob);
    chat.setRole(ann, room, bot, RoomRole.MODERATOR);
    setDisabled(old, true);
    chat.leave(ann, room);
    assertEquals(List.of(bob), chat.state.owners(room));
  }

  @Test
  void aDisabledOwnerDoesNotCount() {
    upgrade(Command.VERSION_1_6);
    long room = room(old, bob);
    chat.setRole(ann, room, old, RoomRole.OWNER);
    setDisabled(old, true);
    setDisabled(ann, true);
    assertEquals(List.of(ann, old, bob), chat.state.owners(room));
    assertEquals(RejectionCode.FORBIDDEN, rejection(chat.setRole(bob, room, bob, RoomRole.MEMBER)));
  }

  @Test
  void theLastActiveMemberReturnsWhoeverElseStaysOrGoes() {
    upgrade(Command.VERSION_1_6);
    long bot = bot("robot");
    long room = room(old, bob, bot);
    chat.setRole(ann, room, bob, RoomRole.OWNER);
    setDisabled(old, true);
    setDisabled(bob, true);
    chat.leave(ann, room);
    chat.leave(bot, room);
    chat.apply(new Command.RemoveAccount(chat.now(), chat.own(0), old, List.of(), false));
    chat.join(ann, room);
    assertEquals(List.of(ann, bob), chat.state.owners(room));
  }

  @Test
  void disablingALaterOwnerDoesNotReadmitAnEarlierKeeper() {
    upgrade(Command.VERSION_1_6);
    long room = room();
    chat.leave(ann, room);
    chat.apply(new Command.GiveRoom(chat.now(), chat.own(0), room, bob));
    setDisabled(bob, true);
    assertEquals(RejectionCode.FORBIDDEN, rejection(chat.join(ann, room)));
  }

  @Test
  void aDisabledMemberKeepsARoomFromBeingDeletedWithItsOwner() {
    upgrade(Command.VERSION_1_6);
    long room = room(old);
    setDisabled(old, true);
    chat.apply(new Command.RemoveAccount(chat.now(), chat.own(0), ann, List.of(room), false));
    assertEquals(List.of(old), chat.state.accountsIn(room));
    assertEquals(List.of(), chat.state.owners(room));
  }

  @Test
  void aHandOverThatExceedsALimitChangesNothing() {
    upgrade(Command.VERSION_1_6);
    long room = room(old);
    for (int i = chat.state.roomCount(bob); i < ChatLimits.defaults().roomsPerAccountMax(); i++) {
      chat.create(bob, "#of-bob-" + i);
    }
    assertEquals(
        RejectionCode.LIMIT,
        rejection(chat.apply(new Command.DisableAccount(chat.now(), chat.own(0), ann, true, bob))));
    assertEquals(List.of(ann), chat.state.owners(room));
    assertEquals(0, chat.state.account(ann).orElseThrow().disabled());
  }

  @Test
  void aBannedSuccessorLeavesTheRoomToItsHeir() {
    upgrade(Command.VERSION_1_6);
    long room = room(old);
    chat.ban(ann, room, bob);
    chat.apply(new Command.DisableAccount(chat.now(), chat.own(0), ann, true, bob));
    assertEquals(List.of(ann, old), chat.state.owners(room));
  }

  @Test
  void olderLogsKeepTheirRuleAndTheUpgradePromotesNobody() {
    upgrade(Command.VERSION_1_5);
    long room = room(old, bob);
    setDisabled(old, true);
    chat.leave(ann, room);
    upgrade(Command.VERSION_1_6);
    assertEquals(List.of(old), chat.state.owners(room));
  }

  @Test
  void aRestoreUsesTheCurrentRuleForAnOlderBackup() {
    upgrade(Command.VERSION_1_5);
    long room = room(old, bob);
    setDisabled(old, true);
    ChatMachine.disableOffline(chat.state, chat.lastId() + 1, ann, chat.now());
    assertEquals(List.of(ann, bob), chat.state.owners(room));
  }

  @Test
  void randomCommandsKeepTheInvariantAndMatchTheirPreview() {
    int promotions = 0;
    for (int seed = 0; seed < Cases.of(200); seed++) {
      RandomGenerator random = new SplittableRandom(seed);
      chat = new ChatBench();
      upgrade(Command.VERSION_1_6);
      List<Long> accounts = new ArrayList<>(List.of(bot("robot"), external("contractor")));
      List.of("a", "b", "c", "d").forEach(name -> accounts.add(chat.account(name)));
      List<Long> rooms = new ArrayList<>();
      for (long creator : accounts.subList(2, 5)) {
        long room = chat.createPrivate(creator, "#r" + creator).outcome().id();
        rooms.add(room);
        for (long member : accounts) {
          chat.invite(creator, room, member);
          chat.join(member, room);
        }
      }
      for (int i = 0; i < 80; i++) {
        Command command = randomCommand(random, accounts, rooms);
        Map<Long, Long> previewed = previewedOwners(command);
        var applied =
            OwnershipInvariant.check(chat.state, rooms, command, () -> chat.apply(command));
        if (command instanceof Command.OperatorWrite && applied.outcome() instanceof Outcome.Done) {
          assertEquals(previewed, newOwners(applied.events()), "seed " + seed + ", " + command);
          promotions += previewed.size();
        }
      }
    }
    assertTrue(promotions > 0, "a hand-over has promoted a member");
  }

  /// Maps each room to the account that the preview says will become an owner.
  private Map<Long, Long> previewedOwners(Command command) {
    List<HandOver.RoomTransfer> rooms =
        switch (command) {
          case Command.DisableAccount c when c.disabled() ->
              new HandOver(chat.state, c.account(), c.successor(), 0, false).rooms();
          case Command.RemoveAccount c ->
              new HandOver(chat.state, c.account(), c.successor(), 0, true).rooms();
          default -> List.of();
        };
    return rooms.stream()
        .filter(one -> one.owner() != 0 && !chat.state.owners(one.room()).contains(one.owner()))
        .collect(Collectors.toMap(HandOver.RoomTransfer::room, HandOver.RoomTransfer::owner));
  }

  private static Map<Long, Long> newOwners(List<ChatEvent> events) {
    Map<Long, Long> owners = new HashMap<>();
    for (ChatEvent event : events) {
      if (event instanceof ChatEvent.RoomChanged changed
          && changed.detail().equals(new RoomChangeDetail.NewRole(RoomRole.OWNER))) {
        owners.put(changed.room(), changed.account());
      }
    }
    return owners;
  }

  private Command randomCommand(RandomGenerator random, List<Long> accounts, List<Long> rooms) {
    long time = chat.now();
    RequestKey user = chat.own(accounts.get(random.nextInt(accounts.size())));
    long other = accounts.get(random.nextInt(accounts.size()));
    long room = rooms.get(random.nextInt(rooms.size()));
    return switch (random.nextInt(30) / 4) {
      case 0 -> TestCommands.leaveRoom(time, user, room);
      case 1 -> new Command.JoinRoom(time, user, room);
      case 2 -> new Command.Invite(time, user, room, other);
      case 3, 4 ->
          new Command.SetRole(
              time, user, room, other, List.of(RoomRole.values()).get(random.nextInt(3)));
      case 5 -> new Command.DisableAccount(time, chat.own(0), other, random.nextBoolean());
      case 6 ->
          random.nextBoolean()
              ? new Command.SetBot(time, chat.own(0), other, random.nextBoolean(), 0)
              : new Command.DisableAccount(time, chat.own(0), other, true, user.account());
      default ->
          random.nextBoolean()
              ? TestCommands.kick(time, user, room, other)
              : new Command.RemoveAccount(
                  time, chat.own(0), other, List.of(), false, random.nextInt(2) * user.account());
    };
  }
}
