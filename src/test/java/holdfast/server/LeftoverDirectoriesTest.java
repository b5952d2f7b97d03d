package holdfast.server;

import static holdfast.util.Facts.assertMentions;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import holdfast.config.ServerConfig;
import holdfast.protocol.FreePorts;
import holdfast.protocol.RawClient;
import holdfast.protocol.TestServers;
import holdfast.replication.log.ServerId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests a machine on which the package has bootstrapped a single-server cluster in `server-1`.
final class LeftoverDirectoriesTest {
  @TempDir private Path directory;

  /// Writes a config file with the local servers `numbers`, and the additional `lines`.
  private ServerConfig config(String lines, int... numbers) throws Exception {
    StringBuilder text = new StringBuilder(lines);
    for (int number : numbers) {
      List<Integer> ports = FreePorts.take(2);
      text.append("server.%d=127.0.0.1:%d:%d\n".formatted(number, ports.get(0), ports.get(1)));
    }
    Path file = Files.writeString(directory.resolve("servers.properties"), text);
    return ServerConfig.load(file, Map.of(), List.of("http.address=off", "web.address=off"));
  }

  private static Server start(ServerConfig config, int number) throws StartException {
    return Server.start(config, new ServerId(number), TestServers.CHEAP);
  }

  private void runAlone(int number, boolean signsUp) throws Exception {
    ServerConfig config = config("", number);
    try (Server server = start(config, number)) {
      await().until(server::isServing);
      if (signsUp) {
        try (RawClient client = RawClient.connect(config.servers().getFirst().clientPort())) {
          client.ok("REGISTER", TestServers.credentials("anna"));
        }
      }
      server.stop();
    }
  }

  /// Returns the directories that have a database and a log, without the timestamps in their names.
  private List<String> directories() throws IOException {
    try (Stream<Path> all = Files.list(directory.resolve("data"))) {
      return all.filter(path -> Files.exists(path.resolve("holdfast.db")))
          .filter(path -> Files.exists(path.resolve("log")))
          .map(path -> path.getFileName().toString().replaceFirst("unused-.*", "unused"))
          .sorted()
          .toList();
    }
  }

  @Test
  void leftoverIsRenamedAndThePackagedConfigCannotStartNextToAccounts() throws Exception {
    runAlone(1, false);
    runAlone(2, true);
    assertEquals(List.of("server-1.unused", "server-2"), directories());

    ServerConfig packaged = config("", 1);
    StartException rejection = assertThrows(StartException.class, () -> start(packaged, 1));
    assertEquals(4, rejection.exitCode());
    assertMentions(rejection.getMessage(), "server-2", "servers.properties");

    // A replacement for server 2 starts empty, and leaves the accounts alone.
    start(config("cluster.secret=0123456789abcdef\nserver.9=192.0.2.9:1:2\n", 3), 3).close();
    assertEquals(List.of("server-1.unused", "server-2", "server-3"), directories());
  }

  @Test
  void databaseOfAServerAtAnotherAddressIsNotOpened() throws Exception {
    ServerConfig both = config("", 1, 2);
    try (Server first = start(both, 1);
        Server second = start(both, 2)) {
      await().until(() -> first.isServing() && second.isServing());
      second.stop();
    }
    // A reader creates this file, and cannot delete it.
    Path wal = directory.resolve("data/server-2/holdfast.db-wal");
    assertFalse(Files.exists(wal));
    LeftoverDirectories.renameOthers(
        config("cluster.secret=0123456789abcdef\nserver.2=192.0.2.9:1:2\n", 1), new ServerId(1));
    assertFalse(Files.exists(wal));
    assertEquals(List.of("server-1", "server-2"), directories());
  }

  @Test
  void aMemberOfALargerClusterIsNoLeftoverEvenWithoutAccounts() throws Exception {
    runAlone(1, false);
    ServerConfig both = config("", 1, 2);
    try (Server first = start(both, 1);
        Server second = start(both, 2)) {
      await().until(() -> first.isServing() && second.isServing());
      second.stop();
    }
    assertEquals(List.of("server-1", "server-1.unused", "server-2"), directories());

    ServerConfig other = config("", 3);
    assertMentions(
        assertThrows(StartException.class, () -> start(other, 3)).getMessage(), "server-2");
  }
}
