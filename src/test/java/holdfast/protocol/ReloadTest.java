package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.config.ServerConfig;
import holdfast.operate.NewCluster;
import holdfast.operate.Recovery;
import holdfast.protocol.TestServers.Door;
import holdfast.protocol.TestServers.Person;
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

/// Clients that cannot resume, because the missed events are no longer known: they are told to
/// reload.
@Tag("slow")
@Order(1)
final class ReloadTest {

  /// Three times the longest election time-out, which is the minimum.
  private static final String TAKEOVER = "survivor.takeover=4500ms";

  @TempDir private Path folder;

  /// How far a server has sent events.
  ///
  /// @param cursor the cursor of the last event
  /// @param index the index of the command that caused it
  private record Place(String cursor, String index) {}

  /// Sends a message to herself at that server.
  private static Place say(TestServers servers, Person alice, int number) throws IOException {
    try (RawClient client = servers.as(alice, number)) {
      JsonNode sent = client.ok("SEND", "{'to':'@%s','text':'x'}".formatted(alice.name()));
      JsonNode event = client.event("MESSAGE");
      return new Place(event.path("cursor").asString(), sent.path("index").asString());
    }
  }

  /// Checks that the place belongs to a timeline that server `number` knows to be lost, so that the
  /// client starts again.
  private static void assertLost(TestServers servers, Person alice, int number, Place place)
      throws IOException {
    // Events of messages sent elsewhere may still be in flight to this server, but not after the
    // event of her own.
    say(servers, alice, number);
    try (RawClient client = servers.client(number)) {
      JsonNode login = client.ok("LOGIN", withCursor(alice, place.cursor()));
      assertTrue(login.path("reset").asBoolean(), login::toString);
      // Events start here.
      Place fresh = say(servers, alice, number);
      assertEquals(fresh.cursor(), client.event("MESSAGE").path("cursor").asString());
      JsonNode synced = client.ok("SYNC", "{'cursor':'%s'}".formatted(place.cursor()));
      assertReset(synced);
      // A command of that timeline is lost or was applied here, too, so nobody waits long for it.
      client.ok("ROOMS", "{}", "'min_index':'%s'".formatted(place.index()));
      assertGoesOn(servers, alice, number, new Place(login.path("cursor").asString(), ""));
    }
  }

  private static void assertReset(JsonNode synced) {
    assertTrue(synced.path("reset").asBoolean(), synced::toString);
    assertFalse(synced.path("more").asBoolean(), synced::toString);
    assertFalse(synced.path("cursor").isString(), synced::toString);
  }

  /// Checks that the missed messages come first, then the new ones.
  private static void assertGoesOn(TestServers servers, Person alice, int number, Place place)
      throws IOException {
    Place now = say(servers, alice, number);
    try (RawClient client = servers.client(number)) {
      JsonNode login = client.ok("LOGIN", withCursor(alice, place.cursor()));
      assertFalse(login.path("reset").asBoolean(), login::toString);
      JsonNode event = client.event("MESSAGE");
      while (!event.path("cursor").asString().equals(now.cursor())) {
        event = client.event("MESSAGE");
      }
    }
    try (RawClient client = servers.as(alice, number)) {
      JsonNode synced = client.ok("SYNC", "{'cursor':'%s'}".formatted(place.cursor()));
      assertFalse(synced.path("reset").asBoolean(), synced::toString);
      assertTrue(synced.path("cursor").isString(), synced::toString);
    }
  }

  private static String withCursor(Person person, String cursor) {
    return "{'token':'%s','cursor':'%s'}".formatted(person.token(), cursor);
  }

  /// A read waits up to three seconds for a primary.
  private static void awaitAPrimary(TestServers servers, Person alice, int number)
      throws IOException {
    try (RawClient client = servers.client(number)) {
      client.ok("LOGIN", "{'token':'%s'}".formatted(alice.token()));
      await().until(() -> client.ask("ROOMS", "{}", "'read':'linearizable'"), RawClient::isOk);
    }
  }

  /// Waits until a server has installed the state of a later timeline and has restarted with it.
  private static void awaitTakenIn(TestServers servers, int number) throws Exception {
    servers.restart(number);
    assertEquals(Server.RESTART, servers.server(number).awaitExit());
    servers.server(number).stop();
    servers.restart(number);
  }

