package holdfast.transport;

import holdfast.util.LogThrottle;
import holdfast.util.ProcessEnd;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A listening port and the thread that accepts its connections.
public final class Listener implements AutoCloseable {
  /// Back-off after a failed accept, which usually means that there are too many open files.
  private static final Duration ACCEPT_BACKOFF = Duration.ofMillis(50);

  /// Minimum interval between log lines about failed accepts.
  private static final Duration FAILURE_LOG_INTERVAL = Duration.ofMinutes(1);

  private static final Logger log = LoggerFactory.getLogger(Listener.class);

  private final ServerSocket server;
  private final Consumer<Socket> handler;
  private final LogThrottle failureLog = new LogThrottle(FAILURE_LOG_INTERVAL);
  private final Thread acceptor;
  private volatile Optional<String> failure = Optional.empty();

  /// Starts accepting connections.
  ///
  /// @param name the prefix of the thread's name
  /// @param server a bound socket; see [ServerSockets]
  /// @param handler takes ownership of each socket, on the accepting thread; see
  ///   [ThreadPerConnection]
  public Listener(String name, ServerSocket server, Consumer<Socket> handler) {
    this.server = server;
    this.handler = handler;
    acceptor =
        ProcessEnd.criticalThread(name + "-listener").daemon().start(this::acceptUntilClosed);
  }

  public int port() {
    return server.getLocalPort();
  }

  /// Returns why the last attempt to accept a connection failed, or empty if it succeeded.
  public Optional<String> failure() {
    return failure;
  }

  private void acceptUntilClosed() {
    while (!server.isClosed()) {
      try {
        Socket socket = server.accept();
        failure = Optional.empty();
        handler.accept(socket);
      } catch (IOException e) {
        if (!server.isClosed()) {
          onFailure(e);
        }
      }
    }
  }

  private void onFailure(IOException cause) {
    failure =
        Optional.of("port %d cannot accept connections: %s".formatted(port(), cause.getMessage()));
    failureLog
        .next(System.nanoTime())
        .ifPresent(more ->
            log.warn(
                "port {} cannot accept connections: {}; check the open file limit with `ulimit -n`{}",
                port(),
                cause.getMessage(),
                more));
    LockSupport.parkNanos(ACCEPT_BACKOFF.toNanos());
  }

  /// Stops accepting connections. Existing connections stay open. The port is closed when this
  /// method returns.
  @Override
  public void close() {
    try {
      server.close();
      // Wait for the accepting thread, because the kernel keeps the port open while a thread is
      // blocked in `accept`.
      acceptor.join();
    } catch (IOException e) {
      log.debug("cannot close port {}: {}", port(), e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
