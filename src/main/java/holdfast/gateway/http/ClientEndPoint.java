package holdfast.gateway.http;

import holdfast.transport.budget.ConnectionBudget;
import holdfast.transport.budget.ConnectionLimit;
import holdfast.transport.budget.Origin;
import holdfast.transport.tls.HandshakeSlots;
import holdfast.transport.tls.TlsSettings;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLException;
import org.eclipse.jetty.http2.HTTP2Connection;
import org.eclipse.jetty.io.ByteBufferPool;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.ManagedSelector;
import org.eclipse.jetty.io.RetainableByteBuffer;
import org.eclipse.jetty.io.SocketChannelEndPoint;
import org.eclipse.jetty.io.ssl.SslConnection;
import org.eclipse.jetty.io.ssl.SslHandshakeListener;

/// One client's socket, below Jetty's protocols. It chooses between TLS and plain text, counts what
/// Jetty holds for the client in the `ConnectionBudget`, and enforces its deadlines. Thread-safe.
public final class ClientEndPoint extends SocketChannelEndPoint {
  /// The memory of TLS without its buffers: during the handshake, and afterwards.
  private static final int HANDSHAKE_BYTES = 16 << 10;

  private static final int TLS_BYTES = 6 << 10;

  /// The memory of a parsed head: per byte, with the parser's scratch space, and per line.
  private static final int HEAD_BYTES_PER_BYTE = 3;

  static final int HEAD_BYTES_PER_LINE = 144;

  /// Reads in a row before other connections get their turn.
  private static final int READS_MAX = 16;

  /// Time for a connection beyond the limit to send its request and read the refusal.
  private static final Duration REJECTED_MAX = Duration.ofSeconds(2);

  /// Stands for no deadline.
  private static final Duration FOREVER = Duration.ofDays(36_500);

  private final JettyConnector connector;
  private final HttpServer.Settings settings;
  private final String remote;
  private final String origin;
  private final boolean mayBePlain;
  private final ConnectionBudget.Account account;
  private final CompletableFuture<Void> closed = new CompletableFuture<>();
  private final AtomicBoolean hasBegunTls = new AtomicBoolean();

  /// Whether this connection counts in `ClosingConnections`, or has.
  private final AtomicBoolean isClosing = new AtomicBoolean();

  /// Tasks of Jetty that wait. The executors refer only to this queue: under a flood their own
  /// queues are long, and would keep thousands of closed connections in memory.
  private final Queue<Runnable> waiting = new ConcurrentLinkedQueue<>();

  /// Tasks of Jetty that wait or run.
  private final AtomicInteger tasks = new AtomicInteger();

  /// Reads since the selector last chose this connection.
  private final AtomicInteger reads = new AtomicInteger();

  /// The memory of Jetty's buffers and of open requests.
  private final AtomicInteger heldBytes = new AtomicInteger();

  private volatile Optional<String> rejection = Optional.empty();
  private volatile Optional<HandshakeSlots.Slot> slot = Optional.empty();
  private volatile Optional<Http2Backlog> backlog = Optional.empty();
  private volatile Runnable onEvicted = this::close;
  private volatile int tlsBytes;
  private volatile Protocol protocol = Protocol.UNDECIDED;

  /// When the client's present step must be over. Progress moves it.
  private volatile long deadlineNanos;

  /// When a connection that is ending is closed. Nothing postpones it.
  private volatile long endNanos = System.nanoTime() + FOREVER.toNanos();

  // Guarded by `this`.
  private int requests;
  private long countedBytes = -1;

  /// The memory of the head that is arriving, and of the largest one: the parser keeps its space.
  private int headBytes;

  private int largestHeadBytes;

  /// Whether the open request has a chunked body, which may end with trailers.
  private boolean isChunked;

  /// The bytes of that body that may be one long trailer, which the parser holds until it ends.
  private int trailerBytes;

  /// What the client speaks, with the memory that this takes without buffers.
  private enum Protocol {
    UNDECIDED(0),
    HTTP_1(4 << 10),
    HTTP_2(48 << 10),
    WEBSOCKET(3 << 10);

    private final int bytes;

    Protocol(int bytes) {
      this.bytes = bytes;
    }
  }

  ClientEndPoint(
      JettyConnector connector, SocketChannel channel, ManagedSelector selector, SelectionKey key) {
    super(channel, selector, key, connector.getScheduler());
    this.connector = connector;
    settings = connector.settings();
    Socket socket = channel.socket();
    remote = Origin.address(socket);
    origin = Origin.of(socket);
    mayBePlain = settings.tls().map(tls -> tls.mayBePlain().test(socket)).orElse(true);
    account = settings.limit().budget().open(origin);
    deadlineNanos = System.nanoTime() + settings.idleMax().toNanos();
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
    return hasBegunTls.get();
  }

