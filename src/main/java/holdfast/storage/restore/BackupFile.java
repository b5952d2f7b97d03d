package holdfast.storage.restore;

import holdfast.replication.log.SnapshotPart;
import holdfast.storage.snapshot.SnapshotBuilder;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.DiskFullException;
import holdfast.storage.sqlite.SpareSpace;
import holdfast.storage.sqlite.StoreException;
import holdfast.util.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/// Writes a backup: a file with the whole state of a cluster. The file gets its final name only
/// after it has been verified and fsynced. It contains password hashes, so only its owner may read
/// it.
public final class BackupFile {
  private BackupFile() {}

  /// Provides the parts of the copy.
  public interface Parts<E extends Exception> {
    /// Returns the part that follows the cursor passed as `reached`. Pass an empty cursor to get
    /// the first part.
    SnapshotPart after(String reached) throws E, IOException;
  }

  /// A listener for the progress of the copy.
  public interface Progress {
    void added(long bytes, long total);
  }

  /// Writes the backup to the temporary file `draft`, then renames it to `target`, which must be in
  /// the same directory. An existing `draft` is deleted first. Also writes the [BackupChecksum].
  public static <E extends Exception> StateFile write(
      Path draft, Path target, Parts<E> parts, Progress progress)
      throws E, IOException, StoreException {
    try {
      copy(draft, parts, progress);
      StateFile copied = StateFile.verified(draft);
      BackupChecksum.write(target, BackupChecksum.hash(draft));
      Files.move(draft, target, StandardCopyOption.ATOMIC_MOVE);
      DurableFiles.sync(target.toAbsolutePath().getParent());
      return copied.at(target);
    } catch (DiskFullException | DiskFailedException e) {
      throw new IOException(e.getMessage(), e);
    } finally {
      DataDirectory.delete(draft);
    }
  }

  private static <E extends Exception> void copy(Path draft, Parts<E> parts, Progress progress)
      throws E, IOException, StoreException {
    Path directory = draft.toAbsolutePath().getParent();
    try (SnapshotBuilder copy = SnapshotBuilder.disposable(draft, new SpareSpace(directory))) {
      SnapshotPart part;
      long syncedBytes = 0;
      do {
        part = parts.after(copy.reached());
        copy.add(part);
        long bytes = Files.size(draft);
        if (bytes - syncedBytes >= SnapshotBuilder.SYNC_BYTES) {
          DurableFiles.sync(draft);
          syncedBytes = bytes;
        }
        progress.added(bytes, part.bytes());
      } while (!part.last());
      copy.finish();
    }
  }
}
