package holdfast.gateway.http;

import java.util.Locale;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Decides which hosts a request without TLS may name: IP addresses, `localhost` and configured
/// names. Any other name may be one that a foreign page has pointed to this server (DNS rebinding);
/// its browser would take the two for one site. With TLS the certificate prevents that.
public final class HostCheck {
  /// A host with or without a port, as browsers write it, within the lengths of IPv6 and DNS.
  private static final Pattern HOST =
      Pattern.compile("(\\[[0-9a-f:.]{2,45}+]|[a-z0-9_.-]{1,254}+)(?::\\d{1,5})?+");

  /// IP addresses and the one name that no name server can point elsewhere.
  private static final Pattern FIXED =
      Pattern.compile("\\[.*+|\\d{1,3}+(?:\\.\\d{1,3}+){3}|localhost");

  private final Supplier<Stream<String>> configured;

  /// @param configured hosts, or URLs with them
  public HostCheck(Supplier<Stream<String>> configured) {
    this.configured = configured;
  }

  /// Whether a request that names `host` may be answered. Empty: it has no header `Host`, which
  /// browsers always send.
  public boolean accepts(String host) {
    if (host.isEmpty()) {
      return true;
    }
    Optional<String> name = name(host);
    return name.isPresent()
        && (FIXED.matcher(name.get()).matches()
            || configured
                .get()
                .map(known -> name(known.substring(known.lastIndexOf('/') + 1)))
                .anyMatch(name::equals));
  }

  /// The reason for status 421.
  public static String refusal(String host) {
    return "this server is not known as %s: set web.url, or use its IP address".formatted(host);
  }

  /// The host without its port, in lower case; empty if it is none.
  public static Optional<String> name(String host) {
    Matcher parts = HOST.matcher(host.toLowerCase(Locale.ROOT));
    return parts.matches() ? Optional.of(parts.group(1)) : Optional.empty();
  }
}
