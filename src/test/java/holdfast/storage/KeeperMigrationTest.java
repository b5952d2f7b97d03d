package holdfast.storage;

import static holdfast.chat.ChatBench.request;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import holdfast.chat.Command;
import holdfast.chat.TestCommands;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.RoomOptions;
import holdfast.replication.log.HardState;
import holdfast.replication.log.ServerId;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class KeeperMigrationTest {
  @Test
  void theUpgradeReadmitsNoKeeperToTheRoomOfALaterOwnerWhoIsDisabled(@TempDir Path directory) {
    try (StoreFixture store = new StoreFixture(directory)) {
      StoreFixture.save(
          store.store, new HardState(StoreFixture.TERM, Optional.of(new ServerId(2))));
      store.write(new Command.Found(1, "c0ffee", new byte[32], Command.VERSION_1_5));
      long ann =
          done(store, new Command.CreateAccount(1, request(0, "a", ""), "ann", "hash", false));
      long bob =
          done(store, new Command.CreateAccount(1, request(0, "b", ""), "bob", "hash", false));
      long room = done(store, new Command.CreateRoom(1, request(ann, "c", ""), "#board", "", true));
      store.write(
          TestCommands.send(
              1, request(ann, "d", ""), ConversationId.room(room), "text", Optional.empty()));
      done(store, TestCommands.leaveRoom(1, request(ann, "e", ""), room));
      done(store, new Command.GiveRoom(1, request(0, "f", ""), room, bob));
      done(store, new Command.DisableAccount(1, request(0, "g", ""), bob, true));
      assertEquals(ann, store.store.chat().keeper(room).orElseThrow().account());

      store.write(new Command.Members(1, false, Command.VERSION_1_6));

      Outcome joined = store.write(new Command.JoinRoom(1, request(ann, "h", ""), room)).outcome();
      assertEquals(
          RejectionCode.FORBIDDEN, assertInstanceOf(Outcome.Rejected.class, joined).code());
    }
  }

  @Test
  void theUpgradeReservesADeletedPrivateRoomsNameForWhoDeletedIt(@TempDir Path directory) {
    try (StoreFixture store = new StoreFixture(directory)) {
      StoreFixture.save(
          store.store, new HardState(StoreFixture.TERM, Optional.of(new ServerId(2))));
      store.write(new Command.Found(1, "c0ffee", new byte[32], Command.VERSION_1_5));
      long ann =
          done(store, new Command.CreateAccount(1, request(0, "a", ""), "ann", "hash", false));
      long eve =
          done(store, new Command.CreateAccount(1, request(0, "b", ""), "eve", "hash", false));
      long room = done(store, new Command.CreateRoom(1, request(ann, "c", ""), "#hr", "", true));
      done(store, new Command.DeleteRoom(1, request(ann, "d", ""), room));
      done(
          store,
          new Command.ImportRoom(
              1, request(0, "i", ""), 1, 2, "#slack", "", true, RoomOptions.DEFAULT));
      done(store, new Command.EndImport(1, request(0, "j", ""), 2, List.of(), true));

      store.write(new Command.Members(1, false, Command.VERSION_1_6));

      assertEquals(Optional.empty(), store.store.chat().lastOwners("#slack"), "never in use");
      Outcome taken =
          store.write(new Command.CreateRoom(1, request(eve, "e", ""), "#hr", "", true)).outcome();
      assertEquals(
          RejectionCode.ROOM_EXISTS, assertInstanceOf(Outcome.Rejected.class, taken).code());
      done(store, new Command.CreateRoom(1, request(ann, "f", ""), "#hr", "", true));
    }
  }

  private static long done(StoreFixture store, Command command) {
    return assertInstanceOf(Outcome.Done.class, store.write(command).outcome()).id();
  }
}
