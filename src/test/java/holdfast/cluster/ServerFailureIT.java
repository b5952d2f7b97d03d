package holdfast.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.protocol.RawClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/// Kills, pauses, stops and restarts real servers while clients write.
@Tag("slow")
final class ServerFailureIT {
  private static final String ROOM = "#ledger";

  /// How long the old primary stays paused after its successor is elected: four election timeouts.
  private static final long PAUSE_MS = 5_000;

  /// The primary keeps running, so it still remembers the sequence numbers of the killed server's
  /// sessions.
  @Test
  void restartedBackupForwardsWrites() throws Exception {
    try (ServerProcesses servers = ServerProcesses.create(3)) {
      servers.startAll();
      int primary = servers.awaitPrimary();
      int backup = servers.allBut(primary).getFirst();
      writeThrough(servers, backup, "before");
      servers.kill(backup);
      servers.start(backup);
      servers.awaitPrimary();
      writeThrough(servers, backup, "after");
      servers.passed();
    }
  }

  private static void writeThrough(ServerProcesses servers, int number, String name)
      throws Exception {
    for (int connection = 0; connection < 3; connection++) {
      try (RawClient client = RawClient.connect(servers.clientPort(number))) {
        String username = name + connection;
        client.ok(
            "REGISTER", "{'username':'%s','password':'%s'}".formatted(username, Writer.PASSWORD));
        client.ok(
            "LOGIN", "{'username':'%s','password':'%s'}".formatted(username, Writer.PASSWORD));
        for (int i = 1; i <= 3; i++) {
          JsonNode ok = client.ok("SEND", "{'to':'@%s','text':'%d'}".formatted(username, i));
          assertEquals(i, ok.path("seq").asInt());
        }
      }
    }
  }

  private static void awaitBackup(ServerProcesses servers, int paused) throws Exception {
    ServerProcesses.await(
        "the paused primary steps down",
        () ->
            servers
                .hello(paused)
                .map(h -> h.path("role").asString().equals("BACKUP"))
                .orElse(false));
  }

  @Test
  void pausedPrimaryIsReplacedAndServesNoStaleReadWhenItResumes() throws Exception {
    try (ServerProcesses servers = ServerProcesses.create(3)) {
      servers.startAll();
      int paused = servers.awaitPrimary();
      try (Writers writers = Writers.start(3, ROOM, servers.clientPorts());
          RawClient reader = RawClient.connect(servers.clientPort(paused))) {
        writers.awaitMore(20);
        reader.ok("LOGIN", "{'username':'writer0','password':'%s'}".formatted(Writer.PASSWORD));
        long before = servers.term(paused);
        servers.signal(paused, "STOP");
        int successor = servers.awaitPrimary(servers.allBut(paused));
        writers.awaitMore(20);
        // Sleep, since there is no event to wait for: any lease that the paused server might rely
        // on must expire.
        Thread.sleep(PAUSE_MS);
        long acknowledged = writers.lastSeq();
        // These requests wait in the paused server's socket, so it reads them first when it
        // resumes.
        List<String> requestIds = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
          requestIds.add(
              reader.send(
                  "HISTORY", "{'conversation':'" + ROOM + "','limit':1}", "'read':'linearizable'"));
        }
        servers.signal(paused, "CONT");
        int served = 0;
        for (String id : requestIds) {
          JsonNode reply = reader.reply(id);
          if (reply.path("type").asString().equals("OK")) {
            served++;
            long seq = reply.path("payload").path("messages").get(0).path("seq").asLong();
            assertTrue(
                seq >= acknowledged,
                "a linearizable read returned seq " + seq + " after " + acknowledged);
          } else {
            assertTrue(reply.path("payload").path("retry").asBoolean(), reply::toString);
          }
        }
        awaitBackup(servers, paused);
        int after = servers.awaitPrimary();
        writers.awaitMore(20);
        writers.stop();
        writers.check(servers, servers.all());
        long terms = servers.term(after) - before;
        System.out.println(
            "paused primary "
                + paused
                + ": "
                + successor
                + " took over, longest gap "
                + writers.longestGapMs()
                + " ms, "
                + terms
                + " terms, "
                + served
                + " of 20 reads served");
        servers.passed();
      }
    }
  }

  @Test
  void killingAllServersLosesNothingAndAWipedServerIsRejected() throws Exception {
    try (ServerProcesses servers = ServerProcesses.create(3)) {
      servers.startAll();
      servers.awaitPrimary();
      try (Writers writers = Writers.start(4, ROOM, servers.clientPorts())) {
        writers.awaitMore(30);
        for (int number : servers.all()) {
          servers.kill(number);
        }
        servers.startAll();
        writers.awaitMore(20);
        int primary = servers.awaitPrimary();
        int wiped = primary % 3 + 1;
        servers.kill(wiped);
        writers.awaitMore(10);
        deleteRecursively(servers.directory(wiped));
        servers.start(wiped);
        assertEquals(4, servers.awaitExit(wiped));
        String log = servers.logText(wiped);
        String sentence = log.substring(log.lastIndexOf("this server must stop"));
        assertTrue(sentence.contains("disk") || sentence.contains("data"), sentence);
        writers.awaitMore(10);
        // The wiped server must not vote either: with the primary dead, the remaining server finds
        // no majority.
        int remaining = servers.allBut(primary, wiped).getFirst();
        writers.stop();
        servers.kill(primary);
        servers.start(wiped);
        int status = servers.awaitExitBriefly(wiped);
        assertTrue(status == 4 || status == ServerProcesses.STILL_RUNNING, "exit status " + status);
        assertFalse(
            servers.hello(remaining).orElseThrow().path("role").asString().equals("PRIMARY"),
            "elected by a server that had lost its disk");
        servers.start(primary);
        servers.awaitPrimary(List.of(primary, remaining));
        writers.check(servers, List.of(primary, remaining));
        servers.passed();
      }
    }
  }

  @Test
  void stoppingThePrimaryUnderLoadFailsNoWrite() throws Exception {
    try (ServerProcesses servers = ServerProcesses.create(3)) {
      servers.startAll();
      servers.awaitPrimary();
      try (Writers writers = Writers.start(4, ROOM, servers.clientPorts())) {
        writers.awaitMore(30);
        int primary = servers.awaitPrimary();
        servers.signal(primary, "TERM");
        assertEquals(0, servers.awaitExit(primary), "exit status after SIGTERM");
        writers.awaitMore(30);
        servers.awaitPrimary(servers.allBut(primary));
        servers.start(primary);
        servers.awaitPrimary();
        writers.stop();
        writers.check(servers, servers.all());
        System.out.println("SIGTERM of the primary: longest gap " + writers.longestGapMs() + " ms");
        servers.passed();
      }
    }
  }

  static void deleteRecursively(Path directory) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path path : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(path);
      }
    }
  }
}
