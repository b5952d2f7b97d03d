package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.protocol.TestServers.TestUser;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the last-seen time of users whose server crashes before it can record their disconnect.
final class LastSeenTest {
  @Test
  void usersOfACrashedServerWereLastSeenAtTheCrash(@TempDir Path tempDir) throws Exception {
    try (TestServers servers = TestServers.start(tempDir, 3)) {
      int crashed = servers.backup();
      int other = 6 - crashed - servers.primary();
      TestUser dora = servers.newUser("dora");
      try (RawClient client = servers.client(other)) {
        client.ok("LOGIN", "{'token':'%s'}".formatted(servers.newUser("bob").token()));
        try (RawClient doras = servers.as(dora, crashed)) {
          doras.ok("PING", "{}");
          awaitOnline(client, dora);
          long before = lastSeen(client, dora);
          servers.server(crashed).close();
          awaitSeenAfter(before, client, dora);
          assertTrue(user(client, dora).contains("\"online\":false"));
        }
      }
    }
  }

  private static void awaitOnline(RawClient client, TestUser user) {
    await().until(() -> user(client, user).contains("\"online\":true"));
  }

  private static void awaitSeenAfter(long time, RawClient client, TestUser user) {
    await().until(() -> lastSeen(client, user) > time);
  }

  private static String user(RawClient client, TestUser user) throws IOException {
    return client.ok("USERS", "{'pattern':'%s'}".formatted(user.name())).path("users").toString();
  }

  private static long lastSeen(RawClient client, TestUser user) throws IOException {
    return client
        .ok("USERS", "{'pattern':'%s'}".formatted(user.name()))
        .path("users")
        .get(0)
        .path("last_seen")
        .asLong();
  }
}
