package holdfast.storage.snapshot;

import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.SpareRoom;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;

/// The files of a data directory for snapshots: one that arrives, and a complete one, to be
/// installed at the next start.
final class SnapshotFiles {
  /// The prefix of the names of files for `SnapshotTail`.
  static final String TAIL = "snapshot-tail-";

  private static final String ARRIVING = "snapshot-arriving.db";
  private static final String READY = "snapshot-ready.db";

  private final DataDirectory data;

  SnapshotFiles(DataDirectory data) {
    this.data = data;
  }

  Path arriving() {
    return data.file(ARRIVING);
  }

  Path ready() {
    return data.file(READY);
  }

  private Path installedMark() {
    return data.file("snapshot.installed");
  }

  /// The complete snapshot that waits in `directory`. The directory need not be open.
  static Optional<Path> waitingIn(Path directory) {
    return Optional.of(directory.resolve(READY)).filter(Files::exists);
  }

  /// Marks the arriving snapshot, which is complete and synced, for installation at the next start.
  void markReady() throws IOException {
    rename(arriving(), ready());
  }

  /// The index of the last command in the snapshot that was installed last; 0: none.
  long installed() throws IOException {
    if (!Files.exists(installedMark())) {
      return 0;
    }
    String index = Files.readString(installedMark(), StandardCharsets.US_ASCII);
    // A crash may have left it empty.
    return index.matches("[0-9]{1,18}") ? Long.parseLong(index) : 0;
  }

  void noteInstalled(long index) throws IOException {
    DataDirectory.create(installedMark());
    try (FileChannel channel =
        FileChannel.open(
            installedMark(), StandardOpenOption.WRITE, StandardOpenOption.TRUNCATE_EXISTING)) {
      channel.write(ByteBuffer.wrap(Long.toString(index).getBytes(StandardCharsets.US_ASCII)));
      channel.force(true);
    }
  }

  /// Renames a file atomically and durably.
  void rename(Path from, Path to) throws IOException {
    Files.move(from, to, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    data.sync();
  }

  /// Deletes files of the last process that are no longer useful. An arriving snapshot is kept if
  /// the disk has room for it; a complete one always, since the log may already follow it. Must run
  /// before anything is written to the directory: the files may have filled the disk.
  static void tidy(DataDirectory data, SpareRoom room) throws IOException {
    SnapshotFiles files = new SnapshotFiles(data);
    files.deleteAll(TAIL);
    if (room.bytes() < 0) {
      DataDirectory.delete(files.arriving());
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

  /// Copies a database that nobody writes to, with its write-ahead log, as far as they exist.
  static void copyDatabase(Path from, Path to) throws IOException {
    for (String suffix : List.of("", "-wal")) {
      if (Files.exists(DataDirectory.besides(from, suffix))) {
        copy(DataDirectory.besides(from, suffix), DataDirectory.besides(to, suffix));
      }
    }
  }

  /// Copies a file, which must not change during that, to a new file for its owner only, and syncs
  /// it.
  static void copy(Path from, Path to) throws IOException {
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

  /// Syncs a file, which no database connection may have open.
  static void force(Path file) throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      channel.force(true);
    }
  }
}
