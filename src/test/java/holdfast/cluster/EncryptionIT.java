package holdfast.cluster;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import holdfast.client.DirectClient;
import holdfast.config.ClusterSecret;
import holdfast.operate.OperatorClient;
import holdfast.protocol.FreePorts;
import holdfast.transport.tls.ServerTrust;
import holdfast.util.Processes;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests servers that listen on a non-loopback address and have no TLS settings besides the cluster
/// secret. All peer and client connections pass through proxies that record the traffic.
@Tag("slow")
final class EncryptionIT {
  private static final String SECRET = "0123456789abcdef0123456789abcdef";
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int SERVERS = 3;

  @TempDir private Path directory;
  private final List<Process> processes = new ArrayList<>();
  private final List<Tap> taps = new ArrayList<>();
  private final List<Tap> clientTaps = new ArrayList<>();
  private InetAddress host;

  /// The metrics port of server 1.
  private int httpPort;

  /// A proxy that records all bytes that it forwards.
  private static final class Tap implements AutoCloseable {
    private final ServerSocket listener;
    private final int target;
    private final ByteArrayOutputStream recorded = new ByteArrayOutputStream();

    Tap(InetAddress address, int target) throws IOException {
      listener = new ServerSocket(0, 50, address);
      this.target = target;
      Thread.ofVirtual().start(this::accept);
    }

    private void accept() {
      while (!listener.isClosed()) {
        try {
          forward(listener.accept());
        } catch (IOException e) {
          // The listener was closed.
        }
      }
    }

    private void forward(Socket near) throws IOException {
      try {
        Socket far = new Socket(listener.getInetAddress(), target);
        Thread.ofVirtual().start(() -> copy(near, far));
        Thread.ofVirtual().start(() -> copy(far, near));
      } catch (IOException e) {
        // The server has not started yet. Close the connection, so that the client retries.
        near.close();
      }
    }

    private void copy(Socket from, Socket to) {
      byte[] buffer = new byte[1 << 16];
      try (from;
          to) {
        InputStream in = from.getInputStream();
        OutputStream out = to.getOutputStream();
        for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
          synchronized (recorded) {
            recorded.write(buffer, 0, count);
          }
          out.write(buffer, 0, count);
        }
      } catch (IOException e) {
        // Close both sides.
      }
    }

    String recorded() {
      synchronized (recorded) {
        return recorded.toString(ISO_8859_1);
      }
    }

