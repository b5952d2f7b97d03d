package holdfast.protocol;

import static holdfast.protocol.TestServers.credentials;
import static java.util.stream.Collectors.groupingBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.chat.model.ChatLimits;
import holdfast.protocol.ErrorTable.Row;
import holdfast.protocol.TestServers.ServerRole;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.JsonNode;

/// Sends every request of `ErrorTable` to the primary and to a backup. Each rejection must have the
/// listed code and leave the server's database unchanged.
@Order(1)
final class EveryErrorTest {
  /// The tables that a rejection may change: they hold the deduplication entries and the applied
  /// index.
  private static final Set<String> MAY_CHANGE = Set.of("request", "state");

  private static final int ROOMS_MAX = 20;
  private static final int PREFERENCES_MAX = 100;
  private static final int EMOJI_MAX = 20;
  private static final int EXISTS_REQUESTS = 40;

  /// The maximum number of attempts to make two concurrent requests overlap.
  private static final int OVERLAP_ATTEMPTS_MAX = 500;

  /// A crashed server is reported as up until the maximum election timeout has passed.
  private static final String ELECTIONS = "election.timeout=2s-6s";

  @TempDir private static Path tempDir;
  private static TestServers servers;

  /// A server that gets no requests.
  private static int spare;

  /// The connections of each sender. They stay open until the end, because closing one changes the
  /// last-seen time.
  private static final Map<ServerRole, Map<String, RawClient>> clients = new TreeMap<>();

  /// The operator connections that compute table digests. `digests` holds their latest results.
  private static final Map<ServerRole, RawClient> checkers = new TreeMap<>();

  private static final Map<ServerRole, Map<String, String>> digests = new TreeMap<>();

  @BeforeAll
  static void createFixture() throws Exception {
    ChatLimits defaults = ChatLimits.defaults();
    ChatLimits limits =
        new ChatLimits(
            defaults.requestAgeMs(), defaults.requestsKept(), defaults.roomMembersMax(), ROOMS_MAX);
    servers = TestServers.startWithLimits(tempDir, 4, limits, ELECTIONS);
    spare = servers.backup() % servers.size() + 1;
    Map<ServerRole, Integer> numbers = new TreeMap<>();
    for (ServerRole role : ServerRole.values()) {
      int number = servers.number(role);
      numbers.put(role, number);
      clients.put(role, new HashMap<>(Map.of("nobody", servers.client(number))));
    }
    for (String name :
        List.of(
            "alice", "bob", "mona", "mike", "carol", "grim", "gone", "full", "roomy", "guessed",
            "curious")) {
      signUp(name, numbers);
    }
    makeRooms();
    makeMessages();
    fill();
    as("grim").ok("BLOCK", "{'username':'alice'}");
    as("gone").ok("DELETE_ACCOUNT", "{'password':'%s'}".formatted(TestServers.PASSWORD));
    for (ServerRole role : ServerRole.values()) {
      int number = numbers.get(role);
      for (String name : List.of("operator", "patient", "hurried")) {
        clients.get(role).put(name, servers.operator(number));
      }
      RawClient checker = servers.operator(number);
      checkers.put(role, checker);
      checker.ok("BACKUP_DATABASE", "{}");
    }
    RawClient operator = checkers.get(ServerRole.PRIMARY);
    for (String name : List.of("idle", "lost")) {
      operator.ok("REGISTER", credentials(name));
    }
    operator.ok("DISABLE_ACCOUNT", "{'username':'idle'}");
    operator.ok("ISSUE_INVITE_CODE", "{'invite_code':'of-an-operator-of-all'}");
    as("alice").ok("SET_INVITE_CODE", "{'invite_code':'to-the-secret-room','room':'#secret'}");
    operator.ok("RESET_PASSWORD", "{'username':'lost','password':'one-time password'}");
    // Sessions are logged up to a second after the login.
    await().until(() -> !as("curious").ok("SESSIONS", "{}").path("sessions").isEmpty());
    JsonNode primary = checkers.get(ServerRole.PRIMARY).ok("CHECK", "{}");
    String same = "{'log_index':%d}".formatted(primary.path("log_index").asLong());
    checkers.get(ServerRole.BACKUP).ok("CHECK", same);
    for (ServerRole role : ServerRole.values()) {
      digests.put(role, digestsAt(role));
    }
    assertEquals(digests.get(ServerRole.PRIMARY), digests.get(ServerRole.BACKUP));
  }

