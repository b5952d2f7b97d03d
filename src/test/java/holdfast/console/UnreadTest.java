package holdfast.console;

import static holdfast.util.Facts.assertMentions;

import holdfast.console.RunningConsole.Mode;
import holdfast.protocol.RawClient;
import holdfast.protocol.TestServers;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// What `chat --plain` marks as read, and when it rings, with a real server.
final class UnreadTest {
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

  @Test
  void backlogSurvivesAReplyAndARestartUntilItIsPrintedOrSkipped() throws Exception {
    TestServers.TestUser ann = servers.newUser("ann");
    String bob = servers.newUser("bob").name();
    try (RawClient writer = servers.client(1)) {
      writer.ok("LOGIN", "{'token':'%s'}".formatted(ann.token()));
      for (int i = 1; i <= 210; i++) {
        writer.ok("SEND", "{'to':'@%s','text':'note %d.'}".formatted(bob, i));
      }
    }
    try (RunningConsole console = new RunningConsole(servers.port(1), bob)) {
      console.type("/query " + ann.name(), "later");
      assertMentions(console.await("110 more unread"), "note 1.", "note 100.");
    }
    try (RunningConsole console = new RunningConsole(servers.port(1), bob)) {
      console.type("/next", "/read");
      assertMentions(console.await("marked as read"), "111 unread", "note 101.", "11 more unread");
    }
    try (RunningConsole console = new RunningConsole(servers.port(1), bob)) {
      console.await("No unread");
    }
  }

  @Test
  void messageSentWithoutReadingLeavesTheOthersUnread() throws Exception {
    TestServers.TestUser fay = servers.newUser("fay");
    TestServers.TestUser gil = servers.newUser("gil");
    try (RawClient writer = servers.as(fay, 1)) {
      writer.ok("SEND", "{'to':'@%s','text':'urgent'}".formatted(gil.name()));
    }
    String unread = "@" + fay.name() + " 2";
    try (RunningConsole pipe = new RunningConsole(servers.port(1), gil.name(), Mode.PIPE)) {
      pipe.type("/msg @" + fay.name() + " backup done");
      pipe.await("backup done");
    }
    try (RunningConsole console = new RunningConsole(servers.port(1), gil.name())) {
      console.await(unread);
      // The backlog is printed while the message is in flight.
      console.type("/msg " + fay.name() + " sorry");
      console.await("urgent");
    }
    try (RunningConsole console = new RunningConsole(servers.port(1), gil.name())) {
      assertMentions(console.await("unread"), "No unread");
    }
  }

  @Test
  void firstMessageOfANewGroupRings() throws Exception {
    String dan = servers.newUser("dan").name();
    String eve = servers.newUser("eve").name();
    try (RawClient writer = servers.client(1);
        RunningConsole console = new RunningConsole(servers.port(1), dan)) {
      writer.ok("LOGIN", "{'token':'%s'}".formatted(servers.newUser("cat").token()));
      writer.send(
          "CREATE_GROUP",
          "{'room':'#us','title':'Us','usernames':['%s','%s']}".formatted(dan, eve));
      writer.ok("SEND", "{'to':'#us','text':'dinner'}");
      String shown = console.await("\u0007");
      assertMentions(shown.substring(0, shown.indexOf('\u0007')), "dinner");
    }
  }
}
