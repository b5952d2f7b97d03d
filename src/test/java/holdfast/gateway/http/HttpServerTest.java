package holdfast.gateway.http;

import static holdfast.gateway.http.TestHttpServer.ask;
import static holdfast.gateway.http.TestHttpServer.send;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.gateway.http.TestHttpServer.Limits;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ConnectException;
import java.net.Socket;
import java.net.SocketException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.eclipse.jetty.io.Connection;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests what an unauthenticated client can send to a port, and what that may cost the server.
final class HttpServerTest {
  private static final String GET = "GET / HTTP/1.1\nHost: localhost\nConnection: close\n\n";
  private static final String POST = "POST / HTTP/1.1\nHost: localhost\n";
  private static final String CHUNKED = "Transfer-Encoding: chunked";
  private static final int BODY_BYTES_MAX = 200_000;
  private static final int FRAMES = 20_000;

  /// Larger than the buffers of both sockets together.
  private static final int LARGE_BYTES = 32 << 20;

  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final Duration HOUR = Duration.ofHours(1);

  private final List<Socket> sockets = new ArrayList<>();
  private volatile Duration bodyTimeMax = MINUTE;
  private TestHttpServer server;

  /// Responds with the request's body.
  private void echo(Exchange exchange) throws InterruptedException {
    try {
      exchange.checkBodyLength(BODY_BYTES_MAX);
      exchange
          .closing()
          .respond(200, exchange.readBody(BODY_BYTES_MAX, BODY_BYTES_MAX, bodyTimeMax).bytes());
    } catch (Exchange.BodyException e) {
      exchange.reject(e.status(), e.getMessage());
    }
  }

  private void start(Limits limits) throws Exception {
    server = new TestHttpServer(this::echo, limits, true);
  }

  private Socket connect(boolean isEncrypted) throws IOException {
    sockets.add(isEncrypted ? server.connectEncrypted() : server.connect());
    return sockets.getLast();
  }

  private static void assertStatus(int status, String response) {
    assertTrue(response.startsWith("HTTP/1.1 " + status + " "), response);
  }

