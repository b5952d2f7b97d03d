package holdfast.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import holdfast.protocol.FreePorts;
import holdfast.server.acme.FakeAuthority;
import holdfast.util.Processes;
import holdfast.util.Programs;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.cert.CertificateEncodingException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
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

/// Tests that servers get a certificate from Pebble, the test CA of Let's Encrypt. Skipped without
/// Debian's package `pebble`.
@Tag("nightly")
final class AcmeIT {
  private static final String NAME = "chat.example.org";

  /// The CA's host name. Only the proxy can resolve it.
  private static final String CA_HOST = "acme.test";

  private static final int RSA_BITS = 2048;

  private static final X509TrustManager TRUST_ALL =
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

  /// In this order: the servers' web port, Pebble's port and management port, and the DNS server's
  /// port and management port.
  private final List<Integer> ports = FreePorts.take(5);

  private final List<Process> programs = new ArrayList<>();

  /// Server 1 orders the certificate through a proxy, and the CA sends its challenge to server 2.
  @Test
  void firstOrderWaitsForTheRollingRestartAndAnOperatorCanForceAnother() throws Exception {
    try (ServerProcesses servers =
            ServerProcesses.create(3, ServerProcesses.LONG_ELECTION_TIMEOUT);
        TunnelProxy proxy = new TunnelProxy(ports.get(1))) {
      startCa(servers);
      for (int number : servers.all()) {
        configure(servers, number);
      }
      servers.startAll();
      servers.awaitPrimary();
      String[] variables = {
        "JAVA_TOOL_OPTIONS=-Dholdfast.acme=https://%s:%d/dir".formatted(CA_HOST, ports.get(1)),
        "SSL_CERT_FILE=" + servers.workDirectory().resolve("trusted.pem"),
        "https_proxy=" + proxy.url(),
        "no_proxy=other.test"
      };
      for (int number : servers.all()) {
        configure(servers, number, "web.url=https://" + NAME, "web.servers=https://s{N}." + NAME);
        servers.kill(number);
        servers.startWith(number, variables);
        ServerProcesses.await(
            "server 1 as primary",
            () ->
                servers
                    .hello(number)
                    .filter(hello -> hello.path("primary").asString("").equals("1"))
                    .isPresent());
        if (number == 1) {
          ServerProcesses.await(
              "a warning that names the servers to restart",
              () -> warning(servers, 1).matches("(?s).*certificate.*2, 3.*"));
        }
      }
      for (int number : servers.all()) {
        awaitCertificate(number);
        assertFalse(servers.logText(number).contains("no public certificate was issued"));
      }

      X509Certificate first = presentedCertificate(2);
      servers.kill(3);
      ServerProcesses.await("an order", () -> Commands.run(servers, "certificate").status() == 0);
      ServerProcesses.await("another certificate", () -> !presentedCertificate(2).equals(first));
      assertFalse(warning(servers, 1).contains("certificate"));
      servers.passed();
    } finally {
      programs.forEach(Process::destroyForcibly);
    }
  }

  @Test
  void revokedCertificateIsReplacedAndStatusWarnsWhileThatFails() throws Exception {
    try (ServerProcesses servers = ServerProcesses.create(1);
        FakeAuthority authority = new FakeAuthority()) {
      String variable = "JAVA_TOOL_OPTIONS=-Dholdfast.acme=" + authority.directory();
      configure(servers, 1, "web.url=https://" + NAME);
      servers.startWith(1, variable);
      servers.awaitPrimary();
      awaitIssued(authority, 1);

      servers.kill(1);
      authority.renewalWindow = Optional.of(Instant.EPOCH);
      authority.rejected.put(NAME, "serverInternal");
      servers.startWith(1, variable);
      servers.awaitPrimary();
      ServerProcesses.await("a warning", () -> warning(servers, 1).contains("revoked"));
      assertEquals(authority.issued, List.of(presentedCertificate(1)));

      authority.rejected.clear();
      Commands.ok(servers, "certificate");
      awaitIssued(authority, 2);
      ServerProcesses.await("no warning", () -> !warning(servers, 1).contains("certificate"));
      servers.passed();
    }
  }

  /// Waits until server 1 presents the authority's certificate with this number, counted from 1.
  private void awaitIssued(FakeAuthority authority, int number) throws InterruptedException {
    ServerProcesses.await(
        "certificate " + number,
        () -> authority.issued.indexOf(presentedCertificate(1)) == number - 1);
  }

