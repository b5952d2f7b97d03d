package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.command.HoldfastCommand;
import holdfast.config.ServerConfig;
import holdfast.operate.RestoreTrial;
import holdfast.replication.log.ServerId;
import holdfast.server.Server;
import holdfast.storage.restore.BackupChecksum;
import holdfast.storage.restore.StateFile;
import holdfast.util.Processes;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/// Tests scheduled daily backups.
final class DailyBackupTest {
  @TempDir Path tempDir;

  private static List<Path> files(Path tempDir) throws Exception {
    try (Stream<Path> files = Files.list(tempDir)) {
      return files.sorted().toList();
    }
  }

  /// Waits until a server reports a backup, and returns that server's row of STATUS.
  private static JsonNode awaitBackup(TestServers servers) throws IOException {
    try (RawClient client = servers.client(1)) {
      Callable<Optional<JsonNode>> withBackup =
          () ->
              client
                  .ok("STATUS", "{}")
                  .path("servers")
                  .valueStream()
                  .filter(row -> row.path("last_backup").asLong() > 0)
                  .findAny();
      return await().until(withBackup, Optional::isPresent).orElseThrow();
    }
  }

  /// Each server has its own directory. A server also reports the backups that others have put into
  /// a shared one, so STATUS would not tell which server made the backup.
  @Test
  void thePrimaryLeavesTheBackupToAnotherServer() throws Exception {
    try (TestServers servers =
        TestServers.start(tempDir, 3, "backup.dir=backups-" + TestServers.SERVER_NUMBER)) {
      assertEquals("BACKUP", awaitBackup(servers).path("role").asString());
    }
  }

  @Test
  void oneServerMakesTheFirstBackupImmediatelyAndItIsRestorable() throws Exception {
    Path backups = Files.createDirectory(tempDir.resolve("backups"));
    try (TestServers servers =
        TestServers.start(tempDir, 3, "backup.dir=backups", "backup.keep=2")) {
      awaitBackup(servers);
    }
    List<Path> made = files(backups);
    assertEquals(List.of(made.getFirst(), BackupChecksum.fileOf(made.getFirst())), made);
    StateFile backup = StateFile.verified(made.getFirst());
    assertEquals(List.of(), RestoreTrial.run(backup, backups).faults());
    assertEquals(made, files(backups));
    assertFalse(BackupChecksum.compare(made.getFirst()).failed());
  }

  @Test
  void backupsAreInTheDataDirectoryUnlessTheyAreOff() throws Exception {
    TestServers.start(tempDir, 1).close();
    Path file = tempDir.resolve("servers.properties");
    assertEquals(
        Optional.empty(), ServerConfig.load(file, Map.of(), List.of("backup.dir=off")).backups());
    ServerConfig config =
        ServerConfig.load(file, Map.of(), List.of("http.address=off", "web.address=off"));
    try (Server _ = Processes.withoutForks(() -> Server.start(config, new ServerId(1)))) {
      Path backups = tempDir.resolve("data/backups");
      await().until(() -> Files.exists(backups) && dailyBackups(backups).size() == 1);
    }
  }

  @Test
  void backupCopiesAttachmentsAndDeletesUnreferencedFiles() throws Exception {
    String id = sendImage();
    Path backups = tempDir.resolve("backups");
    Path shard = Files.createDirectories(backups.resolve("files/00"));
    Path outdated =
        Files.writeString(shard.resolve("0".repeat(32) + "-2-1-" + "0".repeat(64)), "x");
    List<Integer> ports = FreePorts.take(2);
    try (TestServers servers = TestServers.startAt(tempDir, ports, "backup.dir=backups");
        RawClient client = servers.client(1)) {
      await()
          .until(() -> {
            client.ok("STATUS", "{}");
            return Files.notExists(outdated);
          });
    }
    assertTrue(FileClient.copyIn(backups, id).isPresent());
  }

  @Test
  void theBackupOfASingleServerHasItsOwnCopyOfAFile() throws Exception {
    String id = sendImage();
    Path original = FileClient.copyIn(tempDir.resolve("data/server-1"), id).orElseThrow();
    try (TestServers servers = startWithBackups()) {
      awaitBackup(servers);
      Path copy = FileClient.copyIn(tempDir.resolve("backups"), id).orElseThrow();
      await().until(() -> !Files.isSameFile(original, copy));
      assertEquals(-1, Files.mismatch(original, copy));
    }
  }