  @AfterEach
  void closedConnectionsLeaveNothingCounted() throws IOException {
    try {
      for (Socket socket : sockets) {
        socket.close();
      }
      await().until(() -> server.budget().used() == 0 && server.openConnections() == 0);
    } finally {
      server.close();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void trailersAreIgnored(boolean isEncrypted) throws Exception {
    start(Limits.AMPLE);
    Socket socket = connect(isEncrypted);
    OutputStream out = socket.getOutputStream();
    String head = POST + CHUNKED + "\nExpect: 100-continue\n\n";
    out.write(head.replace("\n", "\r\n").getBytes(ISO_8859_1));
    // The interim response shows that the handler reads the body.
    assertEquals('H', socket.getInputStream().read());
    send(socket, "2\nhi\n0\n" + "a:b\n".repeat(3_000) + "\n");
    String response = new String(socket.getInputStream().readAllBytes(), ISO_8859_1);
    assertTrue(response.contains("HTTP/1.1 200 ") && response.endsWith("\r\n\r\nhi"), response);
  }

  @ParameterizedTest
  @CsvSource({"5, true", "30, false"})
  void onlyAFewTlsKeyUpdatesAreAccepted(int updates, boolean isServed) throws Exception {
    start(Limits.AMPLE);
    SSLSocket socket = (SSLSocket) connect(true);
    String response;
    try {
      // In TLS 1.3, each further handshake is a key update.
      for (int i = 0; i <= updates; i++) {
        socket.startHandshake();
      }
      response = ask(socket, GET);
    } catch (IOException e) {
      response = "";
    }
    assertEquals(isServed, response.startsWith("HTTP/1.1 200 "), response);
  }

  @Test
  void longClientHelloIsRejected() throws Exception {
    start(Limits.AMPLE);
    SSLSocket socket = (SSLSocket) connect(true);
    SSLParameters parameters = socket.getSSLParameters();
    parameters.setApplicationProtocols(
        Collections.nCopies(1_000, "http/1.1").toArray(String[]::new));
    socket.setSSLParameters(parameters);
    assertThrows(IOException.class, socket::startHandshake);
  }

  @Test
  void onlyKnownHostsAreServedWithoutTls() throws Exception {
    start(Limits.AMPLE);
    assertStatus(421, ask(connect(false), GET.replace("localhost", "evil.example")));
    assertStatus(200, ask(connect(false), GET.replace("localhost", "192.168.1.5:8191")));
    assertStatus(200, ask(connect(true), GET.replace("localhost", "chat.example.org")));
  }

  @Test
  void connectionsContinueAfterTheirPortIsClosed() throws Exception {
    start(Limits.AMPLE);
    Socket earlier = connect(false);
    await().until(() -> server.openConnections() == 1);
    server.closePort();
    await().untilAsserted(() -> assertThrows(ConnectException.class, () -> connect(false)));
    assertStatus(200, ask(earlier, GET));
  }

  @Test
  void connectionBeyondTheLimitGetsARejection() throws Exception {
    CompletableFuture<Exchange> waiting = new CompletableFuture<>();
    server =
        new TestHttpServer(waiting::complete, new Limits(1, Limits.AMPLE.bytes(), MINUTE), true);
    Socket first = connect(false);
    send(first, GET);
    // An unauthenticated connection could be evicted for a new one after a few seconds.
    waiting.get().connection().memory().markAuthenticated(1);
    // A rejected connection has two seconds, which a handshake on a busy machine may exceed.
    String response =
        await().ignoreExceptions().until(() -> ask(connect(true), GET), text -> !text.isEmpty());
    assertStatus(503, response);
    assertTrue(response.contains("Retry-After: 1\r\n"), response);
    waiting.get().respondText(200, "still served");
    assertStatus(200, ask(first, ""));
  }

  /// Each short header line would allocate several objects.
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void tooManyHeadersAreRejectedBeforeTheHeadEnds(boolean isEncrypted) throws Exception {
    start(Limits.AMPLE);
    assertStatus(431, ask(connect(isEncrypted), POST + "a:b\n".repeat(101)));
  }

  @Test
  void theLimitOnHeadersAppliesToEachRequest() throws Exception {
    server = new TestHttpServer(exchange -> exchange.respondText(200, "ok"), Limits.AMPLE, true);
    String full = "GET / HTTP/1.1\nHost: localhost\n" + "a:b\n".repeat(99) + "\n";
    String responses = ask(connect(false), full + full + GET);
    assertEquals(3, responses.lines().filter("ok"::equals).count(), responses);
  }

  @Test
  void aConnectionIsChargedInFullFromItsFirstBytes() throws Exception {
    start(Limits.AMPLE);
    Socket socket = connect(false);
    await().until(() -> server.budget().used() >= ClientEndPoint.SILENT_BYTES);
    assertTrue(server.budget().used() < ClientEndPoint.ACTIVE_BYTES);
    socket.getOutputStream().write(new byte[] {0x16, 3, 3, 0x30, 0, 1});
    await().until(() -> server.budget().used() >= 2 * ClientEndPoint.ACTIVE_BYTES);
  }

  /// Otherwise, when a whole room views an image, the idle download connections could evict the
  /// users' WebSockets.
  @Test
  void connectionIsAuthenticatedOnlyUntilItsRequestEnds() throws Exception {
    CompletableFuture<Exchange> waiting = new CompletableFuture<>();
    server = new TestHttpServer(waiting::complete, Limits.AMPLE, true);
    send(connect(false), "GET / HTTP/1.1\nHost: localhost\n\n");
    ClientEndPoint connection = waiting.get().connection();
    connection.memory().markAuthenticated(1);
    connection.sweep(System.nanoTime());
    assertTrue(connection.memory().isAuthenticated());
    waiting.get().respondText(200, "ok");
    await().until(() -> !connection.memory().isAuthenticated());
  }

  @Test
  void unauthenticatedClientsWithLongHeadersAreEvicted() throws Exception {
    start(new Limits(1_000, 1 << 20, MINUTE));
    for (int i = 0; i < 100; i++) {
      send(connect(false), "GET / HTTP/1.1\nCookie: " + "x".repeat(16_000));
    }
    await().until(() -> server.openConnections() < 30 && sockets.size() == 100);
    await().ignoreExceptions().until(() -> ask(connect(false), GET).startsWith("HTTP/1.1 200 "));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "G", "GET / HTTP/1.1\nX: ", "\u0016\u0003"})
  void anIdleConnectionIsClosed(String sent) throws Exception {
    start(new Limits(1_000, Limits.AMPLE.bytes(), Duration.ofMillis(200)));
    Socket idle = connect(false);
    send(idle, sent);
    try {
      idle.getInputStream().readAllBytes();
    } catch (SocketException e) {
      // The server has closed before the bytes arrived.
    }
    await().until(() -> server.openConnections() == 0);
  }

  @Test
  void errorResponsesDoNotEchoTheRequest() throws Exception {
    start(Limits.AMPLE);
    for (String head :
        List.of("GET /evil HTTP/1.1\nevil", "GET /evil evil", "GET / HTTP/1.1\nHost: evil:evil")) {
      String response = ask(connect(false), head + "\n\n");
      assertFalse(response.startsWith("HTTP/1.1 200") || response.contains("evil"), response);
    }
    assertStatus(431, ask(connect(false), POST + "X:y\n".repeat(1_000) + "\n"));
  }

  @Test
  void chunksAreJoinedAndNoRequestFollowsThem() throws Exception {
    start(Limits.AMPLE);
    String response =
        ask(connect(false), POST + CHUNKED + "\n\n7;a=b\nbackup \n4\ndone\n0\n\n" + GET);
    assertTrue(response.endsWith("\r\n\r\nbackup done"), response);
  }

  @Test
  void aBodyArrivesOverHttp2() throws Exception {
    start(Limits.AMPLE);
    String body = "x".repeat(BODY_BYTES_MAX);
    try (HttpClient client = server.client()) {
      HttpRequest post =
          server.request("/").POST(HttpRequest.BodyPublishers.ofString(body)).build();
      HttpResponse<String> response = client.send(post, HttpResponse.BodyHandlers.ofString());
      assertEquals(HttpClient.Version.HTTP_2, response.version());
      assertEquals(body, response.body());
    }
  }

  @Test
  void discardedPartOfAnHttp2BodyTakesNoMemory() throws Exception {
    int bytes = 4 << 20;
    AtomicLong used = new AtomicLong();
    HttpServer.Handler handler =
        exchange -> {
          Exchange.Body body = assertDoesNotThrow(() -> exchange.readBody(3, bytes, MINUTE));
          used.set(server.budget().used());
          exchange.respond(body.isCut() ? 200 : 500, body.bytes());
        };
    server = new TestHttpServer(handler, Limits.AMPLE, true);
    try (HttpClient client = server.client()) {
      var body = HttpRequest.BodyPublishers.ofString("abcd".repeat(bytes / 4));
      var response =
          client.send(server.request("/").POST(body).build(), HttpResponse.BodyHandlers.ofString());
      assertEquals("200 abc", response.statusCode() + " " + response.body());
    }
    assertTrue(used.get() < bytes / 4, used::toString);
  }

  /// The request and its reset arrive together, as after a pause of the server.
  @ParameterizedTest
  @CsvSource({"01, true", "00, false"})
  void http2BodyOutlivesAResetOnlyIfItIsComplete(String endStream, boolean isComplete)
      throws Exception {
    CompletableFuture<Exchange> waiting = new CompletableFuture<>();
    server = new TestHttpServer(waiting::complete, Limits.AMPLE, true);
    sockets.add(server.connectHttp2());
    sendHex(
        sockets.getLast(),
        "000000 04 00 00000000"
            + "000006 01 04 00000001 83 87 84 010161"
            + "000001 00 00 00000001 61"
            + "000001 00 %s 00000001 62".formatted(endStream)
            + "000004 03 00 00000001 00000008");
    Exchange exchange = waiting.get(1, TimeUnit.MINUTES);
    await().until(exchange::isAbandoned);
    assertEquals(isComplete, exchange.keepsWholeBody());
    if (isComplete) {
      assertEquals("ab", new String(exchange.readBody(9, 9, MINUTE).bytes(), ISO_8859_1));
    } else {
      assertThrows(Exchange.BodyException.class, () -> exchange.readBody(9, 9, MINUTE));
    }
    exchange.respondText(200, "ok");
  }

  /// Opens HTTP/2 with the largest windows, and begins a request on stream 1.
  private Socket beginHttp2Request() throws IOException {
    Socket socket = server.connectHttp2();
    sockets.add(socket);
    String settings = "000006 04 00 00000000 0004 40000000";
    String windowUpdate = "000004 08 00 00000000 40000000";
    String getWithOpenBody = "000006 01 04 00000001 82 87 84 010161";
    sendHex(socket, settings + windowUpdate + getWithOpenBody);
    return socket;
  }

  /// Begins a request whose response the client does not read, and waits until its write is
  /// stalled. If Jetty handles input at the moment of a stall, it reads no more until the write
  /// ends. So the write begins only when Jetty waits for input.
  private ClientEndPoint beginStalledResponse() throws Exception {
    CompletableFuture<Exchange> waiting = new CompletableFuture<>();
    server = new TestHttpServer(waiting::complete, new Limits(1, Limits.AMPLE.bytes(), HOUR), true);
    beginHttp2Request();
    ClientEndPoint connection = waiting.get().connection();
    await().until(connection::isFillInterested);
    waiting.get().respond(200, new byte[LARGE_BYTES]);
    AtomicLong written = new AtomicLong();
    await()
        .during(Duration.ofMillis(500))
        .until(() -> {
          long now = connection.getConnection().getBytesOut();
          return written.getAndSet(now) == now && connection.getWriteFlusher().isPending();
        });
    return connection;
  }

  private static void sendHex(Socket socket, String hex) throws IOException {
    socket.getOutputStream().write(HexFormat.of().parseHex(hex.replace(" ", "")));
  }

  @Test
  void unreadHttp2DataCountsByItsFramesUntilItsStreamEnds() throws Exception {
    CompletableFuture<Exchange> waiting = new CompletableFuture<>();
    server = new TestHttpServer(waiting::complete, Limits.AMPLE, true);
    int frames = 1_000;
    sendHex(beginHttp2Request(), "000001 00 00 00000001 78".repeat(frames));
    await().until(() -> server.budget().used() > (long) frames * JettyServer.INPUT_BUFFER_BYTES);
    waiting.get().respondText(200, "not read");
    await().until(() -> server.budget().used() < 3 * ClientEndPoint.ACTIVE_BYTES);
  }

  @Tag("slow")
  @Test
  void http2WindowUpdatesCountWhileTheClientReadsNothing() throws Exception {
    beginStalledResponse();
    Socket socket = sockets.getLast();
    await()
        .until(() -> {
          sendHex(socket, "000004 08 00 00000000 00000001".repeat(FRAMES));
          return server.budget().used() > FRAMES * Http2Backlog.ITEM_BYTES;
        });
    socket.getInputStream().skipNBytes(LARGE_BYTES);
    await().until(() -> server.budget().used() < FRAMES * 10);
  }

  /// The responses of reset streams stay queued behind the current write, and keep their requests
  /// in memory.
  @Tag("slow")
  @Test
  void http2StreamsThatWereResetCountWhileTheClientReadsNothing() throws Exception {
    Connection tls = beginStalledResponse().getConnection();
    String getAndReset =
        "00006e 01 05 %1$08x 82 87 84 010161 000178 64"
            + "78".repeat(100)
            + "000004 03 00 %1$08x 00000008";
    AtomicInteger stream = new AtomicInteger(1);
    await()
        .pollInterval(Duration.ofMillis(20))
        .until(() -> {
          long read = tls.getBytesIn();
          sendHex(sockets.getLast(), getAndReset.formatted(stream.addAndGet(2)));
          // Jetty ends a connection if it reads more than 128 resets within a second.
          await().until(() -> tls.getBytesIn() > read);
          return server.budget().used() > 200 * Http2Backlog.STREAM_BYTES;
        });
  }

  @Test
  void chargedMemoryGrowsWithTheReceivedBody() throws Exception {
    start(Limits.AMPLE);
    Socket socket = connect(false);
    send(socket, POST + "Content-Length: " + BODY_BYTES_MAX + "\n\nx");
    await().until(() -> server.budget().used() > ClientEndPoint.ACTIVE_BYTES);
    assertTrue(server.budget().used() < 100_000);
    socket.getOutputStream().write("x".repeat(100_000).getBytes(ISO_8859_1));
    await().until(() -> server.budget().used() > 200_000);
  }

  @ParameterizedTest
  @CsvSource({"1|x|, 200001, 413", "-1|, 1, 400", "1|xy|, 1, 400"})
  void endlessOrMalformedChunksAreRejected(String chunk, int count, int status) throws Exception {
    start(Limits.AMPLE);
    String body = chunk.replace('|', '\n').repeat(count);
    assertStatus(status, ask(connect(false), POST + CHUNKED + "\n\n" + body));
  }

  @Test
  void slowBodyIsRejected() throws Exception {
    bodyTimeMax = Duration.ofMillis(100);
    start(Limits.AMPLE);
    assertStatus(408, ask(connect(false), POST + "Content-Length: 3\n\na"));
  }

  @ParameterizedTest
  @CsvSource({
    "Content-Length: 200001, 413",
    "Content-Length: 99999999999999999999, 400",
    "Content-Length: -1, 400",
    "Content-Length: 1|Content-Length: 2, 400",
    "Content-Length: 1|" + CHUNKED + ", 400",
    "Transfer-Encoding: gzip, 400"
  })
  void oversizedOrAmbiguousLengthIsRejectedBeforeTheBody(String headers, int status)
      throws Exception {
    start(Limits.AMPLE);
    assertStatus(status, ask(connect(false), POST + headers.replace('|', '\n') + "\n\n"));
  }

  /// A webhook sender that gives up retries its post, and the retry must not create a second
  /// message.
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aHandlerSeesThatItsClientHasGivenUp(boolean isEncrypted) throws Exception {
    CompletableFuture<Exchange> waiting = new CompletableFuture<>();
    server = new TestHttpServer(waiting::complete, Limits.AMPLE, true);
    Socket socket = connect(isEncrypted);
    send(socket, GET);
    Exchange exchange = waiting.get();
    assertFalse(exchange.isAbandoned());
    socket.close();
    await().until(exchange::isAbandoned);
    exchange.reject(503, "too late");
  }

  /// A webhook post reads its body only after it has waited for the quota.
  @Test
  void bodyOfARequestThatHasEndedIsRejected() throws Exception {
    CompletableFuture<Exchange> waiting = new CompletableFuture<>();
    server = new TestHttpServer(waiting::complete, Limits.AMPLE, true);
    Socket socket = connect(false);
    send(socket, POST + "Content-Length: 2\n\nhi");
    Exchange exchange = waiting.get();
    exchange.reject(503, "timed out");
    assertStatus(503, ask(socket, ""));
    socket.close();
    await().until(() -> server.openConnections() == 0);
    assertThrows(Exchange.BodyException.class, () -> exchange.readBody(1, 1, MINUTE));
  }

  /// Reads the head of a response.
  private static String head(InputStream in) throws IOException {
    StringBuilder head = new StringBuilder();
    while (head.indexOf("\r\n\r\n", head.length() - 4) < 0) {
      int next = in.read();
      assertTrue(next >= 0, () -> "the server closed after: " + head);
      head.append((char) next);
    }
    return head.toString();
  }

  /// Without a last write, a race in Jetty lost one request in several thousand.
  @Test
  @Tag("slow")
  void everyRequestAfterAnEmptyResponseIsServed() throws Exception {
    HttpServer.Handler notModified =
        exchange -> {
          exchange.begin(304, 100);
          exchange.end();
        };
    server = new TestHttpServer(notModified, Limits.AMPLE, true);
    List<Callable<Void>> browsers = new ArrayList<>();
    for (int i = 0; i < 6; i++) {
      Socket socket = connect(false);
      browsers.add(() -> {
        InputStream in = new BufferedInputStream(socket.getInputStream());
        for (int request = 0; request < 10_000; request++) {
          send(socket, "GET / HTTP/1.1\nHost: localhost\n\n");
          assertStatus(304, head(in));
        }
        return null;
      });
    }
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      for (Future<Void> browser : threads.invokeAll(browsers)) {
        browser.get();
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"/io, 503", "/bug, 500", "/error, 500"})
  void aFailedHandlerCausesAnErrorResponseWithoutItsHeaders(String path, int status)
      throws Exception {
    HttpServer.Handler failing =
        exchange -> {
          exchange.with("ETag", "1").begin(200, 1_000);
          switch (exchange.path()) {
            case "/io" -> throw new IOException("on purpose");
            case "/bug" -> throw new IllegalStateException("on purpose");
            default -> throw new NoClassDefFoundError("on purpose");
          }
        };
    server = new TestHttpServer(failing, Limits.AMPLE, true);
    String response = ask(connect(false), GET.replace(" / ", " " + path + " "));
    assertStatus(status, response);
    assertFalse(response.contains("ETag"), response);
    assertTrue(response.contains("nosniff"), response);
  }

  @Test
  void aHandlerThatDoesNotRespondInTimeCausesStatus503() throws Exception {
    CompletableFuture<Exchange> stuck = new CompletableFuture<>();
    Limits brief = new Limits(10, Limits.AMPLE.bytes(), Duration.ofMillis(300));
    server = new TestHttpServer(stuck::complete, brief, true);
    // On a busy machine the same limit may close a connection before its request is read.
    await()
        .ignoreExceptionsInstanceOf(IOException.class)
        .untilAsserted(() -> assertStatus(503, ask(connect(false), GET)));
    stuck.get().respondText(200, "has no effect");
  }

  @Test
  void anHttp2HandlerThatDoesNotRespondInTimeCausesStatus503() throws Exception {
    Limits brief = new Limits(10, Limits.AMPLE.bytes(), Duration.ofMillis(500));
    server = new TestHttpServer(_ -> {}, brief, true);
    try (HttpClient client = server.client()) {
      HttpRequest get = server.request("/").build();
      await()
          .ignoreExceptionsInstanceOf(IOException.class)
          .until(
              () -> client.send(get, HttpResponse.BodyHandlers.discarding()).statusCode() == 503);
    }
  }

  @Test
  void aFailedSelectorIsReportedAndReplaced() throws Exception {
    CompletableFuture<JettyServer> first = new CompletableFuture<>();
    HttpServer.Handler handler =
        exchange -> {
          first.complete(exchange.connection().jetty());
          exchange.respondText(200, "ok");
        };
    server = new TestHttpServer(handler, Limits.AMPLE, true);
    assertStatus(200, ask(connect(false), GET));
    first.get().selectors().getFirst().getSelector().close();
    await().until(() -> server.failure().isPresent());
    // More connections than are handed to Jetty at a time.
    for (int i = 0; i < 66; i++) {
      connect(false);
    }
    server.recover();
    assertTrue(server.failure().isEmpty());
    assertStatus(200, ask(connect(false), GET));
  }
}
