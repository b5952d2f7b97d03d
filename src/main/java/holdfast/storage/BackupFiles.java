package holdfast.storage;

import holdfast.chat.model.Attachment;
import holdfast.chat.model.StoredFile;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.FilesColumn;
import holdfast.storage.sqlite.SpareSpace;
import holdfast.storage.sqlite.Sqlite;
import java.io.IOException;
import java.nio.file.AccessMode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// Finds, verifies, copies and prunes the uploaded files that a backup or a restored database
/// refers to.
public final class BackupFiles {
  private static final int CACHE_KIB = 1024;

  private BackupFiles() {}

  /// Returns the directory in which the `backup` command stores the uploaded files of `backup` by
  /// default.
  public static FileDirectory beside(Path backup) {
    return new FileDirectory(
        backup.resolveSibling(backup.getFileName() + "." + FileDirectory.NAME));
  }

  /// Returns the two directories that may hold the uploaded files of `backup`: the backup's own
  /// directory (see `beside`), and the directory shared by all daily backups.
  public static List<FileDirectory> directoriesOf(Path backup) {
    return List.of(beside(backup), FileDirectory.in(backup.toAbsolutePath().getParent()));
  }

  /// Returns the files that have no intact copy in any source. Reads each file to verify it.
  public static List<StoredFile> missing(List<StoredFile> files, List<FileDirectory> sources)
      throws IOException {
    List<StoredFile> missing = new ArrayList<>();
    for (StoredFile file : files) {
      boolean isPresent = false;
      for (FileDirectory source : sources) {
        isPresent = isPresent || source.isIntact(file);
      }
      if (!isPresent) {
        missing.add(file);
      }
    }
    return missing;
  }

  /// Returns the files that the messages in `database` refer to. No server may be using the
  /// database.
  public static List<StoredFile> referencedBy(Path database) throws IOException {
    // Check access first, because SQLite's error would not say why the file cannot be opened.
    database.getFileSystem().provider().checkAccess(database, AccessMode.READ);
    try (Sqlite sqlite = Sqlite.openReadOnly(database, CACHE_KIB)) {
      if (sqlite.number("SELECT count(*) FROM sqlite_master WHERE name = 'file'") == 0) {
        return List.of();
      }
      return sqlite
          .prepare("SELECT files FROM message WHERE id IN (SELECT id FROM file)")
          .list(row -> Attachment.stored(FilesColumn.decode(row.getString(1))))
          .stream()
          .flatMap(List::stream)
          .toList();
    } catch (DiskFailedException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  /// The cluster that a backup was taken from.
  public record Origin(String clusterId, boolean hasAccounts) {}

  /// Reads the origin of a backup without verifying it. Returns empty if it cannot be read.
  public static Optional<Origin> originOf(Path backup) {
    try (Sqlite sqlite = Sqlite.openReadOnly(backup, CACHE_KIB)) {
      return sqlite
          .prepare("SELECT cluster_id, EXISTS (SELECT 1 FROM account) FROM state")
          .list(row -> new Origin(row.getString(1), row.getBoolean(2)))
          .stream()
          .findFirst();
    } catch (DiskFailedException e) {
      return Optional.empty();
    }
  }

  /// Copies each of `files` to `target`, unless `target` already has it. Each file is taken from
  /// the first source that has an intact copy. Returns the files that are still missing from
  /// `target`.
  ///
  /// @throws IOException if copying fails, or would leave less than `reserveBytes` free
  public static List<StoredFile> collect(
      List<StoredFile> files, List<FileDirectory> sources, FileDirectory target, long reserveBytes)
      throws IOException {
    List<StoredFile> missing = new ArrayList<>();
    SpareSpace space = new SpareSpace(target.root().getParent());
    for (StoredFile file : files) {
      boolean isPresent = target.has(file);
      if (!isPresent && space.bytes() + SpareSpace.RESERVE_BYTES - reserveBytes < file.size()) {
        throw new IOException("no space left for the files in " + target.root());
      }
      for (FileDirectory source : sources) {
        isPresent = isPresent || target.copyFrom(source, file);
      }
      if (!isPresent) {
        missing.add(file);
      }
    }
    target.syncAll();
    return missing;
  }

  /// Deletes those of `files` that none of `backups` refers to. Deletes nothing if any backup
  /// cannot be read.
  public static void prune(FileDirectory directory, List<StoredFile> files, List<Path> backups)
      throws IOException {
    Set<StoredFile> referenced = new HashSet<>();
    for (Path backup : backups) {
      referenced.addAll(referencedBy(backup));
    }
    for (StoredFile file : files) {
      if (!referenced.contains(file)) {
        directory.delete(file);
      }
    }
  }
}
