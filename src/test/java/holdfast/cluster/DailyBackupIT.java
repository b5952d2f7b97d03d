package holdfast.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.protocol.RawClient;
import holdfast.storage.restore.StateFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Tests the daily backup of a server that has been down.
@Tag("slow")
final class DailyBackupIT {
  private static final int MESSAGES = 500;
  private static final int MESSAGE_BYTES = 4_000;

  /// At this bandwidth, the returning server needs several seconds to catch up.
  private static final long BYTES_PER_SECOND = 300_000;

  @Test
  void laggingServerCatchesUpBeforeItMakesTheBackup() throws Exception {
    try (ServerProcesses servers =
        ServerProcesses.createWithProxies(
            3, ServerProcesses.LONG_ELECTION_TIMEOUT, ServerProcesses.FAST_WRITES)) {
      servers.startAll();
      int primary = servers.awaitPrimary();
      servers.awaitVoters(servers.all(), servers.all());
      int lagging = servers.allBut(primary).getFirst();
      servers.kill(lagging);
      sendMessages(servers.clientPort(primary));

      Path backups = Files.createDirectories(servers.workDirectory().resolve("backups"));
      servers.configure(
          lagging,
          ServerProcesses.LONG_ELECTION_TIMEOUT,
          ServerProcesses.FAST_WRITES,
          "backup.dir=" + backups);
      servers.throttle(lagging, BYTES_PER_SECOND);
      servers.start(lagging);
      ServerProcesses.await("the backup", () -> !completeBackups(backups).isEmpty());
      assertEquals(MESSAGES, StateFile.verified(completeBackups(backups).getFirst()).messages());
      servers.passed();
    }
  }

  private static void sendMessages(int port) throws IOException {
    try (RawClient client = RawClient.connect(port)) {
      String credentials = "{'username':'alice','password':'%s'}".formatted(Writer.PASSWORD);
      client.ok("REGISTER", credentials);
      client.ok("LOGIN", credentials);
      for (int i = 0; i < MESSAGES; i++) {
        client.ok("SEND", "{'to':'@alice','text':'%s'}".formatted("x".repeat(MESSAGE_BYTES)));
        client.discardEvents();
      }
    }
  }

  private static List<Path> completeBackups(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.filter(file -> file.toString().matches(".*[0-9]\\.backup")).toList();
    }
  }
}