  @Test
  void theNextBackupReplacesACorruptCopyOfAFile() throws Exception {
    String id = sendImage();
    Path original = FileClient.copyIn(tempDir.resolve("data/server-1"), id).orElseThrow();
    Path copy =
        tempDir.resolve("backups").resolve(tempDir.resolve("data/server-1").relativize(original));
    byte[] flipped = Files.readAllBytes(original);
    flipped[flipped.length / 2] ^= 1;
    Files.createDirectories(copy.getParent());
    Files.write(copy, flipped);
    try (TestServers servers = startWithBackups()) {
      awaitBackup(servers);
      assertEquals(-1, Files.mismatch(original, copy));
    }
  }

  @Test
  void statusNamesACorruptBackupEvenIfANewerOneIsIntact() throws Exception {
    Path backups = Files.createDirectory(tempDir.resolve("backups"));
    Path corrupt = Files.createFile(backups.resolve("holdfast-20200101-030000.backup"));
    Files.writeString(BackupChecksum.fileOf(corrupt), "0".repeat(64));
    Path intact = Files.createFile(backups.resolve("holdfast-20200102-030000.backup"));
    // A checksum that cannot be read proves nothing about its backup.
    Files.createDirectory(BackupChecksum.fileOf(intact));
    try (TestServers servers = startWithBackups();
        RawClient client = servers.client(1)) {
      await().until(() -> status().contains(corrupt.getFileName().toString()));
      JsonNode status = client.ok("STATUS", "{}");
      assertTrue(status.path("conditions").findValuesAsString("code").contains("BACKUP_CORRUPT"));
      assertFalse(status.toString().contains(intact.getFileName().toString()), status::toString);
    }
  }

  @Test
  void oldBackupsExpireOnTheServersThatDidNotMakeTheNewOne() throws Exception {
    List<Path> oldest = new ArrayList<>();
    List<Path> kept = new ArrayList<>();
    for (int server = 1; server <= 3; server++) {
      Path backups = Files.createDirectory(tempDir.resolve("backups-" + server));
      oldest.add(Files.createFile(backups.resolve("holdfast-20200101-030000.backup")));
      kept.add(Files.createFile(backups.resolve("holdfast-20200102-030000.backup")));
    }
    try (TestServers _ =
        TestServers.start(
            tempDir, 3, "backup.dir=backups-" + TestServers.SERVER_NUMBER, "backup.keep=2")) {
      await().until(() -> oldest.stream().allMatch(Files::notExists));
    }
    assertTrue(kept.stream().allMatch(Files::exists));
  }

  @Tag("slow")
  @Test
  void incompleteBackupIsReportedAcrossRestartsUntilItIsComplete() throws Exception {
    String id = sendImage();
    Path original = FileClient.copyIn(tempDir.resolve("data/server-1"), id).orElseThrow();
    Path away = Files.move(original, tempDir.resolve("away"));
    for (int start = 0; start < 2; start++) {
      try (TestServers servers = startWithBackups();
          RawClient client = servers.client(1)) {
        await().until(() -> warning(client).contains(".incomplete.backup lacks 1 files"));
        assertEquals(0, lastBackup(client));
      }
    }
    Path backups = tempDir.resolve("backups");
    List<Path> incomplete = dailyBackups(backups);
    assertEquals(1, incomplete.size(), incomplete.toString());

    // Completing the backup must not hide a mismatch.
    String otherHash = "0".repeat(64);
    Files.writeString(BackupChecksum.fileOf(incomplete.getFirst()), otherHash + "  name\n");
    Files.move(away, original);
    Path complete = Path.of(incomplete.getFirst().toString().replace(".incomplete.", "."));
    // The server then finds the mismatch, and makes another backup. Names differ by the second.
    long writtenMs = Files.getLastModifiedTime(incomplete.getFirst()).toMillis();
    await().until(() -> System.currentTimeMillis() > writtenMs + 1000);
    try (TestServers servers = startWithBackups();
        RawClient client = servers.client(1)) {
      await().until(() -> dailyBackups(backups).size() == 2);
      await().until(() -> !files(backups).toString().contains(".incomplete."));
      await().until(() -> lastBackup(client) > 0 && !warning(client).contains("lacks"));
      await().until(() -> warning(client).contains(complete.toString()));
    }
    Path checksum = BackupChecksum.fileOf(complete);
    assertEquals(otherHash + "  " + complete.getFileName() + "\n", Files.readString(checksum));
    Path next = dailyBackups(backups).getLast();
    assertEquals(
        Set.of(complete, checksum, next, BackupChecksum.fileOf(next), backups.resolve("files")),
        Set.copyOf(files(backups)));
    assertTrue(FileClient.copyIn(backups, id).isPresent());
  }

