package holdfast.gateway.metrics;

import holdfast.gateway.web.HostCheck;
import holdfast.gateway.web.HttpRequest;
import holdfast.gateway.web.HttpResponse;
import holdfast.gateway.web.WebInput;
import holdfast.node.status.ServerHealth;
import holdfast.transport.IoThreads;
import holdfast.transport.LineChannel;
import holdfast.transport.LineHandler;
import holdfast.transport.Listener;
import holdfast.transport.budget.ConnectionBudget;
import holdfast.transport.tls.SocketStream.PlainStream;
import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import java.io.IOException;
import java.net.URI;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.Map;
import java.util.function.Supplier;

/// The port for operators: health checks and metrics over HTTP. It has a thread and a budget of its
/// own, so that it answers however many clients the server has. A connection is for one request.
public final class HttpPort implements AutoCloseable {
  /// Connections at once. Of more, the oldest give way, of the address that has most: slow clients
  /// cannot take the port from quick ones, such as a load balancer's health check.
  static final int CONNECTIONS_MAX = 64;

  /// What each connection counts in the budget.
  private static final int CONNECTION_BYTES = 32 << 10;

  /// A connection on which nothing comes for so long is closed. Sending a reply may take as long.
  private static final Duration IDLE_MAX = Duration.ofSeconds(10);

  private final String host;
  private final HostCheck hosts;
  private final Map<String, Supplier<HttpResponse>> pages;
  private final ConnectionBudget budget =
      new ConnectionBudget(
          (long) CONNECTIONS_MAX * CONNECTION_BYTES, (long) CONNECTIONS_MAX * CONNECTION_BYTES);
  private final IoThreads io = new IoThreads("http-io", 1, IDLE_MAX);
  private final Listener listener;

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
    this.hosts = hosts;
    pages =
        Map.of(
            "/healthz", () -> health(alive.get()),
            "/readyz", () -> health(ready.get()),
            "/metrics",
                () ->
                    new HttpResponse(200, Map.of(), metrics.get())
                        .with("Content-Type", PrometheusTextFormatWriter.CONTENT_TYPE));
    try {
      listener = new Listener("http", host, port, CONNECTIONS_MAX, new Connections());
    } catch (IOException e) {
      io.close();
      throw e;
    }
  }

  private static HttpResponse health(ServerHealth health) {
    return HttpResponse.text(health.serves() ? 200 : 503, health.sentence());
  }

  /// The address of a page.
  ///
  /// @param path begins with a slash
  public URI address(String path) {
    return URI.create(
        "http://%s:%d%s"
            .formatted(host.contains(":") ? "[" + host + "]" : host, listener.port(), path));
  }

  private HttpResponse answer(HttpRequest request) {
    if (!hosts.accepts(request.host())) {
      return HttpResponse.text(421, HostCheck.refusal(request.host()));
    }
    if (!request.isRead()) {
      return HttpResponse.ONLY_READ;
    }
    HttpResponse page =
        pages
            .getOrDefault(request.path(), () -> HttpResponse.text(404, "there is no such page"))
            .get();
    return request.method().equals("HEAD") ? page.withoutBody() : page;
  }

  /// Closes the port and all connections.
  @Override
  public void close() {
    listener.close();
    io.close();
  }

  private final class Connections implements Listener.Handler {
    @Override
    public void accepted(SocketChannel channel, Runnable ended) {
      try {
        io.open(
            new PlainStream(channel),
            new LineChannel.Settings("http", WebInput::new, Long.MAX_VALUE, budget),
            Connection::new,
            ended);
      } catch (IOException e) {
        // It is gone again.
        ended.run();
      }
    }

    /// The budget closes an older one instead.
    @Override
    public void rejected(SocketChannel channel, Runnable ended) {
      accepted(channel, ended);
    }
  }

  private final class Connection implements LineHandler {
    private final LineChannel channel;

    private Connection(LineChannel channel) {
      this.channel = channel;
    }

    private void end(HttpResponse last) {
      channel.closeAfterFlush(last.with("Connection", "close").bytes(), IDLE_MAX);
    }

    @Override
    public boolean onLine(byte[] head) {
      try {
        end(answer(HttpRequest.parse(head)));
      } catch (HttpRequest.RefusedException e) {
        end(HttpResponse.text(e.status(), e.getMessage()));
      }
      return false;
    }

    @Override
    public void onTooLarge() {
      end(HttpResponse.HEAD_TOO_LONG);
    }

    @Override
    public void onEnd() {
      channel.close();
    }

    @Override
    public void onClosed(String why) {}

    @Override
    public int ownBytes() {
      return CONNECTION_BYTES;
    }
  }
}
