package holdfast.transport;

import holdfast.api.service.ClientChannel;
import holdfast.transport.budget.ConnectionBudget;
import holdfast.transport.budget.Origin;
import holdfast.transport.tls.SecuredSocket;
import holdfast.transport.tls.TlsPort;
import holdfast.util.ProcessEnd;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Serves line-based client connections, each on the thread that calls `serve`. Reads and writes
/// have no timeout: a sweeper thread closes connections whose deadline has passed. Thread-safe.
public final class LineServer implements AutoCloseable {
  /// Estimated memory of a connection's blocked thread and its transport objects.
  private static final int THREAD_BYTES = 4 << 10;

  /// Interval between checks for connections whose deadline has passed. The checks run more often
  /// if necessary, so that there are at least eight per `idleMax`.
  private static final Duration SWEEP_INTERVAL = Duration.ofSeconds(1);

  private static final int SWEEPS_PER_IDLE = 8;

  /// How long `reject` waits for the client's first byte, which shows whether the client uses TLS.
  private static final Duration FIRST_BYTE_TIMEOUT = Duration.ofMillis(300);

  /// Time allowed for delivering a rejection.
  private static final Duration REJECTION_TIMEOUT = Duration.ofSeconds(1);

  /// How long `close` waits for the handlers.
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

  private static final Logger log = LoggerFactory.getLogger(LineServer.class);

  private final Settings settings;

  private final Map<Socket, Thread> threads = new ConcurrentHashMap<>();
  private final Set<LineChannel> channels = ConcurrentHashMap.newKeySet();
  private final CountDownLatch closed = new CountDownLatch(1);

  /// The limits that apply to all connections.
  ///
  /// @param tls the TLS configuration, or empty if connections are not encrypted
  /// @param queueBytesMax maximum bytes that one client may leave unread; must fit the largest
  ///   frame
  /// @param idleMax a connection that sends nothing for this long is closed
  public record Settings(
      Optional<TlsPort> tls, ConnectionBudget budget, long queueBytesMax, Duration idleMax) {}

  public LineServer(Settings settings) {
    this.settings = settings;
    ProcessEnd.criticalThread("client-sweeper").daemon(true).start(this::sweepUntilClosed);
  }

  /// Serves a connection until it ends, and closes its socket.
  ///
  /// @param lineBytesMax the maximum length of a line, excluding the newline
  /// @param open creates the handler, after the TLS handshake if there is one
  public void serve(Socket socket, int lineBytesMax, Function<ClientChannel, LineHandler> open) {
    run(
        socket,
        reservation -> {
          Duration first =
              settings.idleMax().compareTo(MeteredInput.LINE_TIMEOUT) < 0
                  ? settings.idleMax()
                  : MeteredInput.LINE_TIMEOUT;
          SecuredSocket secured = secure(socket, reservation, first);
          LineChannel channel = new LineChannel(secured, reservation, settings, lineBytesMax);
          boolean isPlainRejected =
              secured.tls().isEmpty()
                  && settings.tls().filter(tls -> !tls.allowsPlain(socket)).isPresent();
          run(channel, () -> channel.serve(open.apply(channel), isPlainRejected));
        });
  }

  /// Rejects a connection: sends one frame and closes the socket.
  public void reject(Socket socket, byte[] frame) {
    run(
        socket,
        reservation -> {
          SecuredSocket secured;
          try {
            secured = secure(socket, reservation, FIRST_BYTE_TIMEOUT);
          } catch (SocketTimeoutException e) {
            secured = SecuredSocket.plain(socket);
          }
          LineChannel channel = new LineChannel(secured, reservation, settings, 0);
          channel.closeAfterFlush(frame, REJECTION_TIMEOUT);
          run(channel, channel::drain);
        });
  }

  /// A task that serves or rejects a connection, given the connection's memory reservation.
  private interface Work {
    void run(ConnectionBudget.Reservation reservation) throws IOException;
  }

  private void run(Socket socket, Work work) {
    threads.put(socket, Thread.currentThread());
    try (socket;
        ConnectionBudget.Reservation reservation = settings.budget().open(Origin.of(socket))) {
      reservation.onEvict(() -> SecuredSocket.close(socket));
      reservation.addOverhead(THREAD_BYTES);
      socket.setTcpNoDelay(true);
      socket.setKeepAlive(true);
      if (closed.getCount() > 0) {
        work.run(reservation);
      }
    } catch (IOException e) {
      log.debug(
          "{} disconnected before its first line: {}", Origin.address(socket), e.getMessage());
    } finally {
      threads.remove(socket);
    }
  }

  private void run(LineChannel channel, Runnable work) {
    channels.add(channel);
    try {
      work.run();
    } finally {
      channel.close();
      channels.remove(channel);
    }
  }

  private SecuredSocket secure(
      Socket socket, ConnectionBudget.Reservation reservation, Duration firstByteMax)
      throws IOException {
    return settings.tls().isPresent()
        ? settings.tls().get().accept(socket, reservation, firstByteMax)
        : SecuredSocket.plain(socket);
  }

  private void sweepUntilClosed() {
    long intervalNanos =
        Math.min(SWEEP_INTERVAL.toNanos(), settings.idleMax().toNanos() / SWEEPS_PER_IDLE);
    try {
      while (!closed.await(intervalNanos, TimeUnit.NANOSECONDS)) {
        sweep(System.nanoTime());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// Closes the connections whose deadline has passed at `nowNanos`.
  void sweep(long nowNanos) {
    channels.forEach(channel -> channel.sweep(nowNanos));
  }

  /// Closes all connections, and waits up to `CLOSE_TIMEOUT` for their handlers to be notified.
  @Override
  public void close() {
    closed.countDown();
    channels.forEach(LineChannel::close);
    threads.keySet().forEach(SecuredSocket::close);
    long deadlineNanos = System.nanoTime() + CLOSE_TIMEOUT.toNanos();
    try {
      for (Thread thread : threads.values()) {
        thread.join(Duration.ofNanos(deadlineNanos - System.nanoTime()));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
