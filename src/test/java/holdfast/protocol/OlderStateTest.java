package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.protocol.TestServers.TestUser;
import holdfast.replication.log.ServerId;
import holdfast.util.Facts;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/// Tests servers whose database contains state that only an older release could write.
@Tag("slow")
final class OlderStateTest {
  private static final String THREAD = "{'conversation':'#room','seq':1}";

  @TempDir Path tempDir;

  private static void update(TestServers servers, int number, String sql) throws SQLException {
    Path database = servers.config().directory(new ServerId(number)).resolve("holdfast.db");
    try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + database);
        Statement statement = connection.createStatement()) {
      assertEquals(1, statement.executeUpdate(sql));
    }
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
  void newRequestTypeIsRejectedWithoutBlockingWritesWhileAMemberIsDownInAnUpgrade()
      throws Exception {
    try (TestServers servers = TestServers.start(tempDir, 3)) {
      TestUser anna = servers.newUser("anna");
      try (RawClient client = servers.as(anna, 1)) {
        client.ok("CREATE_ROOM", "{'room':'#room'}");
        client.ok("SEND", "{'to':'#room','text':'hello'}");
      }
      for (int number = 1; number <= 3; number++) {
        servers.as(anna, number).close();
      }
      servers.closeAll();
      for (int number = 1; number <= 3; number++) {
        update(servers, number, "UPDATE state SET command_version = 1");
      }
      servers.restart(1);
      servers.restart(2);
      servers.primary();
      for (int number = 1; number <= 2; number++) {
        try (RawClient client = servers.as(anna, number)) {
          String mute = client.send("MUTE_THREAD", THREAD, "'request_id':'mute'");
          String send =
              client.send("SEND", "{'to':'#room','text':'x'}", "'request_id':'s" + number + "'");
          JsonNode error = RawClient.errorPayload("UNKNOWN_TYPE", client.reply(mute));
          Facts.assertMentions(error.path("message").asString(), "server 3");
          RawClient.okPayload(client.reply(send));
          client.error("UNKNOWN_TYPE", "WITHDRAW", "{}", "'request_id':'s" + number + "'");
          client.ok("SEND", "{'to':'#room','text':'x','seen':0}");
          client.ok("EDIT", "{'conversation':'#room','seq':1,'text':'hi','old_text':'other'}");
          client.ok("SET_PREFERENCE", "{'name':'ignore','value':'bob cat','add':'cat'}");
          assertEquals(
              "bob cat", client.ok("PREFERENCES", "{}").at("/preferences/ignore").asString());
        }
      }
      servers.restart(3);
      try (RawClient client = servers.as(anna, 1)) {
        await().until(() -> RawClient.isOk(client.ask("MUTE_THREAD", THREAD)));
      }
    }
  }
}
