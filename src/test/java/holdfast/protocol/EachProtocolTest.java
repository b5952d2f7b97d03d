package holdfast.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.server.ExtraPort;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Tests behaviour that all protocols share. One server accepts JSON over TCP, JSON over WebSocket,
/// and `WordsProtocol`.
final class EachProtocolTest {
  private static final int PIPELINED = 300;
  private static final int SLOW_BATCHES = 80;

  /// Small, because a slow client has only 10 s to read why it was disconnected, and the test
  /// starts reading after the rest of the batch.
  private static final int BATCH = 5;

  @TempDir private static Path tempDir;
  private static TestServers servers;
  private static int wordsPort;

  enum Protocol {
    JSON,
    WEB,
    WORDS;

    AnyProtocolClient connect() throws IOException {
      return switch (this) {
        case JSON -> new AnyProtocolClient.OfJson(servers.port(1));
        case WEB -> new AnyProtocolClient.OfJson(servers.server(1).web().orElseThrow());
        case WORDS -> new AnyProtocolClient.OfWords(wordsPort);
      };
    }

    /// Registers `name`, and returns a client that is logged in with it.
    AnyProtocolClient as(String name) throws IOException {
      AnyProtocolClient client = connect();
      assertEquals("ok", client.ask("register " + name + " " + TestServers.PASSWORD));
      assertEquals("ok", client.ask("login " + name + " " + TestServers.PASSWORD));
      return client;
    }

    Protocol other() {
      return switch (this) {
        case JSON -> WEB;
        case WEB -> WORDS;
        case WORDS -> JSON;
      };
    }
  }

  @BeforeAll
  static void start() throws Exception {
    servers = TestServers.start(tempDir, 1, "web.address=127.0.0.1:0", "http.address=127.0.0.1:0");
    wordsPort =
        ExtraPort.open(servers.server(1), WordsProtocol::new, WordsProtocol::encodeResponse);
  }

  @AfterAll
  static void stop() {
    servers.close();
  }

  @ParameterizedTest
  @EnumSource
  void pipelinedRequestsAreAnsweredInOrder(Protocol protocol) throws IOException {
    String name = TestServers.freshName("ann");
    String room = "#" + name;
    try (AnyProtocolClient ann = protocol.connect()) {
      ann.send("say " + room + " too early");
      ann.send("register " + name + " " + TestServers.PASSWORD);
      ann.send("login " + name + " wrong password");
      ann.send("login " + name + " " + TestServers.PASSWORD);
      ann.send("say " + room + " too early");
      ann.send("create " + room);
      ann.send("say " + room + " hello");
      ann.send("dance");
      List<String> responses = new ArrayList<>();
      for (int i = 0; i < 8; i++) {
        responses.add(ann.response());
      }
      assertEquals(
          List.of(
              "NOT_LOGGED_IN",
              "ok",
              "BAD_CREDENTIALS",
              "ok",
              "NO_SUCH_ROOM",
              "ok",
              "ok",
              "UNKNOWN_TYPE"),
          responses);
      assertEquals(room + " " + name + ": hello", ann.message());
    }
  }

  @ParameterizedTest
  @EnumSource
  void messagesReachClientsOfTheOtherProtocol(Protocol protocol) throws IOException {
    String ann = TestServers.freshName("ann");
    String bob = TestServers.freshName("bob");
    try (AnyProtocolClient here = protocol.as(ann);
        AnyProtocolClient there = protocol.other().as(bob)) {
      assertEquals("ok", here.ask("say @" + bob + " hello"));
      assertEquals("@" + ann + " " + ann + ": hello", there.message());
      assertEquals("ok", there.ask("say @" + ann + " good day"));
      assertEquals("@" + bob + " " + ann + ": hello", here.message());
      assertEquals("@" + bob + " " + bob + ": good day", here.message());
    }
  }

  /// Sends far more requests than may be in flight, so the session must pause and resume reading.
  @ParameterizedTest
  @EnumSource
  void pendingRequestsAreAnsweredBeforeTheConnectionCloses(Protocol protocol) throws IOException {
    String name = TestServers.freshName("ann");
    try (AnyProtocolClient ann = protocol.as(name)) {
      for (int i = 0; i < PIPELINED; i++) {
        ann.send("say @" + name + " " + i);
      }
      ann.closeSendingSide();
      for (int i = 0; i < PIPELINED; i++) {
        assertEquals("ok", ann.response());
      }
      assertEquals("", ann.lastError());
    }
  }

