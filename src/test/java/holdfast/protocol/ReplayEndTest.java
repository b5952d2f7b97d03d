package holdfast.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.protocol.TestServers.ServerRole;
import holdfast.protocol.TestServers.TestUser;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/// Tests CAUGHT_UP, which marks the end of the missed events.
final class ReplayEndTest {
  private static String cursorOf(TestServers servers, TestUser user) throws IOException {
    try (RawClient client = servers.client(1)) {
      return client.ok("LOGIN", "{'token':'%s'}".formatted(user.token())).path("cursor").asString();
    }
  }

  private static JsonNode resume(RawClient client, TestUser user, String cursor, boolean markEnd)
      throws IOException {
    return client.ok(
        "LOGIN",
        "{'token':'%s','cursor':'%s','mark_end':%b}".formatted(user.token(), cursor, markEnd));
  }

  private static void sendNotes(RawClient client, TestUser user, int count) throws IOException {
    List<String> ids = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      ids.add(client.send("SEND", "{'to':'@%s','text':'x'}".formatted(user.name())));
    }
    for (String id : ids) {
      RawClient.okPayload(client.reply(id));
    }
  }

  private static void assertEndsAfter(int missed, RawClient client) throws IOException {
    String last = "";
    for (int seq = 1; seq <= missed; seq++) {
      JsonNode message = client.event("MESSAGE");
      assertEquals(seq, message.path("seq").asInt());
      last = message.path("cursor").asString();
    }
    assertEquals(last, client.event("CAUGHT_UP").path("last_message").asString(""));
  }

  /// A few events come from memory, and many from the database.
  @ParameterizedTest
  @ValueSource(ints = {0, 3, 700})
  void theMarkerFollowsTheLastMissedEvent(int missed) throws Exception {
    TestServers servers = TestServers.shared();
    TestUser ann = servers.newUser("ann");
    String cursor = cursorOf(servers, ann);
    try (RawClient writer = servers.as(ann, ServerRole.PRIMARY);
        RawClient reader = servers.client(ServerRole.BACKUP)) {
      sendNotes(writer, ann, missed);
      assertTrue(resume(reader, ann, cursor, true).path("mark_end").asBoolean());
      assertEndsAfter(missed, reader);
    }
  }

  @Test
  void aClientThatDoesNotAskGetsNoMarker() throws Exception {
    TestServers servers = TestServers.shared();
    TestUser ann = servers.newUser("ann");
    try (RawClient client = servers.client(ServerRole.BACKUP)) {
      assertFalse(resume(client, ann, cursorOf(servers, ann), false).has("mark_end"));
      sendNotes(client, ann, 2);
      client.event("MESSAGE");
      client.event("MESSAGE");
    }
  }

  @Tag("slow")
  @Test
  void aServerThatIsCutOffWaitsForTheEventsThatItLacks(@TempDir Path tempDir) throws Exception {
    try (TestServers servers = TestServers.start(tempDir, 3)) {
      TestUser ann = servers.newUser("ann");
      String cursor = cursorOf(servers, ann);
      int primary = servers.primary();
      int cutOff = primary % 3 + 1;
      servers.as(ann, cutOff).close();
      servers.server(cutOff).close();
      try (RawClient writer = servers.as(ann, primary)) {
        sendNotes(writer, ann, 3);
      }
      servers.closeAll();
      servers.restart(cutOff);
      try (RawClient reader = servers.client(cutOff)) {
        resume(reader, ann, cursor, true);
        // This read outlasts the first attempt to get a read index.
        reader.error("NO_PRIMARY", "ROOMS", "{}", "'read':'linearizable'");
        servers.restart(primary);
        assertEndsAfter(3, reader);
      }
    }
  }
}
