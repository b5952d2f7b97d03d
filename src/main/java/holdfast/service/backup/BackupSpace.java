package holdfast.service.backup;

import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.SpareSpace;
import holdfast.util.Disks;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;

/// The disk space that a daily backup needs, and the space that it must leave free. All sizes are
/// in bytes.
///
/// @param databaseBytes size of the database, which is the estimated size of its backup
/// @param diskBytes capacity of the backup directory's disk
/// @param freeBytes free space on that disk
/// @param isDataDisk whether that disk also holds the server's data directory
public record BackupSpace(long databaseBytes, long diskBytes, long freeBytes, boolean isDataDisk) {
  /// Space reserved for the growth of the log and the database. On a small disk, a tenth of the
  /// disk is reserved instead.
  private static final long GROWTH_BYTES_MAX = 1L << 30;

  /// The space that uploads leave to the backups beyond their estimated need.
  private static final long MARGIN_BYTES = 128L << 20;

  /// Returns the space that uploaded files must leave free in `dataDirectory`.
  ///
  /// @param hasBackups whether the daily backups are on the same disk
  public static long uploadReserveBytes(Path dataDirectory, boolean hasBackups) {
    return measure(dataDirectory, dataDirectory, hasBackups).uploadReserveBytes();
  }

  /// Measures the database in `dataDirectory` and the disk of `backupDirectory`, which must exist.
  static BackupSpace measure(Path dataDirectory, Path backupDirectory) throws IOException {
    return measure(
        dataDirectory, backupDirectory, Disks.isSameDisk(dataDirectory, backupDirectory));
  }

  private static BackupSpace measure(Path dataDirectory, Path backupDirectory, boolean isDataDisk) {
    File disk = backupDirectory.toFile();
    return new BackupSpace(
        dataDirectory.resolve(DataDirectory.MAIN).toFile().length(),
        disk.getTotalSpace(),
        disk.getUsableSpace(),
        isDataDisk);
  }

  /// Returns the space that a backup and its files must leave free. On the disk of the data
  /// directory, this includes twice the size of the database, because the server needs that much to
  /// rebuild its indexes or to receive a snapshot.
  long reserveBytes() {
    long forServer = growthBytes() + 2 * databaseBytes;
    return SpareSpace.RESERVE_BYTES + (isDataDisk ? forServer : 0);
  }

  /// Returns the free space that is required to start a backup.
  long requiredBytes() {
    return databaseBytes + reserveBytes();
  }

  private long growthBytes() {
    return isDataDisk ? Math.min(GROWTH_BYTES_MAX, diskBytes / 10) : 0;
  }

  /// Returns whether a backup may start. It may borrow the space for growth against deleted files,
  /// because only new backups displace the ones that hold those files.
  ///
  /// @param deletedBytes the size of the files that only backups still have
  boolean isSufficient(long deletedBytes) {
    return freeBytes + Math.min(deletedBytes, growthBytes()) >= requiredBytes();
  }

  /// Returns the space that uploaded files must leave free on the data disk: enough for the log, a
  /// snapshot, and two backups if they share the disk. Uploads therefore stop before backups do.
  long uploadReserveBytes() {
    long forServer = GROWTH_BYTES_MAX + 2 * databaseBytes;
    return isDataDisk
        ? Math.max(forServer, requiredBytes() + databaseBytes + MARGIN_BYTES)
        : forServer;
  }

  /// Returns the space that must stay free after an optional copy, so that it stops neither uploads
  /// nor backups.
  long comfortableBytes() {
    return isDataDisk ? uploadReserveBytes() + MARGIN_BYTES : requiredBytes();
  }

  /// Returns whether space is short, and backups of `heldBytes` are a notable cause.
  boolean isHeldBy(long heldBytes) {
    long missing = comfortableBytes() - freeBytes;
    return missing > 0 && heldBytes >= Math.min(missing, MARGIN_BYTES);
  }
}
