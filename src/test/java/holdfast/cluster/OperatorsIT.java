package holdfast.cluster;

import static holdfast.protocol.RawClient.json;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.protocol.RawClient;
import holdfast.storage.RawSql;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Tests the commands `transfer`, `backup`, `check`, `restore` and `supervise` as separate
/// processes.
@Tag("slow")
final class OperatorsIT {
  private static final String ROOM = "#ledger";
  private static final int WRITERS = 3;
  private static final int HAND_OVERS = 4;

  @Tag("nightly")
  @Test
  void transfersUnderLoadRejectNoWrite() throws Exception {
    try (ServerProcesses servers =
        ServerProcesses.create(3, ServerProcesses.LONG_ELECTION_TIMEOUT)) {
      servers.startAll();
      int primary = servers.awaitPrimary();
      try (Writers writers = Writers.start(WRITERS, ROOM, servers.clientPorts())) {
        writers.awaitMore(20);
        int rejections = writers.rejections();
        long term = servers.term(primary);
        boolean isUndisturbed = true;
        for (int handOver = 0; handOver < HAND_OVERS; handOver++) {
          int target = primary % 3 + 1;
          long before = servers.term(primary);
          Commands.Result output = Commands.run(servers, "transfer", Integer.toString(target));
          // A transfer may be rejected only during an election that it did not cause.
          boolean hadElection =
              output.text().contains("no primary") && servers.term(servers.awaitPrimary()) > before;
          assertTrue(output.status() == 0 || hadElection, output.text());
          isUndisturbed &= output.status() == 0;
          primary = servers.awaitPrimary();
          writers.awaitMore(10);
        }
        writers.stop();
        // A busy machine may cause unrelated elections, during which writes are rejected.
        if (isUndisturbed && servers.term(servers.awaitPrimary()) == term + HAND_OVERS) {
          assertEquals(rejections, writers.rejections());
        }
        System.out.println(
            "transfer under load, four times: longest gap of a writer "
                + writers.longestGapMs()
                + " ms");
        writers.check(servers, servers.all());
        servers.passed();
      }
    }
  }

  @Test
  void restoredBackupBootstrapsAClusterThatOldServersCannotJoin() throws Exception {
    try (ServerProcesses servers =
        ServerProcesses.create(3, ServerProcesses.LONG_ELECTION_TIMEOUT)) {
      servers.startAll();
      servers.awaitPrimary();
      try (Writers writers = Writers.start(WRITERS, ROOM, servers.clientPorts())) {
        writers.awaitMore(20);
        int before = writers.acknowledged();
        Commands.ok(servers, "backup", "--server", "3", "monday.backup");
        writers.awaitMore(20);
        long inBackup = RawSql.countMessages(servers.workDirectory().resolve("monday.backup"));
        assertTrue(inBackup >= before, inBackup + " messages, " + before + " were acknowledged");
        writers.stop();
        String checked = Commands.ok(servers, "check");
        assertTrue(checked.endsWith("all servers are intact and equal\n"), checked);
        long inServer = messages(servers, 2);
        assertTrue(inServer >= inBackup, inServer + " on server 2, " + inBackup + " in the backup");

        assertEquals(
            3,
            Commands.run(servers, "restore", "monday.backup", "--yes").status(),
            "servers still run");
        servers.stopAll();
        Commands.Result unconfirmed = Commands.run(servers, "restore", "monday.backup");
        assertEquals(1, unconfirmed.status(), "restore was not confirmed");
        assertTrue(unconfirmed.text().contains("would be lost: "), unconfirmed.text());
        Commands.ok(servers, "restore", "monday.backup", "--yes");
        // Server 3 still belongs to the old cluster.
        ServerFailureIT.deleteRecursively(servers.directory(3));
        Files.move(renamedDirectory(servers, 3), servers.directory(3));
        servers.startAll();
        servers.awaitPrimary(List.of(1, 2));
        ServerProcesses.await(
            "server 3 learns that it belongs to another cluster",
            () -> servers.logText(3).contains("belongs to cluster"));
        for (int number : List.of(1, 2)) {
          assertEquals(inBackup, messages(servers, number));
        }
        assertNotEquals(inBackup, messages(servers, 3));
        servers.passed();
      }
    }
  }

  private static Path renamedDirectory(ServerProcesses servers, int number) throws IOException {
    try (Stream<Path> files = Files.list(servers.workDirectory().resolve("data"))) {
      return files
          .filter(file -> file.getFileName().toString().startsWith("server-" + number + ".old-"))
          .findFirst()
          .orElseThrow();
    }
  }

  /// Counts the messages in a server's database file, whether it runs or not.
  private static long messages(ServerProcesses servers, int number) {
    return RawSql.countMessages(servers.directory(number).resolve("holdfast.db"));
  }

