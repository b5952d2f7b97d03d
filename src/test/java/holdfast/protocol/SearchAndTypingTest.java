package holdfast.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.protocol.TestServers.ServerRole;
import holdfast.protocol.TestServers.TestUser;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import tools.jackson.databind.JsonNode;

/// Tests SEARCH, TYPING and `ack: primary`, on the primary and on a backup.
final class SearchAndTypingTest {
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

  private static void say(RawClient client, String to, String text) throws IOException {
    client.ok("SEND", "{'to':'%s','text':'%s'}".formatted(to, text));
  }

  private static List<String> texts(JsonNode page) {
    List<String> texts = new ArrayList<>();
    page.path("messages").values().forEach(m -> texts.add(m.path("text").asString()));
    return texts;
  }

  // ---- SEARCH

  @ParameterizedTest
  @EnumSource(ServerRole.class)
  void messageIsFoundImmediatelyAndOnlyByAccountsThatMaySeeIt(ServerRole role) throws IOException {
    String word = TestServers.freshName("octopus").replace("-", "");
    String room = "#" + TestServers.freshName("search");
    try (RawClient writer = servers.as(alice, role);
        RawClient other = servers.as(bob, role);
        RawClient outsider = servers.as(carol, role)) {
      writer.ok("CREATE_ROOM", "{'room':'" + room + "'}");
      other.ok("JOIN_ROOM", "{'room':'" + room + "'}");
      say(writer, room, "an " + word + " in the room");
      say(writer, "@" + bob.name(), "one " + word + " for bob");
      say(writer, "@" + carol.name(), "a squid for carol");
      String query = "{'query':'" + word.toUpperCase(Locale.ROOT) + "'}";
      JsonNode found = other.search(query, "'read':'linearizable'");
      assertEquals(
          List.of("one " + word + " for bob", "an " + word + " in the room"), texts(found));
      assertEquals("@" + alice.name(), found.at("/messages/0/conversation").asString());
      assertEquals(room, found.at("/messages/1/conversation").asString());
      assertTrue(found.path("next").isNull() && !found.path("more").asBoolean());
      assertEquals(List.of(), texts(outsider.search(query, "'read':'linearizable'")));
      String there = "{'query':'%s*','conversation':'%s'}".formatted(word.substring(0, 5), room);
      assertEquals(1, texts(other.search(there)).size());
      outsider.error("NOT_A_MEMBER", "SEARCH", there);
      other.error("NO_SUCH_ROOM", "SEARCH", "{'query':'x','conversation':'#no-such'}");
      other.error("NO_SUCH_USER", "SEARCH", "{'query':'x','conversation':'@no-such'}");
    }
  }

  @ParameterizedTest
  @EnumSource(ServerRole.class)
  void searchResultsArePaged(ServerRole role) throws IOException {
    String word = TestServers.freshName("page").replace("-", "");
    TestUser self = servers.newUser("self");
    try (RawClient client = servers.as(self, role)) {
      for (int i = 0; i < 5; i++) {
        say(client, "@" + self.name(), word + " " + i);
      }
      JsonNode first = client.search("{'query':'" + word + "','limit':2}");
      assertEquals(List.of(word + " 4", word + " 3"), texts(first));
      assertTrue(first.path("more").asBoolean());
      JsonNode second =
          client.search(
              "{'query':'%s','limit':3,'before':'%s'}"
                  .formatted(word, first.path("next").asString()));
      assertEquals(List.of(word + " 2", word + " 1", word + " 0"), texts(second));
    }
  }

  @Test
  void querySyntaxInSearchTextIsTreatedAsWords() throws IOException {
    try (RawClient client = servers.as(alice, 1)) {
      for (String query :
          List.of("a\\\" OR b", "NEAR(a b)", "x:y", "a AND", "'; DROP", "-a", "a\\u0000b", "(")) {
        JsonNode reply = client.ask("SEARCH", "{'query':'%s'}".formatted(query.replace("'", "’")));
        String code = reply.at("/payload/code").asString("");
        assertTrue(
            reply.path("type").asString().equals("OK") || code.equals("BAD_REQUEST"),
            reply::toString);
      }
    }
  }

  // ---- TYPING

  @ParameterizedTest
  @EnumSource(ServerRole.class)
  void typingIsSentToTheOtherMembersOnEveryServer(ServerRole role) throws IOException {
    String room = "#" + TestServers.freshName("typing");
    try (RawClient typist = servers.as(alice, role);
        RawClient here = servers.as(bob, role);
        RawClient there =
            servers.as(
                carol, role == ServerRole.PRIMARY ? ServerRole.BACKUP : ServerRole.PRIMARY)) {
      typist.ok("CREATE_ROOM", "{'room':'" + room + "'}");
      for (RawClient other : List.of(here, there)) {
        other.ok("JOIN_ROOM", "{'room':'" + room + "'}");
      }
      // Once a client receives this message, its server has applied both joins.
      say(there, room, "all here");
      for (RawClient client : List.of(typist, here, there)) {
        JsonNode frame = client.push();
        while (frame.path("type").asString().equals("ROOM")) {
          frame = client.push();
        }
        assertEquals("MESSAGE", frame.path("type").asString());
      }
      typist.ok("TYPING", "{'conversation':'" + room + "'}");
      for (RawClient other : List.of(here, there)) {
        JsonNode received = other.event("TYPING");
        assertEquals(room, received.path("conversation").asString());
        assertEquals(alice.name(), received.path("username").asString());
        assertFalse(received.has("cursor"), received::toString);
      }
      typist.error("NO_SUCH_ROOM", "TYPING", "{'conversation':'#no-such'}");
      typist.error("NO_SUCH_USER", "TYPING", "{'conversation':'@no-such'}");
      typist.error("BAD_REQUEST", "TYPING", "{}");
      say(typist, room, "said");
      assertEquals("said", typist.event("MESSAGE").path("text").asString(), "unexpected own event");
    }
  }

