package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.protocol.TestServers.ServerRole;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/// Tests that connections are closed after being idle for `idle.timeout`, on the primary and on a
/// backup.
@Tag("slow")
final class IdleTimeoutTest {
  /// Short enough for the test, but long compared with a stall of a busy machine.
  private static final String SHORT = "idle.timeout=5s";

  @TempDir private Path tempDir;

  /// Two connections to one server.
  private record Pair(RawClient idle, RawClient active) {}

  @Test
  void onlyTheIdleConnectionIsClosed() throws Exception {
    try (TestServers servers = TestServers.start(tempDir, 3, SHORT)) {
      List<Pair> pairs = new ArrayList<>();
      for (ServerRole role : ServerRole.values()) {
        Pair pair = new Pair(servers.client(role), servers.client(role));
        pair.idle().ok("PING", "{}");
        pair.idle().setTimeoutMs(500);
        pairs.add(pair);
      }
      List<Pair> open = new ArrayList<>(pairs);
      await()
          .until(() -> {
            for (Pair pair : pairs) {
              // Any line counts, even an invalid one.
              pair.active().line("");
              RawClient.errorPayload("BAD_FRAME", pair.active().next());
            }
            open.removeIf(pair -> isClosed(pair.idle()));
            return open.isEmpty();
          });
      for (Pair pair : pairs) {
        pair.active().ok("PING", "{}");
        pair.idle().close();
        pair.active().close();
      }
    }
  }

  /// A suspended laptop does not sign out, so its client announces the longest time that it stays
  /// silent.
  @Test
  void aClientSilentForLongerThanAnnouncedIsOffline() throws Exception {
    try (TestServers servers = TestServers.start(tempDir, 3)) {
      TestServers.TestUser alice = servers.newUser("alice");
      TestServers.TestUser bob = servers.newUser("bob");
      try (RawClient watching = servers.as(alice, 1);
          RawClient away = servers.as(bob, 2)) {
        watching.ok("SEND", "{'to':'@%s','text':'hi'}".formatted(bob.name()));
        away.ok("HELLO", "{'silence_max_ms':10000}");
        JsonNode seen = watching.presence();
        while (seen.path("online").asBoolean()) {
          seen = watching.presence();
        }
        assertEquals(bob.name(), seen.path("username").asString());
      }
    }
  }

  /// Returns true if the server has closed the connection. Fails if the server sends a frame.
  private static boolean isClosed(RawClient client) {
    try {
      assertEquals(Optional.empty(), client.nextOrEnd());
      return true;
    } catch (SocketTimeoutException e) {
      return false;
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }
}
