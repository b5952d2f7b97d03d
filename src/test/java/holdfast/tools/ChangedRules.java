package holdfast.tools;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.cluster.ServerProcesses;
import holdfast.cluster.Writer;
import holdfast.protocol.RawClient;
import java.io.IOException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import tools.jackson.databind.JsonNode;

/// Exercises the rules that differ between the last release and this version. Until every member is
/// upgraded, all servers must apply the old ones, and reject no write for its new fields.
final class ChangedRules {
  private static final String CREDENTIALS =
      "{'username':'leaver','password':'%s'}".formatted(Writer.PASSWORD);

  private final ServerProcesses servers;
  private final String token;
  private int rooms;

  ChangedRules(ServerProcesses servers) throws IOException {
    this.servers = servers;
    try (RawClient client = RawClient.connect(servers.clientPort(1))) {
      client.ok("REGISTER", CREDENTIALS, "'ack':'all'");
      token = client.ok("LOGIN", CREDENTIALS).path("token").asString();
    }
  }

  /// Checks the old rules at each of the `running` servers.
  void checkOld(List<Integer> running) throws InterruptedException {
    for (int number : running) {
      assertFalse(promisesToKeepRooms(number), "clients must warn about leaving");
      String room = createRoom(number);
      assertEquals("OK", editStaleText(number, room));
      assertEquals("carol", addToList(number));
      assertFalse(outlivesItsMember(number, room));
    }
  }

  /// Checks the new rules at each server, from the moment at which it announces them.
  void checkNew() throws InterruptedException {
    for (int number : servers.all()) {
      ServerProcesses.await("the new rules at server " + number, () -> promisesToKeepRooms(number));
      String room = createRoom(number);
      assertEquals("CONFLICT", editStaleText(number, room));
      assertEquals("bob carol", addToList(number));
      assertTrue(outlivesItsMember(number, room));
      assertEquals(
          "first",
          ok(number, "HISTORY", "{'conversation':'%s'}".formatted(room))
              .at("/messages/0/text")
              .asString());
    }
  }

  private boolean promisesToKeepRooms(int number) throws InterruptedException {
    return ok(number, "HELLO", "{}").path("keeps_rooms").asBoolean(false);
  }

  private String createRoom(int number) throws InterruptedException {
    String room = "#alone" + ++rooms;
    ok(number, "CREATE_ROOM", "{'room':'%s','private':true}".formatted(room));
    ok(number, "SEND", "{'to':'%s','text':'first','seen':0}".formatted(room));
    return room;
  }

  private String editStaleText(int number, String room) throws InterruptedException {
    return result(
        ask(
            number,
            "EDIT",
            "{'conversation':'%s','seq':1,'text':'second','old_text':'stale'}".formatted(room)));
  }

  /// Adds a word to a list of which the client has missed a change, and returns the list.
  private String addToList(int number) throws InterruptedException {
    ok(number, "SET_PREFERENCE", "{'name':'ignore','value':'bob'}");
    ok(number, "SET_PREFERENCE", "{'name':'ignore','value':'carol','add':'carol'}");
    return ok(number, "PREFERENCES", "{}").at("/preferences/ignore").asString();
  }

  private boolean outlivesItsMember(int number, String room) throws InterruptedException {
    String payload = "{'room':'%s'}".formatted(room);
    ok(number, "LEAVE_ROOM", payload);
    return result(ask(number, "JOIN_ROOM", payload)).equals("OK");
  }

  private JsonNode ok(int number, String type, String payload) throws InterruptedException {
    return RawClient.okPayload(ask(number, type, payload));
  }

  /// Retries a request while the cluster elects a primary, and returns its final response.
  private JsonNode ask(int number, String type, String payload) throws InterruptedException {
    String requestId = "'request_id':'%s'".formatted(UUID.randomUUID());
    AtomicReference<JsonNode> response = new AtomicReference<>();
    MixedVersions.retry(
        type + " at server " + number,
        () -> {
          try (RawClient client = RawClient.connect(servers.clientPort(number))) {
            client.ok("LOGIN", "{'token':'%s'}".formatted(token));
            response.set(client.ask(type, payload, requestId, "'read':'linearizable'"));
            return !response.get().at("/payload/retry").asBoolean(false);
          }
        });
    return response.get();
  }

  /// Returns OK, or the error code.
  private static String result(JsonNode response) {
    return response.at("/payload/code").asString("OK");
  }
}
