package holdfast.transport;

import holdfast.api.service.ClientChannel;
import holdfast.quota.LifeCycle;
import holdfast.quota.Quota;
import holdfast.transport.budget.ConnectionBudget;
import holdfast.transport.budget.Origin;
import holdfast.transport.tls.SecuredSocket;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// One client's connection. The connection's thread reads lines and passes them to the handler one
/// at a time. A second virtual thread exists while there are frames to write. Only the connection's
/// thread may call `serve` and `drain`; the other methods are thread-safe.
final class LineChannel implements ClientChannel {
  /// Time allowed for delivering the last frame of an evicted connection.
  private static final Duration EVICTED_DRAIN = Duration.ofSeconds(1);

  /// Time allowed for delivering the last frame to an unauthenticated client that was evicted. It
  /// is shorter than `EVICTED_DRAIN`, because thousands of unauthenticated clients may be evicted
  /// at once.
  private static final Duration EVICTED_UNAUTHENTICATED_DRAIN = Duration.ofMillis(50);

  /// Buffer size for reading input that is discarded.
  private static final int DISCARD_BYTES = 2 << 10;

  private static final ThreadFactory WRITERS = Thread.ofVirtual().name("client-writer").factory();

  private static final Logger log = LoggerFactory.getLogger(LineChannel.class);

  private final SecuredSocket socket;
  private final ConnectionBudget.Reservation reservation;
  private final MeteredInput input;
  private final FrameWriter writer;
  private final String remote;
  private final String origin;

  /// The number of directions (reading, writing) that are still open. The connection closes at 0.
  private final AtomicInteger openDirections = new AtomicInteger(2);

  private final AtomicReference<Optional<String>> closeReason =
      new AtomicReference<>(Optional.empty());

  /// The time by which the connection must be closed. Empty until the connection starts to close.
  private volatile OptionalLong closeAtNanos = OptionalLong.empty();

  /// Empty until `serve` is called.
  private volatile Optional<LineHandler> served = Optional.empty();

  LineChannel(
      SecuredSocket socket,
      ConnectionBudget.Reservation reservation,
      LineServer.Settings settings,
      int lineBytesMax) {
    this.socket = socket;
    this.reservation = reservation;
    this.input = new MeteredInput(socket, reservation, lineBytesMax, settings.idleMax());
    this.writer =
        FrameWriter.forClient(
            new FrameWriter.SocketSink(socket, () -> served),
            settings.queueBytesMax(),
            task -> WRITERS.newThread(task).start(),
            reservation);
    this.remote = Origin.address(socket.socket());
    this.origin = Origin.of(socket.socket());
  }

  // ---- reading

  /// Passes lines to `handler` until the connection is closed.
  ///
  /// @param isPlainRejected whether the client uses plain text although TLS is required
  void serve(LineHandler handler, boolean isPlainRejected) {
    served = Optional.of(handler);
    try {
      reservation.onEvict(() -> Thread.startVirtualThread(() -> evict(handler)));
      reservation.addOverhead(handler.overheadBytes());
      if (isPlainRejected) {
        handler.onPlainRejected();
      } else {
        readLines(handler);
      }
      drain();
    } catch (IOException e) {
      close(String.valueOf(e.getMessage()));
    } catch (RuntimeException | Error e) {
      close("internal error");
      log.error("internal error: closed the connection from {}", remote, e);
    } finally {
      input.release();
      String why = closeReason.get().orElse("connection closed");
      log.debug("client {} disconnected: {}", remote, why);
      handler.onClosed(why);
    }
  }

  private void readLines(LineHandler handler) throws IOException {
    LineReader.Result next = input.readLine();
    while (next instanceof LineReader.Line(byte[] line) && !isClosed()) {
      handle(handler, line);

      if (isClosed()) {
        return;
      }
      next = input.readLine();
    }
    if (isClosed()) {
      return;
    }
    if (next instanceof LineReader.TooLarge) {
      input.release();
      handler.onTooLarge();
      return;
    }
    byte[] unterminatedLine = input.rest();
    if (unterminatedLine.length > 0 && handler.acceptsUnterminatedLine()) {
      handle(handler, unterminatedLine);
    }
    handler.onEnd();
  }

  private void handle(LineHandler handler, byte[] line) {
    reservation.handleRequest(line.length, () -> handler.onLine(line));
  }

  /// Discards input until the connection is closed. Closing a socket with unread input would reset
  /// the connection, and the client might not receive the last frame that this server sent.
  void drain() {
    input.release();
    try {
      byte[] discarded = new byte[DISCARD_BYTES];
      for (int count = 0; count >= 0; count = socket.in().read(discarded)) {
        reservation.awaitInput();
      }
      endDirection();
      lifeCycle().await(LifeCycle.State.CLOSED);
    } catch (IOException e) {
      close(String.valueOf(e.getMessage()));
    }
  }

  @Override
  public void setIdleTimeout(Duration timeout) {
    input.setSilenceMax(timeout);
  }

  // ---- writing

  @Override
  public boolean send(byte[] frame) {
    return writer.send(frame);
  }

  @Override
  public boolean sendEvent(byte[] frame) {
    return writer.sendEvent(frame);
  }

  @Override
  public boolean offer(byte[] frame) {
    return reservation.allows(writer.queuedBytes() + frame.length) && writer.offer(frame);
  }

  @Override
  public void flush() {
    writer.flush();
  }

  @Override
  public boolean awaitBelow(long bytes, Duration timeout) throws InterruptedException {
    return writer.awaitBelow(bytes, timeout);
  }

  // ---- closing

  @Override
  public LifeCycle lifeCycle() {
    return reservation.lifeCycle();
  }

  @Override
  public void closeAfterFlush(byte[] last, Duration limit) {
    finish(last, false, limit);
  }

  @Override
  public void discardAndClose(byte[] last, Duration limit) {
    finish(last, true, limit);
  }

  private void finish(byte[] last, boolean discardQueued, Duration limit) {
    Runnable onWritten =
        () -> {
          closeWithin(limit);
          endDirection();
        };
    if (writer.finish(last, discardQueued, onWritten)) {
      closeWithin(limit);
    }
  }

  private void closeWithin(Duration limit) {
    closeAtNanos = OptionalLong.of(System.nanoTime() + limit.toNanos());
  }

  private void endDirection() {
    if (openDirections.decrementAndGet() == 0) {
      close();
    }
  }

  private void evict(LineHandler handler) {
    discardAndClose(handler.onEvicted(), EVICTED_DRAIN);
    if (!reservation.isAuthenticated()) {
      try {
        writer.awaitBelow(0, EVICTED_UNAUTHENTICATED_DRAIN);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
      close("evicted to free memory");
    }
  }

  /// Closes the connection if one of its deadlines has passed. Called about once a second.
  void sweep(long nowNanos) {
    OptionalLong closeAt = closeAtNanos;
    if (socket.isClosed() || (closeAt.isPresent() && nowNanos - closeAt.getAsLong() >= 0)) {
      close();
    }
    input.timeoutReason(nowNanos).ifPresent(this::close);
    reservation.releaseUnused();
  }

  @Override
  public void close() {
    close("connection closed");
  }

  private void close(String why) {
    closeReason.updateAndGet(first -> first.or(() -> Optional.of(why)));
    writer.close();
    reservation.close();
  }

  // ---- properties

  @Override
  public String remote() {
    return remote;
  }

  @Override
  public String origin() {
    return origin;
  }

  @Override
  public Memory memory() {
    return reservation;
  }

  @Override
  public Quota quota() {
    return reservation.quota();
  }
}