    @Override
    public void close() throws IOException {
      listener.close();
    }
  }

  private static Optional<InetAddress> externalAddress() throws IOException {
    return NetworkInterface.networkInterfaces()
        .flatMap(NetworkInterface::inetAddresses)
        .filter(address -> address instanceof Inet4Address && !address.isLoopbackAddress())
        .findFirst();
  }

  @BeforeEach
  void start() throws IOException {
    Optional<InetAddress> address = externalAddress();
    assumeTrue(address.isPresent(), "this machine has no network");
    host = address.get();
    List<Integer> ports = FreePorts.take(2 * SERVERS + 1);
    httpPort = ports.getLast();
    for (int number = 1; number <= SERVERS; number++) {
      clientTaps.add(new Tap(host, ports.get(number - 1)));
      StringBuilder text = new StringBuilder("cluster.secret=" + SECRET + "\n");
      text.append(ServerProcesses.LONG_ELECTION_TIMEOUT).append('\n');
      text.append("web.address=off\n");
      text.append("http.address=").append(number == 1 ? "127.0.0.1:" + httpPort : "off");
      text.append('\n');
      for (int other = 1; other <= SERVERS; other++) {
        int peerPort = ports.get(SERVERS + other - 1);
        if (other != number) {
          Tap tap = new Tap(host, peerPort);
          taps.add(tap);
          peerPort = tap.listener.getLocalPort();
        }
        text.append(
            "server.%d=%s:%d:%d\n"
                .formatted(other, host.getHostAddress(), ports.get(other - 1), peerPort));
      }
      Path file = Files.writeString(directory.resolve(number + ".properties"), text);
      List<String> command = new ArrayList<>(TestJvm.command());
      command.addAll(List.of("server", Integer.toString(number), "--config", file.toString()));
      processes.add(
          Processes.start(
              new ProcessBuilder(command)
                  .redirectErrorStream(true)
                  .redirectOutput(directory.resolve(number + ".log").toFile())));
    }
  }

  @AfterEach
  void stop() throws Exception {
    processes.forEach(Process::destroyForcibly);
    for (Process process : processes) {
      process.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }
    taps.addAll(clientTaps);
    for (Tap tap : taps) {
      tap.close();
    }
  }

  private DirectClient connect(Tap tap, ServerTrust trust) throws IOException {
    return DirectClient.open(host.getHostAddress(), tap.listener.getLocalPort(), trust, TIMEOUT);
  }

  private static String ask(DirectClient client, String request) throws IOException {
    client.send((request.replace('\'', '"') + "\n").getBytes(UTF_8));
    String reply = new String(client.receive(TIMEOUT), UTF_8);
    while (!reply.contains("\"id\"")) {
      reply = new String(client.receive(TIMEOUT), UTF_8);
    }
    return reply;
  }

  private static void retryUntilOk(DirectClient client, String request) throws Exception {
    ServerProcesses.await(request, () -> ask(client, request).contains("\"OK\""));
  }

  @Test
  void recordedTrafficContainsNoPasswordNameOrMessage() throws Exception {
    ServerTrust trust = OperatorClient.trust("holdfast", new ClusterSecret(SECRET));
    ServerProcesses.await(
        "both servers",
        () -> {
          connect(clientTaps.getFirst(), trust).close();
          connect(clientTaps.getLast(), trust).close();
          return true;
        });
    try (DirectClient alice = connect(clientTaps.getFirst(), trust);
        DirectClient bob = connect(clientTaps.getLast(), trust)) {
      retryUntilOk(
          alice,
          "{'type':'REGISTER','id':'1','request_id':'a1','payload':{'username':'alicia','password':'open-sesame'}}");
      retryUntilOk(
          alice,
          "{'type':'LOGIN','id':'2','payload':{'username':'alicia','password':'open-sesame'}}");
      retryUntilOk(
          bob,
          "{'type':'LOGIN','id':'2','payload':{'username':'alicia','password':'open-sesame'}}");
      retryUntilOk(
          alice,
          "{'type':'CREATE_ROOM','id':'3','request_id':'a3','payload':{'room':'#conspiracy'}}");
      retryUntilOk(
          alice,
          "{'type':'SEND','id':'4','request_id':'a4','payload':{'to':'#conspiracy','text':'at-midnight'}}");
      ServerProcesses.await(
          "the message on the other server",
          () ->
              ask(bob, "{'type':'HISTORY','id':'5','payload':{'conversation':'#conspiracy'}}")
                  .contains("at-midnight"));
    }
    taps.addAll(clientTaps);
    long recordedBytes = 0;
    for (Tap tap : taps) {
      String bytes = tap.recorded();
      recordedBytes += bytes.length();
      for (String word :
          List.of("alicia", "open-sesame", "conspiracy", "at-midnight", "type", SECRET)) {
        assertFalse(bytes.contains(word), "not encrypted: " + word);
      }
      assertTrue(bytes.isEmpty() || bytes.charAt(0) == 0x16, "no TLS");
    }
    assertTrue(recordedBytes > 10_000, "only " + recordedBytes + " bytes were recorded");
  }

  @Test
  void clientOnTheSameMachineNeedsNoTls() throws Exception {
    ServerProcesses.await(
        "a server",
        () -> {
          try (DirectClient plain = connect(clientTaps.getFirst(), ServerTrust.unencrypted())) {
            assertEquals(
                "{\"type\":\"OK\",\"id\":\"1\"",
                ask(plain, "{'type':'PING','id':'1'}").substring(0, 21));
            return true;
          }
        });
  }

  @Test
  void metricsReportWhenTheCertificateExpires() throws Exception {
    URI metrics = URI.create("http://127.0.0.1:%d/metrics".formatted(httpPort));
    ServerProcesses.await(
        "the metrics",
        () -> {
          try (InputStream page = metrics.toURL().openStream()) {
            String text = new String(page.readAllBytes(), UTF_8);
            return text.contains(
                "\nholdfast_certificate_expiry_timestamp_seconds{certificate=\"own\"} ");
          }
        });
  }
}
