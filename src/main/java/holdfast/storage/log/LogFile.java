package holdfast.storage.log;

import holdfast.replication.log.HardState;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.ServerId;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.DiskMonitor;
import holdfast.util.DurableFiles;
import holdfast.util.OwnerOnly;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.zip.CRC32C;

/// One file of the log.
///
/// - The first page contains zeros until the next file has been started. Then it holds the *seal*:
///   a record with this file's length and first index.
/// - The second page begins with the *header*, a record that `LogFiles` defines.
/// - Each further record is one `Step`. The last one is followed by zeros, or by a `LogTail`.
///
/// A record consists of a tag (8 bytes), the content length (4), a CRC-32C of tag and content (4),
/// and the content, padded to a multiple of 8 bytes. The tag is the file's random salt plus the
/// record's offset, so a chat message cannot imitate a record.
///
/// One thread writes; any thread may read entries.
final class LogFile {
  static final int PAGE_BYTES = 4_096;

  static final int FRAME_BYTES = 16;
  static final int STEP_BYTES = 32;
  static final int ENTRY_BYTES = 12;

  /// The approximate distance between two entries of `offsetIndex`, which limits how much a read
  /// must skip.
  private static final int INDEX_INTERVAL_BYTES = 16 << 10;

  /// A file is preallocated only if that uses at most one eighth of the free space.
  private static final int FREE_SPACE_DIVISOR = 8;

  /// Preallocation calls fsync each time it has written this many bytes. One large fsync would hold
  /// up the fsyncs of concurrent appends for too long.
  private static final int FILL_SYNC_BYTES = 1 << 20;

  final Path path;
  final long number;

  private long salt;

  /// The offset after the last record.
  private volatile long end = PAGE_BYTES;

  /// The offset of the last record.
  private long lastRecordOffset = PAGE_BYTES;

  /// The lowest index that was written to this file. Later files may have replaced its entries.
  private volatile long firstIndex;

  /// The total size of the records that contain entries.
  private volatile long bytes;

  /// A sparse index that maps the first log index in a record to the record's file offset. The
  /// records from one indexed offset to the next contain consecutive log entries. For a file that
  /// was already sealed at startup, this index is built on the first read.
  private final NavigableMap<Long, Long> offsetIndex = new ConcurrentSkipListMap<>();

  private volatile boolean isScanned = true;
  private long nextIndex;

  private volatile boolean isSealed;

  /// True if a write failed, and may have left a partial record after `end`.
  private boolean mayHavePartialRecord;

  /// The file handle for appending records, or empty if it is not open. The file is opened with
  /// O_DSYNC, so a write returns only once the data is on disk. A FileChannel is not used, because
  /// interrupting the thread would close it.
  private Optional<RandomAccessFile> writer = Optional.empty();

  /// The content of one record: what one step of the replica thread saved.
  ///
  /// @param entries consecutive entries, which replace all entries from their first index on
  record Step(HardState hardState, long commitIndex, List<LogEntry> entries) {
    private int bytes() {
      int sum = STEP_BYTES;
      for (LogEntry entry : entries) {
        sum += ENTRY_BYTES + entry.command().length;
      }
      return sum;
    }

    void put(ByteBuffer out) {
      out.putLong(hardState.term()).putInt(hardState.vote().map(ServerId::value).orElse(0));
      out.putLong(commitIndex).putLong(entries.isEmpty() ? 0 : entries.getFirst().index());
      out.putInt(entries.size());
      for (LogEntry entry : entries) {
        out.putLong(entry.term()).putInt(entry.command().length).put(entry.command());
      }
    }

    private static Step decode(ByteBuffer in) {
      long term = in.getLong();
      Optional<ServerId> vote = Optional.of(in.getInt()).filter(id -> id > 0).map(ServerId::new);
      long commitIndex = in.getLong();
      long index = in.getLong();
      List<LogEntry> entries = new ArrayList<>();
      for (int left = in.getInt(); left > 0; left--) {
        long entryTerm = in.getLong();
        byte[] command = new byte[in.getInt()];
        in.get(command);
        entries.add(new LogEntry(index++, entryTerm, command));
      }
      return new Step(new HardState(term, vote), commitIndex, entries);
    }
  }

