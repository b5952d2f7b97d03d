package holdfast.wire.peer;

import holdfast.api.ErrorCode;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.SnapshotPart;
import holdfast.wire.FrameException;
import java.io.ByteArrayOutputStream;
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
    ByteArrayOutputStream line =
        new ByteArrayOutputStream(head.length + rows.length + rows.length / 50 + 2);
    line.write(DELIMITER);
    // Omit the newline.
    line.write(head, 0, head.length - 1);
    line.write(DELIMITER);
    for (byte value : rows) {
      if (isEscaped(value)) {
        line.write(ESCAPE);
        line.write(value ^ ESCAPE_MASK);
      } else {
        line.write(value);
      }
    }
    line.write('\n');
    return line.toByteArray();
  }

  static PeerCodec.PeerReceived decode(byte[] line) throws FrameException {
    int end = jsonEnd(line);
    PeerCodec.PeerReceived head = PeerReader.read(Arrays.copyOfRange(line, 1, end));
    if (!(head.frame() instanceof PeerFrame.SnapshotRows frame)) {
      throw invalidFrame();
    }
    byte[] rows = new byte[line.length - end - 1];
    int length = 0;
    for (int i = end + 1; i < line.length; i++) {
      byte value = line[i];
      if (value == ESCAPE) {
        i++;
        value = i < line.length ? (byte) (line[i] ^ ESCAPE_MASK) : 0;
        if (!isEscaped(value)) {
          throw invalidFrame();
        }
      }
      rows[length++] = value;
    }
    return new PeerCodec.PeerReceived(
        head.from(),
        new PeerFrame.SnapshotRows(
            frame.term(), withRows(frame.part(), Arrays.copyOf(rows, length))),
        head.decoded());
  }

  private static FrameException invalidFrame() {
    return new FrameException(ErrorCode.BAD_FRAME, "invalid binary SNAPSHOT_ROWS frame");
  }

  private static SnapshotPart withRows(SnapshotPart part, byte[] rows) {
    return new SnapshotPart(part.from(), part.to(), part.schema(), part.last(), part.bytes(), rows);
  }
}
