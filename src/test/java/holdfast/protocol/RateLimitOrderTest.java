package holdfast.protocol;

import static org.awaitility.Awaitility.await;

import holdfast.protocol.TestServers.ServerRole;
import holdfast.protocol.TestServers.TestUser;
import java.util.concurrent.Callable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import tools.jackson.databind.JsonNode;

/// Tests that a rate limit preserves the order of a connection's writes, on the primary and on a
/// backup.
final class RateLimitOrderTest {
  @ParameterizedTest
  @EnumSource(ServerRole.class)
  void noWriteOvertakesARateLimitedWrite(ServerRole role) throws Exception {
    TestServers servers = TestServers.shared();
    TestUser alice = servers.newUser("order");
    try (RawClient client = servers.as(alice, role)) {
      Callable<JsonNode> createRoom =
          () -> {
            // Exhaust the rate limit on name lookups, which also applies to CREATE_ROOM.
            for (int i = 0; i < 20; i++) {
              client.ask("EXISTS", "{'username':'nobody'}");
            }
            String room = TestServers.freshName("order");
            return client.ask(
                "CREATE_ROOM",
                "{'room':'#%s'}".formatted(room),
                "'request_id':'%s'".formatted(room));
          };
      JsonNode reply = await().until(createRoom, RawClient::isError);
      RawClient.errorPayload("RATE_LIMITED", reply);
      client.error(
          "BUSY",
          "SEND",
          "{'to':'@%s','text':'late'}".formatted(alice.name()),
          "'request_id':'late'");
    }
  }
}
