package holdfast.cluster;

import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import holdfast.api.ConditionCode;
import holdfast.protocol.RawClient;
import holdfast.util.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Servers 1 and 2 are rolled back, and elect a primary before server 3 starts.
@Tag("slow")
final class RolledBackMajorityIT {
  private static final List<Integer> MAJORITY = List.of(1, 2);
  private static final String ANN = "{'username':'ann','password':'correct horse'}";

  @Test
  void statusNamesTheOnlyCopyUntilItIsRestored() throws Exception {
    try (ServerProcesses servers =
        ServerProcesses.create(3, ServerProcesses.LONG_ELECTION_TIMEOUT, "request.timeout=30s")) {
      servers.startAll();
      servers.awaitPrimary();
      for (int number : MAJORITY) {
        servers.signal(number, "STOP");
        copy(servers.directory(number), snapshot(servers, number));
        servers.signal(number, "CONT");
      }
      servers.awaitPrimary();
      try (RawClient ann = RawClient.connect(servers.clientPort(3))) {
        ann.ok("REGISTER", ANN, "'ack':'all'");
        ann.ok("LOGIN", ANN);
        ann.ok("SEND", "{'to':'@ann','text':'only on server 3'}", "'request_id':'1'");
      }
      long lostTerm = servers.term(3);
      servers.kill(1);
      servers.kill(2);
      servers.signal(3, "TERM");
      servers.awaitExit(3);
      for (int number : MAJORITY) {
        Directories.deleteRecursively(servers.directory(number));
        Files.move(snapshot(servers, number), servers.directory(number));
      }
      startMajority(servers);
      // Elections after the snapshots would let server 3 win, so pass their terms.
      while (servers.term(1) <= lostTerm) {
        servers.kill(1);
        servers.kill(2);
        startMajority(servers);
      }
      try (RawClient bob = RawClient.connect(servers.clientPort(1))) {
        bob.ok("REGISTER", "{'username':'bob','password':'correct horse'}");
      }
      servers.start(3);
      assertEquals(4, servers.awaitExit(3));
      awaitError(servers);
      // This write commits after the record of the loss.
      try (RawClient other = RawClient.connect(servers.clientPort(1))) {
        other.ok("REGISTER", "{'username':'carol','password':'correct horse'}");
      }

      servers.kill(1);
      servers.kill(2);
      startMajority(servers);
      awaitError(servers);
      Commands.Result status = Commands.run(servers, "status");
      String text = status.text().replaceAll("\\s+", " ");
      assertEquals(1, status.status(), text);
      assertMentions(text, "server 3 has acknowledged writes", "restore");
      assertFalse(text.contains("replace 3"), text);

      servers.kill(1);
      servers.kill(2);
      Commands.ok(servers, "restore", servers.directory(3).toString(), "--members=file", "--yes");
      servers.startAll();
      int primary = servers.awaitPrimary();
      try (RawClient ann = RawClient.connect(servers.clientPort(primary))) {
        ann.ok("LOGIN", ANN);
        assertMentions(ann.ok("HISTORY", "{'conversation':'@ann'}").toString(), "only on server 3");
      }
      assertFalse(reportsLoss(servers, primary));
      servers.passed();
    }
  }

  private static void startMajority(ServerProcesses servers) throws Exception {
    for (int number : MAJORITY) {
      servers.start(number);
    }
    servers.awaitPrimary(MAJORITY);
  }

  private static void awaitError(ServerProcesses servers) throws InterruptedException {
    ServerProcesses.await("the error", () -> reportsLoss(servers, 1) && reportsLoss(servers, 2));
  }

  private static boolean reportsLoss(ServerProcesses servers, int number) throws IOException {
    return servers
        .status(number)
        .findValuesAsString("code")
        .contains(ConditionCode.WRITES_LOST.name());
  }

  private static Path snapshot(ServerProcesses servers, int number) {
    return servers.workDirectory().resolve("snapshot-" + number);
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> all = Files.walk(from)) {
      for (Path path : all.toList()) {
        Files.copy(path, to.resolve(from.relativize(path)));
      }
    }
  }
}
