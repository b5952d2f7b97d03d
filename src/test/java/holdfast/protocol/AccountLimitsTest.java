package holdfast.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.util.Facts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the limits on what one account creates in all rooms together, at their real sizes.
@Tag("slow")
final class AccountLimitsTest {
  private static final int PIPELINED = 100;

  private static void repeat(RawClient client, int count, String type, IntFunction<String> payload)
      throws IOException {
    for (int first = 0; first < count; first += PIPELINED) {
      List<String> ids = new ArrayList<>();
      for (int n = first; n < Math.min(count, first + PIPELINED); n++) {
        ids.add(client.send(type, payload.apply(n)));
      }
      for (String id : ids) {
        RawClient.okPayload(client.reply(id));
      }
    }
  }

  private static void assertLimit(RawClient client, String type, String payload, String rows)
      throws IOException {
    Facts.assertMentions(client.error("LIMIT", type, payload).path("message").asString(), rows);
  }

  private static String webhook(String room, int number, String name) {
    return "{'room':'%s','secret':'%032d','name':'%s'}".formatted(room, number, name);
  }

  private static String code(int room, int number) {
    return "{'room':'#r%d','invite_code':'code-%016d'}".formatted(room, number);
  }

  @Test
  void roomsThatAnOwnerHasLeftWithMessagesLimitNewOnes(@TempDir Path directory) throws Exception {
    try (TestServers servers = TestServers.start(directory, 1);
        RawClient eve = servers.as(servers.register("eve"), 1)) {
      repeat(eve, 1_000, "CREATE_ROOM", "{'room':'#r%d'}"::formatted);
      repeat(eve, 1_000, "SEND", "{'to':'#r%d','text':'x'}"::formatted);
      repeat(eve, 1_000, "LEAVE_ROOM", "{'room':'#r%d'}"::formatted);

      assertLimit(eve, "CREATE_ROOM", "{'room':'#new'}", "1000 empty rooms");
      eve.ok("JOIN_ROOM", "{'room':'#r0'}");
      eve.ok("DELETE_ROOM", "{'room':'#r0'}");
      eve.ok("CREATE_ROOM", "{'room':'#new'}");
    }
  }

  @Test
  void leavingRoomsFreesNeitherBotAccountsNorArchivedRooms(@TempDir Path directory)
      throws Exception {
    try (TestServers servers = TestServers.start(directory, 1);
        RawClient eve = servers.as(servers.register("eve"), 1)) {
      repeat(eve, 1_000, "CREATE_ROOM", "{'room':'#r%d'}"::formatted);
      repeat(eve, 1_000, "CREATE_WEBHOOK", n -> webhook("#r" + n, n, "bot" + n));
      assertLimit(eve, "CREATE_WEBHOOK", webhook("#r0", 1_000, "bot0"), "1000 webhooks");
      repeat(eve, 2_000, "SET_INVITE_CODE", n -> code(n % 1_000, n));
      assertLimit(eve, "SET_INVITE_CODE", code(0, 2_000), "2000 valid invite codes");
      repeat(eve, 1_000, "SET_ROOM", "{'room':'#r%d','posting':'nobody'}"::formatted);
      repeat(eve, 1_000, "LEAVE_ROOM", "{'room':'#r%d'}"::formatted);

      eve.ok("CREATE_ROOM", "{'room':'#new'}");
      assertLimit(eve, "SET_ROOM", "{'room':'#new','posting':'nobody'}", "1000 archived rooms");
      assertLimit(eve, "CREATE_WEBHOOK", webhook("#new", 1_000, "new"), "1000 webhook names");
      eve.ok("CREATE_WEBHOOK", webhook("#new", 1_000, "bot0"));
      assertEquals(1, eve.ok("WEBHOOKS", "{'room':'#new'}").path("webhooks").size());
    }
  }
}
