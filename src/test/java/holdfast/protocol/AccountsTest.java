package holdfast.protocol;

import static holdfast.protocol.TestServers.PASSWORD;
import static holdfast.protocol.TestServers.credentials;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.protocol.TestServers.ServerRole;
import holdfast.protocol.TestServers.TestUser;
import holdfast.replication.log.ServerId;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import tools.jackson.databind.JsonNode;

/// Tests password changes, account deletion, preferences, blocks and presence, on the primary and
/// on a backup.
final class AccountsTest {
  private static final String OTHER_PASSWORD = "battery staple";
  private static final int LOOKUPS_PER_CONNECTION = 10;
  private static final int LOOKUPS_MAX = 3_000;

  private static TestServers servers;

  @BeforeAll
  static void start() throws Exception {
    servers = TestServers.shared();
  }

  private static String username(String name) {
    return "{'username':'" + name + "'}";
  }

  private static String passwords(String old, String next) {
    return "{'old':'%s','new':'%s'}".formatted(old, next);
  }

  private static String say(TestUser to, String text) {
    return "{'to':'@%s','text':'%s'}".formatted(to.name(), text);
  }

  private static String with(TestUser other) {
    return "{'conversation':'@" + other.name() + "'}";
  }

  // ---- EXISTS

  @ParameterizedTest
  @EnumSource(ServerRole.class)
  void existsNeedsNoLogin(ServerRole role) throws IOException {
    TestUser alice = servers.newUser("exists");
    try (RawClient client = servers.client(role)) {
      assertTrue(client.ok("EXISTS", username(alice.name())).path("exists").asBoolean());
      JsonNode none = client.ok("EXISTS", username("nobody-at-all"), "'read':'linearizable'");
      assertEquals("false", none.path("exists").toString());
      client.error("BAD_REQUEST", "EXISTS", "{'username':'#x'}");
      client.error("BAD_REQUEST", "EXISTS", "{}");
    }
  }

  /// Uses its own servers, because it exhausts the limit of the address that all tests connect
  /// from.
  @ParameterizedTest
  @EnumSource(ServerRole.class)
  void existsRateLimitIsSharedByAllConnectionsToAServer(ServerRole role, @TempDir Path directory)
      throws Exception {
    List<RawClient> clients = new ArrayList<>();
    try (TestServers own = TestServers.start(directory, 3)) {
      String payload = username(own.newUser("sought").name());
      int number = own.number(role);
      String code = "OK";
      for (int i = 0; code.equals("OK"); i++) {
        assertTrue(i < LOOKUPS_MAX, "EXISTS is not rate-limited");
        if (i % LOOKUPS_PER_CONNECTION == 0) {
          clients.add(own.client(number));
        }
        code = AsyncRequest.code(clients.getLast().ask("EXISTS", payload));
      }
      assertEquals("RATE_LIMITED", code);
      try (RawClient elsewhere = own.client(number % 3 + 1)) {
        elsewhere.ok("EXISTS", payload);
      }
    } finally {
      for (RawClient client : clients) {
        client.close();
      }
    }
  }

  // ---- stored passwords

