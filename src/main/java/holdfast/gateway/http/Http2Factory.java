package holdfast.gateway.http;

import org.eclipse.jetty.http.MetaData;
import org.eclipse.jetty.http2.HTTP2Stream;
import org.eclipse.jetty.http2.api.Stream;
import org.eclipse.jetty.http2.api.server.ServerSessionListener;
import org.eclipse.jetty.http2.frames.HeadersFrame;
import org.eclipse.jetty.http2.server.HTTP2ServerConnectionFactory;
import org.eclipse.jetty.http2.server.internal.HTTP2ServerConnection;
import org.eclipse.jetty.http2.server.internal.HttpStreamOverHTTP2;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Connector;
import org.eclipse.jetty.server.HttpChannel;
import org.eclipse.jetty.server.HttpConfiguration;

/// HTTP/2 in which a POST reaches its handler before the next frame is parsed. Jetty would queue
/// the call, and skip it if the stream has been reset meanwhile. That happens whenever a server has
/// paused for longer than the sender waits.
final class Http2Factory extends HTTP2ServerConnectionFactory {
  Http2Factory(HttpConfiguration configuration) {
    super(configuration);
  }

  @Override
  protected ServerSessionListener newSessionListener(Connector connector, EndPoint endPoint) {
    return new HTTPServerSessionListener(endPoint) {
      @Override
      public Stream.Listener onNewStream(Stream stream, HeadersFrame frame) {
        if (frame.getMetaData() instanceof MetaData.Request head
            && "POST".equals(head.getMethod())
            && !frame.isEndStream()) {
          handle((HTTP2ServerConnection) endPoint.getConnection(), (HTTP2Stream) stream, frame);
          return this;
        }
        return super.onNewStream(stream, frame);
      }
    };
  }

  /// Calls [RequestChecks], which does not block.
  private static void handle(
      HTTP2ServerConnection connection, HTTP2Stream stream, HeadersFrame frame) {
    // The connection's pool would grow by every channel that is created here.
    connection.setRecycleHttpChannels(false);
    HttpChannel channel = new HttpChannel.DefaultFactory().newHttpChannel(connection);
    channel.initialize();
    HttpStreamOverHTTP2 request = new HttpStreamOverHTTP2(connection, channel, stream);
    channel.setHttpStream(request);
    stream.setAttachment(request);
    Runnable call = request.onRequest(frame);
    if (call != null) {
      call.run();
    }
  }
}
