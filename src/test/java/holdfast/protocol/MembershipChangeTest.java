package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.node.members.ChangeResult;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.replication.member.MemberChange;
import holdfast.server.Server;
import holdfast.server.StartException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/// Tests membership changes as clients and operators see them.
final class MembershipChangeTest {
  private static final long WAIT_SECONDS = 60;

  @TempDir private Path tempDir;

  private static ChangeResult change(Server server, MemberChange change) throws Exception {
    return server.change(change).get(WAIT_SECONDS, TimeUnit.SECONDS);
  }

  private static List<String> ids(JsonNode servers) {
    List<String> ids = new ArrayList<>();
    servers.forEach(server -> ids.add(server.path("server_id").asString()));
    return ids;
  }

  /// Waits for a CLUSTER event with these servers.
  private static void awaitCluster(RawClient client, List<String> expected) throws Exception {
    List<String> reported = List.of();
    while (!reported.equals(expected)) {
      JsonNode frame = client.next();
      if (frame.path("type").asString().equals("CLUSTER")) {
        reported = ids(frame.path("payload").path("servers"));
      }
    }
  }

  /// Waits until server `asked` reports the expected `up` state for server `subject`.
  private static void awaitUp(TestServers servers, int asked, int subject, boolean expected)
      throws Exception {
    try (RawClient client = servers.client(asked)) {
      await()
          .until(() ->
              client.ok("STATUS", "{}").path("servers").get(subject - 1).path("up").asBoolean()
                  == expected);
    }
  }

  /// Logs in on a server that has just joined. It responds with BEHIND until it has the cluster's
  /// state.
  private static void awaitSignIn(TestServers servers, TestServers.TestUser user, int number)
      throws Exception {
    try (RawClient client = servers.client(number)) {
      String login = "{'token':'%s'}".formatted(user.token());
      await().until(() -> client.ask("LOGIN", login), RawClient::isOk);
    }
  }

  @Test
  void aServerThatJoinsIsReportedToClientsAndServesThem() throws Exception {
    try (TestServers servers = TestServers.start(tempDir, 3)) {
      TestServers.TestUser alice = servers.newUser("alice");
      try (RawClient client = servers.as(alice, 1)) {
        servers.join(servers.backup());
        awaitCluster(client, List.of("1", "2", "3", "4"));
        awaitSignIn(servers, alice, 4);
        try (RawClient there = servers.as(alice, 4)) {
          JsonNode sent = there.ok("SEND", "{'to':'@%s','text':'hi'}".formatted(alice.name()));
          assertEquals(1, sent.path("seq").asInt());
          JsonNode status =
              await()
                  .until(
                      () -> there.ok("STATUS", "{}"),
                      reported -> reported.path("failures_tolerated").asInt() == 1);
          assertEquals("4", status.path("servers").get(3).path("server_id").asString());
        }
      }
    }
  }

  @Test
  void removedPrimaryHandsOverAndExits() throws Exception {
    try (TestServers servers = TestServers.start(tempDir, 3)) {
      TestServers.TestUser alice = servers.newUser("alice");
      int primary = servers.primary();
      int asked = servers.backup();
      try (RawClient client = servers.as(alice, asked)) {
        assertEquals(
            new ChangeResult.Done(),
            change(servers.server(asked), new MemberChange.Remove(new ServerId(primary))));
        List<String> left = new ArrayList<>(List.of("1", "2", "3"));
        left.remove(Integer.toString(primary));
        awaitCluster(client, left);
        client.ok("SEND", "{'to':'@%s','text':'hi'}".formatted(alice.name()));
        assertEquals(Server.REMOVED, servers.server(primary).awaitExit());
        assertEquals(
            new ChangeResult.Done(),
            change(servers.server(asked), new MemberChange.Remove(new ServerId(primary))),
            "a retry must succeed");
      }
    }
  }

  /// The primary no longer accepts writes that a removed server forwards, so that server must
  /// disconnect its clients immediately.
  @Test
  void aRemovedServerDisconnectsItsClientsAtOnce() throws Exception {
    try (TestServers servers = TestServers.start(tempDir, 3)) {
      TestServers.TestUser alice = servers.newUser("alice");
      int removed = servers.backup();
      try (RawClient client = servers.as(alice, removed)) {
        assertEquals(
            new ChangeResult.Done(),
            change(
                servers.server(servers.primary()), new MemberChange.Remove(new ServerId(removed))));
        assertEquals(Server.REMOVED, servers.server(removed).awaitExit());
        servers.server(removed).stop();
        JsonNode reported = RawClient.errorPayload("SHUTTING_DOWN", client.push());
        assertEquals(
            "this server has stopped; use another server", reported.path("message").asString());
        client.assertClosed();
      }
    }
  }

  @Test
  void changeThatLeavesTooFewVotersIsRejectedAndNamesTheServers() throws Exception {
    try (TestServers servers = TestServers.start(tempDir, 3)) {
      int primary = servers.primary();
      int closed = servers.backup();
      int other = 6 - primary - closed;
      // Wait until the primary's view is accurate, or it might accept the removal. A new primary
      // has not heard from any server yet, and a closed server counts as responsive until the
      // primary notices.
      awaitUp(servers, primary, closed, true);
      servers.server(closed).close();
      awaitUp(servers, primary, closed, false);
      awaitUp(servers, primary, other, true);
      String message =
          assertInstanceOf(
                  ChangeResult.Rejected.class,
                  change(servers.server(primary), new MemberChange.Remove(new ServerId(other))))
              .message();
      assertTrue(message.contains("server %d is needed".formatted(other)), message);
      assertTrue(message.contains("server %d is not responding".formatted(closed)), message);
      assertEquals(
          new ChangeResult.Done(),
          change(servers.server(other), new MemberChange.Remove(new ServerId(closed))));
    }
  }

  @Test
  void aTransferMakesTheNamedServerPrimary() throws Exception {
    try (TestServers servers = TestServers.start(tempDir, 3)) {
      int backup = servers.backup();
      int other = 6 - servers.primary() - backup;
      assertEquals(
          new ChangeResult.Done(),
          change(servers.server(other), new MemberChange.Transfer(new ServerId(backup))));
      try (RawClient client = servers.client(other)) {
        assertEquals(Integer.toString(backup), client.ok("HELLO", "{}").path("primary").asString());
      }
    }
  }

  @Test
  void idOfARemovedServerCannotBeReused() throws Exception {
    try (TestServers servers = TestServers.start(tempDir, 3)) {
      int backup = servers.backup();
      assertEquals(
          new ChangeResult.Done(),
          change(
              servers.server(servers.primary()),
              new MemberChange.Add(
                  new Member(new ServerId(4), "127.0.0.1", 7, 9, false, Optional.empty()))));
      assertEquals(
          new ChangeResult.Done(),
          change(servers.server(backup), new MemberChange.Remove(new ServerId(4))));
      StartException rejected =
          assertThrows(StartException.class, () -> servers.join(servers.primary()));
      assertEquals(4, rejected.exitCode());
      assertTrue(rejected.getMessage().contains("reused"), rejected::getMessage);
    }
  }
}
