package holdfast.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.protocol.TestServers.ServerRole;
import holdfast.protocol.TestServers.TestUser;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import tools.jackson.databind.JsonNode;

/// Tests the effects and events of EDIT, DELETE, REACT and mentions, on the primary and on a
/// backup.
final class MessageChangesTest {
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

  /// Creates a room that alice owns and bob has joined.
  private static String room() throws IOException {
    String room = "#" + TestServers.freshName("changes");
    try (RawClient owner = servers.as(alice, 1);
        RawClient member = servers.as(bob, 1)) {
      owner.ok("CREATE_ROOM", "{'room':'" + room + "'}");
      member.ok("JOIN_ROOM", "{'room':'" + room + "'}", "'read':'local'");
    }
    return room;
  }

  private static void say(RawClient client, String to, String text) throws IOException {
    client.ok("SEND", "{'to':'%s','text':'%s'}".formatted(to, text));
  }

  private static String at(String conversation, long seq, String more) {
    return "{'conversation':'%s','seq':%d%s}".formatted(conversation, seq, more);
  }

  private static List<JsonNode> history(RawClient client, String conversation) throws IOException {
    return client
        .ok("HISTORY", "{'conversation':'" + conversation + "'}", "'read':'linearizable'")
        .path("messages")
        .values()
        .stream()
        .toList();
  }

  @ParameterizedTest
  @EnumSource(ServerRole.class)
  void anEditIsSentAsAnEventAndStored(ServerRole role) throws IOException {
    String room = room();
    try (RawClient writer = servers.as(alice, role);
        RawClient reader = servers.as(bob, role)) {
      say(writer, room, "helo");
      reader.event("MESSAGE");
      assertTrue(writer.ok("EDIT", at(room, 1, ",'text':'hello'")).path("index").isString());
      JsonNode received = reader.event("MESSAGE_EDITED");
      assertEquals(room, received.path("conversation").asString());
      assertEquals(1, received.path("seq").asInt());
      assertEquals("hello", received.path("text").asString());
      assertTrue(received.path("edited").isIntegralNumber(), received::toString);
      JsonNode shown = history(reader, room).getFirst();
      assertEquals("hello", shown.path("text").asString());
      assertEquals(received.path("edited"), shown.path("edited"));
      writer.event("MESSAGE");
      assertEquals(received, writer.event("MESSAGE_EDITED"));
    }
  }

  @ParameterizedTest
  @EnumSource(ServerRole.class)
  void deletedMessageIsATombstoneForAllMembers(ServerRole role) throws IOException {
    String room = room();
    try (RawClient writer = servers.as(alice, role);
        RawClient reader = servers.as(bob, role)) {
      for (String text : List.of("one", "two", "three")) {
        say(writer, room, text);
        reader.event("MESSAGE");
      }
      writer.ok("REACT", at(room, 3, ",'emoji':'+'"));
      reader.event("REACTION");
      writer.ok("DELETE", "{'conversation':'%s','seqs':[3,1,3]}".formatted(room));
      JsonNode received = reader.event("MESSAGE_DELETED");
      assertEquals("[1,3]", received.path("seqs").toString());
      List<JsonNode> shown = history(reader, room);
      assertEquals(3, shown.size());
      assertTrue(shown.get(2).path("deleted").asBoolean() && shown.get(2).path("text").isNull());
      assertEquals(0, shown.get(2).path("reactions").size());
      assertEquals("two", shown.get(1).path("text").asString());
      JsonNode last = reader.ok("CONVERSATIONS", "{}").path("conversations").get(0).path("last");
      assertTrue(last.path("deleted").asBoolean() && last.path("text").isNull(), last::toString);
      // Deleting a message again causes no event: the next event is the next message.
      writer.ok("DELETE", at(room, 1, ""));
      say(writer, room, "four");
      assertEquals(4, reader.event("MESSAGE").path("seq").asInt());
    }
  }

  @ParameterizedTest
  @EnumSource(ServerRole.class)
  void aHiddenMessageIsHiddenFromOneAccountOnly(ServerRole role) throws IOException {
    String room = room();
    try (RawClient writer = servers.as(alice, role);
        RawClient hider = servers.as(bob, role);
        RawClient hidersOther = servers.as(bob, 1)) {
      say(writer, room, "one");
      say(writer, room, "two");
      hider.event("MESSAGE");
      hider.event("MESSAGE");
      hidersOther.event("MESSAGE");
      hidersOther.event("MESSAGE");
      hider.ok("DELETE", at(room, 2, ",'for':'me'"));
      assertEquals("[2]", hidersOther.event("MESSAGE_DELETED").path("seqs").toString());
      assertEquals(1, history(hider, room).size());
      assertEquals(2, history(writer, room).size());
      JsonNode row = hider.ok("CONVERSATIONS", "{}").path("conversations").get(0);
      assertEquals(1, row.path("last").path("seq").asInt());
      assertEquals(2, row.path("last_seq").asInt());
      say(writer, room, "three");
      writer.event("MESSAGE");
      writer.event("MESSAGE");
      assertEquals(3, writer.event("MESSAGE").path("seq").asInt(), "others must get no event");
    }
  }