  boolean isHttp2() {
    return protocol == Protocol.HTTP_2;
  }

  /// This connection's part of the budget.
  public ConnectionBudget.Account memory() {
    return account;
  }

  /// Why this connection is not served, if it exceeds the limit.
  Optional<String> rejection() {
    return rejection;
  }

  /// Whether the client uses plain text, and may not.
  boolean lacksEncryption() {
    return !isEncrypted() && !mayBePlain;
  }

  JettyConnector connector() {
    return connector;
  }

  // ---- choosing the protocol

  /// Returns the first protocol of the new connection.
  Connection begin(ConnectionLimit.Ticket ticket) {
    whenClosed(ticket::release);
    if (ticket.isRejected()) {
      rejection = Optional.of(settings.onRejected().get());
      closeWithin(REJECTED_MAX);
    }
    return new FirstByte(this, this::execute, this::onFirstByte);
  }

  @Override
  public void onOpen() {
    super.onOpen();
    account.onEvict(this::evict);
    countMemory();
  }

  private void onFirstByte(int first) {
    if (first != TlsSettings.FIRST_BYTE || settings.tls().isEmpty()) {
      beginHttp(this, false);
      return;
    }
    HttpServer.Tls tls = settings.tls().get();
    suspendDeadline();
    HandshakeSlots.Slot mine = tls.slots().slot(origin, () -> execute(() -> beginTls(tls)));
    slot = Optional.of(mine);
    whenClosed(mine::release);
    if (mine.isTaken()) {
      beginTls(tls);
    }
  }

  private void beginTls(HttpServer.Tls tls) {
    if (!isOpen() || hasBegunTls.getAndSet(true)) {
      return;
    }
    setDeadline(settings.idleMax());
    tlsBytes = HANDSHAKE_BYTES;
    SSLEngine engine = tls.engines().get();
    SslConnection encrypted = new Encrypted(engine);
    encrypted.addHandshakeListener(
        new SslHandshakeListener() {
          @Override
          public void handshakeSucceeded(Event event) {
            tlsBytes = TLS_BYTES;
            slot.ifPresent(HandshakeSlots.Slot::release);
          }
        });
    EndPoint inner = encrypted.getSslEndPoint();
    inner.setConnection(
        new FirstByte(
            inner,
            this::execute,
            _ -> beginHttp(inner, TlsSettings.HTTP_2.equals(engine.getApplicationProtocol()))));
    upgrade(encrypted);
  }

  private void beginHttp(EndPoint transport, boolean isHttp2) {
    setProtocol(isHttp2 ? Protocol.HTTP_2 : Protocol.HTTP_1);
    Connection http = connector.newHttp(this, transport, isHttp2);
    if (http instanceof HTTP2Connection http2) {
      Http2Backlog frames = new Http2Backlog(http2.getSession());
      http2.getSession().addEventListener(frames);
      backlog = Optional.of(frames);
    }
    transport.upgrade(http);
  }

  /// Marks the connection as a WebSocket, which sets its own deadlines from now on.
  ///
  /// @param onEvicted closes it when the server needs its memory
  public void beginWebSocket(Runnable onEvicted) {
    this.onEvicted = onEvicted;
    setProtocol(Protocol.WEBSOCKET);
  }

  private synchronized void setProtocol(Protocol next) {
    protocol = next;
    if (next != Protocol.HTTP_1) {
      largestHeadBytes = 0;
    }
  }

  private final class Encrypted extends SslConnection {
    Encrypted(SSLEngine engine) {
      super(buffers(), ClientEndPoint.this::execute, null, ClientEndPoint.this, engine);
    }

    @Override
    protected SSLEngineResult unwrap(SSLEngine engine, ByteBuffer input, ByteBuffer output)
        throws SSLException {
      int from = output.position();
      SSLEngineResult result = super.unwrap(engine, input, output);
      onPlainText(output, from, output.position());
      return result;
    }

    @Override
    protected boolean networkFlush(ByteBuffer output) throws IOException {
      if (tlsBytes == HANDSHAKE_BYTES) {
        slot.ifPresent(mine -> mine.awaitOther(System.nanoTime()));
      }
      return super.networkFlush(output);
    }
  }

  // ---- taking turns

  /// Runs a task of Jetty for this connection, and counts the memory that it leaves behind.
  void execute(Runnable task) {
    tasks.incrementAndGet();
    waiting.add(() -> {
      try {
        task.run();
      } finally {
        tasks.decrementAndGet();
        countMemory();
      }
    });
    connector.runNext(waiting, account.isTrusted() || !isOpen());
  }

