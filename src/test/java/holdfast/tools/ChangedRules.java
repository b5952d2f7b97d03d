package holdfast.tools;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.cluster.Commands;
import holdfast.cluster.ServerProcesses;
import holdfast.cluster.Writer;
import holdfast.protocol.RawClient;
import java.io.IOException;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import tools.jackson.databind.JsonNode;

/// Exercises the rules that differ between 1.2 and this version. While any server runs 1.2, all
/// must apply its rules; `check` then compares their databases.
final class ChangedRules {
  private static final String OWNER = "owner";
  private static final String MEMBER = "member";

  /// An account with as many preferences as 1.2 allows.
  private static final String FULL = "full";

  private final ServerProcesses servers;

  /// A group that was created while all servers ran 1.2.
  private final String oldGroup;

  private int groups;

  /// Must be called while all servers run 1.2.
  ChangedRules(ServerProcesses servers) throws IOException, InterruptedException {
    this.servers = servers;
    ok(1, "", "REGISTER", credentials(OWNER));
    ok(1, "", "REGISTER", credentials(MEMBER));
    ok(1, "", "REGISTER", credentials(FULL));
    try (RawClient client = RawClient.connect(servers.clientPort(1))) {
      client.ok("LOGIN", credentials(FULL));
      for (int i = 0; i < 100; i++) {
        client.ok("SET_PREFERENCE", "{'name':'mute.#room%d','value':'on'}".formatted(i));
      }
    }
    Commands.ok(servers, "user", "admin", OWNER);
    oldGroup = createGroup(1);
  }

  /// Checks at server `number` that the cluster still applies the rules of 1.2.
  void checkOldRules(int number) throws InterruptedException {
    String group = createGroup(number);
    assertFalse(isGroup(number, group));
    ok(number, MEMBER, "LEAVE_ROOM", "{'room':'%s'}".formatted(group));
    assertTrue(hasLevel(number, group), "leaving keeps the level");
    assertEquals("LIMIT", muteOneMore(number));
  }

  /// Checks the new rules, and that the upgrade has converted nothing.
  void checkNewRules() throws InterruptedException {
    ServerProcesses.await("the new rules", () -> muteOneMore(1).equals("OK"));
    String group = createGroup(2);
    assertTrue(isGroup(3, group));
    assertFalse(hasLevel(3, group));
    assertFalse(isGroup(3, oldGroup));
    assertTrue(hasLevel(3, oldGroup));
    ok(1, MEMBER, "LEAVE_ROOM", "{'room':'%s'}".formatted(oldGroup));
    assertFalse(hasLevel(3, oldGroup));
  }

  private String createGroup(int number) throws InterruptedException {
    String room = "#group" + ++groups;
    ok(
        number,
        OWNER,
        "CREATE_GROUP",
        "{'room':'%s','title':'Us','usernames':['%s']}".formatted(room, MEMBER));
    return room;
  }

  private boolean isGroup(int number, String room) throws InterruptedException {
    return ok(number, MEMBER, "ROOMS", "{'pattern':'%s'}".formatted(room))
        .requiredAt("/rooms/0")
        .has("group");
  }

  private boolean hasLevel(int number, String room) throws InterruptedException {
    return ok(number, MEMBER, "PREFERENCES", "{}").path("preferences").has("notify." + room);
  }

  private String muteOneMore(int number) throws InterruptedException {
    return result(ask(number, FULL, "SET_PREFERENCE", "{'name':'mute.#more','value':'on'}"));
  }

  private JsonNode ok(int number, String user, String type, String payload)
      throws InterruptedException {
    return RawClient.okPayload(ask(number, user, type, payload));
  }

  /// Retries a request until it has a final outcome.
  ///
  /// @param user the account to sign in as, or empty to send the request unauthenticated
  private JsonNode ask(int number, String user, String type, String payload)
      throws InterruptedException {
    String requestId = "'request_id':'%s'".formatted(secret());
    AtomicReference<JsonNode> response = new AtomicReference<>();
    MixedVersions.retry(
        type + " at server " + number,
        () -> {
          try (RawClient client = RawClient.connect(servers.clientPort(number))) {
            if (!user.isEmpty()) {
              client.ok("LOGIN", credentials(user));
            }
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

  private static String credentials(String name) {
    return "{'username':'%s','password':'%s'}".formatted(name, Writer.PASSWORD);
  }

  private static String secret() {
    return UUID.randomUUID().toString().replace("-", "");
  }
}
