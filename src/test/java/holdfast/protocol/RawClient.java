package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.config.ConfigException;
import holdfast.config.LocalSecret;
import holdfast.config.OperatorKey;
import holdfast.config.ServerConfig;
import holdfast.replication.log.ServerId;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// A minimal client that relies only on docs/PROTOCOL.md. It sends hand-written lines over a
/// socket, and returns replies as parsed JSON. Not thread-safe.
public final class RawClient implements AutoCloseable {
  /// The timeout for reading one frame. No test depends on it; it only stops tests that would hang.
  public static final int TIMEOUT_MS = 60_000;

  private static final int BUSY_RETRIES_MAX = 20;

  /// The longest line a server may send, in bytes.
  public static final int FRAME_BYTES_MAX = 262_144;

  private static final Set<String> RETRYABLE_CODES =
      Set.of(
          "RATE_LIMITED",
          "BUSY",
          "NO_PRIMARY",
          "BEHIND",
          "TIMEOUT",
          "DISK_FULL",
          "SLOW_CONSUMER",
          "SHUTTING_DOWN");

  private static final JsonMapper JSON = new JsonMapper();

  private final Socket socket;
  private final InputStream in;
  private final OutputStream out;
  private final Map<String, JsonNode> replies = new HashMap<>();
  private final Deque<JsonNode> pushed = new ArrayDeque<>();
  private final Deque<JsonNode> presences = new ArrayDeque<>();
  private final Deque<JsonNode> profiles = new ArrayDeque<>();
  private final Deque<JsonNode> ownChanges = new ArrayDeque<>();
  private Optional<JsonNode> last = Optional.empty();
  private int lastId;

  private RawClient(Socket socket) throws IOException {
    this(socket, new BufferedInputStream(socket.getInputStream()), socket.getOutputStream());
  }

  private RawClient(Socket socket, InputStream in, OutputStream out) {
    this.socket = socket;
    this.in = in;
    this.out = out;
  }

  /// Connects to the WebSocket of a server.
  ///
  /// @param web the URL of the server's web client
  /// @param receiveBuffer SO_RCVBUF in bytes, or 0 for the system default
  public static RawClient connectByWeb(String web, int receiveBuffer) throws IOException {
    Socket socket = new Socket();
    if (receiveBuffer > 0) {
      socket.setReceiveBufferSize(receiveBuffer);
    }
    return connectByWeb(socket, web);
  }

  /// Connects to the WebSocket of a server from another address of this machine, such as 127.0.0.2.
  public static RawClient connectByWebFrom(String address, String web) throws IOException {
    Socket socket = new Socket();
    socket.bind(new InetSocketAddress(address, 0));
    return connectByWeb(socket, web);
  }

  private static RawClient connectByWeb(Socket socket, String web) throws IOException {
    URI address = URI.create(web);
    socket.connect(
        new InetSocketAddress(InetAddress.getLoopbackAddress(), address.getPort()), TIMEOUT_MS);
    RawWebSocket webSocket = RawWebSocket.open(socket, address, web);
    return new RawClient(socket, webSocket.lines(), webSocket.lineSink());
  }

  public static RawClient connect(int port) throws IOException {
    return connect(port, 0);
  }

  /// Connects to this port on the loopback interface.
  ///
  /// @param receiveBuffer SO_RCVBUF in bytes, to simulate a slow client, or 0 for the system
  ///   default
  public static RawClient connect(int port, int receiveBuffer) throws IOException {
    return connect(new Socket(), InetAddress.getLoopbackAddress(), port, receiveBuffer);
  }

  /// Connects to this port of one of the machine's addresses.
  public static RawClient connect(InetAddress address, int port) throws IOException {
    return connect(new Socket(), address, port, 0);
  }

  /// Connects from another address of this machine, such as 127.0.0.2.
  static RawClient connectFrom(String address, int port) throws IOException {
    Socket socket = new Socket();
    socket.bind(new InetSocketAddress(address, 0));
    return connect(socket, InetAddress.getLoopbackAddress(), port, 0);
  }

  private static RawClient connect(Socket socket, InetAddress address, int port, int receiveBuffer)
      throws IOException {
    try {
      socket.setTcpNoDelay(true);
      if (receiveBuffer > 0) {
        socket.setReceiveBufferSize(receiveBuffer);
      }
      socket.connect(new InetSocketAddress(address, port), TIMEOUT_MS);
      socket.setSoTimeout(TIMEOUT_MS);
      return new RawClient(socket);
    } catch (IOException e) {
      socket.close();
      throw e;
    }
  }

