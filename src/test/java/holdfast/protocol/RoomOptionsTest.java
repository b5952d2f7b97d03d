package holdfast.protocol;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.protocol.TestServers.TestUser;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import tools.jackson.databind.JsonNode;

/// Tests room titles, read-only and archived rooms, and groups.
final class RoomOptionsTest {
  private static final String LINEARIZABLE = "'read':'linearizable'";

  private final String room = "#" + TestServers.freshName("options");

  private String in(String more) {
    return "{'room':'%s'%s}".formatted(room, more);
  }

  @Test
  void aRoomBecomesReadOnlyThenArchivedAndOutlivesItsMembers() throws Exception {
    TestServers servers = TestServers.shared();
    String send = "{'to':'%s','text':'news'}".formatted(room);
    String first = "{'conversation':'%s','seq':1,'emoji':'+','text':'edited'}".formatted(room);
    String secret = TestServers.freshName("o".repeat(32));
    String post = "{'secret':'%s','text':'built'}".formatted(secret);
    try (RawClient owner = servers.as(servers.newUser("owner"), 1);
        RawClient member = servers.as(servers.newUser("member"), 2)) {
      owner.ok("CREATE_ROOM", in(""));
      owner.ok("CREATE_WEBHOOK", in(",'name':'ci','secret':'%s'".formatted(secret)));
      member.ok("JOIN_ROOM", in(""));
      member.ok("SEND", send);

      owner.ok("SET_ROOM", in(",'title':' Büro  \\u202eBerlin','posting':'moderators'"));
      member.error("FORBIDDEN", "SEND", send);
      member.error("FORBIDDEN", "EDIT", first);
      member.ok("REACT", first);
      owner.ok("SEND", send);
      owner.ok("POST_WEBHOOK", post);
      JsonNode listed = member.ok("CONVERSATIONS", "{}", LINEARIZABLE).at("/conversations/0");
      assertEquals("Büro Berlin", listed.path("title").asString());
      assertEquals("moderators", listed.path("posting").asString());

      owner.ok("SET_ROOM", in(",'posting':'nobody'"));
      owner.error("FORBIDDEN", "SEND", send);
      owner.error("FORBIDDEN", "REACT", first);
      owner.error("FORBIDDEN", "POST_WEBHOOK", post);
      member.ok("LEAVE_ROOM", in(""));
      owner.ok("LEAVE_ROOM", in(""));
      member.ok("JOIN_ROOM", in(""));
      assertEquals(
          3, member.ok("HISTORY", "{'conversation':'%s'}".formatted(room)).path("messages").size());
    }
  }

  @Test
  void anArchivedRoomTellsWhetherItWasReadOnly() throws Exception {
    TestServers servers = TestServers.shared();
    try (RawClient owner = servers.as(servers.newUser("owner"), 1)) {
      owner.ok("CREATE_ROOM", in(""));
      for (String before : List.of("moderators", "members")) {
        owner.ok("SET_ROOM", in(",'posting':'%s'".formatted(before)));
        owner.ok("SET_ROOM", in(",'posting':'nobody'"));
        JsonNode listed = owner.ok("ROOMS", "{'pattern':'%s'}".formatted(room), LINEARIZABLE);
        assertEquals(before.equals("moderators"), listed.at("/rooms/0").has("was_read_only"));
      }
    }
  }

  @Test
  void everyMemberOfAGroupSeesWhoElseCanJoinUntilThatEnds() throws Exception {
    TestServers servers = TestServers.shared();
    TestUser ann = servers.newUser("ann");
    TestUser bob = servers.newUser("bob");
    TestUser dan = servers.newUser("dan");
    String ofDan = in(",'username':'%s'".formatted(dan.name()));
    try (RawClient owner = servers.as(ann, 1);
        RawClient member = servers.as(bob, 2);
        RawClient invited = servers.as(dan, 2)) {
      owner.ok("CREATE_GROUP", in(",'title':'Us','usernames':['%s']".formatted(bob.name())));
      owner.ok(
          "SET_INVITE_CODE",
          in(",'invite_code':'%s','uses':1".formatted(TestServers.freshName("c".repeat(16)))));
      assertTrue(member.ok("MEMBERS", in(""), LINEARIZABLE).path("has_links").asBoolean());
      List<Executable> endings =
          List.of(
              () -> owner.ok("KICK", ofDan),
              () -> invited.ok("LEAVE_ROOM", in("")),
              () ->
                  owner.ok(
                      "SET_ROLE", in(",'username':'%s','role':'member'".formatted(ann.name()))));
      for (Executable end : endings) {
        owner.ok("INVITE", ofDan);
        assertEquals("invited", invited.event("ROOM").path("change").asString());
        assertEquals(
            dan.name(), member.ok("MEMBERS", in(""), LINEARIZABLE).at("/invited/0").asString());
        assertDoesNotThrow(end);
        assertEquals("uninvited", invited.event("ROOM").path("change").asString());
        assertFalse(member.ok("MEMBERS", in(""), LINEARIZABLE).has("invited"));
      }
    }
  }

  @Test
  void theMembersOfAGroupGetItsMessagesWithoutJoining() throws Exception {
    TestServers servers = TestServers.shared();
    TestUser bob = servers.newUser("bob");
    String names = "['%s','%s']".formatted(bob.name(), servers.newUser("cat").name());
    try (RawClient ann = servers.as(servers.newUser("ann"), 1);
        RawClient member = servers.as(bob, 2)) {
      ann.ok("CREATE_GROUP", in(",'title':'Ann, Bob, Cat','usernames':" + names));
      ann.ok("SEND", "{'to':'%s','text':'lunch?'}".formatted(room));
      assertEquals(bob.name(), member.event("ROOM").path("username").asString());
      assertFalse(member.event("ROOM").has("title"));
      assertEquals("Ann, Bob, Cat", member.event("ROOM").path("title").asString());
      assertEquals("lunch?", member.event("MESSAGE").path("text").asString());
      assertTrue(member.ok("CONVERSATIONS", "{}").at("/conversations/0/private").asBoolean());
      ann.ok("SET_ROOM", in(",'title':'Lunch'"));
      assertTrue(
          member.ok("CONVERSATIONS", "{}", LINEARIZABLE).at("/conversations/0/group").asBoolean());
      assertTrue(member.ok("PREFERENCES", "{}").path("preferences").isEmpty());
    }
  }
}
