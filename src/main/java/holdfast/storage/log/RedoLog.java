package holdfast.storage.log;

import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.DiskCondition;
import holdfast.storage.sqlite.DiskFailedException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The redo log: the newest changes of the log and the hard state, in two files of fixed length
/// beside the database. A step is on disk here before any message or reply depends on it. So the
/// database can commit several steps in one transaction, and another thread can sync it later.
/// After a crash, [RedoRecovery] applies the records that the database lacks.
///
/// The files are written in turn. One is reused only when all its records are durable in the
/// database. Writes only overwrite existing bytes, so a sync need not write any file metadata.
///
/// `covered` may be called by any thread, the other methods by the replica thread.
public final class RedoLog implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(RedoLog.class);
  private static final List<String> FILES = List.of("redo-1", "redo-2");

  /// At most this fraction of the free space is used: one part in eight.
  private static final int SHARE_MAX = 8;

  /// The size of one page. Larger writes would be cached as larger units, and changing one byte
  /// would then write the whole unit back.
  private static final int FILL_BYTES = 4_096;

  /// One of the two files, with the number of its last record.
  private static final class Slot {
    final Path path;

    /// Opened with O_DSYNC, so that a write returns when it is on disk: one system call instead of
    /// two. Not a FileChannel, which an interrupt would close.
    final RandomAccessFile file;

    long salt;
    long lastSequence;

    Slot(Path path) throws IOException {
      this.path = path;
      file = new RandomAccessFile(path.toFile(), "rwd");
    }
  }

  private final List<Slot> slots;
  private final int fileBytes;
  private final SecureRandom random = new SecureRandom();
  private int current;
  private int position;
  private long written;
  private final AtomicLong covered;

  private RedoLog(List<Slot> slots, int fileBytes, long sequence) {
    this.slots = slots;
    this.fileBytes = fileBytes;
    written = sequence;
    covered = new AtomicLong(sequence);
  }

  /// The paths of both files, whether they exist or not. The first one is used first.
  public static List<Path> files(Path directory) {
    return FILES.stream().map(directory::resolve).toList();
  }

  /// Starts the redo log of a database that includes everything up to the record `sequence`, and
  /// clears the files. Empty if there is no space for them.
  ///
  /// @param fileBytes the size of each file
  public static Optional<RedoLog> begin(DataDirectory data, int fileBytes, long sequence)
      throws IOException {
    List<Slot> slots = new ArrayList<>();
    try {
      for (Path path : files(data.directory())) {
        DataDirectory.create(path);
        if (!filled(path, fileBytes)) {
          close(slots);
          return Optional.empty();
        }
        slots.add(new Slot(path));
      }
      data.sync();
      RedoLog redoLog = new RedoLog(slots, fileBytes, sequence);
      for (Slot slot : slots) {
        slot.file.write(new byte[RedoFile.HEAD_BYTES]);
      }
      byte[] head = new byte[RedoFile.HEAD_BYTES];
      redoLog.putHead(ByteBuffer.wrap(head), slots.getFirst(), sequence + 1);
      slots.getFirst().file.seek(0);
      slots.getFirst().file.write(head);
      redoLog.position = RedoFile.HEAD_BYTES;
      return Optional.of(redoLog);
    } catch (IOException e) {
      close(slots);
      if (!DiskCondition.isFull(data.directory(), e)) {
        throw e;
      }
      log.warn("disk full: no redo log, so each write waits for the database: {}", e.toString());
      return Optional.empty();
    }
  }

  /// Allocates the whole file on disk. Returns false if there is not enough space, or it cannot be
  /// determined.
  private static boolean filled(Path path, int bytes) {
    try {
      if (Files.size(path) == bytes) {
        clear(path, bytes);
        return true;
      }
      if (Files.getFileStore(path).getUsableSpace() / SHARE_MAX >= bytes) {
        fill(path, bytes);
        return true;
      }
      log.warn(
          "not enough free space for {}: writes are slower, because each waits for the database",
          path);
    } catch (IOException e) {
      log.warn(
          "{} cannot be created: writes are slower, because each waits for the database: {}",
          path,
          e.toString());
    }
    return false;
  }

  private static void fill(Path path, int bytes) throws IOException {
    DataDirectory.create(path);
    try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
      file.setLength(0);
    }
    clear(path, bytes);
  }

  /// Overwrites the file, so that no old records remain in it. They may have the text of messages
  /// that were deleted since.
  private static void clear(Path path, int bytes) throws IOException {
    try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
      byte[] zeros = new byte[FILL_BYTES];
      for (int at = 0; at < bytes; at += zeros.length) {
        file.write(zeros, 0, Math.min(zeros.length, bytes - at));
      }
      file.getFD().sync();
    }
  }

  /// The number of the last record written. Before the first one, that of the database.
  public long written() {
    return written;
  }

  /// Records that the database durably includes everything up to the record `sequence`.
  public void covered(long sequence) {
    covered.accumulateAndGet(sequence, Math::max);
  }

  /// Writes a record and waits until it is on disk. Returns false if there is no space: the record
  /// does not fit into the current file and the other one is still in use, or the disk is full.
  /// Then only the database itself can make the change durable.
  ///
  /// @param record its number must be greater than all earlier ones
  public boolean append(RedoRecord record) {
    int bytes = record.bytes();
    if (bytes > fileBytes - RedoFile.HEAD_BYTES) {
      return false;
    }
    boolean next = position + bytes > fileBytes;
    int target = next ? (current + 1) % slots.size() : current;
    Slot slot = slots.get(target);
    if (next && slot.lastSequence > covered.get()) {
      return false;
    }
    byte[] piece = new byte[next ? RedoFile.HEAD_BYTES + bytes : bytes];
    ByteBuffer filling = ByteBuffer.wrap(piece);
    if (next) {
      putHead(filling, slot, record.sequence());
    }
    record.put(filling, slot.salt);
    int at = next ? 0 : position;
    if (!write(slot, at, piece)) {
      return false;
    }
    current = target;
    position = at + piece.length;
    slot.lastSequence = record.sequence();
    written = record.sequence();
    return true;
  }

  /// Writes the header that restarts a file.
  private void putHead(ByteBuffer target, Slot slot, long firstSequence) {
    slot.salt = random.nextLong();
    RedoFile.putHead(target, slot.salt, firstSequence);
  }

  private static boolean write(Slot slot, int at, byte[] piece) {
    try {
      slot.file.seek(at);
      slot.file.write(piece);
      return true;
    } catch (IOException e) {
      if (!DiskCondition.isFull(slot.path, e)) {
        throw new DiskFailedException(slot.path + " cannot be written: " + e.getMessage(), e);
      }
      return false;
    }
  }

  @Override
  public void close() throws IOException {
    close(slots);
  }

  private static void close(List<Slot> slots) throws IOException {
    for (Slot slot : slots) {
      slot.file.close();
    }
  }

  /// The content of one of the redo log's two files. A file has a header of 32 bytes (a name, the
  /// salt, the number of the first record, CRC-32C of these) and consecutive records. After them
  /// there may be zeros or remains of earlier use.
  ///
  /// @param firstSequence the number of the first record, whether it is there or not
  /// @param records the intact records from the beginning
  /// @param beyondDamage the greatest number of an intact record after a damaged one; 0: none. A
  ///   crash cannot cause that, because each record is on disk before the next one is written
  public record RedoFile(long firstSequence, List<RedoRecord> records, long beyondDamage) {
    public static final int HEAD_BYTES = 32;

    private static final byte[] NAME = "HFREDO01".getBytes(StandardCharsets.US_ASCII);
    private static final int SALT_AT = NAME.length;
    private static final int SEQUENCE_AT = SALT_AT + Long.BYTES;
    private static final int CHECKSUM_AT = SEQUENCE_AT + Long.BYTES;

    /// A record after the damage counts only if its number is not further ahead than this.
    private static final long SEQUENCE_STEP_MAX = 1 << 24;

    /// The search for records after the damage stops after checksumming this many times the file's
    /// size. Clients' data could look like the headers of long records.
    private static final int LOOKED_AT_FACTOR = 16;

    public RedoFile {
      records = List.copyOf(records);
    }

    /// Writes the header of a file whose first record will be `firstSequence`.
    static void putHead(ByteBuffer target, long salt, long firstSequence) {
      int start = target.position();
      target.put(NAME).putLong(salt).putLong(firstSequence);
      target.putLong(checksum(target, start));
    }

    /// The number of the last record. Without records, the number before the first.
    long lastSequence() {
      return records.isEmpty() ? firstSequence - 1 : records.getLast().sequence();
    }

    /// Reads `file`. Empty if it was never used.
    ///
    /// @throws DiskFailedException if it is missing or its header is damaged
    static Optional<RedoFile> read(Path file) throws IOException {
      if (!Files.exists(file)) {
        throw new DiskFailedException(file, "the file is missing");
      }
      ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file));
      if (isZero(bytes)) {
        return Optional.empty();
      }
      boolean whole =
          bytes.limit() >= HEAD_BYTES
              && bytes.slice(0, NAME.length).equals(ByteBuffer.wrap(NAME))
              && bytes.getLong(CHECKSUM_AT) == checksum(bytes, 0);
      if (!whole) {
        throw new DiskFailedException(file, "the header is damaged");
      }
      return Optional.of(records(bytes));
    }

    private static boolean isZero(ByteBuffer bytes) {
      for (int at = 0; at < Math.min(HEAD_BYTES, bytes.limit()); at++) {
        if (bytes.get(at) != 0) {
          return false;
        }
      }
      return true;
    }

    private static RedoFile records(ByteBuffer bytes) {
      long salt = bytes.getLong(SALT_AT);
      long first = bytes.getLong(SEQUENCE_AT);
      List<RedoRecord> records = new ArrayList<>();
      bytes.position(HEAD_BYTES);
      long before = first - 1;
      while (follows(RedoRecord.sequenceAt(bytes, bytes.position(), salt), before)) {
        RedoRecord record = RedoRecord.take(bytes);
        records.add(record);
        before = record.sequence();
      }
      return new RedoFile(first, records, greatestBehind(bytes, salt, before));
    }

    private static boolean follows(Optional<Long> sequence, long before) {
      return sequence.isPresent()
          && sequence.get() > before
          && sequence.get() - before < SEQUENCE_STEP_MAX;
    }

    private static long greatestBehind(ByteBuffer bytes, long salt, long before) {
      long greatest = 0;
      int last = bytes.limit() - RedoRecord.HEAD_BYTES;
      long left = (long) LOOKED_AT_FACTOR * bytes.limit();
      for (int at = bytes.position() + 1; at <= last && left > 0; at++) {
        // A cheap test that seldom succeeds by chance. Only then is the checksum computed.
        long plausible = bytes.getLong(at + 2 * Integer.BYTES) - before;
        if (plausible > 0 && plausible < SEQUENCE_STEP_MAX) {
          greatest = Math.max(greatest, RedoRecord.sequenceAt(bytes, at, salt).orElse(0L));
          left -= Math.clamp(bytes.getInt(at), 0, bytes.limit());
        }
      }
      return greatest;
    }

    private static long checksum(ByteBuffer head, int start) {
      CRC32C crc = new CRC32C();
      crc.update(head.duplicate().clear().limit(start + CHECKSUM_AT).position(start));
      return crc.getValue();
    }
  }
}