  @ParameterizedTest
  @EnumSource
  void aClientThatReadsNothingIsDisconnectedWithAReason(Protocol protocol) throws IOException {
    String slow = TestServers.freshName("slow");
    try (AnyProtocolClient reader = protocol.as(slow);
        AnyProtocolClient writer = protocol.other().as(TestServers.freshName("ann"))) {
      String words = "say @" + slow + " " + "\u20ac".repeat(8_000);
      long before = servers.slowConsumers(1);
      for (int i = 0; servers.slowConsumers(1) == before; i++) {
        assertTrue(i < SLOW_BATCHES, "the reader is still connected");
        for (int j = 0; j < BATCH; j++) {
          writer.send(words);
        }
        for (int j = 0; j < BATCH; j++) {
          assertEquals("ok", writer.response());
          writer.message();
        }
      }
      assertEquals("SLOW_CONSUMER", reader.lastError());
    }
  }

  @Test
  void stoppingServerNotifiesClientsOfEveryProtocol(@TempDir Path ownDir) throws Exception {
    try (TestServers stopping = TestServers.start(ownDir, 1, "web.address=127.0.0.1:0")) {
      int port =
          ExtraPort.open(stopping.server(1), WordsProtocol::new, WordsProtocol::encodeResponse);
      try (AnyProtocolClient json = new AnyProtocolClient.OfJson(stopping.port(1));
          AnyProtocolClient web =
              new AnyProtocolClient.OfJson(stopping.server(1).web().orElseThrow());
          AnyProtocolClient words = new AnyProtocolClient.OfWords(port)) {
        // Make sure that all clients are connected before the server stops.
        assertEquals("NOT_LOGGED_IN", json.ask("say @ann hello"));
        assertEquals("NOT_LOGGED_IN", web.ask("say @ann hello"));
        assertEquals("NOT_LOGGED_IN", words.ask("say @ann hello"));
        stopping.server(1).stop();
        assertEquals("SHUTTING_DOWN", json.lastError());
        assertEquals("SHUTTING_DOWN", web.lastError());
        assertEquals("SHUTTING_DOWN", words.lastError());
      }
    }
  }

  /// `WordsProtocol` implements `join` with two consecutive requests.
  @Test
  void joinRespondsWithTheMemberList() throws IOException {
    String ann = TestServers.freshName("ann");
    String bob = TestServers.freshName("bob");
    try (AnyProtocolClient first = Protocol.JSON.as(ann);
        AnyProtocolClient.OfWords second = (AnyProtocolClient.OfWords) Protocol.WORDS.as(bob)) {
      assertEquals("ok", first.ask("create #" + ann));
      second.send("join #" + ann);
      second.send("say #" + ann + " hello");
      second.send("join #nowhere");
      assertEquals("ok " + ann + " " + bob, second.line());
      assertEquals("ok", second.line());
      assertEquals("NO_SUCH_ROOM", second.response());
    }
  }

  @Test
  void anEventIsEncodedOnceForAllClientsOfAFormat() throws IOException {
    String room = "#" + TestServers.freshName("town");
    List<AnyProtocolClient> members = new ArrayList<>();
    try (AnyProtocolClient writer = Protocol.JSON.as(TestServers.freshName("ann"))) {
      assertEquals("ok", writer.ask("create " + room));
      for (int i = 0; i < 5; i++) {
        AnyProtocolClient member = Protocol.WORDS.as(TestServers.freshName("bob"));
        members.add(member);
        assertEquals("ok", member.ask("join " + room));
      }
      int before = WordsProtocol.Format.encoded.get();
      assertEquals("ok", writer.ask("say " + room + " hello"));
      for (AnyProtocolClient member : members) {
        assertTrue(member.message().endsWith(": hello"));
      }
      assertEquals(1, WordsProtocol.Format.encoded.get() - before);
    } finally {
      for (AnyProtocolClient member : members) {
        member.close();
      }
    }
  }
}
