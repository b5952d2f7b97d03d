package holdfast.chat;

import static holdfast.chat.ChatBench.rejection;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.ChatMachine.ApplyResult;
import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.Room;
import holdfast.chat.model.RoomOptions;
import holdfast.chat.model.RoomRole;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class NameRulesTest {
  private final ChatBench chat = new ChatBench(ChatLimits.defaults());
  private long ann;
  private long bob;
  private long eve;

  @BeforeEach
  void createTeam() {
    chat.apply(new Command.Members(chat.now(), false, Command.VERSION_1_6));
    ann = chat.account("ann");
    bob = chat.account("bob");
    eve = chat.account("eve");
  }

  private ApplyResult renameRoom(long by, long room, String name) {
    return chat.apply(new Command.RenameRoom(chat.now(), chat.own(by), room, name));
  }

  private ApplyResult renameAccount(long by, long account, String name) {
    return chat.apply(new Command.RenameAccount(chat.now(), chat.own(by), account, name));
  }

  private ApplyResult deleteRoom(long room) {
    return chat.apply(new Command.RemoveRoom(chat.now(), chat.own(0), room));
  }

  private ApplyResult group(long by, String name) {
    return chat.apply(new Command.CreateGroup(chat.now(), chat.own(by), name, "", List.of(bob)));
  }

  private static long done(ApplyResult result) {
    return assertInstanceOf(Outcome.Done.class, result.outcome()).id();
  }

  @Test
  void anAccountKeepsItsFormerNamesUpToTheLimit() {
    for (int i = 1; i <= ChatLimits.ALIASES_MAX; i++) {
      done(renameAccount(0, bob, "bob" + i));
    }

    assertEquals(RejectionCode.LIMIT, rejection(renameAccount(0, bob, "robert")));
    assertEquals(RejectionCode.USERNAME_TAKEN, rejection(chat.register("bob3")));
    assertEquals(RejectionCode.USERNAME_TAKEN, rejection(renameAccount(0, eve, "bob1")));
    done(renameAccount(0, bob, "bob"));
    assertEquals("bob", chat.state.accountNamed("bob7").orElseThrow().username());
    assertEquals(ChatLimits.ALIASES_MAX, chat.state.accountAliases(bob).size());
  }

  @Test
  void anAdministratorRenamesUsersAndThemselvesButNoOtherAdministrator() {
    assertEquals(RejectionCode.FORBIDDEN, rejection(renameAccount(ann, ann, "anna")));
    chat.apply(new Command.SetAdministrator(chat.now(), chat.own(0), ann, false));
    chat.apply(new Command.SetAdministrator(chat.now(), chat.own(0), eve, false));

    done(renameAccount(ann, ann, "anna"));
    done(renameAccount(ann, bob, "robert"));
    assertEquals(RejectionCode.FORBIDDEN, rejection(renameAccount(ann, eve, "eva")));
    long room = done(chat.create(bob, "#mine"));
    assertEquals(RejectionCode.FORBIDDEN, rejection(renameRoom(bob, room, Room.GENERAL)));
    assertEquals(RejectionCode.NOT_A_MEMBER, rejection(renameRoom(ann, room, "#hers")));
  }

  @Test
  void preferencesFollowOnlyForThoseWhoMaySeeTheNewName() {
    long room = done(chat.createPrivate(ann, "#old"));
    chat.apply(new Command.SetExternal(chat.now(), chat.own(0), eve, false));
    for (long account : List.of(ann, eve)) {
      chat.prefer(account, "mute.#old", Optional.of("on"));
      chat.prefer(account, "unread.@bob", Optional.of("3"));
      chat.prefer(account, "ignore", Optional.of("bobby bob"));
    }

    done(renameRoom(ann, room, "#new"));
    done(renameAccount(0, bob, "robert"));
    chat.prefer(ann, "notify.#old", Optional.of("all"));
    chat.prefer(eve, "notify.#old", Optional.of("all"));

    assertEquals(
        List.of("on", "3", "bobby robert", "all"),
        values(ann, "mute.#new", "unread.@robert", "ignore", "notify.#new"));
    assertEquals(4, chat.state.preferenceCount(ann, ""));
    assertEquals(
        List.of("on", "3", "bobby bob", "all"),
        values(eve, "mute.#old", "unread.@bob", "ignore", "notify.#old"));
  }

  private List<String> values(long account, String... names) {
    return List.of(names).stream()
        .map(name -> chat.state.preference(account, name).orElse(""))
        .toList();
  }

  @Test
  void everyLastOwnerMayReuseTheNameOfAPrivateRoomButNoImportMakesItPublic() {
    long room = done(group(ann, "#hr"));
    chat.setRole(ann, room, bob, RoomRole.OWNER);
    chat.apply(new Command.DeleteRoom(chat.now(), chat.own(ann), room));

    assertEquals(
        RejectionCode.ROOM_EXISTS,
        rejection(
            chat.apply(
                new Command.ImportRoom(
                    chat.now(), chat.own(0), 1, 2, "#hr", "", false, RoomOptions.DEFAULT))));
    done(chat.createPrivate(bob, "#hr"));
  }

  @Test
  void aPrivateRoomOfAnAbandonedImportCanBeImportedAsPublic() {
    for (boolean isPrivate : List.of(true, false)) {
      done(
          chat.apply(
              new Command.ImportRoom(
                  chat.now(), chat.own(0), 2, 2, "#hr", "", isPrivate, RoomOptions.DEFAULT)));
      assertEquals(isPrivate, chat.state.roomNamed("#hr").orElseThrow().isPrivate());
      done(chat.apply(new Command.EndImport(chat.now(), chat.own(0), 2, List.of(), true)));
    }
  }

  /// Creates, renames and deletes rooms at random. A name leads to the same room for as long as
  /// that is open. After a private one, it passes only to a private room of the same owner.
  @Test
  void noNamePassesFromAPrivateRoomToAnotherOwnerOrAPublicRoom() {
    record Holder(long room, long owner) {}
    Random random = new Random(1);
    Map<String, Holder> holders = new HashMap<>();
    int reused = 0;
    for (int step = 0; step < 3_000; step++) {
      long actor = random.nextBoolean() ? ann : eve;
      String name = "#r" + (step / 100 * 3 + random.nextInt(6));
      List<Long> own = chat.state.roomsOf(actor);
      long room = own.isEmpty() ? 0 : own.get(random.nextInt(own.size()));
      switch (random.nextInt(7)) {
        case 0 -> chat.create(actor, name);
        case 1 -> chat.createPrivate(actor, name);
        case 2 -> group(actor, name);
        case 3, 4 -> renameRoom(actor, room, name);
        default -> deleteRoom(room);
      }
      Optional<Room> now = chat.state.roomNamed(name);
      Holder before = holders.get(name);
      if (now.isPresent() && (before == null || before.room() != now.get().id())) {
        holders.put(name, new Holder(now.get().id(), actor));
      }
      if (before != null && !now.map(Room::id).equals(Optional.of(before.room()))) {
        Room earlier = chat.state.room(before.room()).orElseThrow();
        assertTrue(earlier.closed(), name);
        if (earlier.isPrivate() && now.isPresent()) {
          assertTrue(now.get().isPrivate() && actor == before.owner(), name);
          reused++;
        }
      }
    }
    assertTrue(reused > 0);
  }
}
