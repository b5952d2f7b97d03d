package holdfast.server;

import holdfast.api.ErrorCode;
import holdfast.api.service.Answer;
import holdfast.api.service.ClientChannel;
import holdfast.config.ServerConfig;
import holdfast.gateway.http.HttpServer;
import holdfast.session.ClientConnection;
import holdfast.session.ClientConnections;
import holdfast.transport.FrameCutter;
import holdfast.transport.IoThreads;
import holdfast.transport.LineChannel;
import holdfast.transport.LineHandler;
import holdfast.transport.Listener;
import holdfast.transport.budget.ConnectionBudget;
import holdfast.transport.budget.ConnectionLimit;
import holdfast.transport.budget.Origin;
import holdfast.transport.tls.ServerCertificates;
import holdfast.transport.tls.SocketStream;
import holdfast.transport.tls.SocketStream.PlainStream;
import holdfast.transport.tls.TlsPort;
import holdfast.util.LogThrottle;
import java.io.IOException;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Accepts client connections, at one port for each protocol, and owns their I/O threads.
final class ClientPorts implements AutoCloseable {
  /// Bytes queued for one client; beyond: SLOW_CONSUMER.
  private static final int QUEUE_BYTES_MAX = 4 << 20;

  /// All connections together may use 3/8 of the heap, those that have not signed in 2/8.
  private static final int EIGHTHS_OF_HEAP = 3;

  private static final int EIGHTHS_OF_STRANGERS = 2;

  /// Threads for client connections: one for every two processors.
  private static final int IO_THREADS =
      Math.clamp(Runtime.getRuntime().availableProcessors() / 2, 1, 4);

  /// At most one line about refused connections in this time.
  private static final Duration REJECTED_LOG_PAUSE = Duration.ofMinutes(1);

  private static final Logger log = LoggerFactory.getLogger(ClientPorts.class);

  private final ServerConfig config;
  private final ClientConnections connections;
  private final Optional<ServerCertificates> certificates;
  private final Optional<TlsPort> tls;
  private final int clientsMax;
  private final ConnectionBudget budget = budget(Runtime.getRuntime().maxMemory());
  private final LogThrottle rejectedLog = new LogThrottle(REJECTED_LOG_PAUSE);
  private final IoThreads io;
  private final List<Listener> listeners = new CopyOnWriteArrayList<>();

  /// Open connections at all ports.
  private final AtomicInteger open = new AtomicInteger();

  /// What a port speaks.
  ///
  /// @param begin makes what a new connection needs
  /// @param refusal encodes why a connection is refused
  record Protocol(Supplier<Begin> begin, Function<Answer.Refused, byte[]> refusal) {
    /// A protocol of lines.
    ///
    /// @param lineBytesMax the longest line of a client, the newline not counted
    /// @param open opens the protocol on a new connection
    Protocol(
        int lineBytesMax,
        Function<ClientChannel, LineHandler> open,
        Function<Answer.Refused, byte[]> refusal) {
      this(() -> new Begin(FrameCutter.ofLines(lineBytesMax), open, TlsPort::accept), refusal);
    }
  }

  /// The parts of a protocol on one new connection.
  ///
  /// @param cutter cuts what arrives into frames
  /// @param open makes what receives them
  /// @param encrypted makes the stream at a server with certificates
  record Begin(
      FrameCutter cutter,
      Function<ClientChannel, LineHandler> open,
      BiFunction<TlsPort, SocketChannel, SocketStream> encrypted) {}

  /// @param certificates empty: connections are not encrypted
  /// @throws IOException if the process may open no more files
  ClientPorts(
      ServerConfig config, ClientConnections connections, Optional<ServerCertificates> certificates)
      throws IOException {
    this.config = config;
    this.connections = connections;
    this.certificates = certificates;
    clientsMax = OpenFiles.connectionsMax(config.connectionsMax());
    tls = certificates.map(shown -> new TlsPort(shown, config.encryption().plainClients()));
    io = new IoThreads("client-io", IO_THREADS, config.idleTimeout());
  }