  /// Sets the timeout for reading one frame.
  public void setTimeoutMs(int milliseconds) throws IOException {
    socket.setSoTimeout(milliseconds);
  }

  /// Replaces single quotes with double quotes. Tests write JSON with single quotes.
  public static String json(String text) {
    return text.replace('\'', '"');
  }

  // ---- sending

  public void bytes(byte[] bytes) throws IOException {
    out.write(bytes);
    out.flush();
  }

  /// Sends the text and a newline unchanged.
  public void line(String text) throws IOException {
    bytes((text + "\n").getBytes(StandardCharsets.UTF_8));
  }

  /// Sends a frame that is written with single quotes.
  public void frame(String text) throws IOException {
    line(json(text));
  }

  /// Sends a request and returns its id. `payload` and `extras` (top-level fields of the frame) are
  /// JSON with single quotes.
  public String send(String type, String payload, String... extras) throws IOException {
    String id = "r" + ++lastId;
    frame(request(type, id, payload, extras));
    return id;
  }

  /// Formats a request as one line.
  public static String request(String type, String id, String payload, String... extras) {
    StringBuilder line = new StringBuilder("{'type':'" + type + "','id':'" + id + "'");
    for (String extra : extras) {
      line.append(',').append(extra);
    }
    return line.append(",'payload':").append(payload).append('}').toString();
  }

  /// Half-closes the connection. On a WebSocket, sends a close frame first.
  public void closeSendingSide() throws IOException {
    if (out instanceof RawWebSocket.LineSink) {
      out.close();
    }
    socket.shutdownOutput();
  }

  // ---- receiving

  /// Returns the next frame, or empty if the server has closed the connection. Asserts that the
  /// frame is one line of UTF-8 within the size limit, and a JSON object with a string `type`.
  public Optional<JsonNode> nextOrEnd() throws IOException {
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    int next = in.read();
    while (next >= 0 && next != '\n') {
      line.write(next);
      assertTrue(line.size() <= FRAME_BYTES_MAX, "the line exceeds the maximum frame size");
      next = in.read();
    }
    if (next < 0) {
      assertEquals(0, line.size(), "the connection closed in the middle of a line");
      return Optional.empty();
    }
    byte[] bytes = line.toByteArray();
    String text = new String(bytes, StandardCharsets.UTF_8);
    assertFalse(text.contains("\uFFFD"), () -> "not UTF-8: " + text);
    JsonNode frame = JSON.readTree(text);
    assertTrue(frame.isObject() && frame.path("type").isString(), () -> "not a frame: " + text);
    last = Optional.of(frame);
    return last;
  }

  public JsonNode next() throws IOException {
    return nextOrEnd().orElseThrow(() -> new AssertionError("the server closed; " + lastSeen()));
  }

  private String lastSeen() {
    return last.map(frame -> "last frame: " + frame).orElse("no frame received");
  }

  /// Returns the reply to the request with this id. Frames that arrive before it are queued.
  public JsonNode reply(String id) throws IOException {
    while (!replies.containsKey(id)) {
      enqueue(next());
    }
    return replies.remove(id);
  }

  private void enqueue(JsonNode frame) {
    if (frame.has("id")) {
      String id = frame.path("id").asString();
      assertFalse(replies.containsKey(id), () -> "answered twice: " + frame);
      replies.put(id, frame);
    } else if (frame.path("type").asString().equals("PRESENCE")) {
      presences.add(frame.path("payload"));
    } else if (frame.path("type").asString().equals("PROFILE")) {
      profiles.add(frame.path("payload"));
    } else if (frame.path("type").asString().matches("SEEN|PREFERENCE")) {
      ownChanges.add(frame);
    } else {
      pushed.add(frame);
    }
  }

  /// Returns the next SEEN or PREFERENCE event. These events are not part of the ordered event
  /// stream.
  JsonNode ownChange() throws IOException {
    while (ownChanges.isEmpty()) {
      enqueue(next());
    }
    return ownChanges.remove();
  }

  /// Returns the payload of the next PROFILE event. These events are not ordered relative to
  /// others.
  JsonNode profile() throws IOException {
    while (profiles.isEmpty()) {
      enqueue(next());
    }
    return profiles.remove();
  }

