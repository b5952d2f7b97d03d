package holdfast.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.protocol.TestServers.ServerRole;
import holdfast.protocol.TestServers.TestUser;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import tools.jackson.databind.JsonNode;

/// Tests invitations, kicks, roles, topics and pins, on the primary and on a backup.
final class RoomRolesTest {
  private static TestServers servers;
  private static TestUser alice;
  private static TestUser bob;
  private static TestUser carol;

  @BeforeAll
  static void start() throws Exception {
    servers = TestServers.shared();
    alice = servers.newUser("alice");
    bob = servers.newUser("bob");
    carol = servers.newUser("carol");
  }

  private static String room(String name) {
    return "{'room':'" + name + "'}";
  }

  private static String fresh() {
    return "#" + TestServers.freshName("room");
  }

  private static String about(String room, TestUser user) {
    return "{'room':'%s','username':'%s'}".formatted(room, user.name());
  }

  private static String role(String room, TestUser user, String role) {
    return "{'room':'%s','username':'%s','role':'%s'}".formatted(room, user.name(), role);
  }

  private static String topic(String room, String topic) {
    return "{'room':'%s','topic':'%s'}".formatted(room, topic);
  }

  private static JsonNode assertChange(
      RawClient client, String room, String change, TestUser user, TestUser by) throws IOException {
    JsonNode event = client.event("ROOM");
    assertEquals(room, event.path("room").asString(), event::toString);
    assertEquals(change, event.path("change").asString(), event::toString);
    assertEquals(user.name(), event.path("username").asString(), event::toString);
    assertEquals(by.name(), event.path("by").asString(), event::toString);
    assertEquals(change.equals("role"), event.has("role"), event::toString);
    assertEquals(change.equals("topic"), event.has("topic"), event::toString);
    return event;
  }

  private static Map<String, String> roles(RawClient client, String name) throws IOException {
    Map<String, String> roles = new TreeMap<>();
    client
        .ok("MEMBERS", room(name))
        .path("members")
        .forEach(m -> roles.put(m.path("username").asString(), m.path("role").asString()));
    return roles;
  }

  @ParameterizedTest
  @EnumSource(ServerRole.class)
  void aPrivateRoomIsOpenToInvitedAccounts(ServerRole serverRole) throws IOException {
    String name = fresh();
    try (RawClient a = servers.as(alice, serverRole);
        RawClient b = servers.as(bob, 1);
        RawClient b2 = servers.as(bob, 2)) {
      a.ok("CREATE_ROOM", "{'room':'%s','private':true}".formatted(name));
      assertChange(a, name, "created", alice, alice);
      b.error("NO_SUCH_ROOM", "JOIN_ROOM", room(name));
      a.ok("INVITE", about(name, bob));
      for (RawClient recipient : List.of(a, b, b2)) {
        assertChange(recipient, name, "invited", bob, alice);
      }
      assertEquals(name, b.ok("CONVERSATIONS", "{}").path("invited").path(0).asString());
      a.ok("INVITE", about(name, bob));
      JsonNode listed = b.ok("ROOMS", "{'pattern':'" + name + "'}").path("rooms").get(0);
      assertTrue(listed.path("invited").asBoolean());
      assertFalse(listed.path("member").asBoolean());
      b.error("NOT_A_MEMBER", "MEMBERS", room(name));
      b.error("NOT_A_MEMBER", "HISTORY", "{'conversation':'" + name + "'}");
      b.ok("JOIN_ROOM", room(name));
      for (RawClient recipient : List.of(a, b, b2)) {
        assertChange(recipient, name, "joined", bob, bob);
      }
      JsonNode own = b.ok("ROOMS", "{'pattern':'" + name + "'}").path("rooms").get(0);
      assertFalse(own.has("invited"));
      b.error("FORBIDDEN", "INVITE", about(name, carol));
      a.error("NO_SUCH_USER", "INVITE", "{'room':'%s','username':'nobody-x'}".formatted(name));
      a.error("NO_SUCH_ROOM", "INVITE", about("#nowhere-at-all", carol));
      // A kick revokes an unused invitation.
      a.ok("INVITE", about(name, carol));
      a.ok("KICK", about(name, carol));
      try (RawClient c = servers.as(carol, serverRole)) {
        c.error("NO_SUCH_ROOM", "JOIN_ROOM", room(name));
        c.error("NO_SUCH_ROOM", "INVITE", about(name, carol));
        c.error("NO_SUCH_ROOM", "SET_TOPIC", topic(name, "x"));
        c.error("NO_SUCH_ROOM", "KICK", about(name, bob));
        c.error("NO_SUCH_ROOM", "SET_ROLE", role(name, bob, "owner"));
      }
    }
  }

