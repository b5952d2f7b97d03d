package holdfast.storage.sqlite;

import holdfast.util.Latencies;
import io.prometheus.metrics.core.metrics.Histogram;
import io.prometheus.metrics.model.snapshots.Unit;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;

/// The condition of a data directory's disk: how long syncs take, and whether there is free space.
/// Used by the replica thread only, unless stated otherwise.
public final class DiskCondition {
  /// If a write fails with less free space than this, the disk counts as full.
  static final long ROOM_MIN_BYTES = 1 << 20;

  private static final int PROBE_STEP_BYTES = 64 << 10;

  /// The number of syncs that are remembered.
  private static final int REMEMBERED = 5;

  private final Path directory;
  private final long[] syncNanos = new long[REMEMBERED];
  private int next;
  private final Histogram syncTimes =
      Latencies.histogram(
          "holdfast_log_sync_seconds", "Time to write entries of the log to this server's disk");

  public DiskCondition(Path directory) {
    this.directory = directory;
  }

  /// Runs `sync` and records how long it took.
  public void timed(Runnable sync) {
    long since = System.nanoTime();
    sync.run();
    syncNanos[next] = System.nanoTime() - since;
    syncTimes.observe(Unit.nanosToSeconds(syncNanos[next]));
    next = (next + 1) % REMEMBERED;
  }

  /// How long each sync of the log took. Any thread may read it.
  public Histogram syncTimes() {
    return syncTimes;
  }

  /// How long the log's syncs take, in ms: the fastest of the last five, so that single slow ones
  /// do not count. 0 before the fifth.
  public long syncMs() {
    return Arrays.stream(syncNanos).min().orElse(0) / 1_000_000;
  }

  /// Returns whether there is enough space to write again after a DiskFullException.
  public boolean hasRoom() {
    return hasRoom(directory) && takesMore(directory.resolve("any"));
  }

  /// Returns whether a trial write succeeds beside `file`. A quota does not show in the free space.
  /// One thread at a time: the room that a probe takes is room that another one lacks.
  static synchronized boolean takesMore(Path file) {
    Path probe = file.resolveSibling("room-probe");
    try (FileChannel written =
        FileChannel.open(
            probe,
            StandardOpenOption.CREATE,
            StandardOpenOption.WRITE,
            StandardOpenOption.DELETE_ON_CLOSE)) {
      ByteBuffer zeros = ByteBuffer.allocate(PROBE_STEP_BYTES);
      for (long at = 0; at < ROOM_MIN_BYTES; at += zeros.capacity()) {
        written.write(zeros.clear(), at);
      }
      return true;
    } catch (IOException e) {
      return !isFull(file, e);
    }
  }

  /// Returns whether a write to the disk of `path` failed because the disk is full. If a quota is
  /// exhausted, only the system's message says so.
  public static boolean isFull(Path path, IOException failure) {
    String message = String.valueOf(failure.getMessage());
    return message.contains("No space left") || message.contains("quota") || !hasRoom(path);
  }

  /// Translates a failure to use the disk of `path`.
  public static RuntimeException failure(Path path, IOException cause) {
    String message = path + ": " + cause.getMessage();
    return isFull(path, cause)
        ? new DiskFullException(message, cause)
        : new DiskFailedException(message, cause);
  }

  private static boolean hasRoom(Path path) {
    try {
      return Files.getFileStore(path).getUsableSpace() > ROOM_MIN_BYTES;
    } catch (IOException e) {
      return true;
    }
  }
}
