package holdfast.console;

import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertFalse;

import holdfast.protocol.RawClient;
import holdfast.protocol.TestServers;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The warnings of `/leave`, with a real server.
final class LeaveTest {
  @Test
  void userConfirmsWhatLeavingDoesNow(@TempDir Path directory) throws Exception {
    try (TestServers servers = TestServers.start(directory, 1);
        RawClient ann = servers.client(1);
        RawClient bob = servers.client(1)) {
      String name = servers.newUser("ann").name();
      ann.ok("LOGIN", TestServers.credentials(name));
      bob.ok("LOGIN", TestServers.credentials(servers.newUser("bob").name()));
      ann.ok("CREATE_ROOM", "{'room':'#public'}");
      ann.ok("SET_ROOM", "{'room':'#public','posting':'nobody'}");
      ann.ok("CREATE_ROOM", "{'room':'#private','private':true}");
      ann.ok("SET_ROOM", "{'room':'#private','posting':'nobody'}");
      ann.ok("CREATE_ROOM", "{'room':'#plans'}");
      bob.ok("JOIN_ROOM", "{'room':'#plans'}");
      try (RunningConsole console = new RunningConsole(servers.port(1), name)) {
        console.type("/leave #public", "/leave #private", "/leave #plans");
        String shown = console.await("only owner");
        assertMentions(shown, "You left #public", "operator");
        assertFalse(shown.contains("deleted"), shown);

        bob.ok("LEAVE_ROOM", "{'room':'#plans'}");
        console.type("/yes");
        assertMentions(console.await("deleted"), "joined", "invitation");
        ann.ok("HISTORY", "{'conversation':'#plans'}");
        console.type("/yes");
        console.await("You left #plans");
      }
    }
  }
}
