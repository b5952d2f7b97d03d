package holdfast.server;

import holdfast.config.HttpAddress;
import holdfast.config.ServerConfig;
import holdfast.gateway.http.HostCheck;
import holdfast.node.status.ClusterViews;
import holdfast.replication.log.Member;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// The names and addresses under which clients reach the servers. Thread-safe.
final class ServerHosts {
  private final ServerConfig config;
  private final ClusterViews views;

  ServerHosts(ServerConfig config, ClusterViews views) {
    this.config = config;
    this.views = views;
  }

  /// Returns the names and addresses under which browsers reach the servers. The list is the same
  /// on all servers.
  List<String> forBrowsers() {
    return Stream.of(
            views.current().membership().members().stream().map(Member::host),
            Stream.concat(config.web().url().stream(), views.current().web().values().stream())
                .flatMap(url -> HostCheck.name(url.substring(url.lastIndexOf('/') + 1)).stream()),
            Stream.of("localhost", "127.0.0.1", "::1"))
        .flatMap(hosts -> hosts)
        .map(host -> host.replaceAll("[\\[\\]]", ""))
        .toList();
  }

  /// Returns a check that accepts an HTTP request only if its Host header is the name or address of
  /// one of the servers.
  HostCheck check() {
    return new HostCheck(this::all);
  }

  /// Returns all host names and addresses that the operator has configured for the servers.
  private Stream<String> all() {
    return Stream.of(
            forBrowsers().stream(),
            Stream.of(config.http(), config.web().address())
                .flatMap(Optional::stream)
                .map(HttpAddress::host))
        .flatMap(hosts -> hosts);
  }
}
