package holdfast.gateway.http;

import holdfast.api.service.ClientChannel;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http.MetaData;
import org.eclipse.jetty.http2.HTTP2Session;
import org.eclipse.jetty.http2.api.Session;
import org.eclipse.jetty.http2.frames.DataFrame;
import org.eclipse.jetty.http2.frames.Frame;
import org.eclipse.jetty.http2.frames.HeadersFrame;

/// Charges the memory budget for each frame received on an HTTP/2 connection. A charge is released
/// when the response to the frame is written, when its data is read, or when the frame's stream has
/// ended. A fixed charge per connection would not be enough: if a client stops reading, Jetty still
/// accepts its frames and queues them without limit. The charges are generous upper bounds.
/// Thread-safe.
final class Http2Backlog implements HTTP2Session.FrameListener {
  /// The bytes charged to the memory budget for a control frame or a header field.
  static final int ITEM_BYTES = 256;

  /// The bytes charged to the memory budget for a stream, excluding its headers.
  static final int STREAM_BYTES = 8 << 10;

  /// The number of times that a URI's length is charged, because Jetty keeps each URI in several
  /// forms.
  private static final int URI_COPIES = 4;

  /// The key for connection-level frames in `bytesByStream`. HTTP/2 uses stream 0 for them too.
  private static final int NO_STREAM = 0;

  private final Session session;
  private final ClientChannel.Memory memory;

  // Guarded by `this`.

  /// The charged bytes by stream id. Control frames and streams that were reset stay charged until
  /// the current write to the socket has finished.
  private final Map<Integer, Long> bytesByStream = new HashMap<>();

  /// The bodies of the POST requests that have not ended, by stream id.
  private final Map<Integer, Http2Body> bodies = new HashMap<>();

  private boolean isClosed;

  Http2Backlog(Session session, ClientChannel.Memory memory) {
    this.session = session;
    this.memory = memory;
  }

  @Override
  public synchronized void onIncomingFrame(Session from, Frame frame) {
    switch (frame) {
      case HeadersFrame head -> add(head.getStreamId(), STREAM_BYTES + bytesOf(head.getMetaData()));
      // Charge a whole input buffer, because even a short frame keeps its buffer alive until the
      // frame is read.
      case DataFrame data -> add(data.getStreamId(), JettyServer.INPUT_BUFFER_BYTES);
      default -> add(NO_STREAM, ITEM_BYTES);
    }
    if (frame instanceof DataFrame data && bodies.containsKey(data.getStreamId())) {
      bodies.get(data.getStreamId()).onData(data.getByteBuffer());
      if (data.isEndStream()) {
        bodies.get(data.getStreamId()).onEnd();
      }
    } else if (frame instanceof HeadersFrame trailers
        && trailers.isEndStream()
        && bodies.containsKey(trailers.getStreamId())) {
      bodies.get(trailers.getStreamId()).onEnd();
    }
  }

  /// Begins to copy the body of a request. Call this before its first data frame is parsed.
  synchronized Http2Body beginBody(int stream) {
    return bodies.computeIfAbsent(stream, _ -> new Http2Body());
  }

  synchronized void endBody(int stream) {
    bodies.remove(stream);
  }

  /// Releases the charges for data frames that have been read.
  synchronized void onRead(int stream, int frames) {
    if (bytesByStream.containsKey(stream)) {
      add(stream, (long) -frames * JettyServer.INPUT_BUFFER_BYTES);
    }
  }

  private static long bytesOf(MetaData head) {
    long bytes = 0;
    if (head instanceof MetaData.Request request) {
      bytes += (long) URI_COPIES * request.getHttpURI().asString().length();
      bytes += request.getMethod().length();
    }
    for (HttpField header : head) {
      bytes += ITEM_BYTES + header.getName().length() + String.valueOf(header.getValue()).length();
    }
    return bytes;
  }

  private void add(int stream, long bytes) {
    if (!isClosed) {
      bytesByStream.merge(stream, bytes, Long::sum);
      memory.add(bytes);
    }
  }

  @Override
  public void onOutgoingFrame(Session to, Frame frame) {
    releaseFinished();
  }

  /// Releases the charges for control frames and ended streams. Call this only if no earlier write
  /// to the socket is still pending.
  synchronized void releaseFinished() {
    release(stream -> session.getStream(stream) == null);
  }

  /// Releases all charges.
  synchronized void close() {
    isClosed = true;
    release(_ -> true);
  }

  private void release(IntPredicate isFinished) {
    long bytes = 0;
    for (int stream : List.copyOf(bytesByStream.keySet())) {
      if (isFinished.test(stream)) {
        bytes += bytesByStream.remove(stream);
      }
    }
    memory.add(-bytes);
  }
}
