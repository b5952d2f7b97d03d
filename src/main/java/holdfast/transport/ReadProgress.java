package holdfast.transport;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;

/// A socket's input that tells other threads when bytes last arrived. It sits below TLS and below
/// the framing, so it shows progress even within a record or a frame that takes long to arrive.
final class ReadProgress extends FilterInputStream {
  private volatile boolean isWaiting;
  private volatile long waitingSinceNanos;
  private volatile long arrivedNanos = System.nanoTime();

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
      arrivedNanos = System.nanoTime();
      isWaiting = false;
    }
  }

  /// How long the current read has waited for a byte. 0 while nothing reads: back-pressure at this
  /// end is no fault of the link.
  long waitedNanos() {
    return isWaiting ? System.nanoTime() - waitingSinceNanos : 0;
  }

  /// When the last read returned, as `System.nanoTime`.
  long arrivedNanos() {
    return arrivedNanos;
  }
}
