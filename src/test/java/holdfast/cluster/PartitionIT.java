package holdfast.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.protocol.RawClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/// Tests real servers behind proxies that partition the network in one or both directions, or delay
/// it.
@Tag("slow")
final class PartitionIT {
  private static final String ROOM = "#ledger";

  /// How long a partition lasts: longer than the longest election timeout.
  private static final long PARTITION_MS = 4_000;

  private static List<Integer> ports(ServerProcesses servers, List<Integer> numbers) {
    return numbers.stream().map(servers::clientPort).toList();
  }

  /// Asserts that a server in a minority rejects writes and linearizable reads.
  private static void assertServesNothing(RawClient client) throws IOException {
    JsonNode write = client.ask("SEND", "{'to':'" + ROOM + "','text':'writer9 1'}");
    assertEquals("ERROR", write.path("type").asString(), "acknowledged by a minority: " + write);
    String code = write.path("payload").path("code").asString();
    assertTrue(Set.of("TIMEOUT", "NO_PRIMARY", "BUSY").contains(code), write::toString);
    JsonNode read =
        client.ask("HISTORY", "{'conversation':'" + ROOM + "','limit':1}", "'read':'linearizable'");
    assertEquals("ERROR", read.path("type").asString(), "confirmed by a minority: " + read);
    assertTrue(read.path("payload").path("retry").asBoolean(), read::toString);
  }

  @Test
  void isolatedPrimaryAcknowledgesNothingAndTheMajorityContinues() throws Exception {
    try (ServerProcesses servers =
        ServerProcesses.createWithProxies(3, ServerProcesses.LONG_ELECTION_TIMEOUT)) {
      servers.startAll();
      int old = servers.awaitPrimary();
      long term = servers.term(old);
      List<Integer> majority = servers.allBut(old);
      try (Writers writers = Writers.start(3, ROOM, ports(servers, majority))) {
        // The old primary may log a write that it never acknowledges. Use another room, so that the
        // check of the writers' messages does not see it.
        try (RawClient isolatedClient = RawClient.connect(servers.clientPort(old))) {
          isolatedClient.ok(
              "LOGIN", "{'username':'writer0','password':'%s'}".formatted(Writer.PASSWORD));
          isolatedClient.ok("CREATE_ROOM", "{'room':'#lonely'}");
          writers.awaitMore(20);
          servers.isolate(old);
          List<String> requestIds = new ArrayList<>();
          for (int i = 0; i < 10; i++) {
            requestIds.add(
                isolatedClient.send(
                    "SEND", "{'to':'#lonely','text':'x'}", "'request_id':'x" + i + "'"));
          }
          servers.awaitPrimary(majority);
          writers.awaitMore(20);
          Thread.sleep(PARTITION_MS);
          int acknowledged = 0;
          for (String id : requestIds) {
            JsonNode reply = isolatedClient.reply(id);
            acknowledged += reply.path("type").asString().equals("OK") ? 1 : 0;
            assertTrue(
                acknowledged == 0 && reply.path("payload").path("retry").asBoolean(),
                () -> "acknowledged by a minority: " + reply);
          }
          isolatedClient.ok(
              "LOGIN", "{'username':'writer0','password':'%s'}".formatted(Writer.PASSWORD));
          assertServesNothing(isolatedClient);
          // Local reads are still served.
          isolatedClient.ok("HISTORY", "{'conversation':'" + ROOM + "','limit':1}");
        }
        servers.heal();
        int healed = servers.awaitPrimary();
        writers.awaitMore(20);
        writers.stop();
        writers.check(servers, servers.all());
        long terms = servers.term(healed) - term;
        System.out.println("isolated primary: " + terms + " terms");
        servers.passed();
      }
    }
  }

  @Tag("nightly")
  @Test
  void isolatedBackupCausesNoElectionStormWhenItReturns() throws Exception {
    try (ServerProcesses servers =
        ServerProcesses.createWithProxies(3, ServerProcesses.LONG_ELECTION_TIMEOUT)) {
      servers.startAll();
      int primary = servers.awaitPrimary();
      long term = servers.term(primary);
      int isolated = primary % 3 + 1;
      try (Writers writers = Writers.start(3, ROOM, ports(servers, servers.allBut(isolated)))) {
        servers.isolate(isolated);
        writers.awaitMore(20);
        Thread.sleep(PARTITION_MS);
        // The isolated server keeps retrying the pre-vote, which does not raise its term.
        assertTrue(
            servers.term(isolated) <= servers.term(servers.awaitPrimary(servers.allBut(isolated))),
            "the term of the isolated server: " + servers.term(isolated));
        servers.heal();
        ServerProcesses.await(
            "server " + isolated + " knows the primary again",
            () -> servers.hello(isolated).map(h -> h.path("primary").isString()).orElse(false));
        writers.awaitMore(20);
        writers.stop();
        writers.check(servers, servers.all());
        long terms = servers.term(servers.awaitPrimary()) - term;
        System.out.println("isolated backup: " + terms + " terms");
        servers.passed();
      }
    }
  }

  @Test
  void oneWayPartitionsNeitherStopNorSplitTheCluster() throws Exception {
    try (ServerProcesses servers =
        ServerProcesses.createWithProxies(3, ServerProcesses.LONG_ELECTION_TIMEOUT)) {
      servers.startAll();
      int primary = servers.awaitPrimary();
      long term = servers.term(primary);
      try (Writers writers = Writers.start(3, ROOM, servers.clientPorts())) {
        // The primary can send but not receive: it must step down for a server that can do both.
        for (int other : servers.allBut(primary)) {
          servers.proxy(other, primary).silence(true, false);
        }
        servers.awaitPrimary(servers.allBut(primary));
        writers.awaitMore(10);
        servers.heal();
        servers.awaitPrimary();
        writers.awaitMore(10);
        // A backup can send but not receive: its pre-votes must not depose primaries.
        int second = servers.awaitPrimary();
        int deaf = second % 3 + 1;
        for (int other : servers.allBut(deaf)) {
          servers.proxy(other, deaf).silence(true, false);
        }
        writers.awaitMore(10);
        Thread.sleep(PARTITION_MS);
        writers.awaitMore(10);
        servers.heal();
        int last = servers.awaitPrimary();
        writers.awaitMore(10);
        writers.stop();
        writers.check(servers, servers.all());
        long terms = servers.term(last) - term;
        System.out.println("one-way partitions: " + terms + " terms");
        servers.passed();
      }
    }
  }

  @Tag("nightly")
  @Test
  void slowAndUnreliableNetworkLosesNoMessage() throws Exception {
    try (ServerProcesses servers =
        ServerProcesses.createWithProxies(3, ServerProcesses.LONG_ELECTION_TIMEOUT)) {
      servers.startAll();
      int primary = servers.awaitPrimary();
      try (Writers writers = Writers.start(3, ROOM, servers.clientPorts())) {
        for (int from : servers.all()) {
          for (int to : servers.allBut(from)) {
            servers.proxy(from, to).delay(5);
          }
        }
        for (int round = 0; round < 5; round++) {
          writers.awaitMore(5);
          for (int other : servers.allBut(primary)) {
            servers.proxy(primary, other).breakConnections();
            servers.proxy(other, primary).breakConnections();
          }
        }
        writers.awaitMore(5);
        servers.heal();
        servers.awaitPrimary();
        writers.stop();
        writers.check(servers, servers.all());
        servers.passed();
      }
    }
  }
}
