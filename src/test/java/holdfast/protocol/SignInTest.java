package holdfast.protocol;

import static holdfast.protocol.TestServers.credentials;
import static holdfast.protocol.TestServers.freshName;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.protocol.TestServers.ServerRole;
import holdfast.protocol.TestServers.TestUser;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import tools.jackson.databind.JsonNode;

/// Tests HELLO, STATUS, REGISTER, LOGIN and LOGOUT, on the primary and on a backup.
final class SignInTest {
  private static TestServers servers;

  @BeforeAll
  static void start() throws Exception {
    servers = TestServers.shared();
  }

  private static Set<String> names(JsonNode object) {
    return new TreeSet<>(object.propertyNames());
  }

  // ---- HELLO and STATUS

  @ParameterizedTest
  @EnumSource(ServerRole.class)
  void helloReportsTheServersAndThePrimary(ServerRole role) throws IOException {
    int number = servers.number(role);
    try (RawClient client = servers.client(number)) {
      client.ok("PING", "{}");
      JsonNode hello = client.ok("HELLO", "{'client':'test/1'}");
      assertEquals(1, hello.path("protocol").asInt());
      assertTrue(hello.path("cluster").isString(), hello::toString);
      assertEquals("\"" + number + "\"", hello.path("server_id").toString());
      assertEquals(role.name(), hello.path("role").asString());
      assertTrue(hello.path("term").isIntegralNumber(), hello::toString);
      assertEquals("\"" + servers.primary() + "\"", hello.path("primary").toString());
      assertEquals("false", hello.path("solo").toString());
      assertEquals(3, hello.path("servers").size());
      for (JsonNode server : hello.path("servers")) {
        assertEquals(Set.of("server_id", "host", "client_port"), names(server));
        int id = Integer.parseInt(server.path("server_id").asString());
        assertEquals(servers.port(id), server.path("client_port").asInt());
      }
      // A second HELLO lists the same servers.
      assertEquals(hello.path("servers"), client.ok("HELLO", "{}").path("servers"));
    }
  }

  @ParameterizedTest
  @EnumSource(ServerRole.class)
  void electionHistoryEndsWithTheCurrentPrimary(ServerRole role) throws IOException {
    try (RawClient client = servers.client(role)) {
      long term = client.ok("STATUS", "{}").path("term").asLong();
      JsonNode reply = client.ok("ELECTIONS", "{}");
      JsonNode last = reply.path("elections").values().stream().toList().getLast();
      assertEquals(term, last.path("term").asLong());
      assertEquals("" + servers.primary(), last.path("primary").asString());
      assertTrue(last.path("time").asLong() <= reply.path("now").asLong(), reply::toString);
      assertEquals(role == ServerRole.PRIMARY, last.path("votes").size() >= 2, reply::toString);
      assertTrue(last.path("ended").isMissingNode(), reply::toString);
    }
  }

  @ParameterizedTest
  @EnumSource(ServerRole.class)
  void statusHasARowWithEveryFieldForEveryServer(ServerRole role) throws IOException {
    try (RawClient client = servers.client(role)) {
      JsonNode status = client.ok("STATUS", "{}");
      Set<String> fields =
          Set.of("servers", "primary", "term", "quorum", "failures_tolerated", "solo");
      assertTrue(names(status).containsAll(fields), status::toString);
      assertEquals(2, status.path("quorum").asInt());
      assertTrue(status.path("why").isNull() || status.path("why").isMissingNode());
      assertEquals(3, status.path("servers").size());
      int primaries = 0;
      for (JsonNode row : status.path("servers")) {
        Set<String> names = new TreeSet<>(names(row));
        // These fields appear only if responses are slow, as on a busy machine.
        names.removeAll(Set.of("round_trip_ms", "election_timeout_ms"));
        assertEquals(
            new TreeSet<>(
                List.of(
                    "server_id",
                    "host",
                    "client_port",
                    "peer_port",
                    "role",
                    "term",
                    "up",
                    "last_index",
                    "commit_index",
                    "applied_index",
                    "voter",
                    "lag_ms",
                    "clients",
                    "version",
                    "up_since",
                    "disk_used",
                    "disk_free")),
            names);
        assertTrue(row.path("server_id").isString() && row.path("up").isBoolean());
        assertTrue(row.path("voter").asBoolean(), row::toString);
        primaries += row.path("role").asString().equals("PRIMARY") ? 1 : 0;
      }
      assertEquals(1, primaries, status::toString);
    }
  }

  // ---- REGISTER

