package holdfast.gateway.http;

import org.eclipse.jetty.http.HttpException;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Connector;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.internal.HttpConnection;

/// Creates HTTP/1 connections that limit the number of headers as they arrive, and discard trailers
/// (RFC 9112, section 7.1.2).
///
/// Jetty limits only the total size of the headers. A short header takes 25 times its size in
/// memory, so many short headers could take 400 KB per connection. Jetty has no setting or listener
/// for limiting the number of headers, so this class has to use Jetty's internal packages. No other
/// class may use them. `FloodIT` fails without this class.
final class Http1Factory extends HttpConnectionFactory {
  Http1Factory(HttpConfiguration configuration) {
    super(configuration);
  }

  @Override
  public Connection newConnection(Connector connector, EndPoint endPoint) {
    HttpConnection connection =
        new HttpConnection(getHttpConfiguration(), connector, endPoint) {
          @Override
          protected RequestHandler newRequestHandler() {
            return new RequestHandler() {
              private int headers;

              @Override
              public void parsedHeader(HttpField field) {
                if (++headers > RequestChecks.HEADERS_MAX) {
                  throw new HttpException.RuntimeException(
                      HttpStatus.REQUEST_HEADER_FIELDS_TOO_LARGE_431);
                }
                super.parsedHeader(field);
              }

              @Override
              public boolean headerComplete() {
                headers = 0;
                return super.headerComplete();
              }

              @Override
              public void parsedTrailer(HttpField field) {}
            };
          }
        };
    connection.setTransferEncodingChunkMaxLength(getTransferEncodingChunkMaxLength());
    return configure(connection, connector, endPoint);
  }
}
