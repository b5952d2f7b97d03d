package holdfast.gateway.metrics;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.gateway.http.HostCheck;
import holdfast.node.status.ServerHealth;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class HttpPortTest {
  private static final String HOST = "127.0.0.1";

  private static HttpPort open() throws IOException {
    return new HttpPort(
        HOST,
        0,
        new HostCheck(Stream::of),
        () -> new ServerHealth(true, "alive"),
        () -> new ServerHealth(true, "ready"),
        () -> "metrics".getBytes(UTF_8));
  }

  private static String get(URI address, String host) throws IOException {
    return ask(address, "GET " + address.getPath(), host);
  }

  private static String ask(URI address, String what, String host) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), address.getPort())) {
      String request = "%s HTTP/1.1\r\nHost: %s\r\n\r\n".formatted(what, host);
      socket.getOutputStream().write(request.getBytes(UTF_8));
      // The server closes the connection after one request.
      return new String(socket.getInputStream().readAllBytes(), UTF_8);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "GET /metrics, 200, metrics",
    "HEAD /metrics, 200, ''",
    "GET /healthz, 200, 'alive\n'",
    "GET /, 404, 'not found\n'",
    "POST /metrics, 405, 'only GET and HEAD are allowed\n'",
  })
  void endpointsAreReadOnly(String what, int status, String body) throws Exception {
    try (HttpPort port = open()) {
      String response = ask(port.address("/"), what, HOST);
      assertTrue(response.startsWith("HTTP/1.1 " + status + " "), response);
      assertTrue(response.endsWith("\r\n\r\n" + body), response);
    }
  }

  @Test
  void requestWithForeignHostHeaderIsRejected() throws Exception {
    try (HttpPort port = open()) {
      URI address = port.address("/readyz");
      assertTrue(get(address, "evil.example").startsWith("HTTP/1.1 421 "));
      assertTrue(get(address, address.getAuthority()).endsWith("ready\n"));
    }
  }

  @Tag("slow")
  @Test
  void slowClientsDoNotBlockTheHealthCheck() throws Exception {
    List<Socket> slow = new ArrayList<>();
    try (HttpPort port = open()) {
      URI address = port.address("/readyz");
      assertTrue(get(address, HOST).endsWith("ready\n"));
      for (int i = 0; i < 3 * HttpPort.CONNECTIONS_MAX; i++) {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), address.getPort());
        socket.getOutputStream().write("GET /rea".getBytes(UTF_8));
        slow.add(socket);
      }
      assertTrue(get(address, HOST).endsWith("ready\n"));
      // The connections that are not evicted have a deadline for the whole request.
      for (Socket socket : slow) {
        assertEquals(-1, readToEnd(socket));
      }
    } finally {
      for (Socket socket : slow) {
        socket.close();
      }
    }
  }

  private static int readToEnd(Socket socket) {
    try {
      int next = socket.getInputStream().read();
      while (next >= 0) {
        next = socket.getInputStream().read();
      }
      return next;
    } catch (IOException e) {
      return -1;
    }
  }
}
