package holdfast.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.chat.model.RoomRole;
import holdfast.storage.ChatDump.AccountRow;
import holdfast.storage.ChatDump.ConversationSummary;
import holdfast.storage.ChatDump.StoredMember;
import holdfast.storage.ChatDump.StoredMessage;
import holdfast.storage.ChatDump.StoredRoom;
import holdfast.storage.sqlite.Sqlite.CheckpointMode;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// What is in the database of a running server.
final class ChatDumpTest {
  @TempDir private Path temp;

  @Test
  void noReadTransactionIsOpenWhileTheReceiverTakesARow() throws Exception {
    Path directory = temp.resolve("data");
    try (SqliteStore store =
        StoreBench.open(
            directory, StoreSettings.defaults().running(InstantSource.system(), false))) {
      for (String row :
          List.of(
              "account(id, username, password_hash, generation, created, last_seen) VALUES (1, 'bob', '', 1, 10, 20), (2, 'alice', '', 1, 11, 21)",
              "room(id, name, topic, private, closed, members) VALUES (3, '#tea', 'green', 0, 0, 1)",
              "room_member(room, account, role, joined) VALUES (3, 2, 0, 3)",
              "message(id, low, high, seq, sender, time, text, reply_to, reply_to_seq, request_id, payload_high, payload_low) VALUES (4, 1, 2, 1, 1, 30, 'hello', 0, 0, '', 0, 0), (5, 0, 3, 1, 2, 31, 'tea?', 0, 0, '', 0, 0), (6, 1, 2, 2, 2, 32, 'hi', 4, 1, '', 0, 0)")) {
        store.main.run("INSERT INTO " + row);
      }
      try (ChatDump dump = ChatDump.open(directory.resolve("holdfast.db"))) {
        assertEquals(
            List.of(new AccountRow("alice", 11, 21), new AccountRow("bob", 10, 20)),
            taken(store, dump::accounts));
        assertEquals(
            List.of(
                new StoredRoom(
                    "#tea",
                    "green",
                    false,
                    false,
                    List.of(new StoredMember("alice", RoomRole.MEMBER)))),
            taken(store, dump::rooms));
        assertEquals(
            List.of(
                new ConversationSummary("#tea", 1, 1, 31),
                new ConversationSummary("@bob @alice", 2, 2, 32)),
            taken(store, dump::conversations));
        assertEquals(
            List.of(
                new StoredMessage("@bob @alice", 1, "bob", 30, Optional.empty(), "hello"),
                new StoredMessage("@bob @alice", 2, "alice", 32, Optional.of(1L), "hi")),
            ChatDumpTest.<StoredMessage>taken(
                store, taker -> dump.messages(Optional.of("@bob @alice"), taker)));
      }
    }
  }

  /// The rows that `dump` passes on. After each, the write-ahead log can be emptied, which an open
  /// read transaction would prevent.
  private static <T> List<T> taken(SqliteStore store, Consumer<Consumer<T>> dump) {
    List<T> rows = new ArrayList<>();
    dump.accept(row -> {
      rows.add(row);
      store.main.run("UPDATE account SET last_seen = last_seen");
      assertEquals(0, store.main.checkpoint(CheckpointMode.TRUNCATE).pages());
    });
    return rows;
  }
}
