package holdfast.gateway.http;

import java.io.IOException;
import java.util.regex.Pattern;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The Jetty handler: applies the checks that every request must pass, and then calls the server's
/// handler. Error responses never echo unvalidated input.
final class RequestChecks extends Handler.Abstract.NonBlocking {
  private static final Logger log = LoggerFactory.getLogger(RequestChecks.class);

  static final int HEADERS_MAX = 100;

  private static final String HEAD_LIMITS =
      "the request headers exceed the limit of %d bytes or %d fields"
          .formatted(JettyServer.HEAD_BYTES_MAX, HEADERS_MAX);

  /// Matches a path that is safe to echo in a redirect. The length is limited because proxies
  /// reject long response headers.
  private static final Pattern REDIRECTED_PATH = Pattern.compile("/[!-~]{0,511}+");

  private final HostCheck hosts;
  private final HttpServer.Handler handler;

  RequestChecks(HostCheck hosts, HttpServer.Handler handler) {
    this.hosts = hosts;
    this.handler = handler;
  }

  @Override
  public boolean handle(Request request, Response response, Callback callback) {
    Exchange exchange = new Exchange(request, response, callback);
    exchange.connection().jetty().handlers().execute(() -> run(exchange));
    return true;
  }

  private void run(Exchange exchange) {
    try {
      checkAndHandle(exchange);
    } catch (IOException | InterruptedException e) {
      log.debug("a request from {} was aborted: {}", exchange.connection().remote(), e.getClass());
      exchange.fail(e);
    } catch (RuntimeException | Error e) {
      if (exchange.connection().isOpen()) {
        log.error("internal error in a request from {}", exchange.connection().remote(), e);
      }
      exchange.fail(e);
    }
  }

  private void checkAndHandle(Exchange exchange) throws IOException, InterruptedException {
    ClientEndPoint connection = exchange.connection();
    String host = exchange.host();
    if (connection.rejection().isPresent()) {
      exchange.with("Retry-After", "1").reject(503, connection.rejection().get());
    } else if (exchange.headerCount() > HEADERS_MAX) {
      exchange.reject(431, HEAD_LIMITS);
    } else if (!host.isEmpty() && HostCheck.name(host).isEmpty()) {
      exchange.reject(400, "the Host header is not a host name or an IP address");
    } else if (connection.lacksEncryption()) {
      redirectToTls(exchange);
    } else if (!connection.isEncrypted() && !hosts.accepts(host)) {
      exchange.reject(421, HostCheck.rejectionMessage(host));
    } else {
      handler.handle(exchange);
    }
  }

  /// Redirects a browser to the HTTPS URL of the host that it requested.
  private static void redirectToTls(Exchange exchange) {
    String why = "this server accepts only encrypted connections from other machines: use https";
    if (exchange.host().isEmpty()) {
      exchange.reject(426, why);
      return;
    }
    String path = REDIRECTED_PATH.matcher(exchange.path()).matches() ? exchange.path() : "/";
    exchange.with("Location", "https://" + exchange.host() + path).reject(307, why);
  }

  /// Responds to a request that Jetty has rejected. Jetty's own error page would echo the request.
  static boolean onError(Request request, Response response, Callback callback) {
    int status = response.getStatus();
    String message =
        switch (status) {
          case 400 -> "this is not a valid HTTP request";
          case 414, 431 -> HEAD_LIMITS;
          default -> HttpStatus.getMessage(status);
        };
    new Exchange(request, response, callback).reject(status, message);
    return true;
  }
}
