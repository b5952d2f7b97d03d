package holdfast.importexport;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;

/// Reads the size of a zip's central directory. `ZipFile` loads that directory into the heap
/// however large it is, so its size must be checked first. The zip records are described in
/// PKWARE's APPNOTE, sections 4.3.14 to 4.3.16.
final class ZipDirectory {
  private static final int END_SIGNATURE = 0x06054b50;
  private static final int END_BYTES = 22;
  private static final int END_SIZE_OFFSET = 12;

  /// The number of bytes at the end of the file that are searched for the end record. This is
  /// enough for that record and the longest possible zip comment. A margin is added because
  /// `ZipFile` searches in whole blocks, and so may look a little further back.
  private static final int TAIL_BYTES = END_BYTES + 0xFFFF + 1_024;

  private static final int LOCATOR_SIGNATURE = 0x07064b50;
  private static final int LOCATOR_BYTES = 20;
  private static final int LOCATOR_POSITION_OFFSET = 8;
  private static final int END_64_BYTES = 56;
  private static final int END_64_SIZE_OFFSET = 40;

  private ZipDirectory() {}

  /// Returns the size of the zip's central directory, in bytes. If several byte sequences look like
  /// an end record, returns the largest size declared by any of them. Sizes that exceed the file's
  /// length are ignored.
  static long bytes(Path zip) throws IOException {
    try (RandomAccessFile file = new RandomAccessFile(zip.toFile(), "r")) {
      long length = file.length();
      int tailBytes = (int) Math.min(length, TAIL_BYTES);
      ByteBuffer tail = read(file, length - tailBytes, tailBytes);
      long largest = 0;
      for (int at = 0; at <= tailBytes - END_BYTES; at++) {
        if (tail.getInt(at) == END_SIGNATURE) {
          long size = Integer.toUnsignedLong(tail.getInt(at + END_SIZE_OFFSET));
          long size64 = at < LOCATOR_BYTES ? 0 : size64(file, tail, at - LOCATOR_BYTES);
          largest = Math.max(largest, size <= length ? size : 0);
          largest = Math.max(largest, size64 <= length ? size64 : 0);
        }
      }
      return largest;
    }
  }

  /// Returns the size of the central directory as recorded in the Zip64 end record. Returns 0 if
  /// `tail` has no valid Zip64 locator at the offset `at`.
  private static long size64(RandomAccessFile file, ByteBuffer tail, int at) throws IOException {
    long position = tail.getLong(at + LOCATOR_POSITION_OFFSET);
    return tail.getInt(at) == LOCATOR_SIGNATURE
            && position >= 0
            && position <= file.length() - END_64_BYTES
        ? read(file, position, END_64_BYTES).getLong(END_64_SIZE_OFFSET)
        : 0;
  }

  private static ByteBuffer read(RandomAccessFile file, long position, int count)
      throws IOException {
    byte[] bytes = new byte[count];
    file.seek(position);
    file.readFully(bytes);
    return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
  }
}
