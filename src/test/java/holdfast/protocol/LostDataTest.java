package holdfast.protocol;

import static holdfast.util.Facts.assertMentions;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.command.HoldfastCommand;
import holdfast.config.ServerConfig;
import holdfast.replication.log.ServerId;
import holdfast.server.Server;
import holdfast.util.Processes;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests a single server whose `data.dir` has disappeared.
@Tag("slow")
final class LostDataTest {
  private static final String PUBLIC = "web.url=https://chat.example.org";
  private static final String BACKUPS = "backup.dir=backups";
  private static final String MARKER = "servers.properties.in-use";

  @TempDir Path directory;

  private ServerConfig config(String... sets) throws Exception {
    Stream<String> ports = Stream.of("http.address=off", "web.address=off");
    return ServerConfig.load(
        directory.resolve("servers.properties"),
        Map.of(),
        Stream.concat(ports, Stream.of(sets)).toList());
  }

  private Server startWithoutData(String... sets) throws Exception {
    Files.move(directory.resolve("data"), directory.resolve("unmounted"));
    ServerConfig config = config(sets);
    return Processes.withoutForks(() -> Server.start(config, new ServerId(1)));
  }

  private int run(String... words) {
    String config = "--config=" + directory.resolve("servers.properties");
    return HoldfastCommand.commandLine()
        .setOut(new PrintWriter(new StringWriter()))
        .execute(Stream.concat(Stream.of(words), Stream.of(config)).toArray(String[]::new));
  }

  private void assertWaits(Server server, String sign) throws Exception {
    try (RawClient client = RawClient.connect(config().servers().getFirst().clientPort())) {
      await().until(() -> client.ok("STATUS", "{}").toString().contains("OLD_DATA_PRESENT"));
      String why = client.ok("STATUS", "{}").path("why").asString();
      assertMentions(why, sign, "mount", "`restore`", "`bootstrap`");
    }
    assertFalse(server.isServing());
  }

  /// A service cannot write beside its config file, and the backups may be lost with the data.
  @ParameterizedTest
  @ValueSource(strings = {MARKER, "backups/" + MARKER})
  void eitherMarkerKeepsItFromStartingAnEmptyClusterUntilBootstrap(String lost) throws Exception {
    Files.createDirectory(directory.resolve("backups"));
    try (TestServers servers = TestServers.start(directory, 1, PUBLIC, BACKUPS)) {
      servers.newUser("anna");
      await().until(() -> Files.exists(directory.resolve("backups/" + MARKER)));
    }
    Files.delete(directory.resolve(lost));
    try (Server server = startWithoutData(PUBLIC, BACKUPS)) {
      assertWaits(server, MARKER);
      assertEquals(0, run("bootstrap", "--yes"));
      await().until(server::isServing);
    }
  }

  @Test
  void statusWarnsUntilAMarkerLiesOutsideTheData() throws Exception {
    // Unlike permissions, a dangling link also stops root.
    Path blocked = Files.createSymbolicLink(directory.resolve(MARKER), Path.of("nowhere"));
    Path inside = Files.createDirectories(directory.resolve("data/backups")).resolve(MARKER);
    try (TestServers servers = TestServers.start(directory, 1, PUBLIC, "backup.dir=data/backups");
        RawClient client = servers.client(1)) {
      servers.newUser("anna");
      await().until(() -> client.ok("STATUS", "{}").toString().contains("NO_IN_USE_MARKER"));
      assertTrue(Files.exists(inside));
      Files.delete(blocked);
      await().until(() -> !client.ok("STATUS", "{}").toString().contains("NO_IN_USE_MARKER"));
    }
  }

  @Test
  void backupWithAccountsCountsIfThereIsNoMarker() throws Exception {
    Path backup = Files.createDirectory(directory.resolve("backups")).resolve("monday.backup");
    try (TestServers servers = TestServers.start(directory, 1)) {
      servers.newUser("anna");
      assertEquals(0, run("backup", backup.toString()));
    }
    try (Server server = startWithoutData(PUBLIC, BACKUPS)) {
      assertWaits(server, "monday.backup");
    }
  }

  @Test
  void serverOnLoopbackStartsOver() throws Exception {
    try (TestServers servers = TestServers.start(directory, 1, PUBLIC)) {
      servers.newUser("anna");
      await().until(() -> Files.exists(directory.resolve(MARKER)));
    }
    try (Server server = startWithoutData()) {
      await().until(server::isServing);
    }
  }

  @Test
  void clusterWithoutAccountsStartsOver() throws Exception {
    TestServers.start(directory, 1, PUBLIC, BACKUPS).close();
    try (Server server = startWithoutData(PUBLIC, BACKUPS)) {
      await().until(server::isServing);
    }
  }
}
