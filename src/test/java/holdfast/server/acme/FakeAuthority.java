package holdfast.server.acme;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import holdfast.transport.tls.ClusterAuthority;
import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.pkcs.PKCS10CertificationRequest;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// A CA on the loopback interface, for the behaviour of Let's Encrypt that Pebble lacks. It counts
/// every name as validated, checks no signature, and knows only the latest order.
public final class FakeAuthority implements AutoCloseable {
  private static final JsonMapper JSON = new JsonMapper();
  private static final KeyPair KEY = ClusterAuthority.keyPair(new byte[48]);

  /// The ACME errors with which orders that contain a name are rejected, by name.
  public final Map<String, String> rejected = new ConcurrentHashMap<>();

  public final List<X509Certificate> issued = new CopyOnWriteArrayList<>();

  /// The start of the renewal window of every certificate. Empty if the CA gives no advice.
  public volatile Optional<Instant> renewalWindow = Optional.empty();

  /// The number of polls that find a finalized order still in progress.
  final AtomicInteger slowPolls = new AtomicInteger();

  /// The `Retry-After` of those polls.
  volatile String retryAfter = "3";

  /// Whether every request gets a bare status 503.
  volatile boolean isDown;

  private final HttpServer server;

  // Used only by the server's thread.
  private List<String> names = List.of();
  private boolean isFinalized;

  public FakeAuthority() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            handle(exchange);
          } catch (GeneralSecurityException | OperatorCreationException e) {
            throw new IOException(e);
          }
        });
    server.start();
  }

  public String directory() {
    return url("directory");
  }

  private String url(String path) {
    return "http://127.0.0.1:" + server.getAddress().getPort() + "/" + path;
  }

  private void handle(HttpExchange exchange)
      throws IOException, GeneralSecurityException, OperatorCreationException {
    String[] path = exchange.getRequestURI().getPath().split("/", -1);
    JsonNode payload =
        JSON.readTree(bytes(JSON.readTree(exchange.getRequestBody()).path("payload")));
    exchange.getResponseHeaders().add("Replay-Nonce", "bm9uY2U");
    exchange.getResponseHeaders().add("Location", url(path[1].equals("account") ? "me" : "order"));
    switch (isDown ? "" : path[1]) {
      case "directory" ->
          send(
              exchange,
              Map.of(
                  "newNonce",
                  url("nonce"),
                  "newAccount",
                  url("account"),
                  "newOrder",
                  url("new"),
                  renewalWindow.map(_ -> "renewalInfo").orElse("other"),
                  url("advice")));
      case "nonce" -> exchange.sendResponseHeaders(200, -1);
      case "account", "name" -> send(exchange, Map.of("status", "valid"));
      case "new" -> place(exchange, payload.findValuesAsString("value"));
      case "order" -> sendOrder(exchange, isFinalized && slowPolls.getAndDecrement() > 0);
      case "finalize" -> {
        issued.add(sign(new PKCS10CertificationRequest(bytes(payload.path("csr")))));
        isFinalized = true;
        sendOrder(exchange, true);
      }
      case "certificate" ->
          send(
              exchange,
              200,
              "application/pem-certificate-chain",
              "-----BEGIN CERTIFICATE-----\n%s\n-----END CERTIFICATE-----\n"
                  .formatted(
                      Base64.getMimeEncoder().encodeToString(issued.getLast().getEncoded())));
      case "advice" -> {
        Instant start = renewalWindow.orElseThrow();
        String end = start.plusSeconds(60).toString();
        send(exchange, Map.of("suggestedWindow", Map.of("start", start.toString(), "end", end)));
      }
      default -> exchange.sendResponseHeaders(503, -1);
    }
  }

  private static byte[] bytes(JsonNode base64url) {
    return Base64.getUrlDecoder().decode(base64url.asString(""));
  }

  private void place(HttpExchange exchange, List<String> wanted) throws IOException {
    for (String name : wanted) {
      if (rejected.containsKey(name)) {
        String type = "urn:ietf:params:acme:error:" + rejected.get(name);
        String problem = JSON.writeValueAsString(Map.of("type", type, "detail", "not " + name));
        send(exchange, 400, "application/problem+json", problem);
        return;
      }
    }
    names = wanted;
    isFinalized = false;
    sendOrder(exchange, false);
  }

  private void sendOrder(HttpExchange exchange, boolean isProcessing) throws IOException {
    if (isProcessing) {
      exchange.getResponseHeaders().add("Retry-After", retryAfter);
    }
    send(
        exchange,
        Map.of(
            "status", isProcessing ? "processing" : isFinalized ? "valid" : "ready",
            "identifiers", names.stream().map(one -> Map.of("type", "dns", "value", one)).toList(),
            "authorizations", names.stream().map(one -> url("name/" + one)).toList(),
            "finalize", url("finalize"),
            "certificate", url("certificate")));
  }

  private X509Certificate sign(PKCS10CertificationRequest request)
      throws IOException, GeneralSecurityException, OperatorCreationException {
    X500Name issuer = new X500Name("CN=Fake");
    GeneralName[] hosts =
        names.stream()
            .map(name -> new GeneralName(GeneralName.dNSName, name))
            .toArray(GeneralName[]::new);
    Instant now = Instant.now();
    return new JcaX509CertificateConverter()
        .getCertificate(
            new X509v3CertificateBuilder(
                    issuer,
                    BigInteger.valueOf(issued.size() + 1L),
                    Date.from(now),
                    Date.from(now.plus(Duration.ofDays(90))),
                    new X500Name("CN=" + names.getFirst()),
                    request.getSubjectPublicKeyInfo())
                .addExtension(Extension.subjectAlternativeName, false, new GeneralNames(hosts))
                .addExtension(
                    Extension.authorityKeyIdentifier,
                    false,
                    new AuthorityKeyIdentifier(new byte[20]))
                .build(new JcaContentSignerBuilder("SHA256withECDSA").build(KEY.getPrivate())));
  }

  private static void send(HttpExchange exchange, Map<String, ?> json) throws IOException {
    send(exchange, 200, "application/json", JSON.writeValueAsString(json));
  }

  private static void send(HttpExchange exchange, int status, String type, String body)
      throws IOException {
    byte[] bytes = body.getBytes(UTF_8);
    exchange.getResponseHeaders().add("Content-Type", type);
    exchange.sendResponseHeaders(status, bytes.length);
    exchange.getResponseBody().write(bytes);
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
