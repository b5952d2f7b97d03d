package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.client.ChatClient;
import holdfast.client.ClientSettings;
import holdfast.client.HostPort;
import holdfast.command.HoldfastCommand;
import holdfast.config.ServerConfig;
import holdfast.operate.ClusterStatus;
import holdfast.operate.OperatorClient;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.transport.tls.ServerTrust;
import holdfast.util.Processes;
import holdfast.util.Programs;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/// Tests a rolling change of the secret of a running cluster.
@Order(1)
final class SecretChangeTest {
  private static final int SERVERS = 2;
  private static final String OLD = "correct horse battery\n";
  private static final String NEW = "staple of another stable\n";
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  @TempDir Path tempDir;
  private TestServers servers;

  private String key(int server) throws Exception {
    ServerConfig config = servers.config();
    List<Member> asked = List.of(config.server(new ServerId(server)));
    return await()
        .until(() -> ClusterStatus.query(config, asked, TIMEOUT).key(), Optional::isPresent)
        .orElseThrow();
  }

  /// Opens a client that pins the cluster key and stays connected.
  private ChatClient open(String key) {
    List<HostPort> addresses =
        List.of(
            new HostPort("127.0.0.1", servers.port(1)), new HostPort("127.0.0.1", servers.port(2)));
    return ChatClient.open(ClientSettings.of(addresses, "test/1").trusting(ServerTrust.of(key)));
  }

  private String login(int server, String token) throws Exception {
    try (RawClient client = servers.client(server)) {
      return client.ok("LOGIN", "{'token':'%s'}".formatted(token)).path("token").asString();
    }
  }

  private ClusterStatus status() throws Exception {
    return ClusterStatus.queryCluster(servers.config(), TIMEOUT);
  }

  private void restart(int server, String secrets) throws Exception {
    servers.server(server).close();
    Files.writeString(tempDir.resolve("secret"), secrets);
    servers.reload();
    servers.restart(server);
    // A primary proves that the servers are linked, because the quorum needs all of them.
    servers.awaitPrimary();
  }

  /// Restarts the servers one by one with `secrets`. After each restart, verifies that users and
  /// operators can log in on every server. Returns the latest token.
  ///
  /// @param outdated for each restart, the servers that still know only the old secret
  private String change(String secrets, String token, List<Set<ServerId>> outdated)
      throws Exception {
    String last = token;
    for (int changed = 1; changed <= SERVERS; changed++) {
      restart(changed, secrets);
      for (int server = 1; server <= SERVERS; server++) {
        last = login(server, last);
        OperatorClient.connect(servers.config(), servers.config().server(new ServerId(server)))
            .close();
      }
      assertEquals(outdated.get(changed - 1), status().outdated());
    }
    return last;
  }

  /// Runs `user irc`, and returns the CA file that it writes.
  private Path caFile(String name, int ircPort) throws Exception {
    Path config = tempDir.resolve("operator.properties");
    Files.writeString(
        config,
        Files.readString(servers.config().file())
            + "irc.port=%s\ncluster.secret.file=%s\n"
                .formatted(ircPort, tempDir.resolve("secret")));
    Path file = tempDir.resolve(name);
    CommandLine line = HoldfastCommand.commandLine().setOut(new PrintWriter(Writer.nullWriter()));
    assertEquals(
        0, line.execute("user", "irc", "alice", "--certificate=" + file, "--config=" + config));
    return file;
  }

  private static boolean isVerifiedByOpenSsl(Path caFile, int port) throws Exception {
    Process openssl =
        Processes.start(
            new ProcessBuilder(
                    Programs.require("openssl").toString(),
                    "s_client",
                    "-verify_return_error",
                    "-CAfile",
                    caFile.toString(),
                    "127.0.0.1:" + port)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD));
    openssl.getOutputStream().close();
    return openssl.waitFor() == 0;
  }

  /// Checks the CA files at each port. A port may open a little after the server has a primary.
  private static void assertTrust(List<Integer> ports, List<Path> valid, List<Path> invalid)
      throws Exception {
    for (int port : ports) {
      for (Path file : valid) {
        await(file + " at port " + port).until(() -> isVerifiedByOpenSsl(file, port));
      }
      for (Path file : invalid) {
        assertFalse(isVerifiedByOpenSsl(file, port), file + " at port " + port);
      }
    }
  }

  /// Unlike Java, OpenSSL tries only one issuer per certificate.
  @Test
  @Tag("slow")
  void caFileWorksInOpenSslExactlyWhileItsSecretIsValid() throws Exception {
    Programs.require("openssl");
    Files.writeString(tempDir.resolve("secret"), OLD);
    List<Integer> ports = FreePorts.take(2);
    int irc = ports.getFirst();
    try (TestServers started =
        TestServers.start(
            tempDir,
            1,
            "cluster.secret.file=" + tempDir.resolve("secret"),
            "irc.port=" + irc,
            "web.address=127.0.0.1:" + ports.getLast())) {
      servers = started;
      Path old = caFile("old.pem", irc);
      assertTrust(ports, List.of(old), List.of());
      restart(1, NEW + "old: " + OLD);
      Path next = caFile("next.pem", irc);
      assertTrust(ports, List.of(old, next), List.of());
      restart(1, NEW);
      assertTrust(ports, List.of(next), List.of(old));
      restart(1, OLD);
      assertTrust(ports, List.of(old), List.of(next));
    }
  }

  @Test
  @Tag("nightly")
  void secretIsRotatedWithoutDisruptingClients() throws Exception {
    Files.writeString(tempDir.resolve("secret"), OLD);
    try (TestServers started =
        TestServers.start(tempDir, SERVERS, "cluster.secret.file=" + tempDir.resolve("secret"))) {
      servers = started;
      TestServers.TestUser alice = servers.newUser("alice");
      String first = alice.token();
      String oldKey = key(1);
      assertEquals(first, login(2, first), "the token must not change");
      try (ChatClient client = open(oldKey)) {
        ChatClient.await(client.login(alice.name(), TestServers.PASSWORD));
        Files.writeString(tempDir.resolve("secret"), NEW);
        servers.reload();
        assertEquals(
            Set.of(new ServerId(1), new ServerId(2)),
            status().mismatched(),
            "they would be locked out");
        String both =
            change(NEW + "old: " + OLD, first, List.of(Set.of(new ServerId(2)), Set.of()));
        ChatClient.await(
            client.ask(
                new ClientRequest.Conversations(RequestHeader.PLAIN, Optional.empty(), 1),
                OkPayload.Conversations.class));
        assertEquals(both, login(1, both));
        String last = change(NEW, both, List.of(Set.of(), Set.of()));
        ChatClient.await(
            client.ask(
                new ClientRequest.Conversations(RequestHeader.PLAIN, Optional.empty(), 1),
                OkPayload.Conversations.class));
        login(1, last);
        login(2, client.token().orElseThrow());
      }
      assertEquals(key(1), key(2));
      assertNotEquals(oldKey, key(1));
      assertThrows(AssertionError.class, () -> login(1, first), "signed with the old secret only");
    }
  }
}
