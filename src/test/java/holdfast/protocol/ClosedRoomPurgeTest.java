package holdfast.protocol;

import static holdfast.protocol.TestServers.credentials;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.chat.model.ChatLimits;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that the primary purges the messages of a closed room from all servers.
@Tag("slow")
final class ClosedRoomPurgeTest {
  /// Enough messages for more than ten purge slices.
  private static final int MESSAGES = 250;

  @TempDir Path tempDir;

  private long messages(int server) throws Exception {
    Path file = tempDir.resolve("data/server-%d/holdfast.db".formatted(server));
    try (Connection sqlite = DriverManager.getConnection("jdbc:sqlite:" + file);
        Statement statement = sqlite.createStatement();
        ResultSet row = statement.executeQuery("SELECT count(*) FROM message")) {
      return row.getLong(1);
    }
  }

  @Test
  void messagesOfAClosedRoomArePurgedAndOthersRemain() throws Exception {
    ChatLimits limits = new ChatLimits(2_000, 1_000_000, 100, 100);
    try (TestServers servers = TestServers.startWithLimits(tempDir, 3, limits);
        RawClient alice = servers.client(2)) {
      alice.ok("REGISTER", credentials("alice"));
      alice.ok("LOGIN", credentials("alice"));
      alice.ok("SEND", "{'to':'@alice','text':'a note'}");
      alice.ok("CREATE_ROOM", "{'room':'#hall'}");
      for (int i = 0; i < MESSAGES; i++) {
        alice.ok("SEND", "{'to':'#hall','text':'hello'}");
      }
      alice.ok("DELETE_ROOM", "{'room':'#hall'}");
      for (int server : List.of(1, 2, 3)) {
        await("server " + server)
            .pollInterval(Duration.ofMillis(100))
            .until(() -> messages(server) <= 1);
      }
      assertEquals(
          "a note",
          alice
              .ok("HISTORY", "{'conversation':'@alice'}")
              .path("messages")
              .path(0)
              .path("text")
              .asString(""));
    }
  }
}
