package holdfast.service.oidc;

import holdfast.config.OidcConfig;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.SocketAddress;
import java.net.URI;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// Selects a proxy by `https_proxy` and `no_proxy`, as curl does; the JDK ignores these variables.
/// Without them, the JVM's own settings such as `https.proxyHost` apply.
final class EnvironmentProxy extends ProxySelector {
  private static final int DEFAULT_PORT = 80;

  private final Map<String, String> environment;

  EnvironmentProxy(Map<String, String> environment) {
    this.environment = environment;
  }

  @Override
  public List<Proxy> select(URI uri) {
    Optional<String> proxy = variable("https_proxy");
    if (proxy.isEmpty()) {
      return ProxySelector.getDefault().select(uri);
    }
    return List.of(isExempt(uri) ? Proxy.NO_PROXY : parse(proxy.get()));
  }

  private boolean isExempt(URI uri) {
    String host = "." + uri.getHost().toLowerCase(Locale.ROOT);
    return OidcConfig.isLoopback(uri)
        || Stream.of(variable("no_proxy").orElse("").toLowerCase(Locale.ROOT).split(","))
            .map(String::strip)
            .anyMatch(
                name -> name.equals("*") || host.endsWith(name.replaceFirst("^\\*?\\.?", ".")));
  }

  private static Proxy parse(String value) {
    try {
      URI proxy = URI.create(value.contains("://") ? value : "http://" + value);
      int port = proxy.getPort() < 0 ? DEFAULT_PORT : proxy.getPort();
      return new Proxy(Proxy.Type.HTTP, InetSocketAddress.createUnresolved(proxy.getHost(), port));
    } catch (IllegalArgumentException e) {
      // The value may contain a password, so neither it nor the cause is passed on.
      throw new IllegalArgumentException("https_proxy must be like http://proxy.example.org:3128");
    }
  }

  private Optional<String> variable(String name) {
    return Stream.of(name, name.toUpperCase(Locale.ROOT))
        .map(key -> environment.getOrDefault(key, "").strip())
        .filter(value -> !value.isEmpty())
        .findFirst();
  }

  @Override
  public void connectFailed(URI uri, SocketAddress address, IOException e) {
    // There is no other proxy to try, and the request reports the failure.
  }
}
