package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.config.ServerConfig;
import holdfast.replication.log.ServerId;
import holdfast.server.Server;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests servers whose address is changed only in the configuration file.
final class NewAddressTest {
  @TempDir private Path tempDir;

  /// The client port and peer port of server 1, then those of server 2, and so on.
  private final List<Integer> ports = new ArrayList<>();

  private final List<Server> servers = new ArrayList<>();

  /// Starts server `number` with the current ports.
  private void start(int number) throws Exception {
    StringBuilder text = new StringBuilder();
    for (int i = 0; i < ports.size(); i += 2) {
      text.append(
          "server.%d=127.0.0.1:%d:%d\n".formatted(i / 2 + 1, ports.get(i), ports.get(i + 1)));
    }
    Path file = Files.writeString(tempDir.resolve("servers.properties"), text);
    servers.add(
        Server.start(
            ServerConfig.load(file, Map.of(), List.of("http.address=off", "web.address=off")),
            new ServerId(number),
            TestServers.CHEAP));
  }

  @AfterEach
  void stop() {
    servers.forEach(Server::close);
    servers.clear();
  }

  /// Waits until every server advertises the current ports to clients.
  private void awaitPorts() throws Exception {
    List<Integer> wanted = new ArrayList<>();
    for (int i = 0; i < ports.size(); i += 2) {
      wanted.add(ports.get(i));
    }
    for (int port : wanted) {
      try (RawClient client = RawClient.connect(port)) {
        await().untilAsserted(() -> assertEquals(wanted, clientPorts(client)));
      }
    }
  }

  private static List<Integer> clientPorts(RawClient client) throws IOException {
    return client
        .ok("HELLO", "{}")
        .path("servers")
        .valueStream()
        .map(server -> server.path("client_port").asInt())
        .toList();
  }

  private void awaitServing() {
    await().until(() -> servers.stream().allMatch(Server::isServing));
  }

  @Test
  void singleServerAdvertisesItsNewAddressAfterEachRestart() throws Exception {
    for (int i = 0; i < 3; i++) {
      ports.clear();
      ports.addAll(FreePorts.take(2));
      start(1);
      awaitServing();
      awaitPorts();
      stop();
    }
  }

  @Test
  void otherServersLearnTheAddressOfAMovedServer() throws Exception {
    ports.addAll(FreePorts.take(6));
    for (int number = 1; number <= 3; number++) {
      start(number);
    }
    awaitServing();
    servers.removeLast().close();
    ports.subList(4, 6).clear();
    ports.addAll(FreePorts.take(2));
    start(3);
    awaitPorts();
    awaitServing();
  }

  @Test
  void serversThatHaveAllMovedFindEachOther() throws Exception {
    ports.addAll(FreePorts.take(6));
    for (int time = 0; time < 2; time++) {
      for (int number = 1; number <= 3; number++) {
        start(number);
      }
      awaitServing();
      awaitPorts();
      stop();
      ports.clear();
      ports.addAll(FreePorts.take(6));
    }
  }
}
