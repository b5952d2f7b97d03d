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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/// Tests that a room outlives its members, and goes only when it is deleted on purpose.
final class RoomLifeTest {
  private static final String LINEARIZABLE = "'read':'linearizable'";

  private final String name = "#" + TestServers.freshName("life");
  private final String room = "{'room':'%s'}".formatted(name);
  private TestServers servers;
  private TestUser annUser;
  private TestUser bobUser;
  private RawClient ann;
  private RawClient bob;

  @BeforeEach
  void signIn() throws Exception {
    servers = TestServers.shared();
    annUser = servers.newUser("ann");
    bobUser = servers.newUser("bob");
    ann = servers.as(annUser, ServerRole.BACKUP);
    bob = servers.as(bobUser, ServerRole.BACKUP);
  }

  @AfterEach
  void close() throws IOException {
    ann.close();
    bob.close();
  }

  private void annCreates(boolean isPrivate) throws IOException {
    ann.ok("CREATE_ROOM", "{'room':'%s','private':%s}".formatted(name, isPrivate));
    ann.ok("SEND", say("minutes"));
  }

  private void bobJoins() throws IOException {
    ann.ok("INVITE", about(bobUser));
    bob.ok("JOIN_ROOM", room);
  }

  private String say(String text) {
    return "{'to':'%s','text':'%s'}".formatted(name, text);
  }

  private String about(TestUser user) {
    return "{'room':'%s','username':'%s'}".formatted(name, user.name());
  }

  private String message(int seq, String more) {
    return "{'conversation':'%s','seq':%d%s}".formatted(name, seq, more);
  }

  private List<String> texts(RawClient reader) throws IOException {
    return reader
        .ok("HISTORY", "{'conversation':'%s'}".formatted(name), LINEARIZABLE)
        .path("messages")
        .valueStream()
        .filter(message -> !message.path("deleted").asBoolean())
        .map(message -> message.path("text").asString())
        .toList();
  }

  private List<String> roles(RawClient reader) throws IOException {
    return reader
        .ok("MEMBERS", room, LINEARIZABLE)
        .path("members")
        .valueStream()
        .map(member -> member.path("role").asString())
        .toList();
  }

  private boolean isListed(RawClient reader) throws IOException {
    return !reader
        .ok("ROOMS", "{'pattern':'%s'}".formatted(name), LINEARIZABLE)
        .path("rooms")
        .isEmpty();
  }

  private static JsonNode departure(RawClient member) throws IOException {
    JsonNode frame;
    do {
      frame = member.push();
    } while (!List.of("left", "kicked").contains(frame.at("/payload/change").asString("")));
    return frame.path("payload");
  }

