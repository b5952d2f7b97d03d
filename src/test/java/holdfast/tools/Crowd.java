package holdfast.tools;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedTrustManager;

/// A process with many clients that sign in simultaneously from one address, over TLS. They use the
/// client port or WebSockets. Exits with status 0 once all are signed in at the same time.
public final class Crowd {
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  private final InetSocketAddress server;
  private final SSLContext tls = SSLContext.getInstance("TLSv1.3");
  private final byte[] login;
  private final int clients;
  private final boolean isForWeb;
  private final AtomicInteger signedIn = new AtomicInteger();
  private final AtomicInteger attempts = new AtomicInteger();
  private final CountDownLatch allSignedIn = new CountDownLatch(1);

  private Crowd(InetSocketAddress server, String token, int clients, boolean isForWeb)
      throws GeneralSecurityException {
    tls.init(null, new TrustManager[] {new AnyCertificate()}, null);
    this.server = server;
    this.clients = clients;
    this.isForWeb = isForWeb;
    login =
        "{\"type\":\"LOGIN\",\"id\":1,\"payload\":{\"token\":\"%s\"}}%s"
            .formatted(token, isForWeb ? "" : "\n")
            .getBytes(UTF_8);
  }

  /// Arguments: host, port, token, number of clients, whether it is the web port.
  public static void main(String[] args) throws InterruptedException, GeneralSecurityException {
    Crowd crowd =
        new Crowd(
            new InetSocketAddress(args[0], Integer.parseInt(args[1])),
            args[2],
            Integer.parseInt(args[3]),
            Boolean.parseBoolean(args[4]));
    for (int i = 0; i < crowd.clients; i++) {
      Thread.ofVirtual().start(crowd::connectUntilSignedIn);
    }
    long startNanos = System.nanoTime();
    boolean isDone;
    do {
      isDone = crowd.allSignedIn.await(10, TimeUnit.SECONDS);
      System.out.printf(
          "%d s: %s signed in with %s connections%n",
          TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos),
          crowd.signedIn,
          crowd.attempts);
    } while (!isDone);
    System.exit(0);
  }

  private void connectUntilSignedIn() {
    while (true) {
      // A unique host name prevents the resumption of TLS sessions.
      String name = "attempt" + attempts.incrementAndGet();
      try (Socket socket = new Socket()) {
        socket.connect(server, (int) TIMEOUT.toMillis());
        socket.setSoTimeout((int) TIMEOUT.toMillis());
        SSLSocket secured =
            (SSLSocket) tls.getSocketFactory().createSocket(socket, name, server.getPort(), true);
        SSLParameters parameters = secured.getSSLParameters();
        parameters.setApplicationProtocols(new String[] {isForWeb ? "http/1.1" : "holdfast"});
        secured.setSSLParameters(parameters);
        InputStream in = new BufferedInputStream(secured.getInputStream(), 512);
        if (isForWeb) {
          secured.getOutputStream().write(Flood.upgrade(server.getPort()));
          readUntil(in, "\r\n\r\n");
          secured.getOutputStream().write(textFrameHeader(login.length));
        }
        secured.getOutputStream().write(login);
        socket.setSoTimeout(0);
        stay(in);
      } catch (IOException e) {
        // The server closed the connection, so reconnect.
      }
    }
  }

  /// Begins a WebSocket text frame that is masked with zeros.
  private static byte[] textFrameHeader(int length) {
    return ByteBuffer.allocate(8)
        .put((byte) 0x81)
        .put((byte) 0xfe)
        .putShort((short) length)
        .array();
  }

  /// Reads up to the end of `text`, and returns all that was read.
  private static String readUntil(InputStream in, String text) throws IOException {
    StringBuilder read = new StringBuilder();
    while (read.indexOf(text, read.length() - text.length()) < 0) {
      int next = in.read();
      if (next < 0) {
        throw new EOFException();
      }
      read.append((char) next);
    }
    return read.toString();
  }

  private void stay(InputStream in) throws IOException {
    String reply = readUntil(in, "\"id\":1") + readUntil(in, "}");
    if (!reply.contains("\"OK\"")) {
      return;
    }
    if (signedIn.incrementAndGet() == clients) {
      allSignedIn.countDown();
    }
    try {
      Flood.discard(in);
    } finally {
      signedIn.decrementAndGet();
    }
  }

  /// Skips verification to save CPU time: this process simulates thousands of machines, and the
  /// server aborts slow handshakes.
  static final class AnyCertificate extends X509ExtendedTrustManager {
    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) {}

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket) {}

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) {}

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) {}

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket) {}

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) {}

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return new X509Certificate[0];
    }
  }
}
