package holdfast.console;

import static holdfast.util.Facts.assertMentions;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertFalse;

import holdfast.console.RunningConsole.Mode;
import holdfast.protocol.RawClient;
import holdfast.protocol.TestServers;
import holdfast.protocol.TestServers.TestUser;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Renames, and what the console says about an account's kind.
final class NamesAndMarksTest {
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

  @ParameterizedTest
  @EnumSource(names = {"TERMINAL", "PLAIN"})
  void openRoomFollowsItsRename(Mode mode) throws Exception {
    TestUser user = servers.newUser("ann");
    String old = "#old-" + user.name();
    String name = "#new-" + user.name();
    try (RawClient bob = servers.as(servers.newUser("bob"), 1);
        RunningConsole console = new RunningConsole(servers.port(1), user.name(), mode)) {
      try (RawClient ann = servers.as(user, 1)) {
        ann.ok("CREATE_ROOM", "{'room':'%s'}".formatted(old));
      }
      bob.ok("JOIN_ROOM", "{'room':'%s'}".formatted(old));
      bob.ok("SEND", "{'to':'%s','text':'before'}".formatted(old));
      console.type("/room " + old);
      console.await("before");
      console.type("/rename " + name);
      console.await(old + " is now named " + name);

      console.clear();
      bob.ok("SEND", "{'to':'%s','text':'after'}".formatted(name));
      // Only a line of another conversation names its room.
      assertFalse(plain(console.await("after")).contains(name + " bob"));
      console.type("/reply ^1 still here");
      String third = "{'conversation':'%s','after':2}".formatted(name);
      await().until(() -> bob.ok("HISTORY", third).at("/messages/0/reply_to").asInt(0) == 1);
    }
  }

  @Test
  void openConversationFollowsTheRenameOfBothAccounts() throws Exception {
    TestUser user = servers.newUser("cat");
    TestUser other = servers.newUser("dan");
    String kate = "kate";
    String daniel = "daniel";
    try (RawClient dan = servers.as(other, 1);
        RawClient operator = servers.operator(1);
        RunningConsole console = new RunningConsole(servers.port(1), user.name())) {
      console.type("/query " + other.name(), "hello");
      dan.event("MESSAGE");
      operator.ok("RENAME_ACCOUNT", "{'username':'%s','name':'%s'}".formatted(user.name(), kate));
      operator.ok(
          "RENAME_ACCOUNT", "{'username':'%s','name':'%s'}".formatted(other.name(), daniel));
      assertMentions(console.await("is now named @" + daniel), kate);

      dan.ok("SEND", "{'to':'@%s','text':'hi'}".formatted(kate));
      console.await(" " + daniel + ": hi");
      console.type("again", "/history");
      console.await(" " + kate + ": again");
    }
  }

  @ParameterizedTest
  @EnumSource(Mode.class)
  void externalSenderIsMarkedExceptInAScript(Mode mode) throws Exception {
    TestUser user = servers.newUser("fay");
    TestUser external = servers.newUser("eve");
    String mark = mode == Mode.PIPE ? "" : " (external)";
    try (RawClient eve = servers.as(external, 1);
        RawClient operator = servers.operator(1);
        RunningConsole console = new RunningConsole(servers.port(1), user.name(), mode)) {
      eve.ok("SEND", "{'to':'@%s','text':'%s'}".formatted(user.name(), "first"));
      console.type("/query " + external.name());
      assertMentions(plain(console.await("first")), external.name() + ": first");

      operator.ok("SET_EXTERNAL", "{'username':'%s'}".formatted(external.name()));
      // The PROFILE event is not ordered with messages.
      await()
          .until(() -> {
            console.clear();
            console.type("/history");
            return plain(console.await("first")).contains(external.name() + mark + ": first");
          });
    }
  }

  @Test
  void botThatHasNeverConnectedWasNotSeen() throws Exception {
    try (RawClient operator = servers.operator(1);
        RunningConsole console =
            new RunningConsole(servers.port(1), servers.newUser("gil").name())) {
      operator.ok("CREATE_ACCOUNT", "{'username':'robot','password':'correct horse','bot':true}");
      console.type("/whois robot");
      assertMentions(console.await("offline"), "not signed in");
    }
  }

  private static String plain(String output) {
    return output.replaceAll("\u001B\\[[0-9;]*m", "");
  }
}
