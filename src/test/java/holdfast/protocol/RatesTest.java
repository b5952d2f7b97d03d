package holdfast.protocol;

import holdfast.protocol.TestServers.Door;
import holdfast.protocol.TestServers.Person;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import tools.jackson.databind.JsonNode;

/// A rate limit and the order of a connection's writes, at a primary and at a backup.
final class RatesTest {
  @ParameterizedTest
  @EnumSource(Door.class)
  void noWriteOvertakesARefusedOne(Door door) throws Exception {
    TestServers servers = TestServers.shared();
    Person alice = servers.person("order");
    try (RawClient client = servers.as(alice, door)) {
      JsonNode reply;
      do {
        // Uses up the look-ups of names, which CREATE_ROOM needs, too.
        for (int i = 0; i < 20; i++) {
          client.ask("EXISTS", "{'username':'nobody'}");
        }
        String room = TestServers.freshName("order");
        reply =
            client.ask(
                "CREATE_ROOM",
                "{'room':'#%s'}".formatted(room),
                "'request_id':'%s'".formatted(room));
      } while (reply.path("type").asString().equals("OK"));
      RawClient.errorPayload("RATE_LIMITED", reply);
      client.error(
          "BUSY",
          "SEND",
          "{'to':'@%s','text':'late'}".formatted(alice.name()),
          "'request_id':'late'");
    }
  }
}
