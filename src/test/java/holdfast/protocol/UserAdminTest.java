package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.protocol.TestServers.TestUser;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/// Tests user administration by operators: password resets, disabled accounts, announcements and
/// exports.
final class UserAdminTest {
  @TempDir private static Path tempDir;
  private static TestServers servers;

  @BeforeAll
  static void start() throws Exception {
    servers = TestServers.start(tempDir, 3);
  }

  @AfterAll
  static void stop() {
    servers.close();
  }

  private static String login(TestUser user, String password) {
    return "{'username':'%s','password':'%s'}".formatted(user.name(), password);
  }

  private static JsonNode pushedError(RawClient client) throws Exception {
    return client.event("ERROR");
  }

  @Test
  void oneTimePasswordCanOnlyBeUsedToSetANewPassword() throws Exception {
    TestUser alice = servers.newUser("alice");
    String reset = "{'username':'%s','password':'kibomu-tasole'}".formatted(alice.name());
    try (RawClient operator = servers.operator(1);
        RawClient before = servers.as(alice, 2);
        RawClient client = servers.client(3)) {
      JsonNode done = operator.ok("RESET_PASSWORD", reset, "'request_id':'reset'");
      assertTrue(pushedError(before).path("message").asString().contains("reset the password"));
      assertEquals(done, operator.ok("RESET_PASSWORD", reset, "'request_id':'reset'"));
      client.error("BAD_CREDENTIALS", "LOGIN", "{'token':'%s'}".formatted(alice.token()));
      client.error("BAD_CREDENTIALS", "LOGIN", login(alice, TestServers.PASSWORD));
      client.error("PASSWORD_EXPIRED", "LOGIN", login(alice, "kibomu-tasole"));
      String same =
          "{'username':'%s','old':'kibomu-tasole','new':'kibomu-tasole'}".formatted(alice.name());
      client.error("BAD_REQUEST", "SET_PASSWORD", same);
      String chosen =
          "{'username':'%s','old':'kibomu-tasole','new':'my own choice'}".formatted(alice.name());
      assertFalse(client.ok("SET_PASSWORD", chosen, "'request_id':'1'").has("token"));
      client.error("NOT_LOGGED_IN", "USERS", "{}");
      client.ok("LOGIN", login(alice, "my own choice"));
      client.error("BAD_CREDENTIALS", "LOGIN", login(alice, "kibomu-tasole"));
    }
  }

  /// Passwords are excluded from a request's digest, so an attacker could guess everything else in
  /// a duplicate request.
  @Test
  void unauthenticatedRetryOfAPasswordChangeRequiresTheNewPassword() throws Exception {
    TestUser alice = servers.newUser("alice");
    try (RawClient client = servers.as(alice, 1);
        RawClient attacker = servers.client(2)) {
      String change = "{'old':'%s','new':'my own choice'}".formatted(TestServers.PASSWORD);
      assertTrue(client.ok("SET_PASSWORD", change, "'request_id':'1'").has("token"));
      String guess = "{'username':'%s','old':'no idea','new':'whatever'}".formatted(alice.name());
      String retry = guess.replace("whatever", "my own choice");
      assertFalse(attacker.ok("SET_PASSWORD", retry, "'request_id':'1'").has("token"));
      for (String requestId : List.of("1", "2")) {
        attacker.error(
            "BAD_CREDENTIALS", "SET_PASSWORD", guess, "'request_id':'" + requestId + "'");
      }
      attacker.error("NOT_LOGGED_IN", "USERS", "{}");
    }
  }

  @Test
  void disabledAccountIsSignedOutAndCannotSignIn() throws Exception {
    TestUser bob = servers.newUser("bob");
    String name = "{'username':'%s'}".formatted(bob.name());
    try (RawClient operator = servers.operator(2);
        RawClient client = servers.as(bob, 1)) {
      client.ok("SEND", "{'to':'@%s','text':'mine'}".formatted(bob.name()));
      client.event("MESSAGE");
      operator.ok("DISABLE_ACCOUNT", name);
      assertTrue(pushedError(client).path("message").asString().contains("disabled"));
      client.error("FORBIDDEN", "LOGIN", login(bob, TestServers.PASSWORD));
      operator.ok("ENABLE_ACCOUNT", name);
      client.error("BAD_CREDENTIALS", "LOGIN", "{'token':'%s'}".formatted(bob.token()));
      client.ok("LOGIN", login(bob, TestServers.PASSWORD));
      String own = "{'conversation':'@%s'}".formatted(bob.name());
      assertEquals(1, client.ok("HISTORY", own).path("messages").size());
    }
  }

  /// Uses its own server, because other tests would see these announcements.
  @Test
  void announcementExpires() throws Exception {
    String brief = "the lift is out of order for a second";
    String lasting = "the lift is out of order for an hour";
    try (TestServers own = TestServers.start(Files.createDirectory(tempDir.resolve("own")), 1)) {
      TestUser away = own.newUser("away");
      try (RawClient operator = own.operator(1);
          RawClient later = own.client(1)) {
        operator.ok("ANNOUNCE", "{'text':'%s','seconds':1}".formatted(brief));
        operator.ok("ANNOUNCE", "{'text':'%s','seconds':3600}".formatted(lasting));
        Callable<String> logIn =
            () -> {
              // Cause a write, which advances the cluster time.
              own.newUser("clock");
              return later.ok("LOGIN", login(away, TestServers.PASSWORD)).toString();
            };
        String received =
            await()
                .pollInterval(Duration.ofMillis(200))
                .until(logIn, reply -> !reply.contains(brief));
        assertTrue(received.contains(lasting), received);
      }
    }
  }

