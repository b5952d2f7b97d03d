package holdfast.storage.sqlite;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.function.Consumer;

/// The write-ahead log of a database whose connection does not sync its commits
/// (`synchronous=NORMAL`), so that they can be synced later, together. SQLite holds no locks on
/// this file that closing it here would drop.
///
/// Used by the replica thread. Other threads need a `Background` each, because the system reports a
/// failed write once per open file.
public final class WriteAheadLog implements AutoCloseable {
  private final Path path;
  private final Consumer<Commit> durable;

  /// Not a FileChannel, which an interrupt would close.
  private final RandomAccessFile file;

  private volatile Commit committed = new Commit(0, 0);

  /// The state of the database after a commit.
  ///
  /// @param sequence the database includes everything up to this record of the redo log
  /// @param appliedIndex its applied index
  public record Commit(long sequence, long appliedIndex) {}

  /// @param durable receives what a sync made durable, on the thread that synced
  WriteAheadLog(Path path, Consumer<Commit> durable) throws IOException {
    this.path = path;
    this.durable = durable;
    file = new RandomAccessFile(path.toFile(), "rw");
  }

  /// Records the latest commit.
  public void committed(Commit upTo) {
    committed = upTo;
  }

  /// Waits until everything committed is on disk (`fsync`). Returns true.
  public boolean sync() {
    sync(file);
    return true;
  }

  private Commit sync(RandomAccessFile opened) {
    Commit upTo = committed;
    try {
      opened.getFD().sync();
    } catch (IOException e) {
      throw new DiskFailedException(path + " cannot be synced: " + e.getMessage(), e);
    }
    durable.accept(upTo);
    return upTo;
  }

  /// Opens the file again, for one other thread.
  public Background background() throws IOException {
    return new Background(new RandomAccessFile(path.toFile(), "rw"));
  }

  /// Syncs the commits of the replica thread from another thread.
  public final class Background implements AutoCloseable {
    private final RandomAccessFile opened;
    private Commit synced = new Commit(0, 0);

    private Background(RandomAccessFile opened) {
      this.opened = opened;
    }

    /// The number of applied entries that are committed but not on disk.
    public long entriesBehind() {
      return committed.appliedIndex() - synced.appliedIndex();
    }

    /// Waits until everything committed is on disk. Returns false if that was already so.
    public boolean syncIfBehind() {
      if (synced.equals(committed)) {
        return false;
      }
      synced = sync(opened);
      return true;
    }

    @Override
    public void close() throws IOException {
      opened.close();
    }
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
