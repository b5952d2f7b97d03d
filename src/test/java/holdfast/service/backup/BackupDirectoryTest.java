package holdfast.service.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.model.Digest;
import holdfast.chat.model.StoredFile;
import holdfast.config.ServerConfig.BackupConfig;
import holdfast.replication.log.ServerId;
import holdfast.storage.FileDirectory;
import holdfast.storage.restore.BackupChecksum;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests which daily backups are kept.
final class BackupDirectoryTest {
  private static final InstantSource CLOCK =
      InstantSource.fixed(Instant.parse("2026-12-22T08:00:00Z"));

  @TempDir Path directory;

  private static void prune(BackupDirectory backups, int keep) throws IOException {
    backups.prune(
        new BackupExpiry("cluster", keep, new BackupSchedule(new ServerId(1), 3, 0)),
        new BackupExpiry.Elsewhere(Set.of(), 0),
        false);
  }

  private static Path writeChecksum(Path backup) throws IOException {
    byte[] hash = Digest.sha256().digest(Files.readAllBytes(backup));
    return Files.writeString(BackupChecksum.fileOf(backup), HexFormat.of().formatHex(hash));
  }

  @Test
  void linkedFilesBecomeCopiesOnceTheyFit() throws IOException {
    byte[] content = {1, 2, 3};
    String hash = HexFormat.of().formatHex(Digest.sha256().digest(content));
    StoredFile file = StoredFile.ofKey("0".repeat(32) + "-2-3-" + hash).orElseThrow();
    FileDirectory uploads = FileDirectory.in(directory.resolve("data"));
    Files.createDirectories(uploads.path(file).getParent());
    Files.write(uploads.path(file), content);
    FileDirectory files = FileDirectory.in(directory);
    assertEquals(0, files.linkAll(uploads, List.of(file)));
    BackupDirectory backups = new BackupDirectory(new BackupConfig(directory, 3, 1), "chat", CLOCK);

    assertEquals(List.of(file), backups.separateFrom(uploads, Long.MAX_VALUE));
    assertEquals(new BackupDirectory.Usage(0, 0), backups.usage(uploads));
    assertEquals(List.of(), backups.separateFrom(uploads, 0));
    assertEquals(new BackupDirectory.Usage(3, 0), backups.usage(uploads));

    Files.write(uploads.path(file), new byte[3]);
    assertTrue(files.isIntact(file));
    uploads.delete(file);
    assertEquals(new BackupDirectory.Usage(3, 3), backups.usage(uploads));
  }

  @Test
  void supersededIncompleteBackupsDoNotDisplaceThoseOfEarlierDays() throws IOException {
    Path newest = Files.createFile(directory.resolve("chat-20261222-070000.incomplete.backup"));
    Files.createFile(directory.resolve("chat-20261222-050000.incomplete.backup"));
    Files.createFile(directory.resolve("chat-20261222-030000.incomplete.backup"));
    Path yesterday = Files.createFile(directory.resolve("chat-20261221-230000.incomplete.backup"));
    Path before = Files.createFile(directory.resolve("chat-20261220-030000.backup"));
    Files.createFile(directory.resolve("chat-20261219-030000.backup"));
    Path kept = writeChecksum(before);
    Path rotated = Files.createFile(directory.resolve("chat-20261219-030000.backup.sha256"));
    BackupDirectory backups = new BackupDirectory(new BackupConfig(directory, 3, 3), "chat", CLOCK);

    prune(backups, 3);

    assertTrue(Files.exists(kept));
    assertTrue(Files.notExists(rotated));
    assertEquals(
        List.of(newest, yesterday, before),
        backups.newestFirst().stream().map(BackupDirectory.Backup::file).toList());
  }