  /// Opens a port. All ports together take up to `connectionsMax` clients.
  ///
  /// @param port 0: any free one
  /// @param isShared other servers of this machine have it, too
  /// @throws IOException if it cannot be opened
  Listener open(String host, int port, boolean isShared, Protocol protocol) throws IOException {
    Listener listener =
        new Listener("client", host, port, isShared, clientsMax, open, new Port(protocol));
    listeners.add(listener);
    return listener;
  }

  /// The limit and the budget of all client ports, for a port that accepts its own connections.
  ConnectionLimit limit() {
    return new ConnectionLimit(budget, clientsMax, open);
  }

  /// The encryption of the web port; empty if this server has no certificates.
  Optional<HttpServer.Tls> browserTls() {
    return certificates.map(shown ->
        new HttpServer.Tls(
            shown::browserEngine,
            tls.orElseThrow().slots(),
            socket ->
                config.encryption().plainClients() || TlsPort.isFromHere(socket.getChannel())));
  }

  /// Logs and counts a connection beyond the limit, and returns its refusal.
  Answer.Refused reject() {
    rejectedLog
        .next(System.nanoTime())
        .ifPresent(more ->
            log.warn(
                "{} clients are connected, which is the limit: others are refused{}",
                connections.size(),
                more));
    connections.answers().error(ErrorCode.BUSY);
    return new Answer.Refused(
        ErrorCode.BUSY, "this server has reached its limit of connections; use another server");
  }

  private static ConnectionBudget budget(long heapBytes) {
    return new ConnectionBudget(
        heapBytes / 8 * EIGHTHS_OF_HEAP, heapBytes / 8 * EIGHTHS_OF_STRANGERS);
  }

  private final class Port implements Listener.Handler {
    private final Protocol protocol;

    private Port(Protocol protocol) {
      this.protocol = protocol;
    }

    @Override
    public void accepted(SocketChannel channel, Runnable ended) {
      serve(channel, "client", protocol.begin().get(), ended);
    }

    /// At `connectionsMax` a connection that has not signed in gives way to a new one.
    @Override
    public boolean makeRoom(SocketChannel channel) {
      return budget.makeRoom(Origin.of(channel.socket()));
    }

    @Override
    public void rejected(SocketChannel channel, Runnable ended) {
      byte[] refusal = protocol.refusal().apply(reject());
      Begin regular = protocol.begin().get();
      Begin begin = new Begin(regular.cutter(), _ -> Rejection.INSTANCE, regular.encrypted());
      serve(channel, "rejected", begin, ended)
          .ifPresent(line -> line.closeAfterFlush(refusal, ClientConnection.DRAIN));
    }
  }

  /// Handler of a rejected connection; ignores all input.
  private enum Rejection implements LineHandler {
    INSTANCE;

    @Override
    public boolean onLine(byte[] line) {
      return true;
    }

    @Override
    public void onTooLarge() {}

    @Override
    public void onEnd() {}

    @Override
    public void onClosed(String why) {}
  }

  private Optional<LineChannel> serve(
      SocketChannel channel, String name, Begin begin, Runnable ended) {
    try {
      return Optional.of(
          io.open(
              tls.map(port -> begin.encrypted().apply(port, channel))
                  .orElseGet(() -> new PlainStream(channel)),
              new LineChannel.Settings(name, begin::cutter, QUEUE_BYTES_MAX, budget),
              begin.open()::apply,
              ended));
    } catch (IOException e) {
      log.debug("{} disconnected at once: {}", name, e.getMessage());
      ended.run();
      return Optional.empty();
    }
  }

  /// Whether the threads of the connections get on with their work, see `IoThreads`.
  boolean isResponsive() {
    return io.isResponsive();
  }

  /// Accepts no more connections. Open ones continue.
  void stopListening() {
    listeners.forEach(Listener::close);
  }

  /// Closes all connections.
  @Override
  public void close() {
    io.close();
    tls.ifPresent(TlsPort::close);
  }
}
