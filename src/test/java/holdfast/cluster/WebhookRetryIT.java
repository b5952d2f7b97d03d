package holdfast.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.protocol.RawClient;
import holdfast.protocol.TestServers;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Tests senders without a delivery id that give up on a server while it is paused.
@Tag("slow")
final class WebhookRetryIT {
  private static final String SECRET = "0123456789abcdef0123456789abcdef";
  private static final int WEB_PORT_OFFSET = 100;

  private ServerProcesses servers;

  @Test
  void abandonedPostAppearsOnceWhetherItIsRetriedBeforeAfterOrNever() throws Exception {
    try (ServerProcesses cluster =
        ServerProcesses.create(3, ServerProcesses.LONG_ELECTION_TIMEOUT, "web.address=127.0.0.1")) {
      servers = cluster;
      servers.startAll();
      int primary = servers.awaitPrimary();
      int paused = servers.allBut(primary).getFirst();
      try (RawClient owner = RawClient.connect(servers.clientPort(primary))) {
        owner.ok("REGISTER", TestServers.credentials("ann"));
        owner.ok("LOGIN", TestServers.credentials("ann"));
        owner.ok("CREATE_ROOM", "{'room':'#alerts'}");
        owner.ok(
            "CREATE_WEBHOOK", "{'room':'#alerts','secret':'%s','name':'ci'}".formatted(SECRET));
        ServerProcesses.await("a first post", () -> isAccepted(post(paused, "first")));

        servers.signal(paused, "STOP");
        List<Socket> abandoned =
            List.of(
                abandon(paused, "before"),
                abandon(paused, "meanwhile"),
                abandon(paused, "after"),
                abandon(paused, "never"));
        ServerProcesses.await("the early retry", () -> isAccepted(post(primary, "before")));
        Socket queuedRetry = post(paused, "meanwhile");
        servers.signal(paused, "CONT");
        for (Socket socket : abandoned) {
          assertTrue(isAccepted(socket));
        }
        assertTrue(isAccepted(queuedRetry));
        ServerProcesses.await("the late retry", () -> isAccepted(post(primary, "after")));
        // Its sender has had a response, so this one is meant to appear again.
        ServerProcesses.await("a second post", () -> isAccepted(post(primary, "before")));

        assertEquals(
            List.of("after", "before", "before", "first", "meanwhile", "never"),
            owner.ok("HISTORY", "{'conversation':'#alerts'}").findValuesAsString("text").stream()
                .sorted()
                .toList());
      }
      servers.passed();
    }
  }

  private Socket post(int server, String text) throws IOException {
    Socket socket =
        new Socket(InetAddress.getLoopbackAddress(), servers.clientPort(server) + WEB_PORT_OFFSET);
    socket.setSoTimeout(RawClient.TIMEOUT_MS);
    String request =
        "POST /hooks/%s HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n%s"
            .formatted(SECRET, text.length(), text);
    socket.getOutputStream().write(request.getBytes(UTF_8));
    return socket;
  }

  /// Posts, and closes only the sending half. To the server that looks like any hang-up, but the
  /// test still learns when the post has been handled.
  private Socket abandon(int server, String text) throws IOException {
    Socket socket = post(server, text);
    socket.shutdownOutput();
    return socket;
  }

  private static boolean isAccepted(Socket socket) throws IOException {
    try (socket) {
      return new String(socket.getInputStream().readAllBytes(), UTF_8).startsWith("HTTP/1.1 200 ");
    }
  }
}