  @ParameterizedTest
  @EnumSource(ServerRole.class)
  void registerCreatesAnAccountWithoutLogin(ServerRole role) throws IOException {
    String name = freshName("reg");
    try (RawClient client = servers.client(role)) {
      assertEquals(name, client.ok("REGISTER", credentials(name)).path("username").asString());
      client.error("NOT_LOGGED_IN", "CONVERSATIONS", "{}");
      client.error("USERNAME_TAKEN", "REGISTER", credentials(name));
      String upperCase = name.toUpperCase(java.util.Locale.ROOT);
      client.error("USERNAME_TAKEN", "REGISTER", credentials(upperCase));
      assertEquals(name, client.ok("LOGIN", credentials(upperCase)).path("username").asString());
    }
  }

  @Test
  void aPasswordHasEightTo256CharactersOfAnyKind() throws IOException {
    String grin = "\ud83d\ude00";
    try (RawClient client = servers.client(1)) {
      for (String bad : List.of("1234567", "x".repeat(257), grin.repeat(7), "")) {
        JsonNode error =
            client.error(
                "BAD_REQUEST",
                "REGISTER",
                "{'username':'%s','password':'%s'}".formatted(freshName("pw"), bad));
        assertTrue(error.path("message").asString().contains("password"), error::toString);
      }
      for (String good :
          List.of(grin.repeat(256), "        ", "\\u0000\\n\\t '1234".replace("'", "\\u0027"))) {
        String both = "{'username':'%s','password':'%s'}".formatted(freshName("pw"), good);
        client.ok("REGISTER", both);
        client.ok("LOGIN", both);
      }
    }
  }

  @Test
  void oneOfManyConcurrentRegistersOfANameSucceeds() throws Exception {
    String name = freshName("race");
    int oks = 0;
    try (RawClient one = servers.client(1);
        RawClient two = servers.client(2);
        RawClient three = servers.client(3)) {
      List<RawClient> clients = List.of(one, two, three);
      for (RawClient client : clients) {
        client.frame(RawClient.request("REGISTER", "x", credentials(name)));
      }
      for (RawClient client : clients) {
        JsonNode reply = client.reply("x");
        if (reply.path("type").asString().equals("OK")) {
          oks++;
        } else {
          RawClient.errorPayload("USERNAME_TAKEN", reply);
        }
      }
    }
    assertEquals(1, oks);
  }

  // ---- LOGIN

  @ParameterizedTest
  @EnumSource(ServerRole.class)
  void loginWorksByPasswordAndTokenOnEveryServer(ServerRole role) throws IOException {
    String name = freshName("log");
    String token;
    try (RawClient client = servers.client(role)) {
      client.ok("REGISTER", credentials(name));
      JsonNode login = client.ok("LOGIN", credentials(name));
      assertEquals(
          Set.of("username", "token", "cursor", "unread", "last_seen", "reset"), names(login));
      assertEquals(name, login.path("username").asString());
      assertEquals(0, login.path("unread").path("messages").asInt(-1));
      assertEquals(0, login.path("unread").path("conversations").asInt(-1));
      assertEquals("false", login.path("reset").toString());
      token = login.path("token").asString();
    }
    for (int number = 1; number <= 3; number++) {
      try (RawClient client = servers.client(number)) {
        JsonNode login = client.ok("LOGIN", "{'token':'%s'}".formatted(token));
        assertEquals(name, login.path("username").asString());
        assertTrue(login.path("token").isString());
      }
    }
  }

  @ParameterizedTest
  @EnumSource(ServerRole.class)
  void badCredentialsGiveNoDetails(ServerRole role) throws IOException {
    TestUser user = servers.newUser("secretive");
    try (RawClient client = servers.client(role)) {
      String wrong = "{'username':'%s','password':'wrong horse'}";
      JsonNode knownUser = client.error("BAD_CREDENTIALS", "LOGIN", wrong.formatted(user.name()));
      JsonNode unknownUser =
          client.error("BAD_CREDENTIALS", "LOGIN", wrong.formatted(freshName("nobody")));
      assertEquals(knownUser, unknownUser);
      for (String token :
          List.of("x", "h1.", "h1.AAAA", user.token() + "A", user.token().substring(1))) {
        client.error("BAD_CREDENTIALS", "LOGIN", "{'token':'%s'}".formatted(token));
      }
      // Changing any character invalidates the token.
      for (int position : List.of(5, 12, 20, user.token().length() - 3)) {
        char other = user.token().charAt(position) == 'A' ? 'B' : 'A';
        String forged =
            user.token().substring(0, position) + other + user.token().substring(position + 1);
        client.error("BAD_CREDENTIALS", "LOGIN", "{'token':'%s'}".formatted(forged));
      }
    }
  }

