package holdfast.console;

import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import holdfast.console.RunningConsole.Mode;
import holdfast.protocol.RawClient;
import holdfast.protocol.TestServers;
import holdfast.protocol.TestServers.TestUser;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Leaving and deleting rooms.
final class LeaveTest {
  @TempDir private static Path directory;
  private static TestServers servers;

  @BeforeAll
  static void start() throws Exception {
    servers = TestServers.start(directory, 1);
  }

  @AfterAll
  static void stop() {
    servers.close();
  }

  private static void create(RawClient owner, String room, String... texts) throws IOException {
    owner.ok("CREATE_ROOM", "{'room':'%s'}".formatted(room));
    for (String text : texts) {
      owner.ok("SEND", "{'to':'%s','text':'%s'}".formatted(room, text));
    }
  }

  private static List<String> rooms(RawClient reader, String pattern) throws IOException {
    var page = reader.ok("ROOMS", "{'pattern':'%s'}".formatted(pattern));
    return page.path("rooms").valueStream().map(one -> one.path("room").asString()).toList();
  }

  @Test
  void lastMemberLeavesWithoutAQuestionAndCanStillDeleteAMessage() throws Exception {
    TestUser user = servers.newUser("ann");
    try (RawClient ann = servers.as(user, 1);
        RawClient bob = servers.as(servers.newUser("bob"), 1)) {
      create(ann, "#alone", "minutes", "slip");
      create(ann, "#shared");
      bob.ok("JOIN_ROOM", "{'room':'#shared'}");
      try (RunningConsole console = new RunningConsole(servers.port(1), user.name())) {
        console.type("/leave #alone", "/leave #shared");
        assertMentions(console.await("to confirm"), "You left #alone", "only owner of #shared");
        console.clear();
        console.type("/delete #alone ^2");
        console.await("to confirm");
        console.type("/yes", "/join #alone");
        assertFalse(console.await("minutes").contains("slip"));
      }
    }
  }

  @Test
  void deletingARoomIsConfirmedByItsName() throws Exception {
    TestUser owner = servers.newUser("cat");
    TestUser member = servers.newUser("dan");
    try (RawClient cat = servers.as(owner, 1);
        RunningConsole console = new RunningConsole(servers.port(1), owner.name());
        RunningConsole other = new RunningConsole(servers.port(1), member.name())) {
      create(cat, "#old", "one", "two");
      other.type("/join #old");
      other.await("two");
      for (String answer : List.of("/yes", "/yes #older")) {
        console.clear();
        console.type("/delete-room #old");
        assertMentions(console.await("to confirm"), "2 messages", "/yes #old");
        console.type(answer);
        console.await("Nothing was done");
      }
      assertEquals(List.of("#old"), rooms(cat, "#old"));
      console.clear();
      console.type("/delete-room #old");
      console.await("to confirm");
      console.type("/yes #Old");
      other.await("#old was deleted by " + owner.name());
      assertEquals(List.of(), rooms(cat, "#old"));
    }
  }

  @Test
  void administratorDeletesAPublicRoomOfOthers() throws Exception {
    String boss = servers.newUser("boss").name();
    try (RawClient operator = servers.operator(1);
        RawClient hal = servers.as(servers.newUser("hal"), 1)) {
      operator.ok("SET_ADMINISTRATOR", "{'username':'%s'}".formatted(boss));
      create(hal, "#spam", "buy");
      try (RunningConsole console = new RunningConsole(servers.port(1), boss)) {
        console.type("/delete-room #spam");
        assertMentions(console.await("to confirm"), "1 message");
        console.type("/yes #spam");
        console.await("Deleted #spam");
      }
      assertEquals(List.of(), rooms(hal, "#spam"));
    }
  }

  @Test
  void scriptReplacesARoomAndWritesToTheNewOne() throws Exception {
    String eve = servers.newUser("eve").name();
    try (RunningConsole pipe = new RunningConsole(servers.port(1), eve, Mode.PIPE)) {
      for (int run = 0; run < 8; run++) {
        pipe.clear();
        pipe.type("/create #nightly", "run " + run, "/delete-room #nightly", "/server");
        assertMentions(pipe.await("to server 1."), eve + ": run " + run, "with its 1 message");
      }
    }
  }

  @Test
  void deletingAnAccountOffersItsSolitaryRooms() throws Exception {
    TestUser user = servers.newUser("fay");
    try (RawClient fay = servers.as(user, 1);
        RawClient gil = servers.as(servers.newUser("gil"), 1);
        RunningConsole console = new RunningConsole(servers.port(1), "")) {
      for (String room : List.of("#fay-diary", "#fay-notes", "#fay-team")) {
        create(fay, room, "text");
      }
      gil.ok("JOIN_ROOM", "{'room':'#fay-team'}");
      fay.ok("CREATE_ROOM", "{'room':'#fay-left','private':true}");
      fay.ok("SEND", "{'to':'#fay-left','text':'text'}");
      fay.ok("LEAVE_ROOM", "{'room':'#fay-left'}");
      console.type(
          "/delete-account " + user.name(), user.name(), "yes", "#fay-team", "fay-diary fay-left");
      assertMentions(
          console.await("was deleted"),
          "#fay-team goes to gil",
          "#fay-diary, 1 message",
          "Not in the list");
      try (RawClient operator = servers.operator(1)) {
        assertEquals(0, operator.ok("ALL_ROOMS", "{'pattern':'fay-left'}").path("rooms").size());
      }
      assertEquals(List.of("#fay-notes", "#fay-team"), rooms(gil, "#fay-*"));
    }
  }
}
