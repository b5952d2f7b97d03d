package holdfast.operate;

import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.ServerAdmin;
import holdfast.client.DirectClient;
import holdfast.config.ConfigException;
import holdfast.config.ServerConfig;
import holdfast.replication.log.Member;
import holdfast.server.Server;
import holdfast.server.StartException;
import holdfast.storage.restore.StateFile;
import holdfast.storage.sqlite.StoreException;
import holdfast.util.Directories;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Test-restores a backup: starts a single-server cluster from it, in a temporary directory and on
/// free ports, and checks its tables. Everything is deleted afterwards.
public final class RestoreTrial {
  private static final Duration PRIMARY_TIMEOUT = Duration.ofMinutes(1);

  /// Timeout for the table check. It is long enough for the largest database on a slow disk.
  private static final Duration CHECK_TIMEOUT = Duration.ofHours(6);

  private RestoreTrial() {}

  /// Restores and checks `backup` in a temporary directory under `parent`, which needs as much free
  /// space as the backup occupies.
  ///
  /// @throws StartException if the server cannot start from the backup
  public static OkPayload.Checked run(StateFile backup, Path parent)
      throws ConfigException, IOException, InterruptedException, StartException, StoreException {
    Path directory = Files.createTempDirectory(parent, "restore-trial-");
    try {
      ServerConfig config = config(directory);
      NewCluster.onThisMachine(config).create(_ -> backup, Instant.now());
      Member member = config.servers().getFirst();
      try (Server _ = Server.start(config, member.id())) {
        awaitPrimary(config, member);
        try (DirectClient link = OperatorClient.connect(config, member)) {
          return link.ask(
              new ServerAdmin.Check(RequestHeader.PLAIN, Optional.empty()),
              OkPayload.Checked.class,
              CHECK_TIMEOUT);
        }
      }
    } finally {
      Directories.deleteRecursively(directory);
    }
  }

  private static ServerConfig config(Path directory) throws ConfigException, IOException {
    try (ServerSocket client = freePort();
        ServerSocket peer = freePort()) {
      Path file =
          Files.writeString(
              directory.resolve("servers.properties"),
              "server.1=127.0.0.1:%d:%d%nhttp.address=off%nbackup.dir=off%n"
                  .formatted(client.getLocalPort(), peer.getLocalPort()));
      return ServerConfig.load(file, Map.of(), List.of());
    }
  }

  private static ServerSocket freePort() throws IOException {
    return new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
  }

  private static void awaitPrimary(ServerConfig config, Member member)
      throws IOException, InterruptedException {
    Optional<ClusterStatus.Response> primary =
        Poll.until(
            PRIMARY_TIMEOUT, () -> ClusterStatus.queryAll(config, PRIMARY_TIMEOUT).primary());
    if (primary.isEmpty()) {
      throw new IOException("server %s did not become primary".formatted(member.id()));
    }
  }
}
