package holdfast.gateway.http;

import holdfast.transport.budget.ConnectionLimit;
import holdfast.util.ProcessEnd;
import java.io.IOException;
import java.net.StandardSocketOptions;
import java.nio.channels.SelectableChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.eclipse.jetty.http.UriCompliance;
import org.eclipse.jetty.http2.server.HTTP2ServerConnectionFactory;
import org.eclipse.jetty.io.ArrayByteBufferPool;
import org.eclipse.jetty.io.ByteBufferPool;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.ManagedSelector;
import org.eclipse.jetty.io.SelectorManager;
import org.eclipse.jetty.server.AbstractConnector;
import org.eclipse.jetty.server.ConnectionFactory;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.util.IO;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.eclipse.jetty.util.thread.ScheduledExecutorScheduler;
import org.eclipse.jetty.websocket.core.WebSocketComponents;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Configures Jetty, and hands it the sockets that [HttpServer] accepts.
///
/// Jetty's work for strangers (TLS handshakes, parsing) runs on a few platform threads. Virtual
/// threads have no time slices, so there a flood would delay those who have signed in.
final class JettyConnector extends AbstractConnector {
  /// Bytes of a request's head. Other programs on the same host may have set large cookies.
  static final int HEAD_BYTES_MAX = 16 << 10;

  /// Bytes of request bodies that an HTTP/2 client may send ahead: the protocol's default.
  private static final int RECEIVE_WINDOW_BYTES = 65_535;

  private static final int STRANGER_THREADS =
      Math.clamp(Runtime.getRuntime().availableProcessors() / 2, 1, 4);

  /// Free buffers that are kept for reuse: the steps between their sizes, the largest, and in all.
  private static final int BUFFER_STEP_BYTES = 1 << 10;

  private static final int BUFFER_BYTES_MAX = 32 << 10;
  private static final int POOLED_BYTES_MAX = 1 << 20;

  /// Accepted sockets that are not in the budget yet. Further ones wait in the kernel.
  private static final int HAND_OVERS_MAX = 64;

  /// Interval between two checks of the connections' deadlines.
  private static final Duration SWEEP_INTERVAL = Duration.ofMillis(500);

  /// Interval between two checks for a failure, or a stop, of the selector.
  private static final Duration SELECTOR_CHECK_INTERVAL = Duration.ofMillis(100);

  /// The connection for which Jetty is creating a protocol; see `createFor`.
  private static final ScopedValue<ClientEndPoint> CREATING = ScopedValue.newInstance();

  private static final Logger log = LoggerFactory.getLogger(JettyConnector.class);

  private final HttpServer.Settings settings;
  private final Executor handlers;
  private final ConnectionFactory http1;
  private final ConnectionFactory http2;
  private final WebSocketComponents webSockets;
  private final Selectors selectors;
  private final Semaphore handOvers = new Semaphore(HAND_OVERS_MAX);
  private final ClosingConnections closing = new ClosingConnections();
  private final Set<ClientEndPoint> connections = ConcurrentHashMap.newKeySet();

  /// The sockets that hold a permit of `handOvers`.
  private final Map<SocketChannel, ConnectionLimit.Ticket> handedOver = new ConcurrentHashMap<>();

  private volatile boolean hasSelectorFailed;

  private JettyConnector(Server server, HttpServer.Settings settings) {
    super(server, null, null, null, 0);
    this.settings = settings;
    ThreadFactory virtual = Thread.ofVirtual().name(settings.name()).factory();
    handlers =
        switch (settings.threads()) {
          case VIRTUAL -> task -> virtual.newThread(task).start();
          case DEDICATED -> server.getThreadPool();
        };
    HttpConfiguration configuration = configuration();
    http1 = new Http1Factory(configuration);
    http2 = http2(configuration);
    webSockets =
        new WebSocketComponents(null, null, server.getByteBufferPool(), null, null, handlers);
    selectors = new Selectors();
    addConnectionFactory(http1);
    addConnectionFactory(http2);
    addBean(selectors, true);
    // `ClientEndPoint` has deadlines instead, which a trickle of bytes does not extend.
    setIdleTimeout(0);
  }

