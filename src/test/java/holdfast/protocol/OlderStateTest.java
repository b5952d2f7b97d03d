package holdfast.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.protocol.TestServers.TestUser;
import holdfast.replication.log.ServerId;
import holdfast.storage.RawSql;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/// Tests servers whose database contains state that only an older release could write.
@Tag("slow")
final class OlderStateTest {
  @TempDir Path tempDir;

  private static void update(TestServers servers, int number, String sql) {
    Path database = servers.config().directory(new ServerId(number)).resolve("holdfast.db");
    assertEquals(1, RawSql.change(database, sql));
  }

  @Test
  void accountNamedAllCanSignInAndDoesNotShadowTheMention() throws Exception {
    try (TestServers servers = TestServers.start(tempDir, 1)) {
      servers.newUser("anna");
      servers.closeAll();
      update(servers, 1, "UPDATE account SET username = 'all'");
      servers.restart(1);
      servers.primary();
      try (RawClient client = servers.client(1)) {
        client.ok("LOGIN", TestServers.credentials("all"));
        client.ok("CREATE_ROOM", "{'room':'#room'}");
        client.ok("SEND", "{'to':'#room','text':'@all lunch'}");
        JsonNode history = client.ok("HISTORY", "{'conversation':'#room'}");
        assertTrue(history.at("/messages/0/all").asBoolean(false));
      }
    }
  }

  @Test
  void aRoomOutlivesItsLastMemberAfterAnIncompleteUpgradeOfAnOlderRelease() throws Exception {
    try (TestServers servers = TestServers.start(tempDir, 3)) {
      TestUser anna = servers.newUser("anna");
      try (RawClient client = servers.as(anna, 1)) {
        client.ok("CREATE_ROOM", "{'room':'#room'}");
        client.ok("SEND", "{'to':'#room','text':'minutes'}");
      }
      servers.awaitApplied(anna);
      servers.closeAll();
      for (int number = 1; number <= 2; number++) {
        update(servers, number, "UPDATE state SET command_version = 4");
        servers.restart(number);
      }
      try (RawClient client = servers.as(anna, servers.primary())) {
        client.ok("LEAVE_ROOM", "{'room':'#room'}");
        client.ok("JOIN_ROOM", "{'room':'#room'}");
        JsonNode history = client.ok("HISTORY", "{'conversation':'#room'}");
        assertEquals("minutes", history.at("/messages/0/text").asString());
      }
    }
  }
}
