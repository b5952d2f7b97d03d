package holdfast.storage.sqlite;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;

/// A file of SQLite, opened a second time so that another thread can sync it.
///
/// Open a database before its connections and close it after them: when a process closes any
/// descriptor of a file, it loses all its locks on that file (POSIX).
public final class SyncedFile implements AutoCloseable {
  private final Path path;

  /// Not a FileChannel, which an interrupt would close.
  private final RandomAccessFile file;

  public SyncedFile(Path path) throws IOException {
    this.path = path;
    file = new RandomAccessFile(path.toFile(), "rw");
  }

  /// Waits until everything written is on disk (`fsync`). Must be called by one thread only: the
  /// system reports a failed write once per open file.
  public void sync() {
    try {
      file.getFD().sync();
    } catch (IOException e) {
      throw new DiskFailedException(path + " cannot be synced: " + e.getMessage(), e);
    }
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
