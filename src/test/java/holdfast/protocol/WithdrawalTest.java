package holdfast.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.chat.model.ChatLimits;
import holdfast.protocol.TestServers.ServerRole;
import holdfast.protocol.TestServers.TestUser;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/// Tests WITHDRAW, which names a SEND by its request id.
final class WithdrawalTest {
  private static final String ID = "'request_id':'m'";
  private static final String LINEARIZABLE = "'read':'linearizable'";

  private final String room = "#" + TestServers.freshName("withdraw");
  private TestServers servers;
  private TestUser annUser;
  private RawClient ann;
  private RawClient bob;

  @BeforeEach
  void enter() throws Exception {
    servers = TestServers.shared();
    annUser = servers.newUser("ann");
    ann = servers.as(annUser, ServerRole.BACKUP);
    bob = servers.as(servers.newUser("bob"), ServerRole.PRIMARY);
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

  private static String since(RawClient client) throws IOException {
    return "'since':'%s'".formatted(client.ok("PING", "{}").path("index").asString());
  }

  @Test
  void aMessageThatIsWithdrawnFirstNeverArrives() throws IOException {
    String since = since(ann);
    JsonNode withdrawn = ann.ok("WITHDRAW", "{}", ID, since);
    try (RawClient stalled = servers.as(annUser, ServerRole.PRIMARY)) {
      stalled.error("WITHDRAWN", "SEND", say("4711", ""), ID, since);
      assertEquals(withdrawn, stalled.ok("WITHDRAW", "{}", ID, since));
    }
    bob.ok("SEND", say("same id, other account", ""), ID);
    assertEquals(List.of("same id, other account"), texts());
  }

  @Test
  void aMessageThatHasArrivedIsDeleted() throws IOException {
    String since = since(ann);
    bob.ok("SEND", say("same id, other account", ""), ID);
    ann.send("SEND", say("4711", ""), ID, since);
    ann.ok("WITHDRAW", "{}", ID, since);
    ann.ok("SEND", say("without since", ""), "'request_id':'n'");
    ann.ok("WITHDRAW", "{}", "'request_id':'n'");
    assertEquals(List.of("same id, other account"), texts());
  }

  @Test
  void aMemberWhoWasKickedIsToldThatTheMessageStays() throws IOException {
    ann.ok("SEND", say("evidence", ""), ID);
    bob.ok("KICK", "{'room':'%s','username':'%s'}".formatted(room, annUser.name()));
    ann.error("NOT_A_MEMBER", "WITHDRAW", "{}", ID);
    assertEquals(List.of("evidence"), texts());
  }

  @Test
  void aMessageIsDeletedAfterItsSenderHasLeft() throws IOException {
    ann.ok("SEND", say("4711", ""), ID);
    ann.ok("LEAVE_ROOM", "{'room':'%s'}".formatted(room));
    ann.ok("WITHDRAW", "{}", ID);
    assertEquals(List.of(), texts());
  }

  @Test
  void aMessageIsFoundAfterItsRequestIsForgotten(@TempDir Path tempDir) throws Exception {
    ChatLimits limits = new ChatLimits(ChatLimits.DAY_MS, 4, 100, 100);
    try (TestServers single = TestServers.startWithLimits(tempDir, 1, limits)) {
      TestUser user = single.newUser("cat");
      String note = "{'to':'@%s','text':'x'}".formatted(user.name());
      try (RawClient cat = single.as(user, 1)) {
        String since = since(cat);
        cat.ok("SEND", note, ID, since);
        for (int i = 0; i < 8; i++) {
          cat.ok("SEND", note);
        }
        cat.error("FORGOTTEN", "SEND", note, ID, since);
        cat.ok("WITHDRAW", "{}", ID, since);
        cat.ok("WITHDRAW", "{}", "'request_id':'never arrived'", since);
        List<Integer> deleted =
            cat.ok("HISTORY", "{'conversation':'@%s'}".formatted(user.name()))
                .path("messages")
                .valueStream()
                .filter(message -> message.path("deleted").asBoolean())
                .map(message -> message.path("seq").asInt())
                .toList();
        assertEquals(List.of(1), deleted);
      }
    }
  }
}
