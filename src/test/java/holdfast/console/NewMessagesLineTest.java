package holdfast.console;

import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.protocol.RawClient;
import holdfast.protocol.TestServers;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Where the console marks the start of the new messages when a conversation opens.
final class NewMessagesLineTest {
  @Test
  void ownMessageIsNotNew(@TempDir Path directory) throws Exception {
    try (TestServers servers = TestServers.start(directory, 1);
        RawClient first = servers.client(1);
        RawClient second = servers.client(1)) {
      String ann = servers.newUser("ann").name();
      first.ok("LOGIN", TestServers.credentials(ann));
      second.ok("LOGIN", TestServers.credentials(servers.newUser("ben").name()));
      first.ok("CREATE_ROOM", "{'room':'#trip'}");
      second.ok("JOIN_ROOM", "{'room':'#trip'}");
      second.ok("SEND", "{'to':'#trip','text':'where to?'}");
      first.ok("SEND", "{'to':'#trip','text':'the sea'}");
      second.ok("SEND", "{'to':'#trip','text':'agreed'}");
      // The read position is just before her message, as if it had overtaken the page.
      first.ok("SET_PREFERENCE", "{'name':'unread.#trip','value':'2'}");

      try (RunningConsole console = new RunningConsole(servers.port(1), ann)) {
        console.type("/room #trip");
        console.await("new since you left");
        String output = console.await("agreed");
        int line = output.indexOf("new since you left");
        assertTrue(output.lastIndexOf("the sea", line) >= 0, output);
        assertTrue(output.indexOf("agreed", line) >= 0, output);
      }
    }
  }
}
