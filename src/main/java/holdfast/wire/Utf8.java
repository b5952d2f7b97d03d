package holdfast.wire;

/// Validates UTF-8 strictly (RFC 3629). JSON parsers accept some invalid input, such as overlong
/// forms, encoded surrogates and even UTF-16.
public final class Utf8 {
  private Utf8() {}

  /// Checks that a line is valid UTF-8 without control characters.
  ///
  /// @throws FrameException if it is not
  public static void check(byte[] line) throws FrameException {
    if (firstInvalid(line) >= 0) {
      throw FrameException.badFrame("the line contains invalid UTF-8 or a control character");
    }
  }

  /// Returns whether `text` is valid UTF-8. Control characters are allowed.
  public static boolean isValid(byte[] text) {
    int i = 0;
    while (i < text.length) {
      int length = text[i] >= 0 ? 1 : sequenceLength(text, i, text.length);
      if (length == 0) {
        return false;
      }
      i += length;
    }
    return true;
  }

  /// Returns the offset of the first byte that is invalid UTF-8 or a control character, or -1 if
  /// there is none. Tabs and carriage returns are allowed.
  static int firstInvalid(byte[] line) {
    return firstInvalid(line, 0, line.length);
  }

  /// Returns the offset of the first invalid byte in [`start`, `end`), or -1.
  static int firstInvalid(byte[] line, int start, int end) {
    int i = start;
    while (i < end) {
      byte b = line[i];
      if (b >= 0) {
        if (b < 0x20 && b != '\t' && b != '\r') {
          return i;
        }
        i++;
        continue;
      }
      int length = sequenceLength(line, i, end);
      if (length == 0) {
        return i;
      }
      i += length;
    }
    return -1;
  }

  /// Returns the length of the multi-byte sequence at `i`, or 0 if it is invalid.
  private static int sequenceLength(byte[] line, int i, int end) {
    int first = line[i] & 0xff;
    if (first < 0xc2 || first > 0xf4) {
      return 0;
    }
    int length = first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
    if (i + length > end) {
      return 0;
    }
    for (int k = 1; k < length; k++) {
      if ((line[i + k] & 0xc0) != 0x80) {
        return 0;
      }
    }
    int second = line[i + 1] & 0xff;
    boolean outOfRange =
        (first == 0xe0 && second < 0xa0) // overlong
            || (first == 0xed && second > 0x9f) // a surrogate
            || (first == 0xf0 && second < 0x90) // overlong
            || (first == 0xf4 && second > 0x8f); // beyond U+10FFFF
    return outOfRange ? 0 : length;
  }
}
