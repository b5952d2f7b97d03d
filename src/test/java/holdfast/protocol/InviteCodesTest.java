package holdfast.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.protocol.TestServers.TestUser;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/// Tests registration modes and invite codes on a running cluster. `InviteRulesTest` covers the
/// rules in detail.
final class InviteCodesTest {
  private static final int GUESSES_MAX = 100;

  private static TestServers servers;
  private static TestUser owner;

  @BeforeAll
  static void start(@TempDir Path tempDir) throws Exception {
    servers = TestServers.start(tempDir, 3);
    owner = servers.newUser("owner");
  }

  @AfterAll
  static void stop() {
    servers.close();
  }

  private static String withCode(String name, String code) {
    return "{'username':'%s','password':'%s','invite_code':'%s'}"
        .formatted(name, TestServers.PASSWORD, code);
  }

  private static String fresh() {
    return TestServers.freshName("kibomu-tasole-refina");
  }

  /// `open` reads the mode from STATUS right after it has changed it.
  @Test
  void statusAndHelloShowANewModeOnceItIsAcknowledged() throws Exception {
    try (RawClient operator = servers.operator(1)) {
      for (String mode : List.of("closed", "team", "open")) {
        operator.ok("SET_REGISTRATION", "{'registration':'%s'}".formatted(mode));
        assertEquals(mode, operator.ok("STATUS", "{}").path("sign_up").asString());
        assertEquals(mode, operator.ok("HELLO", "{}").path("registration").asString());
      }
    }
  }

  /// A change takes effect on every server immediately, whichever server the operator sent it to.
  @Test
  void operatorOpensAndClosesRegistration() throws Exception {
    String code = fresh();
    String name = TestServers.freshName("invited");
    try (RawClient operator = servers.operator(1)) {
      operator.ok("SET_REGISTRATION", "{'registration':'invite'}");
      try (RawClient client = servers.client(2)) {
        String alone = TestServers.credentials(TestServers.freshName("alone"));
        JsonNode rejected = client.error("INVITE_CODE_NEEDED", "REGISTER", alone);
        assertTrue(rejected.path("message").asString().contains("ask an administrator"));
        operator.ok(
            "ISSUE_INVITE_CODE", "{'invite_code':'%s'}".formatted(code), "'request_id':'i'");
        operator.ok(
            "ISSUE_INVITE_CODE", "{'invite_code':'%s'}".formatted(code), "'request_id':'i'");
        JsonNode first = client.ok("REGISTER", withCode(name, code), "'request_id':'r'");
        assertEquals(first, client.ok("REGISTER", withCode(name, code), "'request_id':'r'"));
        client.ok("LOGIN", TestServers.credentials(name));
        String late = withCode(TestServers.freshName("late"), code);
        client.error("INVITE_CODE_NEEDED", "REGISTER", late);
        operator.ok("SET_REGISTRATION", "{'registration':'closed'}");
        client.error("FORBIDDEN", "REGISTER", alone, "'min_index':null");
        String created = TestServers.freshName("created");
        operator.ok(
            "CREATE_ACCOUNT", "{'username':'%s','password':'one-time-word'}".formatted(created));
        client.error(
            "PASSWORD_EXPIRED",
            "LOGIN",
            "{'username':'%s','password':'one-time-word'}".formatted(created));
      } finally {
        operator.ok("SET_REGISTRATION", "{'registration':'open'}");
      }
    }
  }

  @Test
  void inTeamModeTheCodeOfARoomsOwnerAdmitsOnlyExistingUsers(@TempDir Path directory)
      throws Exception {
    String own = fresh();
    String official = fresh();
    try (TestServers team = TestServers.start(directory, 1);
        RawClient inviter = team.as(team.newUser("inviter"), 1);
        RawClient known = team.as(team.newUser("known"), 1);
        RawClient operator = team.operator(1);
        RawClient client = team.client(1)) {
      operator.ok("SET_REGISTRATION", "{'registration':'team'}");
      operator.ok("ISSUE_INVITE_CODE", "{'invite_code':'%s','uses':1000}".formatted(official));
      inviter.ok("CREATE_ROOM", "{'room':'#den'}");
      inviter.ok("SET_INVITE_CODE", "{'invite_code':'%s','room':'#den'}".formatted(own));
      inviter.error("FORBIDDEN", "ISSUE_INVITE_CODE", "{'invite_code':'%s'}".formatted(fresh()));
      client.error("INVITE_CODE_NEEDED", "REGISTER", TestServers.credentials("new"));
      client.error("FORBIDDEN", "REGISTER", withCode("new", own));
      client.ok("REGISTER", withCode("new", official));
      known.ok("USE_INVITE_CODE", "{'invite_code':'%s'}".formatted(own));
    }
  }

