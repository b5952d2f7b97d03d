package holdfast.storage;

import holdfast.storage.log.LogFiles;
import holdfast.util.Check;
import java.time.Duration;
import java.time.InstantSource;

/// Limits and times of the store.
///
/// @param indexTailMax messages and read marks that are indexed in memory. The first ones of a
///   conversation count as several (`Memtable.weight`). A transaction may exceed it by its own rows
/// @param readsWaitingMax reads that may wait for a free reader; more are rejected
/// @param walBytesReserved the initial size of the database's write-ahead log, because syncing a
///   growing file delays every other sync of the disk. 0: it grows
/// @param commitDelayNanos how long a database transaction may stay open over several steps
/// @param rowsPerConversation the number of message rows that can be read in the time of one
///   look-up in a conversation (0.1 ms). Missed events are searched in the cheaper of two ways
public record StoreSettings(
    int indexTailMax,
    int readsWaitingMax,
    LogFiles.Settings log,
    long walBytesReserved,
    long commitDelayNanos,
    int rowsPerConversation) {
  private static final int LOG_FILE_BYTES = 64 << 10;
  private static final int ROWS_PER_CONVERSATION = 1_000;

  public StoreSettings {
    Check.that(indexTailMax >= 4, "indexTailMax %d is below 4", indexTailMax);
    Check.that(readsWaitingMax >= 1, "readsWaitingMax %d", readsWaitingMax);
    Check.that(commitDelayNanos >= 0, "commitDelayNanos %d", commitDelayNanos);
    Check.that(rowsPerConversation >= 0, "rowsPerConversation %d", rowsPerConversation);
  }

  /// Settings for few writes: every transaction is due at once.
  public StoreSettings(int indexTailMax, int readsWaitingMax, int logFileBytes) {
    this(
        indexTailMax,
        readsWaitingMax,
        new LogFiles.Settings(logFileBytes, InstantSource.system(), true),
        0,
        0,
        ROWS_PER_CONVERSATION);
  }

  public static StoreSettings defaults() {
    return new StoreSettings(65_536, 1_024, LOG_FILE_BYTES);
  }

  /// These settings with a reserved write-ahead log.
  public StoreSettings reserving(long walBytes) {
    return with(log, walBytes, commitDelayNanos, rowsPerConversation);
  }

  /// These settings with another commit delay.
  public StoreSettings settling(Duration after) {
    return with(log, walBytesReserved, after.toNanos(), rowsPerConversation);
  }

  /// These settings with another cost of a look-up in a conversation.
  StoreSettings lookingFor(int rows) {
    return with(log, walBytesReserved, commitDelayNanos, rows);
  }

  /// These settings with another clock.
  ///
  /// @param background whether threads of the store write. Without them equal calls leave equal
  ///   files
  public StoreSettings running(InstantSource clock, boolean background) {
    LogFiles.Settings timed = new LogFiles.Settings(log.fileBytes(), clock, background);
    return with(timed, walBytesReserved, commitDelayNanos, rowsPerConversation);
  }

  private StoreSettings with(LogFiles.Settings files, long wal, long delay, int rows) {
    return new StoreSettings(indexTailMax, readsWaitingMax, files, wal, delay, rows);
  }
}
