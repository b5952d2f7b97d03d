package holdfast.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.config.ServerConfig;
import holdfast.operate.ClusterStatus;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests operator commands on a machine whose config file lists a former member.
final class OutdatedConfigTest {
  @Test
  void primaryIsFoundAtTheAddressOfTheServerThatItReplaced(@TempDir Path tempDir) throws Exception {
    try (TestServers _ = TestServers.start(tempDir, 1)) {
      String current = Files.readString(tempDir.resolve("servers.properties"));
      Path outdated =
          Files.writeString(
              tempDir.resolve("outdated.properties"), current.replace("server.1=", "server.6="));
      ClusterStatus status =
          ClusterStatus.queryCluster(
              ServerConfig.load(outdated, Map.of(), List.of()), Duration.ofSeconds(10));
      assertEquals("1", status.primary().orElseThrow().member().id().toString());
      assertEquals(1, status.responses().size());
    }
  }
}
