package holdfast.tools;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.Locale;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;

/// Somebody who attacks a server, as a process of its own, until it is killed; except for `PAGES`,
/// without an account. Connections that the server closes are opened again.
public final class Flood {
  /// The account with which floods sign in. The caller registers it.
  public static final String ACCOUNT = "{'username':'ann','password':'12345678'}";

  /// What is sent.
  public enum Kind {
    /// LOGINs with long tokens that wait for an index that never comes.
    TOKENS(1),
    /// Lines that never end.
    LINES(1_000),
    /// SENDs behind a LOGIN that waits.
    SENDS(12),
    /// TLS handshakes that stop after the first message.
    HANDSHAKES(12_000),
    /// Frames with thousands of fields.
    FIELDS(4),
    /// Requests whose replies are not read.
    DEAF(1_000),
    /// Accounts, each of which costs a password hash.
    REGISTER(120),
    /// Short lines of random bytes, whose replies are not read.
    NOISE(200),
    /// Connections that say PING and stay.
    IDLE(17_000),
    /// Pages of long messages that ann has written to herself.
    PAGES(100),
    /// Heads of HTTP requests that never end.
    HEADS(5_000),
    /// Heads with a hundred headers, on connections that were opened before.
    HEADERS(16_000),
    /// HTTP requests whose answers are not read.
    FILES(1_000),
    /// WebSocket messages that never end.
    FRAGMENTS(1_000);

    private final int connections;

    Kind(int connections) {
      this.connections = connections;
    }

    public boolean isForWeb() {
      return compareTo(HEADS) >= 0;
    }
  }

  private static final int CONNECT_MS = 10_000;
  private static final int FRAME_BYTES = 250_000;
  private static final int NOISE_BYTES = 8_000;
  private static final int NOISE_LINE_BYTES = 80;
  private static final int PAGES_EACH = 100;
  private static final int HEAD_BYTES = 16_000;
  private static final int HEADERS = 100;
  private static final int FRAGMENT_BYTES = 1_000;
  private static final AtomicLong NUMBER = new AtomicLong();

  private final Kind kind;
  private final InetSocketAddress server;
  private final CountDownLatch connected;
  private final byte[] hello = clientHello();

  private Flood(Kind kind, InetSocketAddress server) {
    this.kind = kind;
    this.server = server;
    connected = new CountDownLatch(kind.connections);
  }

  /// Arguments: kind, host, port.
  public static void main(String[] args) throws InterruptedException {
    Kind kind = Kind.valueOf(args[0].toUpperCase(Locale.ROOT));
    Flood flood = new Flood(kind, new InetSocketAddress(args[1], Integer.parseInt(args[2])));
    for (int i = 0; i < kind.connections; i++) {
      Thread.ofVirtual().start(flood::attackAgainAndAgain);
    }
    Thread.currentThread().join();
  }

  private void attackAgainAndAgain() {
    while (true) {
      try (Socket socket = new Socket()) {
        socket.connect(server, CONNECT_MS);
        attack(socket);
      } catch (IOException e) {
        // The server has closed it.
      }
    }
  }

  private void attack(Socket socket) throws IOException {
    OutputStream out = socket.getOutputStream();
    switch (kind) {
      case TOKENS -> repeat(out, line(waitingLogin("x".repeat(FRAME_BYTES))));
      case LINES -> {
        out.write("x".repeat(FRAME_BYTES).getBytes(UTF_8));
        awaitEnd(socket);
      }
      case SENDS -> {
        out.write(line(waitingLogin("x")));
        byte[] send =
            line(
                "{\"type\":\"SEND\",\"payload\":{\"to\":\"@bob\",\"text\":\"%s\"}}"
                    .formatted("é".repeat(8_000)));
        while (true) {
          out.write(send);
        }
      }
      case HANDSHAKES -> {
        out.write(hello);
        awaitEnd(socket);
      }
      case FIELDS -> {
        byte[] frame = manyFields();
        out.write(line("PING"));
        while (true) {
          out.write(frame);
        }
      }
      case DEAF -> repeat(out, line("HELP"));
      case NOISE -> sendNoise(out);
      case REGISTER -> {
        out.write(
            line(
                "{\"type\":\"REGISTER\",\"payload\":{\"username\":\"x%d-%d\",\"password\":\"12345678\"}}"
                    .formatted(ProcessHandle.current().pid(), NUMBER.incrementAndGet())));
        socket.getInputStream().read();
      }
      case IDLE -> {
        out.write(line("PING"));
        awaitEnd(socket);
      }
      case PAGES -> {
        askForPages(out);
        awaitEnd(socket);
      }
      case HEADS -> {
        out.write("GET / HTTP/1.1\r\nCookie: ".getBytes(UTF_8));
        out.write("x".repeat(HEAD_BYTES).getBytes(UTF_8));
        awaitEnd(socket);
      }
      case HEADERS -> sendHeaders(socket);
      case FILES ->
          repeat(out, "GET /index.html HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n".getBytes(UTF_8));
      case FRAGMENTS -> sendFragments(out);
    }
  }

