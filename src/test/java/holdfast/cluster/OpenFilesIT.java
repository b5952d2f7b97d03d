package holdfast.cluster;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import holdfast.protocol.RawClient;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/// Tests a server that has a low limit on open files, and more clients than that limit.
@Tag("nightly")
final class OpenFilesIT {
  private static final int FILES_MAX = 1_024;
  private static final int CLIENTS_MAX = 512;

  /// Additional connections, which bring the total above the limit on open files.
  private static final int SURPLUS = 600;

  @Test
  void serverAtItsClientLimitStillAcceptsPeerLinks() throws Exception {
    assumeTrue(Files.isReadable(Path.of("/proc/self/limits")));
    List<AutoCloseable> open = new ArrayList<>();
    try (ServerProcesses servers = ServerProcesses.create(3)) {
      servers.startWithOpenFiles(1, FILES_MAX);
      ServerProcesses.await("server 1 serves", () -> servers.hello(1).isPresent());
      RawClient first = RawClient.connect(servers.clientPort(1));
      open.add(first);
      first.ok("PING", "{}");
      // The connection of the previous check may still be open.
      int accepted = 1;
      boolean full = false;
      while (!full) {
        assertTrue(accepted <= CLIENTS_MAX, "more clients than the limit");
        RawClient client = RawClient.connect(servers.clientPort(1));
        open.add(client);
        client.frame("{'type':'PING'}");
        JsonNode reply = client.next();
        full = reply.path("type").asString().equals("ERROR");
        if (full) {
          RawClient.errorPayload("BUSY", reply);
        } else {
          accepted++;
        }
      }
      assertTrue(accepted >= CLIENTS_MAX - 1, "only " + accepted + " clients");
      for (int i = 0; i < SURPLUS; i++) {
        open.add(new Socket(InetAddress.getLoopbackAddress(), servers.clientPort(1)));
      }
      servers.start(2);
      servers.start(3);
      // Read the log instead of asking `first`, which may be evicted after ten seconds without a
      // login.
      ServerProcesses.await(
          "server 1 knows a primary", () -> servers.logText(1).contains(" is primary"));
      ServerProcesses.await("server 2 knows a primary", () -> hasPrimary(servers, 2));
      try (RawClient ann = RawClient.connect(servers.clientPort(2))) {
        ann.ok("REGISTER", "{'username':'ann','password':'a password'}", "'ack':'all'");
      }
      assertTrue(servers.logText(1).contains("accepting at most " + CLIENTS_MAX + " client"));
      assertFalse(servers.logText(1).contains("cannot accept connections"));
      servers.passed();
    } finally {
      for (AutoCloseable each : open) {
        each.close();
      }
    }
  }

  private static boolean hasPrimary(ServerProcesses servers, int number) {
    return !servers
        .hello(number)
        .map(hello -> hello.path("primary").asString(""))
        .orElse("")
        .isEmpty();
  }
}
