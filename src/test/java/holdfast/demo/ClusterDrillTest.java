package holdfast.demo;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.config.ServerConfig;
import holdfast.operate.ClusterStatus;
import holdfast.protocol.TestServers;
import holdfast.replication.log.Member;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests what a drill counts as progress.
final class ClusterDrillTest {
  @TempDir private Path directory;

  @Test
  void aServerThatHasStartedIsProgressBeforeThePrimarySeesAny() throws Exception {
    try (TestServers _ = TestServers.start(directory, 2)) {
      Path file = directory.resolve("servers.properties");
      List<Member> members = ServerConfig.load(file, Map.of(), List.of()).servers();
      ClusterStatus started = ClusterStatus.query(members, Duration.ofMinutes(1));
      ClusterStatus starting =
          new ClusterStatus(
              List.of(started.view().orElseThrow()), Set.of(), Set.of(), Set.of(), started.key());
      assertEquals(
          ClusterDrill.work(starting, members, 100) - 1, ClusterDrill.work(started, members, 100));
    }
  }
}
