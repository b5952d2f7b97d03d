package holdfast.gateway.http;

import holdfast.transport.budget.ConnectionBudget;
import holdfast.transport.budget.ConnectionLimit;
import holdfast.transport.budget.Origin;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.eclipse.jetty.http2.HTTP2Session;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.ManagedSelector;
import org.eclipse.jetty.io.SocketChannelEndPoint;
import org.eclipse.jetty.io.ssl.SslConnection;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.thread.Scheduler;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// One client's socket. It has a fixed charge in the `ConnectionBudget`, and is read once per turn
/// that a [ReadScheduler] gives it. Jetty alone would read a socket as long as bytes arrive, so a
/// few clients could occupy all threads. Thread-safe.
public final class ClientEndPoint extends SocketChannelEndPoint {
  /// The charge until the first byte is read.
  static final int SILENT_BYTES = 4 << 10;

  /// The charge from then on, which is doubled for TLS. An attacker can make Jetty hold at most
  /// about twice as much, and unauthenticated clients have a quarter of the heap.
  static final int ACTIVE_BYTES = 64 << 10;

  /// The charge for a signed-in WebSocket, which holds no head and is idle most of the time.
  private static final int SIGNED_IN_BYTES = 4 << 10;

  private static final int SIGNED_IN_TLS_BYTES = 24 << 10;

  /// The bytes by which Jetty tells TLS from plain text.
  private static final int DETECTION_BYTES = 2;

  /// Time for a connection beyond the limit to send its request and read the rejection.
  private static final Duration REJECTED_MAX = Duration.ofSeconds(2);

  /// Stands for no deadline.
  private static final Duration FOREVER = Duration.ofDays(36_500);

  private static final Logger log = LoggerFactory.getLogger(ClientEndPoint.class);

  private final JettyServer jetty;
  private final String remote;
  private final String origin;
  private final boolean mayBePlain;
  private final Optional<String> rejection;
  private final ConnectionBudget.Reservation reservation;
  private final CompletableFuture<Void> closed = new CompletableFuture<>();
  private final Runnable turn = this::runTurn;
  private final AtomicBoolean mayRead = new AtomicBoolean();

  /// Jetty's tasks for the next turn, which is queued unless this is empty. Guarded by itself.
  private final List<Runnable> tasks = new ArrayList<>(1);

  private volatile int detectionBytesLeft;
  private volatile boolean hasHadTurn;
  private volatile boolean isWebSocket;
  private volatile Optional<Http2Backlog> backlog = Optional.empty();
  private volatile Runnable onEvicted = this::close;

  /// When a WebSocket's next message must have arrived. HTTP has Jetty's idle timeout instead.
  private volatile long deadlineNanos = System.nanoTime() + FOREVER.toNanos();

  /// When a connection that is ending is closed. Nothing postpones it.
  private volatile long endNanos = deadlineNanos;

  // Guarded by `this`.
  private int openRequests;
  private int chargedBytes;

  ClientEndPoint(
      JettyServer jetty,
      ConnectionLimit.Ticket ticket,
      SocketChannel channel,
      ManagedSelector selector,
      SelectionKey key,
      Scheduler scheduler) {
    super(channel, selector, key, scheduler);
    this.jetty = jetty;
    HttpServer.Settings settings = jetty.settings();
    Socket socket = channel.socket();
    remote = Origin.address(socket);
    origin = Origin.of(socket);
    mayBePlain = settings.tls().map(tls -> tls.mayBePlain().test(socket)).orElse(true);
    reservation = settings.limit().budget().open(origin);
    detectionBytesLeft = settings.tls().isPresent() ? DETECTION_BYTES : 0;
    whenClosed(ticket::release);
    rejection = ticket.isRejected() ? Optional.of(settings.onRejected().get()) : Optional.empty();
    if (ticket.isRejected()) {
      closeWithin(REJECTED_MAX);
    }
  }

  /// Returns the socket below a protocol and its TLS.
  static ClientEndPoint of(Connection connection) {
    EndPoint transport = connection.getEndPoint();
    return (ClientEndPoint) (transport instanceof EndPoint.Wrapper tls ? tls.unwrap() : transport);
  }

  /// The client's address and port, for logs.
  public String remote() {
    return remote;
  }

  /// The client's address, by which limits count.
  public String origin() {
    return origin;
  }

  public boolean isEncrypted() {
    return getConnection() instanceof SslConnection;
  }

  boolean isHttp2() {
    return backlog.isPresent();
  }

  /// This connection's part of the budget. HTTP is trusted only until its open requests have ended.
  public ConnectionBudget.Reservation memory() {
    return reservation;
  }

  /// Why this connection is not served, if it exceeds the limit.
  Optional<String> rejection() {
    return rejection;
  }

  /// Whether the client uses plain text, and may not.
  boolean lacksEncryption() {
    return !isEncrypted() && !mayBePlain;
  }

  JettyServer jetty() {
    return jetty;
  }