  @Override
  public Runnable onSelected() {
    beginTurn();
    Optional.ofNullable(super.onSelected()).ifPresent(this::execute);
    // Nothing is left for the selector to run.
    return null;
  }

  void beginTurn() {
    reads.set(0);
  }

  /// Reports no input at the end of a turn. Jetty then waits for the selector.
  @Override
  public int fill(ByteBuffer buffer) throws IOException {
    if (reads.incrementAndGet() > READS_MAX) {
      return 0;
    }
    int count = super.fill(buffer);
    if (count > 0 && !isEncrypted()) {
      onPlainText(buffer, buffer.limit() - count, buffer.limit());
    }
    return count;
  }

  // ---- memory

  /// Estimates what the parser makes of input that belongs to a head, or may belong to trailers.
  private synchronized void onPlainText(ByteBuffer input, int from, int to) {
    if (requests == 0 && (protocol == Protocol.HTTP_1 || protocol == Protocol.UNDECIDED)) {
      for (int i = from; i < to; i++) {
        headBytes += input.get(i) == '\n' ? HEAD_BYTES_PER_LINE : HEAD_BYTES_PER_BYTE;
      }
      largestHeadBytes = Math.max(largestHeadBytes, headBytes);
    } else if (isChunked) {
      trailerBytes = Math.min(trailerBytes + to - from, JettyConnector.HEAD_BYTES_MAX);
    }
  }

  /// Returns a view of the server's pool that counts the buffers of this connection.
  ByteBufferPool buffers() {
    return new ByteBufferPool.Wrapper(connector.getServer().getByteBufferPool()) {
      @Override
      public RetainableByteBuffer.Mutable acquire(int size, boolean isDirect) {
        RetainableByteBuffer pooled = super.acquire(size, isDirect);
        int bytes = pooled.capacity();
        heldBytes.addAndGet(bytes);
        return RetainableByteBuffer.wrap(
            pooled.getByteBuffer(),
            () -> {
              heldBytes.addAndGet(-bytes);
              pooled.release();
            });
      }
    };
  }

  /// Counts what Jetty holds now. Called after each task, and after each write that may wait.
  public synchronized void countMemory() {
    long queued = backlog.map(frames -> frames.settle(getWriteFlusher().isPending())).orElse(0L);
    int trailers = trailerBytes * HEAD_BYTES_PER_BYTE;
    long held = tlsBytes + protocol.bytes + largestHeadBytes + trailers + heldBytes.get() + queued;
    long bytes = Math.max(held, settings.connectionBytesMin());
    if (bytes != countedBytes) {
      countedBytes = bytes;
      account.fix(bytes);
    }
  }

  /// Counts a request that holds `bytes`. While one is open, its own time limits apply.
  synchronized void beginRequest(int bytes, boolean hasChunkedBody) {
    requests++;
    isChunked = hasChunkedBody && protocol == Protocol.HTTP_1;
    trailerBytes = 0;
    headBytes = 0;
    heldBytes.addAndGet(bytes);
    suspendDeadline();
  }

  synchronized void endRequest(int bytes) {
    heldBytes.addAndGet(-bytes);
    if (--requests == 0) {
      setDeadline(settings.idleMax());
    }
  }

  // ---- deadlines and the end

  /// Closes the connection after `time`, unless the deadline is set again before.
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

  /// Closes the connection if it is overdue, and counts the memory that has become free.
  void sweep(long nowNanos) {
    boolean isHandshakeOverdue =
        slot.filter(mine -> mine.isOverdue(nowNanos, tasks.get() == 0)).isPresent();
    if (isHandshakeOverdue || nowNanos - deadlineNanos > 0 || nowNanos - endNanos > 0) {
      close();
    } else {
      countMemory();
      account.settle();
    }
  }

  /// Runs `action` when the socket is closed, or now if it is. The action must not block.
  public void whenClosed(Runnable action) {
    CompletableFuture<Void> _ = closed.thenRun(action);
  }

  private void evict() {
    if (!account.isTrusted()) {
      beginClosing();
    }
    connector.handlers().execute(onEvicted);
  }

  private void beginClosing() {
    if (!isClosing.getAndSet(true)) {
      connector.closing().add();
    }
  }

  @Override
  public void onClose(Throwable cause) {
    beginClosing();
    account.close();
    closed.complete(null);
    super.onClose(cause);
    connector.handlers().execute(this::runWaitingTasks);
  }

  /// Runs the last tasks ahead of their turn, after which nothing refers to this connection.
  private void runWaitingTasks() {
    try {
      for (Runnable task = waiting.poll(); task != null; task = waiting.poll()) {
        task.run();
      }
    } finally {
      connector.closing().remove();
    }
  }
}
