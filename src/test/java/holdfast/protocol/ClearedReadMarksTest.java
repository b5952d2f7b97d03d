package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.chat.model.ChatLimits;
import holdfast.protocol.TestServers.TestUser;
import holdfast.storage.RawSql;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that the primary clears old read marks from all servers, without being asked.
@Tag("slow")
final class ClearedReadMarksTest {
  private static final int MESSAGES = 20;
  private static final String TRACES =
      "SELECT count(*) FROM mark UNION ALL SELECT count(*) FROM last_mark"
          + " UNION ALL SELECT count(*) FROM request WHERE id NOT IN (SELECT id FROM room_event)";

  @Test
  void onlyTheReadPositionRemainsOfReading(@TempDir Path tempDir) throws Exception {
    ChatLimits limits = new ChatLimits(2_000, 1_000_000, 100, 100);
    try (TestServers servers = TestServers.startWithLimits(tempDir, 3, limits)) {
      TestUser alice = servers.newUser("alice");
      TestUser bob = servers.newUser("bob");
      try (RawClient writer = servers.as(alice, 1);
          RawClient reader = servers.as(bob, 1)) {
        for (int seq = 1; seq <= MESSAGES; seq++) {
          writer.ok("SEND", "{'to':'@%s','text':'hello'}".formatted(bob.name()));
          reader.ok("MARK_READ", "{'conversation':'@%s','seq':%d}".formatted(alice.name(), seq));
        }
      }
      for (int server = 1; server <= 3; server++) {
        Path database = tempDir.resolve("data/server-%d/holdfast.db".formatted(server));
        await().until(() -> RawSql.longs(database, TRACES).equals(List.of(0L, 1L, 0L)));
      }
      servers.server(2).close();
      servers.restart(2);
      try (RawClient reader = servers.as(bob, 2)) {
        assertEquals(
            List.of(MESSAGES),
            reader
                .ok("CONVERSATIONS", "{}")
                .path("conversations")
                .valueStream()
                .filter(row -> row.path("conversation").asString().equals("@" + alice.name()))
                .map(row -> row.path("read_seq").asInt())
                .toList());
      }
    }
  }
}
