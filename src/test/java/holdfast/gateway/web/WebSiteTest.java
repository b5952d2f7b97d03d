package holdfast.gateway.web;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.gateway.http.TestHttpServer;
import holdfast.node.status.ServerHealth;
import java.io.IOException;
import java.net.Socket;
import java.net.http.HttpClient;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests the web port from the point of view of a phone in the same network.
final class WebSiteTest {
  private static final WebOrigins ORIGINS =
      new WebOrigins(
          () -> List.of("http://127.0.0.1:8191", "http://127.0.0.1:8192"),
          List.of(),
          () -> Optional.of("http://127.0.0.1:8191"));

  private static WebSite site;
  private static TestHttpServer server;

  @BeforeAll
  static void start() throws Exception {
    site =
        new WebSite(
            (_, _) -> {
              throw new AssertionError("no test here speaks the chat's protocol");
            },
            Optional.empty(),
            Duration.ofMinutes(1),
            ORIGINS,
            () -> new ServerHealth(true, "serves"),
            () -> false);
    server = new TestHttpServer(site, TestHttpServer.Limits.AMPLE, false);
  }

  @AfterAll
  static void stop() {
    server.close();
    site.close();
  }

  private static String encrypted(String head) throws IOException {
    try (Socket socket = server.connectEncrypted()) {
      return TestHttpServer.ask(socket, head + "\nConnection: close\n\n");
    }
  }

  private static String plain(String head) throws IOException {
    try (Socket socket = server.connect()) {
      return TestHttpServer.ask(socket, head + "\n\n");
    }
  }

  @Test
  void anyHostIsServedOverTls() throws Exception {
    assertTrue(encrypted("GET /readyz HTTP/1.1\nHost: chat.example.org").endsWith("ready\n"));
  }

  @Test
  void phoneIsRedirectedToHttpsOnTheRequestedHost() throws Exception {
    String response = plain("GET /cluster HTTP/1.1\nHost: 192.168.1.5:8190");
    assertTrue(response.startsWith("HTTP/1.1 307 "), response);
    assertTrue(response.contains("\r\nLocation: https://192.168.1.5:8190/cluster\r\n"), response);
  }

  @Test
  void longPathIsNotEchoedInARedirect() throws Exception {
    String response = plain("GET /%s HTTP/1.1\nHost: h".formatted("x".repeat(5_000)));
    assertTrue(response.contains("\r\nLocation: https://h/\r\n"), response);
  }

  /// Over TLS any valid host name is served, and the policy contains it six times per server on
  /// this machine.
  @Test
  void theLongestHostNameKeepsThePolicyWithinAProxysBuffer() {
    assertTrue(ORIGINS.policy("a".repeat(253) + ":8191", "'sha256-'").length() <= 3_000);
  }

  /// The servers know each other as 127.0.0.1, but a phone uses the machine's network address.
  @ParameterizedTest
  @CsvSource({
    "https://192.168.1.5:8192, true",
    "https://192.168.1.5:8193, false",
    "https://192.168.1.6:8192, false",
  })
  void originsOfLocalServersAreAllowedUnderTheRequestedHost(String origin, boolean isKnown)
      throws Exception {
    String response = encrypted("GET /readyz HTTP/1.1\nHost: 192.168.1.5:8191\nOrigin: " + origin);
    assertEquals(isKnown, response.contains("Access-Control-Allow-Origin: " + origin), response);
  }

  /// The web client sends a POST to learn why its WebSocket was rejected.
  @ParameterizedTest
  @CsvSource({
    "GET, https://192.168.1.5:8191, 426, a proxy",
    "POST, https://192.168.1.5:8191, 426, a proxy",
    "POST, https://chat.example.org, 403, pages from https://chat.example.org may not connect",
  })
  void reasonForARejectedWebSocketIsReported(
      String method, String origin, int status, String reason) throws Exception {
    String response =
        encrypted("%s /ws HTTP/1.1\nHost: 192.168.1.5:8191\nOrigin: %s".formatted(method, origin));
    assertTrue(response.startsWith("HTTP/1.1 " + status + " "), response);
    assertTrue(response.contains("\r\n\r\n" + reason), response);
  }

  @Test
  void browsersGetAllFilesAtOnceOverHttp2() throws Exception {
    try (HttpClient client = server.client()) {
      HttpResponse<byte[]> page =
          client.send(server.request("/").build(), HttpResponse.BodyHandlers.ofByteArray());
      assertEquals(HttpClient.Version.HTTP_2, page.version());
      String text = new String(page.body(), ISO_8859_1);
      assertFalse(text.contains("/cluster/"), text);
      List<String> modules =
          text.lines()
              .filter(line -> line.contains("modulepreload"))
              .map(line -> line.split("\"", -1)[3])
              .toList();
      for (String name : List.of("/lib/preact.js", "/core/errors.json.js")) {
        assertTrue(modules.stream().anyMatch(path -> path.endsWith(name)), text);
      }
      modules.stream()
          .map(path ->
              client.sendAsync(server.request(path).build(), HttpResponse.BodyHandlers.ofString()))
          .toList()
          .forEach(module -> {
            assertEquals(200, module.join().statusCode());
            assertFalse(module.join().body().contains("with { type:"), module.join()::toString);
            assertFalse(module.join().body().contains("from '/"), module.join()::toString);
          });
    }
    await().until(() -> server.budget().used() == 0);
  }
}
