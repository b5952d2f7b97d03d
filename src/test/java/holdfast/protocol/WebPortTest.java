package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/// Tests that an unavailable web port makes its server unhealthy and affects nothing else.
@Tag("slow")
final class WebPortTest {
  private static int status(HttpClient http, URI address) throws Exception {
    return http.send(
            HttpRequest.newBuilder(address).build(), HttpResponse.BodyHandlers.discarding())
        .statusCode();
  }

  @Test
  @SuppressWarnings("try") // the port is freed early
  void portInUseFailsTheHealthCheckUntilItIsFree(@TempDir Path tempDir) throws Exception {
    int port = FreePorts.take(1).getFirst();
    try (ServerSocket other = new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
        TestServers servers =
            TestServers.start(
                tempDir, 1, "web.address=127.0.0.1:" + port, "http.address=127.0.0.1:0");
        RawClient client = servers.client(1);
        HttpClient http = HttpClient.newHttpClient()) {
      URI metrics = servers.server(1).metrics().orElseThrow();
      assertEquals(503, status(http, metrics.resolve("/readyz")));
      assertEquals(200, status(http, metrics.resolve("/healthz")));
      JsonNode status = client.ok("STATUS", "{}");
      assertTrue(status.path("fault").asString().contains("port " + port), status::toString);
      assertFalse(status.has("avoided"), status::toString);
      client.ok("REGISTER", TestServers.credentials("alice"));

      other.close();
      await().until(() -> status(http, metrics.resolve("/readyz")) == 200);
      assertEquals(200, status(http, URI.create(servers.server(1).web().orElseThrow() + "/")));
      JsonNode later = client.ok("STATUS", "{}");
      assertFalse(later.path("warning").asString("").contains("port " + port), later::toString);
      assertEquals(status.path("term"), later.path("term"));
    }
  }
}