  private static void repeat(OutputStream out, byte[] bytes) throws IOException {
    while (true) {
      out.write(bytes);
    }
  }

  private void sendHeaders(Socket socket) throws IOException {
    connected.countDown();
    try {
      connected.await();
    } catch (InterruptedException e) {
      throw new InterruptedIOException();
    }
    String header = "X: " + "x".repeat(HEAD_BYTES / HEADERS - 5) + "\r\n";
    socket.getOutputStream().write(("GET / HTTP/1.1\r\n" + header.repeat(HEADERS)).getBytes(UTF_8));
    awaitEnd(socket);
  }

  private static byte[] manyFields() {
    return line(
        IntStream.range(0, 20_000)
            .mapToObj(i -> "\"f" + i + "\":1")
            .collect(Collectors.joining(",", "{\"type\":\"PING\",\"payload\":{", "}}")));
  }

  private static void askForPages(OutputStream out) throws IOException {
    out.write(line("{\"type\":\"LOGIN\",\"payload\":%s}".formatted(ACCOUNT.replace('\'', '"'))));
    byte[] history =
        line("{\"type\":\"HISTORY\",\"payload\":{\"conversation\":\"@ann\",\"limit\":200}}");
    for (int i = 0; i < PAGES_EACH; i++) {
      out.write(history);
    }
  }

  private static void sendNoise(OutputStream out) throws IOException {
    byte[] noise = new byte[NOISE_BYTES];
    while (true) {
      ThreadLocalRandom.current().nextBytes(noise);
      for (int i = 0; i < noise.length; i += NOISE_LINE_BYTES) {
        noise[i] = '\n';
      }
      out.write(noise);
    }
  }

  private void sendFragments(OutputStream out) throws IOException {
    out.write(upgrade(server.getPort()));
    // The first part of a text message, masked with zeros.
    ByteBuffer part = ByteBuffer.allocate(FRAGMENT_BYTES + 8).put((byte) 0x01).put((byte) 0xfe);
    part.putShort((short) FRAGMENT_BYTES);
    out.write(part.array());
    part.put(0, (byte) 0x00);
    while (true) {
      out.write(part.array());
    }
  }

  private static byte[] upgrade(int port) {
    return """
    GET /ws HTTP/1.1
    Host: 127.0.0.1
    Origin: http://127.0.0.1:%d
    Upgrade: websocket
    Connection: Upgrade
    Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==
    Sec-WebSocket-Version: 13

    """
        .formatted(port)
        .replace("\n", "\r\n")
        .getBytes(UTF_8);
  }

  private static void awaitEnd(Socket socket) throws IOException {
    byte[] buffer = new byte[1_024];
    while (socket.getInputStream().read(buffer) >= 0) {
      // What the server says does not matter.
    }
  }

  private static byte[] line(String text) {
    return (text + "\n").getBytes(UTF_8);
  }

  private static String waitingLogin(String token) {
    return "{\"type\":\"LOGIN\",\"min_index\":\"i2.3fa9c012.zzzzzzzz\",\"payload\":{\"token\":\"%s\"}}"
        .formatted(token);
  }

  private static byte[] clientHello() {
    try {
      SSLContext context = SSLContext.getInstance("TLSv1.3");
      context.init(null, null, null);
      SSLEngine engine = context.createSSLEngine();
      engine.setUseClientMode(true);
      ByteBuffer target = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
      engine.wrap(ByteBuffer.allocate(0), target);
      ByteArrayOutputStream bytes = new ByteArrayOutputStream();
      bytes.write(target.array(), 0, target.position());
      return bytes.toByteArray();
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalStateException("no TLS", e);
    }
  }
}