  private static void signUp(String name, Map<ServerRole, Integer> numbers) throws IOException {
    clients
        .get(ServerRole.PRIMARY)
        .get("nobody")
        .ok("REGISTER", credentials(name), "'request_id':'signed-up'");
    String login = credentials(name);
    for (ServerRole role : ServerRole.values()) {
      RawClient client = servers.client(numbers.get(role));
      clients.get(role).put(name, client);
      String token = client.ok("LOGIN", login).path("token").asString();
      login = "{'token':'%s'}".formatted(token);
    }
  }

  private static RawClient as(String name) {
    return clients.get(ServerRole.PRIMARY).get(name);
  }

  private static void makeRooms() throws IOException {
    as("alice").ok("CREATE_ROOM", "{'room':'#open'}");
    as("alice").ok("CREATE_ROOM", "{'room':'#secret','private':true}");
    as("alice").ok("CREATE_ROOM", "{'room':'#alone'}");
    for (String name : List.of("bob", "mona", "mike")) {
      as(name).ok("JOIN_ROOM", "{'room':'#open'}");
    }
    for (String name : List.of("mona", "mike")) {
      as("alice")
          .ok("SET_ROLE", "{'room':'#open','username':'%s','role':'moderator'}".formatted(name));
    }
    as("carol").ok("CREATE_ROOM", "{'room':'#over'}");
    as("carol").ok("LEAVE_ROOM", "{'room':'#over'}");
  }

  private static void makeMessages() throws IOException {
    as("alice").ok("SEND", "{'to':'#open','text':'one'}", "'request_id':'used'");
    as("alice").ok("WITHDRAW", "{}", "'request_id':'withdrawn'");
    as("bob").ok("SEND", "{'to':'#open','text':'two'}");
    as("bob").ok("SEND", "{'to':'#open','text':'three'}");
    as("bob").ok("DELETE", "{'conversation':'#open','seq':3}");
    as("alice").ok("SEND", "{'to':'#secret','text':'one'}");
    as("alice").ok("SEND", "{'to':'@bob','text':'one'}");
    as("bob").ok("SEND", "{'to':'@alice','text':'two'}");
    as("alice").ok("SEND", "{'to':'@grim','text':'one'}");
    as("grim").ok("SEND", "{'to':'@alice','text':'two'}");
    as("alice").ok("SEND", "{'to':'@gone','text':'one'}");
  }

  /// Fills rooms, preferences and reactions up to their limits.
  private static void fill() throws IOException {
    List<String> rooms = new ArrayList<>();
    for (int i = 0; i < ROOMS_MAX; i++) {
      rooms.add(as("roomy").send("CREATE_ROOM", "{'room':'#room-%d'}".formatted(i)));
    }
    for (String id : rooms) {
      RawClient.okPayload(as("roomy").reply(id));
    }
    for (int i = 0; i < PREFERENCES_MAX; i++) {
      as("full").ok("SET_PREFERENCE", "{'name':'name-%d','value':'x'}".formatted(i));
    }
    for (int i = 0; i < EMOJI_MAX; i++) {
      as("bob").ok("REACT", "{'conversation':'#open','seq':1,'emoji':'e%d'}".formatted(i));
    }
  }

  @AfterAll
  static void stop() throws IOException {
    for (ServerRole role : clients.keySet()) {
      for (RawClient client : clients.get(role).values()) {
        client.close();
      }
    }
    for (RawClient checker : checkers.values()) {
      checker.close();
    }
    servers.close();
  }

  static List<Arguments> requestsByRole() {
    Map<String, List<Row>> byType =
        ErrorTable.rows().stream()
            .collect(groupingBy(Row::type, LinkedHashMap::new, Collectors.toList()));
    List<Arguments> all = new ArrayList<>();
    byType.forEach((type, rows) -> {
      for (ServerRole role : ServerRole.values()) {
        List<Row> applicable =
            rows.stream().filter(row -> row.only().orElse(role) == role).toList();
        all.add(Arguments.of(type, role, applicable));
      }
    });
    return all;
  }

