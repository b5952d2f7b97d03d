package holdfast.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.client.ClientFixture;
import holdfast.client.ClientSettings;
import holdfast.client.HostPort;
import holdfast.protocol.RawClient;
import holdfast.protocol.TestServers;
import holdfast.transport.tls.ServerTrust;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ConsoleRehearsalTest {
  @TempDir Path state;

  private Optional<Exception> rehearse(int port, String user, Duration timeout)
      throws InterruptedException {
    ClientSettings settings =
        new ClientSettings(
                List.of(new HostPort("127.0.0.1", port)), "test", ClientFixture.LONG_TIMEOUTS)
            .trusting(ServerTrust.unencrypted());
    return ConsoleRehearsal.run(settings, user, TestServers.PASSWORD, "#stage", state, timeout);
  }

  @Test
  void sessionEndsWithoutATerminal(@TempDir Path directory) throws Exception {
    try (TestServers servers = TestServers.start(directory, 1)) {
      TestServers.TestUser user = servers.newUser("ann");
      try (RawClient client = servers.as(user, 1)) {
        client.ok("CREATE_ROOM", "{'room':'#stage'}");
      }
      assertEquals(Optional.empty(), rehearse(servers.port(1), user.name(), Duration.ofMinutes(2)));
    }
  }

  @Test
  void serverThatNeverRespondsDoesNotHoldUpTheCaller() throws Exception {
    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      assertTrue(rehearse(silent.getLocalPort(), "ann", Duration.ofMillis(200)).isPresent());
    }
  }
}
