package holdfast.protocol;

import static holdfast.protocol.TestServers.PASSWORD_ONLY;

import holdfast.api.ClientRequest;
import holdfast.protocol.TestServers.TestUser;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import tools.jackson.databind.JsonNode;

/// Builds the most expensive state that the account `eve` can reach, for [RequestCosts]. Three more
/// accounts help her. The other users have only signed up.
final class WorstState {
  /// The character that Unicode normalization expands most: it becomes 18 characters in 4 words.
  static final String EXPANDING = "\uFDFA";

  /// The longest message in bytes.
  static final String LONGEST = "\uD83D\uDE00".repeat(ClientRequest.TEXT_CHARACTERS_MAX);

  /// The longest message after normalization.
  static final String LONGEST_NORMALIZED = EXPANDING.repeat(ClientRequest.TEXT_CHARACTERS_MAX);

  static final String CODE_OF_ALLY = "code-for-the-room-of-ally";
  static final String WEBHOOK_SECRET = secret(0);

  private static final int USERS = 2_000;

  /// The rooms that `eve` owns. She is also in `#spare`, which brings her to her limit.
  private static final int ROOMS = 999;

  /// The number of attempts after which a kind of row that has no limit stops growing.
  private static final int UNLIMITED = 100_000;

  private static final int PIPELINED = 500;

  private final TestServers servers;
  private final Map<String, TestUser> accounts = new HashMap<>();

  /// The values that only the server knows, by their placeholders in [CostScenarios].
  private final Map<String, String> values = new HashMap<>();

  WorstState(TestServers servers) throws IOException {
    this.servers = servers;
    for (String name : List.of("eve", "ally", "crowd", "fan")) {
      accounts.put(name, servers.register(name));
    }
    try (RawClient client = servers.client(1)) {
      fill(client, USERS, "REGISTER", n -> TestServers.credentials("user" + n));
    }
    try (RawClient ally = connect("ally")) {
      ally.ok("CREATE_ROOM", "{'room':'#spare'}");
      ally.ok("CREATE_ROOM", "{'room':'#ally'}");
      ally.ok("SET_INVITE_CODE", "{'room':'#ally','invite_code':'%s'}".formatted(CODE_OF_ALLY));
    }
    addSessions();
    try (RawClient eve = connect("eve")) {
      addRooms(eve);
      addCredentials(eve);
      addMessages(eve);
    }
    addMembers();
    addRecentEvents();
    values.put("$token", accounts.get("eve").token());
  }

  /// Returns a new connection that is signed in to one of the four accounts.
  RawClient connect(String name) throws IOException {
    RawClient client = servers.client(1);
    client.ok("LOGIN", "{'token':'%s'}".formatted(accounts.get(name).token()));
    return client;
  }

  /// Replaces the placeholders in a payload.
  String resolve(String payload, int round) {
    String resolved = payload.replace("$n", Integer.toString(round));
    for (Map.Entry<String, String> value : values.entrySet()) {
      resolved = resolved.replace(value.getKey(), value.getValue());
    }
    return resolved;
  }

  private void addRooms(RawClient eve) throws IOException {
    for (int first = 0; first < 2_000; first += PIPELINED) {
      String room = "{'room':'#archived" + first + "-%d'";
      fill(eve, PIPELINED, "CREATE_ROOM", n -> room.formatted(n) + "}");
      fill(eve, PIPELINED, "SET_ROOM", n -> room.formatted(n) + ",'posting':'nobody'}");
      fill(eve, PIPELINED, "LEAVE_ROOM", n -> room.formatted(n) + "}");
    }
    String topic = EXPANDING.repeat(512);
    String title = EXPANDING.repeat(80);
    fill(eve, ROOMS, "CREATE_ROOM", n -> "{'room':'#r%d','topic':'%s'}".formatted(n, topic));
    fill(eve, ROOMS, "SET_ROOM", n -> "{'room':'#r%d','title':'%s'}".formatted(n, title));
    eve.ok("JOIN_ROOM", "{'room':'#spare'}");
    fill(eve, UNLIMITED, "SET_TOPIC", n -> "{'room':'#r2','topic':'%d'}".formatted(n));
    fill(
        eve,
        UNLIMITED,
        "BAN",
        n -> "{'room':'#r%d','username':'user%d'}".formatted(1 + n / USERS, n % USERS));
    fill(eve, USERS, "BLOCK", n -> "{'username':'user%d'}".formatted(n));
    fill(
        eve,
        100,
        "SET_PREFERENCE",
        n -> "{'name':'p%d','value':'%s'}".formatted(n, EXPANDING.repeat(256)));
  }

  private void addCredentials(RawClient eve) throws IOException {
    fill(
        eve,
        20 * ROOMS,
        "CREATE_WEBHOOK",
        n -> "{'room':'#r%d','secret':'%s','name':'bot%d'}".formatted(n / 20, secret(n), n));
    fill(
        eve,
        UNLIMITED,
        "SET_INVITE_CODE",
        n -> "{'room':'#r%d','invite_code':'code-of-eve-%06d'}".formatted(n / 1_000, n));
  }

