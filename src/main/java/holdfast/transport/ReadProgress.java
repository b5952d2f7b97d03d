package holdfast.transport;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;

/// A socket's input stream that records, for other threads, how long it has waited for bytes. It
/// sits below TLS and the framing, so it shows progress even within a record or frame that takes
/// long to arrive.
final class ReadProgress extends FilterInputStream {
  private volatile boolean isWaiting;
  private volatile long waitingSinceNanos;

  ReadProgress(InputStream in) {
    super(in);
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
  }

  @Override
  public int read(byte[] bytes, int offset, int length) throws IOException {
    waitingSinceNanos = System.nanoTime();
    isWaiting = true;
    try {
      return in.read(bytes, offset, length);
    } finally {
      isWaiting = false;
    }
  }

  /// Returns how long the current read has been blocked, or 0 if no read is in progress. Time
  /// between reads does not count, because this server may have stopped reading to apply
  /// back-pressure, which is no fault of the link.
  long waitedNanos() {
    return isWaiting ? System.nanoTime() - waitingSinceNanos : 0;
  }
}
