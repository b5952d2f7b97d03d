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
record BackupSpace(long databaseBytes, long diskBytes, long freeBytes, boolean isDataDisk) {
  /// Space reserved for the growth of the log and the database. On a small disk, a tenth of the
  /// disk is reserved instead.
  private static final long GROWTH_BYTES_MAX = 1L << 30;

  /// Measures the database in `dataDirectory` and the disk of `backupDirectory`, which must exist.
  static BackupSpace measure(Path dataDirectory, Path backupDirectory) throws IOException {
    File disk = backupDirectory.toFile();
    return new BackupSpace(
        dataDirectory.resolve(DataDirectory.MAIN).toFile().length(),
        disk.getTotalSpace(),
        disk.getUsableSpace(),
        Disks.isSameDisk(dataDirectory, backupDirectory));
  }

  /// Returns the space that a backup and its files must leave free. On the disk of the data
  /// directory, this includes twice the size of the database, because the server needs that much to
  /// rebuild its indexes or to receive a snapshot.
  long reserveBytes() {
    long forServer = Math.min(GROWTH_BYTES_MAX, diskBytes / 10) + 2 * databaseBytes;
    return SpareSpace.RESERVE_BYTES + (isDataDisk ? forServer : 0);
  }

  /// Returns the free space that is required to start a backup.
  long requiredBytes() {
    return databaseBytes + reserveBytes();
  }

  boolean isSufficient() {
    return freeBytes >= requiredBytes();
  }
}
