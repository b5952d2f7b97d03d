package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.server.Server;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/// Tests the operator requests that change the membership. Any server accepts them.
final class MembershipRequestsTest {
  @TempDir private Path tempDir;

  private static String server(String id, String host, int clientPort, int peerPort) {
    return "{'server_id':'%s','host':'%s','client_port':%d,'peer_port':%d}"
        .formatted(id, host, clientPort, peerPort);
  }

  /// Waits until STATUS has a row for server `id`, and returns that row.
  private static JsonNode row(RawClient client, String id) {
    Callable<Optional<JsonNode>> row =
        () ->
            client
                .ok("STATUS", "{}")
                .path("servers")
                .valueStream()
                .filter(each -> each.path("server_id").asString().equals(id))
                .findAny();
    return await().until(row, Optional::isPresent).orElseThrow();
  }

  @Test
  void successorOfAReplacedServerBecomesAVoter() throws Exception {
    try (TestServers servers = TestServers.start(tempDir, 3)) {
      int primary = servers.primary();
      int gone = servers.backup();
      List<Integer> ports = FreePorts.take(2);
      String replace =
          "{'server_id':'%d','successor':'4','host':'127.0.0.1','client_port':%d,'peer_port':%d}"
              .formatted(gone, ports.get(0), ports.get(1));
      try (RawClient operator = servers.operator(6 - primary - gone)) {
        assertTrue(operator.ok("REPLACE_SERVER", replace).isEmpty());
        operator.ok("REPLACE_SERVER", replace);
        assertEquals(Server.REMOVED, servers.server(gone).awaitExit());
        assertFalse(row(operator, "4").path("voter").asBoolean());
        assertEquals(ports.get(0), row(operator, "4").path("client_port").asInt());
        servers.join(primary);
        await().until(() -> row(operator, "4").path("voter").asBoolean());
        JsonNode status = operator.ok("STATUS", "{}");
        assertEquals(3, status.path("servers").size());
        operator.error("BAD_REQUEST", "ADD_SERVER", server(gone + "", "127.0.0.1", 7, 9));
      }
    }
  }

  @Test
  void webClientOfARemovedServerCanConnectToAnotherServer() throws Exception {
    try (TestServers servers = TestServers.start(tempDir, 3, "web.address=127.0.0.1:0")) {
      int removed = servers.backup();
      int other = 6 - removed - servers.primary();
      String origin = servers.server(removed).web().orElseThrow();
      URI address = URI.create(servers.server(other).web().orElseThrow());
      try (RawClient operator = servers.operator(other)) {
        await().until(() -> row(operator, "" + removed).hasNonNull("web"));
        operator.ok("REMOVE_SERVER", "{'server_id':'%d'}".formatted(removed));
        await().until(() -> operator.ok("STATUS", "{}").path("servers").size() <= 2);
      }
      Socket socket = new Socket(InetAddress.getLoopbackAddress(), address.getPort());
      RawWebSocket.open(socket, address, origin).close();
    }
  }

  @Test
  void invalidChangesAreRejectedWithAReason() throws Exception {
    try (TestServers servers = TestServers.start(tempDir, 3);
        RawClient operator = servers.operator(1)) {
      JsonNode first = row(operator, "1");
      JsonNode second = row(operator, "2");
      int clientPort = first.path("client_port").asInt();
      String[][] rejected = {
        {"REMOVE_SERVER", "{'server_id':'9'}", "server 9 is not a member"},
        {"REMOVE_SERVER", "{}", "`server_id` is missing"},
        {"ADD_SERVER", server("2", "127.0.0.1", 7, 9), "holdfast move"},
        {"ADD_SERVER", server("4", "0.0.0.0", 7, 9), "cannot connect to"},
        {"ADD_SERVER", server("4", "10.0.0.4", 7, 9), "need a shared secret"},
        {"ADD_SERVER", server("4", "not a host", 7, 9), "is not a host name"},
        {"ADD_SERVER", server("4", "::1", 9, 9), "are both 9"},
        {"ADD_SERVER", server("4", "127.0.0.1", 0, 9), "the client port '0'"},
        {"MOVE_SERVER", server("2", "127.0.0.1", clientPort, 9), "shares a port with server 1"},
        {"MOVE_SERVER", "{'server_id':'2'}", "`host` is missing"},
        {"REPLACE_SERVER", server("2", "127.0.0.1", 7, 9), "`successor` is missing"}
      };
      for (String[] one : rejected) {
        String message = operator.error("BAD_REQUEST", one[0], one[1]).path("message").asString();
        assertTrue(message.contains(one[2]), message);
      }
      String where =
          server(
              "2",
              "127.0.0.1",
              second.path("client_port").asInt(),
              second.path("peer_port").asInt());
      operator.ok("MOVE_SERVER", where);
      operator.ok("ADD_SERVER", where);
      assertEquals(3, operator.ok("STATUS", "{}").path("servers").size());
    }
  }
}
