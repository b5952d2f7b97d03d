package holdfast.storage.sqlite;

import java.util.Optional;

/// Runs a long read transaction, and aborts it if too much is written meanwhile. While a read
/// transaction is open, SQLite cannot reset the write-ahead log, so the log grows with every write.
/// Not thread-safe.

public final class LongRead implements AutoCloseable {
  /// A read is aborted once the write-ahead log has grown by this many bytes since the read began.
  public static final long LOG_GROWTH_BYTES_MAX = 128L << 20;

  private static final int CACHE_KIB = 64;

  private final Sqlite reader;
  private final long growthPagesMax;
  private final Sqlite observer;
  private long pagesBefore;

  /// The failure of `shouldAbort`. It must not be thrown there, because SQLite would keep running
  /// with a pending exception.
  private Optional<RuntimeException> failure = Optional.empty();

  /// @param reader the connection that the reads use, in WAL mode
  public LongRead(Sqlite reader, long growthBytesMax) {
    this.reader = reader;
    this.growthPagesMax = growthBytesMax / Schema.PAGE_BYTES;
    this.observer = Sqlite.openQueryOnly(reader.file(), CACHE_KIB);
  }

  /// Runs `read`. Returns false if it was aborted because of concurrent writes, in which case its
  /// transaction is rolled back.
  public boolean run(Runnable read) {
    pagesBefore = logPages();
    failure = Optional.empty();
    reader.interruptIf(this::shouldAbort);
    try {
      read.run();
      return true;
    } catch (Sqlite.InterruptedQueryException e) {
      reader.rollBack();
      if (failure.isPresent()) {
        throw failure.get();
      }
      return false;
    } finally {
      reader.clearInterruptCondition();
    }
  }

  private boolean shouldAbort() {
    try {
      return logPages() - pagesBefore > growthPagesMax;
    } catch (RuntimeException e) {
      failure = Optional.of(e);
      return true;
    }
  }

  private long logPages() {
    return observer.checkpoint(Sqlite.CheckpointMode.NOOP).pages();
  }

  @Override
  public void close() {
    observer.close();
  }
}