  private static String secret(int number) {
    return "%032d".formatted(number);
  }

  private void addMessages(RawClient eve) throws IOException {
    fill(eve, USERS, "SEND", n -> "{'to':'@user%d','text':'hello'}".formatted(n));
    fill(eve, 1_000, "SEND", _ -> "{'to':'@eve','text':'%s'}".formatted(LONGEST));
    fill(eve, 200, "SAVE", n -> "{'conversation':'@eve','seq':%d}".formatted(n + 1));
    fill(eve, 1_000, "MUTE_THREAD", n -> "{'conversation':'@eve','seq':%d}".formatted(n + 1));
    fill(eve, 10_100, "SEND", _ -> "{'to':'@ally','text':'hidden'}");
    fill(
        eve,
        10_000,
        "DELETE",
        n -> "{'conversation':'@ally','seqs':[%d],'for':'me'}".formatted(n + 101));
    eve.ok("SEND", "{'to':'#r0','text':'%s'}".formatted(LONGEST_NORMALIZED));
    fill(
        eve,
        200,
        "SEND",
        _ -> "{'to':'#r0','text':'%s','reply_to':1}".formatted(LONGEST_NORMALIZED));
    fill(eve, 200, "SEND", _ -> "{'to':'#r4','text':'root'}");
    fill(eve, 200, "SEND", n -> "{'to':'#r4','text':'%s','reply_to':%d}".formatted(LONGEST, n + 1));
    fill(eve, 20, "PIN", n -> "{'room':'#r0','seq':%d}".formatted(n + 1));
    fill(eve, 20, "REACT", n -> "{'conversation':'#r0','seq':1,'emoji':'e%d'}".formatted(n));
  }

  private void addMembers() throws IOException {
    try (RawClient ally = connect("ally")) {
      fill(ally, 500, "JOIN_ROOM", n -> "{'room':'#r%d'}".formatted(n));
      String text = "@eve " + EXPANDING.repeat(8_000);
      fill(ally, UNLIMITED, "SEND", n -> "{'to':'#r%d','text':'@eve'}".formatted(100 + n / 1_000));
      fill(ally, 200, "SEND", _ -> "{'to':'#r1','text':'%s'}".formatted(text));
    }
    try (RawClient crowd = connect("crowd")) {
      fill(crowd, ROOMS, "JOIN_ROOM", n -> "{'room':'#r%d'}".formatted(n));
    }
  }

  /// Creates the longest chain of sessions in which each has signed in with a ticket of the one
  /// before. All but the last 32 have ended, and those can still be ended.
  private void addSessions() throws IOException {
    RawClient parent = servers.client(1);
    parent.ok("LOGIN", TestServers.credentials("eve"));
    for (int i = 0; i < 1_023; i++) {
      RawClient child = servers.client(1);
      child.ok("HELLO", "{'client':'%s'}".formatted(EXPANDING.repeat(128)));
      String ticket = parent.ok("TICKET", PASSWORD_ONLY).path("ticket").asString();
      child.ok("LOGIN", "{'ticket':'%s'}".formatted(ticket));
      if (i == 0) {
        for (JsonNode session : child.ok("SESSIONS", "{}").path("sessions")) {
          if (session.path("current").asBoolean(false)) {
            values.put("$session", session.path("session").asString());
          }
        }
      }
      if (i < 1_024 - 32) {
        parent.ok("LOGOUT", "{'end':true}");
      }
      parent.close();
      parent = child;
    }
    parent.close();
  }

  /// Fills the events that a server keeps in memory for clients that resume.
  private void addRecentEvents() throws IOException {
    try (RawClient eve = servers.client(1)) {
      String login = "{'token':'%s'}".formatted(accounts.get("eve").token());
      values.put("$cursor", eve.ok("LOGIN", login).path("cursor").asString());
      fill(eve, 4_000, "SEND", _ -> "{'to':'#r3','text':'%s'}".formatted(EXPANDING.repeat(150)));
    }
  }

  /// Sends `count` writes, or fewer if they reach a limit.
  private static void fill(RawClient client, int count, String type, IntFunction<String> payload)
      throws IOException {
    // The events of long messages must fit into the client's queue.
    int pipelined = payload.apply(0).length() > 1_000 ? 10 : PIPELINED;
    boolean isFull = false;
    for (int first = 0; first < count && !isFull; first += pipelined) {
      List<String> ids = new ArrayList<>();
      for (int n = first; n < Math.min(count, first + pipelined); n++) {
        ids.add(client.send(type, payload.apply(n)));
      }
      for (String id : ids) {
        JsonNode reply = client.reply(id);
        if (RawClient.isError(reply)) {
          RawClient.errorPayload("LIMIT", reply);
          isFull = true;
        }
      }
      client.discardEvents();
    }
  }
}
