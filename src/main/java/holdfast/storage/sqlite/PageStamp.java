package holdfast.storage.sqlite;

import static holdfast.storage.sqlite.Schema.PAGE_BYTES;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.zip.CRC32;

/// The checksum in the last 20 bytes of a database page. The file header declares these bytes as
/// reserved, so every SQLite program can read the file.
///
/// | offset | content |
/// |---|---|
/// | 4076 | a copy of bytes 24 to 27, which on page 1 are SQLite's change counter |
/// | 4080 | the page number, or 0 if the page was stamped in the write-ahead log |
/// | 4084 | the CRC-32 of all earlier bytes |
/// | 4088 | 8 bytes that keep SQLite's own checksum of the page unchanged |
///
/// SQLite has computed the checksum of a frame before it writes the frame to the write-ahead log.
/// Without the last field, stamping would invalidate the frame, and recovery would drop it.
public final class PageStamp {
  /// The page number of a page whose place in the file is not known.
  static final int UNNUMBERED = 0;

  /// The number of bytes that `isInUse` needs: two pages.
  static final int HEAD_BYTES = 2 * PAGE_BYTES;

  /// Has two bits set, so that one flipped bit cannot turn it into 0, or 0 into it.
  private static final byte STAMP_BYTES = 20;

  /// The number of bytes before the stamp.
  static final int CONTENT_BYTES = PAGE_BYTES - STAMP_BYTES;

  private static final int COUNTER_COPY_AT = CONTENT_BYTES;
  private static final int NUMBER_AT = COUNTER_COPY_AT + Integer.BYTES;
  private static final int CRC_AT = NUMBER_AT + Integer.BYTES;
  private static final int BALANCE_AT = CRC_AT + Integer.BYTES;

  // The database header: sqlite.org/fileformat.html, §1.3.
  private static final byte[] FORMAT =
      "SQLite format 3\0\020\0\1\1\0@  ".getBytes(StandardCharsets.US_ASCII);
  private static final int RESERVED_AT = 20;
  private static final int COUNTER_AT = 24;
  private static final int PAGE_COUNT_AT = 28;
  private static final int COUNTER_AGAIN_AT = 92;
  private static final int HEADER_BYTES = 100;

  // The header of a b-tree page: §1.6.
  private static final byte TABLE_LEAF = 13;
  private static final int CONTENT_START_AT = 5;

  private PageStamp() {}

  /// Writes the stamp of `page`.
  static void write(ByteBuffer page, int number) {
    ByteBuffer words = page.duplicate().order(ByteOrder.nativeOrder());
    FrameSum before = FrameSum.of(words, PAGE_BYTES);
    page.putInt(COUNTER_COPY_AT, page.getInt(COUNTER_AT)).putInt(NUMBER_AT, number);
    page.putInt(CRC_AT, crc(page));
    FrameSum after = FrameSum.of(words, BALANCE_AT);
    words.putInt(BALANCE_AT, before.first - after.first - after.second);
    words.putInt(BALANCE_AT + Integer.BYTES, before.second - after.second - before.first);
  }

  /// SQLite's checksum of a frame (§4.2), over the pairs of words that a stamp overlaps. The
  /// checksum is linear, so the earlier words make no difference.
  private record FrameSum(int first, int second) {
    static FrameSum of(ByteBuffer words, int end) {
      int first = 0;
      int second = 0;
      for (int at = COUNTER_COPY_AT / Long.BYTES * Long.BYTES; at < end; at += Long.BYTES) {
        first += words.getInt(at) + second;
        second += words.getInt(at + Integer.BYTES) + first;
      }
      return new FrameSum(first, second);
    }
  }

  /// Returns whether `page` matches its stamp, and is the page `number` if both numbers are known.
  static boolean matches(ByteBuffer page, int number) {
    int stamped = page.getInt(NUMBER_AT);
    return page.getInt(CRC_AT) == crc(page)
        && (stamped == number || stamped == UNNUMBERED || number == UNNUMBERED);
  }

