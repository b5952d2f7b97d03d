package holdfast.storage.sqlite;

/// Lets a read that cannot be split into short transactions give way to writes. While a read
/// transaction is open, SQLite cannot write the write-ahead log from its start again, so that the
/// log grows with every write. Used by one thread.
public final class LongRead implements AutoCloseable {
  /// A read ends when the write-ahead log has grown by this much since it began.
  public static final long LOG_GROWTH_BYTES_MAX = 128L << 20;

  private static final int CACHE_KIB = 64;

  private final Sqlite reader;
  private final long growthPagesMax;
  private final Sqlite observer;
  private long pagesBefore;

  /// @param reader a connection in WAL mode, which the reads use
  public LongRead(Sqlite reader, long growthBytesMax) {
    this.reader = reader;
    this.growthPagesMax = growthBytesMax / Schema.PAGE_BYTES;
    this.observer = Sqlite.openToRead(reader.file(), CACHE_KIB);
  }

  /// Runs `read`. Returns false if it was ended because of writes; its transaction is then undone.
  public boolean run(Runnable read) {
    pagesBefore = logPages();
    reader.interruptIf(this::mustEnd);
    try {
      read.run();
      return true;
    } catch (Sqlite.InterruptedQueryException e) {
      reader.rollBack();
      return false;
    } finally {
      reader.neverInterrupt();
    }
  }

  private boolean mustEnd() {
    return logPages() - pagesBefore > growthPagesMax;
  }

  private long logPages() {
    return observer.checkpoint(Sqlite.CheckpointMode.NOOP).pages();
  }

  @Override
  public void close() {
    observer.close();
  }
}