  /// Creates and starts a Jetty server, and returns its only connector.
  static JettyConnector started(HttpServer.Settings settings, HttpServer.Handler handler)
      throws IOException {
    QueuedThreadPool strangers = new QueuedThreadPool(STRANGER_THREADS, 1);
    strangers.setName(settings.name() + "-io");
    strangers.setDaemon(true);
    strangers.setReservedThreads(0);
    Server server =
        new Server(
            strangers,
            new ScheduledExecutorScheduler(settings.name() + "-timer", true),
            new ArrayByteBufferPool(
                0, BUFFER_STEP_BYTES, BUFFER_BYTES_MAX, -1, POOLED_BYTES_MAX, POOLED_BYTES_MAX));
    JettyConnector connector = new JettyConnector(server, settings);
    server.addConnector(connector);
    server.setHandler(new RequestChecks(settings.hosts(), handler));
    server.setErrorHandler(RequestChecks::onError);
    try {
      server.start();
    } catch (Exception e) {
      connector.stopServer();
      throw new IOException("cannot start Jetty: " + e.getMessage(), e);
    }
    connector.sweep();
    return connector;
  }

  private static HttpConfiguration configuration() {
    HttpConfiguration configuration = new HttpConfiguration();
    configuration.setSendServerVersion(false);
    configuration.setRequestHeaderSize(HEAD_BYTES_MAX);
    // The cache would take tens of kilobytes per connection.
    configuration.setHeaderCacheSize(0);
    configuration.setUseInputDirectByteBuffers(false);
    configuration.setUseOutputDirectByteBuffers(false);
    // Paths are compared as they came, never decoded or looked up on a disk. The link to a file
    // ends
    // with its name, which may contain anything.
    configuration.setUriCompliance(UriCompliance.UNSAFE);
    return configuration;
  }

  private static ConnectionFactory http2(HttpConfiguration configuration) {
    HTTP2ServerConnectionFactory factory = new HTTP2ServerConnectionFactory(configuration);
    factory.setInitialSessionRecvWindow(RECEIVE_WINDOW_BYTES);
    factory.setInitialStreamRecvWindow(RECEIVE_WINDOW_BYTES);
    // A WebSocket has a connection of its own, by which its memory and its user are counted.
    factory.setConnectProtocolEnabled(false);
    return factory;
  }

  /// Hands a new socket to Jetty. Blocks while Jetty is behind with earlier ones.
  void serve(SocketChannel socket, ConnectionLimit.Ticket ticket) {
    try {
      socket.configureBlocking(false);
      socket.setOption(StandardSocketOptions.TCP_NODELAY, true);
      socket.setOption(StandardSocketOptions.SO_KEEPALIVE, true);
    } catch (IOException e) {
      log.debug("a client disconnected at once: {}", e.getMessage());
      discard(socket, ticket);
      return;
    }
    if (awaitHandOver()) {
      handedOver.put(socket, ticket);
      selectors.accept(socket, ticket);
    } else {
      discard(socket, ticket);
    }
  }

