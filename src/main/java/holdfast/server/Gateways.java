package holdfast.server;

import holdfast.api.OkPayload;
import holdfast.api.service.ChatService;
import holdfast.config.ServerConfig;
import holdfast.gateway.http.HostCheck;
import holdfast.gateway.json.JsonConnection;
import holdfast.gateway.json.JsonFormat;
import holdfast.gateway.metrics.HttpPort;
import holdfast.gateway.metrics.ServerMetrics;
import holdfast.node.Node;
import holdfast.node.status.ClusterViews;
import holdfast.node.status.Condition;
import holdfast.replication.log.Member;
import holdfast.service.Services;
import holdfast.session.Clients;
import holdfast.transport.budget.ConnectionLimit;
import holdfast.transport.tls.ServerCertificates;
import holdfast.wire.ClientCodec;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Opens and closes the client-facing ports: JSON, web, IRC and metrics. Only the JSON port is
/// required. If another port cannot be opened, the server runs without it and raises a warning.
/// Thread-safe, except that a single thread must open and close the ports.
final class Gateways {
  private static final Logger log = LoggerFactory.getLogger(Gateways.class);

  private final ServerConfig config;
  private final Member own;
  private final Clients clients;
  private final long heapBytes;

  /// The reasons why optional ports could not be opened. STATUS shows them as warnings.
  private final List<Condition> closedPorts = new CopyOnWriteArrayList<>();

  private volatile Optional<ClientPorts> clientPorts = Optional.empty();
  private volatile Optional<WebPort> webPort = Optional.empty();
  private volatile Optional<Long> ircPort = Optional.empty();
  private Optional<HttpPort> httpPort = Optional.empty();

  Gateways(ServerConfig config, Member own, Clients clients, long heapBytes) {
    this.config = config;
    this.own = own;
    this.clients = clients;
    this.heapBytes = heapBytes;
  }

  /// Opens the client port, which speaks JSON. Must be called before any other port is opened.
  ///
  /// @param certificates empty if TLS is off
  void openJson(ChatService chat, Optional<ServerCertificates> certificates) throws IOException {
    clientPorts = Optional.of(new ClientPorts(config, clients, heapBytes, certificates));
    open(
        config.listening(own).clientPort(),
        new ClientPorts.Protocol(
            ClientCodec.LINE_BYTES_MAX,
            channel ->
                new JsonConnection(chat, channel, JsonFormat.LINES, ClientCodec.LINE_BYTES_MAX),
            rejection -> JsonFormat.LINES.response(Optional.empty(), rejection)));
  }

  /// Opens the port for browsers.
  void openWeb(Services services, ClusterViews views) {
    webPort =
        WebPort.open(config, own, views, clientPorts.orElseThrow(), services, this::onClosedPort);
  }

  /// Opens the port for IRC clients.
  void openIrc(ChatService chat, String version) {
    ircPort =
        IrcPort.open(
            config,
            own,
            version,
            (port, protocol) -> open(port, protocol.apply(chat)),
            this::onClosedPort);
  }

  /// Opens the port for metrics and health checks.
  ///
  /// @param isBusy whether the threads that serve clients are starved
  void openMetrics(
      Services services,
      Node node,
      String version,
      Supplier<OkPayload.Status> status,
      BooleanSupplier isBusy,
      LongSupplier diskBytes,
      Optional<ServerCertificates> certificates) {
    ServerMetrics.Sources sources =
        new ServerMetrics.Sources(
            own.id(),
            version,
            diskBytes,
            status,
            node.metrics(),
            clients.connections().responseCounts(),
            services.loginResults(),
            clients.quotas(),
            certificates);
    HostCheck hosts = new ServerHosts(config, node.views()).check();
    httpPort = HttpEndpoints.open(config, own, isBusy, hosts, sources, this::onClosedPort);
  }

  /// Opens a port on this server's address, and returns its number.
  ///
  /// @param port the port number, or 0 for any free port
  int open(int port, ClientPorts.Protocol protocol) throws IOException {
    return clientPorts.orElseThrow().open(config.listening(own).host(), port, protocol);
  }

  private void onClosedPort(String why) {
    log.warn(why);
    closedPorts.add(new Condition.PortClosed(own.id(), why));
  }

  /// Returns warnings about optional ports that are not open.
  List<Condition> warnings() {
    return Stream.concat(closedPorts.stream(), webFault().stream()).toList();
  }

  /// Returns why the web port is not working, or empty if it works or is closed on purpose. Never
  /// blocks.
  Optional<Condition> webFault() {
    return webPort.flatMap(WebPort::fault);
  }

  /// Returns the URL of this server's web client, if it serves one.
  Optional<String> web() {
    return webPort.flatMap(WebPort::url);
  }

  /// Returns the IRC port, if it is open.
  Optional<Long> ircPort() {
    return ircPort;
  }

  /// Returns the URL of the metrics, if they are served.
  Optional<URI> metrics() {
    return httpPort.map(http -> http.address("/metrics"));
  }

  /// Sets whether clients are being sent to other servers. The web port is closed during that time,
  /// and reopened afterwards. Never blocks.
  void setAvoided(boolean avoided) {
    webPort.ifPresent(port -> port.setAvoided(avoided));
  }

  /// Stops accepting connections. Existing connections stay open.
  void stopListening() {
    webPort.ifPresent(WebPort::stopListening);
    clientPorts.ifPresent(ClientPorts::stopListening);
    httpPort.ifPresent(HttpPort::close);
  }

  /// Closes all connections.
  void close() {
    webPort.ifPresent(WebPort::close);
    clientPorts.ifPresent(ClientPorts::close);
  }

  /// Returns the connection limit and memory budget of the open client ports.
  ConnectionLimit limit() {
    return clientPorts.orElseThrow().limit();
  }
}
