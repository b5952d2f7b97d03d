package holdfast.gateway.http;

import holdfast.transport.budget.ConnectionLimit;
import java.io.IOException;
import java.net.StandardSocketOptions;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.http.UriCompliance;
import org.eclipse.jetty.http2.HTTP2Connection;
import org.eclipse.jetty.http2.server.HTTP2ServerConnectionFactory;
import org.eclipse.jetty.io.ArrayByteBufferPool;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.ManagedSelector;
import org.eclipse.jetty.io.SocketChannelEndPoint;
import org.eclipse.jetty.server.ConnectionFactory;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.util.IO;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.eclipse.jetty.util.thread.ScheduledExecutorScheduler;
import org.eclipse.jetty.websocket.core.WebSocketComponents;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A running Jetty with one `ServerConnector`, which serves the sockets that [HttpServer] accepts.
/// Thread-safe.
final class JettyServer {
  /// Maximum size of a request's headers. Other applications on the same host may have set large
  /// cookies.
  static final int HEAD_BYTES_MAX = 16 << 10;

  /// The size of the HTTP read buffer.
  static final int INPUT_BUFFER_BYTES = 8 << 10;

  /// The flow control window for HTTP/2 request bodies. This is the protocol's default.
  private static final int RECEIVE_WINDOW_BYTES = 65_535;

  /// The number of threads per `ReadScheduler`. It is chosen so that a flood of requests leaves at
  /// least half of the CPUs free.
  private static final int READ_THREADS =
      Math.clamp(Runtime.getRuntime().availableProcessors() / 2, 1, 4);

  /// The size of Jetty's own pool: the acceptor, the selector, and workers for short tasks.
  private static final int POOL_THREADS = 3 + READ_THREADS;

  /// Limits of the buffer pool: the step between buffer sizes, the largest buffer, and the total.
  private static final int BUFFER_STEP_BYTES = 1 << 10;

  private static final int BUFFER_BYTES_MAX = 32 << 10;
  private static final int POOLED_BYTES_MAX = 1 << 20;

  /// Maximum number of accepted sockets that have been handed to Jetty but are not yet charged to
  /// the memory budget. Further sockets wait in the kernel's backlog.
  private static final int HAND_OVERS_MAX = 64;

  /// Interval at which each connection's deadlines and charged memory are checked.
  private static final Duration SWEEP_INTERVAL = Duration.ofMillis(500);

  /// How often a thread that waits to hand a socket to Jetty checks whether the selector has
  /// failed.
  private static final Duration SELECTOR_CHECK_INTERVAL = Duration.ofMillis(100);

  /// Maximum time for which `awaitQueuedWork` pauses the reading of sockets.
  private static final Duration BACK_PRESSURE_MAX = Duration.ofSeconds(1);

  private static final Logger log = LoggerFactory.getLogger(JettyServer.class);

  private final HttpServer.Settings settings;
  private final Server server;
  private final ServerConnector connector;
  private final Executor handlers;
  private final WebSocketComponents webSockets;
  private final ReadScheduler otherReads;
  private final ReadScheduler signedInReads;
  private final Semaphore handOvers = new Semaphore(HAND_OVERS_MAX);
  private final Set<ClientEndPoint> connections = ConcurrentHashMap.newKeySet();

  /// The sockets that have been handed to Jetty, but that Jetty has not registered yet. Each holds
  /// a permit from `handOvers`.
  private final Map<SocketChannel, ConnectionLimit.Ticket> handedOver = new ConcurrentHashMap<>();

