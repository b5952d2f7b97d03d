package holdfast.gateway.http;

import java.util.HashMap;
import java.util.Map;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http.MetaData;
import org.eclipse.jetty.http2.HTTP2Session;
import org.eclipse.jetty.http2.api.Session;
import org.eclipse.jetty.http2.frames.DataFrame;
import org.eclipse.jetty.http2.frames.Frame;
import org.eclipse.jetty.http2.frames.HeadersFrame;

/// Estimates the memory of the streams and frames that Jetty keeps for one HTTP/2 connection. Jetty
/// goes on reading while the client takes no output, and a frame of ten bytes becomes several
/// objects. Thread-safe.
final class Http2Backlog implements HTTP2Session.FrameListener {
  /// The memory of a queued frame without its payload, and of a stream without its head.
  static final int FRAME_BYTES = 192;

  static final int STREAM_BYTES = 3 << 10;

  /// Stands for the connection in `bytesByStream`, as it does in the protocol.
  private static final int NO_STREAM = 0;

  private final Session session;

  /// Memory by stream id. A stream keeps its head and its unread DATA frames. Other frames wait for
  /// the write in progress, and so does a stream that was reset. Guarded by `this`.
  private final Map<Integer, Long> bytesByStream = new HashMap<>();

  Http2Backlog(Session session) {
    this.session = session;
  }

  @Override
  public synchronized void onIncomingFrame(Session from, Frame frame) {
    switch (frame) {
      case HeadersFrame head -> add(head.getStreamId(), STREAM_BYTES + bytesOf(head.getMetaData()));
      case DataFrame data -> add(data.getStreamId(), FRAME_BYTES);
      default -> add(NO_STREAM, FRAME_BYTES);
    }
  }

  private void add(int stream, long bytes) {
    bytesByStream.merge(stream, bytes, Long::sum);
  }

  private static long bytesOf(MetaData head) {
    long bytes =
        head instanceof MetaData.Request request ? request.getHttpURI().asString().length() : 0;
    for (HttpField header : head) {
      bytes += header.getName().length() + String.valueOf(header.getValue()).length();
      bytes += ClientEndPoint.HEAD_BYTES_PER_LINE;
    }
    return bytes;
  }

  /// Forgets what Jetty has freed, and returns the memory of the rest.
  ///
  /// @param isWriting whether a write waits for the client
  synchronized long settle(boolean isWriting) {
    if (!isWriting) {
      bytesByStream.keySet().removeIf(stream -> session.getStream(stream) == null);
    }
    return bytesByStream.values().stream().mapToLong(Long::longValue).sum();
  }
}
