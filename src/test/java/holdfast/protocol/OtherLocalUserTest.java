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
  @TempDir Path folder;

  @Test
  void otherUserCannotJoinAClusterThatHasNoConfiguredSecret() throws Exception {
    try (TestServers servers = TestServers.start(folder, 1)) {
      ServerConfig his =
          ServerConfig.load(
              servers.config().file(),
              Map.of(),
              List.of("http.address=off", "web.address=off", "data.dir=" + folder.resolve("his")));
      List<Integer> ports = FreePorts.take(2);
      JoinClient join =
          JoinClient.of(
              his,
              new ServerId(2),
              "127.0.0.1:%d:%d".formatted(ports.get(0), ports.get(1)),
              "127.0.0.1:" + his.server(new ServerId(1)).peerPort());
      StartException refusal =
          assertThrows(StartException.class, () -> Server.join(his, join).close());
      assertTrue(refusal.getMessage().contains("its secret differs"), refusal::getMessage);
      try (RawClient client = servers.client(1)) {
        assertEquals(1, client.ok("STATUS", "{}").path("servers").size());
      }
    }
  }
}
