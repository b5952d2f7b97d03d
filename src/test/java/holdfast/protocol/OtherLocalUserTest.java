package holdfast.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.config.ServerConfig;
import holdfast.replication.log.ServerId;
import holdfast.server.JoinClient;
import holdfast.server.Server;
import holdfast.server.StartException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests an attack by another user of the machine, who can read `servers.properties` and reach all
/// ports, but cannot read the data directory.
final class OtherLocalUserTest {
  @TempDir Path tempDir;

  @Test
  void otherUserCannotJoinAClusterThatHasNoConfiguredSecret() throws Exception {
    try (TestServers servers = TestServers.start(tempDir, 1)) {
      ServerConfig attackerConfig =
          ServerConfig.load(
              servers.config().file(),
              Map.of(),
              List.of("http.address=off", "web.address=off", "data.dir=" + tempDir.resolve("his")));
      List<Integer> ports = FreePorts.take(2);
      JoinClient join =
          JoinClient.of(
              attackerConfig,
              new ServerId(2),
              "127.0.0.1:%d:%d".formatted(ports.get(0), ports.get(1)),
              "127.0.0.1:" + attackerConfig.server(new ServerId(1)).peerPort());
      StartException rejection =
          assertThrows(StartException.class, () -> Server.join(attackerConfig, join).close());
      assertTrue(
          rejection.getMessage().contains("the peer's secret differs"), rejection::getMessage);
      try (RawClient client = servers.client(1)) {
        assertEquals(1, client.ok("STATUS", "{}").path("servers").size());
      }
    }
  }
}
