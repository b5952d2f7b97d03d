package holdfast.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import holdfast.protocol.RawClient;
import holdfast.util.Processes;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that outgoing HTTPS trusts the machine's CA certificates.
@Tag("slow")
final class PrivateCaIT {
  private static final String PASSWORD = "password";
  private static final String PEM = "-----BEGIN CERTIFICATE-----\n%s\n-----END CERTIFICATE-----\n";

  @TempDir Path directory;

  @Test
  void providerIsTrustedOnlyByTheServerWhoseMachineHasItsCa() throws Exception {
    KeyStore keys = selfSignedKeys();
    String own = Base64.getMimeEncoder().encodeToString(keys.getCertificate("mykey").getEncoded());
    Path bundle =
        Files.writeString(
            directory.resolve("ca.pem"), PEM.formatted("unreadable") + PEM.formatted(own));
    HttpsServer provider = provider(keys);
    try (ServerProcesses servers =
        ServerProcesses.create(
            2, "oidc.issuer=" + issuer(provider), "oidc.client=chat", "oidc.allow=any")) {
      servers.startWith(1, "SSL_CERT_FILE=" + bundle);
      servers.start(2);
      servers.awaitPrimary();
      String request =
          "{'state':'s','verifier':'%s','redirect_uri':'https://a/'}".formatted("v".repeat(43));
      try (RawClient trusting = RawClient.connect(servers.clientPort(1));
          RawClient other = RawClient.connect(servers.clientPort(2))) {
        ServerProcesses.await(
            "a URL", () -> trusting.ask("SSO_URL", request).path("payload").has("url"));
        other.error("PROVIDER_FAILED", "SSO_URL", request);
      }
      servers.passed();
    } finally {
      provider.stop(0);
    }
  }

  private KeyStore selfSignedKeys() throws Exception {
    Path store = directory.resolve("keys.p12");
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
    command.addAll(List.of("-genkeypair", "-keyalg", "EC", "-dname", "CN=Company"));
    command.addAll(List.of("-ext", "san=ip:127.0.0.1"));
    command.addAll(List.of("-storepass", PASSWORD, "-keystore", store.toString()));
    assertEquals(0, Processes.start(new ProcessBuilder(command)).waitFor());
    return KeyStore.getInstance(store.toFile(), PASSWORD.toCharArray());
  }

  private static String issuer(HttpsServer provider) {
    return "https://127.0.0.1:" + provider.getAddress().getPort();
  }

  /// Starts a provider whose only response serves as both its metadata and its keys.
  private static HttpsServer provider(KeyStore keys) throws Exception {
    KeyManagerFactory factory = KeyManagerFactory.getInstance("PKIX");
    factory.init(keys, PASSWORD.toCharArray());
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(factory.getKeyManagers(), null, null);
    HttpsServer server =
        HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setHttpsConfigurator(new HttpsConfigurator(tls));
    byte[] body =
        "{'keys':[],'issuer':'%s','authorization_endpoint':'%<s','token_endpoint':'%<s','jwks_uri':'%<s'}"
            .formatted(issuer(server))
            .replace('\'', '"')
            .getBytes(UTF_8);
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
          }
        });
    server.start();
    return server;
  }
}
