package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.protocol.TestServers.TestUser;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/// Tests a backup with low limits. A client that hits a limit gets a clear error, and all other
/// clients are still served. `EachProtocolTest` tests a slow reader on a primary.
@Order(1)
final class LimitsTest {
  private static final int CONNECTIONS_MAX = 12;

  /// The number of 32,000-byte messages. Together they far exceed the server's limit and the socket
  /// buffers.
  private static final int SENT = 400;

  private static final String LONG_TEXT = "\ud83d\ude00".repeat(8_000);

  @TempDir private static Path tempDir;
  private static TestServers servers;
  private static TestUser alice;

  private static int number;

  @BeforeAll
  static void start() throws Exception {
    servers =
        TestServers.start(
            tempDir, 3, "connections.max=" + CONNECTIONS_MAX, "http.address=127.0.0.1:0");
    alice = servers.newUser("alice");
    number = servers.backup();
  }

  @AfterAll
  static void stop() {
    servers.close();
  }

  private static RawClient client() throws IOException {
    return servers.client(number);
  }

  /// Returns the first frame on a new connection: the reply, or the reason for closing it.
  private static JsonNode askOnce(String type) throws IOException {
    try (RawClient client = client()) {
      client.frame("{'type':'%s'}".formatted(type));
      return client.next();
    }
  }

  /// Waits until the connections of the previous test are closed, because the next test counts
  /// them.
  @AfterEach
  void awaitConnectionsClosed() {
    await()
        .until(() ->
            askOnce("STATUS")
                    .path("payload")
                    .path("servers")
                    .path(number - 1)
                    .path("clients")
                    .asInt(-1)
                == 1);
  }

  @Test
  void connectionsBeyondTheLimitGetBusyAndOthersAreServed() throws IOException {
    List<RawClient> clients = new ArrayList<>();
    try {
      Optional<JsonNode> busy = Optional.empty();
      while (busy.isEmpty()) {
        assertTrue(clients.size() <= CONNECTIONS_MAX, "more connections than connections.max");
        RawClient client = client();
        client.frame("{'type':'PING'}");
        JsonNode reply = client.next();
        if (reply.path("type").asString().equals("ERROR")) {
          RawClient.errorPayload("BUSY", reply);
          client.assertClosed();
          client.close();
          busy = Optional.of(reply);
        } else {
          clients.add(client);
        }
      }
      clients.getFirst().ok("LOGIN", "{'token':'%s'}".formatted(alice.token()));
      clients.removeLast().close();
      await().until(() -> askOnce("PING"), RawClient::isOk);
    } finally {
      for (RawClient client : clients) {
        client.close();
      }
    }
  }

  @Tag("slow")
  @Test
  void slowReaderIsDisconnectedAndCanResumeAtItsOwnSpeed() throws IOException {
    // No other test writes to this account.
    TestUser dora = servers.newUser("dora");
    try (RawClient writer = servers.as(alice, number);
        RawClient fast = servers.as(dora, number);
        RawClient slow = RawClient.connect(servers.port(number), 8_192)) {
      String cursor =
          slow.ok("LOGIN", "{'token':'%s'}".formatted(dora.token())).path("cursor").asString();
      int received = 0;
      int sent = 0;
      while (servers.slowConsumers(number) == 0) {
        assertTrue(sent < SENT, "the slow reader is still connected");
        for (int i = 0; i < 4; i++) {
          deliver(++sent, writer, dora, fast);
        }
        cursor = cursorOf(++received, slow.push());
      }
      JsonNode frame = slow.push();
      while (frame.path("type").asString().equals("MESSAGE")) {
        received++;
        cursor = cursorOf(received, frame);
        frame = slow.push();
      }
      RawClient.errorPayload("SLOW_CONSUMER", frame);
      assertFalse(frame.has("id"), frame::toString);
      slow.assertClosed();
      while (sent < SENT) {
        deliver(++sent, writer, dora, fast);
      }
      try (RawClient again = RawClient.connect(servers.port(number), 8_192)) {
        again.ok("LOGIN", "{'token':'%s','cursor':'%s'}".formatted(dora.token(), cursor));
        // Send another request before reading on, while the backlog exceeds the server's limit.
        again.ok("PING", "{}");
        for (int i = received + 1; i <= SENT; i++) {
          assertTrue(again.event("MESSAGE").path("text").asString().startsWith(i + " "));
        }
        again.ok("PING", "{}");
      }
    }
  }

  /// Sends long message number `seq`, and checks that `reader` receives it.
  private static void deliver(int seq, RawClient writer, TestUser to, RawClient reader)
      throws IOException {
    writer.ok("SEND", "{'to':'@%s','text':'%d %s'}".formatted(to.name(), seq, LONG_TEXT));
    writer.event("MESSAGE");
    assertTrue(reader.event("MESSAGE").path("text").asString().startsWith(seq + " "));
  }

  private static String cursorOf(int expected, JsonNode frame) {
    JsonNode message = frame.path("payload");
    assertTrue(message.path("text").asString().startsWith(expected + " "), frame::toString);
    return message.path("cursor").asString();
  }

  @Test
  void connectionsClosedInTheMiddleOfALineAreReleased() throws IOException {
    for (int i = 0; i < 200; i++) {
      RawClient client = client();
      client.bytes("{\"type\":\"PI".getBytes(java.nio.charset.StandardCharsets.UTF_8));
      client.close();
    }
    await().until(() -> askOnce("PING"), RawClient::isOk);
  }
}