  private JettyServer(HttpServer.Settings settings, HttpServer.Handler handler) {
    this.settings = settings;
    QueuedThreadPool pool = new QueuedThreadPool(POOL_THREADS, POOL_THREADS);
    pool.setName(settings.name() + "-jetty");
    pool.setDaemon(true);
    pool.setReservedThreads(0);
    server = newServer(pool, settings.name());
    ThreadFactory virtual = Thread.ofVirtual().name(settings.name()).factory();
    handlers =
        switch (settings.threads()) {
          case VIRTUAL -> task -> virtual.newThread(task).start();
          case DEDICATED -> pool;
        };
    // Give Jetty an executor for blocking tasks. Without it, Jetty would start a platform thread
    // for each malformed request and each failed stream.
    pool.setVirtualThreadsExecutor(handlers);
    webSockets =
        new WebSocketComponents(null, null, server.getByteBufferPool(), null, null, handlers);
    otherReads = new ReadScheduler(settings.name() + "-io", READ_THREADS, this::awaitQueuedWork);
    signedInReads = new ReadScheduler(settings.name() + "-user-io", READ_THREADS, () -> {});
    connector = new Connector();
    connector.setIdleTimeout(settings.idleMax().toMillis());
    connector.setAccepting(false);
    server.addConnector(connector);
    server.setHandler(new RequestChecks(settings.hosts(), handler));
    server.setErrorHandler(RequestChecks::onError);
  }

  /// Creates and starts a server.
  static JettyServer start(HttpServer.Settings settings, HttpServer.Handler handler)
      throws IOException {
    JettyServer jetty = new JettyServer(settings, handler);
    try {
      jetty.server.start();
    } catch (Exception e) {
      jetty.stop();
      throw new IOException("cannot start Jetty: " + e.getMessage(), e);
    }
    jetty.sweep();
    return jetty;
  }

  private static Server newServer(QueuedThreadPool pool, String name) {
    return new Server(
        pool,
        new ScheduledExecutorScheduler(name + "-timer", true),
        new ArrayByteBufferPool(
            0, BUFFER_STEP_BYTES, BUFFER_BYTES_MAX, -1, POOLED_BYTES_MAX, POOLED_BYTES_MAX));
  }

  /// Returns the connection factories. Jetty starts every connection with the first factory. If TLS
  /// is configured, that factory detects TLS, and passes plain-text connections on to the second
  /// factory.
  private static List<ConnectionFactory> protocols(HttpServer.Settings settings) {
    ConnectionFactory http1 = new Http1Factory(configuration());
    return settings
        .tls()
        .map(tls ->
            List.of(
                TlsFactories.detector(tls.engines()), http1, TlsFactories.negotiator(), http2()))
        .orElse(List.of(http1));
  }

  private static HttpConfiguration configuration() {
    HttpConfiguration configuration = new HttpConfiguration();
    configuration.setSendServerVersion(false);
    configuration.setRequestHeaderSize(HEAD_BYTES_MAX);
    configuration.setInputBufferSize(INPUT_BUFFER_BYTES);
    // Disable the header cache, which would take tens of kilobytes per connection.
    configuration.setHeaderCacheSize(0);
    configuration.setUseInputDirectByteBuffers(false);
    configuration.setUseOutputDirectByteBuffers(false);
    // Accept any URI, because a file link ends with the file's name, which may contain any
    // character. This is safe: paths are compared in raw form, and are never decoded or looked up
    // on disk.
    configuration.setUriCompliance(UriCompliance.UNSAFE);
    return configuration;
  }

  private static ConnectionFactory http2() {
    HTTP2ServerConnectionFactory factory = new Http2Factory(configuration());
    factory.setInputBufferSize(INPUT_BUFFER_BYTES);
    factory.setInitialSessionRecvWindow(RECEIVE_WINDOW_BYTES);
    factory.setInitialStreamRecvWindow(RECEIVE_WINDOW_BYTES);
    // Disable WebSockets over HTTP/2. Each WebSocket needs its own connection, because memory and
    // the signed-in user are tracked per connection.
    factory.setConnectProtocolEnabled(false);
    factory.addEventListener(
        new Connection.Listener() {
          @Override
          public void onOpened(Connection connection) {
            ClientEndPoint.of(connection).beginHttp2(((HTTP2Connection) connection).getSession());
          }
        });
    return factory;
  }

