package holdfast.gateway.metrics;

import holdfast.gateway.http.Exchange;
import holdfast.gateway.http.HostCheck;
import holdfast.gateway.http.HttpServer;
import holdfast.node.status.ServerHealth;
import holdfast.transport.Listener;
import holdfast.transport.budget.ConnectionBudget;
import holdfast.transport.budget.ConnectionLimit;
import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;

/// The port for operators: health checks and metrics over HTTP. It has threads and a budget of its
/// own, so that it answers however many clients the server has. A connection is for one request.
public final class HttpPort implements AutoCloseable {
  /// Connections at once. Of more, the oldest give way, of the address that has most: slow clients
  /// cannot take the port from quick ones, such as a load balancer's health check.
  static final int CONNECTIONS_MAX = 64;

  /// What each connection counts in the budget.
  private static final int CONNECTION_BYTES = 64 << 10;

  /// Time without input or output after which a connection is closed.
  private static final Duration IDLE_MAX = Duration.ofSeconds(10);

  private final String host;
  private final Supplier<ServerHealth> alive;
  private final Supplier<ServerHealth> ready;
  private final Supplier<byte[]> metrics;
  private final HttpServer server;
  private final Listener port;

  /// Opens the port.
  ///
  /// @param port 0: any free one
  /// @param hosts may be asked for
  /// @param alive whether the server answers
  /// @param ready whether it can serve clients
  /// @param metrics in the text format of Prometheus
  /// @throws IOException if the port cannot be had; the message is a sentence for the operator
  public HttpPort(
      String host,
      int port,
      HostCheck hosts,
      Supplier<ServerHealth> alive,
      Supplier<ServerHealth> ready,
      Supplier<byte[]> metrics)
      throws IOException {
    this.host = host;
    this.alive = alive;
    this.ready = ready;
    this.metrics = metrics;
    long bytesMax = (long) CONNECTIONS_MAX * CONNECTION_BYTES;
    // No connection is rejected: the budget closes an older one instead.
    ConnectionLimit limit =
        new ConnectionLimit(new ConnectionBudget(bytesMax, bytesMax), Integer.MAX_VALUE);
    server =
        new HttpServer(
            new HttpServer.Settings(
                "http",
                HttpServer.Threads.DEDICATED,
                limit,
                () -> "too many connections",
                CONNECTION_BYTES,
                IDLE_MAX,
                Optional.empty(),
                hosts),
            this::handle);
    this.port = server.listen(host, port, false);
  }

  /// The address of a page.
  ///
  /// @param path begins with a slash
  public URI address(String path) {
    return URI.create(
        "http://%s:%d%s"
            .formatted(host.contains(":") ? "[" + host + "]" : host, port.port(), path));
  }

  private void handle(Exchange exchange) {
    if (exchange.closing().rejectUnlessRead()) {
      return;
    }
    switch (exchange.path()) {
      case "/healthz" -> respond(exchange, alive.get());
      case "/readyz" -> respond(exchange, ready.get());
      case "/metrics" ->
          exchange
              .with("Content-Type", PrometheusTextFormatWriter.CONTENT_TYPE)
              .respond(200, metrics.get());
      default -> exchange.respondText(404, "there is no such page");
    }
  }

  private static void respond(Exchange exchange, ServerHealth health) {
    exchange.respondText(health.serves() ? 200 : 503, health.sentence());
  }

  /// Closes the port and all connections.
  @Override
  public void close() {
    port.close();
    server.close();
  }
}
