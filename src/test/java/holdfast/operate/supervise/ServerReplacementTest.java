package holdfast.operate.supervise;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.config.ConfigException;
import holdfast.config.ServerConfig;
import holdfast.operate.ClusterStatus;
import holdfast.protocol.RawClient;
import holdfast.protocol.TestServers;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.util.Directories;
import holdfast.util.Facts;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests when `supervise --replace-after` replaces a server, and how it resumes after a crash.
final class ServerReplacementTest {
  @TempDir private Path directory;

  @Tag("slow")
  @Test
  void onlyALostLogStartsAReplacementWhichResumesAfterEachStep() throws Exception {
    try (TestServers servers = TestServers.start(directory, 3);
        RawClient operator = servers.operator(servers.primary())) {
      int lost = servers.backup();
      ServerConfig original = config();
      String text = Files.readString(original.file());
      Member old = original.server(new ServerId(lost));
      for (int number = 1; number <= 3; number++) {
        try (RawClient client = servers.client(number)) {
          await().until(() -> client.ok("STATUS", "{}").path("failures_tolerated").asInt(0) == 1);
          client.ok("REGISTER", TestServers.credentials("user" + number));
        }
      }
      servers.server(lost).close();
      assertNotReplaced(lost);

      Directories.deleteRecursively(original.directory(old.id()).resolve(DataDirectory.LOG));
      try (var _ = new ServerSocket(old.clientPort(), 1, InetAddress.getByName(old.host()))) {
        assertThrows(BindException.class, () -> replace(lost));
      }
      assertEquals(Optional.of(4), replace(lost));
      assertNotReplaced(4);

      // A timeout or crash before the config file was written.
      Files.writeString(original.file(), text);
      assertEquals(Optional.of(4), replace(lost));

      operator.ok("REMOVE_SERVER", "{'server_id':'4'}");
      assertEquals(Optional.empty(), replace(4));

      // A crash between the removal and the addition. The number 4 is retired by now.
      Files.writeString(original.file(), text);
      assertEquals(Optional.of(5), replace(lost));
      assertEquals(List.of(new ServerId(5)), ServerReplacement.current(config(), old.id(), false));
      Directories.deleteRecursively(original.directory(old.id()));
      assertTrue(ServerReplacement.current(config(), old.id(), true).contains(new ServerId(5)));
      List<Member> members = ClusterStatus.queryCluster(config()).members(original);
      assertEquals(3, config().servers().size());
      assertTrue(config().servers().stream().allMatch(line -> line.isIn(members)));
    }
  }

  @Test
  void configurationThatCannotNameASuccessorIsRejected() throws IOException {
    Path file =
        Files.writeString(directory.resolve("servers.properties"), "server.1=127.0.0.1:1:2");
    Facts.assertMentions(rejection(file, "local.server=1"), "local.server");
    Facts.assertMentions(rejection(file, "server.1=127.0.0.1:1:2"), "server.N");
    // Not even root can replace this file, because its temporary name would be too long.
    Path unwritable = Files.copy(file, directory.resolve("x".repeat(250)));
    Facts.assertMentions(rejection(unwritable), "write", unwritable.toString());
  }

  private static String rejection(Path file, String... settings) {
    List<String> sets = List.of(settings);
    return assertThrows(
            ConfigException.class,
            () -> ServerReplacement.check(ServerConfig.load(file, Map.of(), sets), sets))
        .getMessage();
  }

  private void assertNotReplaced(int number) {
    Facts.assertMentions(
        assertThrows(IOException.class, () -> replace(number)).getMessage(), "log");
  }

  private Optional<Integer> replace(int number) throws Exception {
    return new ServerReplacement(config(), List.of(), config().server(new ServerId(number)))
        .run()
        .map(successor -> successor.id().value());
  }

  private ServerConfig config() throws ConfigException {
    return ServerConfig.load(directory.resolve("servers.properties"), Map.of(), List.of());
  }
}
