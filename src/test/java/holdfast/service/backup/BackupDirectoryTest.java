package holdfast.service.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.config.ServerConfig.BackupConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests which daily backups are kept.
final class BackupDirectoryTest {
  @TempDir Path directory;

  @Test
  void supersededIncompleteBackupsDoNotDisplaceThoseOfEarlierDays() throws IOException {
    Path newest = Files.createFile(directory.resolve("chat-20261222-070000.incomplete.backup"));
    Files.createFile(directory.resolve("chat-20261222-050000.incomplete.backup"));
    Files.createFile(directory.resolve("chat-20261222-030000.incomplete.backup"));
    Path yesterday = Files.createFile(directory.resolve("chat-20261221-230000.incomplete.backup"));
    Path before = Files.createFile(directory.resolve("chat-20261220-030000.backup"));
    Files.createFile(directory.resolve("chat-20261219-030000.backup"));
    BackupDirectory backups = new BackupDirectory(new BackupConfig(directory, 3, 3), "chat");

    backups.prune(Instant.parse("2026-12-22T03:00:00Z"), "cluster");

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
    BackupDirectory backups = new BackupDirectory(new BackupConfig(directory, 3, 1), "chat");

    backups.prune(Instant.parse("2026-12-22T03:00:00Z"), "cluster");

    assertEquals(
        List.of(newest, complete),
        backups.newestFirst().stream().map(BackupDirectory.Backup::file).toList());
  }
}
