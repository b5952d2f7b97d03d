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

/// The HTTP port for health checks and metrics. It has its own threads and memory budget, so that
/// it responds regardless of client load. Each connection serves one request.
public final class HttpPort implements AutoCloseable {
  /// Maximum number of connections. Beyond that, the address with the most connections loses its
  /// oldest connection. Slow clients therefore cannot lock out other clients, such as a load
  /// balancer's health check.
  static final int CONNECTIONS_MAX = 64;

  /// The number of bytes that each connection is charged in the memory budget.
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
  /// @param port the port number, or 0 for any free port
  /// @param hosts validates the Host header
  /// @param alive the liveness check
  /// @param ready the readiness check
  /// @param metrics supplies the metrics in Prometheus text format
  /// @throws IOException if the port cannot be opened; the message is meant for the operator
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
    // Never reject a new connection. When the memory budget is full, an older connection is closed
    // instead.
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

  /// Returns the URL of `path`, which must begin with a slash.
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
      default -> exchange.respondText(404, "not found");
    }
  }

  private static void respond(Exchange exchange, ServerHealth health) {
    exchange.respondText(health.healthy() ? 200 : 503, health.message());
  }

  /// Closes the port and all connections.
  @Override
  public void close() {
    port.close();
    server.close();
  }
}
