package holdfast.cluster;

import static holdfast.protocol.RawClient.json;
import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.demo.LastSurvivor;
import holdfast.protocol.RawClient;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/// Tests `survivor.takeover` on real servers. Checks what operators and clients see.
@Tag("slow")
final class SurvivorIT {
  private static final String ROOM = "#ledger";

  /// Twice `survivor.takeover`.
  private static final long ALONE_MS = 8_000;

  private static void register(RawClient client, String name) throws IOException {
    String who = json("{'username':'%s','password':'%s'}".formatted(name, Writer.PASSWORD));
    client.setTimeoutMs(30_000);
    client.ok("REGISTER", who);
    client.ok("LOGIN", who);
  }

  private static void send(RawClient client, String to, String text) throws IOException {
    client.ok("SEND", json("{'to':'%s','text':'%s'}".formatted(to, text)));
  }

  /// Sends a message and returns when every server has it on disk.
  private static void sendWithAckAll(RawClient client, String to, String text) throws IOException {
    client.ok("SEND", json("{'to':'%s','text':'%s'}".formatted(to, text)), "'ack':'all'");
  }

  private static void awaitSolo(ServerProcesses servers, int number) throws InterruptedException {
    ServerProcesses.await(
        "server " + number + " alone in " + servers.workDirectory(),
        () -> servers.status(number).path("solo").asBoolean());
  }

  private static void awaitWhy(ServerProcesses servers, int number, String words)
      throws InterruptedException {
    ServerProcesses.await(
        "server " + number + " says \"" + words + "\" in " + servers.workDirectory(),
        () -> servers.status(number).path("why").asString("").contains(words));
  }

  private static void awaitRescued(ServerProcesses servers) throws InterruptedException {
    ServerProcesses.await(
        "all rescued writes are replayed in " + servers.workDirectory(),
        () ->
            !servers
                .status(servers.awaitPrimary())
                .path("warning")
                .asString("")
                .contains("being replayed"));
  }

  /// Returns the texts of a room, after checking that all three servers agree on them.
  private static List<String> readFromAll(ServerProcesses servers, String who, String room)
      throws InterruptedException {
    List<Histories.Message> first = Histories.read(servers, 1, who, room);
    assertEquals(first, Histories.read(servers, 2, who, room));
    assertEquals(first, Histories.read(servers, 3, who, room));
    return first.stream().map(Histories.Message::text).toList();
  }

  @Tag("nightly")
  @Test
  void afterTwoSimultaneousFailuresAnOperatorLetsTheThirdServerContinue() throws Exception {
    try (ServerProcesses servers = ServerProcesses.create(3, LastSurvivor.TAKEOVER)) {
      servers.startAll();
      int primary = servers.awaitPrimary();
      int last = primary % 3 + 1;
      int other = last % 3 + 1;
      Commands.Result rejected =
          Commands.run(servers, "survivor", "continue", Integer.toString(last), "--yes");
      assertEquals(4, rejected.status(), rejected.text());
      assertTrue(rejected.text().contains("is primary"), rejected.text());
      try (RawClient alice = RawClient.connect(servers.clientPort(primary))) {
        register(alice, "alice");
        alice.ok("CREATE_ROOM", json("{'room':'%s'}".formatted(ROOM)));
        sendWithAckAll(alice, ROOM, "everybody is there");
        // The last server does not receive the following messages.
        servers.kill(last);
        send(alice, ROOM, "the last one is away");
      }
      servers.kill(primary);
      servers.kill(other);
      servers.start(last);
      awaitWhy(servers, last, "survivor continue N");
      assertMentions(Commands.run(servers, "status").text(), "survivor continue " + last);
      assertFalse(servers.logText(last).contains("survivor continue " + last));
      Commands.ok(servers, "survivor", "continue", Integer.toString(last), "--yes");
      assertTrue(servers.status(last).path("solo").asBoolean());
      try (RawClient bob = RawClient.connect(servers.clientPort(last))) {
        register(bob, "bob");
        bob.ok("JOIN_ROOM", json("{'room':'%s'}".formatted(ROOM)));
        send(bob, ROOM, "alone");
      }
      servers.start(primary);
      servers.start(other);
      servers.awaitVoters(servers.all(), servers.all());
      awaitRescued(servers);
      assertEquals(
          List.of("everybody is there", "alone", "the last one is away"),
          readFromAll(servers, "alice", ROOM));
      assertFalse(servers.status(last).path("solo").asBoolean());
      servers.passed();
    }
  }

