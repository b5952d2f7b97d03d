package holdfast.gateway.http;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import org.eclipse.jetty.util.BufferUtil;

/// A copy of the part of an HTTP/2 request body that has arrived, but has not been read. Jetty
/// discards that part when the client resets the stream or disconnects, even if the request was
/// complete. Flow control bounds the copy. Thread-safe.
final class Http2Body {
  private final Deque<ByteBuffer> unread = new ArrayDeque<>();
  private long receivedBytes;
  private boolean hasEnded;

  synchronized void onData(ByteBuffer data) {
    if (data.hasRemaining() && !hasEnded) {
      receivedBytes += data.remaining();
      unread.add(ByteBuffer.wrap(BufferUtil.toArray(data)));
    }
  }

  synchronized void onEnd() {
    hasEnded = true;
  }

  /// Returns true if the whole body has arrived.
  ///
  /// @param length the announced length, or a negative number
  synchronized boolean isComplete(long length) {
    return hasEnded && (length < 0 || length == receivedBytes);
  }

  /// Drops `bytes` that were read from Jetty. Returns the number of frames that this finishes.
  synchronized int onRead(int bytes) {
    int frames = 0;
    for (int left = bytes; left > 0 && !unread.isEmpty(); ) {
      ByteBuffer first = unread.getFirst();
      int count = Math.min(left, first.remaining());
      first.position(first.position() + count);
      left -= count;
      if (!first.hasRemaining()) {
        unread.removeFirst();
        frames++;
      }
    }
    return frames;
  }

  synchronized byte[] unread() {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    unread.forEach(frame -> all.writeBytes(BufferUtil.toArray(frame)));
    return all.toByteArray();
  }
}
