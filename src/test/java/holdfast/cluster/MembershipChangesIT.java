package holdfast.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.protocol.RawClient;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import tools.jackson.databind.JsonNode;

/// Tests every kind of membership change under load: five servers grow to seven and shrink to five
/// again.
@Tag("nightly")
@Isolated("its seven loaded servers would starve another cluster of CPU")
final class MembershipChangesIT {
  private static final String ROOM = "#ledger";
  private static final int FILL_MIB = Integer.getInteger("holdfast.fill.mib", 8);

  /// More than `ReplicaSettings.windowBytesMax`.
  private static final int LOG_MIB = 20;

  private static final int TEXT_BYTES = 4_000;

  /// A joining server's timeout is extended by the time that it needs at this copy rate.
  private static final int COPY_MIB_PER_SECOND = 2;

  /// Messages in flight while the database is filled. More would cause elections on a busy machine.
  private static final int WINDOW = 64;

  @Test
  void fiveServersBecomeSevenAndFiveAgainUnderLoad() throws Exception {
    try (ServerProcesses servers =
        ServerProcesses.createWithSpares(
            5,
            9,
            "log.keep=64MiB",
            ServerProcesses.LONG_ELECTION_TIMEOUT,
            ServerProcesses.FAST_WRITES)) {
      servers.startAll();
      fill(servers.clientPort(servers.awaitPrimary()), FILL_MIB);
      List<Integer> members = new ArrayList<>(List.of(1, 2, 3, 4, 5));
      try (Writers writers = Writers.start(4, ROOM, servers.clientPorts())) {
        writers.awaitMore(20);
        join(servers, members, 6);
        printGap("sixth server joined", writers);

        int primary = servers.awaitPrimary(members);
        Commands.ok(servers, "remove", Integer.toString(primary));
        assertEquals(4, servers.awaitExit(primary));
        members.removeIf(n -> n == primary);
        writers.awaitMore(20);
        printGap("primary removed", writers);

        int dead = members.stream().filter(n -> n != 6).findFirst().orElseThrow();
        servers.kill(dead);
        members.removeIf(n -> n == dead);
        String address = "127.0.0.1:%d:%d".formatted(servers.clientPort(7), servers.peerPort(7));
        Commands.ok(servers, "replace", Integer.toString(dead), "--by", "7", address);
        join(servers, members, 7);
        printGap("failed server replaced", writers);

        join(servers, members, 8);
        join(servers, members, 9);
        printGap("seven servers", writers);

        for (int removed : List.of(9, 6)) {
          Commands.ok(servers, "remove", Integer.toString(removed));
          assertEquals(4, servers.awaitExit(removed));
          members.removeIf(n -> n == removed);
        }
        servers.awaitVoters(members, members);
        assertEquals(5, members.size());
        writers.awaitMore(20);
        printGap("five servers again", writers);
        writers.stop();
        writers.check(servers, members);
        servers.passed();
      }
    }
  }

  /// The new server's log starts with memberships that do not include the current primary, and is
  /// longer than the send window.
  @Test
  void joiningServerAcceptsAPrimaryThatIsNotInTheFirstMemberships() throws Exception {
    try (ServerProcesses servers =
        ServerProcesses.createWithSpares(3, 5, ServerProcesses.FAST_WRITES)) {
      servers.startAll();
      servers.awaitPrimary();
      List<Integer> members = new ArrayList<>(List.of(1, 2, 3));
      fill(servers.clientPort(1), LOG_MIB);
      join(servers, members, 4);
      servers.configure(
          1, "server.4=127.0.0.1:%d:%d".formatted(servers.clientPort(4), servers.peerPort(4)));
      Commands.ok(servers, "transfer", "4");
      assertEquals(4, servers.awaitPrimary(members));
      servers.join(5, 4);
      members.add(5);
      servers.awaitVoters(members, members);
      servers.passed();
    }
  }

  private static void join(ServerProcesses servers, List<Integer> members, int number)
      throws Exception {
    servers.join(number, members.getFirst());
    members.add(number);
    servers.awaitVoters(
        members, members, ServerProcesses.TIMEOUT_SECONDS + FILL_MIB / COPY_MIB_PER_SECOND);
  }

  private static void printGap(String what, Writers writers) {
    System.out.println(what + ": longest gap so far " + writers.longestGapMs() + " ms");
  }

  /// Fills the database with messages from one account, keeping many in flight.
  private static void fill(int port, int mebibytes) throws Exception {
    String text = "x".repeat(TEXT_BYTES);
    try (RawClient client = RawClient.connect(port)) {
      client.ok("REGISTER", "{'username':'filler','password':'%s'}".formatted(Writer.PASSWORD));
      client.ok("LOGIN", "{'username':'filler','password':'%s'}".formatted(Writer.PASSWORD));
      client.ok("CREATE_ROOM", "{'room':'#filled'}");
      Deque<String> inFlight = new ArrayDeque<>();
      long messages = ((long) mebibytes << 20) / TEXT_BYTES;
      for (long i = 0; i < messages; i++) {
        inFlight.add(client.send("SEND", "{'to':'#filled','text':'%s'}".formatted(text)));
        if (inFlight.size() >= WINDOW) {
          assertOkOrRetryable(client.reply(inFlight.removeFirst()));
          client.discardEvents();
        }
      }
      while (!inFlight.isEmpty()) {
        assertOkOrRetryable(client.reply(inFlight.removeFirst()));
      }
    }
  }

  /// Asserts OK or a retryable error. On a slow machine a few messages may fail, which still leaves
  /// the log long enough.
  private static void assertOkOrRetryable(JsonNode reply) {
    boolean isRetryable = reply.path("payload").path("retry").asBoolean();
    assertTrue(isRetryable || reply.path("type").asString().equals("OK"), reply::toString);
  }
}