  @Test
  void helloSaysThatRoomsAreKept() throws IOException {
    assertTrue(ann.ok("HELLO", "{}").path("keeps_rooms").asBoolean());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theLastMemberReturnsToAPrivateRoomAsItsOwner(boolean isArchived) throws IOException {
    annCreates(true);
    if (isArchived) {
      ann.ok("SET_ROOM", "{'room':'%s','posting':'nobody'}".formatted(name));
    }
    ann.ok("LEAVE_ROOM", room);

    assertTrue(isListed(ann));
    assertFalse(isListed(bob));
    bob.error("NO_SUCH_ROOM", "JOIN_ROOM", room);
    bob.error("ROOM_EXISTS", "CREATE_ROOM", room);
    ann.ok("JOIN_ROOM", room);
    assertEquals(List.of("minutes"), texts(ann));
    assertEquals(List.of("owner"), roles(ann));
  }

  @Test
  void aVisitorOfAnEmptyPublicRoomCanNeitherDeleteItNorDisplaceItsOwner() throws IOException {
    annCreates(false);
    ann.ok("LEAVE_ROOM", room);

    for (int visit = 0; visit < 2; visit++) {
      bob.ok("JOIN_ROOM", room);
      assertEquals(List.of("minutes"), texts(bob));
      bob.error("FORBIDDEN", "DELETE_ROOM", room);
      bob.ok("LEAVE_ROOM", room);
    }
    ann.ok("JOIN_ROOM", room);
    assertEquals(List.of("owner"), roles(ann));
  }

  @Test
  void anAccountThatIsDeletedTakesOnlyTheNamedRoomsInWhichItIsAlone() throws IOException {
    annCreates(false);
    for (String other : List.of("-named", "-shared")) {
      ann.ok("CREATE_ROOM", "{'room':'%s%s'}".formatted(name, other));
      ann.ok("SEND", "{'to':'%s%s','text':'x'}".formatted(name, other));
    }
    bob.ok("JOIN_ROOM", "{'room':'%s-shared'}".formatted(name));

    ann.ok(
        "DELETE_ACCOUNT",
        "{'password':'%1$s','rooms':['%2$s-named','%2$s-shared','#no-such']}"
            .formatted(TestServers.PASSWORD, name));

    bob.ok("JOIN_ROOM", room);
    assertEquals(List.of("minutes"), texts(bob));
    bob.error("NO_SUCH_ROOM", "JOIN_ROOM", "{'room':'%s-named'}".formatted(name));
    bob.ok("SEND", "{'to':'%s-shared','text':'still here'}".formatted(name));
  }

  @Test
  void membersLearnOfADeletionEvenIfTheyWereOffline() throws IOException {
    annCreates(true);
    bobJoins();
    String cursor;
    try (RawClient device = servers.client(1)) {
      cursor =
          device.ok("LOGIN", "{'token':'%s'}".formatted(bobUser.token())).path("cursor").asString();
    }
    bob.error("FORBIDDEN", "DELETE_ROOM", room);

    ann.ok("DELETE_ROOM", room);

    try (RawClient device = servers.client(1)) {
      device.ok("LOGIN", "{'token':'%s','cursor':'%s'}".formatted(bobUser.token(), cursor));
      for (RawClient client : List.of(bob, device)) {
        JsonNode event = departure(client);
        assertEquals(bobUser.name(), event.path("username").asString());
        assertEquals(annUser.name(), event.path("by").asString());
        assertTrue(event.path("deleted").asBoolean());
      }
    }
    bob.error("NO_SUCH_ROOM", "HISTORY", "{'conversation':'%s'}".formatted(name));
  }

  @Test
  void aDeletionRemovesEveryMembersSettingsOfThatRoomOnly() throws IOException {
    annCreates(false);
    bobJoins();
    bob.ok("CREATE_ROOM", "{'room':'%s-other'}".formatted(name));
    ann.ok("SET_PREFERENCE", "{'name':'favourite.%s','value':'1'}".formatted(name));
    bob.ok("SET_PREFERENCE", "{'name':'mute.%s','value':'1'}".formatted(name));
    bob.ok("SET_PREFERENCE", "{'name':'mute.%s-other','value':'1'}".formatted(name));

    ann.ok("DELETE_ROOM", room);

    assertEquals(List.of(), preferenceNames(ann));
    assertEquals(List.of("mute." + name + "-other"), preferenceNames(bob));
  }

  private static List<String> preferenceNames(RawClient client) throws IOException {
    return List.copyOf(
        client.ok("PREFERENCES", "{}", LINEARIZABLE).path("preferences").propertyNames());
  }

  @Test
  void theNameOfAPrivateRoomDoesNotBecomeAPublicOneUnasked() throws IOException {
    annCreates(true);
    ann.ok("DELETE_ROOM", room);

    bob.error("ROOM_EXISTS", "CREATE_ROOM", "{'room':'%s','private':true}".formatted(name));
    ann.error("ROOM_EXISTS", "CREATE_ROOM", room);
    ann.ok("CREATE_ROOM", "{'room':'%s','private':true}".formatted(name));
    ann.ok("SET_PRIVATE", "{'room':'%s','private':false}".formatted(name));
  }

  @Test
  void aWriteThatWaitedDoesNotReachAnotherRoomOfTheSameName() throws IOException {
    annCreates(false);
    String before = "'since':'%s'".formatted(ann.ok("SEND", say("more")).path("index").asString());
    ann.ok("DELETE_ROOM", room);
    ann.ok("CREATE_ROOM", room);
    String after = "'since':'%s'".formatted(ann.ok("SEND", say("new")).path("index").asString());

    ann.error("NO_SUCH_ROOM", "SEND", say("secret"), "'request_id':'a'", before);
    ann.error("NO_SUCH_ROOM", "EDIT", message(1, ",'text':'secret'"), "'request_id':'b'", before);
    ann.error("NO_SUCH_ROOM", "DELETE", message(1, ""), "'request_id':'c'", before);
    ann.error("NO_SUCH_ROOM", "DELETE_ROOM", room, "'request_id':'d'", before);
    bob.ok("JOIN_ROOM", room, "'request_id':'e'", before);
    ann.ok("SEND", say("next"), "'request_id':'f'", after);
    assertEquals(List.of("new", "next"), texts(ann));
  }

  @Test
  void anAccountDeletionThatWaitedKeepsAnotherRoomOfTheSameName() throws IOException {
    annCreates(false);
    String before = "'since':'%s'".formatted(ann.ok("SEND", say("more")).path("index").asString());
    ann.ok("DELETE_ROOM", room);
    annCreates(false);

    String deletion = "{'password':'%s','rooms':['%s']}".formatted(TestServers.PASSWORD, name);
    ann.ok("DELETE_ACCOUNT", deletion, "'request_id':'a'", before);

    bob.ok("JOIN_ROOM", room);
    assertEquals(List.of("minutes"), texts(bob));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFormerMemberDeletesOnlyItsOwnMessages(boolean isPrivate) throws IOException {
    annCreates(isPrivate);
    bobJoins();
    bob.ok("SEND", say("oops"));
    bob.ok("LEAVE_ROOM", room);

    String refusal = isPrivate ? "NO_SUCH_ROOM" : "NOT_A_MEMBER";
    bob.error(refusal, "DELETE", message(1, ""));
    bob.error("NOT_A_MEMBER", "DELETE", message(2, ",'reason':'new text'"));
    bob.ok("DELETE", message(2, ""));
    assertEquals(List.of("minutes"), texts(ann));
  }

  @ParameterizedTest
  @ValueSource(strings = {"KICK", "BAN"})
  void aMemberWhoWasRemovedCannotDeleteItsMessages(String removal) throws IOException {
    annCreates(false);
    bobJoins();
    bob.ok("SEND", say("evidence"));
    ann.ok(removal, about(bobUser));

    bob.error("NOT_A_MEMBER", "DELETE", message(2, ""));
    assertEquals(List.of("minutes", "evidence"), texts(ann));
  }
}
