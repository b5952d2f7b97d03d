package holdfast.server;

import holdfast.api.ErrorCode;
import holdfast.api.service.ClientChannel;
import holdfast.api.service.Response;
import holdfast.config.ServerConfig;
import holdfast.gateway.http.HttpServer;
import holdfast.session.ClientConnections;
import holdfast.session.Clients;
import holdfast.transport.LineHandler;
import holdfast.transport.LineServer;
import holdfast.transport.Listener;
import holdfast.transport.ServerSockets;
import holdfast.transport.ThreadPerConnection;
import holdfast.transport.budget.ConnectionBudget;
import holdfast.transport.budget.ConnectionLimit;
import holdfast.transport.tls.ServerCertificates;
import holdfast.transport.tls.TlsPort;
import holdfast.util.LogThrottle;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Opens the ports for line-based protocols, which use one virtual thread per connection. Also owns
/// the memory budget and the connection limit. Both are shared by all client connections, including
/// those on the web port.
final class ClientPorts implements AutoCloseable {
  /// Maximum bytes that a client may leave unread before it is disconnected with SLOW_CONSUMER.
  private static final int QUEUE_BYTES_MAX = 4 << 20;

  /// The total memory budget of all client connections, in eighths of the heap.
  private static final int EIGHTHS_OF_HEAP = 3;

  /// The total memory budget of the unauthenticated connections, in eighths of the heap.
  private static final int EIGHTHS_UNAUTHENTICATED = 2;

  /// The bytes of heap required for each allowed TLS connection. `HEAP_PER_PLAIN_CONNECTION` is the
  /// equivalent without TLS. The values are chosen so that, at the connection limit, idle
  /// connections use about three quarters of the connections' memory budget.
  private static final int HEAP_PER_TLS_CONNECTION = 104 << 10;

  private static final int HEAP_PER_PLAIN_CONNECTION = 22 << 10;

  /// Minimum interval between two log lines about rejected connections.
  private static final Duration REJECTED_LOG_INTERVAL = Duration.ofMinutes(1);

  private static final Logger log = LoggerFactory.getLogger(ClientPorts.class);

  private final ClientConnections connections;
  private final Optional<ServerCertificates> certificates;
  private final Optional<TlsPort> tls;
  private final ConnectionLimit limit;
  private final LineServer lines;
  private final LogThrottle rejectedLog = new LogThrottle(REJECTED_LOG_INTERVAL);
  private final List<Listener> listeners = new CopyOnWriteArrayList<>();

  /// The protocol of a port.
  ///
  /// @param lineBytesMax the maximum length of a client's line, excluding the newline
  /// @param open creates the handler for a new connection
  /// @param rejection encodes the error for a rejected connection
  record Protocol(
      int lineBytesMax,
      Function<ClientChannel, LineHandler> open,
      Function<Response.Rejected, byte[]> rejection) {}

  /// @param certificates empty if TLS is off
  ClientPorts(
      ServerConfig config,
      Clients clients,
      long heapBytes,
      Optional<ServerCertificates> certificates) {
    this.connections = clients.connections();
    this.certificates = certificates;
    boolean allowsPlain = config.encryption().plainClients();
    tls =
        certificates.map(
            shown -> new TlsPort(shown, socket -> allowsPlain || TlsPort.isLocal(socket)));
    ConnectionBudget budget =
        new ConnectionBudget(
            heapBytes / 8 * EIGHTHS_OF_HEAP,
            heapBytes / 8 * EIGHTHS_UNAUTHENTICATED,
            clients.quotas());
    int fitting = connectionsMax(config.connectionsMax(), heapBytes, tls.isPresent());
    limit = new ConnectionLimit(budget, FileDescriptorLimit.connectionsMax(fitting));
    lines =
        new LineServer(new LineServer.Settings(tls, budget, QUEUE_BYTES_MAX, config.idleTimeout()));
  }

  /// Returns `wanted`, or the number of connections that fit into the heap if that is smaller.
  private static int connectionsMax(int wanted, long heapBytes, boolean isEncrypted) {
    long fitting = heapBytes / (isEncrypted ? HEAP_PER_TLS_CONNECTION : HEAP_PER_PLAIN_CONNECTION);
    if (fitting >= wanted) {
      return wanted;
    }
    log.info(
        "accepting at most {} client connections, because the heap has only {} MiB",
        fitting,
        heapBytes >> 20);
    return (int) fitting;
  }

  /// Opens a port, and returns its number.
  ///
  /// @param port the port number, or 0 for any free port
  /// @throws IOException if the port cannot be opened
  int open(String host, int port, Protocol protocol) throws IOException {
    Listener listener =
        new Listener(
            "client",
            ServerSockets.open(host, port),
            new ThreadPerConnection(
                limit,
                Thread.ofVirtual().name("client").factory(),
                socket -> lines.serve(socket, protocol.lineBytesMax(), protocol.open()),
                socket -> lines.reject(socket, protocol.rejection().apply(reject()))));
    listeners.add(listener);
    return listener.port();
  }

  /// Returns the connection limit and memory budget that all client ports share.
  ConnectionLimit limit() {
    return limit;
  }

  /// Returns the TLS settings of the web port, or empty if this server has no certificates.
  Optional<HttpServer.Tls> browserTls() {
    return tls.map(
        port -> new HttpServer.Tls(certificates.orElseThrow()::browserEngine, port::allowsPlain));
  }

  /// Returns true if browsers are given a certificate from the cluster's own CA, because there is
  /// no certificate from a public CA.
  boolean usesClusterCertificate() {
    return certificates.filter(all -> all.expiry().publicCertificate().isEmpty()).isPresent();
  }

  /// Logs and counts a connection beyond the limit, and returns its rejection.
  Response.Rejected reject() {
    rejectedLog
        .next(System.nanoTime())
        .ifPresent(more ->
            log.warn(
                "{} clients are connected, which is the limit: further connections are rejected{}",
                limit.openConnections(),
                more));
    connections.responseCounts().error(ErrorCode.BUSY);
    return new Response.Rejected(
        ErrorCode.BUSY, "this server has reached its connection limit; use another server");
  }

  /// Stops accepting connections. Existing connections stay open.
  void stopListening() {
    listeners.forEach(Listener::close);
  }

  /// Closes all connections.
  @Override
  public void close() {
    lines.close();
  }
}
