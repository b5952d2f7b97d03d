package holdfast.server;

import holdfast.config.HttpAddress;
import holdfast.config.ServerConfig;
import holdfast.gateway.http.HostCheck;
import holdfast.gateway.metrics.HttpPort;
import holdfast.gateway.metrics.ServerMetrics;
import holdfast.node.status.ServerHealth;
import holdfast.replication.log.Member;
import java.io.IOException;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Opens the HTTP port for metrics and health checks. If that fails, the server runs without it.
final class HttpEndpoints {
  private static final Logger log = LoggerFactory.getLogger(HttpEndpoints.class);

  private HttpEndpoints() {}

  /// @param isBusy whether the threads that serve clients are starved
  static Optional<HttpPort> open(
      ServerConfig config,
      Member own,
      BooleanSupplier isBusy,
      HostCheck hosts,
      ServerMetrics.Sources sources,
      Consumer<String> onFault) {
    if (config.http().isEmpty()) {
      return Optional.empty();
    }
    HttpAddress address = config.http().get();
    int port = address.portFor(own.clientPort());
    if (address.port().isEmpty() && isPortOfMember(config, port)) {
      onFault.accept(
          "metrics and health checks unavailable: port "
              + port
              + " is already a server's client or peer port; set http.address to use another port");
      return Optional.empty();
    }
    try {
      HttpPort http =
          new HttpPort(
              address.host(),
              port,
              hosts,
              () -> ServerHealth.of(own, Optional.of(sources.status().get()), true),
              () ->
                  isBusy.getAsBoolean()
                      ? new ServerHealth(
                          false,
                          "server %s is busy: the threads that serve its clients are not getting CPU time"
                              .formatted(own.id()))
                      : ServerHealth.of(own, Optional.of(sources.status().get()), false),
              new ServerMetrics(sources)::text);
      log.info("metrics at {}, health at /readyz and /healthz", http.address("/metrics"));
      return Optional.of(http);
    } catch (IOException e) {
      onFault.accept(
          "metrics and health checks unavailable: %s; set http.address to another HOST:PORT, or to off"
              .formatted(e.getMessage()));
      return Optional.empty();
    }
  }

  static boolean isPortOfMember(ServerConfig config, int port) {
    return config.servers().stream()
        .anyMatch(member -> member.clientPort() == port || member.peerPort() == port);
  }
}