  /// Returns whether `page` would match its stamp if one of its bits were flipped.
  static boolean isOneBitOff(ByteBuffer page) {
    boolean isFound = false;
    for (int bit = 0; bit < BALANCE_AT * Byte.SIZE && !isFound; bit++) {
      int at = bit / Byte.SIZE;
      byte stored = page.get(at);
      isFound = matches(page.put(at, (byte) (stored ^ (1 << (bit % Byte.SIZE)))), UNNUMBERED);
      page.put(at, stored);
    }
    return isFound;
  }

  static boolean isNumbered(ByteBuffer page) {
    return page.getInt(NUMBER_AT) != UNNUMBERED;
  }

  private static int crc(ByteBuffer page) {
    CRC32 crc = new CRC32();
    crc.update(page.slice(0, CRC_AT));
    return (int) crc.getValue();
  }

  /// Returns whether the pages of a database must match their stamps. That is the case if it has
  /// stamps, and no other program has written page 1 since. No single flipped bit changes the
  /// result.
  ///
  /// @param head the first `HEAD_BYTES` of the file, padded with zeros
  static boolean isInUse(ByteBuffer head) {
    return hasSpace(head) && !isOutdated(head);
  }

  /// Returns whether a checkpoint may have been writing page 1 while `head` was read. A new header
  /// with an old stamp looks like the write of another program.
  static boolean mayBeTorn(ByteBuffer head) {
    return hasSpace(head) && isOutdated(head);
  }

  /// Returns whether the pages reserve space for stamps, even if that field of the header is
  /// corrupt.
  private static boolean hasSpace(ByteBuffer head) {
    ByteBuffer corrected = ByteBuffer.allocate(PAGE_BYTES).put(0, head, 0, PAGE_BYTES);
    return head.get(RESERVED_AT) == STAMP_BYTES
        || matches(corrected.put(RESERVED_AT, STAMP_BYTES), 1);
  }

  /// Returns whether another program has written page 1. SQLite then raises both change counters in
  /// the header, and keeps the old stamp. Its VACUUM clears the stamps of all pages.
  private static boolean isOutdated(ByteBuffer head) {
    int counter = head.getInt(COUNTER_AT);
    if (counter != head.getInt(COUNTER_AGAIN_AT) || counter == head.getInt(COUNTER_COPY_AT)) {
      return false;
    }
    if (isCleared(head)) {
      return isCleared(head.slice(PAGE_BYTES, PAGE_BYTES));
    }
    ByteBuffer corrected = ByteBuffer.allocate(PAGE_BYTES).put(0, head, 0, PAGE_BYTES);
    return Integer.toUnsignedLong(head.getInt(NUMBER_AT)) <= 1
        && !matches(corrected.putInt(COUNTER_COPY_AT, counter), 1);
  }

  private static boolean isCleared(ByteBuffer page) {
    return page.slice(COUNTER_COPY_AT, STAMP_BYTES).equals(ByteBuffer.allocate(STAMP_BYTES));
  }

  /// Returns whether the pages of a database must match their stamps. No connection may have the
  /// file open.
  public static boolean isInUse(Path database) throws IOException {
    return isInUse(headOf(database));
  }

  /// Returns the number of reserved bytes per page of a database whose header may be corrupt. No
  /// connection may have the file open.
  public static int reservedBytes(Path database) throws IOException {
    return hasSpace(headOf(database)) ? STAMP_BYTES : 0;
  }

  private static ByteBuffer headOf(Path database) throws IOException {
    try (InputStream in = Files.newInputStream(database)) {
      return ByteBuffer.wrap(Arrays.copyOf(in.readNBytes(HEAD_BYTES), HEAD_BYTES));
    }
  }

  /// Creates a database with stamps and without tables, which only its owner can access. SQLite
  /// itself offers no way to reserve bytes through SQL.
  public static void createDatabase(Path file) throws IOException {
    ByteBuffer page = ByteBuffer.allocate(PAGE_BYTES).put(0, FORMAT);
    page.put(RESERVED_AT, STAMP_BYTES).putInt(PAGE_COUNT_AT, 1).put(HEADER_BYTES, TABLE_LEAF);
    page.putShort(HEADER_BYTES + CONTENT_START_AT, (short) (PAGE_BYTES - STAMP_BYTES));
    write(page, 1);
    DataDirectory.create(file);
    Files.write(file, page.array());
  }
}