  @Test
  void noDatabaseContainsAPassword() throws Exception {
    TestUser alice = servers.newUser("stored");
    Set<String> stored = new HashSet<>();
    for (int number = 1; number <= servers.size(); number++) {
      try (RawClient client = servers.as(alice, number)) {
        client.ok("PREFERENCES", "{}", "'read':'linearizable'");
      }
      Path database = servers.config().directory(new ServerId(number)).resolve("holdfast.db");
      try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + database);
          PreparedStatement query =
              connection.prepareStatement("SELECT * FROM account WHERE username = ?")) {
        query.setString(1, alice.name());
        ResultSet row = query.executeQuery();
        assertTrue(row.next(), "server " + number + " has no such account");
        stored.add(row.getString("password_hash"));
        for (int column = 1; column <= row.getMetaData().getColumnCount(); column++) {
          assertFalse(String.valueOf(row.getString(column)).contains(PASSWORD));
        }
      }
    }
    // The hash is computed only once, so every server stores the same hash and salt.
    assertEquals(1, stored.size());
    assertTrue(stored.iterator().next().startsWith("$argon2id$"));
  }

  // ---- SET_PASSWORD

  @ParameterizedTest
  @EnumSource(ServerRole.class)
  void passwordChangeSignsOutAllOtherConnections(ServerRole role) throws IOException {
    TestUser alice = servers.newUser("pw");
    try (RawClient a = servers.as(alice, role);
        RawClient here = servers.as(alice, role);
        RawClient there = servers.as(alice, 3);
        RawClient unauthenticated = servers.client(2)) {
      JsonNode set = a.ok("SET_PASSWORD", passwords(PASSWORD, OTHER_PASSWORD));
      assertTrue(set.path("index").isString(), set::toString);
      for (RawClient other : new RawClient[] {here, there}) {
        RawClient.errorPayload("NOT_LOGGED_IN", other.push());
        other.error("NOT_LOGGED_IN", "USERS", "{}");
        other.ok("PING", "{}");
      }
      // The connection that changed the password stays logged in. The reply contains its new token.
      a.ok("USERS", "{}");
      // LOGIN reads the local database, which may lag.
      String since = "'min_index':'%s'".formatted(set.path("index").asString());
      unauthenticated.error(
          "BAD_CREDENTIALS", "LOGIN", "{'token':'%s'}".formatted(alice.token()), since);
      unauthenticated.error("BAD_CREDENTIALS", "LOGIN", credentials(alice.name()), since);
      unauthenticated.ok("LOGIN", "{'token':'%s'}".formatted(set.path("token").asString()));
      String fresh = "{'username':'%s','password':'%s'}".formatted(alice.name(), OTHER_PASSWORD);
      unauthenticated.ok("LOGIN", fresh);
      a.ok("SEND", say(alice, "note"));
      assertEquals("note", a.event("MESSAGE").path("text").asString());
    }
  }

  @ParameterizedTest
  @EnumSource(ServerRole.class)
  void retriedPasswordChangeIsAppliedOnce(ServerRole role) throws IOException {
    TestUser alice = servers.newUser("again");
    try (RawClient a = servers.as(alice, role)) {
      JsonNode first =
          a.ok("SET_PASSWORD", passwords(PASSWORD, OTHER_PASSWORD), "'request_id':'p1'");
      JsonNode again =
          a.ok("SET_PASSWORD", passwords(PASSWORD, OTHER_PASSWORD), "'request_id':'p1'");
      assertEquals(first.path("index"), again.path("index"));
      try (RawClient elsewhere = servers.client(2)) {
        elsewhere.ok("LOGIN", "{'token':'%s'}".formatted(first.path("token").asString()));
        JsonNode third =
            elsewhere.ok("SET_PASSWORD", passwords(PASSWORD, OTHER_PASSWORD), "'request_id':'p1'");
        assertEquals(first.path("index"), third.path("index"));
        elsewhere.ok("LOGIN", "{'token':'%s'}".formatted(third.path("token").asString()));
      }
      a.ok("PREFERENCES", "{}");
      // A password change also works with `ack: all`.
      JsonNode all =
          a.ok(
              "SET_PASSWORD",
              passwords(OTHER_PASSWORD, PASSWORD),
              "'request_id':'p2'",
              "'ack':'all'");
      assertTrue(all.path("acked").asInt() >= 2, all::toString);
      a.ok("PREFERENCES", "{}");
    }
  }

  @Test
  void requestsAfterAPasswordChangeAreHandledAfterIt() throws IOException {
    TestUser alice = servers.newUser("behind");
    try (RawClient a = servers.as(alice, ServerRole.BACKUP)) {
      String set = a.send("SET_PASSWORD", passwords(PASSWORD, OTHER_PASSWORD));
      String login =
          a.send(
              "LOGIN", "{'username':'%s','password':'%s'}".formatted(alice.name(), OTHER_PASSWORD));
      RawClient.okPayload(a.reply(set));
      RawClient.okPayload(a.reply(login));
    }
  }

  // ---- DELETE_ACCOUNT

  @ParameterizedTest
  @EnumSource(ServerRole.class)
  void messagesOfDeletedAccountAreKept(ServerRole role) throws IOException {
    TestUser alice = servers.newUser("gone");
    TestUser bob = servers.newUser("stays");
    String room = "#" + TestServers.freshName("left");
    try (RawClient a = servers.as(alice, role);
        RawClient here = servers.as(alice, 2);
        RawClient b = servers.as(bob, role)) {
      a.ok("CREATE_ROOM", "{'room':'%s'}".formatted(room));
      b.ok("JOIN_ROOM", "{'room':'%s'}".formatted(room));
      b.event("ROOM");
      a.ok("SEND", say(bob, "remember me"));
      b.event("MESSAGE");
      b.ok("SEND", say(alice, "I will"));
      b.event("MESSAGE");
      assertTrue(a.ok("DELETE_ACCOUNT", "{'password':'%s'}".formatted(PASSWORD)).has("index"));
      a.error("NOT_LOGGED_IN", "USERS", "{}");
      a.error("BAD_CREDENTIALS", "LOGIN", credentials(alice.name()));
      a.error("BAD_CREDENTIALS", "LOGIN", "{'token':'%s'}".formatted(alice.token()));
      a.error("USERNAME_TAKEN", "REGISTER", credentials(alice.name()));
      assertTrue(a.ok("EXISTS", username(alice.name())).path("exists").asBoolean());
      JsonNode last = here.push();
      while (last.path("type").asString().equals("MESSAGE")
          || last.path("type").asString().equals("ROOM")) {
        last = here.push();
      }
      RawClient.errorPayload("NOT_LOGGED_IN", last);
      JsonNode left = b.event("ROOM");
      assertEquals("left", left.path("change").asString());
      assertEquals(alice.name(), left.path("username").asString());
      JsonNode succession = b.event("ROOM");
      assertEquals("role", succession.path("change").asString());
      assertEquals("owner", succession.path("role").asString());
      assertEquals(bob.name(), succession.path("username").asString());
      JsonNode history = b.ok("HISTORY", with(alice)).path("messages");
      assertEquals("remember me", history.get(0).path("text").asString());
      assertTrue(history.get(0).path("sender_deleted").asBoolean());
      assertFalse(history.get(1).has("sender_deleted"));
      JsonNode listed = b.ok("CONVERSATIONS", "{}").path("conversations").get(0);
      assertEquals("@" + alice.name(), listed.path("conversation").asString());
      b.ok("MARK_READ", "{'conversation':'@%s','seq':2}".formatted(alice.name()));
      b.error("NO_SUCH_USER", "SEND", say(alice, "?"));
      b.error("NO_SUCH_USER", "BLOCK", username(alice.name()));
      b.error(
          "NO_SUCH_USER", "INVITE", "{'room':'%s','username':'%s'}".formatted(room, alice.name()));
      assertEquals(
          0, b.ok("USERS", "{'pattern':'%s'}".formatted(alice.name())).path("users").size());
    }
  }

  // ---- preferences

  @ParameterizedTest
  @EnumSource(ServerRole.class)
  void preferencesAreStoredForTheAccount(ServerRole role) throws IOException {
    TestUser alice = servers.newUser("prefs");
    try (RawClient a = servers.as(alice, role)) {
      assertEquals(0, a.ok("PREFERENCES", "{}").path("preferences").size());
      a.ok("SET_PREFERENCE", "{'name':'mute.#den','value':'yes'}");
      a.ok("SET_PREFERENCE", "{'name':'page','value':'20'}");
      a.ok("SET_PREFERENCE", "{'name':'page','value':'30'}");
      a.ok("SET_PREFERENCE", "{'name':'empty','value':''}");
      a.ok("SET_PREFERENCE", "{'name':'none'}");
      JsonNode all = a.ok("PREFERENCES", "{}").path("preferences");
      assertEquals("{\"empty\":\"\",\"mute.#den\":\"yes\",\"page\":\"30\"}", all.toString());
      a.ok("SET_PREFERENCE", "{'name':'page','value':null}");
      try (RawClient elsewhere = servers.as(alice, 3)) {
        JsonNode there = elsewhere.ok("PREFERENCES", "{}").path("preferences");
        assertEquals("{\"empty\":\"\",\"mute.#den\":\"yes\"}", there.toString());
      }
      a.error("BAD_REQUEST", "SET_PREFERENCE", "{'name':'No','value':'x'}");
      a.error("BAD_REQUEST", "SET_PREFERENCE", "{'name':'','value':'x'}");
      a.error(
          "BAD_REQUEST", "SET_PREFERENCE", "{'name':'%s','value':''}".formatted("n".repeat(65)));
      a.error(
          "BAD_REQUEST", "SET_PREFERENCE", "{'name':'n','value':'%s'}".formatted("v".repeat(257)));
    }
  }

  @Test
  void allPreferencesFitIntoOneReply() throws IOException {
    TestUser alice = servers.newUser("full");
    String value = "\ud83d\ude00".repeat(256);
    try (RawClient a = servers.as(alice, 1)) {
      String lastId = "";
      for (int i = 0; i < 100; i++) {
        String name = "%064d".formatted(i);
        lastId = a.send("SET_PREFERENCE", "{'name':'%s','value':'%s'}".formatted(name, value));
      }
      RawClient.okPayload(a.reply(lastId));
      a.error("LIMIT", "SET_PREFERENCE", "{'name':'one-more','value':'x'}");
      JsonNode all = a.ok("PREFERENCES", "{}").path("preferences");
      assertEquals(100, all.size());
      assertEquals(value, all.path("%064d".formatted(99)).asString());
    }
  }

  // ---- blocks

  @ParameterizedTest
  @EnumSource(ServerRole.class)
  void messageFromBlockedAccountIsRejected(ServerRole role) throws IOException {
    TestUser alice = servers.newUser("loud");
    TestUser bob = servers.newUser("calm");
    try (RawClient a = servers.as(alice, role);
        RawClient b = servers.as(bob, 1)) {
      a.ok("SEND", say(bob, "one"));
      b.event("MESSAGE");
      b.ok("BLOCK", username(alice.name()));
      b.ok("BLOCK", username(alice.name()));
      a.error("BLOCKED", "SEND", say(bob, "two"));
      b.ok("SEND", say(alice, "the other way is open"));
      JsonNode user =
          b.ok("USERS", "{'pattern':'%s'}".formatted(alice.name())).path("users").get(0);
      assertTrue(user.path("blocked").asBoolean());
      JsonNode seen = a.ok("USERS", "{'pattern':'%s'}".formatted(bob.name())).path("users").get(0);
      assertFalse(seen.has("blocked"), "USERS must not reveal the block to the blocked user");
      b.ok("UNBLOCK", username(alice.name()));
      b.ok("UNBLOCK", username(alice.name()));
      assertEquals(3, a.ok("SEND", say(bob, "three")).path("seq").asInt());
      b.error("NO_SUCH_USER", "BLOCK", username("nobody-at-all"));
      b.error("NO_SUCH_USER", "UNBLOCK", username("nobody-at-all"));
      b.error("BAD_REQUEST", "BLOCK", username(bob.name()));
    }
  }

  @Test
  void blockedAccountGetsNoReadReceiptsOrTypingOfTheBlocker() throws IOException {
    TestUser alice = servers.newUser("loud");
    TestUser bob = servers.newUser("calm");
    try (RawClient a = servers.as(alice, 1);
        RawClient b = servers.as(bob, 1);
        RawClient returning = servers.client(1)) {
      a.ok("SEND", say(bob, "one"));
      String cursor = a.event("MESSAGE").path("cursor").asString();
      b.event("MESSAGE");
      b.ok("BLOCK", username(alice.name()));
      b.ok("MARK_READ", "{'conversation':'@%s','seq':1}".formatted(alice.name()));
      b.event("READ");
      b.ok("TYPING", "{'conversation':'@%s'}".formatted(alice.name()));
      assertEquals(0, a.ok("CONVERSATIONS", "{}").at("/conversations/0/peer_read_seq").asInt(-1));
      b.ok("SEND", say(alice, "two"));
      assertEquals("MESSAGE", a.push().path("type").asString());
      returning.ok("LOGIN", "{'token':'%s','cursor':'%s'}".formatted(alice.token(), cursor));
      assertEquals("MESSAGE", returning.push().path("type").asString());
    }
  }

  // ---- presence

  @Test
  void contactsGetPresenceEvents() throws IOException {
    // Use an account that has never been online, so that its login causes an event.
    String alice = TestServers.freshName("comes");
    TestUser bob = servers.newUser("waits");
    TestUser carol = servers.newUser("does-not-know-alice");
    try (RawClient b = servers.as(bob, 1);
        RawClient c = servers.as(carol, 1)) {
      b.ok("REGISTER", credentials(alice));
      b.ok("SEND", "{'to':'@%s','text':'call me'}".formatted(alice));
      b.event("MESSAGE");
      try (RawClient a = servers.client(2)) {
        a.ok("LOGIN", credentials(alice));
        assertPresence(alice, true, b);
      }
      assertPresence(alice, false, b);
      c.ok("PING", "{}");
      assertFalse(c.hasPresence(), "only contacts receive presence events");
    }
  }

  /// A query during the visit may have shown the account as online.
  @Test
  void theEndOfAVeryShortVisitIsReported() throws IOException {
    TestUser bob = servers.newUser("waits");
    try (RawClient b = servers.as(bob, 1)) {
      List<String> visitors = new ArrayList<>();
      for (int i = 0; i < 5; i++) {
        visitors.add(TestServers.freshName("hurries"));
        b.ok("REGISTER", credentials(visitors.getLast()));
        b.ok("SEND", "{'to':'@%s','text':'call me'}".formatted(visitors.getLast()));
      }
      for (String visitor : visitors) {
        try (RawClient client = servers.client(1)) {
          client.ok("LOGIN", credentials(visitor));
        }
      }
      while (!visitors.isEmpty()) {
        JsonNode event = b.presence();
        if (!event.path("online").asBoolean()) {
          visitors.remove(event.path("username").asString());
        }
      }
    }
  }

  private static void assertPresence(String username, boolean online, RawClient client)
      throws IOException {
    JsonNode event = client.presence();
    assertEquals(username, event.path("username").asString());
    assertEquals(online, event.path("online").asBoolean());
  }
}
