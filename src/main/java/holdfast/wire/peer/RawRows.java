package holdfast.wire.peer;

import holdfast.api.ErrorCode;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.SnapshotPart;
import holdfast.wire.FrameException;
import java.util.Arrays;

/// Encodes SNAPSHOT_ROWS with the rows as raw bytes, because base64 would make them a third larger.
/// The encoded line consists of a zero byte, the JSON frame with an empty `rows` field, another
/// zero byte, and the raw rows. Line terminators within the rows are escaped.
final class RawRows {
  private static final byte[] NO_ROWS = {};

  /// The byte before and after the JSON text. JSON text never contains a zero byte.
  private static final byte DELIMITER = 0;

  private static final byte ESCAPE = 0x1b;

  /// An escaped byte is XORed with this mask.
  private static final byte ESCAPE_MASK = 0x40;

  private RawRows() {}

  /// Returns the offset of the delimiter after the JSON text, or 0 if the line is not in this
  /// format.
  private static int jsonEnd(byte[] line) {
    if (line.length == 0 || line[0] != DELIMITER) {
      return 0;
    }
    for (int i = 1; i < line.length; i++) {
      if (line[i] == DELIMITER) {
        return i;
      }
    }
    return 0;
  }

  static boolean isRaw(byte[] line) {
    return jsonEnd(line) > 0;
  }

  private static boolean isEscaped(byte value) {
    return value == '\n' || value == '\r' || value == ESCAPE;
  }

  static byte[] encode(ServerId self, PeerFrame.SnapshotRows frame) {
    byte[] rows = frame.part().rows();
    byte[] head =
        PeerCodec.encode(
            self, new PeerFrame.SnapshotRows(frame.term(), withRows(frame.part(), NO_ROWS)));
    byte[] line = new byte[head.length + 2 * rows.length + 2];
    line[0] = DELIMITER;
    System.arraycopy(head, 0, line, 1, head.length);
    // Replace the newline.
    line[head.length] = DELIMITER;
    int end = escape(rows, line, head.length + 1);
    line[end] = '\n';
    return Arrays.copyOf(line, end + 1);
  }

  /// Writes `rows` into `line` from the offset `start`, and returns the offset after them.
  private static int escape(byte[] rows, byte[] line, int start) {
    int end = start;
    for (byte value : rows) {
      if (isEscaped(value)) {
        line[end++] = ESCAPE;
        line[end++] = (byte) (value ^ ESCAPE_MASK);
      } else {
        line[end++] = value;
      }
    }
    return end;
  }

  static PeerCodec.PeerReceived decode(byte[] line) throws FrameException {
    int end = jsonEnd(line);
    PeerCodec.PeerReceived head = PeerReader.read(Arrays.copyOfRange(line, 1, end));
    if (!(head.frame() instanceof PeerFrame.SnapshotRows frame)) {
      throw invalidFrame();
    }
    return new PeerCodec.PeerReceived(
        head.from(),
        new PeerFrame.SnapshotRows(frame.term(), withRows(frame.part(), unescaped(line, end + 1))),
        head.decoded());
  }

  private static byte[] unescaped(byte[] line, int start) throws FrameException {
    byte[] rows = new byte[line.length - start];
    int length = 0;
    for (int at = start; at < line.length; ) {
      int escape = nextEscape(line, at);
      System.arraycopy(line, at, rows, length, escape - at);
      length += escape - at;
      if (escape < line.length) {
        byte value = escape + 1 < line.length ? (byte) (line[escape + 1] ^ ESCAPE_MASK) : 0;
        if (!isEscaped(value)) {
          throw invalidFrame();
        }
        rows[length++] = value;
      }
      at = escape + 2;
    }
    return Arrays.copyOf(rows, length);
  }

  /// Returns the offset of the next `ESCAPE`, or the length of the line.
  private static int nextEscape(byte[] line, int start) {
    for (int at = start; at < line.length; at++) {
      if (line[at] == ESCAPE) {
        return at;
      }
    }
    return line.length;
  }

  private static FrameException invalidFrame() {
    return new FrameException(ErrorCode.BAD_FRAME, "invalid binary SNAPSHOT_ROWS frame");
  }

  private static SnapshotPart withRows(SnapshotPart part, byte[] rows) {
    return new SnapshotPart(part.from(), part.to(), part.schema(), part.last(), part.bytes(), rows);
  }
}
