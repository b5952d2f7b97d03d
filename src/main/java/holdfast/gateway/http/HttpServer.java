package holdfast.gateway.http;

import holdfast.transport.ServerSockets;
import holdfast.transport.budget.ConnectionLimit;
import holdfast.transport.budget.Origin;
import holdfast.transport.tls.HandshakeSlots;
import holdfast.util.LogThrottle;
import holdfast.util.ProcessEnd;
import java.io.IOException;
import java.net.Socket;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// An HTTP server whose ports can be opened and closed while its connections continue. Jetty is
/// loaded at the first connection or by `start`, so opening a port costs nothing. Thread-safe.
public final class HttpServer implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(HttpServer.class);

  /// Pause after a failed accept (too many open files).
  private static final Duration ACCEPT_PAUSE = Duration.ofMillis(50);

  /// At most one line about failed accepts in this time.
  private static final Duration FAILURE_LOG_PAUSE = Duration.ofMinutes(1);

  private final Settings settings;
  private final Handler handler;
  private final LogThrottle failureLog = new LogThrottle(FAILURE_LOG_PAUSE);

  // Guarded by `this`.
  private Optional<JettyConnector> jetty = Optional.empty();
  private boolean isClosed;

  /// Answers requests whose `Host` and encryption have been checked.
  public interface Handler {
    /// Sends one response. An exception aborts it.
    void handle(Exchange exchange) throws IOException, InterruptedException;
  }

  /// The threads on which a handler runs.
  public enum Threads {
    /// A virtual thread per request. The handler may block.
    VIRTUAL,

    /// The server's own platform threads, which load elsewhere in the process cannot occupy. The
    /// handler must not block.
    DEDICATED
  }

  /// The configuration of a server.
  ///
  /// @param name the prefix of its threads' names
  /// @param onRejected records a connection beyond the limit, and returns the reason to give it
  /// @param connectionBytesMin the least that a connection counts in the budget
  /// @param idleMax the time for a request's head to arrive, and for a response to leave
  /// @param tls empty: connections are not encrypted
  public record Settings(
      String name,
      Threads threads,
      ConnectionLimit limit,
      Supplier<String> onRejected,
      int connectionBytesMin,
      Duration idleMax,
      Optional<Tls> tls,
      HostCheck hosts) {}

  /// TLS beside plain text on one port.
  ///
  /// @param engines creates the server's side of a connection, with the current certificates
  /// @param mayBePlain whether a client may do without encryption
  public record Tls(
      Supplier<SSLEngine> engines, HandshakeSlots slots, Predicate<Socket> mayBePlain) {}

  public HttpServer(Settings settings, Handler handler) {
    this.settings = settings;
    this.handler = handler;
  }

  /// Opens a port.
  ///
  /// @param port 0: any free one
  /// @param isShared other processes of this user may have it, too
  /// @throws IOException if it cannot be opened; the message is a sentence for the operator
  public Port listen(String host, int port, boolean isShared) throws IOException {
    ServerSocketChannel channel = ServerSocketChannel.open();
    ServerSockets.bind(channel.socket(), host, port, isShared);
    return new Port(channel);
  }

  /// Starts Jetty ahead of the first connection. Does nothing if it runs, or after `close`.
  public void start() {
    try {
      started();
    } catch (IOException e) {
      log.debug("trying again at the first connection", e);
    }
  }

  /// Returns the running Jetty, or empty after `close`.
  private synchronized Optional<JettyConnector> started() throws IOException {
    if (jetty.isEmpty() && !isClosed) {
      jetty = Optional.of(JettyConnector.started(settings, handler));
    }
    return jetty;
  }

  /// Closes all connections. The caller closes the ports first.
  @Override
  public synchronized void close() {
    isClosed = true;
    jetty.ifPresent(JettyConnector::stopServer);
    jetty = Optional.empty();
  }

  /// An open port.
  public final class Port implements AutoCloseable {
    private final ServerSocketChannel channel;
    private final Thread acceptor;

    private Port(ServerSocketChannel channel) {
      this.channel = channel;
      acceptor = ProcessEnd.vitalThread(settings.name() + "-listener").daemon().start(this::run);
    }

    public int number() {
      return channel.socket().getLocalPort();
    }

    private void run() {
      while (channel.isOpen()) {
        try {
          serve(channel.accept());
        } catch (IOException e) {
          if (channel.isOpen()) {
            onFailure(e);
          }
        }
      }
    }

    private void serve(SocketChannel socket) throws IOException {
      Optional<JettyConnector> connector;
      try {
        connector = started();
      } catch (IOException e) {
        socket.close();
        throw e;
      }
      Optional<ConnectionLimit.Ticket> ticket =
          connector.flatMap(_ -> settings.limit().admit(Origin.of(socket.socket())));
      if (ticket.isPresent()) {
        connector.orElseThrow().serve(socket, ticket.get());
      } else {
        socket.close();
      }
    }

    private void onFailure(IOException failure) {
      failureLog
          .next(System.nanoTime())
          .ifPresent(more ->
              log.warn(
                  "port {} cannot accept connections: {} (the limit of open files is `ulimit -n`){}",
                  number(),
                  failure.getMessage(),
                  more));
      LockSupport.parkNanos(ACCEPT_PAUSE.toNanos());
    }

    /// Stops accepting; connections continue. When it returns, the port refuses.
    @Override
    public void close() {
      try {
        channel.close();
        // The kernel keeps the port open while a thread is inside its accept call.
        acceptor.join();
      } catch (IOException e) {
        log.debug("cannot close port {}: {}", number(), e.getMessage());
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
