package holdfast.storage.sqlite;

import java.io.File;
import java.nio.file.Path;
import java.util.function.LongSupplier;

/// The free space that a data directory has for side jobs: copies of the database, arriving
/// snapshots, and the indexes built for them. A reserve is left to the server's own log, so that a
/// side job never costs a write. Thread-safe.
public final class SpareRoom {
  /// Free space that side jobs leave. It holds the write-ahead logs of both databases, which grow
  /// to 32 MiB and more, and what the log grows by between two checks.
  public static final long RESERVE_BYTES = 128L << 20;

  /// The largest number of pages of a database, SQLite's own limit.
  private static final long PAGES_MAX = 4_294_967_294L;

  private final Path directory;

  /// Replaced by tests.
  private volatile LongSupplier freeBytes;

  public SpareRoom(Path directory) {
    this.directory = directory;
    this.freeBytes = () -> freeBytes(directory);
  }

  /// Unlimited if it cannot be measured. `Files.getFileStore` would read all mounts at each call.
  private static long freeBytes(Path directory) {
    File folder = directory.toFile();
    long usable = folder.getUsableSpace();
    return usable == 0 && !folder.exists() ? Long.MAX_VALUE : usable;
  }

  /// Measures the free space in another way.
  public void measuredBy(LongSupplier bytes) {
    freeBytes = bytes;
  }

  /// The number of bytes that side jobs may write now; negative if they must give some back.
  public long bytes() {
    return freeBytes.getAsLong() - RESERVE_BYTES;
  }

  /// Checks that there is room for `needed` more bytes of `job`.
  ///
  /// @throws DiskFullException if there is not; the message says how much is missing
  public void require(String job, long needed) {
    long spare = bytes();
    if (spare < needed) {
      throw new DiskFullException(
          "no room for %s: it needs %d MiB more, and %d MiB are kept for the log, but %s has %d MiB free"
              .formatted(
                  job,
                  mebibytes(needed),
                  RESERVE_BYTES >> 20,
                  directory,
                  Math.max(0, spare + RESERVE_BYTES) >> 20),
          null);
    }
  }

  /// Rounds up.
  private static long mebibytes(long bytes) {
    return (bytes + (1 << 20) - 1) >> 20;
  }

  /// Limits the size that `database` can grow to, as of now: beyond it SQLite reports a full disk.
  public void limit(Sqlite database) {
    long pages = database.number("PRAGMA page_count") + Math.max(0, bytes()) / Schema.PAGE_BYTES;
    database.run("PRAGMA max_page_count=" + Math.min(pages, PAGES_MAX));
  }
}
