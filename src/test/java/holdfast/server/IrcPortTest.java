package holdfast.server;

import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.config.ConfigException;
import holdfast.config.ServerConfig;
import holdfast.replication.log.ServerId;
import java.io.IOException;
import java.net.BindException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class IrcPortTest {
  @TempDir private Path directory;
  private final List<String> faults = new ArrayList<>();

  /// Returns the port that server `id` gets while the ports `taken` are in use.
  private Optional<Long> open(String servers, int id, Set<Integer> taken)
      throws IOException, ConfigException {
    Path file = directory.resolve("servers.properties");
    Files.writeString(file, servers + "irc.port=6697\n");
    ServerConfig config = ServerConfig.load(file, Map.of(), List.of());
    return IrcPort.open(
        config,
        config.server(new ServerId(id)),
        "1",
        (port, _) -> {
          if (taken.contains(port)) {
            throw new BindException("port " + port + " is taken");
          }
          return port;
        },
        faults::add);
  }

  /// Server 5 has replaced server 1. The other servers on the machine keep their ports.
  @Test
  void aNewServerTakesAPortThatIsFree() throws Exception {
    String servers =
        """
        server.2=127.0.0.1:8092:6701
        server.4=127.0.0.1:8094:8084
        server.5=127.0.0.1:8095:8085
        """;
    assertEquals(Optional.of(6697L), open(servers, 2, Set.of()));
    assertEquals(Optional.of(6699L), open(servers, 5, Set.of(6698)));
    // 6701 is another server's peer port.
    assertEquals(Optional.of(6702L), open(servers, 5, Set.of(6698, 6699, 6700)));
  }

  @Test
  void onlyServerOnAMachineUsesTheConfiguredPortOrNone() throws Exception {
    String servers = "server.1=127.0.0.1:8091:8081\n";
    assertEquals(Optional.of(6697L), open(servers, 1, Set.of()));
    assertEquals(List.of(), faults);
    assertEquals(Optional.empty(), open(servers, 1, Set.of(6697)));
    assertMentions(faults, "6697", "irc.port");
  }
}
