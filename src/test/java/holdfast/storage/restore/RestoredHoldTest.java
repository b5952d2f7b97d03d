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
      RequestKey signUp = new RequestKey(0, Optional.of("ann"), "r", new Digest(1, 1));
      long ann = source.write(TestCommands.register(1, signUp, "hash")).outcome().id();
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

  private static long create(StoreFixture source, long by, String name) {
    return source
        .write(new Command.CreateRoom(1, ChatBench.request(by, name, ""), name, "", false))
        .outcome()
        .id();
  }
}
