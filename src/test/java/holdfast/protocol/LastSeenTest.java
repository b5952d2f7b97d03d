package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.protocol.TestServers.Person;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the last-seen time of users whose server crashes before it can record their disconnect.
final class LastSeenTest {
  @Test
  void usersOfACrashedServerWereLastSeenAtTheCrash(@TempDir Path folder) throws Exception {
    try (TestServers servers = TestServers.start(folder, 3)) {
      int dying = servers.backup();
      int other = 6 - dying - servers.primary();
      Person dora = servers.person("dora");
      try (RawClient client = servers.client(other)) {
        client.ok("LOGIN", "{'token':'%s'}".formatted(servers.person("bob").token()));
        try (RawClient doras = servers.as(dora, dying)) {
          doras.ok("PING", "{}");
          awaitOnline(client, dora);
          long before = lastSeen(client, dora);
          servers.server(dying).close();
          awaitSeenAfter(before, client, dora);
          assertTrue(user(client, dora).contains("\"online\":false"));
        }
      }
    }
  }

  private static void awaitOnline(RawClient client, Person who) {
    await().until(() -> user(client, who).contains("\"online\":true"));
  }

  private static void awaitSeenAfter(long time, RawClient client, Person who) {
    await().until(() -> lastSeen(client, who) > time);
  }

  private static String user(RawClient client, Person who) throws IOException {
    return client.ok("USERS", "{'pattern':'%s'}".formatted(who.name())).path("users").toString();
  }

  private static long lastSeen(RawClient client, Person who) throws IOException {
    return client
        .ok("USERS", "{'pattern':'%s'}".formatted(who.name()))
        .path("users")
        .get(0)
        .path("last_seen")
        .asLong();
  }
}