  @Test
  void theNewestCompleteBackupOutlastsAnyNumberOfIncompleteOnes() throws IOException {
    Path newest = Files.createFile(directory.resolve("chat-20261222-030000.incomplete.backup"));
    Files.createFile(directory.resolve("chat-20261221-030000.incomplete.backup"));
    Path complete = Files.createFile(directory.resolve("chat-20261220-030000.backup"));
    Files.createFile(directory.resolve("chat-20261219-030000.backup"));
    BackupDirectory backups = new BackupDirectory(new BackupConfig(directory, 3, 1), "chat", CLOCK);

    prune(backups, 1);

    assertEquals(
        List.of(newest, complete),
        backups.newestFirst().stream().map(BackupDirectory.Backup::file).toList());
  }

  @Test
  void aSkippedDayTakesOneBackupHoweverManyServersStartOnIt() throws IOException {
    for (int day = 1; day <= 7; day++) {
      Files.createFile(directory.resolve("chat-2026120%d-030000.backup".formatted(day)));
    }
    for (int day = 0; day < 2; day++) {
      InstantSource clock = InstantSource.offset(CLOCK, Duration.ofDays(day));
      for (int start = 0; start < 3; start++) {
        BackupDirectory backups =
            new BackupDirectory(new BackupConfig(directory, 3, 7), "chat", clock);
        backups.prune(
            new BackupExpiry("cluster", 7, new BackupSchedule(new ServerId(1), 3, 0)),
            new BackupExpiry.Elsewhere(Set.of(), 0),
            true);
        assertEquals(6 - day, backups.newestFirst().size());
      }
    }
  }

  @Test
  void skippedDaysKeepTheLastIntactBackupIfTheNewestIsCorrupt() throws IOException {
    for (int day = 1; day <= 7; day++) {
      writeChecksum(
          Files.createFile(directory.resolve("chat-2026120%d-030000.backup".formatted(day))));
    }
    Path corrupt = directory.resolve("chat-20261207-030000.backup");
    AtomicReference<Instant> now = new AtomicReference<>(CLOCK.instant());
    BackupDirectory backups =
        new BackupDirectory(new BackupConfig(directory, 3, 7), "chat", now::get);

    for (int day = 0; day < 10; day++) {
      backups.prune(
          new BackupExpiry("cluster", 7, new BackupSchedule(new ServerId(1), 3, 0)),
          new BackupExpiry.Elsewhere(Set.of(), 0),
          true);
      Files.writeString(corrupt, "changed after it was first verified");
      now.set(now.get().plus(Duration.ofDays(1)));
    }

    assertEquals(
        List.of(directory.resolve("chat-20261206-030000.backup")),
        backups.newestFirst("cluster").stream().map(BackupDirectory.Backup::file).toList());
    assertTrue(Files.exists(corrupt));
  }

  @Test
  void backupThatCannotBeReadIsNeverDeleted() throws IOException {
    Path newest = Files.createFile(directory.resolve("chat-20261222-030000.backup"));
    Path unreadable =
        Files.createSymbolicLink(
            directory.resolve("chat-20261219-030000.backup"), directory.resolve("not mounted"));
    BackupDirectory backups = new BackupDirectory(new BackupConfig(directory, 3, 1), "chat", CLOCK);

    try {
      prune(backups, 1);
    } catch (IOException e) {
      // Attached files are not pruned while it is unknown which of them a backup refers to.
    }

    assertEquals(
        List.of(newest, unreadable),
        backups.newestFirst().stream().map(BackupDirectory.Backup::file).toList());
  }

  @Test
  void backupFromAWrongClockNeitherCountsAsTheNewestNorDisplacesOthers() throws IOException {
    Path future = Files.createFile(directory.resolve("chat-20270601-030000.backup"));
    Path today = Files.createFile(directory.resolve("chat-20261222-030000.backup"));
    BackupDirectory backups = new BackupDirectory(new BackupConfig(directory, 3, 1), "chat", CLOCK);

    prune(backups, 1);

    assertEquals(
        List.of(today), backups.newestFirst().stream().map(BackupDirectory.Backup::file).toList());
    assertTrue(Files.exists(future));
  }
}