  @ParameterizedTest
  @EnumSource(ServerRole.class)
  void kickedAccountLosesAccessImmediately(ServerRole serverRole) throws IOException {
    String name = fresh();
    try (RawClient a = servers.as(alice, serverRole);
        RawClient b = servers.as(bob, 2)) {
      a.ok("CREATE_ROOM", room(name));
      b.ok("JOIN_ROOM", room(name));
      b.event("ROOM");
      a.error("NOT_A_MEMBER", "KICK", about(name, carol));
      b.error("FORBIDDEN", "KICK", about(name, alice));
      a.error("FORBIDDEN", "KICK", about(name, alice));
      a.ok("KICK", about(name, bob));
      assertChange(b, name, "kicked", bob, alice);
      b.error("NOT_A_MEMBER", "SEND", "{'to':'%s','text':'?'}".formatted(name));
      a.ok("SEND", "{'to':'%s','text':'he is gone'}".formatted(name));
      // Bob gets no more events of the room: his next event is a direct message.
      b.ok("SEND", "{'to':'@%s','text':'why?'}".formatted(alice.name()));
      assertEquals("why?", b.event("MESSAGE").path("text").asString());
      // A kicked user can rejoin a public room.
      b.ok("JOIN_ROOM", room(name));
      assertEquals(Map.of(alice.name(), "owner", bob.name(), "member"), roles(b, name));
    }
  }

  @ParameterizedTest
  @EnumSource(ServerRole.class)
  void membersAreNotifiedOfPinsAndCanListThem(ServerRole serverRole) throws IOException {
    String name = fresh();
    try (RawClient a = servers.as(alice, serverRole);
        RawClient b = servers.as(bob, 1)) {
      a.ok("CREATE_ROOM", room(name));
      a.event("ROOM");
      b.ok("JOIN_ROOM", room(name));
      a.event("ROOM");
      b.event("ROOM");
      a.ok("SEND", "{'to':'%s','text':'the plan'}".formatted(name));
      a.event("MESSAGE");
      b.event("MESSAGE");
      String first = "{'room':'%s','seq':1}".formatted(name);
      a.ok("PIN", first);
      for (RawClient recipient : List.of(a, b)) {
        assertEquals(1, assertChange(recipient, name, "pinned", alice, alice).path("seq").asInt());
      }
      JsonNode pins = b.ok("PINS", room(name)).path("messages");
      assertEquals(1, pins.size());
      assertEquals("the plan", pins.get(0).path("text").asString());
      a.ok("UNPIN", first);
      assertChange(b, name, "unpinned", alice, alice);
      assertEquals(0, b.ok("PINS", room(name)).path("messages").size());
    }
  }

  @Tag("slow")
  @Test
  void savedMessagesArePrivateAndUnreadableOnesDoNotCountTowardsTheLimit() throws Exception {
    String name = fresh();
    int limit = 200;
    String save = "{'conversation':'" + name + "','seq':%d,'remove':%b}";
    try (RawClient a = servers.as(servers.newUser("saver"), 1);
        RawClient b = servers.as(servers.newUser("saver"), 2)) {
      a.ok("CREATE_ROOM", room(name));
      b.ok("JOIN_ROOM", room(name));
      for (int seq = 1; seq <= limit + 1; seq++) {
        a.ok("SEND", "{'to':'%s','text':'line %d'}".formatted(name, seq));
      }
      for (int seq = 1; seq <= limit; seq++) {
        b.ok("SAVE", save.formatted(seq, false));
      }
      assertEquals(
          "LIMIT",
          b.ask("SAVE", save.formatted(limit + 1, false)).path("payload").path("code").asString());
      a.ok("DELETE", "{'conversation':'%s','seq':7}".formatted(name));
      b.ok("SAVE", save.formatted(limit + 1, false));
      b.ok("SAVE", save.formatted(9, true));
      assertEquals(
          IntStream.rangeClosed(1, limit + 1)
              .filter(seq -> seq != 7 && seq != 9)
              .boxed()
              .toList()
              .reversed(),
          savedBy(b));
      assertEquals(List.of(), savedBy(a));
      b.ok("LEAVE_ROOM", room(name));
      assertEquals(List.of(), savedBy(b));
    }
  }

  private static List<Integer> savedBy(RawClient client) throws IOException {
    List<Integer> found = new ArrayList<>();
    String next = "";
    do {
      JsonNode page = client.ok("SAVED", next.isEmpty() ? "{}" : "{'before':'" + next + "'}");
      page.path("messages").forEach(message -> found.add(message.path("seq").asInt()));
      next = page.path("next").asString("");
    } while (!next.isEmpty());
    return found;
  }

  @Test
  void pinsThatAreTooLongForOneFrameComeInPages() throws IOException {
    String name = fresh();
    // In UTF-8, twelve such messages exceed one frame.
    String text = "\u6f22".repeat(8_000);
    try (RawClient a = servers.as(alice, 1)) {
      a.ok("CREATE_ROOM", room(name));
      for (int seq = 1; seq <= 12; seq++) {
        a.ok("SEND", "{'to':'%s','text':'%s'}".formatted(name, text));
        a.ok("PIN", "{'room':'%s','seq':%d}".formatted(name, seq));
      }
      List<Integer> found = new ArrayList<>();
      String next = "";
      int pages = 0;
      do {
        String before = next.isEmpty() ? "" : ",'before':'" + next + "'";
        JsonNode page = a.ok("PINS", "{'room':'%s'%s}".formatted(name, before));
        page.path("messages").forEach(pin -> found.add(pin.path("seq").asInt()));
        next = page.path("next").asString("");
        pages++;
      } while (!next.isEmpty());
      assertEquals(2, pages);
      assertEquals(List.of(12, 11, 10, 9, 8, 7, 6, 5, 4, 3, 2, 1), found);
    }
  }

