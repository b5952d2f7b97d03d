package holdfast.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.protocol.FileClient;
import holdfast.protocol.RawClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/// Tests clusters in which a server's disk is slow, blocked or full.
@Tag("slow")
final class DiskFaultsIT {
  private static final String ALICE = "{'username':'alice','password':'correct horse'}";
  private static final String NOTE = "{'to':'@alice','text':'note to self'}";
  private static final String HISTORY = "{'conversation':'@alice','limit':1}";

  private interface Scenario {
    void run(ServerProcesses servers, FaultShim shim) throws Exception;
  }

  private static void withThreeServers(Scenario scenario) throws Exception {
    try (ServerProcesses servers =
        ServerProcesses.create(3, ServerProcesses.LONG_ELECTION_TIMEOUT)) {
      FaultShim shim = servers.withFaults();
      servers.startAll();
      servers.awaitPrimary();
      scenario.run(servers, shim);
      servers.passed();
    }
  }

  private static RawClient signedIn(ServerProcesses servers, int number) throws IOException {
    RawClient client = RawClient.connect(servers.clientPort(number));
    client.ask("REGISTER", ALICE);
    client.ok("LOGIN", ALICE);
    return client;
  }

  private static String outcome(JsonNode reply) {
    return reply.path("type").asString().equals("OK")
        ? "OK"
        : reply.path("payload").path("code").asString();
  }

  @Tag("nightly")
  @Test
  void primaryWithASlowDiskTransfersItsRoleAndDoesNotRegainIt() throws Exception {
    withThreeServers((servers, shim) -> {
      int slow = servers.awaitPrimary();
      try (RawClient client = signedIn(servers, slow)) {
        shim.set(slow, "sync 200");
        List<Integer> others = servers.allBut(slow);
        ServerProcesses.await(
            "another primary",
            () -> {
              client.ask("SEND", NOTE);
              return others.stream()
                  .anyMatch(other ->
                      servers
                          .hello(other)
                          .map(h -> h.path("role").asString().equals("PRIMARY"))
                          .orElse(false));
            });
        for (int i = 0; i < 20; i++) {
          client.ask("SEND", NOTE);
        }
        assertNotEquals(slow, servers.awaitPrimary());
      }
    });
  }

  @Test
  void serverWithABlockedDiskRespondsInTimeAndRedirectsItsClients() throws Exception {
    withThreeServers((servers, shim) -> {
      int blocked = servers.awaitPrimary();
      try (RawClient writer = signedIn(servers, blocked);
          RawClient reader = signedIn(servers, blocked)) {
        shim.set(blocked, "hang 1");
        writer.send("SEND", NOTE, "'request_id':'a'");
        // The first ERROR tells the client to use another server. The last one reports that the
        // outcome is unknown.
        String last = "";
        for (Optional<JsonNode> frame = writer.nextOrEnd();
            frame.isPresent();
            frame = writer.nextOrEnd()) {
          last = frame.get().toString();
        }
        assertTrue(last.contains("TIMEOUT"), last);
        // Some of these coincide with a check of the watchdog, which must not disconnect them.
        for (int i = 0; i < 2_000; i++) {
          servers.status(blocked);
        }
        JsonNode hello = servers.hello(blocked).orElseThrow();
        assertNotEquals("PRIMARY", hello.path("role").asString());
        assertTrue(hello.path("primary").isNull(), hello::toString);
        reader.discardEvents();
        assertEquals("SHUTTING_DOWN", outcome(reader.ask("HISTORY", HISTORY)));
        int next = servers.awaitPrimary(servers.allBut(blocked));
        try (RawClient elsewhere = signedIn(servers, next)) {
          assertEquals("OK", outcome(elsewhere.ask("SEND", NOTE, "'request_id':'a'")));
        }
      }
      shim.set(blocked, "");
      ServerProcesses.await(
          "the server serves again",
          () -> servers.hello(blocked).map(h -> !h.path("primary").isNull()).orElse(false));
      assertTrue(servers.isAlive(blocked));
    });
  }

  /// Virtual threads share one carrier thread per core, which file I/O would block.
  @Test
  void uploadsToABlockedDiskDelayNeitherPingNorStatus() throws Exception {
    withThreeServers((servers, shim) -> {
      int blocked = servers.allBut(servers.awaitPrimary()).getFirst();
      List<RawClient> uploaders = new ArrayList<>();
      try (RawClient sender = signedIn(servers, blocked)) {
        // An account may have 16 connections per server.
        for (int i = 0; i < Math.min(12, Runtime.getRuntime().availableProcessors()); i++) {
          uploaders.add(signedIn(servers, blocked));
        }
        String uploaded = FileClient.upload(sender, new byte[3]);
        shim.set(blocked, "hang 1");
        for (int i = 0; i < uploaders.size(); i++) {
          uploaders
              .get(i)
              .send("UPLOAD", "{'file':'%032x','size':3,'at':0,'data':'AAAA'}".formatted(i));
        }
        // This SEND fsyncs a directory. Later requests on the same connection must still be read.
        sender.send("SEND", FileClient.message("@alice", uploaded, "a.txt"));
        sender.ok("PING", "{}");
        sender.ok("STATUS", "{}");
        signedIn(servers, servers.awaitPrimary(servers.allBut(blocked))).close();
        ServerProcesses.await(
            "the server sends its clients elsewhere",
            () -> servers.hello(blocked).map(h -> h.path("primary").isNull()).orElse(false));
      } finally {
        shim.set(blocked, "");
        for (RawClient uploader : uploaders) {
          uploader.close();
        }
      }
    });
  }