  @Tag("nightly")
  @Test
  void lostQuorumIsRecoveredFromTheMostAdvancedServer() throws Exception {
    try (ServerProcesses servers =
        ServerProcesses.create(5, ServerProcesses.LONG_ELECTION_TIMEOUT)) {
      servers.startAll();
      int primary = servers.awaitPrimary();
      try (Writers writers = Writers.start(WRITERS, ROOM, servers.clientPorts())) {
        writers.awaitMore(30);
        int behind = primary % 5 + 1;
        servers.kill(behind);
        writers.awaitMore(30);
        writers.stop();
        servers.stopAll();
        // Only the primary and a lagging backup keep their data.
        List<String> left = new ArrayList<>(List.of("restore"));
        for (int number : servers.all()) {
          if (number == primary || number == behind) {
            left.add(servers.directory(number).toString());
          } else {
            ServerFailureIT.deleteRecursively(servers.directory(number));
          }
        }
        Path log = servers.directory(behind).resolve("log");
        Path moved = Files.move(log, servers.workDirectory().resolve("moved-log"));
        Commands.Result rejected = Commands.run(servers, left.toArray(String[]::new));
        assertEquals(4, rejected.status(), rejected.text());
        assertTrue(rejected.text().contains("is missing or corrupt"), rejected.text());
        Files.move(moved, log);
        Commands.Result unconfirmed = Commands.run(servers, left.toArray(String[]::new));
        assertEquals(1, unconfirmed.status(), unconfirmed.text());
        assertTrue(unconfirmed.text().contains("possible loss"), unconfirmed.text());
        left.add("--yes");
        String recovered = Commands.ok(servers, left.toArray(String[]::new));
        assertTrue(
            recovered
                .lines()
                .anyMatch(line ->
                    line.contains("most up to date, will be used")
                        && line.startsWith(servers.directory(primary) + " ")),
            recovered);
        // Two servers of the new cluster start empty, as on new machines.
        ServerFailureIT.deleteRecursively(servers.directory(behind));
        ServerFailureIT.deleteRecursively(servers.directory(primary));
        servers.startAll();
        servers.awaitPrimary();
        writers.check(servers, servers.all());
        try (RawClient client = RawClient.connect(servers.clientPort(primary))) {
          String credentials =
              json("{'username':'writer1','password':'%s'}".formatted(Writer.PASSWORD));
          client.setTimeoutMs(30_000);
          client.ok("LOGIN", credentials);
          client.ok("SEND", json("{'to':'%s','text':'on we go'}".formatted(ROOM)));
        }
        servers.passed();
      }
    }
  }

  @Tag("nightly")
  @Test
  void supervisedServerRestartsAndBecomesThePreferredPrimaryAgain() throws Exception {
    try (ServerProcesses servers =
        ServerProcesses.create(
            3, ServerProcesses.LONG_ELECTION_TIMEOUT, "primary.preference=lowest")) {
      Path log = servers.workDirectory().resolve("supervise.log");
      Process supervisor =
          Commands.start(servers, "supervise").redirectOutput(log.toFile()).start();
      try {
        servers.awaitPrimary();
        long pid = pid(servers, 1);
        assertEquals(0, Commands.run(servers, "health", "1").status());
        ProcessHandle.of(pid).orElseThrow().destroyForcibly();
        ServerProcesses.await("server 1 restarts", () -> pid(servers, 1) != pid);
        assertEquals(0, Commands.run(servers, "health", "1", "--wait", "2m").status());
        ServerProcesses.await("the preferred server is primary", () -> servers.awaitPrimary() == 1);
      } finally {
        supervisor.destroy();
        assertTrue(supervisor.waitFor(ServerProcesses.TIMEOUT_SECONDS, TimeUnit.SECONDS));
      }
      assertEquals(0, supervisor.exitValue());
      String output = Files.readString(log);
      assertTrue(output.contains("server 1 ended with exit status 137"), output);
      assertEquals(
          1, Commands.run(servers, "health", "1", "--live").status(), "all servers were stopped");
      for (int number : servers.all()) {
        assertFalse(Files.exists(servers.directory(number).resolve("pid")));
      }
      servers.passed();
    }
  }

  @Tag("nightly")
  @Test
  void supervisorReplacesAServerWithALostDiskAndStartsItsSuccessorAfterARestart() throws Exception {
    try (ServerProcesses servers =
        ServerProcesses.create(3, ServerProcesses.LONG_ELECTION_TIMEOUT)) {
      Path log = servers.workDirectory().resolve("supervise.log");
      Process supervisor =
          Commands.start(servers, "supervise", "--replace-after", "10s")
              .redirectOutput(log.toFile())
              .start();
      try {
        servers.awaitPrimary();
        servers.awaitVoters(List.of(1, 2, 3), List.of(1, 2));
        long pid = pid(servers, 3);
        ProcessHandle.of(pid).orElseThrow().destroyForcibly();
        ServerFailureIT.deleteRecursively(servers.directory(3));
        servers.awaitVoters(List.of(1, 2, 4), List.of(1, 2));

        // With outdated numbers for its peers, an empty server is never rejected.
        Path file = servers.file(1);
        Files.writeString(
            file,
            Files.readString(file)
                .replace("server.1=", "server.5=")
                .replace("server.4=", "server.6="));
        // It would not start if only unlisted servers had data on this machine.
        Files.createSymbolicLink(servers.directory(5), servers.directory(1));
        ProcessHandle.of(pid(servers, 2)).orElseThrow().destroyForcibly();
        ServerFailureIT.deleteRecursively(servers.directory(2));
        servers.awaitVoters(List.of(1, 4, 7), List.of(1));
      } finally {
        supervisor.destroy();
        assertTrue(supervisor.waitFor(ServerProcesses.TIMEOUT_SECONDS, TimeUnit.SECONDS));
      }
      String output = Files.readString(log);
      assertTrue(output.contains("server 3 stayed down and was replaced by server 4"), output);

      // The old numbers select the successors, and `health --wait` needs all three servers.
      Process restarted =
          Commands.start(servers, "supervise", "1", "2", "3", "--replace-after", "10s")
              .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
              .start();
      try {
        Commands.ok(servers, "health", "4", "--wait", "2m");
      } finally {
        restarted.destroy();
        assertTrue(restarted.waitFor(ServerProcesses.TIMEOUT_SECONDS, TimeUnit.SECONDS));
      }
      servers.passed();
    }
  }

  private static long pid(ServerProcesses servers, int number) throws IOException {
    return Long.parseLong(
        Files.readAllLines(servers.directory(number).resolve("pid")).getFirst().strip());
  }
}