  /// Kills server 3 and disconnects the other two from each other, so that each continues alone.
  private static ServerProcesses split() throws Exception {
    ServerProcesses servers = ServerProcesses.createWithProxies(3, LastSurvivor.TAKEOVER);
    servers.startAll();
    servers.awaitPrimary();
    servers.kill(3);
    servers.awaitVoters(List.of(1, 2), List.of(1, 2));
    ServerProcesses.await(
        "the two-voter membership is committed",
        () -> servers.status(1).path("failures_tolerated").asInt() == 1);
    servers.isolate(1);
    awaitSolo(servers, 1);
    awaitSolo(servers, 2);
    return servers;
  }

  @Tag("nightly")
  @Test
  void nameRegisteredOnBothSidesGoesToTheWinnerAndTheLosersWritesAreListed() throws Exception {
    try (ServerProcesses servers = split()) {
      for (int side : List.of(1, 2)) {
        try (RawClient client = RawClient.connect(servers.clientPort(side))) {
          register(client, "bob");
          client.ok("CREATE_ROOM", json("{'room':'%s'}".formatted(ROOM)));
          send(client, ROOM, "on side " + side);
        }
      }
      servers.heal();
      servers.start(3);
      servers.awaitVoters(servers.all(), servers.all());
      // Of two timelines with the same number, the one whose creator has the higher id wins.
      ServerProcesses.await(
          "server 1 has finished replaying, in " + servers.workDirectory(),
          () -> unreplayable(servers, 1) == 3);
      assertEquals(List.of("on side 2"), readFromAll(servers, "bob", ROOM));
      JsonNode status = servers.status(servers.awaitPrimary());
      assertTrue(
          status.path("warning").asString().contains("survivor unreplayable 1"), status::toString);
      String listed = Commands.ok(servers, "survivor", "unreplayable", "1", "--json");
      assertEquals(3, listed.lines().count(), listed);
      assertTrue(listed.contains("on side 1"), listed);
      Commands.ok(servers, "survivor", "unreplayable", "1", "--forget", "--yes");
      assertEquals(0, unreplayable(servers, 1));
      ServerProcesses.await(
          "the warning is gone, in " + servers.workDirectory(),
          () ->
              !servers
                  .status(servers.awaitPrimary())
                  .path("warning")
                  .asString()
                  .contains("unreplayable"));
      servers.passed();
    }
  }

  private static int unreplayable(ServerProcesses servers, int number)
      throws IOException, InterruptedException {
    String output = Commands.ok(servers, "survivor", "unreplayable", Integer.toString(number));
    String count = output.lines().toList().getLast().replaceAll(".*: (\\d+) writes could.*", "$1");
    return Integer.parseInt(count);
  }

  @Tag("nightly")
  @Test
  void serverWithoutTheLatestMembershipNeverContinuesAlone() throws Exception {
    try (ServerProcesses servers = ServerProcesses.create(3, LastSurvivor.TAKEOVER)) {
      servers.startAll();
      try (RawClient alice = RawClient.connect(servers.clientPort(servers.awaitPrimary()))) {
        register(alice, "alice");
        sendWithAckAll(alice, "@alice", "everybody is there");
      }
      servers.kill(3);
      servers.awaitVoters(List.of(1, 2), List.of(1, 2));
      // Once it has applied a later write, server 2 knows that the membership is committed.
      try (RawClient bob = RawClient.connect(servers.clientPort(2))) {
        register(bob, "bob");
      }
      servers.kill(1);
      servers.kill(2);
      servers.start(3);
      awaitWhy(servers, 3, "survivor continue N");
      // Sleep, since there is no event to wait for: server 3 must never continue alone.
      Thread.sleep(ALONE_MS);
      assertFalse(servers.status(3).path("solo").asBoolean());
      assertTrue(servers.status(3).path("primary").isNull());
      // Server 2 knows the two-voter membership, so it may continue alone.
      servers.start(2);
      awaitSolo(servers, 2);
      servers.passed();
    }
  }
}
