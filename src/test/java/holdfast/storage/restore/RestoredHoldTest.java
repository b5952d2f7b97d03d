package holdfast.storage.restore;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.ChatBench;
import holdfast.chat.Command;
import holdfast.chat.TestCommands;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.RequestKey;
import holdfast.storage.SqliteStore;
import holdfast.storage.StoreFixture;
import holdfast.storage.StoreSettings;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests that a restore keeps the holds that are newer than its backup.
final class RestoredHoldTest {
  private static final Instant NOW = Instant.ofEpochMilli(100);

  @ParameterizedTest
  @ValueSource(ints = {1, Command.VERSION_1_5, Command.VERSION_1_6})
  void aLaterHoldSurvivesWhateverTheBackupsVersion(int version, @TempDir Path temp)
      throws Exception {
    Path old = temp.resolve("old");
    long room;
    try (StoreFixture source = new StoreFixture(old)) {
      source.write(new Command.Found(1, "c0ffee", new byte[32], version));
      long ann = register(source, "ann");
      room = create(source, ann, "#den");
      create(source, ann, "#free");
      source.store.snapshots().copyTo(temp.resolve("backup"));
      source.write(new Command.Members(2, false, Command.VERSION_1_6));
      for (long id : List.of(room, create(source, ann, "#new"))) {
        source.write(new Command.SetHold(3, ChatBench.request(0, "hold" + id, ""), id, false));
      }
    }

    StateFile backup = StateFile.verified(temp.resolve("backup"));
    AccessChanges changes = AccessChanges.since(backup, List.of(old), NOW.toEpochMilli());
    assertEquals(Map.of(room, "#den"), changes.holds());
    assertEquals(List.of("#den", "#new"), changes.regained().get(AccessChanges.Kind.HELD_CONTENT));
    DirectorySeeder.seed(
        backup,
        temp.resolve("new"),
        DirectorySeeder.NewCluster.random(NOW).replacing(ReplacedData.of(List.of(old), changes)));
    try (SqliteStore store = StoreFixture.open(temp.resolve("new"), StoreSettings.defaults())) {
      assertEquals(Command.VERSION_1_6, store.chat().commandVersion());
      assertTrue(store.chat().isOnHold(ConversationId.room(room)));
    }
  }

  @Test
  void anErasureLeavesTheReasonsThatAHoldKeeps(@TempDir Path temp) throws Exception {
    long bob;
    try (StoreFixture source = new StoreFixture(temp.resolve("old"))) {
      source.write(new Command.Found(1, "c0ffee", new byte[32], Command.VERSION_1_6));
      long ann = register(source, "ann");
      bob = register(source, "bob");
      long den = create(source, ann, "#den");
      for (long room : List.of(den, create(source, ann, "#free"))) {
        source.write(new Command.JoinRoom(1, ChatBench.request(bob, "join" + room, ""), room));
        Optional<String> reason = Optional.of(room == den ? "held" : "not held");
        source.write(
            new Command.LeaveRoom(1, ChatBench.request(bob, "leave" + room, ""), room, reason));
      }
      source.store.snapshots().copyTo(temp.resolve("backup"));
      source.write(new Command.SetHold(2, ChatBench.request(0, "hold", ""), den, false));
      source.write(
          new Command.RemoveAccount(3, ChatBench.request(0, "delete", ""), bob, List.of(), true));
      source.write(
          new Command.EraseAccount(3, ChatBench.request(0, "erase", ""), bob, List.of(), true));
    }
    try (SqliteStore store = restore(temp)) {
      assertTrue(store.chat().account(bob).orElseThrow().isErased());
      assertEquals(
          List.of("held"),
          store.main.query("SELECT text FROM event_text").list(row -> row.getString(1)));
    }
  }

  @Test
  void aRestoreDuringTheUpgradeKeepsTheCommandVersion(@TempDir Path temp) throws Exception {
    try (StoreFixture source = new StoreFixture(temp.resolve("old"))) {
      source.write(new Command.Found(1, "c0ffee", new byte[32], Command.VERSION_1_5));
      long ann = register(source, "ann");
      source.store.snapshots().copyTo(temp.resolve("backup"));
      source.write(new Command.CreateRoom(2, ChatBench.request(ann, "c", ""), "#den", "", true));
    }
    try (SqliteStore store = restore(temp)) {
      assertEquals(Command.VERSION_1_5, store.chat().commandVersion());
    }
  }

  private static SqliteStore restore(Path temp) throws Exception {
    List<Path> old = List.of(temp.resolve("old"));
    StateFile backup = StateFile.verified(temp.resolve("backup"));
    AccessChanges changes = AccessChanges.since(backup, old, NOW.toEpochMilli());
    DirectorySeeder.seed(
        backup,
        temp.resolve("new"),
        DirectorySeeder.NewCluster.random(NOW).replacing(ReplacedData.of(old, changes)));
    return StoreFixture.open(temp.resolve("new"), StoreSettings.defaults());
  }

  private static long register(StoreFixture source, String name) {
    RequestKey signUp = new RequestKey(0, Optional.of(name), "r", new Digest(1, 1));
    return source.write(TestCommands.register(1, signUp, "hash")).outcome().id();
  }

  private static long create(StoreFixture source, long by, String name) {
    return source
        .write(new Command.CreateRoom(1, ChatBench.request(by, name, ""), name, "", false))
        .outcome()
        .id();
  }
}
