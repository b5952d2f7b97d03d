package holdfast.wire;

import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.TokenStreamLocation;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.util.JsonRecyclerPools;

/// The JSON parsers of every codec, with the limits that hold for all frames.
public final class Json {
  /// Levels of objects and arrays, the frame itself counted.
  static final int DEPTH_MAX = 32;

  /// The largest integer that every JSON reader holds exactly.
  public static final long INTEGER_MAX = (1L << 53) - 1;

  /// Parser buffers kept for the next frame. A bounded pool, since the default kind keeps one set
  /// per thread, and each connection has threads of its own.
  private static final int BUFFERS_KEPT = 32;

  /// Bytes of a field's name; a longer one is in no protocol.
  static final int NAME_BYTES_MAX = 1_024;

  /// Fields of one object. Each is compared with those before it.
  static final int FIELDS_MAX = 128;

  /// Digits of a number, its fraction and exponent included; more are in no protocol.
  static final int DIGITS_MAX = 100;

  private static final JsonFactory FACTORY =
      JsonFactory.builder()
          .recyclerPool(JsonRecyclerPools.newBoundedPool(BUFFERS_KEPT))
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxNestingDepth(DEPTH_MAX)
                  .maxNameLength(NAME_BYTES_MAX)
                  .maxNumberLength(DIGITS_MAX)
                  .build())
          .build();

  private Json() {}

  /// A parser of the first `length` bytes.
  static JsonParser parser(byte[] line, int length) {
    return FACTORY.createParser(ObjectReadContext.empty(), line, 0, length);
  }

  /// What is said of text that is no JSON: where, never what.
  static FrameException broken(JacksonException e) {
    TokenStreamLocation location = e.getLocation();
    long offset = location == null ? -1 : location.getByteOffset();
    return FrameException.badFrame(
        offset < 0
            ? "the line is not one JSON object within the limits"
            : "the line is not one JSON object within the limits, see byte " + offset);
  }

  /// Tells strict UTF-8 text (RFC 3629) from other bytes. JSON parsers let some of it pass:
  /// overlong forms, encoded surrogates, even UTF-16.
  public static final class Utf8 {
    private Utf8() {}

    /// Checks that a line is UTF-8 text without control characters.
    ///
    /// @throws FrameException if a byte is one that `firstBad` finds
    public static void check(byte[] line) throws FrameException {
      if (firstBad(line) >= 0) {
        throw FrameException.badFrame("the line is not UTF-8 text without control characters");
      }
    }

    /// Whether `text` is UTF-8, control characters included.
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

    /// The offset of the first byte that no line of JSON may hold there, or -1: what is not UTF-8,
    /// and control characters other than the tab and the carriage return.
    static int firstBad(byte[] line) {
      return firstBad(line, 0, line.length);
    }

    /// The same for the bytes from `start` to before `end`.
    static int firstBad(byte[] line, int start, int end) {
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

    /// The bytes of the multi-byte character at `i`; 0 if there is none.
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
}