  /// Takes a permit of `handOvers`. Returns false if none may ever become free.
  private boolean awaitHandOver() {
    try {
      while (!handOvers.tryAcquire(SELECTOR_CHECK_INTERVAL.toNanos(), TimeUnit.NANOSECONDS)) {
        if (hasSelectorFailed) {
          return false;
        }
      }
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  private static void discard(SocketChannel socket, ConnectionLimit.Ticket ticket) {
    IO.close(socket);
    ticket.release();
  }

  /// Whether the selector's loop has ended unasked. Jetty only logs that.
  boolean hasSelectorFailed() {
    return hasSelectorFailed;
  }

  private void sweep() {
    if (isRunning()) {
      getScheduler().schedule(this::sweep, SWEEP_INTERVAL);
      long now = System.nanoTime();
      connections.forEach(connection -> connection.sweep(now));
    }
  }

  /// Closes all connections and ends the threads.
  void stopServer() {
    connections.forEach(ClientEndPoint::close);
    try {
      getServer().stop();
    } catch (Exception e) {
      log.debug("Jetty did not stop in order", e);
    }
    handedOver.forEach(JettyConnector::discard);
  }

  // ---- for connections

  HttpServer.Settings settings() {
    return settings;
  }

  /// Runs handlers, and all work for trusted connections.
  Executor handlers() {
    return handlers;
  }

  /// Runs the first of a connection's tasks in its turn, if there still is one.
  ///
  /// @param isUrgent the task must not wait behind those of strangers
  void runNext(Queue<Runnable> tasks, boolean isUrgent) {
    Runnable next = () -> Optional.ofNullable(tasks.poll()).ifPresent(Runnable::run);
    if (isUrgent || settings.threads() == HttpServer.Threads.DEDICATED) {
      handlers.execute(next);
      return;
    }
    getServer()
        .getThreadPool()
        .execute(() -> {
          closing.awaitFew();
          next.run();
        });
  }

  ClosingConnections closing() {
    return closing;
  }

  WebSocketComponents webSockets() {
    return webSockets;
  }

  /// Creates HTTP on `transport`, which is `owner` or the TLS on it.
  Connection newHttp(ClientEndPoint owner, EndPoint transport, boolean isHttp2) {
    return createFor(owner, () -> (isHttp2 ? http2 : http1).newConnection(this, transport));
  }

  /// Runs code in which Jetty creates a protocol for `owner`. The protocol asks its connector for a
  /// buffer pool and an executor, and gets those of `owner`.
  static <T> T createFor(ClientEndPoint owner, Supplier<T> creation) {
    return ScopedValue.where(CREATING, owner).call(creation::get);
  }

  @Override
  public ByteBufferPool getByteBufferPool() {
    return CREATING.isBound() ? CREATING.get().buffers() : super.getByteBufferPool();
  }

  @Override
  public Executor getExecutor() {
    return CREATING.isBound() ? CREATING.get()::execute : super.getExecutor();
  }

  @Override
  public Object getTransport() {
    return selectors;
  }

  @Override
  protected void accept(int acceptor) {
    throw new UnsupportedOperationException("HttpServer accepts the sockets");
  }

  private final class Selectors extends SelectorManager {
    Selectors() {
      // Given a thread pool itself, Jetty would reserve one of its threads for the selector.
      super(task -> handlers.execute(task), getServer().getScheduler(), 1);
    }

    /// The only task at the start is the selector's loop, which gets a thread of its own.
    @Override
    protected void execute(Runnable task) {
      if (isStarting()) {
        ProcessEnd.vitalThread(settings.name() + "-selector").daemon().start(() -> select(task));
      } else {
        super.execute(task);
      }
    }

    /// Runs the selector's loop, and again after a failure: stopping Jetty waits for the loop.
    private void select(Runnable loop) {
      loop.run();
      while (isRunning() || isStopping()) {
        hasSelectorFailed = isRunning();
        LockSupport.parkNanos(SELECTOR_CHECK_INTERVAL.toNanos());
        loop.run();
      }
    }

    @Override
    protected EndPoint newEndPoint(
        SelectableChannel channel, ManagedSelector selector, SelectionKey key) {
      handedOver.remove(channel);
      handOvers.release();
      return new ClientEndPoint(JettyConnector.this, (SocketChannel) channel, selector, key);
    }

    @Override
    public Connection newConnection(SelectableChannel channel, EndPoint endPoint, Object ticket) {
      ClientEndPoint connection = (ClientEndPoint) endPoint;
      connections.add(connection);
      connection.whenClosed(() -> connections.remove(connection));
      return connection.begin((ConnectionLimit.Ticket) ticket);
    }
  }
}
