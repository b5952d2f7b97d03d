package holdfast.storage;

import holdfast.check.Check;
import holdfast.storage.log.RedoLog.RedoFile;
import java.time.Duration;

/// Limits and times of the store.
///
/// @param indexTailMax messages and read marks that are indexed in memory. The first ones of a
///   conversation count as several (`Memtable.weight`). A transaction may exceed it by its own rows
/// @param readsWaitingMax reads that may wait for a free reader; more are rejected
/// @param redoFileBytes the size of each of the redo log's two files. A step that fits into
///   neither, or arrives while both are in use, is made durable in the database instead. 0: no redo
///   log
/// @param walBytesReserved the initial size of the database's write-ahead log, because syncing a
///   growing file delays every other sync of the disk. 0: it grows
/// @param commitDelayNanos how long a database transaction may stay open over several steps, whose
///   entries are durable in the redo log; 0: every step commits its own
/// @param rowsPerConversation the number of message rows that can be read in the time of one
///   look-up in a conversation (0.1 ms). Missed events are searched in the cheaper of two ways
/// @param background whether threads write the search index and sync the write-ahead log. Without
///   them equal calls leave equal files
public record StoreSettings(
    int indexTailMax,
    int readsWaitingMax,
    int redoFileBytes,
    long walBytesReserved,
    long commitDelayNanos,
    int rowsPerConversation,
    boolean background) {
  private static final int REDO_FILE_BYTES = 64 << 10;
  private static final int ROWS_PER_CONVERSATION = 1_000;

  public StoreSettings {
    Check.that(indexTailMax >= 4, "indexTailMax %d is below 4", indexTailMax);
    Check.that(readsWaitingMax >= 1, "readsWaitingMax %d", readsWaitingMax);
    Check.that(
        redoFileBytes == 0 || redoFileBytes >= RedoFile.HEAD_BYTES,
        "redoFileBytes %d",
        redoFileBytes);
    Check.that(commitDelayNanos >= 0, "commitDelayNanos %d", commitDelayNanos);
    Check.that(rowsPerConversation >= 0, "rowsPerConversation %d", rowsPerConversation);
  }

  /// Settings for few writes: every step is committed by itself.
  public StoreSettings(int indexTailMax, int readsWaitingMax, int redoFileBytes) {
    this(indexTailMax, readsWaitingMax, redoFileBytes, 0, 0, ROWS_PER_CONVERSATION, true);
  }

  public static StoreSettings defaults() {
    return new StoreSettings(65_536, 1_024, REDO_FILE_BYTES);
  }

  /// These settings with a reserved write-ahead log.
  public StoreSettings reserving(long walBytes) {
    return with(walBytes, commitDelayNanos, rowsPerConversation, background);
  }

  /// These settings with another commit delay.
  public StoreSettings settling(Duration after) {
    return with(walBytesReserved, after.toNanos(), rowsPerConversation, background);
  }

  /// These settings with another cost of a look-up in a conversation.
  StoreSettings lookingFor(int rows) {
    return with(walBytesReserved, commitDelayNanos, rows, background);
  }

  /// These settings without threads that write.
  public StoreSettings withoutBackground() {
    return with(walBytesReserved, commitDelayNanos, rowsPerConversation, false);
  }

  private StoreSettings with(long wal, long delay, int rows, boolean threads) {
    return new StoreSettings(
        indexTailMax, readsWaitingMax, redoFileBytes, wal, delay, rows, threads);
  }
}