  @Override
  public void onOpen() {
    super.onOpen();
    reservation.onEvict(() -> jetty.reads(isSignedIn()).evict(() -> runOrClose(onEvicted)));
    updateCharge();
  }

  void beginHttp2(HTTP2Session session) {
    Http2Backlog frames = new Http2Backlog(session, reservation);
    session.addEventListener(frames);
    backlog = Optional.of(frames);
    whenClosed(frames::close);
  }

  /// Marks the connection as a WebSocket, which sets its own deadlines from now on.
  ///
  /// @param onEvicted closes it when the server needs its memory; must not block
  public void beginWebSocket(Runnable onEvicted) {
    this.onEvicted = onEvicted;
    isWebSocket = true;
  }

  private boolean isSignedIn() {
    return isWebSocket && reservation.isAuthenticated();
  }

  // ---- turns

  /// Queues Jetty's task for this connection's next turn, and leaves nothing for the selector.
  @Override
  public Runnable onSelected() {
    Runnable task = super.onSelected();
    synchronized (tasks) {
      if (task != null && tasks.add(task) && tasks.size() == 1) {
        jetty.reads(isSignedIn()).submit(origin, turn, !hasHadTurn);
      }
    }
    return null;
  }

  private void runTurn() {
    List<Runnable> due;
    synchronized (tasks) {
      due = List.copyOf(tasks);
      tasks.clear();
      hasHadTurn = true;
    }
    allowRead();
    due.forEach(this::runOrClose);
    runOrClose(this::updateCharge);
  }

  private void runOrClose(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException | Error e) {
      log.error("the connection of {} ended by a bug", remote, e);
      close();
    }
  }

  /// Lets the next `fill` read the socket.
  void allowRead() {
    mayRead.set(true);
  }

  /// Reports no input after the turn's one read. Jetty then waits for the selector.
  @Override
  public int fill(ByteBuffer buffer) throws IOException {
    if (!mayRead.getAndSet(false) && !isInputShutdown()) {
      return 0;
    }
    return detectionBytesLeft > 0 ? fillForDetection(buffer) : super.fill(buffer);
  }

  /// Gives Jetty's detector no more than it needs. The rest would be handled outside of any turn,
  /// and may be a whole handshake.
  private int fillForDetection(ByteBuffer buffer) throws IOException {
    ByteBuffer first = BufferUtil.allocate(detectionBytesLeft);
    int count = super.fill(first);
    detectionBytesLeft = first.capacity() - first.remaining();
    BufferUtil.append(buffer, first);
    return count;
  }

  // ---- memory

  synchronized void beginRequest() {
    openRequests++;
  }

  synchronized void endRequest() {
    openRequests--;
    updateCharge();
  }

  private synchronized void updateCharge() {
    if (openRequests == 0 && !isWebSocket) {
      // An idle connection is evicted before any user's, and its next request may be anyone's.
      reservation.distrust();
    }
    int bytes = Math.max(charge(), jetty.settings().connectionBytesMin());
    if (bytes != chargedBytes) {
      chargedBytes = bytes;
      reservation.setOverhead(bytes);
    }
  }

  private int charge() {
    if (!hasHadTurn) {
      return SILENT_BYTES;
    }
    if (isSignedIn()) {
      return isEncrypted() ? SIGNED_IN_TLS_BYTES : SIGNED_IN_BYTES;
    }
    return isEncrypted() ? 2 * ACTIVE_BYTES : ACTIVE_BYTES;
  }

  // ---- deadlines and the end

  /// Closes the connection after `time`, unless the deadline is set again before. Jetty's idle
  /// timeout does not do for a WebSocket: outgoing events extend it.
  public void setDeadline(Duration time) {
    deadlineNanos = System.nanoTime() + time.toNanos();
  }

  /// Removes the deadline while the client waits for the server.
  public void suspendDeadline() {
    setDeadline(FOREVER);
  }

  /// Closes the connection after `time`, whatever the client does.
  public void closeWithin(Duration time) {
    endNanos = System.nanoTime() + time.toNanos();
  }

  /// Closes the connection if it is overdue, and releases the memory that has become free.
  void sweep(long nowNanos) {
    if (nowNanos - deadlineNanos > 0 || nowNanos - endNanos > 0) {
      close();
      return;
    }
    if (!getWriteFlusher().isPending()) {
      backlog.ifPresent(Http2Backlog::releaseFinished);
    }
    updateCharge();
    reservation.releaseUnused();
  }

  /// Runs `action` when the socket is closed, or now if it is. The action must not block.
  public void whenClosed(Runnable action) {
    CompletableFuture<Void> _ = closed.thenRun(action);
  }

  @Override
  public void onClose(Throwable cause) {
    jetty.reads(true).cancel(origin, turn);
    jetty.reads(false).cancel(origin, turn);
    reservation.close();
    closed.complete(null);
    super.onClose(cause);
  }
}
