package holdfast.gateway.http;

import holdfast.transport.Listener;
import holdfast.transport.ServerSockets;
import holdfast.transport.budget.ConnectionLimit;
import holdfast.transport.budget.Origin;
import holdfast.transport.tls.SecuredSocket;
import java.io.IOException;
import java.net.Socket;
import java.nio.channels.ServerSocketChannel;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// An HTTP server whose ports can be opened and closed without affecting existing connections.
/// Jetty is loaded on the first connection or by `start`, so opening a port is cheap. Thread-safe.
public final class HttpServer implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(HttpServer.class);

  private final Settings settings;
  private final Handler handler;

  // Written under this object's lock.
  private volatile Optional<JettyServer> jetty = Optional.empty();
  private volatile Optional<String> startFailure = Optional.empty();
  private boolean isClosed;

  /// Handles requests whose `Host` header and encryption have been checked.
  public interface Handler {
    /// Sends one response. An exception causes an error response, or aborts a response that has
    /// already started.
    void handle(Exchange exchange) throws IOException, InterruptedException;
  }

  /// The threads on which a handler runs.
  public enum Threads {
    /// A virtual thread per request. The handler may block.
    VIRTUAL,

    /// The server's own platform threads, which stay available however busy the rest of the process
    /// is. The handler must not block.
    DEDICATED
  }

  /// The configuration of a server.
  ///
  /// @param name the prefix of its threads' names
  /// @param onRejected records a connection that exceeds the limit, and returns the message to send
  ///   it
  /// @param connectionBytesMin the minimum charge per connection in the budget
  /// @param idleMax the time without input or output after which a connection or a request ends
  /// @param tls the TLS configuration, or empty if connections are not encrypted
  public record Settings(
      String name,
      Threads threads,
      ConnectionLimit limit,
      Supplier<String> onRejected,
      int connectionBytesMin,
      Duration idleMax,
      Optional<Tls> tls,
      HostCheck hosts) {}

  /// The configuration for serving both TLS and plain text on one port.
  ///
  /// @param engines creates the server side of a connection, with the current certificates
  /// @param mayBePlain tests whether a client may use plain text
  public record Tls(Supplier<SSLEngine> engines, Predicate<Socket> mayBePlain) {}

  public HttpServer(Settings settings, Handler handler) {
    this.settings = settings;
    this.handler = handler;
  }

  /// Opens a port.
  ///
  /// @param port the port, or 0 for any free port
  /// @param isShared whether other processes of this user may bind the port too
  /// @throws IOException if the port cannot be opened; the message is meant for the operator
  public Listener listen(String host, int port, boolean isShared) throws IOException {
    ServerSocketChannel channel = ServerSocketChannel.open();
    ServerSockets.bind(channel.socket(), host, port, isShared);
    return new Listener(settings.name(), channel.socket(), this::serve);
  }

  private void serve(Socket socket) {
    try {
      Optional<JettyServer> running = started();
      Optional<ConnectionLimit.Ticket> ticket =
          running.flatMap(_ -> settings.limit().admit(Origin.of(socket)));
      if (ticket.isPresent()) {
        running.orElseThrow().serve(socket.getChannel(), ticket.get());
        return;
      }
    } catch (IOException e) {
      log.debug("cannot serve HTTP yet: {}", e.getMessage());
    }
    SecuredSocket.close(socket);
  }

  /// Starts Jetty before the first connection. Does nothing if Jetty is already running, or after
  /// `close`.
  public void start() {
    try {
      started();
    } catch (IOException e) {
      log.debug("cannot start Jetty; retrying on the first connection", e);
    }
  }

  /// Returns the running Jetty, or empty after `close`.
  private synchronized Optional<JettyServer> started() throws IOException {
    if (jetty.isEmpty() && !isClosed) {
      try {
        jetty = Optional.of(JettyServer.start(settings, handler));
        startFailure = Optional.empty();
      } catch (IOException e) {
        startFailure = Optional.of(e.getMessage());
        throw e;
      }
    }
    return jetty;
  }

  /// Returns why this server cannot serve connections, if it cannot. Never blocks.
  public Optional<String> failure() {
    return jetty
        .filter(JettyServer::hasSelectorFailed)
        .map(_ -> "Jetty's selector thread has stopped unexpectedly")
        .or(() -> startFailure);
  }

  /// If `failure()` reports a problem, restarts Jetty. The restart closes all of Jetty's
  /// connections. The caller must close the ports first.
  public synchronized void recover() throws IOException {
    if (failure().isPresent()) {
      jetty.ifPresent(JettyServer::stop);
      jetty = Optional.empty();
      started();
    }
  }

  /// Closes all connections. The caller must close the ports first.
  @Override
  public synchronized void close() {
    isClosed = true;
    jetty.ifPresent(JettyServer::stop);
    jetty = Optional.empty();
  }
}
