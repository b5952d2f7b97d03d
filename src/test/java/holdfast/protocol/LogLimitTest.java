package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.protocol.TestServers.TestUser;
import holdfast.server.Server;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/// Tests an absent non-voting member whose backlog exceeds the log retention limit. The other
/// servers keep accepting writes, and the member can still return (DESIGN, rule 33).
@Tag("slow")
final class LogLimitTest {
  private static final String LONG_TEXT = "\ud83d\ude00".repeat(8_000);

  /// Enough messages to fill `log.keep` three times.
  private static final int LONG_MESSAGES = 100;

  @Test
  void writesContinueAtTheLimitAndTheAbsentMemberReturns(@TempDir Path tempDir) throws Exception {
    try (TestServers servers =
        TestServers.start(tempDir, 3, "survivor.takeover=1h", "log.keep=1MiB")) {
      TestUser alice = servers.newUser("alice");
      int primary = servers.number(TestServers.ServerRole.PRIMARY);
      int away = primary % 3 + 1;
      servers.server(away).close();
      String note = "{'to':'@%s','text':'%s'}".formatted(alice.name(), LONG_TEXT);
      try (RawClient client = servers.as(alice, primary)) {
        awaitVoter(client, away, false);
        for (int i = 0; i < LONG_MESSAGES; i++) {
          client.ok("SEND", note);
          client.discardEvents();
        }
        servers.restart(away);
        // The log no longer has the entries that the member needs, so it receives a snapshot.
        assertEquals(Server.RESTART, servers.server(away).awaitExit());
        servers.server(away).close();
        servers.restart(away);
        awaitVoter(client, away, true);
      }
      try (RawClient client = servers.as(alice, away)) {
        JsonNode history =
            client.ok(
                "HISTORY",
                "{'conversation':'@%s','limit':1}".formatted(alice.name()),
                "'read':'linearizable'");
        assertEquals(LONG_MESSAGES, history.path("messages").path(0).path("seq").asInt());
      }
    }
  }

  private static void awaitVoter(RawClient client, int number, boolean isVoter) {
    await().until(() -> isVoter(client, number) == isVoter);
  }

  private static boolean isVoter(RawClient client, int number) throws IOException {
    JsonNode rows = client.ok("STATUS", "{}").path("servers");
    return rows.path(number - 1).path("voter").asBoolean();
  }
}
