package holdfast.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import holdfast.protocol.TestServers.ServerRole;
import holdfast.protocol.TestServers.TestUser;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/// Tests the fields in which EDIT, SET_PREFERENCE and SEND say what their author has seen.
final class AssumptionsTest {
  private static final String LINEARIZABLE = "'read':'linearizable'";

  private final String room = "#" + TestServers.freshName("assume");
  private TestServers servers;
  private TestUser annUser;
  private TestUser bobUser;
  private RawClient ann;
  private RawClient bob;

  @BeforeEach
  void enter() throws Exception {
    servers = TestServers.shared();
    annUser = servers.newUser("ann");
    bobUser = servers.newUser("bob");
    ann = servers.as(annUser, ServerRole.BACKUP);
    bob = servers.as(bobUser, ServerRole.PRIMARY);
    bob.ok("CREATE_ROOM", "{'room':'%s'}".formatted(room));
    ann.ok("JOIN_ROOM", "{'room':'%s'}".formatted(room));
  }

  @AfterEach
  void leave() throws IOException {
    ann.close();
    bob.close();
  }

  private String say(String text, String more) {
    return "{'to':'%s','text':'%s'%s}".formatted(room, text, more);
  }

  /// Returns the texts of the room's messages that are not deleted.
  private List<String> texts() throws IOException {
    return bob.ok("HISTORY", "{'conversation':'%s'}".formatted(room), LINEARIZABLE)
        .path("messages")
        .valueStream()
        .filter(message -> !message.path("deleted").asBoolean())
        .map(message -> message.path("text").asString())
        .toList();
  }

  private String edit(String old, String text) {
    return "{'conversation':'%s','seq':1,'old_text':'%s','text':'%s'}".formatted(room, old, text);
  }

  private JsonNode preferences() throws IOException {
    return ann.ok("PREFERENCES", "{}").path("preferences");
  }

  private List<Integer> unread(String conversation) throws IOException {
    return ann.ok("CONVERSATIONS", "{'timeline':true}")
        .path("conversations")
        .valueStream()
        .filter(row -> row.path("conversation").asString().equals(conversation))
        .flatMap(row -> row.path("unread_seqs").valueStream())
        .map(JsonNode::asInt)
        .toList();
  }

  @Test
  void anEditReplacesOnlyTheTextThatItStartedFrom() throws IOException {
    ann.ok("SEND", say("at 4", ""));
    ann.ok("EDIT", edit("at 4", "at 6"));
    ann.error("CONFLICT", "EDIT", edit("at 4", "at 5"));
    assertEquals(List.of("at 6"), texts());
    ann.ok("EDIT", edit("at 4", "at 6"));
    ann.ok("EDIT", edit("at 6", "at 7"));
    assertEquals(List.of("at 7"), texts());
  }

  @Test
  void aListChangesByOneWordWhateverTheClientExpects() throws IOException {
    ann.ok("SET_PREFERENCE", "{'name':'ignore','value':'spammer'}");
    for (int i = 0; i < 2; i++) {
      ann.ok("SET_PREFERENCE", "{'name':'ignore','value':'troll','add':'troll'}");
      assertEquals("spammer troll", preferences().path("ignore").asString());
    }
    ann.ok("SET_PREFERENCE", "{'name':'ignore','value':'','remove':'troll'}");
    assertEquals("spammer", preferences().path("ignore").asString());
    ann.error(
        "LIMIT",
        "SET_PREFERENCE",
        "{'name':'ignore','value':'','add':'%s'}".formatted("x".repeat(249)));
    ann.ok("SET_PREFERENCE", "{'name':'ignore','value':'troll','remove':'spammer'}");
    assertFalse(preferences().has("ignore"));
  }

  @Test
  void sendingKeepsUnseenMessagesUnread() throws IOException {
    for (int i = 1; i <= 3; i++) {
      bob.ok("SEND", say("urgent " + i, ""));
    }
    ann.ok("SEND", say("good night", ",'seen':1"));
    assertEquals("2", ann.ownChange().at("/payload/value").asString());
    assertEquals(List.of(2, 3), unread(room).subList(0, 2));
    bob.ok("SEND", say("more", ""));
    ann.ok("SEND", say("really", ",'seen':4"));
    assertEquals("2", preferences().path("unread." + room).asString(), "the earlier mark stays");
  }

  @Test
  void aScriptThatHasSeenNothingKeepsTheReadPosition() throws IOException {
    String toAnn = "{'to':'@%s','text':'hi'}".formatted(annUser.name());
    String fromBob = "@" + bobUser.name();
    bob.ok("SEND", toAnn);
    ann.ok("SEND", "{'to':'%s','text':'read','seen':1}".formatted(fromBob));
    ann.ok("SEND", "{'to':'%s','text':'nothing new','seen':0}".formatted(fromBob));
    assertEquals(List.of(), unread(fromBob));
    bob.ok("SEND", toAnn);
    ann.ok("SEND", "{'to':'%s','text':'report','seen':0}".formatted(fromBob));
    assertEquals(4, unread(fromBob).getFirst());
  }

  @Test
  void repliesInThreadsAndDeletedMessagesSetNoMark() throws IOException {
    bob.ok("SEND", say("root", ""));
    bob.ok("SEND", say("in the thread", ",'reply_to':1"));
    bob.ok("SEND", say("oops", ""));
    bob.ok("DELETE", "{'conversation':'%s','seq':3}".formatted(room));
    ann.ok("SEND", say("hello", ",'seen':1"));
    assertFalse(preferences().has("unread." + room));
  }

  /// The first attempt may have reached a server that ignores the fields.
  @Test
  void aRetryIsADuplicateWithOrWithoutTheFields() throws IOException {
    JsonNode sent = ann.ok("SEND", say("once", ""), "'request_id':'s'");
    assertEquals(sent, ann.ok("SEND", say("once", ",'seen':0"), "'request_id':'s'"));
    String plain = "{'conversation':'%s','seq':1,'text':'new'}".formatted(room);
    JsonNode edited = ann.ok("EDIT", plain, "'request_id':'e'");
    assertEquals(edited, ann.ok("EDIT", edit("once", "new"), "'request_id':'e'"));
    JsonNode set = ann.ok("SET_PREFERENCE", "{'name':'p','value':'a'}", "'request_id':'p'");
    assertEquals(
        set, ann.ok("SET_PREFERENCE", "{'name':'p','value':'a','add':'a'}", "'request_id':'p'"));
  }
}