  @Test
  void roomInviteCodeAddsTheUserToTheRoom() throws Exception {
    String room = "#" + TestServers.freshName("den");
    String code = fresh();
    String name = TestServers.freshName("newcomer");
    TestUser known = servers.newUser("known");
    try (RawClient client = servers.as(owner, 1)) {
      client.ok("CREATE_ROOM", "{'room':'%s','private':true}".formatted(room));
      client.ok(
          "SET_INVITE_CODE",
          "{'invite_code':'%s','room':'%s','uses':2}"
              .formatted(code.toUpperCase(Locale.ROOT), room));
      client.event("ROOM");
      try (RawClient newcomer = servers.client(2)) {
        JsonNode invitation = newcomer.ok("INVITATION", "{'invite_code':'%s'}".formatted(code));
        assertEquals(room, invitation.path("room").asString());
        assertEquals(owner.name(), invitation.path("by").asString());
        newcomer.ok("REGISTER", withCode(name, code));
        assertEquals(name, client.event("ROOM").path("username").asString());
        newcomer.ok("LOGIN", TestServers.credentials(name));
        newcomer.ok("SEND", "{'to':'%s','text':'hello'}".formatted(room));
      }
      try (RawClient other = servers.as(known, 3)) {
        String use = "{'invite_code':'%s'}".formatted(code);
        other.ok("USE_INVITE_CODE", use, "'request_id':'u'");
        other.ok("USE_INVITE_CODE", use, "'request_id':'u'");
        assertEquals(room, other.event("ROOM").path("room").asString());
      }
    }
  }

  @Test
  void ownersAndOperatorsCanListAndRevokeCodes() throws Exception {
    String room = "#" + TestServers.freshName("club");
    String code = fresh();
    try (RawClient client = servers.as(owner, 1);
        RawClient operator = servers.operator(2)) {
      client.ok("CREATE_ROOM", "{'room':'%s'}".formatted(room));
      String inRoom = "{'room':'%s'}".formatted(room);
      client.ok(
          "SET_INVITE_CODE", "{'invite_code':'%s','room':'%s','uses':3}".formatted(code, room));
      operator.ok("ISSUE_INVITE_CODE", "{'invite_code':'%s','room':'%s'}".formatted(fresh(), room));
      JsonNode codes = client.ok("INVITE_CODES", inRoom, "'read':'linearizable'").path("codes");
      assertEquals(2, codes.size());
      JsonNode own = codes.path(codes.path(0).has("by") ? 0 : 1);
      assertEquals(owner.name(), own.path("by").asString());
      assertEquals(3, own.path("uses").asInt());
      assertFalse(codes.toString().contains(code), "the list must not reveal the code");

      List<String> ids = new ArrayList<>();
      String after = "";
      JsonNode page;
      do {
        page = operator.ok("ALL_INVITE_CODES", "{'limit':1%s}".formatted(after));
        ids.add(page.path("codes").path(0).path("id").asString());
        after = ",'after':'%s'".formatted(ids.getLast());
      } while (page.path("more").asBoolean());
      assertTrue(ids.contains(own.path("id").asString()), ids::toString);
      assertEquals(ids.stream().distinct().toList(), ids);

      for (JsonNode each : codes) {
        String id = each.path("id").asString();
        client.ok(
            "SET_INVITE_CODE", "{'invite_code':'%s','room':'%s','uses':0}".formatted(id, room));
      }
      assertEquals(0, client.ok("INVITE_CODES", inRoom).path("codes").size());
      try (RawClient newcomer = servers.client(3)) {
        String late = withCode(TestServers.freshName("late"), code);
        newcomer.error("INVITE_CODE_NEEDED", "REGISTER", late, "'read':'linearizable'");
      }
    }
  }

  @Test
  void guessesAreRateLimited() throws IOException {
    TestUser guesser = servers.newUser("guesser");
    try (RawClient client = servers.as(guesser, 1)) {
      for (int i = 0; i < GUESSES_MAX; i++) {
        client.error("INVITE_CODE_NEEDED", "USE_INVITE_CODE", guess());
      }
      client.error("RATE_LIMITED", "USE_INVITE_CODE", guess());
    }
  }

  private static String guess() {
    return "{'invite_code':'%s'}".formatted(fresh());
  }
}
