package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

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

/// A client that relies on docs/PROTOCOL.md only: a socket, hand-written lines, and replies as
/// parsed JSON. For one thread.
public final class RawClient implements AutoCloseable {
  /// The time limit for one frame. No test depends on it; it only ends tests that would hang.
  public static final int PATIENCE_MS = 60_000;

  private static final int BUSY_REPEATS_MAX = 20;

  /// The longest line a server may send, in bytes.
  public static final int FRAME_BYTES_MAX = 262_144;

  private static final Set<String> RETRY =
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
  /// @param web the address of its page
  /// @param receiveBuffer as below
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
        new InetSocketAddress(InetAddress.getLoopbackAddress(), address.getPort()), PATIENCE_MS);
    RawWebSocket webSocket = RawWebSocket.open(socket, address, web);
    return new RawClient(socket, webSocket.lines(), webSocket.lineSink());
  }

  public static RawClient connect(int port) throws IOException {
    return connect(port, 0);
  }

  /// Connects to this port of the loopback.
  ///
  /// @param receiveBuffer bytes of SO_RCVBUF, for a slow client; 0: the system's default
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
      socket.connect(new InetSocketAddress(address, port), PATIENCE_MS);
      socket.setSoTimeout(PATIENCE_MS);
      return new RawClient(socket);
    } catch (IOException e) {
      socket.close();
      throw e;
    }
  }

  /// Sets the time limit for one frame, in milliseconds.
  public void patience(int milliseconds) throws IOException {
    socket.setSoTimeout(milliseconds);
  }

  /// JSON as written in tests, with ' for ".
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

  /// Sends a frame, with ' for ".
  public void frame(String text) throws IOException {
    line(json(text));
  }

  /// Sends a request and returns its id. `payload` and `extras` (fields of the frame) are JSON with
  /// ' for ".
  public String send(String type, String payload, String... extras) throws IOException {
    String id = "r" + ++lastId;
    frame(request(type, id, payload, extras));
    return id;
  }

  /// The line of a request.
  public static String request(String type, String id, String payload, String... extras) {
    StringBuilder line = new StringBuilder("{'type':'" + type + "','id':'" + id + "'");
    for (String extra : extras) {
      line.append(',').append(extra);
    }
    return line.append(",'payload':").append(payload).append('}').toString();
  }

  /// Ends the sending side as its protocol says: on a WebSocket, with a close frame.
  public void closeSendingSide() throws IOException {
    if (out instanceof RawWebSocket.LineSink) {
      out.close();
    }
    socket.shutdownOutput();
  }

  // ---- receiving

  /// The next frame, or empty after the server has closed. Checks that it is one JSON object on one
  /// line in UTF-8, within the size limit, with a string `type`.
  public Optional<JsonNode> nextOrEnd() throws IOException {
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    int next = in.read();
    while (next >= 0 && next != '\n') {
      line.write(next);
      assertTrue(line.size() <= FRAME_BYTES_MAX, "a line longer than a frame may be");
      next = in.read();
    }
    if (next < 0) {
      assertEquals(0, line.size(), "the end came in the middle of a line");
      return Optional.empty();
    }
    byte[] bytes = line.toByteArray();
    String text = new String(bytes, StandardCharsets.UTF_8);
    assertFalse(text.contains("\uFFFD"), () -> "not UTF-8: " + text);
    JsonNode frame = JSON.readTree(text);
    assertTrue(frame.isObject() && frame.path("type").isString(), () -> "no frame: " + text);
    last = Optional.of(frame);
    return last;
  }

  public JsonNode next() throws IOException {
    return nextOrEnd().orElseThrow(() -> new AssertionError("the server closed; " + lastSeen()));
  }

  private String lastSeen() {
    return last.map(frame -> "last came " + frame).orElse("nothing came");
  }

  /// The reply to the request with this id. Frames before it are kept.
  public JsonNode reply(String id) throws IOException {
    while (!replies.containsKey(id)) {
      sort(next());
    }
    return replies.remove(id);
  }

  private void sort(JsonNode frame) {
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

  /// The next SEEN or PREFERENCE event. These are not part of the stream of events.
  JsonNode ownChange() throws IOException {
    while (ownChanges.isEmpty()) {
      sort(next());
    }
    return ownChanges.remove();
  }

  /// The payload of the next PROFILE event. These have no order relative to other events.
  JsonNode profile() throws IOException {
    while (profiles.isEmpty()) {
      sort(next());
    }
    return profiles.remove();
  }

  /// The payload of the next PRESENCE event. These have no order relative to other events.
  public JsonNode presence() throws IOException {
    while (presences.isEmpty()) {
      sort(next());
    }
    return presences.remove();
  }

  /// The next frame without an `id` that is neither a CLUSTER nor a PRESENCE event.
  public JsonNode push() throws IOException {
    while (true) {
      while (pushed.isEmpty()) {
        sort(next());
      }
      JsonNode first = pushed.remove();
      if (!first.path("type").asString().equals("CLUSTER")) {
        return first;
      }
    }
  }

  /// The payload of the next event, which must have this type.
  public JsonNode event(String type) throws IOException {
    JsonNode frame = push();
    assertEquals(type, frame.path("type").asString(), frame::toString);
    return frame.path("payload");
  }

  /// Checks that the server sends nothing more and closes the connection.
  public void ended() throws IOException {
    Optional<JsonNode> frame = nextOrEnd();
    assertTrue(frame.isEmpty(), () -> "no end, but " + frame);
  }

  /// Whether there is an unread PRESENCE event.
  public boolean hasPresence() {
    return !presences.isEmpty();
  }

  /// Drops unread events, for a client that sends requests for a long time.
  public void forgetEvents() {
    pushed.clear();
    presences.clear();
  }

  // ---- requests with their replies

  /// Sends a request and returns the whole reply.
  public JsonNode ask(String type, String payload, String... extras) throws IOException {
    return reply(send(type, payload, extras));
  }

  /// Sends a request whose reply must be OK, and returns its payload. Repeats it while the server
  /// is BUSY, which happens where hashing passwords takes long, or an earlier test's limit holds.
  public JsonNode ok(String type, String payload, String... extras) throws IOException {
    JsonNode reply = ask(type, payload, extras);
    for (int i = 0; i < BUSY_REPEATS_MAX && isBusy(reply); i++) {
      reply = ask(type, payload, extras);
    }
    return okPayload(reply);
  }

  /// Returns a complete page of a search. A busy server ends one early, and says so.
  JsonNode search(String payload, String... extras) {
    return await().until(() -> ok("SEARCH", payload, extras), page -> !page.has("unfinished"));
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

  /// The payload of an ERROR. Checks that it has the form in docs/PROTOCOL.md.
  public static JsonNode errorPayload(String code, JsonNode reply) {
    assertEquals("ERROR", reply.path("type").asString(), reply::toString);
    JsonNode payload = reply.path("payload");
    assertEquals(code, payload.path("code").asString(), reply::toString);
    assertTrue(payload.path("message").isString(), reply::toString);
    assertFalse(payload.path("message").asString().isBlank(), reply::toString);
    assertTrue(payload.path("retry").isBoolean(), reply::toString);
    assertEquals(RETRY.contains(code), payload.path("retry").asBoolean(), reply::toString);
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