  @Test
  void roomOfDisabledOwnerGetsANewOwnerAndOperatorCanAssignOne() throws Exception {
    TestUser leaver = servers.newUser("leaver");
    TestUser heir = servers.newUser("heir");
    TestUser other = servers.newUser("other");
    String room = "'room':'#heritage'";
    try (RawClient operator = servers.operator(2);
        RawClient owner = servers.as(leaver, 1);
        RawClient member = servers.as(heir, 1);
        RawClient later = servers.as(other, 1)) {
      owner.ok("CREATE_ROOM", "{%s,'private':true}".formatted(room));
      owner.ok("INVITE", "{%s,'username':'%s'}".formatted(room, heir.name()));
      member.ok("JOIN_ROOM", "{%s}".formatted(room));
      operator.ok("DISABLE_ACCOUNT", "{'username':'%s'}".formatted(leaver.name()));
      member.ok("BAN", "{%s,'username':'%s'}".formatted(room, other.name()));
      operator.ok("GIVE_ROOM", "{%s,'username':'%s'}".formatted(room, other.name()));
      later.discardEvents();
      later.ok("KICK", "{%s,'username':'%s'}".formatted(room, heir.name()));
      JsonNode accounts = operator.ok("ACCOUNTS", "{'pattern':'%s'}".formatted(leaver.name()));
      assertTrue(
          accounts.path("accounts").path(0).path("disabled").asBoolean(), accounts::toString);
    }
  }

  @Test
  void announcementReachesConnectedAndLaterClients() throws Exception {
    TestUser here = servers.newUser("here");
    TestUser away = servers.newUser("away");
    TestUser back = servers.newUser("back");
    String cursor;
    try (RawClient client = servers.client(1)) {
      cursor =
          client.ok("LOGIN", "{'token':'%s'}".formatted(back.token())).path("cursor").asString();
    }
    // `client` and `later` use the same server. Once `client` has the event, that server has
    // applied the announcement and includes it in the LOGIN reply.
    try (RawClient operator = servers.operator(3);
        RawClient client = servers.as(here, 2);
        RawClient later = servers.client(2);
        RawClient resumed = servers.client(3)) {
      operator.ok("ANNOUNCE", "{'text':'restart at six'}");
      assertEquals("restart at six", client.event("ANNOUNCEMENT").path("text").asString());
      JsonNode login = later.ok("LOGIN", "{'token':'%s'}".formatted(away.token()));
      assertEquals("restart at six", login.path("announcements").get(0).path("text").asString());
      JsonNode again =
          resumed.ok("LOGIN", "{'token':'%s','cursor':'%s'}".formatted(back.token(), cursor));
      assertFalse(again.has("announcements"));
      assertEquals("restart at six", resumed.event("ANNOUNCEMENT").path("text").asString());
      JsonNode synced = resumed.ok("SYNC", "{'cursor':'%s'}".formatted(cursor));
      assertTrue(synced.has("cursor"));
    }
  }

  @Test
  void exportContainsTheMessagesThatTheAccountSentAndReceived() throws Exception {
    TestUser carol = servers.newUser("carol");
    TestUser dave = servers.newUser("dave");
    TestUser eve = servers.newUser("eve");
    String room = "#" + TestServers.freshName("den");
    try (RawClient c = servers.as(carol, 1);
        RawClient d = servers.as(dave, 1);
        RawClient e = servers.as(eve, 1);
        RawClient operator = servers.operator(1)) {
      d.ok("CREATE_ROOM", "{'room':'%s'}".formatted(room));
      d.ok("SEND", "{'to':'%s','text':'before her time'}".formatted(room));
      c.ok("JOIN_ROOM", "{'room':'%s'}".formatted(room));
      d.ok("SEND", "{'to':'%s','text':'welcome'}".formatted(room));
      c.ok("SEND", "{'to':'@%s','text':'hi dave'}".formatted(dave.name()));
      d.ok("SEND", "{'to':'@%s','text':'hi carol'}".formatted(carol.name()));
      e.ok("SEND", "{'to':'@%s','text':'a secret'}".formatted(dave.name()));
      c.ok("SET_PREFERENCE", "{'name':'theme','value':'dark'}");
      String name = "'username':'" + carol.name() + "'";
      JsonNode page = operator.ok("EXPORT_ACCOUNT", "{" + name + "}");
      assertEquals("dark", page.path("account").path("preferences").path("theme").asString());
      assertEquals(room, page.path("account").path("rooms").get(0).path("room").asString());
      List<String> texts = new ArrayList<>();
      while (page.has("next")) {
        page =
            operator.ok(
                "EXPORT_ACCOUNT",
                "{%s,'after':'%s'}".formatted(name, page.path("next").asString()));
        page.path("messages").forEach(m -> texts.add(m.path("text").asString()));
      }
      assertEquals(List.of("welcome", "hi dave", "hi carol"), texts);
    }
  }
}
