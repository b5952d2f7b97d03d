package holdfast.storage.sqlite;

import java.io.File;
import java.nio.file.Path;
import java.util.function.LongSupplier;

/// The free disk space that a data directory can spare for background jobs: database copies,
/// incoming snapshots and their indexes. A reserve is kept for the server's log, so that a
/// background job never makes a client's write fail. Thread-safe.
public final class SpareSpace {
  /// The amount of disk space that background jobs must leave free. This reserve is for SQLite's
  /// write-ahead logs, which can exceed 32 MiB, and for the growth of the replicated log between
  /// two free-space checks.
  public static final long RESERVE_BYTES = 128L << 20;

  /// SQLite's limit on the number of pages in a database.
  private static final long PAGES_MAX = 4_294_967_294L;

  private final Path directory;

  /// Replaced by tests.
  private volatile LongSupplier freeBytes;

  public SpareSpace(Path directory) {
    this.directory = directory;
    this.freeBytes = () -> freeBytes(directory);
  }

  /// Returns the free space, or `Long.MAX_VALUE` if it cannot be measured. Avoids
  /// `Files.getFileStore`, which reads the whole mount table on each call.
  private static long freeBytes(Path directory) {
    File file = directory.toFile();
    long usable = file.getUsableSpace();
    return usable == 0 && !file.exists() ? Long.MAX_VALUE : usable;
  }

  /// Replaces the function that measures the free space. For tests.
  public void measureWith(LongSupplier bytes) {
    freeBytes = bytes;
  }

  /// Returns the number of bytes that background jobs may write now. It is negative if they must
  /// free some space.
  public long bytes() {
    return freeBytes.getAsLong() - RESERVE_BYTES;
  }

  /// Checks that `job` may write `needed` more bytes.
  ///
  /// @throws DiskFullException if it may not; the message says how much space is needed
  public void require(String job, long needed) {
    long spare = bytes();
    if (spare < needed) {
      throw new DiskFullException(
          "not enough disk space for %s: it needs %d MiB more, plus %d MiB reserved for the log, but %s has only %d MiB free"
              .formatted(
                  job,
                  mebibytes(needed),
                  RESERVE_BYTES >> 20,
                  directory,
                  Math.max(0, spare + RESERVE_BYTES) >> 20),
          null);
    }
  }

  /// Converts bytes to MiB, rounding up.
  private static long mebibytes(long bytes) {
    return (bytes + (1 << 20) - 1) >> 20;
  }

  /// Limits the growth of `database` to the current spare space. Beyond that, SQLite reports a full
  /// disk.
  public void limit(Sqlite database) {
    long pages = database.number("PRAGMA page_count") + Math.max(0, bytes()) / Schema.PAGE_BYTES;
    database.run("PRAGMA max_page_count=" + Math.min(pages, PAGES_MAX));
  }
}