  @Tag("nightly")
  @Test
  void backupWithAFullDiskRejectsReadsThatWouldGoBackInTime() throws Exception {
    withThreeServers((servers, shim) -> {
      int full = servers.allBut(servers.awaitPrimary()).getFirst();
      try (RawClient client = signedIn(servers, full)) {
        long seq = client.ok("SEND", NOTE).path("seq").asLong();
        shim.set(full, "full 1");
        String result = "OK";
        while (result.equals("OK")) {
          JsonNode reply = client.ask("SEND", NOTE);
          result = outcome(reply);
          if (result.equals("OK")) {
            seq = reply.path("payload").path("seq").asLong();
          }
          JsonNode page = client.ask("HISTORY", HISTORY);
          if (outcome(page).equals("OK")) {
            assertTrue(
                page.path("payload").path("messages").path(0).path("seq").asLong() >= seq,
                page::toString);
          } else {
            assertEquals("BEHIND", outcome(page));
          }
        }
      }
      awaitOutcome(servers, full, "SHUTTING_DOWN");
      shim.set(full, "");
      awaitOutcome(servers, full, "OK");
    });
  }

  /// Browsers try a host's next address only if the connection to this one is refused.
  @Test
  void webPortIsClosedWhileTheDiskIsFull() throws Exception {
    try (ServerProcesses servers =
        ServerProcesses.create(
            3, ServerProcesses.LONG_ELECTION_TIMEOUT, "web.address=127.0.0.1:0")) {
      FaultShim shim = servers.withFaults();
      servers.startAll();
      int full = servers.allBut(servers.awaitPrimary()).getFirst();
      try (RawClient client = signedIn(servers, servers.allBut(full).getFirst())) {
        int port = webPort(servers, full);
        assertTrue(isOpen(port));
        shim.set(full, "full 1");
        ServerProcesses.await(
            "the port is closed",
            () -> {
              client.ask("SEND", NOTE);
              return !isOpen(port);
            });
        shim.set(full, "");
        ServerProcesses.await("the port is open again", () -> isOpen(port));
      }
      servers.passed();
    }
  }

  private static int webPort(ServerProcesses servers, int number) throws InterruptedException {
    AtomicInteger port = new AtomicInteger();
    ServerProcesses.await(
        "the web address",
        () -> {
          String web =
              servers
                  .hello(number)
                  .map(hello -> hello.path("servers").path(number - 1).path("web").asString(""))
                  .orElse("");
          port.set(web.isEmpty() ? 0 : URI.create(web).getPort());
          return port.get() > 0;
        });
    return port.get();
  }

  private static boolean isOpen(int port) {
    try (Socket _ = new Socket(InetAddress.getLoopbackAddress(), port)) {
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  @Test
  void exhaustedQuotaOnAllServersIsReportedAsDiskFull() throws Exception {
    withThreeServers((servers, shim) -> {
      signedIn(servers, 1).close();
      for (int number : servers.all()) {
        shim.set(number, "quota 1");
      }
      ServerProcesses.await(
          "DISK_FULL",
          () -> {
            Set<String> outcomes = new HashSet<>();
            for (int number : servers.all()) {
              outcomes.add(signInAndSend(servers, number));
            }
            // A backup that the fault has left behind the primary soon rejects sign-ins.
            outcomes.remove("SHUTTING_DOWN");
            return outcomes.equals(Set.of("DISK_FULL"));
          });
      for (int number : servers.all()) {
        assertTrue(servers.isAlive(number), "a server must survive an exhausted quota");
        shim.set(number, "");
      }
      awaitOutcome(servers, 1, "OK");
    });
  }

  @Tag("nightly")
  @Test
  void primaryReportsDiskFullIfAllBackupsHaveFullDisks() throws Exception {
    withThreeServers((servers, shim) -> {
      int primary = servers.awaitPrimary();
      try (RawClient client = signedIn(servers, primary)) {
        for (int number : servers.allBut(primary)) {
          shim.set(number, "full 1");
        }
        ServerProcesses.await(
            "DISK_FULL", () -> outcome(client.ask("SEND", NOTE)).equals("DISK_FULL"));
        for (int number : servers.allBut(primary)) {
          shim.set(number, "");
        }
        ServerProcesses.await(
            "writes succeed again", () -> outcome(client.ask("SEND", NOTE)).equals("OK"));
      }
    });
  }

  private static void awaitOutcome(ServerProcesses servers, int number, String wanted)
      throws InterruptedException {
    ServerProcesses.await(
        wanted + " from server " + number, () -> signInAndSend(servers, number).equals(wanted));
  }

  /// Returns the first error, or OK.
  private static String signInAndSend(ServerProcesses servers, int number) throws IOException {
    try (RawClient client = RawClient.connect(servers.clientPort(number))) {
      String login = outcome(client.ask("LOGIN", ALICE));
      return login.equals("OK") ? outcome(client.ask("SEND", NOTE)) : login;
    }
  }
}
