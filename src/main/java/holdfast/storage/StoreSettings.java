package holdfast.storage;

import holdfast.storage.log.LogFiles;
import holdfast.util.Check;
import java.time.Duration;
import java.time.InstantSource;

/// The limits and timing of the store.
///
/// @param indexTailMax the maximum size of the conversation index's in-memory part, as measured by
///   `Memtable.weight`. The open transaction may temporarily exceed it
/// @param walBytesReserved the size to preallocate for the database's write-ahead log, or 0 for no
///   preallocation. Preallocation helps because an fsync of a growing file delays all other fsyncs
///   on the disk
/// @param commitDelayNanos how long a database transaction may stay open across steps
/// @param rowsPerConversation the cost of looking up one conversation in the index (0.1 ms),
///   expressed as the number of message rows that can be scanned in that time. This value decides
///   whether missed events are found by scanning or by index lookups
public record StoreSettings(
    int indexTailMax,
    LogFiles.Settings log,
    long walBytesReserved,
    long commitDelayNanos,
    int rowsPerConversation) {
  private static final int LOG_FILE_BYTES = 64 << 10;
  private static final int ROWS_PER_CONVERSATION = 1_000;

  public StoreSettings {
    Check.that(indexTailMax >= 4, "indexTailMax %d is below 4", indexTailMax);
    Check.that(commitDelayNanos >= 0, "commitDelayNanos %d is negative", commitDelayNanos);
    Check.that(rowsPerConversation >= 0, "rowsPerConversation %d is negative", rowsPerConversation);
  }

  /// Creates settings that commit every transaction immediately, which suits a low write rate.
  public StoreSettings(int indexTailMax, int logFileBytes) {
    this(
        indexTailMax,
        new LogFiles.Settings(logFileBytes, InstantSource.system(), true),
        0,
        0,
        ROWS_PER_CONVERSATION);
  }

  public static StoreSettings defaults() {
    return new StoreSettings(65_536, LOG_FILE_BYTES);
  }

  /// Returns a copy that preallocates the write-ahead log.
  public StoreSettings withWalReserved(long walBytes) {
    return new StoreSettings(indexTailMax, log, walBytes, commitDelayNanos, rowsPerConversation);
  }

  /// Returns a copy with the given commit delay.
  public StoreSettings withCommitDelay(Duration delay) {
    return new StoreSettings(
        indexTailMax, log, walBytesReserved, delay.toNanos(), rowsPerConversation);
  }

  /// Returns a copy with the given clock.
  ///
  /// @param background whether the store writes on background threads. If false, the store is
  ///   deterministic: the same calls always produce the same files
  public StoreSettings withClock(InstantSource clock, boolean background) {
    LogFiles.Settings timed = new LogFiles.Settings(log.fileBytes(), clock, background);
    return new StoreSettings(
        indexTailMax, timed, walBytesReserved, commitDelayNanos, rowsPerConversation);
  }
}
