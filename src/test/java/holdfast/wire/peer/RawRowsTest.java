package holdfast.wire.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.replication.log.ServerId;
import holdfast.replication.log.SnapshotPart;
import holdfast.wire.FrameException;
import java.util.Arrays;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/// Tests the binary encoding of snapshot parts.
final class RawRowsTest {
  private static final ServerId SELF = new ServerId(2);

  private static PeerFrame.SnapshotRows frame(byte[] rows) {
    return new PeerFrame.SnapshotRows(7, new SnapshotPart("a", "b", 1, true, 99, rows));
  }

  private static PeerFrame sentAndRead(byte[] rows) throws FrameException {
    byte[] line = PeerCodec.encodeRaw(SELF, frame(rows));
    for (int i = 0; i < line.length; i++) {
      assertEquals(i == line.length - 1, line[i] == '\n');
    }
    // A reader drops a CR before the newline.
    assertTrue(line[line.length - 2] != '\r');
    PeerCodec.PeerReceived read = PeerCodec.decode(Arrays.copyOf(line, line.length - 1));
    assertEquals(SELF, read.from());
    return read.frame();
  }

  @Test
  void everyByteArrives() throws FrameException {
    byte[] all = new byte[256];
    for (int i = 0; i < all.length; i++) {
      all[i] = (byte) i;
    }
    assertEquals(frame(all), sentAndRead(all));
    for (int end = 0; end < all.length; end++) {
      byte[] rows = Arrays.copyOf(all, end);
      assertEquals(frame(rows), sentAndRead(rows));
    }
  }

  @Test
  void randomRowsAreAQuarterSmallerThanInBase64() {
    byte[] rows = new byte[100_000];
    new SplittableRandom(1).nextBytes(rows);
    double raw = PeerCodec.encodeRaw(SELF, frame(rows)).length;
    double text = PeerCodec.encode(SELF, frame(rows)).length;
    assertTrue(raw / text < 0.77, raw + " of " + text);
  }

  @Test
  void corruptFrameIsRejected() {
    byte[] line = PeerCodec.encodeRaw(SELF, frame(new byte[] {1, 0x1b}));
    byte[] cut = Arrays.copyOf(line, line.length - 2);
    assertThrows(FrameException.class, () -> PeerCodec.decode(cut));
    assertThrows(FrameException.class, () -> PeerCodec.decode(new byte[] {0}));
    assertThrows(FrameException.class, () -> PeerCodec.decode(new byte[] {0, '{', '}', 0}));
  }
}