  /// A connector without a port of its own. The ports are opened before Jetty is loaded, and can be
  /// closed and reopened without affecting existing connections.
  private final class Connector extends ServerConnector {
    Connector() {
      super(server, 1, 1, protocols(settings).toArray(ConnectionFactory[]::new));
    }

    @Override
    public void open() {}

    @Override
    protected SocketChannelEndPoint newEndPoint(
        SocketChannel channel, ManagedSelector selector, SelectionKey key) {
      ConnectionLimit.Ticket ticket = handedOver.remove(channel);
      handOvers.release();
      ClientEndPoint connection =
          new ClientEndPoint(JettyServer.this, ticket, channel, selector, key, getScheduler());
      connection.setIdleTimeout(getIdleTimeout());
      connections.add(connection);
      connection.whenClosed(() -> connections.remove(connection));
      return connection;
    }
  }

  /// Hands a new socket to Jetty. Blocks while `HAND_OVERS_MAX` earlier sockets are still waiting
  /// for Jetty to register them.
  void serve(SocketChannel socket, ConnectionLimit.Ticket ticket) {
    try {
      socket.configureBlocking(false);
      socket.setOption(StandardSocketOptions.TCP_NODELAY, true);
      socket.setOption(StandardSocketOptions.SO_KEEPALIVE, true);
    } catch (IOException e) {
      log.debug("a client disconnected right after connecting: {}", e.getMessage());
      discard(socket, ticket);
      return;
    }
    if (awaitHandOver()) {
      handedOver.put(socket, ticket);
      connector.getSelectorManager().accept(socket);
    } else {
      discard(socket, ticket);
    }
  }

  /// Acquires a permit from `handOvers`. Gives up and returns false if the selector has failed,
  /// because no permit would ever be released then.
  private boolean awaitHandOver() {
    try {
      while (!handOvers.tryAcquire(SELECTOR_CHECK_INTERVAL.toNanos(), TimeUnit.NANOSECONDS)) {
        if (hasSelectorFailed()) {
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

  /// Returns whether the selector has stopped unexpectedly. Jetty only logs such a failure.
  boolean hasSelectorFailed() {
    return selectors().stream().anyMatch(selector -> selector.getSelector() == null)
        && connector.isRunning();
  }

  List<ManagedSelector> selectors() {
    return List.copyOf(connector.getSelectorManager().getBeans(ManagedSelector.class));
  }

  /// Applies back-pressure: waits until Jetty's pool and the handlers have started all tasks that
  /// are queued now. These queues must stay short for two reasons. Queued tasks still hold the
  /// memory of closed connections, which the budget no longer counts. They also delay the tasks of
  /// signed-in users, which share the same queues.
  private void awaitQueuedWork() {
    CountDownLatch begun = new CountDownLatch(1);
    try {
      server.getThreadPool().execute(() -> handlers.execute(begun::countDown));
      boolean _ = begun.await(BACK_PRESSURE_MAX.toNanos(), TimeUnit.NANOSECONDS);
    } catch (RejectedExecutionException e) {
      log.debug("Jetty has stopped");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void sweep() {
    if (server.isRunning()) {
      server.getScheduler().schedule(this::sweep, SWEEP_INTERVAL);
      long now = System.nanoTime();
      connections.forEach(connection -> connection.sweep(now));
    }
  }

  /// Closes all connections and stops the threads.
  void stop() {
    connections.forEach(ClientEndPoint::close);
    try {
      server.stop();
    } catch (Exception e) {
      log.debug("Jetty did not stop cleanly", e);
    }
    handedOver.forEach(JettyServer::discard);
    otherReads.close();
    signedInReads.close();
  }

  // ---- for connections

  HttpServer.Settings settings() {
    return settings;
  }

  Executor handlers() {
    return handlers;
  }

  /// Returns the scheduler for signed-in WebSockets if `isSignedIn` is true, and otherwise the
  /// scheduler for all other connections.
  ReadScheduler reads(boolean isSignedIn) {
    return isSignedIn ? signedInReads : otherReads;
  }

  WebSocketComponents webSockets() {
    return webSockets;
  }
}
