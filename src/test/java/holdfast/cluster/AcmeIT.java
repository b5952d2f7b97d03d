package holdfast.cluster;

import static org.junit.jupiter.api.Assertions.assertFalse;

import holdfast.protocol.FreePorts;
import holdfast.util.Programs;
import java.io.IOException;
import java.io.OutputStream;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.shredzone.acme4j.util.CSRBuilder;
import org.shredzone.acme4j.util.CertificateUtils;
import org.shredzone.acme4j.util.KeyPairUtils;

/// Servers get a certificate from Pebble, the authority that Let's Encrypt tests with (Debian's
/// package `pebble`; the test is skipped without it).
@Tag("slow")
final class AcmeIT {
  private static final String NAME = "chat.example.org";
  private static final int RSA_BITS = 2048;
  private static final String PASSWORD = "changeit";

  private static final X509TrustManager ANYBODY =
      new X509TrustManager() {
        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type) {}

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type) {}

        @Override
        public X509Certificate[] getAcceptedIssuers() {
          return new X509Certificate[0];
        }
      };

  /// Of the page at each server, and of Pebble, its management, the DNS, and the management of
  /// that.
  private final List<Integer> ports = FreePorts.take(5);

  private final List<Process> programs = new ArrayList<>();

  /// The authority asks server 2. Server 1 orders the certificate. Server 3 is dead.
  @Test
  void allServersShowTheCertificateThatOneOrderedAndAnotherOneProved() throws Exception {
    String pebble = Programs.require("pebble").toString();
    String dns = Programs.require("pebble-challtestsrv").toString();
    try (ServerProcesses servers = ServerProcesses.create(3, ServerProcesses.CALM)) {
      Path configuration = configuration(servers.folder());
      for (int number : servers.all()) {
        servers.configure(
            number,
            ServerProcesses.CALM,
            "primary.preference=lowest",
            "cluster.secret=a secret of this test that nobody can guess",
            "web.url=https://" + NAME,
            "web.servers=https://s{N}." + NAME,
            "web.address=" + page(number) + ":" + ports.getFirst());
      }
      servers.startAll();
      servers.awaitPrimary();
      servers.stopAll();

      run(
          servers,
          dns,
          "-dns01",
          at(3),
          "-management",
          at(4),
          "-defaultIPv4",
          page(2),
          "-defaultIPv6",
          "",
          "-http01",
          "",
          "-https01",
          "",
          "-tlsalpn01",
          "");
      run(servers, pebble, "-config", configuration.toString(), "-dnsserver", at(3));
      String options =
          "JAVA_TOOL_OPTIONS=-Dholdfast.acme=https://localhost:%d/dir -Djavax.net.ssl.trustStore=%s -Djavax.net.ssl.trustStorePassword=%s"
              .formatted(ports.get(1), servers.folder().resolve("trusted"), PASSWORD);
      servers.startWith(1, options);
      servers.startWith(2, options);
      servers.awaitPrimary(List.of(1, 2));
      awaitCertificate(1);
      awaitCertificate(2);
      servers.startWith(3, options);
      awaitCertificate(3);

      assertFalse(servers.status(3).path("warning").asString("").contains("certificate"));
      servers.passed();
    } finally {
      programs.forEach(Process::destroyForcibly);
    }
  }

  private static String page(int server) {
    return "127.0.0." + (server + 1);
  }

  private String at(int port) {
    return "127.0.0.1:" + ports.get(port);
  }

  private void run(ServerProcesses servers, String... command) throws IOException {
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().put("PEBBLE_VA_NOSLEEP", "1");
    Path log = servers.folder().resolve(Path.of(command[0]).getFileName() + ".log");
    programs.add(builder.redirectOutput(log.toFile()).start());
  }

  /// Writes Pebble's configuration, and a certificate that servers trust it by.
  private Path configuration(Path folder) throws IOException, GeneralSecurityException {
    Instant from = Instant.now().minus(Duration.ofDays(1));
    Instant to = from.plus(Duration.ofDays(3));
    KeyPair root = KeyPairUtils.createKeyPair(RSA_BITS);
    X509Certificate trusted = CertificateUtils.createTestRootCertificate("CN=Test", from, to, root);
    KeyPair own = KeyPairUtils.createKeyPair(RSA_BITS);
    CSRBuilder request = new CSRBuilder();
    request.addDomain("localhost");
    request.sign(own);
    X509Certificate shown =
        CertificateUtils.createTestCertificate(
            request.getCSR(), from, to, trusted, root.getPrivate());
    try (Writer key = Files.newBufferedWriter(folder.resolve("pebble.key"))) {
      KeyPairUtils.writeKeyPair(own, key);
    }
    Files.writeString(
        folder.resolve("pebble.pem"),
        "-----BEGIN CERTIFICATE-----\n%s\n-----END CERTIFICATE-----\n"
            .formatted(java.util.Base64.getMimeEncoder().encodeToString(shown.getEncoded())));
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    store.setCertificateEntry("test", trusted);
    try (OutputStream file = Files.newOutputStream(folder.resolve("trusted"))) {
      store.store(file, PASSWORD.toCharArray());
    }
    return Files.writeString(
        folder.resolve("pebble.json"),
        """
        {"pebble": {"listenAddress": "%s", "managementListenAddress": "%s",
          "certificate": "%s", "privateKey": "%s", "httpPort": 1, "tlsPort": %d}}
        """
            .formatted(
                at(1),
                at(2),
                folder.resolve("pebble.pem"),
                folder.resolve("pebble.key"),
                ports.getFirst()));
  }

  private void awaitCertificate(int server) throws InterruptedException {
    ServerProcesses.await(
        "a certificate of Pebble at server " + server,
        () -> shown(server).getIssuerX500Principal().getName().contains("Pebble"));
  }

  /// What a browser is shown.
  private X509Certificate shown(int server) throws IOException {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, new TrustManager[] {ANYBODY}, null);
      try (SSLSocket socket =
          (SSLSocket) context.getSocketFactory().createSocket(page(server), ports.getFirst())) {
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setServerNames(List.of(new SNIHostName(NAME)));
        socket.setSSLParameters(parameters);
        socket.startHandshake();
        return (X509Certificate) socket.getSession().getPeerCertificates()[0];
      }
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }
}
