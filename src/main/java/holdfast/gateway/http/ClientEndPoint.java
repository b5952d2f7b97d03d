package holdfast.gateway.http;

import holdfast.quota.LifeCycle;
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

/// One client's socket. Its estimated memory use is charged to the `ConnectionBudget`. A
/// [ReadScheduler] gives each socket turns, and the socket is read only once per turn. Without
/// turns, Jetty would keep reading a socket for as long as bytes arrive, so a few clients could
/// occupy all threads. Thread-safe.
public final class ClientEndPoint extends SocketChannelEndPoint {
  /// The memory charged for a connection until its first byte is read.
  static final int SILENT_BYTES = 4 << 10;

  /// The memory charged for a connection once its first byte has been read. A TLS connection is
  /// charged twice as much.
  ///
  /// This is not an upper bound: an attacker can make Jetty use about twice the charged amount.
  /// That is still safe. Unauthenticated clients together may be charged at most a quarter of the
  /// heap, so they can actually occupy at most about half of the heap.
  static final int ACTIVE_BYTES = 64 << 10;

  /// The memory charged for a signed-in WebSocket, which holds no request headers and is idle most
  /// of the time.
  private static final int SIGNED_IN_BYTES = 4 << 10;

  private static final int SIGNED_IN_TLS_BYTES = 24 << 10;

  /// The number of bytes that Jetty needs to distinguish TLS from plain text.
  private static final int DETECTION_BYTES = 2;

  /// How long a connection stays open if it exceeds the connection limit. This gives the client
  /// time to send its request and read the rejection.
  private static final Duration REJECTION_TIMEOUT = Duration.ofSeconds(2);

  /// Represents the absence of a deadline.
  private static final Duration FOREVER = Duration.ofDays(36_500);

  private static final Logger log = LoggerFactory.getLogger(ClientEndPoint.class);

  private final JettyServer jetty;
  private final String remote;
  private final String origin;
  private final boolean mayBePlain;
  private final Optional<String> rejection;
  private final ConnectionBudget.Reservation reservation;
  private final Runnable turn = this::runTurn;
  private final AtomicBoolean mayRead = new AtomicBoolean();

  /// Jetty's tasks for the next turn. A turn is queued whenever this list is not empty. Guarded by
  /// its own lock.
  private final List<Runnable> tasks = new ArrayList<>(1);

  private volatile int detectionBytesLeft;
  private volatile boolean hasHadTurn;
  private volatile boolean isWebSocket;
  private volatile Optional<Http2Backlog> backlog = Optional.empty();
  private volatile Runnable onEvicted = this::close;

  /// The deadline for a WebSocket's next message. HTTP connections use Jetty's idle timeout
  /// instead.
  private volatile long deadlineNanos = System.nanoTime() + FOREVER.toNanos();

  /// The hard deadline of a connection that is closing. Client activity does not extend it.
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
      closeWithin(REJECTION_TIMEOUT);
    }
  }

  /// Returns the endpoint that underlies a Jetty connection, below TLS.
  static ClientEndPoint of(Connection connection) {
    EndPoint transport = connection.getEndPoint();
    return (ClientEndPoint) (transport instanceof EndPoint.Wrapper tls ? tls.unwrap() : transport);
  }

  /// Returns the client's address and port, for logs.
  public String remote() {
    return remote;
  }

  /// Returns the client's origin, the key for per-address limits.
  public String origin() {
    return origin;
  }

  public boolean isEncrypted() {
    return getConnection() instanceof SslConnection;
  }

  Optional<Http2Backlog> backlog() {
    return backlog;
  }

  boolean isHttp2() {
    return backlog.isPresent();
  }

  /// Returns this connection's reservation in the memory budget. An HTTP connection counts as
  /// authenticated only while it has a request in flight.
  public ConnectionBudget.Reservation memory() {
    return reservation;
  }

  /// Returns the error message for the client if this connection exceeds the connection limit, and
  /// empty otherwise.
  Optional<String> rejection() {
    return rejection;
  }

  /// Returns whether the client uses plain text although TLS is required.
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
  /// @param onEvicted closes the WebSocket when it is evicted to free memory; must not block
  public void beginWebSocket(Runnable onEvicted) {
    this.onEvicted = onEvicted;
    isWebSocket = true;
  }

  private boolean isSignedIn() {
    return isWebSocket && reservation.isAuthenticated();
  }

  // ---- turns

  /// Queues the task that Jetty wants to run, so that it runs in this connection's next turn (see
  /// [ReadScheduler]). Returns null, so that the selector does not run the task itself.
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
      log.error("internal error: closed the connection from {}", remote, e);
      close();
    }
  }

  /// Lets the next `fill` read the socket.
  void allowRead() {
    mayRead.set(true);
  }

  /// Reads from the socket, at most once per turn. Further calls in the same turn report that there
  /// is no input, so that Jetty waits for the selector.
  @Override
  public int fill(ByteBuffer buffer) throws IOException {
    if (!mayRead.getAndSet(false) && !isInputShutdown()) {
      return 0;
    }
    return detectionBytesLeft > 0 ? fillForDetection(buffer) : super.fill(buffer);
  }

  /// Reads only the first bytes, which Jetty needs to detect TLS. If more were read, Jetty would
  /// process them outside a turn, and they could contain a whole TLS handshake.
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
      // Count an idle HTTP connection as unauthenticated, so that it is among the first to be
      // evicted. Its next request may come from a different user anyway.
      reservation.markUnauthenticated();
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

  // ---- deadlines and closing

  /// Closes the connection after `time`, unless the deadline is renewed first. Jetty's idle timeout
  /// is not enough for a WebSocket, because outgoing events reset it.
  public void setDeadline(Duration time) {
    deadlineNanos = System.nanoTime() + time.toNanos();
  }

  /// Suspends the deadline. Call this before handling a client's message, because the time that the
  /// client spends waiting for the server must not count as silence.
  public void suspendDeadline() {
    setDeadline(FOREVER);
  }

  /// Closes the connection after `time`, whatever the client does.
  public void closeWithin(Duration time) {
    endNanos = System.nanoTime() + time.toNanos();
  }

  /// Closes the connection if a deadline has passed, and returns freed memory to the budget.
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

  /// Runs `action` when the socket is closed, or at once if it is already closed. The action must
  /// not block.
  public void whenClosed(Runnable action) {
    reservation.lifeCycle().when(LifeCycle.State.CLOSED, action);
  }

  @Override
  public void onClose(Throwable cause) {
    jetty.reads(true).cancel(origin, turn);
    jetty.reads(false).cancel(origin, turn);
    reservation.close();
    super.onClose(cause);
  }
}