  /// Compares the tables once per request type, not once per row, because comparing is slow.
  @ParameterizedTest(name = "{1} {0}")
  @MethodSource("requestsByRole")
  void requestIsRejectedAndChangesNothing(String type, ServerRole role, List<Row> rows)
      throws Exception {
    assertAll(type, rows.stream().map(row -> () -> assertRejected(row, role)));
    Map<String, String> before = digests.get(role);
    Map<String, String> after = digestsAt(role);
    // Update the baseline, so that only the request that changed a table fails.
    digests.put(role, after);
    assertEquals(before, after, type);
  }

  private static void assertRejected(Row row, ServerRole role) throws IOException {
    RawClient client = clients.get(role).get(row.sender());
    switch (row.sender()) {
      case "guessed" -> guess(clients.get(role).get("nobody"));
      case "curious" -> {
        for (int i = 0; i < EXISTS_REQUESTS; i++) {
          client.send("EXISTS", "{'username':'alice'}");
        }
      }
      case "patient" -> stopSpare(client);
      default -> {}
    }
    assertEquals(row.code(), AsyncRequest.code(reply(row, role)), row::toString);
  }

  /// Stops the spare server, and waits until the client's server has noticed. Until then, a
  /// transfer to the spare server would start and time out.
  private static void stopSpare(RawClient client) {
    servers.server(spare).close();
    await()
        .until(() ->
            !client.ok("STATUS", "{}").path("servers").path(spare - 1).path("up").asBoolean());
  }

  private static JsonNode reply(Row row, ServerRole role) throws IOException {
    RawClient client = clients.get(role).get(row.sender());
    if (row.sender().equals("hurried")) {
      return sendConcurrently(client, clients.get(role).get("operator"), row);
    }
    return ask(client, row);
  }

  private static String code(JsonNode reply) {
    return reply.path("payload").path("code").asString("");
  }

  private static JsonNode ask(RawClient client, Row row) throws IOException {
    return client.reply(send(client, row));
  }

  private static String send(RawClient client, Row row) throws IOException {
    String payload = row.payload().replace("<spare>", Integer.toString(spare));
    return client.send(row.type(), payload, row.extras().toArray(String[]::new));
  }

  /// Sends the same request on two connections until they overlap, and returns the rejection.
  private static JsonNode sendConcurrently(RawClient client, RawClient other, Row row)
      throws IOException {
    for (int i = 0; i < OVERLAP_ATTEMPTS_MAX; i++) {
      String id = send(client, row);
      JsonNode theirs = ask(other, row);
      JsonNode reply = client.reply(id);
      for (JsonNode each : List.of(reply, theirs)) {
        if (each.path("type").asString().equals("ERROR")) {
          return each;
        }
      }
    }
    throw new AssertionError("the two requests never overlapped");
  }

  /// Sends wrong passwords until the rate limit applies. `PasswordGuessingTest` checks how many
  /// attempts that takes.
  private static void guess(RawClient client) throws IOException {
    String guess = "{'username':'guessed','password':'a guess'}";
    String code =
        await()
            .until(
                () -> code(client.ask("LOGIN", guess)),
                received -> !received.equals("BAD_CREDENTIALS"));
    assertEquals("RATE_LIMITED", code);
  }

  /// Returns the row count and digest of each table, by table name.
  private static Map<String, String> digestsAt(ServerRole role) throws IOException {
    JsonNode checked = checkers.get(role).ok("CHECK", "{}");
    assertEquals(0, checked.path("faults").size(), checked::toString);
    Map<String, String> found = new LinkedHashMap<>();
    for (JsonNode table : checked.path("tables").values()) {
      String name = table.path("table").asString();
      if (!MAY_CHANGE.contains(name)) {
        found.put(name, table.path("rows").asLong() + " " + table.path("digest").asString());
      }
    }
    return found;
  }
}
