package holdfast.storage.snapshot;

import holdfast.storage.sqlite.DiskFullException;
import holdfast.storage.sqlite.DiskMonitor;
import holdfast.storage.sqlite.SpareSpace;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// The packed rows at the end of a snapshot. All of these rows must reflect the same moment, so
/// they are read in one short transaction and buffered until they are sent. Rows that do not fit in
/// memory go to an unlinked file, which disappears when the process exits. Thread-safe.
final class SnapshotTail implements AutoCloseable {
  /// The maximum size of the chunks in memory.
  static final long MEMORY_BYTES_MAX = 8L << 20;

  private final Path directory;
  private final SpareSpace space;
  private final List<byte[]> inMemory = new ArrayList<>();
  private long memoryBytes;
  private Optional<FileChannel> file = Optional.empty();

  /// The end offset of each chunk in the file.
  private final List<Long> ends = new ArrayList<>();

  SnapshotTail(Path directory, SpareSpace space) {
    this.directory = directory;
    this.space = space;
  }

  /// Adds a chunk of packed rows.
  ///
  /// @throws DiskFullException if it would use the disk space that is reserved for the log
  synchronized void add(byte[] chunk) {
    if (file.isEmpty() && memoryBytes + chunk.length <= MEMORY_BYTES_MAX) {
      inMemory.add(chunk);
      memoryBytes += chunk.length;
      return;
    }
    space.require("the last part of a snapshot", chunk.length);
    long end = ends.isEmpty() ? 0 : ends.getLast();
    ByteBuffer bytes = ByteBuffer.wrap(chunk);
    try {
      if (file.isEmpty()) {
        file = Optional.of(open());
      }
      while (bytes.hasRemaining()) {
        file.get().write(bytes, end + bytes.position());
      }
    } catch (IOException e) {
      throw DiskMonitor.failure(directory, e);
    }
    ends.add(end + chunk.length);
  }

  private FileChannel open() throws IOException {
    // The file is unlinked as soon as it is open.
    return FileChannel.open(
        Files.createTempFile(directory, SnapshotFiles.TAIL, ""),
        StandardOpenOption.READ,
        StandardOpenOption.WRITE,
        StandardOpenOption.DELETE_ON_CLOSE);
  }

  /// Returns the number of chunks, which is 0 after `close`.
  synchronized int size() {
    return inMemory.size() + ends.size();
  }

  synchronized byte[] chunk(int number) {
    if (number < inMemory.size()) {
      return inMemory.get(number);
    }
    int at = number - inMemory.size();
    long start = at == 0 ? 0 : ends.get(at - 1);
    ByteBuffer bytes = ByteBuffer.allocate(Math.toIntExact(ends.get(at) - start));
    try {
      while (bytes.hasRemaining()) {
        if (file.orElseThrow().read(bytes, start + bytes.position()) < 0) {
          throw new IOException(
              "the temporary file with the last part of the snapshot is truncated");
        }
      }
    } catch (IOException e) {
      throw DiskMonitor.failure(directory, e);
    }
    return bytes.array();
  }

  /// Returns whether any chunk is stored on disk.
  synchronized boolean isOnDisk() {
    return file.isPresent();
  }

  @Override
  public synchronized void close() {
    inMemory.clear();
    ends.clear();
    try {
      if (file.isPresent()) {
        file.get().close();
      }
    } catch (IOException e) {
      throw DiskMonitor.failure(directory, e);
    } finally {
      file = Optional.empty();
    }
  }
}
