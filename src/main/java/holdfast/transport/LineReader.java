package holdfast.transport;

import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;

/// Cuts a stream of bytes into lines. Idle, it holds a small buffer; under load, one that a socket
/// read fills; for a long line, one of that line's length. For one thread.
public final class LineReader {
  /// What a read came to.
  public sealed interface Result {}

  /// A line without its `\n`, and without one `\r` before that.
  public record Line(byte[] bytes) implements Result {}

  /// The line is longer than allowed. What follows cannot be told apart: close.
  public record TooLarge() implements Result {}

  /// The sender has closed its side. An unfinished last line is no line.
  public record End() implements Result {}

  private static final int IDLE_BYTES = 512;

  /// The buffer grows to this under load, whatever the length of the lines.
  private static final int READ_AHEAD_BYTES = 16 << 10;

  /// The buffer of a reader that is never idle for long.
  private static final int BUSY_BYTES = 64 << 10;

  private final InputStream in;
  private int maxBytes;
  private int idleBytes = IDLE_BYTES;
  private byte[] buffer = new byte[IDLE_BYTES];

  /// The unread bytes stand in [start, end); those before `scanned` hold no newline.
  private int start;

  private int scanned;
  private int end;
  private int lastRead;

  /// `maxBytes`: of a line, the newline not counted.
  public LineReader(InputStream in, int maxBytes) {
    this.in = in;
    this.maxBytes = maxBytes;
  }

  /// Waits for a line.
  ///
  /// @throws IOException as the stream does
  public Result read() throws IOException {
    while (true) {
      if (hasLine()) {
        return line(scanned);
      }
      // One byte more may be the `\r`.
      if (end - start > maxBytes + 1) {
        return new TooLarge();
      }
      makeRoom();
      int read = in.read(buffer, end, buffer.length - end);
      if (read < 0) {
        return new End();
      }
      lastRead = read;
      end += read;
    }
  }

  /// From now on allows lines of `newMaxBytes`, and keeps a large buffer, so that a burst of lines
  /// arrives in one read.
  void enlarge(int newMaxBytes) {
    maxBytes = newMaxBytes;
    idleBytes = Math.min(BUSY_BYTES, newMaxBytes + 2);
  }

  /// Whether `read` would return a line without waiting.
  boolean hasLine() {
    for (int i = scanned; i < end; i++) {
      if (buffer[i] == '\n') {
        scanned = i;
        return true;
      }
    }
    scanned = end;
    return false;
  }

  /// The memory that this reader holds, in bytes.
  int bufferBytes() {
    return buffer.length;
  }

  /// Forgets what was read ahead, and frees the buffer. Nothing more may be read.
  void clear() {
    buffer = new byte[0];
    start = 0;
    scanned = 0;
    end = 0;
  }

  /// The number of bytes in `rest`.
  int restBytes() {
    return end - start;
  }

  /// The bytes behind the last line. After `End` they are an unfinished last line.
  byte[] rest() {
    return Arrays.copyOfRange(buffer, start, end);
  }

  private Result line(int newline) {
    int lineEnd = newline > start && buffer[newline - 1] == '\r' ? newline - 1 : newline;
    byte[] line = Arrays.copyOfRange(buffer, start, lineEnd);
    start = newline + 1;
    scanned = start;
    return line.length > maxBytes ? new TooLarge() : new Line(line);
  }

  private void makeRoom() {
    int unread = end - start;
    int size = buffer.length;
    if (size < idleBytes || (unread == 0 && lastRead < IDLE_BYTES)) {
      size = idleBytes;
    } else if (lastRead == size && size < Math.min(READ_AHEAD_BYTES, maxBytes + 2)) {
      size = Math.min(READ_AHEAD_BYTES, maxBytes + 2);
    } else if (unread == size) {
      size = Math.min(size * 2, maxBytes + 2);
    }
    if (size != buffer.length) {
      byte[] resized = new byte[size];
      System.arraycopy(buffer, start, resized, 0, unread);
      buffer = resized;
    } else if (start > 0) {
      System.arraycopy(buffer, start, buffer, 0, unread);
    }
    scanned -= start;
    start = 0;
    end = unread;
  }
}
