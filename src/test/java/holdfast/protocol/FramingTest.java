package holdfast.protocol;

import static holdfast.protocol.RawClient.FRAME_BYTES_MAX;
import static holdfast.protocol.RawClient.errorPayload;
import static holdfast.protocol.RawClient.json;
import static holdfast.protocol.RawClient.okPayload;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.protocol.TestServers.ServerRole;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/// Tests line framing on a connection to a backup. `BadRequestsTest` covers invalid content within
/// a line.
final class FramingTest {
  private static final int SERVERS = 3;
  private static final int FLOOD = 5_000;
  private static final String PING = "{\"type\":\"PING\"}";

  private static TestServers servers;

  @BeforeAll
  static void start() throws Exception {
    servers = TestServers.shared();
  }

  private RawClient client() throws IOException {
    return servers.client(ServerRole.BACKUP);
  }

  /// Returns a client that has already sent a valid frame.
  private RawClient establishedClient() throws IOException {
    RawClient client = client();
    assertResponsive(client);
    return client;
  }

  /// Asserts that the connection still handles requests.
  private static void assertResponsive(RawClient client) throws IOException {
    client.frame("{'type':'PING','id':'fresh'}");
    JsonNode reply = client.next();
    okPayload(reply);
    assertEquals("fresh", reply.path("id").asString());
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "hello", "{'type':'PING'", "{'type':'PING'}\u0000"})
  void invalidLineGetsBadFrameAndTheNextLineIsHandled(String line) throws IOException {
    try (RawClient client = establishedClient()) {
      client.frame(line);
      JsonNode reply = client.next();
      errorPayload("BAD_FRAME", reply);
      assertFalse(reply.has("id"), reply::toString);
      assertResponsive(client);
    }
  }

  @Test
  void aLineMayEndInCarriageReturnAndNewline() throws IOException {
    try (RawClient client = client()) {
      client.bytes((PING + "\r\nping\r\n").getBytes(StandardCharsets.UTF_8));
      okPayload(client.next());
      okPayload(client.next());
      assertResponsive(client);
    }
  }

  @Test
  void lineMayArriveByteByByte() throws IOException {
    try (RawClient client = client()) {
      for (byte one :
          json("{'type':'PING','id':'\u20ac\ud83d\ude00'}\n").getBytes(StandardCharsets.UTF_8)) {
        client.bytes(new byte[] {one});
      }
      assertEquals("\u20ac\ud83d\ude00", client.next().path("id").asString());
    }
  }

  @Test
  void manyLinesInOnePacketAreEachAnsweredOnce() throws IOException {
    try (RawClient client = client()) {
      StringBuilder lines = new StringBuilder();
      for (int i = 0; i < 500; i++) {
        lines.append("{'type':'PING','id':%d}\n".formatted(i));
      }
      client.bytes(json(lines.toString()).getBytes(StandardCharsets.UTF_8));
      for (int i = 0; i < 500; i++) {
        okPayload(client.reply(Integer.toString(i)));
      }
      assertResponsive(client);
    }
  }

  @Test
  void statusAndHelpWorkAsPlainText() throws IOException {
    try (RawClient client = client()) {
      client.line("status");
      JsonNode status = okPayload(client.next());
      assertEquals(SERVERS, status.path("servers").size(), status::toString);
      client.line("Help");
      String text = okPayload(client.next()).path("text").asString();
      assertFalse(text.isBlank());
      assertEquals(text, client.ok("HELP", "{}").path("text").asString());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"QUIT", "quit", "{\"type\":\"QUIT\",\"id\":9}"})
  void quitIsAnsweredAndClosesTheConnection(String line) throws IOException {
    try (RawClient client = client()) {
      client.line(line);
      okPayload(client.next());
      client.assertClosed();
    }
  }

  @Test
  void requestsBeforeQuitAreAnswered() throws IOException {
    try (RawClient client = client()) {
      String name = TestServers.freshName("quitter");
      client.frame(RawClient.request("REGISTER", "a", TestServers.credentials(name)));
      client.frame(RawClient.request("LOGIN", "b", TestServers.credentials(name)));
      for (int i = 0; i < 100; i++) {
        client.frame(RawClient.request("SEND", "s" + i, "{'to':'@%s','text':'x'}".formatted(name)));
      }
      client.frame(RawClient.request("HISTORY", "h", "{'conversation':'@%s'}".formatted(name)));
      client.frame(RawClient.request("QUIT", "q", "{}"));
      client.frame(RawClient.request("PING", "late", "{}"));
      okPayload(client.reply("a"));
      okPayload(client.reply("b"));
      for (int i = 0; i < 100; i++) {
        okPayload(client.reply("s" + i));
      }
      okPayload(client.reply("h"));
      okPayload(client.reply("q"));
      client.assertClosed();
    }
  }

  @Test
  void aFrameOfTheMaximumSizeIsAccepted() throws IOException {
    try (RawClient client = client()) {
      String start = json("{'type':'PING','id':1,'pad':'");
      String end = "\"}";
      client.line(start + "x".repeat(FRAME_BYTES_MAX - start.length() - end.length()) + end);
      okPayload(client.next());
      assertResponsive(client);
    }
  }

  @Test
  void aFrameAboveTheMaximumSizeIsTooLargeAndClosesTheConnection() throws IOException {
    try (RawClient client = client()) {
      String start = json("{'type':'PING','id':1,'pad':'");
      String end = "\"}";
      client.line(start + "x".repeat(FRAME_BYTES_MAX + 1 - start.length() - end.length()) + end);
      errorPayload("FRAME_TOO_LARGE", client.next());
      client.assertClosed();
    }
  }

  @Test
  void unterminatedLineIsRejectedAtTheMaximumSize() throws IOException {
    try (RawClient client = client()) {
      client.bytes("x".repeat(FRAME_BYTES_MAX + 2).getBytes(StandardCharsets.UTF_8));
      errorPayload("FRAME_TOO_LARGE", client.next());
      client.assertClosed();
    }
  }

  @Test
  void requestsBeforeATooLargeFrameAreAnswered() throws IOException {
    try (RawClient client = client()) {
      String name = TestServers.freshName("large");
      client.frame(RawClient.request("REGISTER", "a", TestServers.credentials(name)));
      client.bytes("x".repeat(FRAME_BYTES_MAX + 2).getBytes(StandardCharsets.UTF_8));
      okPayload(client.reply("a"));
      errorPayload("FRAME_TOO_LARGE", client.push());
      client.assertClosed();
    }
  }

  @Test
  void requestsBeforeAHalfCloseAreAnsweredAndThenTheServerCloses() throws IOException {
    try (RawClient client = client()) {
      String name = TestServers.freshName("pipe");
      client.frame(RawClient.request("REGISTER", "a", TestServers.credentials(name)));
      client.frame(RawClient.request("LOGIN", "b", TestServers.credentials(name)));
      client.frame(RawClient.request("SEND", "c", "{'to':'@%s','text':'hi'}".formatted(name)));
      client.frame(RawClient.request("HISTORY", "d", "{'conversation':'@%s'}".formatted(name)));
      client.closeSendingSide();
      okPayload(client.reply("a"));
      okPayload(client.reply("b"));
      okPayload(client.reply("c"));
      okPayload(client.reply("d"));
      // Only events may still be in flight.
      Optional<JsonNode> rest = client.nextOrEnd();
      while (rest.isPresent()) {
        assertEquals("MESSAGE", rest.get().path("type").asString());
        rest = client.nextOrEnd();
      }
    }
  }

  /// A read waits at most 250 ms for the preceding write (PROTOCOL, Reads). On a busy machine, the
  /// write may take longer.
  @Test
  void readPipelinedBehindAWriteSeesItOrHasWaitedForIt() throws IOException {
    try (RawClient client = client()) {
      String name = TestServers.freshName("pipe");
      client.ok("REGISTER", TestServers.credentials(name));
      client.ok("LOGIN", TestServers.credentials(name));
      for (int sent = 1; sent <= 5; sent++) {
        long start = System.nanoTime();
        String write = client.send("SEND", "{'to':'@%s','text':'hi'}".formatted(name));
        JsonNode history = client.ok("HISTORY", "{'conversation':'@%s'}".formatted(name));
        boolean hasWaited = Duration.ofNanos(System.nanoTime() - start).toMillis() >= 250;
        assertTrue(history.path("messages").size() == sent || hasWaited, history::toString);
        okPayload(client.reply(write));
      }
    }
  }

  /// `printf | nc` sends such input.
  @Test
  void theLastLineBeforeAHalfCloseNeedsNoNewline() throws IOException {
    try (RawClient client = client()) {
      client.bytes("{\"type\":\"PING\",\"id\":\"a\"}".getBytes(StandardCharsets.UTF_8));
      client.closeSendingSide();
      okPayload(client.reply("a"));
      client.assertClosed();
    }
    try (RawClient client = client()) {
      client.bytes("{\"type\":\"PING\",\"id".getBytes(StandardCharsets.UTF_8));
      client.closeSendingSide();
      errorPayload("BAD_FRAME", client.push());
      client.assertClosed();
    }
  }

  /// Sends the bytes that a browser sends for `fetch(url, {method: 'POST', mode: 'no-cors', body:
  /// frames})`.
  @Test
  void framesInTheBodyOfAnHttpRequestAreIgnored() throws Exception {
    String name = TestServers.freshName("victim");
    String request =
        "POST / HTTP/1.1\r\nHost: 127.0.0.1:8091\r\nContent-Type: text/plain\r\n\r\n"
            + RawClient.request("REGISTER", "a", TestServers.credentials(name))
            + "\n";
    try (RawClient browser = client();
        RawClient client = client()) {
      browser.bytes(request.getBytes(StandardCharsets.UTF_8));
      errorPayload("BAD_FRAME", browser.next());
      browser.assertClosed();
      // The name is still free.
      client.ok("REGISTER", TestServers.credentials(name));
    }
  }

  @Test
  void tenBadLinesInARowCloseTheConnectionButEmptyOnesDoNot() throws Exception {
    try (RawClient client = client()) {
      for (int i = 0; i < 20; i++) {
        client.line("");
        errorPayload("BAD_FRAME", client.next());
      }
      for (int round = 0; round < 2; round++) {
        assertResponsive(client);
        for (int i = 1; i < 10; i++) {
          client.line("stauts");
          errorPayload("BAD_FRAME", client.next());
        }
      }
      client.line("stauts");
      errorPayload("BAD_FRAME", client.next());
      client.assertClosed();
    }
  }

  @Test
  void floodOfBadLinesIsAnsweredWithoutBlockingOtherClients() throws Exception {
    try (RawClient client = client();
        RawClient other = client()) {
      Thread flood =
          Thread.ofVirtual()
              .start(() -> {
                try {
                  byte[] lines = "PING\nrubbish\n{]\n".repeat(100).getBytes(StandardCharsets.UTF_8);
                  for (int i = 0; i < FLOOD / 300; i++) {
                    client.bytes(lines);
                  }
                } catch (IOException e) {
                  // The reader will notice the missing responses.
                }
              });
      int bad = 0;
      for (int i = 0; i < FLOOD / 300 * 300; i++) {
        bad += client.next().path("type").asString().equals("ERROR") ? 1 : 0;
        if (i % 1_000 == 0) {
          assertResponsive(other);
        }
      }
      flood.join();
      assertEquals(FLOOD / 300 * 200, bad);
      assertResponsive(client);
    }
  }
}
