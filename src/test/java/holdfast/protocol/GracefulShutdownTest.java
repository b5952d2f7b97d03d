package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.protocol.TestServers.TestUser;
import java.net.ConnectException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/// Tests what clients see during a graceful shutdown.
final class GracefulShutdownTest {
  @TempDir private Path tempDir;

  @Test
  void aStoppingPrimaryServesAsABackupUntilItsClientsHaveLeft() throws Exception {
    try (TestServers servers = TestServers.start(tempDir, 3)) {
      TestUser alice = servers.newUser("alice");
      TestUser bob = servers.newUser("bob");
      int primary = servers.primary();
      try (RawClient client = servers.as(alice, primary)) {
        Thread stop = Thread.ofPlatform().start(servers.server(primary)::stop);
        RawClient.errorPayload("SHUTTING_DOWN", client.push());
        assertThrows(ConnectException.class, () -> servers.client(primary));
        String payload = "{'to':'@%s','text':'hello'}".formatted(bob.name());
        assertEquals(1, client.ok("SEND", payload, "'request_id':'1'").path("seq").asInt());
        client.ok("HISTORY", "{'conversation':'@%s'}".formatted(bob.name()));
        String hello = client.ok("HELLO", "{}").path("primary").asString();
        assertNotEquals(Integer.toString(primary), hello);
        client.ok("QUIT", "{}");
        client.assertClosed();
        stop.join();
      }
    }
  }

  @Test
  void clientsThatStayAreWarnedAgainAndDisconnected() throws Exception {
    try (TestServers servers = TestServers.start(tempDir, 1);
        RawClient client = servers.client(1)) {
      client.ok("HELLO", "{}");
      Thread stop = Thread.ofPlatform().start(servers.server(1)::stop);
      RawClient.errorPayload("SHUTTING_DOWN", client.push());
      RawClient.errorPayload("SHUTTING_DOWN", client.push());
      client.assertClosed();
      stop.join();
    }
  }

  @Tag("slow")
  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void lateRequestsAreRejectedAndEarlierOnesAnswered(int count) throws Exception {
    try (TestServers servers = TestServers.start(tempDir, count)) {
      TestUser alice = servers.newUser("alice");
      int number = count == 1 ? 1 : servers.backup();
      String say = "{'to':'@%s','text':'x'}".formatted(alice.name());
      try (RawClient slow = servers.as(alice, number);
          RawClient late = servers.as(alice, number)) {
        JsonNode first = slow.ok("SEND", say, "'request_id':'1'");
        // These reads wait for an index that does not exist yet. Eight run at a time and each waits
        // two seconds, so the last ones are still pending when the server starts to reject
        // requests.
        String ahead = "'min_index':'" + first.path("index").asString() + "00'";
        Thread stop = Thread.ofPlatform().start(servers.server(number)::stop);
        slow.event("MESSAGE");
        RawClient.errorPayload("SHUTTING_DOWN", slow.push());
        List<String> waiting = new ArrayList<>();
        for (int i = 0; i < 16; i++) {
          waiting.add(slow.send("ROOMS", "{}", ahead));
        }
        JsonNode reply = await().until(() -> late.ask("ROOMS", "{}"), RawClient::isError);
        RawClient.errorPayload("SHUTTING_DOWN", reply);
        late.error("SHUTTING_DOWN", "SEND", say, "'request_id':'2'");
        late.error("SHUTTING_DOWN", "CREATE_ROOM", "{'room':'#late'}");
        late.error("SHUTTING_DOWN", "LOGIN", "{'token':'%s'}".formatted(alice.token()));
        late.error("SHUTTING_DOWN", "EXISTS", "{'username':'%s'}".formatted(alice.name()));
        late.error("SHUTTING_DOWN", "REGISTER", TestServers.credentials("late"));
        late.error("SHUTTING_DOWN", "TYPING", "{'conversation':'@%s'}".formatted(alice.name()));
        late.error("SHUTTING_DOWN", "ADMIN", "{}");
        // A retry still gets the outcome of a completed write.
        assertEquals(first, late.ok("SEND", say, "'request_id':'1'"));
        late.ok("PING", "{}");
        for (String id : waiting) {
          RawClient.errorPayload("BEHIND", slow.reply(id));
        }
        RawClient.errorPayload("SHUTTING_DOWN", slow.push());
        slow.assertClosed();
        stop.join();
      }
    }
  }

  /// A test timeout causes such an interrupt. The replica thread must exit before its store is
  /// closed.
  @Test
  void interruptedThreadClosesAServerCleanly(@TempDir Path ownDir) throws Exception {
    try (TestServers one = TestServers.start(ownDir, 1)) {
      TestServers.TestUser alice = one.newUser("alice");
      try (RawClient client = one.as(alice, 1)) {
        for (int i = 0; i < 100; i++) {
          client.send("SEND", "{'to':'@%s','text':'x'}".formatted(alice.name()));
        }
        client.event("MESSAGE");
        Thread.currentThread().interrupt();
        one.closeAll();
        assertTrue(Thread.interrupted());
      }
      one.restart(1);
      one.awaitPrimary();
      one.as(alice, 1).close();
    }
  }
}
