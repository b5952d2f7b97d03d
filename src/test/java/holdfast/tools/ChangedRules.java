package holdfast.tools;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.cluster.Commands;
import holdfast.cluster.ServerProcesses;
import holdfast.cluster.Writer;
import holdfast.protocol.RawClient;
import java.io.IOException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import tools.jackson.databind.JsonNode;

/// Exercises the rules that differ between the last release and this version. While any server runs
/// the last release, all must apply its rules; `check` then compares their databases.
final class ChangedRules {
  private static final String OWNER = "owner";

  private final ServerProcesses servers;

  /// The credentials that a former administrator issued while all servers ran the last release.
  private final Issued beforeUpgrade;

  private int rounds;

  /// The credentials that `issuer` created as an administrator and as the owner of `room`.
  private record Issued(
      String issuer, String room, String signUpCode, String roomCode, String hook) {}

  /// Must be called while all servers run the last release.
  ChangedRules(ServerProcesses servers) throws IOException, InterruptedException {
    this.servers = servers;
    ok(1, "", "REGISTER", credentials(OWNER));
    ok(1, "", "REGISTER", credentials("all"));
    Commands.ok(servers, "user", "admin", OWNER);
    beforeUpgrade = issueAndDemote(1);
  }

  /// Checks at server `number` that the cluster still applies the rules of the last release.
  void checkOldRules(int number) throws IOException, InterruptedException {
    Issued issued = issueAndDemote(number);
    assertEquals("OK", signUp(number, issued.signUpCode()));
    assertEquals("OK", chooseFirstPassword(number, issued));
    assertTrue(recordsRequestWithoutEffect(number));
  }

  /// Checks the new rules, and that the upgrade has revoked the credentials that the old rules left
  /// valid.
  void checkNewRules() throws IOException, InterruptedException {
    ServerProcesses.await("the new rules", () -> !recordsRequestWithoutEffect(1));
    Issued issued = issueAndDemote(2);
    assertEquals("INVITE_CODE_NEEDED", signUp(3, issued.signUpCode()));
    assertEquals("OK", signUp(3, beforeUpgrade.signUpCode()), "its issuer was not recorded");
    for (Issued revoked : List.of(beforeUpgrade, issued)) {
      ok(1, OWNER, "ENABLE_ACCOUNT", "{'username':'%s'}".formatted(revoked.issuer()));
      assertEquals("INVITE_CODE_NEEDED", signUp(3, revoked.roomCode()));
      assertEquals("BAD_CREDENTIALS", chooseFirstPassword(1, revoked));
      String post = "{'secret':'%s','text':'back'}".formatted(revoked.hook());
      assertEquals("BAD_CREDENTIALS", result(ask(3, "", "POST_WEBHOOK", post)));
    }
    ok(2, "all", "CREATE_ROOM", "{'room':'#all'}");
    ok(2, "all", "SEND", "{'to':'#all','text':'@all lunch'}");
    JsonNode history = ok(2, "all", "HISTORY", "{'conversation':'#all'}");
    assertTrue(history.at("/messages/0/all").asBoolean(), history::toString);
  }

  /// Creates an administrator who issues one credential of each kind, and then demotes and disables
  /// that account.
  private Issued issueAndDemote(int number) throws IOException, InterruptedException {
    String name = "issuer" + ++rounds;
    Issued issued = new Issued(name, "#" + name, secret(), secret(), secret());
    String room = "'room':'%s'".formatted(issued.room());
    ok(number, "", "REGISTER", credentials(name));
    Commands.ok(servers, "user", "admin", name);
    ok(number, name, "CREATE_ROOM", "{%s,'private':true}".formatted(room));
    ok(number, name, "INVITE", "{%s,'username':'%s'}".formatted(room, OWNER));
    ok(
        number,
        name,
        "SET_INVITE_CODE",
        "{%s,'invite_code':'%s'}".formatted(room, issued.roomCode()));
    ok(
        number,
        name,
        "CREATE_WEBHOOK",
        "{%s,'secret':'%s','name':'ci'}".formatted(room, issued.hook()));
    ok(number, name, "ISSUE_INVITE_CODE", "{'invite_code':'%s'}".formatted(issued.signUpCode()));
    ok(number, name, "CREATE_ACCOUNT", credentials(name + "-friend"));
    Commands.ok(servers, "user", "admin", name, "--remove");
    ok(number, OWNER, "DISABLE_ACCOUNT", "{'username':'%s'}".formatted(name));
    return issued;
  }

  private boolean recordsRequestWithoutEffect(int number) throws InterruptedException {
    JsonNode before = ok(number, OWNER, "ADMIN_ACTIONS", "{'limit':1}");
    ok(number, OWNER, "REMOVE_FILES", "{'files':['%s']}".formatted(secret()));
    return !before.equals(ok(number, OWNER, "ADMIN_ACTIONS", "{'limit':1}"));
  }

  private String signUp(int number, String code) throws InterruptedException {
    String payload =
        "{'username':'%s','password':'%s','invite_code':'%s'}"
            .formatted(secret(), Writer.PASSWORD, code);
    return result(ask(number, "", "REGISTER", payload));
  }

  private String chooseFirstPassword(int number, Issued issued) throws InterruptedException {
    String payload =
        "{'username':'%s-friend','old':'%s','new':'another password'}"
            .formatted(issued.issuer(), Writer.PASSWORD);
    return result(ask(number, "", "SET_PASSWORD", payload));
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
            response.set(client.ask(type, payload, requestId));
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
