package holdfast.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.operate.RestoreTrial;
import holdfast.storage.snapshot.StateFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/// Backups by the clock.
final class DailyBackupTest {
  @TempDir Path folder;

  private static List<Path> files(Path folder) throws Exception {
    try (Stream<Path> files = Files.list(folder)) {
      return files.toList();
    }
  }

  @Test
  void oneServerMakesTheFirstBackupAtOnceAndItCanBeTried() throws Exception {
    Path backups = Files.createDirectory(folder.resolve("backups"));
    try (TestServers servers =
        TestServers.start(folder, 3, "backup.dir=backups", "backup.keep=2")) {
      try (RawClient client = servers.client(1)) {
        Optional<JsonNode> maker = Optional.empty();
        while (maker.isEmpty()) {
          maker =
              client
                  .ok("STATUS", "{}")
                  .path("servers")
                  .valueStream()
                  .filter(row -> row.path("last_backup").asLong() > 0)
                  .findAny();
        }
        assertEquals("BACKUP", maker.get().path("role").asString());
      }
    }
    List<Path> made = files(backups);
    assertEquals(1, made.size(), made.toString());
    StateFile backup = StateFile.verified(made.getFirst());
    assertEquals(List.of(), RestoreTrial.run(backup, backups).faults());
    assertEquals(made, files(backups));
  }

  @Test
  void theBackupGetsTheFilesOfMessagesAndLosesThoseThatNoBackupNames() throws Exception {
    String id;
    try (TestServers servers = TestServers.start(folder, 1)) {
      TestServers.Person alice = servers.person("alice");
      try (RawClient client = servers.as(alice, 1)) {
        id = FileClient.send(client, "@" + alice.name(), FileClient.picture(1_000));
      }
    }
    Path backups = folder.resolve("backups");
    Path shard = Files.createDirectories(backups.resolve("files/00"));
    Path outdated =
        Files.writeString(shard.resolve("0".repeat(32) + "-2-1-" + "0".repeat(64)), "x");
    List<Integer> ports = FreePorts.take(2);
    try (TestServers servers = TestServers.startAt(folder, ports, "backup.dir=backups");
        RawClient client = servers.client(1)) {
      while (Files.exists(outdated)) {
        client.ok("STATUS", "{}");
      }
    }
    assertTrue(FileClient.copyIn(backups, id).isPresent());
  }
}
