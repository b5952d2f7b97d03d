package holdfast.storage.snapshot;

import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.SpareSpace;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;

/// Manages the snapshot files of a data directory: the snapshot that is being received, and the
/// fully received snapshot that will be installed at the next startup.
public final class SnapshotFiles {
  /// The file name prefix of the temporary files of `SnapshotTail`.
  static final String TAIL = "snapshot-tail-";

  private static final String INCOMING = "snapshot-arriving.db";
  private static final String READY = "snapshot-ready.db";

  private final DataDirectory data;

  SnapshotFiles(DataDirectory data) {
    this.data = data;
  }

  Path incoming() {
    return data.file(INCOMING);
  }

  Path ready() {
    return data.file(READY);
  }

  /// Returns the complete snapshot that awaits installation in `directory`, if any. The directory
  /// need not be locked.
  public static Optional<Path> waitingIn(Path directory) {
    return Optional.of(directory.resolve(READY)).filter(Files::exists);
  }

  /// Schedules the incoming snapshot, which must be complete and on disk, for installation at the
  /// next startup.
  void markReady() throws IOException {
    rename(incoming(), ready());
  }

  /// Renames a file atomically and durably.
  void rename(Path from, Path to) throws IOException {
    Files.move(from, to, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    data.sync();
  }

  /// Deletes the snapshot files left over from the previous process. Call this before writing to
  /// the directory, because the leftover files may have filled the disk.
  ///
  /// A partly received snapshot is deleted only if disk space is low. A snapshot that awaits
  /// installation is always kept, because the log may already have been adjusted to match it.
  static void cleanUp(DataDirectory data, SpareSpace space) throws IOException {
    SnapshotFiles files = new SnapshotFiles(data);
    files.deleteAll(TAIL);
    if (space.bytes() < 0) {
      DataDirectory.delete(files.incoming());
    }
  }

  /// Deletes the files whose names begin with `prefix`.
  void deleteAll(String prefix) throws IOException {
    try (DirectoryStream<Path> found = Files.newDirectoryStream(data.directory(), prefix + "*")) {
      for (Path file : found) {
        Files.delete(file);
      }
    }
  }

  /// Copies a database file and its write-ahead log. A file that does not exist is skipped. Nothing
  /// may write to the database meanwhile.
  public static void copyDatabase(Path from, Path to) throws IOException {
    for (String suffix : List.of("", "-wal")) {
      if (Files.exists(DataDirectory.withSuffix(from, suffix))) {
        copy(DataDirectory.withSuffix(from, suffix), DataDirectory.withSuffix(to, suffix));
      }
    }
  }

  /// Copies `from` to the new file `to`, and fsyncs the copy. Only its owner can access the copy.
  /// The source must not change meanwhile.
  public static void copy(Path from, Path to) throws IOException {
    DataDirectory.create(to);
    try (FileChannel in = FileChannel.open(from, StandardOpenOption.READ);
        FileChannel out =
            FileChannel.open(to, StandardOpenOption.WRITE, StandardOpenOption.TRUNCATE_EXISTING)) {
      long size = in.size();
      for (long at = 0; at < size; ) {
        at += in.transferTo(at, size - at, out);
      }
      out.force(true);
    }
  }
}
