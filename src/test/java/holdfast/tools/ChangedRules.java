package holdfast.tools;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.chat.Command;
import holdfast.cluster.ServerProcesses;
import holdfast.cluster.Writer;
import holdfast.config.ConfigException;
import holdfast.protocol.RawClient;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.Sqlite;
import holdfast.wire.CommandCodec;
import java.io.IOException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import tools.jackson.databind.JsonNode;

/// Exercises the rules that a command version has changed. Every server must apply those of the
/// cluster's command version, whichever release it runs. No rule depends on which release is the
/// last one, so a release leaves nothing to edit here.
final class ChangedRules {
  private static final String CREDENTIALS =
      "{'username':'leaver','password':'%s'}".formatted(Writer.PASSWORD);

  /// A rule that gives `before` below the command version `since`, and `after` from then on.
  private record Rule(String name, int since, Probe probe, String before, String after) {}

  private interface Probe {
    String resultAt(int server) throws InterruptedException;
  }

  private final List<Rule> rules =
      List.of(
          new Rule("a stale edit", Command.VERSION_1_5, this::editStaleText, "OK", "CONFLICT"),
          new Rule("a stale list", Command.VERSION_1_5, this::addToList, "carol", "bob carol"),
          new Rule("a room that was left", Command.VERSION_1_5, this::rejoin, "NO_SUCH_ROOM", "OK"),
          new Rule(
              "a disabled heir", Command.VERSION_1_6, this::leaveToDisabled, "member", "owner"),
          new Rule("earlier messages", Command.VERSION_1_6, this::unreadAfterJoining, "1", "0"),
          new Rule(
              "a deleted room's name", Command.VERSION_1_6, this::takeName, "OK", "ROOM_EXISTS"));

  private final ServerProcesses servers;
  private final String token;
  private final String otherToken;
  private final int oldVersion;
  private int rooms;

  /// @param servers a cluster in which every server runs the older release
  ChangedRules(ServerProcesses servers) throws IOException {
    this.servers = servers;
    try (RawClient client = RawClient.connect(servers.clientPort(1));
        RawClient operator = servers.operator(1)) {
      client.ok("REGISTER", CREDENTIALS, "'ack':'all'");
      token = client.ok("LOGIN", CREDENTIALS).path("token").asString();
      for (String name : List.of("asleep", "awake")) {
        client.ok("REGISTER", CREDENTIALS.replace("leaver", name), "'ack':'all'");
      }
      operator.ok("DISABLE_ACCOUNT", "{'username':'asleep'}");
      // New accounts join `#general` if an administrator owns it.
      operator.ok("SET_ADMINISTRATOR", "{'username':'leaver'}");
      client.ok("CREATE_ROOM", "{'room':'#general'}");
      client.ok("SEND", "{'to':'#general','text':'welcome'}", "'ack':'all'");
      otherToken =
          client.ok("LOGIN", CREDENTIALS.replace("leaver", "awake")).path("token").asString();
    } catch (ConfigException e) {
      throw new IOException(e);
    }
    // A signed-in account shows that the first election, which sets the version, is over.
    oldVersion = commandVersion(1);
  }

  /// Checks the older release's rules at each of the `running` servers.
  void checkOld(List<Integer> running) throws InterruptedException {
    for (int number : running) {
      check(number, oldVersion);
    }
  }

  /// Checks the new rules at each server, from the moment at which it has raised its version.
  void checkNew() throws InterruptedException {
    for (int number : servers.all()) {
      ServerProcesses.await(
          "the new rules at server " + number,
          () -> commandVersion(number) == CommandCodec.VERSION);
      check(number, CommandCodec.VERSION);
    }
  }

  private void check(int number, int version) throws InterruptedException {
    for (Rule rule : rules) {
      assertEquals(
          version < rule.since ? rule.before : rule.after,
          rule.probe.resultAt(number),
          "%s at server %d, with command version %d".formatted(rule.name, number, version));
    }
    assertEquals(version, commandVersion(number), "the command version of server " + number);
  }

  private int commandVersion(int number) {
    try (Sqlite database =
        Sqlite.openReadOnly(servers.directory(number).resolve(DataDirectory.MAIN), 1_024)) {
      return Math.toIntExact(database.number("SELECT command_version FROM state"));
    }
  }

  private String createRoom(int number) throws InterruptedException {
    String room = "#alone" + ++rooms;
    ok(number, "CREATE_ROOM", "{'room':'%s','private':true}".formatted(room));
    ok(number, "SEND", "{'to':'%s','text':'first','seen':0}".formatted(room));
    return room;
  }

  private String editStaleText(int number) throws InterruptedException {
    String room = createRoom(number);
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

  private String rejoin(int number) throws InterruptedException {
    String payload = "{'room':'%s'}".formatted(createRoom(number));
    ok(number, "LEAVE_ROOM", payload);
    return result(ask(number, "JOIN_ROOM", payload));
  }

  /// Steps down in a group whose oldest other member is disabled, and returns the role of the
  /// active one.
  private String leaveToDisabled(int number) throws InterruptedException {
    String room = "'room':'#group%d'".formatted(++rooms);
    ok(number, "CREATE_GROUP", "{%s,'title':'x','usernames':['asleep','awake']}".formatted(room));
    ok(number, "SET_ROLE", "{%s,'username':'leaver','role':'member'}".formatted(room));
    return ok(number, "MEMBERS", "{%s}".formatted(room))
        .path("members")
        .valueStream()
        .filter(member -> member.path("username").asString().equals("awake"))
        .findFirst()
        .orElseThrow()
        .path("role")
        .asString();
  }

  /// Signs up by the link of a room, and returns the number of unread messages in `#general`.
  private String unreadAfterJoining(int number) throws InterruptedException {
    String room = createRoom(number);
    String code = "'invite_code':'code-of-the-room-number-%d'".formatted(rooms);
    String credentials = CREDENTIALS.replace("leaver", "newcomer" + rooms);
    ok(number, "SET_INVITE_CODE", "{'room':'%s',%s}".formatted(room, code));
    ok(number, "REGISTER", credentials.replace("}", ",%s,'general':true}".formatted(code)));
    String newcomer = ok(number, "LOGIN", credentials).path("token").asString();
    return RawClient.okPayload(ask(newcomer, number, "CONVERSATIONS", "{}"))
        .path("conversations")
        .valueStream()
        .filter(one -> one.path("conversation").asString().equals("#general"))
        .findFirst()
        .orElseThrow()
        .path("unread")
        .asString();
  }

  /// Lets another account create a private room under the name of a deleted one.
  private String takeName(int number) throws InterruptedException {
    String room = "'room':'%s'".formatted(createRoom(number));
    ok(number, "DELETE_ROOM", "{%s}".formatted(room));
    return result(ask(otherToken, number, "CREATE_ROOM", "{%s,'private':true}".formatted(room)));
  }

  private JsonNode ok(int number, String type, String payload) throws InterruptedException {
    return RawClient.okPayload(ask(number, type, payload));
  }

  private JsonNode ask(int number, String type, String payload) throws InterruptedException {
    return ask(token, number, type, payload);
  }

  /// Retries a request while the cluster elects a primary, and returns its final response.
  private JsonNode ask(String as, int number, String type, String payload)
      throws InterruptedException {
    String requestId = "'request_id':'%s'".formatted(UUID.randomUUID());
    AtomicReference<JsonNode> response = new AtomicReference<>();
    MixedVersions.retry(
        type + " at server " + number,
        () -> {
          try (RawClient client = RawClient.connect(servers.clientPort(number))) {
            client.ok("LOGIN", "{'token':'%s'}".formatted(as));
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
