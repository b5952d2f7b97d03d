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

/// Monitors the disk of a data directory: fsync latency and free space. Used only by the replica
/// thread, unless stated otherwise.
public final class DiskMonitor {
  /// If a write fails with less free space than this, the disk counts as full.
  static final long FREE_BYTES_MIN = 1 << 20;

  private static final int PROBE_STEP_BYTES = 64 << 10;

  /// The number of recent fsync durations that are kept.
  private static final int SAMPLES = 5;

  private final Path directory;
  private final long[] syncNanos = new long[SAMPLES];
  private int next;
  private final Histogram syncTimes =
      Latencies.histogram(
          "holdfast_log_sync_seconds", "Time to write log entries to this server's disk");

  public DiskMonitor(Path directory) {
    this.directory = directory;
  }

  /// Runs `sync` and records how long it took.
  public void timed(Runnable sync) {
    long since = System.nanoTime();
    sync.run();
    syncNanos[next] = System.nanoTime() - since;
    syncTimes.observe(Unit.nanosToSeconds(syncNanos[next]));
    next = (next + 1) % SAMPLES;
  }

  /// Returns the histogram of the log's fsync durations. Any thread may read it.
  public Histogram syncTimes() {
    return syncTimes;
  }

  /// Returns the log's fsync latency in ms, or 0 before the fifth fsync. It is the minimum of the
  /// last five, so that outliers are ignored.
  public long syncMs() {
    return Arrays.stream(syncNanos).min().orElse(0) / 1_000_000;
  }

  /// Returns whether there is enough space to write again after a DiskFullException.
  public boolean hasFreeSpace() {
    return hasFreeSpace(directory) && probeWrite(directory.resolve("any"));
  }

  /// Tries a test write next to `file`, and returns whether there was enough space for it. This
  /// detects an exhausted disk quota, which does not show in the reported free space. Synchronized,
  /// because concurrent test writes would compete for the space.
  static synchronized boolean probeWrite(Path file) {
    Path probe = file.resolveSibling("room-probe");
    try (FileChannel written =
        FileChannel.open(
            probe,
            StandardOpenOption.CREATE,
            StandardOpenOption.WRITE,
            StandardOpenOption.DELETE_ON_CLOSE)) {
      ByteBuffer zeros = ByteBuffer.allocate(PROBE_STEP_BYTES);
      for (long at = 0; at < FREE_BYTES_MIN; at += zeros.capacity()) {
        written.write(zeros.clear(), at);
      }
      return true;
    } catch (IOException e) {
      return !isFull(file, e);
    }
  }

  /// Returns whether a write to the disk of `path` failed because the disk is full. An exhausted
  /// quota can only be recognized by the operating system's error message.
  public static boolean isFull(Path path, IOException failure) {
    String message = String.valueOf(failure.getMessage());
    return message.contains("No space left") || message.contains("quota") || !hasFreeSpace(path);
  }

  /// Converts an I/O error on the disk of `path` to a DiskFullException or a DiskFailedException.
  public static RuntimeException failure(Path path, IOException cause) {
    String message = path + ": " + cause.getMessage();
    return isFull(path, cause)
        ? new DiskFullException(message, cause)
        : new DiskFailedException(message, cause);
  }

  private static boolean hasFreeSpace(Path path) {
    try {
      return Files.getFileStore(path).getUsableSpace() > FREE_BYTES_MIN;
    } catch (IOException e) {
      return true;
    }
  }
}
