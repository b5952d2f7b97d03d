package holdfast.cluster;

import static holdfast.util.Facts.assertMentions;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import holdfast.config.MemberReader;
import holdfast.protocol.FreePorts;
import holdfast.protocol.RawClient;
import holdfast.protocol.TestServers;
import holdfast.util.LocalHost;
import java.net.InetAddress;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Tests the `init` command without systemd. `test-scripts/install.sh` tests it with the package.
@Tag("slow")
final class InitIT {
  private final String host = LocalHost.networkAddress();
  private final String url = "https://chat.example.org:" + FreePorts.take(1).getFirst();
  private ServerProcesses servers;

  @BeforeEach
  void configure() throws Exception {
    servers = ServerProcesses.create(1, "log.keep=512MiB");
    assumeFalse(MemberReader.isLoopback(host), "this machine has no network address");
  }

  @AfterEach
  void stop() throws Exception {
    Commands.run(servers, "down");
    servers.close();
  }

  private RawClient client() throws Exception {
    return RawClient.connect(InetAddress.getByName(host), servers.clientPort(1));
  }

  @Test
  void oneCommandGoesLiveAndCanBeRepeatedAlsoAfterARestore() throws Exception {
    String before = Files.readString(servers.file(1));
    for (List<String> bad :
        List.of(
            List.of("203.0.113.9", url, "anna"),
            List.of("127.0.0.1", url, "anna"),
            List.of(host, "http://chat.example.org", "anna"),
            List.of(host, url + "/chat", "anna"),
            List.of(host, url, "no name"))) {
      Commands.Result result = Commands.run(servers, "init", bad.get(0), bad.get(1), bad.get(2));
      assertEquals(2, result.status(), result.text());
    }
    assertEquals(before, Files.readString(servers.file(1)));
    assertFalse(Files.exists(servers.directory(1).getParent()));

    String printed = Commands.ok(servers, "init", host, url, "anna");
    assertMentions(printed, "s1.chat.example.org", Integer.toString(servers.peerPort(1)), url);
    String live = Files.readString(servers.file(1));
    List<String> settings = List.of("web.url=" + url, "log.keep=512MiB", "http.address=off");
    assertTrue(live.lines().toList().containsAll(settings), live);
    String password = printed.replaceFirst("(?s).*one-time password (\\S+).*", "$1");
    try (RawClient client = client()) {
      client.ok(
          "SET_PASSWORD",
          "{'username':'anna','old':'%s','new':'%s'}".formatted(password, TestServers.PASSWORD));
      assertTrue(
          client.ok("LOGIN", TestServers.credentials("anna")).path("administrator").asBoolean());
      client.ok("SET_TOPIC", "{'room':'#general','topic':'mine'}");
      client.ok("SEND", "{'to':'#general','text':'welcome'}");
      // The open connection shows that a second run does not restart the server.
      assertMentions(Commands.ok(servers, "init", host, url, "anna"), "user reset anna");
      client.ok("SEND", "{'to':'#general','text':'again'}");
    }

    Commands.ok(servers, "backup", "monday.backup");
    Commands.ok(servers, "restore", "monday.backup", "--yes");
    Commands.ok(servers, "up");
    assertOnlyAnnaGetsIn();
    Commands.ok(servers, "down");
    assertMentions(Commands.ok(servers, "init", host, url, "anna"), "clients on 127.0.0.1");
    assertEquals(live, Files.readString(servers.file(1)));
    assertOnlyAnnaGetsIn();
    servers.passed();
  }

  private void assertOnlyAnnaGetsIn() throws Exception {
    try (RawClient client = client()) {
      client.error("INVITE_CODE_NEEDED", "REGISTER", TestServers.credentials("eve"));
      client.ok("LOGIN", TestServers.credentials("anna"));
      assertMentions(client.ok("HISTORY", "{'conversation':'#general'}").toString(), "welcome");
    }
  }

  /// The server reports the invalid file only if it tries to use the certificate.
  @Test
  void ownCertificateCanBeConfiguredFirst() throws Exception {
    Files.writeString(servers.file(1).resolveSibling("chain.pem"), "invalid");
    servers.configure(1, "tls.certificate=chain.pem", "tls.key=chain.pem");

    assertMentions(Commands.ok(servers, "init", host, url, "anna"), "tls.certificate");

    try (RawClient client = client()) {
      await().until(() -> client.ok("STATUS", "{}").toString().contains("chain.pem"));
    }
    servers.passed();
  }

  @Test
  void existingAccountsAndRoomsAreKeptAndNotTakenOver() throws Exception {
    Commands.ok(servers, "up");
    String token;
    try (RawClient client = RawClient.connect(servers.clientPort(1))) {
      client.ok("REGISTER", TestServers.credentials("bob"));
      token = client.ok("LOGIN", TestServers.credentials("bob")).path("token").asString();
      client.ok("CREATE_ROOM", "{'room':'#general'}");
    }
    String before = Files.readString(servers.file(1));
    Commands.Result taken = Commands.run(servers, "init", host, url, "bob");
    assertEquals(4, taken.status(), taken.text());
    assertMentions(taken.text(), "user admin bob");
    assertEquals(before, Files.readString(servers.file(1)));

    assertMentions(Commands.ok(servers, "init", host, url, "anna"), "user owner '#general' anna");
    try (RawClient client = client()) {
      assertFalse(client.ok("LOGIN", "{'token':'%s'}".formatted(token)).has("administrator"));
      client.ok("KICK", "{'room':'#general','username':'anna'}");
    }

    String live = Files.readString(servers.file(1));
    Commands.ok(servers, "down");
    assertEquals(4, Commands.run(servers, "init", host, url, "bob").status());
    assertEquals(live, Files.readString(servers.file(1)));
    servers.passed();
  }
}