  @Test
  void typingInADirectConversationIsSentToTheOtherParty() throws IOException {
    try (RawClient typist = servers.as(alice, 1);
        RawClient other = servers.as(bob, 2);
        RawClient outsider = servers.as(carol, 1)) {
      typist.ok("TYPING", "{'conversation':'@" + bob.name() + "'}");
      assertEquals("@" + alice.name(), other.event("TYPING").path("conversation").asString());
      String room = "#" + TestServers.freshName("closed");
      typist.ok("CREATE_ROOM", "{'room':'" + room + "'}");
      outsider.error("NOT_A_MEMBER", "TYPING", "{'conversation':'" + room + "'}");
    }
  }

  @Test
  void continuousTypingIsThrottled() throws IOException {
    try (RawClient typist = servers.as(alice, 1);
        RawClient other = servers.as(bob, 1)) {
      for (int i = 0; i < 100; i++) {
        typist.ok("TYPING", "{'conversation':'@" + bob.name() + "'}");
      }
      say(typist, "@" + bob.name(), "done");
      int received = 0;
      JsonNode frame = other.push();
      while (frame.path("type").asString().equals("TYPING")) {
        received++;
        frame = other.push();
      }
      assertTrue(received >= 1 && received < 100, received + " TYPING events");
    }
  }

  // ---- ack primary

  /// A read waits only 250 ms for a write, so a slower read proves nothing.
  @ParameterizedTest
  @EnumSource(ServerRole.class)
  void readWaitsForAnAcceptedMessageOfItsConnection(ServerRole role) throws IOException {
    TestUser self = servers.newUser("self");
    try (RawClient client = servers.as(self, role)) {
      for (int sent = 1; sent <= 30; sent++) {
        client.ok("SEND", "{'to':'@%s','text':'x'}".formatted(self.name()), "'ack':'primary'");
        long startNanos = System.nanoTime();
        JsonNode history = client.ok("HISTORY", "{'conversation':'@%s'}".formatted(self.name()));
        if (Duration.ofNanos(System.nanoTime() - startNanos).toMillis() < 250) {
          assertEquals(sent, history.path("messages").size());
        }
      }
    }
  }

  /// Only the OK of a committed write has an `index`.
  @ParameterizedTest
  @EnumSource(ServerRole.class)
  void writesOtherThanSendWaitForAMajority(ServerRole role) throws IOException {
    String room = "#" + TestServers.freshName("room");
    String banned = servers.newUser("banned").name();
    String primary = "'ack':'primary'";
    try (RawClient owner = servers.as(servers.newUser("owner"), role)) {
      assertTrue(owner.ok("CREATE_ROOM", "{'room':'%s'}".formatted(room), primary).has("index"));
      JsonNode sent = owner.ok("SEND", "{'to':'%s','text':'oops'}".formatted(room));
      String message = "{'conversation':'%s','seq':%s}".formatted(room, sent.path("seq"));
      assertTrue(owner.ok("DELETE", message, primary).has("index"));
      String ban = "{'room':'%s','username':'%s'}".formatted(room, banned);
      assertTrue(owner.ok("BAN", ban, primary).has("index"));
    }
  }

  @ParameterizedTest
  @EnumSource(ServerRole.class)
  void ackPrimaryReturnsAcceptedAndARetryReturnsTheOutcome(ServerRole role) throws IOException {
    TestUser self = servers.newUser("self");
    String message = "{'to':'@" + self.name() + "','text':'soon'}";
    try (RawClient client = servers.as(self, role)) {
      String[] header = {"'ack':'primary'", "'request_id':'p-1'"};
      JsonNode accepted = client.ok("SEND", message, header);
      assertEquals("{\"accepted\":true}", accepted.toString());
      assertEquals("soon", client.event("MESSAGE").path("text").asString());
      JsonNode outcome = client.ok("SEND", message, header);
      assertEquals(1, outcome.path("seq").asInt(), outcome::toString);
      assertTrue(outcome.path("index").isString(), outcome::toString);
      client.error("NO_SUCH_USER", "SEND", "{'to':'@nobody','text':'x'}", "'ack':'primary'");
      client.error("BAD_REQUEST", "SEND", message, "'ack':'none'");
      String name = TestServers.freshName("new");
      JsonNode registered = client.ok("REGISTER", TestServers.credentials(name), "'ack':'primary'");
      assertEquals(
          name, registered.path("username").asString(), "REGISTER must return its outcome");
    }
  }
}
