package holdfast.storage.sqlite;

import static holdfast.storage.sqlite.Schema.PAGE_BYTES;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.LongUnaryOperator;
import java.util.stream.IntStream;

/// The frames of a write-ahead log (sqlite.org/fileformat.html, §4). SQLite stops at the first
/// invalid frame, but this also lists those that follow it.
///
/// @param all the frames that were written since the log was last reset, in order
/// @param recovered how many of them recovery keeps: the valid ones up to a commit
/// @param isBroken whether a frame is missing or invalid, and not just uncommitted
/// @param badStampAt where the first frame begins that only its [PageStamp] shows to be invalid.
///   SQLite's checksum does not cover the stamp, so it misses a power cut that has lost only that
record WalFrames(List<Frame> all, int recovered, boolean isBroken, OptionalLong badStampAt) {
  private static final int HEADER_BYTES = 32;
  private static final int HEADER_SALTS_AT = 16;
  private static final int HEADER_SUM_AT = 24;

  private static final int COMMIT_AT = 4;
  private static final int SALTS_AT = 8;
  private static final int SUM_AT = 16;
  private static final int PAGE_AT = 24;
  private static final int FRAME_BYTES = PAGE_AT + PAGE_BYTES;

  /// @param offset where its page begins in the log
  /// @param isValid whether its checksum continues the one that is stored before it, and its stamp
  ///   matches
  /// @param isFlipped whether the page is as it was written, but a header is corrupt in a way that
  ///   a power cut cannot cause
  record Frame(long page, long offset, boolean isCommit, boolean isValid, boolean isFlipped) {
    boolean isCertainCommit() {
      return isCommit && (isValid || !isFlipped);
    }
  }

  /// @param hasStamps whether the stamps of the database are in use
  static WalFrames read(FileChannel wal, boolean hasStamps) throws IOException {
    ByteBuffer header = read(wal, 0, HEADER_BYTES);
    ByteOrder order = (header.getInt(0) & 1) == 1 ? ByteOrder.BIG_ENDIAN : ByteOrder.LITTLE_ENDIAN;
    long previous = header.getLong(HEADER_SUM_AT);
    boolean hasHeader = previous != 0 && previous == sum(0, header.slice(0, HEADER_SUM_AT), order);
    boolean isChained = hasHeader;
    // Without a valid header, the first frame supplies the salts.
    long salts = hasHeader ? header.getLong(HEADER_SALTS_AT) : 0;
    List<Frame> all = new ArrayList<>();
    int recovered = 0;
    boolean isBroken = false;
    boolean isStamped = hasStamps;
    OptionalLong badStampAt = OptionalLong.empty();
    for (long at = HEADER_BYTES, size = wal.size(); at + FRAME_BYTES <= size; at += FRAME_BYTES) {
      ByteBuffer head = read(wal, at, PAGE_AT);
      long own = head.getLong(SALTS_AT);
      salts = salts == 0 ? own : salts;
      // A reset changes both salts, so a frame with one of them is current, but corrupt.
      if (own != 0 && ((int) own == (int) salts || own >> Integer.SIZE == salts >> Integer.SIZE)) {
        ByteBuffer page = read(wal, at + PAGE_AT, PAGE_BYTES);
        long sum = sum(sum(previous, head.slice(0, SALTS_AT), order), page.slice(), order);
        boolean isValid = own == salts && sum == head.getLong(SUM_AT);
        // Only a program that ignores stamps logs a page with the number that it had in the file.
        isStamped &= !(isValid && PageStamp.isNumbered(page));
        if (isValid && isStamped && !PageStamp.matches(page, PageStamp.UNNUMBERED)) {
          isValid = false;
          badStampAt = isChained ? OptionalLong.of(at) : badStampAt;
        }
        Frame frame =
            new Frame(
                Integer.toUnsignedLong(head.getInt(0)),
                at + PAGE_AT,
                head.getInt(COMMIT_AT) != 0,
                isValid,
                !hasHeader
                    || (!isValid
                        && isChained
                        && badStampAt.isEmpty()
                        && isOneBitOff(previous, head, page, order)));
        all.add(frame);
        isChained &= frame.isValid;
        isBroken |= !isChained;
        recovered = isChained && frame.isCommit ? all.size() : recovered;
      } else {
        isChained = false;
      }
      previous = head.getLong(SUM_AT);
    }
    return new WalFrames(all, recovered, isBroken, badStampAt);
  }

  /// Returns whether the checksum would match if one bit of the frame's header were changed.
  private static boolean isOneBitOff(
      long previous, ByteBuffer head, ByteBuffer page, ByteOrder order) {
    LongUnaryOperator difference =
        flipped -> {
          ByteBuffer start = ByteBuffer.allocate(SALTS_AT).putLong(0, head.getLong(0) ^ flipped);
          return sum(sum(previous, start, order), page.slice(), order) ^ head.getLong(SUM_AT);
        };
    return Long.bitCount(difference.applyAsLong(0)) <= 1
        || IntStream.range(0, Long.SIZE).anyMatch(bit -> difference.applyAsLong(1L << bit) == 0);
  }

  /// Continues SQLite's checksum (§4.2), whose two halves are in one number.
  private static long sum(long previous, ByteBuffer bytes, ByteOrder order) {
    int first = (int) (previous >> Integer.SIZE);
    int second = (int) previous;
    for (bytes.order(order); bytes.hasRemaining(); ) {
      first += bytes.getInt() + second;
      second += bytes.getInt() + first;
    }
    return ((long) first << Integer.SIZE) | Integer.toUnsignedLong(second);
  }

  /// Reads `length` bytes. Those beyond the end of the file are zeros.
  static ByteBuffer read(FileChannel file, long offset, int length) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(length);
    int count = 0;
    while (count >= 0 && bytes.hasRemaining()) {
      count = file.read(bytes, offset + bytes.position());
    }
    return bytes.clear();
  }
}
