package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import holdfast.config.ServerConfig;
import holdfast.operate.ClusterStatus;
import holdfast.operate.NewCluster;
import holdfast.operate.Recovery;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the key that identifies a cluster to its clients. It is derived from the secret and the
/// cluster's salt.
@Tag("slow")
final class ClusterKeyTest {
  private static final String SECRET = "cluster.secret=correct horse battery";
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  @TempDir Path tempDir;

  /// Waits until a server has joined a cluster, and returns the key that it presents. Operators
  /// need only the secret to verify that key.
  private static String key(ServerConfig config, Member server) {
    return await()
        .until(
            () -> ClusterStatus.query(config, List.of(server), TIMEOUT).key(), Optional::isPresent)
        .orElseThrow();
  }

  private static String key(TestServers servers, int number) throws Exception {
    return key(servers.config(), servers.config().server(new ServerId(number)));
  }

  @Test
  void allServersShareOneKeyAcrossJoinAndRestore() throws Exception {
    try (TestServers servers = TestServers.start(tempDir, 2, SECRET)) {
      String key = key(servers, 1);
      assertEquals(key, key(servers, 2));

      servers.join(1);
      Member joined =
          new Member(new ServerId(3), "127.0.0.1", servers.port(3), 1, true, Optional.empty());
      assertEquals(key, key(servers.config(), joined));

      servers.closeAll();
      ServerConfig config = servers.config();
      Path surviving = Files.move(config.directory(new ServerId(1)), tempDir.resolve("left"));
      Files.move(config.directory(new ServerId(2)), tempDir.resolve("old-2"));
      Recovery.analyze(List.of(surviving))
          .createCluster(config, NewCluster.onThisMachine(config), Instant.now());
      servers.restart(1);
      assertEquals(key, key(servers, 1), "the restored cluster must keep the key");
    }
  }

  @Test
  void clustersWithTheSameNameAndSecretHaveDifferentKeys() throws Exception {
    Path other = Files.createDirectory(tempDir.resolve("other"));
    try (TestServers one = TestServers.start(tempDir, 1, SECRET);
        TestServers two = TestServers.start(other, 1, SECRET)) {
      assertNotEquals(key(one, 1), key(two, 1));
    }
  }
}
