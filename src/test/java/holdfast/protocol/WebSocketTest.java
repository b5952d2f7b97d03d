package holdfast.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.protocol.RawWebSocket.Frame;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests RFC 6455 framing against a running server.
final class WebSocketTest {
  private static final int CONTINUATION = 0;
  private static final int FRAME_BYTES_MAX = 262_144;

  @TempDir private static Path tempDir;
  private static TestServers servers;

  @BeforeAll
  static void start() throws Exception {
    servers = TestServers.start(tempDir, 1, "web.address=127.0.0.1:0");
  }

  @AfterAll
  static void stop() {
    servers.close();
  }

  private static RawWebSocket open() throws IOException {
    return RawWebSocket.open(servers.server(1).web().orElseThrow());
  }

  private static byte[] request(String type) {
    return "{\"type\":\"%s\",\"id\":1}".formatted(type).getBytes(UTF_8);
  }

  private static String text(Frame frame) {
    assertEquals(RawWebSocket.TEXT, frame.opcode());
    return new String(frame.payload(), UTF_8);
  }

  @Test
  void eachTextMessageIsOneProtocolFrameWithoutANewline() throws IOException {
    try (RawWebSocket socket = open()) {
      socket.send(RawWebSocket.TEXT, request("PING"));
      String response = text(socket.read().orElseThrow());
      assertTrue(response.startsWith("{\"type\":\"OK\",\"id\":1"), response);
      assertTrue(response.endsWith("}"), response);
    }
  }

  @Test
  void fragmentsAreJoinedAndControlFramesMayComeBetweenThem() throws IOException {
    byte[] request = request("PING");
    try (RawWebSocket socket = open()) {
      socket.send(false, RawWebSocket.TEXT, Arrays.copyOf(request, 5));
      socket.send(RawWebSocket.PING, "still there?".getBytes(UTF_8));
      socket.send(RawWebSocket.PONG, new byte[0]);
      socket.send(false, CONTINUATION, new byte[0]);
      Frame pong = socket.read().orElseThrow();
      assertEquals(RawWebSocket.PONG, pong.opcode());
      assertArrayEquals("still there?".getBytes(UTF_8), pong.payload());
      socket.send(true, CONTINUATION, Arrays.copyOfRange(request, 5, request.length));
      assertTrue(text(socket.read().orElseThrow()).startsWith("{\"type\":\"OK\""));
    }
  }

  @Test
  void closeIsAnsweredAfterThePendingRequests() throws IOException {
    try (RawWebSocket socket = open()) {
      socket.send(RawWebSocket.TEXT, request("STATUS"));
      socket.send(RawWebSocket.CLOSE, new byte[] {0x0f, (byte) 0xa1});
      assertTrue(text(socket.read().orElseThrow()).startsWith("{\"type\":\"OK\""));
      Frame last = socket.read().orElseThrow();
      assertEquals(RawWebSocket.CLOSE, last.opcode());
      assertEquals(4_001, last.code());
      assertEquals(Optional.empty(), socket.read());
    }
  }

  @ParameterizedTest
  @CsvSource({
    "0x81 0x01 0x41, 1002", // not masked
    "0x88 0x82 0 0 0 0 0 1, 1002", // invalid close code
    "0xc1 0x80 0 0 0 0, 1002", // compressed without negotiation
    "0x83 0x80 0 0 0 0, 1002", // unknown opcode
    "0x80 0x80 0 0 0 0, 1002", // continuation without a first fragment
    "0x09 0x80 0 0 0 0, 1002", // fragmented control frame
    "0x89 0xfe 0 126 0 0 0 0 0, 1002", // oversized control frame
    "0x82 0x80 0 0 0 0, 1003", // binary
    "0x81 0x81 0 0 0 0 0xff, 1007", // not UTF-8
    "0x81 0xff 0x80 0 0 0 0 0 0 0, 1009", // negative length
  })
  void protocolViolationClosesTheConnectionWithItsStatusCode(String bytes, int code)
      throws IOException {
    try (RawWebSocket socket = open()) {
      socket.bytes(Arrays.stream(bytes.split(" ")).mapToInt(Integer::decode).toArray());
      Frame last = socket.read().orElseThrow();
      while (last.opcode() == RawWebSocket.TEXT) {
        last = socket.read().orElseThrow();
      }
      assertEquals(RawWebSocket.CLOSE, last.opcode());
      assertEquals(code, last.code());
    }
  }

  /// The server rejects the message as soon as its length exceeds the limit, and does not retain
  /// it.
  @Test
  void oversizedMessageIsRejectedAsOnTheClientPort() throws IOException {
    try (RawWebSocket socket = open()) {
      socket.send(false, RawWebSocket.TEXT, new byte[FRAME_BYTES_MAX]);
      socket.send(false, CONTINUATION, new byte[1]);
      assertTrue(text(socket.read().orElseThrow()).contains("FRAME_TOO_LARGE"));
      assertEquals(1_009, socket.read().orElseThrow().code());
    }
  }

  @Test
  void messageOfTheMaximumSizeIsAccepted() throws IOException {
    byte[] request = Arrays.copyOf(request("PING"), FRAME_BYTES_MAX);
    Arrays.fill(request, request("PING").length, request.length, (byte) ' ');
    try (RawWebSocket socket = open()) {
      socket.send(RawWebSocket.TEXT, request);
      assertTrue(text(socket.read().orElseThrow()).startsWith("{\"type\":\"OK\""));
    }
  }
}
