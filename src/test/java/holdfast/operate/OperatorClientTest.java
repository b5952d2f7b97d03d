package holdfast.operate;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.config.ServerConfig;
import holdfast.protocol.FreePorts;
import holdfast.protocol.TestServers;
import holdfast.transport.Listener;
import holdfast.transport.ServerSockets;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class OperatorClientTest {
  private static final String HOST = "127.0.0.1";

  private final AtomicBoolean isBusy = new AtomicBoolean(true);

  /// Server 2 refuses connections, and server 1 ignores the first one.
  @Test
  void commandRetriesBeforeReportingThatNoServerAnswers(@TempDir Path directory) throws Exception {
    try (TestServers servers = TestServers.start(directory, 1);
        Listener busy =
            new Listener(
                "busy",
                ServerSockets.open(HOST, 0),
                client -> Thread.startVirtualThread(() -> relay(client, servers.port(1))))) {
      List<Integer> unused = FreePorts.take(3);
      Path file =
          Files.writeString(
              directory.resolve("operator.properties"),
              "server.1=127.0.0.1:%d:%d\nserver.2=127.0.0.1:%d:%d\n"
                  .formatted(busy.port(), unused.get(0), unused.get(1), unused.get(2)));
      try (OperatorClient client =
          new OperatorClient(ServerConfig.load(file, Map.of(), List.of()), _ -> {})) {
        OkPayload.Status status =
            client.ask(new ClientRequest.Status(RequestHeader.PLAIN), OkPayload.Status.class);
        assertEquals(1, status.servers().size());
      }
    }
  }

  private void relay(Socket client, int port) {
    try (client;
        Socket server = new Socket(InetAddress.getLoopbackAddress(), port)) {
      if (isBusy.getAndSet(false)) {
        client.getInputStream().readAllBytes();
        return;
      }
      Thread.startVirtualThread(() -> copy(server, client));
      copy(client, server);
    } catch (IOException e) {
      // The command has given up on this connection.
    }
  }

  private static void copy(Socket from, Socket to) {
    try {
      from.getInputStream().transferTo(to.getOutputStream());
    } catch (IOException e) {
      // The other direction has ended.
    }
  }
}
