package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.config.ServerConfig;
import holdfast.operate.NewCluster;
import holdfast.operate.Recovery;
import holdfast.protocol.TestServers.ServerRole;
import holdfast.protocol.TestServers.TestUser;
import holdfast.replication.log.ServerId;
import holdfast.server.Server;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/// Tests that clients are told to reload if the events that they missed are no longer available.
@Tag("slow")
@Order(1)
final class ReloadTest {

  /// The minimum allowed value: three times the maximum election timeout.
  private static final String TAKEOVER = "survivor.takeover=4500ms";

  @TempDir private Path tempDir;

  /// A position in the event stream.
  ///
  /// @param cursor the cursor of the last event
  /// @param index the index of the command that caused that event
  private record Position(String cursor, String index) {}

  /// Sends a message from alice to herself through server `number`, and returns its position.
  private static Position say(TestServers servers, TestUser alice, int number) throws IOException {
    try (RawClient client = servers.as(alice, number)) {
      JsonNode sent = client.ok("SEND", "{'to':'@%s','text':'x'}".formatted(alice.name()));
      JsonNode event = client.event("MESSAGE");
      return new Position(event.path("cursor").asString(), sent.path("index").asString());
    }
  }

  /// Asserts that server `number` treats `position` as part of a lost timeline, and tells the
  /// client to reset.
  private static void assertLost(TestServers servers, TestUser alice, int number, Position position)
      throws IOException {
    // Flush events that are still in flight to this server: they all precede the event of this
    // message.
    say(servers, alice, number);
    try (RawClient client = servers.client(number)) {
      JsonNode login = client.ok("LOGIN", withCursor(alice, position.cursor()));
      assertTrue(login.path("reset").asBoolean(), login::toString);
      // After a reset, events start at the current position.
      Position fresh = say(servers, alice, number);
      assertEquals(fresh.cursor(), client.event("MESSAGE").path("cursor").asString());
      JsonNode synced = client.ok("SYNC", "{'cursor':'%s'}".formatted(position.cursor()));
      assertReset(synced);
      // A command of the lost timeline is either lost or applied here too, so the read must not
      // block.
      client.ok("ROOMS", "{}", "'min_index':'%s'".formatted(position.index()));
      assertResumes(servers, alice, number, new Position(login.path("cursor").asString(), ""));
    }
  }

  private static void assertReset(JsonNode synced) {
    assertTrue(synced.path("reset").asBoolean(), synced::toString);
    assertFalse(synced.path("more").asBoolean(), synced::toString);
    assertFalse(synced.path("cursor").isString(), synced::toString);
  }

  /// Asserts that a client can resume from `position` without a reset.
  private static void assertResumes(
      TestServers servers, TestUser alice, int number, Position position) throws IOException {
    Position now = say(servers, alice, number);
    try (RawClient client = servers.client(number)) {
      JsonNode login = client.ok("LOGIN", withCursor(alice, position.cursor()));
      assertFalse(login.path("reset").asBoolean(), login::toString);
      JsonNode event = client.event("MESSAGE");
      while (!event.path("cursor").asString().equals(now.cursor())) {
        event = client.event("MESSAGE");
      }
    }
    try (RawClient client = servers.as(alice, number)) {
      JsonNode synced = client.ok("SYNC", "{'cursor':'%s'}".formatted(position.cursor()));
      assertFalse(synced.path("reset").asBoolean(), synced::toString);
      assertTrue(synced.path("cursor").isString(), synced::toString);
    }
  }

  private static String withCursor(TestUser user, String cursor) {
    return "{'token':'%s','cursor':'%s'}".formatted(user.token(), cursor);
  }

  /// Waits until server `number` has a primary. Each read waits up to three seconds for one.
  private static void awaitAPrimary(TestServers servers, TestUser alice, int number)
      throws IOException {
    try (RawClient client = servers.client(number)) {
      client.ok("LOGIN", "{'token':'%s'}".formatted(alice.token()));
      await().until(() -> client.ask("ROOMS", "{}", "'read':'linearizable'"), RawClient::isOk);
    }
  }

  /// Starts a server, waits until it has installed the state of a later timeline, and restarts it.
  private static void awaitRejoined(TestServers servers, int number) throws Exception {
    servers.restart(number);
    assertEquals(Server.RESTART, servers.server(number).awaitExit());
    servers.server(number).stop();
    servers.restart(number);
  }

