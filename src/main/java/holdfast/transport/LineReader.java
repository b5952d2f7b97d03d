package holdfast.transport;

import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;

/// Splits a byte stream into lines. The buffer is small while the stream is idle, and grows under
/// load or to fit a long line. Not thread-safe.
public final class LineReader {
  /// The result of a read.
  public sealed interface Result {}

  /// A line without its terminator, `\n` or `\r\n`.
  public record Line(byte[] bytes) implements Result {}

  /// The line exceeds the length limit. The reader cannot resynchronize, so the caller must close
  /// the connection.
  public record TooLarge() implements Result {}

  /// The end of the stream. An unterminated last line is not returned.
  public record End() implements Result {}

  private static final int IDLE_BYTES = 512;

  /// The size to which the buffer grows under load even if lines are short, so that one read can
  /// fetch many lines.
  private static final int READ_AHEAD_BYTES = 16 << 10;

  /// The minimum buffer size after `enlarge`, for streams that are rarely idle.
  private static final int BUSY_BYTES = 64 << 10;

  private final InputStream in;
  private int maxBytes;
  private int idleBytes = IDLE_BYTES;
  private byte[] buffer = new byte[IDLE_BYTES];

  /// The unread bytes are in [start, end). There is no newline in [start, scanned).
  private int start;

  private int scanned;
  private int end;
  private int lastRead;

  /// @param maxBytes the maximum length of a line, excluding the newline
  public LineReader(InputStream in, int maxBytes) {
    this.in = in;
    this.maxBytes = maxBytes;
  }

  /// Reads the next line, blocking until it is complete.
  public Result read() throws IOException {
    while (true) {
      if (hasLine()) {
        return line(scanned);
      }
      // Allow one extra byte for the `\r`.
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

  /// Raises the line limit to `newMaxBytes`, and keeps a large buffer from now on, so that a burst
  /// of lines arrives in one read.
  void enlarge(int newMaxBytes) {
    maxBytes = newMaxBytes;
    idleBytes = Math.min(BUSY_BYTES, newMaxBytes + 2);
  }

  /// Returns whether `read` would return a line without blocking.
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

  /// Returns the size of the buffer in bytes.
  int bufferBytes() {
    return buffer.length;
  }

  /// Discards the buffered input and frees the buffer. The reader must not be used afterwards.
  void clear() {
    buffer = new byte[0];
    start = 0;
    scanned = 0;
    end = 0;
  }

  /// Returns the length of `remaining()`.
  int remainingBytes() {
    return end - start;
  }

  /// Returns the buffered bytes after the last complete line. After `End`, they are the
  /// unterminated last line.
  byte[] remaining() {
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
