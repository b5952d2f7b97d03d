package holdfast.service.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.config.ServerConfig.BackupConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests which daily backups are kept.
final class BackupDirectoryTest {
  private static final InstantSource CLOCK =
      InstantSource.fixed(Instant.parse("2026-12-22T08:00:00Z"));

  @TempDir Path directory;

  @Test
  void supersededIncompleteBackupsDoNotDisplaceThoseOfEarlierDays() throws IOException {
    Path newest = Files.createFile(directory.resolve("chat-20261222-070000.incomplete.backup"));
    Files.createFile(directory.resolve("chat-20261222-050000.incomplete.backup"));
    Files.createFile(directory.resolve("chat-20261222-030000.incomplete.backup"));
    Path yesterday = Files.createFile(directory.resolve("chat-20261221-230000.incomplete.backup"));
    Path before = Files.createFile(directory.resolve("chat-20261220-030000.backup"));
    Files.createFile(directory.resolve("chat-20261219-030000.backup"));
    Path kept = Files.createFile(directory.resolve("chat-20261220-030000.backup.sha256"));
    Path rotated = Files.createFile(directory.resolve("chat-20261219-030000.backup.sha256"));
    BackupDirectory backups = new BackupDirectory(new BackupConfig(directory, 3, 3), "chat", CLOCK);

    backups.prune(Instant.parse("2026-12-22T03:00:00Z"), "cluster");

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

    backups.prune(Instant.parse("2026-12-22T03:00:00Z"), "cluster");

    assertEquals(
        List.of(newest, complete),
        backups.newestFirst().stream().map(BackupDirectory.Backup::file).toList());
  }

  @Test
  void backupThatCannotBeReadIsNeverDeleted() throws IOException {
    Path newest = Files.createFile(directory.resolve("chat-20261222-030000.backup"));
    Path unreadable =
        Files.createSymbolicLink(
            directory.resolve("chat-20261219-030000.backup"), directory.resolve("not mounted"));
    BackupDirectory backups = new BackupDirectory(new BackupConfig(directory, 3, 1), "chat", CLOCK);

    try {
      backups.prune(Instant.parse("2026-12-22T03:00:00Z"), "cluster");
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

    backups.prune(Instant.parse("2026-12-22T03:00:00Z"), "cluster");

    assertEquals(
        List.of(today), backups.newestFirst().stream().map(BackupDirectory.Backup::file).toList());
    assertTrue(Files.exists(future));
  }
}
