package holdfast.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.chat.model.ChatLimits;
import holdfast.protocol.TestServers.TestUser;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/// Tests retries that arrive after many newer requests, including after their deduplication entry
/// was evicted.
final class LateRetryTest {
  private static final int KEPT = 4_096;

  /// The number of requests in flight at once.
  private static final int WINDOW = 1_000;

  private static void flood(RawClient client, String name, int count) throws IOException {
    for (int done = 0; done < count; done += WINDOW) {
      StringBuilder lines = new StringBuilder();
      for (int i = done; i < done + WINDOW; i++) {
        String payload = "{'to':'@" + name + "','text':'x'}";
        lines
            .append(
                RawClient.json(
                    RawClient.request("SEND", "f" + i, payload, "'request_id':'f" + i + "'")))
            .append('\n');
      }
      client.bytes(lines.toString().getBytes(StandardCharsets.UTF_8));
      for (int i = done; i < done + WINDOW; i++) {
        RawClient.okPayload(client.reply("f" + i));
      }
      client.discardEvents();
    }
  }

  private static String since(RawClient client) throws IOException {
    return "'since':'%s'".formatted(client.ok("PING", "{}").path("index").asString());
  }

  @Test
  void lateRetryIsNeverAppliedTwice(@TempDir Path tempDir) throws Exception {
    ChatLimits limits = new ChatLimits(ChatLimits.DAY_MS, KEPT, 100, 100);
    try (TestServers servers = TestServers.startWithLimits(tempDir, 3, limits)) {
      TestUser alice = servers.newUser("alice");
      TestUser bob = servers.newUser("bob");
      String note = "{'to':'@%s','text':'once'}".formatted(bob.name());
      String id = "'request_id':'r'";
      JsonNode first;
      String since;
      try (RawClient client = servers.as(alice, 1)) {
        since = since(client);
        first = client.ok("SEND", note, id, since);
        flood(client, alice.name(), 3 * WINDOW);
      }
      for (int number = 1; number <= 3; number++) {
        try (RawClient client = servers.as(alice, number)) {
          assertEquals(first, client.ok("SEND", note, id));
          assertEquals(first, client.ok("SEND", note, id, since));
          assertEquals(
              first, client.ok("SEND", note, id, "'age_ms':59000"), "as sent by older clients");
        }
      }
      try (RawClient client = servers.as(bob, 2)) {
        flood(client, bob.name(), 2 * WINDOW);
      }
      for (int number = 1; number <= 3; number++) {
        try (RawClient client = servers.as(alice, number)) {
          RawClient.errorPayload("FORGOTTEN", client.ask("SEND", note, id, since));
          String again = "{'username':'%s','password':'whoever it was'}".formatted(bob.name());
          RawClient.errorPayload("FORGOTTEN", client.ask("REGISTER", again, id, since));
          String unknown = "{'to':'@nobody-%s','text':'x'}".formatted(bob.name());
          RawClient.errorPayload(
              "FORGOTTEN", client.ask("SEND", unknown, "'request_id':'u'", since));
          String all = "{'conversation':'@%s'}".formatted(bob.name());
          assertEquals(number, client.ok("HISTORY", all).path("messages").size());
          String fresh = "'request_id':'r%d'".formatted(number);
          client.ok("SEND", note, fresh, since(client));
        }
      }
    }
  }

  @Test
  void lateWriteToAReplacedRoomIsRejectedForGood(@TempDir Path tempDir) throws Exception {
    ChatLimits limits = new ChatLimits(ChatLimits.DAY_MS, KEPT, 100, 100);
    try (TestServers servers = TestServers.startWithLimits(tempDir, 1, limits)) {
      TestUser alice = servers.newUser("alice");
      try (RawClient client = servers.as(alice, 1)) {
        client.ok("CREATE_ROOM", "{'room':'#kept'}");
        client.ok("CREATE_ROOM", "{'room':'#plans'}");
        String since = since(client);
        client.ok("DELETE_ROOM", "{'room':'#plans'}");
        client.ok("CREATE_ROOM", "{'room':'#plans'}");
        flood(client, alice.name(), 5 * WINDOW);
        RawClient.errorPayload(
            "FORGOTTEN",
            client.ask("SEND", "{'to':'#kept','text':'x'}", "'request_id':'a'", since));
        RawClient.errorPayload(
            "NO_SUCH_ROOM",
            client.ask("SEND", "{'to':'#plans','text':'x'}", "'request_id':'b'", since));
      }
    }
  }
}