  /// Returns the payload of the next PRESENCE event. These events are not ordered relative to
  /// others.
  public JsonNode presence() throws IOException {
    while (presences.isEmpty()) {
      enqueue(next());
    }
    return presences.remove();
  }

  /// Returns the next frame without an `id`, skipping CLUSTER, PRESENCE, PROFILE, SEEN and
  /// PREFERENCE events.
  public JsonNode push() throws IOException {
    while (true) {
      while (pushed.isEmpty()) {
        enqueue(next());
      }
      JsonNode first = pushed.remove();
      if (!first.path("type").asString().equals("CLUSTER")) {
        return first;
      }
    }
  }

  /// Returns the payload of the next event, which must have this type.
  public JsonNode event(String type) throws IOException {
    JsonNode frame = push();
    assertEquals(type, frame.path("type").asString(), frame::toString);
    return frame.path("payload");
  }

  /// Asserts that the server sends nothing more and closes the connection.
  public void assertClosed() throws IOException {
    Optional<JsonNode> frame = nextOrEnd();
    assertTrue(frame.isEmpty(), () -> "expected end of stream, but got " + frame);
  }

  /// Returns true if a PRESENCE event is queued.
  public boolean hasPresence() {
    return !presences.isEmpty();
  }

  /// Discards queued events, so that a long-running client does not accumulate them.
  public void discardEvents() {
    pushed.clear();
    presences.clear();
  }

  // ---- requests with their replies

  /// Sends a request and returns the whole reply.
  public JsonNode ask(String type, String payload, String... extras) throws IOException {
    return reply(send(type, payload, extras));
  }

  /// Sends a request whose reply must be OK, and returns its payload. Retries on BUSY and
  /// RATE_LIMITED, which occur if password hashing is slow or an earlier test has exhausted a rate
  /// limit.
  public JsonNode ok(String type, String payload, String... extras) throws IOException {
    JsonNode reply = ask(type, payload, extras);
    for (int i = 0; i < BUSY_RETRIES_MAX && isBusy(reply); i++) {
      reply = ask(type, payload, extras);
    }
    return okPayload(reply);
  }

  /// Returns a complete page of search results. Retries while a busy server marks the page as
  /// `unfinished`.
  JsonNode search(String payload, String... extras) {
    return await().until(() -> ok("SEARCH", payload, extras), page -> !page.has("unfinished"));
  }

  /// Authenticates as an operator of server `number`, and returns this client.
  public RawClient asOperator(ServerConfig config, int number) throws IOException, ConfigException {
    String nonce = ok("ADMIN", "{}").path("nonce").asString();
    String proof =
        new OperatorKey(LocalSecret.forCommand(config), "any").proof(nonce, new ServerId(number));
    ok("ADMIN", "{'proof':'%s'}".formatted(proof));
    return this;
  }

  static boolean isOk(JsonNode reply) {
    return reply.path("type").asString().equals("OK");
  }

  static boolean isError(JsonNode reply) {
    return reply.path("type").asString().equals("ERROR");
  }

  private static boolean isBusy(JsonNode reply) {
    String code = reply.path("payload").path("code").asString("");
    return code.equals("BUSY") || code.equals("RATE_LIMITED");
  }

  public static JsonNode okPayload(JsonNode reply) {
    assertEquals("OK", reply.path("type").asString(), reply::toString);
    return reply.path("payload");
  }

  /// Sends a request whose reply must be this error, and returns its payload.
  public JsonNode error(String code, String type, String payload, String... extras)
      throws IOException {
    return errorPayload(code, ask(type, payload, extras));
  }

  /// Returns the payload of an ERROR. Asserts that it has this code and the format given in
  /// docs/PROTOCOL.md.
  public static JsonNode errorPayload(String code, JsonNode reply) {
    assertEquals("ERROR", reply.path("type").asString(), reply::toString);
    JsonNode payload = reply.path("payload");
    assertEquals(code, payload.path("code").asString(), reply::toString);
    assertTrue(payload.path("message").isString(), reply::toString);
    assertFalse(payload.path("message").asString().isBlank(), reply::toString);
    assertTrue(payload.path("retry").isBoolean(), reply::toString);
    assertEquals(
        RETRYABLE_CODES.contains(code), payload.path("retry").asBoolean(), reply::toString);
    assertEquals(
        code.equals("RATE_LIMITED"),
        payload.path("retry_after_ms").isIntegralNumber(),
        reply::toString);
    return payload;
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