  @ParameterizedTest
  @EnumSource(ServerRole.class)
  void reactionsAreSentAsEventsAndListed(ServerRole role) throws IOException {
    String room = room();
    try (RawClient one = servers.as(alice, role);
        RawClient other = servers.as(bob, role)) {
      say(one, room, "hi");
      other.event("MESSAGE");
      other.ok("REACT", at(room, 1, ",'emoji':'🐙'"));
      JsonNode received = other.event("REACTION");
      assertEquals(bob.name(), received.path("username").asString());
      assertEquals("🐙", received.path("emoji").asString());
      assertFalse(received.path("removed").asBoolean());
      one.ok("REACT", at(room, 1, ",'emoji':'🐙'"));
      other.event("REACTION");
      assertEquals(
          "[\"%s\",\"%s\"]".formatted(bob.name(), alice.name()),
          history(one, room).getFirst().path("reactions").path("🐙").toString());
      other.ok("REACT", at(room, 1, ",'emoji':'🐙','remove':true"));
      assertTrue(other.event("REACTION").path("removed").asBoolean());
      other.ok("REACT", at(room, 1, ",'emoji':'🐙','remove':true"));
      assertEquals(1, history(one, room).getFirst().path("reactions").path("🐙").size());
    }
  }

  @ParameterizedTest
  @EnumSource(ServerRole.class)
  void mentionsCountUntilTheyAreRead(ServerRole role) throws IOException {
    String room = room();
    try (RawClient writer = servers.as(alice, role);
        RawClient mentioned = servers.as(bob, role)) {
      say(writer, room, "hello @" + bob.name() + "!");
      say(writer, room, "no mention");
      say(writer, room, "@" + carol.name() + " is not here");
      say(writer, room, "and @" + bob.name() + " @" + bob.name());
      assertEquals(2, mentions(mentioned, room));
      assertEquals(0, mentions(writer, room));
      say(writer, room, "not you, @" + bob.name());
      say(writer, room, "nor you, @" + bob.name());
      assertEquals(4, mentions(mentioned, room));
      writer.ok("DELETE", at(room, 5, ""));
      mentioned.ok("DELETE", at(room, 6, ",'for':'me'"));
      assertEquals(2, mentions(mentioned, room));
      mentioned.ok("MARK_READ", at(room, 3, ""));
      assertEquals(1, mentions(mentioned, room));
      mentioned.ok("MARK_READ", at(room, 4, ""));
      assertEquals(0, mentions(mentioned, room));
      say(writer, room, "@all, and @" + bob.name());
      assertEquals(1, mentions(mentioned, room));
      assertEquals(0, mentions(writer, room));
    }
  }

  private static int mentions(RawClient client, String room) throws IOException {
    for (JsonNode row :
        client
            .ok("CONVERSATIONS", "{'limit':200}", "'read':'linearizable'")
            .path("conversations")
            .values()) {
      if (row.path("conversation").asString().equals(room)) {
        return row.path("mentions").asInt();
      }
    }
    throw new AssertionError("not listed: " + room);
  }

  /// Covers both sources: SYNC reads missed messages from the database, and LOGIN reads them from
  /// memory.
  @Test
  void missedMessagesAreSentInTheirCurrentState() throws IOException {
    String room = room();
    try (RawClient writer = servers.as(alice, 1);
        RawClient hider = servers.as(bob, 1)) {
      String cursor = login(hider, "");
      for (String text : List.of("edited", "deleted", "hidden", "reacted")) {
        say(writer, room, text);
      }
      writer.ok("EDIT", at(room, 1, ",'text':'better'"));
      writer.ok("EDIT", at(room, 1, ",'text':'best'"));
      writer.ok("EDIT", at(room, 2, ",'text':'in vain'"));
      writer.ok("DELETE", at(room, 2, ""));
      hider.ok("DELETE", at(room, 3, ",'for':'me'"));
      writer.ok("REACT", at(room, 4, ",'emoji':'+'"));
      List<String> expected =
          List.of(
              "MESSAGE 1 best edited",
              "MESSAGE 2 null deleted",
              "MESSAGE 4 reacted",
              "MESSAGE_EDITED 1 best",
              "MESSAGE_EDITED 1 best",
              "MESSAGE_DELETED [2]",
              "MESSAGE_DELETED [3]",
              "REACTION 4");
      try (RawClient back = servers.client(1)) {
        login(back, "");
        back.ok("SYNC", "{'cursor':'" + cursor + "'}");
        assertEquals(expected, receiveEvents(back, expected.size()));
      }
      try (RawClient back = servers.client(1)) {
        login(back, cursor);
        assertEquals(expected, receiveEvents(back, expected.size()), "from memory");
      }
    }
  }

  private static String login(RawClient client, String cursor) throws IOException {
    String from = cursor.isEmpty() ? "" : ",'cursor':'" + cursor + "'";
    return client
        .ok("LOGIN", "{'token':'%s'%s}".formatted(bob.token(), from))
        .path("cursor")
        .asString();
  }

  private static List<String> receiveEvents(RawClient client, int count) throws IOException {
    List<String> received = new ArrayList<>();
    while (received.size() < count) {
      JsonNode frame = client.push();
      JsonNode event = frame.path("payload");
      StringBuilder line = new StringBuilder(frame.path("type").asString());
      line.append(' ').append(event.has("seqs") ? event.path("seqs") : event.path("seq"));
      if (event.has("text")) {
        line.append(' ')
            .append(event.path("text").isNull() ? "null" : event.path("text").asString());
      }
      if (line.toString().startsWith("MESSAGE ")) {
        line.append(event.has("edited") ? " edited" : "");
        line.append(event.has("deleted") ? " deleted" : "");
      }
      received.add(line.toString());
    }
    return received;
  }
}