  @Tag("slow")
  @Test
  void unreadableForeignBackupPreventsFileDeletionButNotTheDailyBackup() throws Exception {
    String id = sendImage();
    Path backups = tempDir.resolve("backups");
    Path shard = Files.createDirectories(backups.resolve("files/00"));
    Path possiblyReferenced =
        Files.writeString(shard.resolve("0".repeat(32) + "-2-1-" + "0".repeat(64)), "x");
    Files.writeString(backups.resolve("monday.backup"), "no database");
    try (TestServers servers = startWithBackups();
        RawClient client = servers.client(1)) {
      await().until(() -> lastBackup(client) > 0 && warning(client).contains("monday.backup"));
      assertFalse(warning(client).contains("lacks files"));
      String status = status();
      assertTrue(status.contains("monday.backup") && !status.contains("same disk"), status);
    }
    assertTrue(FileClient.copyIn(backups, id).isPresent());
    assertTrue(Files.exists(possiblyReferenced));
  }

  @Tag("slow")
  @Test
  void aNewInstallationMakesItsOwnBackupAndKeepsTheLastOneOfTheLostCluster() throws Exception {
    String id = sendImage();
    Path backups = tempDir.resolve("backups");
    try (TestServers servers = startWithBackups();
        RawClient client = servers.client(1)) {
      await().until(() -> lastBackup(client) > 0);
    }
    Path made = dailyBackups(backups).getFirst();
    Path older = Files.copy(made, backups.resolve("holdfast-20200101-030000.backup"));
    Path last = Files.move(made, backups.resolve("holdfast-20200102-030000.backup"));
    Path reinstalled = Files.createDirectory(tempDir.resolve("reinstalled"));
    try (TestServers _ =
        TestServers.start(reinstalled, 1, "backup.dir=" + backups, "backup.keep=1")) {
      await().until(() -> Files.notExists(older));
    }
    assertTrue(Files.exists(last));
    assertEquals(2, dailyBackups(backups).size());
    assertTrue(FileClient.copyIn(backups, id).isPresent());
  }

  @Test
  void statusReportsBackupsOnTheDataDiskWithoutAWarning() throws Exception {
    try (TestServers servers = startWithBackups();
        RawClient client = servers.client(1)) {
      await().until(() -> lastBackup(client) > 0);
      await().until(() -> status().contains("same disk"));
      assertFalse(warning(client).contains("backup"));
    }
  }

  private String status() {
    StringWriter output = new StringWriter();
    HoldfastCommand.commandLine()
        .setOut(new PrintWriter(output))
        .execute(
            "status",
            "--config=" + tempDir.resolve("servers.properties"),
            "--set=backup.dir=backups");
    return output.toString().replaceAll("\\s+", " ");
  }

  private static List<Path> dailyBackups(Path directory) throws Exception {
    return files(directory).stream().filter(file -> file.toString().endsWith(".backup")).toList();
  }

  /// Creates the data directory of a single server that stores one image. Returns the id of the
  /// image.
  private String sendImage() throws Exception {
    try (TestServers servers = TestServers.start(tempDir, 1)) {
      TestServers.TestUser alice = servers.newUser("alice");
      try (RawClient client = servers.as(alice, 1)) {
        return FileClient.send(client, "@" + alice.name(), FileClient.image(1_000));
      }
    }
  }

  private TestServers startWithBackups() throws Exception {
    return TestServers.start(tempDir, 1, "backup.dir=backups");
  }

  private static String warning(RawClient client) throws IOException {
    return client.ok("STATUS", "{}").path("warning").asString("");
  }

  private static long lastBackup(RawClient client) throws IOException {
    return client.ok("STATUS", "{}").path("servers").path(0).path("last_backup").asLong(0);
  }
}
