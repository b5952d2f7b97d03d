package holdfast.node.status;

import holdfast.api.ServerStats;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.util.Directories;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Measures uptime and disk usage for STATUS every few seconds. Also stops the server if its data
/// directory has been removed or replaced, because writes to the open files would succeed but be
/// lost. Owned by the replica thread.
public final class ServerStatsProbe {
  /// Interval between two measurements.
  private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(5);

  private static final Logger log = LoggerFactory.getLogger(ServerStatsProbe.class);

  private final Path directory;
  private final Supplier<Optional<Long>> lastBackup;
  private final Supplier<Optional<List<Long>>> backups;
  private final Supplier<Optional<String>> web;
  private final Supplier<Optional<Long>> ircPort;
  private final Optional<Object> lockFile;
  private final long upSince = System.currentTimeMillis();
  private ServerStats last;
  private volatile long diskBytes;
  private long measuredNanos = System.nanoTime();

  /// @param lastBackup see `ServerStats`
  /// @param backups see `ServerStats`
  /// @param web see `ServerStats`
  /// @param ircPort see `ServerStats`
  public ServerStatsProbe(
      Path directory,
      Supplier<Optional<Long>> lastBackup,
      Supplier<Optional<List<Long>>> backups,
      Supplier<Optional<String>> web,
      Supplier<Optional<Long>> ircPort) {
    this.web = web;
    this.ircPort = ircPort;
    this.directory = directory;
    this.lastBackup = lastBackup;
    this.backups = backups;
    this.lockFile = lockFile();
    this.last = measure();
  }

  public ServerStats now() {
    if (System.nanoTime() - measuredNanos >= INTERVAL_NANOS
        || !last.web().equals(web.get())
        || !last.ircPort().equals(ircPort.get())) {
      measuredNanos = System.nanoTime();
      if (isDirectoryGone()) {
        throw new DiskFailedException(
            directory,
            "removed or replaced while the server was running; further writes would be lost");
      }
      last = measure();
    }
    return last;
  }

  /// Returns the size of the disk at the last measurement, or 0 if it is unknown. May be called
  /// from any thread.
  public long diskBytes() {
    return diskBytes;
  }

  private Optional<Object> lockFile() {
    try {
      return fileKey();
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  private boolean isDirectoryGone() {
    try {
      return lockFile.isPresent() && !lockFile.equals(fileKey());
    } catch (NoSuchFileException e) {
      return true;
    } catch (IOException e) {
      log.debug("cannot read the attributes of {}: {}", directory, e.toString());
      return false;
    }
  }

  /// Returns the file key of the lock file, which exists as long as the server runs, or empty if
  /// the file system has no file keys.
  private Optional<Object> fileKey() throws IOException {
    Path lock = directory.resolve("lock");
    return Optional.ofNullable(Files.readAttributes(lock, BasicFileAttributes.class).fileKey());
  }

  private ServerStats measure() {
    try {
      FileStore disk = Files.getFileStore(directory);
      diskBytes = disk.getTotalSpace();
      return new ServerStats(
          upSince,
          used(),
          disk.getUsableSpace(),
          lastBackup.get(),
          backups.get(),
          web.get(),
          ircPort.get());
    } catch (IOException e) {
      // The values are only informational, so report zeros.
      log.debug("cannot read the disk usage: {}", e.toString());
      return new ServerStats(
          upSince, 0, 0, lastBackup.get(), backups.get(), web.get(), ircPort.get());
    }
  }

  private long used() throws IOException {
    long bytes = 0;
    for (Path file : Directories.list(directory)) {
      // A file deleted in the meantime counts as empty.
      bytes += file.toFile().length();
    }
    return bytes;
  }
}