  @ParameterizedTest
  @EnumSource(ServerRole.class)
  void onlyModeratorsAndOwnersSetRolesAndTopics(ServerRole serverRole) throws IOException {
    String name = fresh();
    try (RawClient a = servers.as(alice, serverRole);
        RawClient b = servers.as(bob, 1)) {
      a.ok("CREATE_ROOM", room(name));
      a.event("ROOM");
      b.ok("JOIN_ROOM", room(name));
      a.event("ROOM");
      b.event("ROOM");
      b.error("FORBIDDEN", "SET_TOPIC", topic(name, "mine"));
      b.error("FORBIDDEN", "SET_ROLE", role(name, bob, "owner"));
      b.error("FORBIDDEN", "INVITE", about(name, carol));
      a.error("BAD_REQUEST", "SET_ROLE", role(name, bob, "king"));
      a.error("BAD_REQUEST", "SET_TOPIC", topic(name, "x".repeat(513)));
      a.error("BAD_REQUEST", "SET_TOPIC", room(name));
      a.ok("SET_ROLE", role(name, bob, "moderator"));
      for (RawClient recipient : List.of(a, b)) {
        JsonNode event = assertChange(recipient, name, "role", bob, alice);
        assertEquals("moderator", event.path("role").asString());
      }
      a.ok("SET_ROLE", role(name, bob, "moderator"));
      b.ok("SET_TOPIC", topic(name, "ours"));
      for (RawClient recipient : List.of(a, b)) {
        assertEquals(
            "ours", assertChange(recipient, name, "topic", bob, bob).path("topic").asString());
      }
      b.ok("SET_TOPIC", topic(name, "ours"));
      assertEquals(
          "ours",
          a.ok("ROOMS", "{'pattern':'" + name + "'}")
              .path("rooms")
              .get(0)
              .path("topic")
              .asString());
      b.error("FORBIDDEN", "SET_ROLE", role(name, bob, "owner"));
      a.error("NOT_A_MEMBER", "SET_ROLE", role(name, carol, "owner"));
      // The last owner steps down, and the moderator becomes owner.
      a.ok("SET_ROLE", role(name, alice, "member"));
      for (RawClient recipient : List.of(a, b)) {
        assertEquals(
            "member", assertChange(recipient, name, "role", alice, alice).path("role").asString());
        assertEquals(
            "owner", assertChange(recipient, name, "role", bob, alice).path("role").asString());
      }
      assertEquals(Map.of(alice.name(), "member", bob.name(), "owner"), roles(a, name));
      a.ok("LEAVE_ROOM", room(name));
      b.error("FORBIDDEN", "SET_ROLE", role(name, bob, "member"));
    }
  }

  @Test
  void missedInvitationsKicksAndRolesAreSentLater() throws IOException {
    String open = fresh();
    String closed = fresh();
    try (RawClient a = servers.as(alice, 1)) {
      a.ok("CREATE_ROOM", room(open));
      a.ok("CREATE_ROOM", "{'room':'%s','private':true}".formatted(closed));
      String cursor;
      try (RawClient b = servers.as(bob, 2)) {
        b.ok("JOIN_ROOM", room(open));
        cursor = b.event("ROOM").path("cursor").asString();
      }
      a.ok("SET_TOPIC", topic(open, "while you were out"));
      a.ok("SET_ROLE", role(open, bob, "moderator"));
      a.ok("SET_TOPIC", topic(closed, "not for you"));
      a.ok("INVITE", about(closed, bob));
      a.ok("SET_TOPIC", topic(closed, "nor this"));
      String last = a.ok("KICK", about(open, bob)).path("index").asString();
      a.ok("SET_TOPIC", topic(open, "nor that"));
      for (int number = 1; number <= servers.size(); number++) {
        try (RawClient b = servers.client(number)) {
          String login = "{'token':'%s','cursor':'%s'}".formatted(bob.token(), cursor);
          b.ok("LOGIN", login, "'min_index':'%s'".formatted(last));
          List<String> changes = new ArrayList<>();
          for (int i = 0; i < 3; i++) {
            JsonNode event = b.event("ROOM");
            changes.add(event.path("room").asString() + " " + event.path("change").asString());
          }
          assertEquals(List.of(open + " role", closed + " invited", open + " kicked"), changes);
          b.ok("SEND", "{'to':'@%s','text':'mark'}".formatted(bob.name()));
          assertEquals("mark", nextMessage(b).path("text").asString());
        }
      }
    }
  }

  /// Returns the next event, which must be a message and not a room event.
  private static JsonNode nextMessage(RawClient client) throws IOException {
    return client.event("MESSAGE");
  }
}