  LogFile(Path directory, long number) {
    this.path = directory.resolve(String.format(Locale.ROOT, "%010d", number));
    this.number = number;
  }

  long firstIndex() {
    return firstIndex;
  }

  long bytes() {
    return bytes;
  }

  /// Returns the size of the records after the entry at `index`. The result may be up to
  /// `INDEX_INTERVAL_BYTES` too low.
  long bytesAfter(long index) throws IOException {
    return Optional.ofNullable(offsetIndex().higherEntry(index))
        .map(indexed -> Math.min(bytes, end - indexed.getValue()))
        .orElse(0L);
  }

  /// Returns whether any step has been appended after the header.
  boolean hasAppendedSteps() {
    return lastRecordOffset > PAGE_BYTES;
  }

  /// Returns whether appending `step` would make the file longer than `fileBytes`. The calculation
  /// includes space for an additional empty step, because an empty step must follow every change of
  /// term, vote or membership.
  boolean overflows(Step step, long fileBytes) {
    return end + padded(step.bytes()) + padded(STEP_BYTES) > fileBytes;
  }

  // ---- writing

  /// Creates the file and fills it with zeros, because an fsync is cheaper if the file does not
  /// grow. Leaves the file empty if disk space is low.
  void allocate(int fileBytes) throws IOException {
    OwnerOnly.createFile(path);
    try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
      file.setLength(0);
      if (Files.getFileStore(path).getUsableSpace() / FREE_SPACE_DIVISOR >= fileBytes) {
        fill(file, fileBytes);
      }
      file.getFD().sync();
    }
    DurableFiles.sync(path.getParent());
  }

  /// Fills the file with zeros, one page per write. The kernel would cache larger writes in larger
  /// units, and every small append would then write a whole unit back to disk.
  private void fill(RandomAccessFile file, int fileBytes) throws IOException {
    byte[] zeros = new byte[PAGE_BYTES];
    try {
      for (int filled = PAGE_BYTES; filled <= fileBytes; filled += PAGE_BYTES) {
        file.write(zeros);
        if (filled % FILL_SYNC_BYTES == 0) {
          file.getFD().sync();
        }
      }
    } catch (IOException e) {
      if (!DiskMonitor.isFull(path, e)) {
        throw e;
      }
      file.setLength(0);
    }
  }

  /// Writes the header. The file must be empty or contain only zeros.
  void writeHeader(byte[] header, long next) throws IOException {
    salt = new SecureRandom().nextLong();
    end = PAGE_BYTES + write(PAGE_BYTES, header.length, out -> out.put(header));
    firstIndex = next;
    nextIndex = next;
  }

  /// Appends a record and waits until it is on disk.
  void append(Step step) throws IOException {
    if (mayHavePartialRecord) {
      eraseTail();
    }
    mayHavePartialRecord = true;
    onRecord(step, write(end, step.bytes(), step::put));
    mayHavePartialRecord = false;
  }

  /// Overwrites everything after the last record with zeros, and waits until they are on disk. Torn
  /// writes are recognized by their zeroed sectors, so leftover bytes could make the next torn
  /// record look corrupt.
  void eraseTail() throws IOException {
    int length = tail().written().length;
    if (length > 0) {
      writerAt(end).write(new byte[length]);
    }
  }

  private void onRecord(Step step, long length) {
    if (!step.entries().isEmpty()) {
      long first = step.entries().getFirst().index();
      if (offsetIndex.isEmpty()
          || first != nextIndex
          || end - offsetIndex.get(offsetIndex.lastKey()) > INDEX_INTERVAL_BYTES) {
        offsetIndex.tailMap(first, true).clear();
        offsetIndex.put(first, end);
      }
      firstIndex = Math.min(firstIndex(), first);
      nextIndex = first + step.entries().size();
      bytes = bytes() + length;
    }
    lastRecordOffset = end;
    end = lastRecordOffset + length;
  }

  /// Writes the seal, which records that the log continues in the next file.
  void seal() throws IOException {
    write(0, 3 * Long.BYTES, out -> out.putLong(end).putLong(firstIndex).putLong(bytes));
    isSealed = true;
  }

  /// Truncates a sealed file after its last record, and closes it.
  void trim() throws IOException {
    writerAt(0).setLength(end);
    close();
  }

  /// Writes a record at `offset`, and returns its length.
  private long write(long offset, int length, Consumer<ByteBuffer> content) throws IOException {
    ByteBuffer out = ByteBuffer.allocate(Math.toIntExact(padded(length)));
    content.accept(out.putLong(salt + offset).putInt(length).putInt(0));
    out.putInt(FRAME_BYTES - Integer.BYTES, crc(salt + offset, out.slice(FRAME_BYTES, length)));
    writerAt(offset).write(out.array());
    return out.capacity();
  }

  /// Writes the last record again, to make sure that it is on disk. If its fsync failed before a
  /// restart, the record may exist only in the page cache.
  void rewriteLast() throws IOException {
    byte[] last = new byte[Math.toIntExact(end - lastRecordOffset)];
    writerAt(lastRecordOffset).readFully(last);
    writerAt(lastRecordOffset).write(last);
  }

  private RandomAccessFile writerAt(long offset) throws IOException {
    if (writer.isEmpty()) {
      writer = Optional.of(new RandomAccessFile(path.toFile(), "rwd"));
    }
    writer.get().seek(offset);
    return writer.get();
  }

  void close() throws IOException {
    Optional<RandomAccessFile> open = writer;
    writer = Optional.empty();
    if (open.isPresent()) {
      open.get().close();
    }
  }

  static long padded(long length) {
    return FRAME_BYTES + Math.ceilDiv(length, Long.BYTES) * Long.BYTES;
  }

  static int crc(long tag, ByteBuffer content) {
    CRC32C crc = new CRC32C();
    crc.update(ByteBuffer.allocate(Long.BYTES).putLong(tag).flip());
    crc.update(content);
    return (int) crc.getValue();
  }

  // ---- reading

  /// Reads the seal. Returns false if there is none.
  boolean readSeal() throws IOException {
    try (Records records = new Records(0)) {
      Optional<ByteBuffer> seal = records.first();
      seal.ifPresent(in -> {
        end = in.getLong();
        firstIndex = in.getLong();
        bytes = in.getLong();
        isScanned = false;
        isSealed = true;
      });
      return seal.isPresent();
    }
  }

  /// Returns whether the sector reserved for the seal contains any data.
  boolean hasTracesOfSeal() throws IOException {
    try (FileInputStream in = new FileInputStream(path.toFile())) {
      return !LogTail.isBlank(in.readNBytes(LogTail.SECTOR_BYTES));
    }
  }

  /// Notes that the file was once sealed, but that its seal is now corrupt. The seal held the
  /// file's first index, so the file's entries can no longer be located.
  void onSealLost() {
    isSealed = true;
    firstIndex = Long.MAX_VALUE;
  }

  /// Reads the header. Returns empty if the file has no intact header.
  Optional<byte[]> readHeader() throws IOException {
    try (Records records = new Records(PAGE_BYTES)) {
      Optional<byte[]> header = records.first().map(ByteBuffer::array);
      end = records.offset;
      return header;
    }
  }

  /// Reads the steps of this file, which must be the newest, and passes them to `into`. Returns the
  /// bytes after the last intact record. Only the last record can be torn, because each is on disk
  /// before the next is written.
  ///
  /// @param next the log index that follows the last entry of the previous file
  /// @throws DiskFailedException if a record before the last is corrupt
  LogTail replay(long next, Consumer<Step> into) throws IOException {
    firstIndex = next;
    nextIndex = next;
    scan(into);
    LogTail tail = tail();
    if (tail.hasLaterRecord()) {
      throw corruptionAt(end);
    }
    return tail;
  }

  private LogTail tail() throws IOException {
    try (Records rest = new Records(end)) {
      byte[] bytes = new byte[Math.toIntExact(Math.max(0, rest.size - end))];
      int length = rest.in.readNBytes(bytes, 0, bytes.length);
      return new LogTail(
          length == bytes.length ? bytes : Arrays.copyOf(bytes, length), end, salt + end);
    }
  }

  /// Returns whether an intact step follows the header. Call it right after `readHeader`.
  boolean hasSteps() throws IOException {
    try (Records records = new Records(end)) {
      return records.next().isPresent();
    }
  }

  private void scan(Consumer<Step> into) throws IOException {
    try (Records records = new Records(end)) {
      for (Optional<ByteBuffer> in = records.next(); in.isPresent(); in = records.next()) {
        Step step = Step.decode(in.get());
        onRecord(step, records.offset - end);
        into.accept(step);
      }
    }
  }

  /// Verifies a sealed file, unless it has already been read since startup.
  void verifyOnce() throws IOException {
    var _ = offsetIndex();
  }

  private synchronized NavigableMap<Long, Long> offsetIndex() throws IOException {
    if (!isScanned) {
      offsetIndex.putAll(verify().offsetIndex);
      isScanned = true;
    }
    return offsetIndex;
  }

  /// Reads the seal and all records from disk again, and returns the result as a new instance.
  ///
  /// @throws DiskFailedException if any of them is corrupt
  LogFile verify() throws IOException {
    long known = end;
    LogFile reread = new LogFile(path.getParent(), number);
    if (isSealed && !new LogFile(path.getParent(), number).readSeal()) {
      throw corruptionAt(0);
    }
    if (reread.readHeader().isEmpty()) {
      throw corruptionAt(PAGE_BYTES);
    }
    reread.scan(_ -> {});
    if (reread.end < known) {
      throw corruptionAt(reread.end);
    }
    return reread;
  }

  /// Passes consecutive entries to `consumer`, starting at `fromIndex`. It passes at least one, but
  /// may stop before `toIndex`, in which case the caller must call again. Returns false if it
  /// stopped because `consumer` returned false.
  boolean read(long fromIndex, long toIndex, Predicate<LogEntry> consumer) throws IOException {
    Map.Entry<Long, Long> indexed = offsetIndex().floorEntry(fromIndex);
    long last =
        Math.min(
                toIndex + 1,
                Optional.ofNullable(offsetIndex.higherKey(fromIndex)).orElse(Long.MAX_VALUE))
            - 1;
    try (Records records = new Records(indexed.getValue())) {
      while (true) {
        ByteBuffer in = records.next().orElseThrow(() -> corruptionAt(records.offset));
        for (LogEntry entry : Step.decode(in).entries()) {
          if (entry.index() >= fromIndex && !consumer.test(entry)) {
            return false;
          }
          if (entry.index() == last) {
            return true;
          }
        }
      }
    }
  }

  DiskFailedException corruptionAt(long offset) {
    return new DiskFailedException(
        path, "log corruption: the record at byte %d is damaged".formatted(offset));
  }

  /// Reads consecutive records.
  private final class Records implements AutoCloseable {
    private final DataInputStream in;
    private final long size = Files.size(path);
    long offset;

    Records(long offset) throws IOException {
      this.offset = offset;
      FileInputStream file = new FileInputStream(path.toFile());
      in = new DataInputStream(new BufferedInputStream(file, INDEX_INTERVAL_BYTES));
      long _ = file.skip(offset);
    }

    /// Reads the seal or the header, and derives the file's salt from its tag.
    Optional<ByteBuffer> first() throws IOException {
      return next(true);
    }

    /// Returns the content of the next record, if it is intact.
    Optional<ByteBuffer> next() throws IOException {
      return next(false);
    }

    private Optional<ByteBuffer> next(boolean derivesSalt) throws IOException {
      try {
        long tag = in.readLong();
        int length = in.readInt();
        int crc = in.readInt();
        if ((!derivesSalt && tag != salt + offset) || length <= 0 || length > size - offset) {
          return Optional.empty();
        }
        byte[] content = in.readNBytes(length);
        in.skipNBytes(padded(length) - FRAME_BYTES - length);
        if (crc != crc(tag, ByteBuffer.wrap(content))) {
          return Optional.empty();
        }
        if (derivesSalt) {
          salt = tag - offset;
        }
        offset += padded(length);
        return Optional.of(ByteBuffer.wrap(content));
      } catch (EOFException e) {
        return Optional.empty();
      }
    }

    @Override
    public void close() throws IOException {
      in.close();
    }
  }
}
