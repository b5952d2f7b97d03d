package holdfast.storage.log;

import static holdfast.storage.log.LogFile.ENTRY_BYTES;
import static holdfast.storage.log.LogFile.FRAME_BYTES;
import static holdfast.storage.log.LogFile.STEP_BYTES;

import holdfast.replication.log.HardState;
import holdfast.storage.log.LogFile.Step;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;

/// The bytes after the last intact record of a log file. Tells a torn write, which nobody relies
/// on, from a damaged record, which the server may have acknowledged.
///
/// Records are written over zeros, and a disk writes each sector completely or not at all. So each
/// sector of a torn record is either right or zero, and at least one is zero or beyond the end of
/// the file. No sector of a complete record is zero, because commands are text.
final class LogTail {
  static final int SECTOR_BYTES = 512;

  // Offsets in a record; see `LogFile.write` and `Step.put`.
  private static final int LENGTH_AT = 8;
  private static final int CRC_AT = 12;
  private static final int COMMIT_INDEX_AT = 28;
  private static final int COUNT_AT = 44;

  enum Kind {
    /// Only zeros.
    EMPTY,
    /// A record whose write never finished.
    TORN,
    /// A damaged record that provably had no entries, and no new term or vote.
    DAMAGED_REPEAT,
    /// A damaged record that may have had entries.
    DAMAGED
  }

  private final ByteBuffer bytes;
  private final long offset;
  private final long tag;

  /// @param offset of `bytes` in the file
  /// @param tag what a record at this offset begins with
  LogTail(byte[] bytes, long offset, long tag) {
    this.bytes = ByteBuffer.wrap(bytes);
    this.offset = offset;
    this.tag = tag;
  }

  long offset() {
    return offset;
  }

  /// The bytes up to the last one that is not zero.
  byte[] written() {
    int length = bytes.limit();
    // Most of a preallocated file is zeros: skip them a sector at a time.
    byte[] zeros = new byte[SECTOR_BYTES];
    while (length >= SECTOR_BYTES
        && Arrays.equals(bytes.array(), length - SECTOR_BYTES, length, zeros, 0, SECTOR_BYTES)) {
      length -= SECTOR_BYTES;
    }
    while (length > 0 && bytes.get(length - 1) == 0) {
      length--;
    }
    return Arrays.copyOf(bytes.array(), length);
  }

  /// Whether a record begins anywhere but at the first byte.
  boolean hasLaterRecord() {
    for (int at = Long.BYTES; at + Long.BYTES <= bytes.limit(); at += Long.BYTES) {
      if (bytes.getLong(at) == tag + at) {
        return true;
      }
    }
    return false;
  }

  /// @param known term and vote of the last intact record
  /// @param wasErased false if the remains of earlier torn records may be here: version 1.0.0 wrote
  ///   on without erasing them
  Kind kind(HardState known, boolean wasErased) {
    byte[] written = written();
    if (written.length == 0) {
      return Kind.EMPTY;
    }
    if (isBlank(written) || bytes.limit() < FRAME_BYTES + STEP_BYTES || isCutOff(1)) {
      return Kind.TORN;
    }
    // A damaged length could reach into the zeros after the record. The other one is then right.
    long stated = bytes.getInt(LENGTH_AT);
    long counted = countedLength();
    long length = LogFile.padded(Math.min(stated, counted));
    if (bytes.getLong(0) == tag ? isCutOff(length) : !wasErased && stated != counted) {
      return Kind.TORN;
    }
    return repeats(known) ? Kind.DAMAGED_REPEAT : Kind.DAMAGED;
  }

  /// Whether `bytes` are zeros, but for stray bits: too few for any record.
  static boolean isBlank(byte[] bytes) {
    int set = 0;
    for (int at = 0; at < bytes.length && set < Long.BYTES; at++) {
      set += bytes[at] == 0 ? 0 : 1;
    }
    return set < Long.BYTES;
  }

  /// Whether the file ends within `length` bytes, or a sector that begins within them is zero.
  private boolean isCutOff(long length) {
    if (length > bytes.limit()) {
      return true;
    }
    byte[] zeros = new byte[SECTOR_BYTES];
    for (int from = 0; from < length; ) {
      int size =
          (int) Math.min(bytes.limit() - from, SECTOR_BYTES - (offset + from) % SECTOR_BYTES);
      if (Arrays.equals(bytes.array(), from, from + size, zeros, 0, size)) {
        return true;
      }
      from += size;
    }
    return false;
  }

  /// The length of the content according to the lengths of its entries.
  private long countedLength() {
    long at = FRAME_BYTES + STEP_BYTES;
    for (int left = bytes.getInt(COUNT_AT); left > 0 && at <= bytes.limit(); left--) {
      at += ENTRY_BYTES;
      if (at <= bytes.limit()) {
        at += Integer.toUnsignedLong(bytes.getInt((int) at - Integer.BYTES));
      }
    }
    return at - FRAME_BYTES;
  }

  /// Whether the content, or else the checksum, is that of a step that only repeats `known`.
  private boolean repeats(HardState known) {
    ByteBuffer repeat = ByteBuffer.allocate(STEP_BYTES);
    new Step(known, bytes.getLong(COMMIT_INDEX_AT), List.of()).put(repeat);
    return repeat.flip().equals(bytes.slice(FRAME_BYTES, STEP_BYTES))
        || LogFile.crc(tag, repeat) == bytes.getInt(CRC_AT);
  }
}