  private static String warning(ServerProcesses servers, int number) throws IOException {
    return servers.status(number).path("warning").asString("");
  }

  private void configure(ServerProcesses servers, int number, String... more) throws IOException {
    Stream<String> always =
        Stream.of(
            ServerProcesses.LONG_ELECTION_TIMEOUT,
            "primary.preference=lowest",
            "cluster.secret=a secret of this test that nobody can guess",
            "web.address=" + webHost(number) + ":" + ports.getFirst());
    servers.configure(number, Stream.concat(always, Stream.of(more)).toArray(String[]::new));
  }

  /// Starts Pebble, and a DNS server that resolves every name to server 2.
  private void startCa(ServerProcesses servers) throws IOException, GeneralSecurityException {
    String pebble = Programs.require("pebble").toString();
    String dns = Programs.require("pebble-challtestsrv").toString();
    run(
        servers,
        dns,
        "-dns01",
        localAddress(3),
        "-management",
        localAddress(4),
        "-defaultIPv4",
        webHost(2),
        "-defaultIPv6=",
        "-http01=",
        "-https01=",
        "-tlsalpn01=");
    run(
        servers,
        pebble,
        "-config",
        configuration(servers.workDirectory()).toString(),
        "-dnsserver",
        localAddress(3));
  }

  private static String webHost(int server) {
    return "127.0.0." + (server + 1);
  }

  private String localAddress(int port) {
    return "127.0.0.1:" + ports.get(port);
  }

  private void run(ServerProcesses servers, String... command) throws IOException {
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().put("PEBBLE_VA_NOSLEEP", "1");
    Path log = servers.workDirectory().resolve(Path.of(command[0]).getFileName() + ".log");
    programs.add(Processes.start(builder.redirectOutput(log.toFile())));
  }

  private static String pem(X509Certificate certificate) throws CertificateEncodingException {
    return "-----BEGIN CERTIFICATE-----\n%s\n-----END CERTIFICATE-----\n"
        .formatted(java.util.Base64.getMimeEncoder().encodeToString(certificate.getEncoded()));
  }

  /// Writes Pebble's configuration and certificate, and the CA that the servers trust.
  private Path configuration(Path directory) throws IOException, GeneralSecurityException {
    Instant from = Instant.now().minus(Duration.ofDays(1));
    Instant to = from.plus(Duration.ofDays(3));
    KeyPair root = KeyPairUtils.createKeyPair(RSA_BITS);
    X509Certificate trusted = CertificateUtils.createTestRootCertificate("CN=Test", from, to, root);
    KeyPair own = KeyPairUtils.createKeyPair(RSA_BITS);
    CSRBuilder request = new CSRBuilder();
    request.addDomain(CA_HOST);
    request.sign(own);
    X509Certificate certificate =
        CertificateUtils.createTestCertificate(
            request.getCSR(), from, to, trusted, root.getPrivate());
    try (Writer key = Files.newBufferedWriter(directory.resolve("pebble.key"))) {
      KeyPairUtils.writeKeyPair(own, key);
    }
    Files.writeString(directory.resolve("pebble.pem"), pem(certificate));
    Files.writeString(directory.resolve("trusted.pem"), pem(trusted));
    return Files.writeString(
        directory.resolve("pebble.json"),
        """
        {"pebble": {"listenAddress": "%s", "managementListenAddress": "%s",
          "certificate": "%s", "privateKey": "%s", "httpPort": 1, "tlsPort": %d}}
        """
            .formatted(
                localAddress(1),
                localAddress(2),
                directory.resolve("pebble.pem"),
                directory.resolve("pebble.key"),
                ports.getFirst()));
  }

  private void awaitCertificate(int server) throws InterruptedException {
    ServerProcesses.await(
        "a certificate of Pebble at server " + server,
        () -> presentedCertificate(server).getIssuerX500Principal().getName().contains("Pebble"));
  }

  /// Returns the certificate that a server presents to browsers.
  private X509Certificate presentedCertificate(int server) throws IOException {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, new TrustManager[] {TRUST_ALL}, null);
      try (SSLSocket socket =
          (SSLSocket) context.getSocketFactory().createSocket(webHost(server), ports.getFirst())) {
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