  @Test
  void aFailedLoginChangesNothingAndASecondOneReplacesTheFirst() throws IOException {
    TestUser alice = servers.newUser("first");
    TestUser bob = servers.newUser("second");
    try (RawClient client = servers.as(alice, 2);
        RawClient writer = servers.as(bob, 3)) {
      client.error("BAD_CREDENTIALS", "LOGIN", "{'token':'h1.no'}");
      assertEquals(
          "@" + alice.name(),
          client
              .ok("SEND", "{'to':'@%s','text':'me'}".formatted(alice.name()))
              .path("conversation")
              .asString());
      assertEquals("me", client.event("MESSAGE").path("text").asString());
      client.ok("LOGIN", "{'token':'%s'}".formatted(bob.token()));
      writer.ok("SEND", "{'to':'@%s','text':'to alice'}".formatted(alice.name()));
      // The client sees the message as bob, and no longer gets alice's events.
      JsonNode event = client.event("MESSAGE");
      assertEquals("@" + alice.name(), event.path("conversation").asString());
      try (RawClient other = servers.as(alice, 1)) {
        other.ok("SEND", "{'to':'@%s','text':'alone'}".formatted(alice.name()));
      }
      writer.ok("SEND", "{'to':'@%s','text':'myself'}".formatted(bob.name()));
      assertEquals("myself", client.event("MESSAGE").path("text").asString());
    }
  }

  @Test
  void requestsAfterRegisterAndLoginAreHandledAfterThem() throws IOException {
    String name = freshName("eager");
    try (RawClient client = servers.client(ServerRole.BACKUP)) {
      String register = client.send("REGISTER", credentials(name));
      String login = client.send("LOGIN", credentials(name));
      String first = client.send("SEND", "{'to':'@%s','text':'1'}".formatted(name));
      String second = client.send("SEND", "{'to':'@%s','text':'2'}".formatted(name));
      String history = client.send("HISTORY", "{'conversation':'@%s'}".formatted(name));
      String logout = client.send("LOGOUT", "{}");
      String late = client.send("SEND", "{'to':'@%s','text':'3'}".formatted(name));
      RawClient.okPayload(client.reply(register));
      RawClient.okPayload(client.reply(login));
      assertEquals(1, RawClient.okPayload(client.reply(first)).path("seq").asInt());
      assertEquals(2, RawClient.okPayload(client.reply(second)).path("seq").asInt());
      // HISTORY waits at most 250 ms for the preceding messages, so its content is not checked.
      RawClient.okPayload(client.reply(history));
      RawClient.okPayload(client.reply(logout));
      RawClient.errorPayload("NOT_LOGGED_IN", client.reply(late));
    }
  }

  // ---- LOGOUT

  /// Otherwise the LOGOUT would end a later LOGIN of another account.
  @ParameterizedTest
  @EnumSource(ServerRole.class)
  void requestsAfterALogoutOfAllAreHandledAfterIt(ServerRole role) throws IOException {
    TestUser user = servers.newUser("leaves");
    TestUser next = servers.newUser("comes");
    try (RawClient client = servers.as(user, role)) {
      String logout = client.send("LOGOUT", "{'all':true}");
      String late = client.send("SEND", "{'to':'@%s','text':'late'}".formatted(user.name()));
      String history = client.send("HISTORY", "{'conversation':'@%s'}".formatted(user.name()));
      String login = client.send("LOGIN", "{'token':'%s'}".formatted(next.token()));
      String send = client.send("SEND", "{'to':'@%s','text':'mine'}".formatted(next.name()));
      RawClient.okPayload(client.reply(logout));
      RawClient.errorPayload("NOT_LOGGED_IN", client.reply(late));
      RawClient.errorPayload("NOT_LOGGED_IN", client.reply(history));
      RawClient.okPayload(client.reply(login));
      RawClient.okPayload(client.reply(send));
      client.ok("SEND", "{'to':'@%s','text':'still mine'}".formatted(next.name()));
    }
  }

  @ParameterizedTest
  @EnumSource(ServerRole.class)
  void logoutEndsOnlyThisConnectionsLogin(ServerRole role) throws IOException {
    TestUser user = servers.newUser("leaver");
    try (RawClient client = servers.as(user, role);
        RawClient other = servers.as(user, role)) {
      JsonNode payload = client.ok("LOGOUT", "{}");
      assertTrue(payload.path("index").isNull() || payload.path("index").isMissingNode());
      client.error("NOT_LOGGED_IN", "LOGOUT", "{}");
      other.ok("SEND", "{'to':'@%s','text':'still here'}".formatted(user.name()));
      other.event("MESSAGE");
      client.ok("PING", "{}");
      client.ok("LOGIN", "{'token':'%s'}".formatted(user.token()));
      other.ok("SEND", "{'to':'@%s','text':'again'}".formatted(user.name()));
      // Messages sent while logged out are not pushed.
      assertEquals("again", client.event("MESSAGE").path("text").asString());
    }
  }

