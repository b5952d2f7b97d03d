package holdfast.command;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.config.ServerConfig;
import holdfast.protocol.FreePorts;
import holdfast.protocol.RawClient;
import holdfast.replication.log.ServerId;
import holdfast.server.Server;
import holdfast.server.StartException;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/// Tests a machine that neither owns its server's public address nor can reach it.
final class BehindNatTest {
  @TempDir private Path directory;

  private final StringWriter printed = new StringWriter();

  @BeforeEach
  void writeSharedFile() throws IOException {
    Files.writeString(
        file(),
        """
        server.2=203.0.113.7:8091:8081
        cluster.secret=0123456789abcdef
        http.address=off
        web.address=off
        """);
  }

  private Path file() {
    return directory.resolve("servers.properties");
  }

  private int run(String... words) {
    CommandLine command = HoldfastCommand.commandLine();
    command.setOut(new PrintWriter(printed, true));
    command.setErr(new PrintWriter(printed, true));
    return command.execute(
        Stream.concat(Stream.of(words), Stream.of("--config=" + file())).toArray(String[]::new));
  }

  @Test
  void clientsGetPublicAddressAndCommandsUseLocalOne() throws Exception {
    List<Integer> ports = FreePorts.take(2);
    Files.writeString(
        directory.resolve("local.properties"),
        "local.server=2\nlocal.address=127.0.0.1:%d:%d\n".formatted(ports.get(0), ports.get(1)));
    ServerConfig config = ServerConfig.load(file(), Map.of(), List.of());
    try (Server server = Server.start(config, new ServerId(2))) {
      await().until(server::isServing);
      try (RawClient client = RawClient.connect(ports.getFirst())) {
        var advertised = client.ok("HELLO", "{}").path("servers").path(0);
        assertEquals("203.0.113.7", advertised.path("host").asString());
        assertEquals(8091, advertised.path("client_port").asInt());
      }
      assertEquals(0, run("health", "--wait", "2m"), printed::toString);
      await().until(() -> run("user", "list") == 0);
    }
  }

  @Test
  void machineWithoutTheAddressGetsNatAdvice() {
    assertEquals(2, run("up"));
    assertTrue(printed.toString().contains("local.server=2 and local.address="), printed::toString);
  }

  @Test
  void wrongNumberNamesTheServerOfThisMachine() throws IOException {
    Files.writeString(file(), Files.readString(file()) + "server.3=127.0.0.1:8093:8083\n");
    assertEquals(2, run("up", "2"));
    assertTrue(printed.toString().contains("address of server 3"), printed::toString);
  }

  @Test
  void serverOfAnotherMachineDoesNotStart() throws Exception {
    Files.writeString(
        directory.resolve("local.properties"), "local.server=1\nlocal.address=127.0.0.1\n");
    assertEquals(2, run("up", "2"), printed::toString);
    assertTrue(printed.toString().contains("local.server=1"), printed::toString);
    ServerConfig config = ServerConfig.load(file(), Map.of(), List.of());
    assertEquals(
        2,
        assertThrows(StartException.class, () -> Server.start(config, new ServerId(2))).exitCode());
    assertFalse(Files.exists(directory.resolve("data/server-2")));
  }
}
