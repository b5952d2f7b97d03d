package holdfast.gateway.web;

import holdfast.gateway.http.HostCheck;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The origins that this cluster's web client may be loaded from, and the servers that the web
/// client may connect to.
public final class WebOrigins {
  /// Maximum length of the Content-Security-Policy. It is limited because nginx treats a server as
  /// failed if its response headers exceed 4 KiB. A longer policy is shortened by leaving out the
  /// entries derived from the request's `Host` header.
  private static final int POLICY_CHARACTERS_MAX = 3_000;

  /// Matches an `Origin` header as browsers send it.
  private static final Pattern ORIGIN =
      Pattern.compile("null|[a-z-]{1,32}+://[\\w.:\\[\\]-]{0,260}+");

  private final Supplier<List<String>> servers;
  private final List<String> others;
  private final Supplier<Optional<String>> own;

  /// @param servers the web addresses of the cluster's servers, such as `http://127.0.0.1:8191`
  /// @param others additional origins that the web client may be loaded from
  /// @param own this server's web address
  public WebOrigins(
      Supplier<List<String>> servers, List<String> others, Supplier<Optional<String>> own) {
    this.servers = servers;
    this.others = List.copyOf(others);
    this.own = own;
  }

  private Stream<String> all() {
    return Stream.concat(servers.get().stream(), others.stream()).distinct();
  }

  /// Returns all web addresses of the cluster, as seen by a browser that reaches this server under
  /// the name `host`. The browser can reach other servers on this machine under the same name. For
  /// each server on this machine, the result therefore also contains addresses that combine that
  /// name with the server's port.
  private Stream<String> all(String host) {
    Optional<String> requested = HostCheck.name(host);
    Optional<String> here = own.get().map(URI::create).map(URI::getHost);
    Stream<String> neighbours =
        requested.isEmpty()
            ? Stream.empty()
            : all()
                .map(URI::create)
                .filter(known -> known.getPort() > 0 && here.equals(Optional.of(known.getHost())))
                .flatMap(known ->
                    Stream.of("http", "https")
                        .map(scheme ->
                            "%s://%s:%d".formatted(scheme, requested.get(), known.getPort())));
    return Stream.concat(all(), neighbours);
  }

  /// Returns whether a page from `origin` may connect to this server.
  ///
  /// @param host the request's `Host` header
  boolean allows(String origin, String host) {
    String requested = normalize(origin);
    return requested.equals("http://" + normalize(host))
        || requested.equals("https://" + normalize(host))
        || all(host).anyMatch(known -> normalize(known).equals(requested));
  }

  /// Returns a request's `Origin` in a form that is safe to log and to echo.
  static String printable(String origin) {
    return ORIGIN.matcher(origin).matches() ? origin : "an invalid origin";
  }

  private static String normalize(String address) {
    return address
        .toLowerCase(Locale.ROOT)
        .replace("//localhost", "//127.0.0.1")
        .replaceFirst("^localhost", "127.0.0.1");
  }

  /// Returns the web client's Content-Security-Policy. It lists WebSocket URLs explicitly, because
  /// some browsers do not count them as `'self'`.
  ///
  /// @param inlineScript the hash of the only inline script that may run
  String policy(String host, String inlineScript) {
    String policy = policyNaming(host, inlineScript);
    return policy.length() <= POLICY_CHARACTERS_MAX ? policy : policyNaming("", inlineScript);
  }

  private String policyNaming(String host, String inlineScript) {
    List<String> sources = new ArrayList<>();
    if (HostCheck.name(host).isPresent()) {
      sources.add("ws://" + host);
      sources.add("wss://" + host);
    }
    all(host)
        .forEach(known -> {
          sources.add(known);
          sources.add("ws" + known.substring("http".length()));
        });
    return """
    default-src 'none'; script-src 'self' %3$s; style-src 'self'; img-src 'self' data: blob: %1$s; \
    media-src 'self' %1$s; manifest-src 'self'; worker-src 'self'; connect-src 'self' %2$s; base-uri 'none'; \
    form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; \
    trusted-types worker\
    """
        .formatted(
            all(host).distinct().collect(Collectors.joining(" ")),
            sources.stream().distinct().collect(Collectors.joining(" ")),
            inlineScript);
  }
}