  @Test
  void cursorFromBeforeARecoveryCausesReset() throws Exception {
    try (TestServers servers = TestServers.start(tempDir, 3)) {
      TestUser alice = servers.newUser("alice");
      Position before = say(servers, alice, servers.primary());
      ServerConfig config = servers.config();
      Path surviving = config.directory(new ServerId(servers.primary()));
      servers.closeAll();
      Recovery.analyze(List.of(surviving))
          .createCluster(config, NewCluster.onThisMachine(config), Instant.now());
      for (int number = 1; number <= servers.size(); number++) {
        servers.restart(number);
      }
      servers.awaitPrimary();
      TestUser again = new TestUser(alice.name(), signIn(servers, alice));
      Position after = say(servers, again, servers.backup());
      for (ServerRole role : ServerRole.values()) {
        assertLost(servers, again, servers.number(role), before);
        assertResumes(servers, again, servers.number(role), after);
      }
    }
  }

  /// The two restored clusters assign the same ids to different commands.
  @Test
  void cursorFromBetweenTwoRestoresCausesReset() throws Exception {
    try (TestServers servers = TestServers.start(tempDir, 3)) {
      TestUser alice = servers.newUser("alice");
      Path directory = servers.config().directory(new ServerId(servers.primary()));
      servers.closeAll();
      Path backup = Files.move(directory, tempDir.resolve("backup"));
      restore(servers, backup);
      TestUser first = new TestUser(alice.name(), signIn(servers, alice));
      Position between = say(servers, first, servers.primary());
      for (int i = 0; i < 5; i++) {
        between = say(servers, first, servers.primary());
      }
      servers.closeAll();
      restore(servers, backup);
      TestUser second = new TestUser(alice.name(), signIn(servers, first));
      for (ServerRole role : ServerRole.values()) {
        // Check both before and after this history grows as long as the previous one.
        for (int i = 0; i < 10; i++) {
          assertLost(servers, second, servers.number(role), between);
        }
      }
    }
  }

  /// Bootstraps a cluster from a stopped server's directory.
  private static void restore(TestServers servers, Path backup) throws Exception {
    ServerConfig config = servers.config();
    Recovery.analyze(List.of(backup))
        .createCluster(config, NewCluster.onThisMachine(config), Instant.now());
    for (int number = 1; number <= servers.size(); number++) {
      servers.restart(number);
    }
    servers.awaitPrimary();
  }

  /// Signs in with the password, after asserting that the token of the previous cluster is invalid.
  private static String signIn(TestServers servers, TestUser user) throws IOException {
    try (RawClient client = servers.client(ServerRole.BACKUP)) {
      client.error("BAD_CREDENTIALS", "LOGIN", "{'token':'%s'}".formatted(user.token()));
      JsonNode login = client.ok("LOGIN", TestServers.credentials(user.name()));
      return login.path("token").asString();
    }
  }

  /// Two servers go solo, one after the other, and never communicate. If they did, the timeline
  /// created by the server with the higher id would win.
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void cursorOfALostTimelineIsResetAndOtherCursorsResume(boolean higherIdSurvives)
      throws Exception {
    try (TestServers servers =
        TestServers.start(tempDir, 3, TAKEOVER, "election.timeout=1s-1500ms")) {
      TestUser alice = servers.newUser("alice");
      int primary = servers.primary();
      int backup = servers.backup();
      int first = higherIdSurvives ? Math.min(primary, backup) : Math.max(primary, backup);
      int second = primary + backup - first;
      int third = 6 - first - second;
      Position before = say(servers, alice, first);
      servers.server(third).close();
      awaitTwoVoters(servers, alice, primary);
      servers.server(second).close();
      awaitAPrimary(servers, alice, first);
      assertResumes(servers, alice, first, before);
      Position there = say(servers, alice, first);
      servers.server(first).close();
      servers.restart(second);
      awaitAPrimary(servers, alice, second);
      assertLost(servers, alice, second, there);
      assertResumes(servers, alice, second, before);
      awaitRejoined(servers, third);
      awaitAPrimary(servers, alice, third);
      assertEquals(second, servers.primary());
      assertLost(servers, alice, third, there);
      assertResumes(servers, alice, third, before);
    }
  }

  /// Waits until both remaining servers know that there are only two voters.
  private static void awaitTwoVoters(TestServers servers, TestUser alice, int primary)
      throws IOException {
    try (RawClient client = servers.as(alice, primary)) {
      await()
          .until(() -> {
            client.ok("SEND", "{'to':'@%s','text':'x'}".formatted(alice.name()));
            JsonNode status = client.ok("STATUS", "{}");
            return status.path("quorum").asInt() == 2
                && votersOf(status) == 2
                && status.path("failures_tolerated").asInt() == 1;
          });
    }
  }

  private static int votersOf(JsonNode status) {
    int voters = 0;
    for (JsonNode row : status.path("servers").values()) {
      voters += row.path("voter").asBoolean() ? 1 : 0;
    }
    return voters;
  }
}
