package holdfast.gateway.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import holdfast.protocol.RawClient;
import holdfast.transport.Listener;
import holdfast.transport.budget.ConnectionBudget;
import holdfast.transport.budget.ConnectionLimit;
import holdfast.transport.tls.ClusterAuthority;
import holdfast.transport.tls.KeySalt;
import holdfast.transport.tls.ServerCertificates;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;

/// An `HttpServer` with TLS on a free port, and clients that trust it.
public final class TestHttpServer implements AutoCloseable {
  private static final String HOST = "127.0.0.1";
  private static final ClusterAuthority AUTHORITY =
      ClusterAuthority.of("test", KeySalt.ofServer(), "a secret of this test".getBytes(ISO_8859_1));

  /// The limits of the server.
  public record Limits(int connections, long bytes, Duration idle) {
    public static final Limits AMPLE = new Limits(1_000, 64 << 20, Duration.ofMinutes(1));
  }

  private final ConnectionBudget budget;
  private final ConnectionLimit limit;
  private final SSLContext trusting = SSLContext.getInstance("TLSv1.3");
  private final HttpServer server;
  private Listener port;

  /// @param isLocal whether the server treats its clients as local
  public TestHttpServer(HttpServer.Handler handler, Limits limits, boolean isLocal)
      throws IOException, GeneralSecurityException {
    Instant now = Instant.now();
    ServerCertificates certificates =
        new ServerCertificates(AUTHORITY, "1", List.of(HOST), Optional.empty(), now);
    KeyStore roots = KeyStore.getInstance(KeyStore.getDefaultType());
    roots.load(null, null);
    roots.setCertificateEntry(
        "cluster",
        CertificateFactory.getInstance("X.509")
            .generateCertificate(new ByteArrayInputStream(AUTHORITY.pem().getBytes(ISO_8859_1))));
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(roots);
    trusting.init(null, trust.getTrustManagers(), null);
    budget = new ConnectionBudget(limits.bytes(), limits.bytes());
    limit = new ConnectionLimit(budget, limits.connections());
    server =
        new HttpServer(
            new HttpServer.Settings(
                "test",
                HttpServer.Threads.VIRTUAL,
                limit,
                () -> "too many",
                0,
                limits.idle(),
                Optional.of(new HttpServer.Tls(certificates::browserEngine, _ -> isLocal)),
                new HostCheck(Stream::of)),
            handler);
    port = server.listen(HOST, 0, false);
  }

  public ConnectionBudget budget() {
    return budget;
  }

  int openConnections() {
    return limit.openConnections();
  }

  Optional<String> failure() {
    return server.failure();
  }

  /// Replaces a failed Jetty, and opens another port.
  void recover() throws IOException {
    port.close();
    server.recover();
    port = server.listen(HOST, 0, false);
  }

  void closePort() {
    port.close();
  }

  public Socket connect() throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), port.port());
    socket.setSoTimeout(RawClient.TIMEOUT_MS);
    return socket;
  }

  public Socket connectEncrypted() throws IOException {
    return trusting.getSocketFactory().createSocket(connect(), HOST, port.port(), true);
  }

  /// Connects with HTTP/2 and sends the connection preface. The caller must send the first SETTINGS
  /// frame.
  Socket connectHttp2() throws IOException {
    SSLSocket socket = (SSLSocket) connectEncrypted();
    SSLParameters parameters = socket.getSSLParameters();
    parameters.setApplicationProtocols(new String[] {"h2"});
    socket.setSSLParameters(parameters);
    send(socket, "PRI * HTTP/2.0\n\nSM\n\n");
    return socket;
  }

  /// Returns a client that offers HTTP/2.
  public HttpClient client() {
    return HttpClient.newBuilder().sslContext(trusting).build();
  }

  public HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(URI.create("https://" + HOST + ":" + port.port() + path));
  }

  /// Sends text, with CRLF for each newline.
  static void send(Socket socket, String text) throws IOException {
    socket.getOutputStream().write(text.replace("\n", "\r\n").getBytes(ISO_8859_1));
  }

  /// Sends text, and returns all that arrives until the server closes.
  public static String ask(Socket socket, String text) throws IOException {
    send(socket, text);
    return new String(socket.getInputStream().readAllBytes(), ISO_8859_1);
  }

  @Override
  public void close() {
    port.close();
    server.close();
  }
}
