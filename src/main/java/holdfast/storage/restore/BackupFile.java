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
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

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
    try (ExecutorService background =
        Executors.newSingleThreadExecutor(
            Thread.ofPlatform().daemon().name("backup-file").factory())) {
      copy(draft, parts, progress, background);
      Future<String> hash = background.submit(() -> BackupChecksum.hash(draft));
      StateFile copied = StateFile.verified(draft);
      BackupChecksum.write(target, await(hash));
      Files.move(draft, target, StandardCopyOption.ATOMIC_MOVE);
      DurableFiles.sync(target.toAbsolutePath().getParent());
      return copied.at(target);
    } catch (DiskFullException | DiskFailedException e) {
      throw new IOException(e.getMessage(), e);
    } finally {
      DataDirectory.delete(draft);
    }
  }

  private static <E extends Exception> void copy(
      Path draft, Parts<E> parts, Progress progress, ExecutorService background)
      throws E, IOException, StoreException {
    Path directory = draft.toAbsolutePath().getParent();
    try (SnapshotBuilder copy = SnapshotBuilder.disposable(draft, new SpareSpace(directory))) {
      SnapshotPart part;
      long syncedBytes = 0;
      Future<Void> sync = CompletableFuture.completedFuture(null);
      do {
        part = parts.after(copy.reached());
        copy.add(part);
        long bytes = Files.size(draft);
        if (bytes - syncedBytes >= SnapshotBuilder.SYNC_BYTES) {
          // The kernel reports a failed write only once, so every fsync must be awaited.
          await(sync);
          sync =
              background.submit(() -> {
                DurableFiles.sync(draft);
                return null;
              });
          syncedBytes = bytes;
        }
        progress.added(bytes, part.bytes());
      } while (!part.last());
      await(sync);
      copy.finish();
    }
  }

  private static <T> T await(Future<T> task) throws IOException {
    try {
      return task.get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the backup was interrupted");
    } catch (ExecutionException e) {
      throw e.getCause() instanceof IOException failure ? failure : new IOException(e.getCause());
    }
  }
}
