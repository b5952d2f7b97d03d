package holdfast.protocol;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.util.Arrays;
import java.util.Optional;

/// A minimal WebSocket client that relies only on RFC 6455, and writes frames by hand. Not
/// thread-safe.
final class RawWebSocket implements AutoCloseable {
  static final int TEXT = 1;
  static final int CLOSE = 8;
  static final int PING = 9;
  static final int PONG = 10;

  private static final int FINAL = 0x80;
  private static final int MASKED = 0x80;
  private static final int[] MASK = {0x12, 0x9f, 0x00, 0xff};

  private final Socket socket;
  private final DataInputStream in;
  private final DataOutputStream out;

  /// A frame received from the server.
  record Frame(int opcode, byte[] payload) {
    /// Returns the status code of a CLOSE frame.
    int code() {
      return ((payload[0] & 0xff) << 8) | (payload[1] & 0xff);
    }
  }

  private RawWebSocket(Socket socket) throws IOException {
    this.socket = socket;
    socket.setSoTimeout(RawClient.TIMEOUT_MS);
    in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
    out = new DataOutputStream(socket.getOutputStream());
  }

  /// Opens the WebSocket of the server at this URL, with the same origin as its web client.
  static RawWebSocket open(String web) throws IOException {
    URI address = URI.create(web);
    return open(new Socket(InetAddress.getLoopbackAddress(), address.getPort()), address, web);
  }

  static RawWebSocket open(Socket socket, URI address, String origin) throws IOException {
    RawWebSocket opened = new RawWebSocket(socket);
    opened.out.write(upgrade(address.getAuthority(), origin).getBytes(US_ASCII));
    String response = opened.head();
    assertTrue(response.startsWith("HTTP/1.1 101 "), response);
    // RFC 6455, section 1.3.
    assertTrue(
        response.contains("Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n"), response);
    return opened;
  }

  static String upgrade(String host, String origin) {
    return """
    GET /ws HTTP/1.1
    Host: %s
    Origin: %s
    Upgrade: websocket
    Connection: keep-alive, Upgrade
    Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==
    Sec-WebSocket-Version: 13

    """
        .formatted(host, origin)
        .replace("\n", "\r\n");
  }

  private String head() throws IOException {
    ByteArrayOutputStream head = new ByteArrayOutputStream();
    while (!head.toString(ISO_8859_1).endsWith("\r\n\r\n")) {
      head.write(in.readUnsignedByte());
    }
    return head.toString(ISO_8859_1);
  }

  /// Sends raw bytes in one write, because the server may close after the first invalid byte.
  void bytes(int... bytes) throws IOException {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    Arrays.stream(bytes).forEach(all::write);
    out.write(all.toByteArray());
  }

  void send(int opcode, byte[] payload) throws IOException {
    send(true, opcode, payload);
  }

  void send(boolean isFinal, int opcode, byte[] payload) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    DataOutputStream frame = new DataOutputStream(bytes);
    frame.write((isFinal ? FINAL : 0) | opcode);
    if (payload.length < 126) {
      frame.write(MASKED | payload.length);
    } else if (payload.length < 1 << 16) {
      frame.write(MASKED | 126);
      frame.writeShort(payload.length);
    } else {
      frame.write(MASKED | 127);
      frame.writeLong(payload.length);
    }
    for (int one : MASK) {
      frame.write(one);
    }
    for (int i = 0; i < payload.length; i++) {
      frame.write(payload[i] ^ MASK[i % MASK.length]);
    }
    out.write(bytes.toByteArray());
  }

  /// Returns the next frame, or empty if the server has closed the connection.
  Optional<Frame> read() throws IOException {
    int first = in.read();
    if (first < 0) {
      return Optional.empty();
    }
    assertEquals(FINAL, first & 0xf0, "the server sends whole messages without extensions");
    int length = in.readUnsignedByte();
    assertTrue(length < MASKED, "a server must not mask frames");
    long bytes = length == 126 ? in.readUnsignedShort() : length == 127 ? in.readLong() : length;
    return Optional.of(new Frame(first & 0x0f, in.readNBytes((int) bytes)));
  }

  /// Returns a stream that has one line per text message, and ends at the CLOSE frame.
  InputStream lines() {
    return new InputStream() {
      private InputStream line = InputStream.nullInputStream();

      @Override
      public int read(byte[] target, int from, int length) throws IOException {
        int first = read();
        if (first < 0) {
          return -1;
        }
        target[from] = (byte) first;
        return 1 + Math.max(0, line.read(target, from + 1, length - 1));
      }

      @Override
      public int read() throws IOException {
        int next = line.read();
        while (next < 0) {
          Optional<Frame> frame = RawWebSocket.this.read();
          if (frame.isEmpty() || frame.get().opcode() == CLOSE) {
            return -1;
          }
          assertEquals(TEXT, frame.get().opcode());
          byte[] text = frame.get().payload();
          line =
              new ByteArrayInputStream((new String(text, ISO_8859_1) + "\n").getBytes(ISO_8859_1));
          next = line.read();
        }
        return next;
      }
    };
  }

  OutputStream lineSink() {
    return new LineSink();
  }

  /// Sends each line as a text message, and a CLOSE frame when it is closed. Each line must be
  /// written in a single call.
  final class LineSink extends OutputStream {
    @Override
    public void write(int one) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void write(byte[] line) throws IOException {
      send(TEXT, new String(line, ISO_8859_1).strip().getBytes(ISO_8859_1));
    }

    @Override
    public void close() throws IOException {
      send(CLOSE, new byte[0]);
    }
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