  /// This must also work right after LOGIN, before the session has reached the log.
  @ParameterizedTest
  @EnumSource(ServerRole.class)
  void logoutWithEndInvalidatesTheTokenOfThisLoginOnly(ServerRole role) throws IOException {
    TestUser user = servers.newUser("browser");
    try (RawClient client = servers.as(user, role);
        RawClient copy = servers.client(1);
        RawClient other = servers.as(user, role)) {
      String token = client.ok("LOGIN", credentials(user.name())).path("token").asString();
      copy.ok("LOGIN", "{'token':'%s'}".formatted(token));
      String index = client.ok("LOGOUT", "{'end':true}").path("index").asString();
      assertFalse(index.isEmpty());
      RawClient.errorPayload("NOT_LOGGED_IN", copy.push());
      client.error("NOT_LOGGED_IN", "CONVERSATIONS", "{}");
      client.error(
          "BAD_CREDENTIALS",
          "LOGIN",
          "{'token':'%s'}".formatted(token),
          "'min_index':'%s'".formatted(index));
      other.ok("CONVERSATIONS", "{}");
    }
  }

  @ParameterizedTest
  @EnumSource(ServerRole.class)
  void logoutOfAllInvalidatesEveryTokenAndKeepsConnectionsOpen(ServerRole role) throws IOException {
    TestUser user = servers.newUser("everywhere");
    try (RawClient client = servers.as(user, role);
        RawClient one = servers.as(user, 1);
        RawClient two = servers.as(user, 2);
        RawClient three = servers.as(user, 3)) {
      JsonNode payload = client.ok("LOGOUT", "{'all':true}");
      String index = payload.path("index").asString();
      assertFalse(index.isEmpty(), payload::toString);
      for (RawClient other : List.of(one, two, three)) {
        JsonNode received = other.push();
        RawClient.errorPayload("NOT_LOGGED_IN", received);
        assertFalse(received.has("id"), received::toString);
        other.error("NOT_LOGGED_IN", "CONVERSATIONS", "{}");
        other.error(
            "BAD_CREDENTIALS",
            "LOGIN",
            "{'token':'%s'}".formatted(user.token()),
            "'min_index':'%s'".formatted(index));
      }
      client.error("NOT_LOGGED_IN", "CONVERSATIONS", "{}");
      String token = one.ok("LOGIN", credentials(user.name())).path("token").asString();
      assertNotEquals(user.token(), token);
      two.ok("LOGIN", "{'token':'%s'}".formatted(token));
    }
  }

  // ---- presence

  @Test
  void usersReportsWhoIsOnlineOnAnyServer() throws IOException {
    TestUser here = servers.newUser("zz-here");
    TestUser away = servers.newUser("zz-away");
    TestUser asking = servers.newUser("zz-asks");
    try (RawClient one = servers.as(here, 1);
        RawClient asker = servers.as(asking, 3)) {
      one.ok("PING", "{}");
      // Servers exchange presence in the background, so it may take a moment.
      Set<String> online =
          await().until(() -> online(asker, "zz-*"), names -> names.contains(here.name()));
      assertTrue(online.contains(asking.name()));
      assertFalse(online.contains(away.name()));
    }
  }

  @Test
  void lastSeenChangesWhenTheLastConnectionCloses() throws IOException {
    String name = freshName("leaves");
    TestUser asking = servers.newUser("asks");
    try (RawClient asker = servers.as(asking, 1)) {
      asker.ok("REGISTER", credentials(name));
      long registered = lastSeen(asker, name);
      long sentAt;
      try (RawClient leaving = servers.client(2)) {
        leaving.ok("LOGIN", credentials(name));
        sentAt =
            leaving.ok("SEND", "{'to':'@%s','text':'bye'}".formatted(name)).path("time").asLong();
        assertEquals(registered, lastSeen(asker, name), "last_seen must not change at login");
      }
      // The last-seen time reaches the log within a second.
      long left = await().until(() -> lastSeen(asker, name), time -> time != registered);
      assertTrue(left >= sentAt, "left at " + left + ", but wrote at " + sentAt);
      try (RawClient back = servers.client(1)) {
        assertEquals(left, back.ok("LOGIN", credentials(name)).path("last_seen").asLong());
      }
    }
  }

  private static Set<String> online(RawClient asker, String pattern) throws IOException {
    Set<String> online = new HashSet<>();
    for (JsonNode user : asker.ok("USERS", "{'pattern':'%s'}".formatted(pattern)).path("users")) {
      assertEquals(Set.of("username", "online", "last_seen"), names(user));
      if (user.path("online").asBoolean()) {
        online.add(user.path("username").asString());
      }
    }
    return online;
  }

  private static long lastSeen(RawClient asker, String name) throws IOException {
    String pattern = "{'pattern':'" + name + "'}";
    JsonNode users = asker.ok("USERS", pattern, "'read':'linearizable'").path("users");
    return users.get(0).path("last_seen").asLong();
  }
}