  @Test
  void inARecoveredClusterEveryEarlierCursorGivesReset() throws Exception {
    try (TestServers servers = TestServers.start(folder, 3)) {
      Person alice = servers.person("alice");
      Place before = say(servers, alice, servers.primary());
      ServerConfig config = servers.config();
      Path left = config.directory(new ServerId(servers.primary()));
      servers.endAll();
      Recovery.look(List.of(left)).begin(config, NewCluster.here(config), Instant.now());
      for (int number = 1; number <= servers.size(); number++) {
        servers.restart(number);
      }
      servers.awaitPrimary();
      Person again = new Person(alice.name(), signIn(servers, alice));
      Place after = say(servers, again, servers.backup());
      for (Door door : Door.values()) {
        assertLost(servers, again, servers.number(door), before);
        assertGoesOn(servers, again, servers.number(door), after);
      }
    }
  }

  /// Both restored clusters give the same ids to different commands.
  @Test
  void aClusterRestoredTwiceGivesResetForACursorFromBetween() throws Exception {
    try (TestServers servers = TestServers.start(folder, 3)) {
      Person alice = servers.person("alice");
      Path directory = servers.config().directory(new ServerId(servers.primary()));
      servers.endAll();
      Path backup = Files.move(directory, folder.resolve("backup"));
      restore(servers, backup);
      Person first = new Person(alice.name(), signIn(servers, alice));
      Place between = say(servers, first, servers.primary());
      for (int i = 0; i < 5; i++) {
        between = say(servers, first, servers.primary());
      }
      servers.endAll();
      restore(servers, backup);
      Person second = new Person(alice.name(), signIn(servers, first));
      for (Door door : Door.values()) {
        // Before this history has as many commands as the other one had, and after.
        for (int i = 0; i < 10; i++) {
          assertLost(servers, second, servers.number(door), between);
        }
      }
    }
  }

  /// Founds a cluster from a stopped server's directory.
  private static void restore(TestServers servers, Path backup) throws Exception {
    ServerConfig config = servers.config();
    Recovery.look(List.of(backup)).begin(config, NewCluster.here(config), Instant.now());
    for (int number = 1; number <= servers.size(); number++) {
      servers.restart(number);
    }
    servers.awaitPrimary();
  }

  /// Tokens of the previous cluster are not valid.
  private static String signIn(TestServers servers, Person person) throws IOException {
    try (RawClient client = servers.client(Door.BACKUP)) {
      client.error("BAD_CREDENTIALS", "LOGIN", "{'token':'%s'}".formatted(person.token()));
      JsonNode login = client.ok("LOGIN", TestServers.credentials(person.name()));
      return login.path("token").asString();
    }
  }

  /// Two servers go on alone, one after the other, and the second has heard nothing from the first.
  /// If they met, the timeline whose founder has the greater number would win; they do not meet.
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aCursorOfALostTimelineStartsAgainAndOthersContinue(boolean greaterIsLeft) throws Exception {
    try (TestServers servers =
        TestServers.start(folder, 3, TAKEOVER, "election.timeout=1s-1500ms")) {
      Person alice = servers.person("alice");
      int primary = servers.primary();
      int backup = servers.backup();
      int first = greaterIsLeft ? Math.min(primary, backup) : Math.max(primary, backup);
      int second = primary + backup - first;
      int third = 6 - first - second;
      Place before = say(servers, alice, first);
      servers.server(third).close();
      awaitTwoVoters(servers, alice, primary);
      servers.server(second).close();
      awaitAPrimary(servers, alice, first);
      assertGoesOn(servers, alice, first, before);
      Place there = say(servers, alice, first);
      servers.server(first).close();
      servers.restart(second);
      awaitAPrimary(servers, alice, second);
      assertLost(servers, alice, second, there);
      assertGoesOn(servers, alice, second, before);
      awaitTakenIn(servers, third);
      awaitAPrimary(servers, alice, third);
      assertEquals(second, servers.primary());
      assertLost(servers, alice, third, there);
      assertGoesOn(servers, alice, third, before);
    }
  }

  /// Waits until each of the two knows that there are two voters.
  private static void awaitTwoVoters(TestServers servers, Person alice, int primary)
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
