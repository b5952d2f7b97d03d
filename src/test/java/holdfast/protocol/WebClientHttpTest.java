package holdfast.protocol;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// Tests how the web port serves the web client and the health checks, using raw HTTP.
final class WebClientHttpTest {
  private static final String WEB_URL = "https://chat.example.org";
  private static final Pattern LENGTH = Pattern.compile("Content-Length: (\\d+)\r\n");

  @TempDir private static Path tempDir;
  private static TestServers servers;
  private static String web;

  @BeforeAll
  static void start() throws Exception {
    servers = TestServers.start(tempDir, 2, "web.address=127.0.0.1");
    web = servers.server(1).web().orElseThrow();
  }

  @AfterAll
  static void stop() {
    servers.close();
  }

  private static Socket connect() throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), URI.create(web).getPort());
    socket.setSoTimeout(RawClient.TIMEOUT_MS);
    return socket;
  }

  private static void send(Socket socket, String text) throws IOException {
    socket.getOutputStream().write(text.replace("\n", "\r\n").getBytes(ISO_8859_1));
  }

  /// Returns the headers and body of the next response.
  private static String readResponse(Socket socket) throws IOException {
    StringBuilder text = new StringBuilder();
    while (text.indexOf("\r\n\r\n") < 0) {
      int next = socket.getInputStream().read();
      assertTrue(next >= 0, () -> "the server closed after: " + text);
      text.append((char) next);
    }
    Matcher length = LENGTH.matcher(text);
    int bytes =
        text.indexOf("HTTP/1.1 304 ") < 0 && length.find() ? Integer.parseInt(length.group(1)) : 0;
    return text + new String(socket.getInputStream().readNBytes(bytes), ISO_8859_1);
  }

  /// Sends a GET request with `Host` and these headers, and returns the response.
  private static String get(String path, String... headers) throws IOException {
    try (Socket socket = connect()) {
      String more = headers.length == 0 ? "" : String.join("\n", headers) + "\n";
      send(socket, "GET %s HTTP/1.1\nHost: %s\n%s\n".formatted(path, host(), more));
      return readResponse(socket);
    }
  }

  private static String host() {
    return URI.create(web).getAuthority();
  }

  private static String header(String response, String name) {
    Matcher found = Pattern.compile("\r\n" + name + ": ([^\r]*)\r\n").matcher(response);
    assertTrue(found.find(), () -> "no " + name + " in " + response);
    return found.group(1);
  }

  private static String asset(String source) throws IOException {
    return "/assets/" + header(get("/"), "Holdfast-Web-Version") + source;
  }

  private static void assertStatus(int status, String response) {
    assertTrue(response.startsWith("HTTP/1.1 " + status + " "), response);
  }

  @Test
  void indexPageHasAStrictContentSecurityPolicyAndAnEtag() throws IOException {
    String page = get("/");
    assertStatus(200, page);
    assertEquals("text/html; charset=utf-8", header(page, "Content-Type"));
    String policy = header(page, "Content-Security-Policy");
    assertTrue(policy.startsWith("default-src 'none'; script-src 'self' 'sha256-"), policy);
    assertTrue(policy.contains(" ws" + web.substring("http".length()) + " "), policy);
    String again = get("/", "If-None-Match: " + header(page, "ETag"));
    assertStatus(304, again);
    assertTrue(again.endsWith("\r\n\r\n"), again);
  }

  @Test
  void filesAreCompressedIfTheClientAcceptsGzip() throws IOException {
    String library = get(asset("/lib/preact-core.js"), "Accept-Encoding: br, gzip;q=0.5");
    assertEquals("gzip", header(library, "Content-Encoding"));
    assertTrue(library.length() < get(asset("/lib/preact-core.js")).length() / 2);
  }

  @Test
  void onlyTheServersOwnVersionIsServedAndCached() throws IOException {
    assertEquals("no-cache", header(get("/"), "Cache-Control"));
    assertEquals("no-cache", header(get("/worker.js"), "Cache-Control"));
    assertTrue(get("/worker.js").contains(header(get("/"), "Holdfast-Web-Version")));
    assertTrue(header(get(asset("/main.js")), "Cache-Control").endsWith("immutable"));
    for (String path : List.of("/assets/0123456789abcdef/main.js", "/main.js", "/chat.css")) {
      String response = get(path);
      assertStatus(404, response);
      assertEquals("no-store", header(response, "Cache-Control"));
    }
  }

  @Test
  void everyListedFileIsServed() throws IOException {
    String response = get("/files.json");
    JsonNode list = JsonMapper.shared().readTree(response.substring(response.indexOf("\r\n\r\n")));
    assertEquals(16, list.path("version").asString().length());
    assertTrue(list.path("files").size() > 1);
    for (JsonNode file : list.path("files")) {
      assertStatus(200, get(file.asString()));
    }
  }

  /// Without preloading, a browser discovers imports level by level, which takes seconds on a
  /// mobile network.
  @ParameterizedTest
  @CsvSource({"/, /core/timers.js", "/cluster, /cluster/words.js"})
  void aPagePreloadsWhatItsModulesImport(String page, String module) throws IOException {
    assertTrue(get(page).contains("<link rel=\"modulepreload\" href=\"" + asset(module) + "\">"));
  }

  @Test
  void theSignInScreenDoesNotWaitForTheModulesOfTheChat() throws IOException {
    String[] parts = get("/").split("<template id=\"chat-modules\">", -1);
    assertTrue(parts[0].contains("/ui/sign-in.js"));
    for (String module : List.of("/ui/message.js", "/ui/composer.js", "/ui/text.js")) {
      assertFalse(parts[0].contains(module), module);
      assertTrue(parts[1].contains(module), module);
    }
  }

  @Test
  void connectionHandlesPipelinedAndFragmentedRequests() throws IOException {
    try (Socket socket = connect()) {
      String request = "HEAD / HTTP/1.1\nHost: %s\n\n".formatted(host());
      send(socket, request + request + request.substring(0, 20));
      // A response to HEAD has a length but no body.
      for (int i = 0; i < 2; i++) {
        StringBuilder head = new StringBuilder();
        while (head.indexOf("\r\n\r\n") < 0) {
          head.append((char) socket.getInputStream().read());
        }
        assertStatus(200, head.toString());
      }
      for (char one : request.substring(20).toCharArray()) {
        send(socket, "" + one);
      }
      assertEquals('H', socket.getInputStream().read());
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "GET /../holdfast/web/index.html HTTP/1.1|400",
        "GET /%2e%2e/logback.xml HTTP/1.1|400",
        "GET /ui/../index.html HTTP/1.1|404",
        "GET //index.html HTTP/1.1|404",
        "GET /holdfast/Holdfast.class HTTP/1.1|404",
        "POST / HTTP/1.1|405",
        "GET http://elsewhere/ HTTP/1.1|400",
        "GET / HTTP/2.0|426",
        "GET / / HTTP/1.1|400",
        "{\"type\":\"STATUS\"}|400",
        "GET /ws HTTP/1.1|426",
      })
  void invalidRequestGetsTheMatchingStatus(String line, int status) throws IOException {
    try (Socket socket = connect()) {
      send(socket, "%s\nHost: %s\n\n".formatted(line, host()));
      assertStatus(status, readResponse(socket));
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "X : y|400",
        "Host: again|400",
        "no header|400",
        "Content-Length: 5|413",
        "Transfer-Encoding: chunked|413"
      })
  void requestsThatProxiesMightParseDifferentlyAreRejected(String header, int status)
      throws IOException {
    assertStatus(status, get("/", header));
  }

  @Test
  void oversizedHeaderIsRejected() throws IOException {
    try (Socket socket = connect()) {
      send(socket, "GET / HTTP/1.1\nHost: " + "x".repeat(16 << 10));
      assertStatus(431, readResponse(socket));
      assertEquals(-1, socket.getInputStream().read());
    }
  }

  @Test
  void healthCheckAllowsOnlyTheOriginsOfTheCluster() throws IOException {
    String other = servers.server(2).web().orElseThrow();
    String response = get("/readyz", "Origin: " + other);
    assertStatus(200, response);
    assertEquals(other, header(response, "Access-Control-Allow-Origin"));
    assertFalse(get("/readyz", "Origin: http://evil.example").contains("Access-Control"));
  }

  /// nginx counts a server as failed if its response headers exceed 4 KiB.
  @ParameterizedTest
  @ValueSource(strings = {"1", "1.", ":", "\u009b"})
  void invalidHostIsRejectedAndNotEchoed(String piece) throws IOException {
    for (String host : List.of(piece.repeat(2_000), "[" + piece.repeat(2_000) + "]")) {
      try (Socket socket = connect()) {
        send(socket, "GET / HTTP/1.1\nHost: %s\n\n".formatted(host));
        String response = readResponse(socket);
        assertStatus(400, response);
        assertFalse(response.contains(piece.repeat(5)), response);
      }
    }
  }

  @Test
  void invalidOriginIsRejectedAndNotEchoed() throws IOException {
    for (String origin : List.of("http://" + "evil".repeat(2_000), "http://evil\u009b2J")) {
      String response = get("/ws", "Origin: " + origin);
      assertStatus(403, response);
      assertFalse(response.contains("evil"), response);
    }
  }

  /// Prevents DNS rebinding: a foreign name that resolves to 127.0.0.1 would give its pages
  /// same-origin access.
  @Test
  void requestForAnUnknownHostIsRejected() throws IOException {
    try (Socket socket = connect()) {
      send(socket, "GET / HTTP/1.1\nHost: evil.example\n\n");
      assertStatus(421, readResponse(socket));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"http://evil.example", "null", "http://127.0.0.1:1"})
  void foreignOriginCannotOpenAWebSocket(String origin) throws IOException {
    try (Socket socket = connect()) {
      send(socket, RawWebSocket.upgrade(host(), origin).replace("\r\n", "\n"));
      assertStatus(403, readResponse(socket));
    }
  }

  /// An open web client must be able to fail over to a server that started after its own server
  /// crashed.
  @Test
  void originOfACrashedServerCanConnectToARestartedServer(@TempDir Path ownDir) throws Exception {
    try (TestServers two = TestServers.start(ownDir, 2, "web.address=127.0.0.1")) {
      String crashed = two.server(2).web().orElseThrow();
      two.server(2).close();
      two.server(1).close();
      two.restart(1);
      URI survivor = URI.create(two.server(1).web().orElseThrow());
      Socket socket = new Socket(InetAddress.getLoopbackAddress(), survivor.getPort());
      RawWebSocket.open(socket, survivor, crashed).close();
    }
  }

  @Test
  void originOfEveryServerCanOpenAWebSocket() throws IOException {
    String localhost = web.replace("127.0.0.1", "localhost");
    for (String origin : new String[] {web, localhost, servers.server(2).web().orElseThrow()}) {
      RawWebSocket.open(connect(), URI.create(web), origin).close();
    }
  }

  @Test
  void originOfTheConfiguredWebUrlCanOpenAWebSocket(@TempDir Path ownDir) throws Exception {
    int port = FreePorts.take(1).getFirst();
    try (TestServers _ =
        TestServers.start(ownDir, 1, "web.address=127.0.0.1:" + port, "web.url=" + WEB_URL)) {
      try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
        send(socket, "GET / HTTP/1.1\nHost: 127.0.0.1\n\n");
        String policy = header(readResponse(socket), "Content-Security-Policy");
        assertTrue(policy.contains(" wss://chat.example.org"), policy);
      }
      RawWebSocket.open(
              new Socket(InetAddress.getLoopbackAddress(), port),
              URI.create("http://127.0.0.1:" + port),
              WEB_URL)
          .close();
    }
  }
}
