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

/// A room member that reads events from each server in turn, over TCP and WebSockets. It resumes at
/// the cursor of the last event, and checks that each message arrives exactly once and in order.
public final class RoomFollower implements AutoCloseable {
  private static final String NAME = "follower";

  /// The number of events to read before switching to the next server.
  private static final int EVENTS_PER_CONNECTION = 50;

  private static final int TIMEOUT_MS = 5_000;

  /// Timeout for requests that hash a password.
  private static final int HASHING_TIMEOUT_MS = 20_000;

  private static final long BACKOFF_MS = 50;

  private final List<Integer> ports;

  /// The web addresses of the servers that have one, by client port.
  private final Map<Integer, String> webAddresses = new ConcurrentHashMap<>();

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
      client.setTimeoutMs(HASHING_TIMEOUT_MS);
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

  /// Registers a server's web address, so that the follower also connects to it by WebSocket.
  public void addWeb(int port, String address) {
    webAddresses.put(port, address);
  }

  public void removeWeb(int port) {
    webAddresses.remove(port);
  }

  private void run() {
    try {
      while (!stopping && failure.isEmpty()) {
        int port = ports.get(connections++ % ports.size());
        try (RawClient client = connect(port)) {
          follow(client);
        } catch (IOException | AssertionError e) {
          // This server is probably restarting. Continue at the next one.
          Thread.sleep(BACKOFF_MS);
        }
      }
    } catch (InterruptedException e) {
      // The follower was closed.
    }
  }

  /// Connects to a server. Every second pass over the servers uses WebSockets.
  private RawClient connect(int port) throws IOException {
    String web = webAddresses.get(port);
    if (web == null || connections / ports.size() % 2 == 0) {
      return RawClient.connect(port);
    }
    RawClient client = RawClient.connectByWeb(web, 0);
    webConnections.incrementAndGet();
    return client;
  }

  private void follow(RawClient client) throws IOException {
    client.setTimeoutMs(TIMEOUT_MS);
    JsonNode login =
        client.ok("LOGIN", json("{'token':'%s','cursor':'%s'}".formatted(token, cursor)));
    if (login.path("reset").asBoolean()) {
      failure = Optional.of("the cursor " + cursor + " was reset");
    }
    for (int i = 0; i < EVENTS_PER_CONNECTION && !stopping && failure.isEmpty(); i++) {
      JsonNode event = client.push();
      JsonNode payload = event.path("payload");
      if (!payload.has("cursor")) {
        // The server is shutting down.
        return;
      }
      if (event.path("type").asString().equals("MESSAGE")) {
        long seq = payload.path("seq").asLong();
        if (lastSeq > 0 && seq != lastSeq + 1) {
          failure = Optional.of("message " + lastSeq + " was followed by " + event);
          return;
        }
        lastSeq = seq;
      }
      cursor = payload.path("cursor").asString();
    }
  }

  /// Waits until all messages up to `seq` have arrived.
  public void awaitMessage(long seq) throws InterruptedException {
    ServerProcesses.await(
        "the follower at message " + seq + ", after " + lastSeq,
        () -> lastSeq >= seq || failure.isPresent());
    if (failure.isPresent()) {
      throw new AssertionError(failure.get());
    }
  }

  /// Returns the number of WebSocket connections made so far.
  public int webConnections() {
    return webConnections.get();
  }

  @Override
  public void close() {
    stopping = true;
    thread.interrupt();
    try {
      thread.join(TimeUnit.SECONDS.toMillis(ServerProcesses.TIMEOUT_SECONDS));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
