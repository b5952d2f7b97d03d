package holdfast.cluster;

import static holdfast.protocol.RawClient.json;

import holdfast.protocol.RawClient;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import tools.jackson.databind.JsonNode;

/// A member of a room that reads its events at one server after the other, over TCP and over
/// WebSockets. It resumes with the cursor of the last event, so each message must come once and in
/// order.
public final class RoomFollower implements AutoCloseable {
  private static final String NAME = "follower";

  /// After so many events it continues at the next server.
  private static final int EVENTS_PER_CONNECTION = 50;

  private static final int PATIENCE_MS = 5_000;

  /// The limit for requests that hash a password.
  private static final int HASHING_MS = 20_000;

  private static final long BACKOFF_MS = 50;

  private final List<Integer> ports;

  /// The web addresses of the servers that have one, by client port.
  private final Map<Integer, String> webs = new ConcurrentHashMap<>();

  private final Thread thread = Thread.ofVirtual().name(NAME).unstarted(this::run);
  private final String token;
  private String cursor;
  private int connections;
  private final AtomicInteger webConnections = new AtomicInteger();
  private volatile long lastSeq;
  private volatile boolean stopping;
  private volatile Optional<String> failure = Optional.empty();

  private RoomFollower(List<Integer> ports, String token, String cursor) {
    this.ports = List.copyOf(ports);
    this.token = token;
    this.cursor = cursor;
  }

  /// Joins the room, which must exist, and follows it from then on.
  public static RoomFollower start(String room, List<Integer> ports) throws IOException {
    try (RawClient client = RawClient.connect(ports.getFirst())) {
      client.setTimeoutMs(HASHING_MS);
      String credentials = "{'username':'%s','password':'%s'}".formatted(NAME, Writer.PASSWORD);
      client.ok("REGISTER", credentials);
      JsonNode login = client.ok("LOGIN", credentials);
      client.ok("JOIN_ROOM", "{'room':'" + room + "'}");
      RoomFollower follower =
          new RoomFollower(ports, login.path("token").asString(), login.path("cursor").asString());
      follower.thread.start();
      return follower;
    }
  }

  /// Uses the WebSocket of a server from now on, too.
  public void addWeb(int port, String address) {
    webs.put(port, address);
  }

  public void removeWeb(int port) {
    webs.remove(port);
  }

  private void run() {
    try {
      while (!stopping && failure.isEmpty()) {
        int port = ports.get(connections++ % ports.size());
        try (RawClient client = connect(port)) {
          follow(client);
        } catch (IOException | AssertionError e) {
          // This server is being replaced: the next one has the events.
          Thread.sleep(BACKOFF_MS);
        }
      }
    } catch (InterruptedException e) {
      // Closed.
    }
  }

  /// Every other round over WebSockets.
  private RawClient connect(int port) throws IOException {
    String web = webs.get(port);
    if (web == null || connections / ports.size() % 2 == 0) {
      return RawClient.connect(port);
    }
    RawClient client = RawClient.connectByWeb(web, 0);
    webConnections.incrementAndGet();
    return client;
  }

  private void follow(RawClient client) throws IOException {
    client.setTimeoutMs(PATIENCE_MS);
    JsonNode login =
        client.ok("LOGIN", json("{'token':'%s','cursor':'%s'}".formatted(token, cursor)));
    if (login.path("reset").asBoolean()) {
      failure = Optional.of("the cursor " + cursor + " is not known any more");
    }
    for (int i = 0; i < EVENTS_PER_CONNECTION && !stopping && failure.isEmpty(); i++) {
      JsonNode event = client.push();
      JsonNode payload = event.path("payload");
      if (!payload.has("cursor")) {
        // The server shuts down.
        return;
      }
      if (event.path("type").asString().equals("MESSAGE")) {
        long seq = payload.path("seq").asLong();
        if (lastSeq > 0 && seq != lastSeq + 1) {
          failure = Optional.of("after message " + lastSeq + " came " + event);
          return;
        }
        lastSeq = seq;
      }
      cursor = payload.path("cursor").asString();
    }
  }

  /// Waits until the message `seq` has arrived, with all before it.
  public void awaitMessage(long seq) throws InterruptedException {
    ServerProcesses.await(
        "the follower at message " + seq + ", after " + lastSeq,
        () -> lastSeq >= seq || failure.isPresent());
    if (failure.isPresent()) {
      throw new AssertionError(failure.get());
    }
  }

  /// How often it has connected by WebSocket.
  public int webConnections() {
    return webConnections.get();
  }

  @Override
  public void close() {
    stopping = true;
    thread.interrupt();
    try {
      thread.join(TimeUnit.SECONDS.toMillis(ServerProcesses.PATIENCE_SECONDS));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
