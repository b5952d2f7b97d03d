package holdfast.transport;

import java.util.Arrays;

/// Cuts what arrives on one connection into lines. Between two arrivals it keeps only the beginning
/// of a line, and what came behind a line after which no more was wanted. Takes time in proportion
/// to the bytes, however often the sink pauses. Lines go to the sink without their `\n`, and
/// without one `\r` before that. For one thread.
public final class LineCutter implements FrameCutter {
  private static final byte[] NOTHING = {};
  private static final int ROOM_FIRST = 256;

  private final int maxBytes;

  /// The bytes that are kept are those in [start, end).
  private byte[] rest = NOTHING;

  private int start;
  private int end;

  /// No newline is in `rest` from `start` to here.
  private int scanned;

  /// The sink wanted no more, or a line was too long.
  private boolean isPaused;

  private boolean isTooLarge;

  /// @param maxBytes of a line, the newline not counted
  LineCutter(int maxBytes) {
    this.maxBytes = maxBytes;
  }

  @Override
  public int keptBytes() {
    return rest.length;
  }

  @Override
  public void clear() {
    drop();
  }

  @Override
  public boolean again(Sink sink) {
    if (isTooLarge) {
      return false;
    }
    isPaused = false;
    if (start < end) {
      int left = cut(rest, start, scanned, end, sink);
      if (isTooLarge) {
        return false;
      }
      start = left;
      scanned = isPaused ? start : end;
      release();
    }
    return goesOn(sink);
  }

  @Override
  public boolean add(byte[] bytes, int count, Sink sink) {
    if (isTooLarge) {
      return false;
    }
    int from = 0;
    if (start < end) {
      int newline = indexOfNewline(bytes, 0, count);
      from = newline < 0 ? count : newline + 1;
      keep(bytes, 0, from);
      if (newline >= 0 && !again(sink)) {
        keep(bytes, from, count);
        return false;
      }
    }
    if (from < count) {
      int left = cut(bytes, from, from, count, sink);
      keep(bytes, left, count);
    }
    scanned = isPaused ? start : end;
    return goesOn(sink);
  }

  /// Hands over the lines of `bytes` in [from, to), of which [from, clean) holds no newline.
  /// Returns where the rest begins.
  private int cut(byte[] bytes, int from, int clean, int to, Sink sink) {
    isPaused = false;
    int at = from;
    int newline = indexOfNewline(bytes, clean, to);
    while (newline >= 0) {
      int lineEnd = newline > at && bytes[newline - 1] == '\r' ? newline - 1 : newline;
      if (lineEnd - at > maxBytes) {
        tooLarge(sink);
        return to;
      }
      byte[] line = Arrays.copyOfRange(bytes, at, lineEnd);
      at = newline + 1;
      if (!sink.onLine(line)) {
        isPaused = true;
        return at;
      }
      newline = indexOfNewline(bytes, at, to);
    }
    return at;
  }

  private boolean goesOn(Sink sink) {
    // One byte more may be the `\r`.
    if (!isPaused && end - start > maxBytes + 1) {
      tooLarge(sink);
    }
    return !isPaused;
  }

  private void tooLarge(Sink sink) {
    isTooLarge = true;
    isPaused = true;
    drop();
    sink.onTooLarge();
  }

  private static int indexOfNewline(byte[] bytes, int from, int end) {
    for (int i = from; i < end; i++) {
      if (bytes[i] == '\n') {
        return i;
      }
    }
    return -1;
  }

  private void keep(byte[] bytes, int from, int to) {
    int count = to - from;
    if (count == 0) {
      return;
    }
    int kept = end - start;
    if (end + count > rest.length) {
      moveTo(Math.max(kept + count, Math.max(ROOM_FIRST, 2 * kept)));
    }
    System.arraycopy(bytes, from, rest, end, count);
    end += count;
  }

  /// Gives back memory once most of it is read. So each byte is moved at most twice.
  private void release() {
    int kept = end - start;
    if (kept == 0) {
      drop();
    } else if (kept <= rest.length / 2 && rest.length > ROOM_FIRST) {
      moveTo(Math.max(kept, ROOM_FIRST));
    }
  }

  private void moveTo(int room) {
    byte[] moved = new byte[room];
    int kept = end - start;
    System.arraycopy(rest, start, moved, 0, kept);
    rest = moved;
    scanned -= start;
    start = 0;
    end = kept;
  }

  private void drop() {
    rest = NOTHING;
    start = 0;
    end = 0;
    scanned = 0;
  }
}
