package holdfast.tools;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedTrustManager;

/// People behind one router who all sign in at the same moment, over TLS, as a process of its own.
/// Ends with status 0 once all are signed in at the same time.
public final class Crowd {
  private static final Duration PATIENCE = Duration.ofMinutes(3);

  private final InetSocketAddress server;
  private final SSLContext tls = SSLContext.getInstance("TLSv1.3");
  private final byte[] login;
  private final int people;
  private final AtomicInteger signedIn = new AtomicInteger();
  private final AtomicInteger attempts = new AtomicInteger();
  private final CountDownLatch allSignedIn = new CountDownLatch(1);

  private Crowd(InetSocketAddress server, String token, int people)
      throws GeneralSecurityException {
    tls.init(null, new TrustManager[] {new AnyCertificate()}, null);
    this.server = server;
    this.people = people;
    login =
        "{\"type\":\"LOGIN\",\"id\":1,\"payload\":{\"token\":\"%s\"}}\n"
            .formatted(token)
            .getBytes(UTF_8);
  }

  /// Arguments: host, port, token, number of people.
  public static void main(String[] args) throws InterruptedException, GeneralSecurityException {
    Crowd crowd =
        new Crowd(
            new InetSocketAddress(args[0], Integer.parseInt(args[1])),
            args[2],
            Integer.parseInt(args[3]));
    for (int i = 0; i < crowd.people; i++) {
      Thread.ofVirtual().start(crowd::comeAndStay);
    }
    crowd.allSignedIn.await();
    System.out.println(crowd.people + " signed in with " + crowd.attempts + " connections");
    System.exit(0);
  }

  private void comeAndStay() {
    while (true) {
      // A name of its own, so that no session is resumed.
      String name = "attempt" + attempts.incrementAndGet();
      try (Socket socket = new Socket()) {
        socket.connect(server, (int) PATIENCE.toMillis());
        socket.setSoTimeout((int) PATIENCE.toMillis());
        SSLSocket secured =
            (SSLSocket) tls.getSocketFactory().createSocket(socket, name, server.getPort(), true);
        SSLParameters parameters = secured.getSSLParameters();
        parameters.setApplicationProtocols(new String[] {"holdfast"});
        secured.setSSLParameters(parameters);
        secured.getOutputStream().write(login);
        socket.setSoTimeout(0);
        stay(new BufferedReader(new InputStreamReader(secured.getInputStream(), UTF_8), 512));
      } catch (IOException e) {
        // The server has closed it: once more.
      }
    }
  }

  private void stay(BufferedReader in) throws IOException {
    String reply = in.readLine();
    while (reply != null && !reply.contains("\"id\":1")) {
      reply = in.readLine();
    }
    if (reply == null || !reply.contains("\"OK\"")) {
      return;
    }
    if (signedIn.incrementAndGet() == people) {
      allSignedIn.countDown();
    }
    try {
      while (reply != null) {
        reply = in.readLine();
      }
    } finally {
      signedIn.decrementAndGet();
    }
  }

  /// Verifies nothing. This process computes for thousands of machines, and the server cuts a
  /// handshake whose other side is slow.
  private static final class AnyCertificate extends X509ExtendedTrustManager {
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
