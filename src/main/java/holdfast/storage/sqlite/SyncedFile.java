package holdfast.storage.sqlite;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;

/// A second descriptor of an SQLite file, which lets another thread fsync the file.
///
/// Open it before the database's connections, and close it after them: when a process closes any
/// descriptor of a file, it loses all its locks on that file (POSIX).
public final class SyncedFile implements AutoCloseable {
  private final Path path;

  /// The open file. A FileChannel is not used, because interrupting the thread would close it.
  private final RandomAccessFile file;

  public SyncedFile(Path path) throws IOException {
    this.path = path;
    file = new RandomAccessFile(path.toFile(), "rw");
  }

  /// Waits until all writes are on disk (`fsync`). Only one thread may call this method. The kernel
  /// reports a failed write only once per open file, so a second thread could miss the failure.
  public void sync() {
    try {
      file.getFD().sync();
    } catch (IOException e) {
      throw new DiskFailedException("fsync failed for " + path + ": " + e.getMessage(), e);
    }
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
