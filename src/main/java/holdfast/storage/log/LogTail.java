package holdfast.storage.log;

import static holdfast.storage.log.LogFile.ENTRY_BYTES;
import static holdfast.storage.log.LogFile.FRAME_BYTES;
import static holdfast.storage.log.LogFile.STEP_BYTES;

import holdfast.replication.log.HardState;
import holdfast.storage.log.LogFile.Step;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;

/// The bytes after the last intact record of a log file. Distinguishes a torn write, which was
/// never acknowledged, from a corrupt record, which may have been.
///
/// Records are written over zeros, and a disk writes each sector completely or not at all. So each
/// sector of a torn record is either correct or zero, and at least one is zero or beyond the end of
/// the file. No sector of a complete record is zero, because commands are text.
final class LogTail {
  static final int SECTOR_BYTES = 512;

  /// The size of the blocks of zeros that are skipped with one comparison.
  private static final int SKIP_BYTES = 8 << 10;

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
    /// A corrupt record that provably contained no entries, and no new term or vote.
    CORRUPT_WITHOUT_ENTRIES,
    /// A corrupt record that may have contained entries.
    CORRUPT
  }

  private final ByteBuffer bytes;
  private final long offset;
  private final long tag;

  /// @param offset the offset of `bytes` in the file
  /// @param tag the tag that a record at this offset begins with
  LogTail(byte[] bytes, long offset, long tag) {
    this.bytes = ByteBuffer.wrap(bytes);
    this.offset = offset;
    this.tag = tag;
  }

  long offset() {
    return offset;
  }

  /// Returns the bytes up to the last nonzero one.
  byte[] written() {
    return Arrays.copyOf(bytes.array(), writtenLength());
  }

  private int writtenLength() {
    int length = bytes.limit();
    // Most of a preallocated file is zeros: skip them a block at a time.
    byte[] zeros = new byte[SKIP_BYTES];
    while (length >= SKIP_BYTES
        && Arrays.equals(bytes.array(), length - SKIP_BYTES, length, zeros, 0, SKIP_BYTES)) {
      length -= SKIP_BYTES;
    }
    while (length > 0 && bytes.get(length - 1) == 0) {
      length--;
    }
    return length;
  }

  /// Returns whether the tag of another record appears later in these bytes. If so, the invalid
  /// record at their start was not the last one written.
  boolean hasLaterRecord() {
    int written = writtenLength();
    for (int at = Long.BYTES; at < written && at + Long.BYTES <= bytes.limit(); at += Long.BYTES) {
      if (bytes.getLong(at) == tag + at) {
        return true;
      }
    }
    return false;
  }

  /// Classifies this tail as empty, torn or corrupt.
  ///
  /// @param known the term and vote of the last intact record
  /// @param wasErased whether the release that wrote the file erases torn records. Release 1.0.0
  ///   did not, so its files may contain the remains of earlier torn records
  Kind kind(HardState known, boolean wasErased) {
    byte[] written = written();
    if (written.length == 0) {
      return Kind.EMPTY;
    }
    if (isBlank(written) || bytes.limit() < FRAME_BYTES + STEP_BYTES || isIncomplete(1)) {
      return Kind.TORN;
    }
    // Use the smaller of two lengths: the length stored in the record, and the length computed from
    // its entries. If either is corrupt, it could reach into the zeros after the record, which
    // would make the record look torn.
    long stated = bytes.getInt(LENGTH_AT);
    long counted = countedLength();
    long length = LogFile.padded(Math.min(stated, counted));
    if (bytes.getLong(0) == tag ? isIncomplete(length) : !wasErased && stated != counted) {
      return Kind.TORN;
    }
    return isEmptyStep(known) ? Kind.CORRUPT_WITHOUT_ENTRIES : Kind.CORRUPT;
  }

  /// Returns whether `bytes` are practically all zero. Fewer than eight nonzero bytes count as
  /// stray bit flips, because they are too few to be a record.
  static boolean isBlank(byte[] bytes) {
    int set = 0;
    for (int at = 0; at < bytes.length && set < Long.BYTES; at++) {
      set += bytes[at] == 0 ? 0 : 1;
    }
    return set < Long.BYTES;
  }

  /// Returns whether a record of `length` bytes was only partly written: either the file ends
  /// inside the record, or a sector that begins inside the record is all zeros.
  private boolean isIncomplete(long length) {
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

  /// Computes the content length from the lengths of the entries.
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

  /// Returns whether the corrupt record was an empty step with the same term and vote as `known`.
  /// The record is compared with what such a step would look like; a match of either the content or
  /// the checksum is enough.
  private boolean isEmptyStep(HardState known) {
    ByteBuffer emptyStep = ByteBuffer.allocate(STEP_BYTES);
    new Step(known, bytes.getLong(COMMIT_INDEX_AT), List.of()).put(emptyStep);
    return emptyStep.flip().equals(bytes.slice(FRAME_BYTES, STEP_BYTES))
        || LogFile.crc(tag, emptyStep) == bytes.getInt(CRC_AT);
  }
}
