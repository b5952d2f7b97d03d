package holdfast.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.protocol.TestServers.ServerRole;
import holdfast.protocol.TestServers.TestUser;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/// Tests that a former name keeps leading to its account or room, and to no other.
final class RenameTest {
  private static final String LINEARIZABLE = "'read':'linearizable'";

  private final String old = "#" + TestServers.freshName("old");
  private final String name = "#" + TestServers.freshName("new");
  private TestServers servers;
  private TestUser bobUser;
  private RawClient ann;
  private RawClient bob;

  @BeforeEach
  void signIn() throws Exception {
    servers = TestServers.shared();
    bobUser = servers.newUser("bob");
    ann = servers.as(servers.newUser("ann"), ServerRole.BACKUP);
    bob = servers.as(bobUser, ServerRole.BACKUP);
  }

  @AfterEach
  void close() throws IOException {
    ann.close();
    bob.close();
  }

  private static String room(String room, String more) {
    return "{'room':'%s'%s}".formatted(room, more);
  }

  private static String say(String to) {
    return "{'to':'%s','text':'hi'}".formatted(to);
  }

  private void rename(String from, String to) throws IOException {
    ann.ok("RENAME_ROOM", room(from, ",'name':'%s'".formatted(to)), "'ack':'all'");
  }

  private static JsonNode rooms(RawClient client, String pattern) throws IOException {
    return client.ok("ROOMS", "{'pattern':'%s'}".formatted(pattern), LINEARIZABLE).path("rooms");
  }

  private List<String> annsPreferences() throws IOException {
    return List.copyOf(
        ann.ok("PREFERENCES", "{}", LINEARIZABLE).path("preferences").propertyNames());
  }

  @Test
  void anAliasLeadsToItsRoomOnlyForThoseWhoMaySeeIt() throws IOException {
    ann.ok("CREATE_ROOM", room(old, ""));
    ann.ok("SET_PREFERENCE", "{'name':'mute.%s','value':'on'}".formatted(old));
    String since = "'since':'%s'".formatted(ann.ok("SEND", say(old)).path("index").asString());
    rename(old, name);
    ann.ok("SET_PRIVATE", room(old, ",'private':true"), "'ack':'all'");

    assertEquals(2, ann.ok("SEND", say(old), "'request_id':'a'", since).path("seq").asInt());
    assertEquals(name, rooms(ann, old).at("/0/room").asString());
    assertEquals(List.of("mute." + name), annsPreferences());
    assertTrue(rooms(bob, old).isEmpty());
    bob.error("NO_SUCH_ROOM", "SEND", say(old));

    ann.ok("DELETE_ROOM", room(name, ""));
    bob.error("ROOM_EXISTS", "CREATE_ROOM", room(old, ",'private':true"));
    ann.ok("CREATE_ROOM", room(old, ",'private':true"));
  }

  @Test
  void aWriteThatWaitedDoesNotReachAnOlderRoomThatTookTheName() throws IOException {
    ann.ok("CREATE_ROOM", room(old, ""));
    ann.ok("CREATE_ROOM", room(name, ""));
    assertFalse(rooms(ann, name).get(0).has("instance"));
    String since = "'since':'%s'".formatted(ann.ok("SEND", say(name)).path("index").asString());
    ann.ok("DELETE_ROOM", room(name, ""));
    rename(old, name);

    ann.error("NO_SUCH_ROOM", "SEND", say(name), "'request_id':'a'", since);
    ann.ok("SEND", say(old), "'request_id':'b'", since);
    assertTrue(rooms(ann, name).get(0).has("instance"));
  }

  @Test
  void renamingObeysTheServersRulesForNewNames() throws Exception {
    try (RawClient operator = servers.operator(1)) {
      String cluster = operator.ok("HELLO", "{}").path("cluster").asString();
      operator.error(
          "USERNAME_TAKEN",
          "RENAME_ACCOUNT",
          "{'username':'%s','name':'%s'}".formatted(bobUser.name(), cluster));
    }
    bob.ok("CREATE_ROOM", room(name, ",'private':true"));
    ann.ok("CREATE_ROOM", room(old, ""));
    String code = "ROOM_EXISTS";
    for (int i = 0; i < 100 && code.equals("ROOM_EXISTS"); i++) {
      code =
          ann.ask("RENAME_ROOM", room(old, ",'name':'%s'".formatted(name)))
              .at("/payload/code")
              .asString();
    }
    assertEquals("RATE_LIMITED", code);
  }

  @Test
  void failedLoginsStillCountAfterARename() throws Exception {
    String robert = TestServers.freshName("robert");
    try (RawClient guesser = servers.client(1);
        RawClient operator = servers.operator(1)) {
      String guess = "{'username':'%s','password':'wrong password'}";
      for (int i = 0; i < 5; i++) {
        guesser.error("BAD_CREDENTIALS", "LOGIN", guess.formatted(bobUser.name()));
      }
      operator.ok(
          "RENAME_ACCOUNT", "{'username':'%s','name':'%s'}".formatted(bobUser.name(), robert));
      guesser.error("RATE_LIMITED", "LOGIN", guess.formatted(robert));
    }
  }

  @Test
  void aRenamedAccountKeepsItsSessionsItsSignInAndItsConversations() throws Exception {
    String robert = TestServers.freshName("robert");
    String before = "@" + bobUser.name();
    ann.ok("SEND", say(before));
    ann.ok("SET_PREFERENCE", "{'name':'ignore','value':'%s'}".formatted(bobUser.name()));
    ann.ok("SET_PREFERENCE", "{'name':'mute.%s','value':'on'}".formatted(before));
    bob.ok("SET_PROFILE", "{'name':'Bob B'}");
    try (RawClient operator = servers.operator(1)) {
      operator.ok(
          "RENAME_ACCOUNT", "{'username':'%s','name':'%s'}".formatted(bobUser.name(), robert));
    }

    assertEquals(List.of("ignore", "mute.@" + robert), annsPreferences());
    assertEquals(robert, ann.ok("PREFERENCES", "{}").at("/preferences/ignore").asString());
    JsonNode profiles = ann.ok("PROFILES", "{'usernames':['%s']}".formatted(bobUser.name()));
    assertEquals("Bob B", profiles.at("/profiles/0/name").asString());
    assertEquals(2, ann.ok("SEND", say(before)).path("seq").asInt());
    bob.ok("SEND", say("@" + robert));
    try (RawClient again = servers.as(bobUser, ServerRole.BACKUP)) {
      JsonNode history =
          again.ok("HISTORY", "{'conversation':'%s'}".formatted(before), LINEARIZABLE);
      assertEquals(robert, history.at("/messages/0/sender").asString());
    }
  }
}
