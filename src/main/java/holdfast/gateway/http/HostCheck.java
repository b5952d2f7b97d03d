package holdfast.gateway.http;

import java.util.Locale;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Decides which `Host` headers are accepted in requests without TLS: IP addresses, `localhost` and
/// configured names. An attacker could point any other name at this server (DNS rebinding), and the
/// browser would then treat the attacker's page and this server as one origin. Requests with TLS
/// need no such check, because the certificate would not match the attacker's name.
public final class HostCheck {
  /// Matches a host with an optional port, within the length limits of IPv6 and DNS.
  private static final Pattern HOST =
      Pattern.compile("(\\[[0-9a-f:.]{2,45}+]|[a-z0-9_.-]{1,254}+)(?::\\d{1,5})?+");

  /// Matches the hosts that DNS cannot redirect: IP addresses and `localhost`.
  private static final Pattern FIXED =
      Pattern.compile("\\[.*+|\\d{1,3}+(?:\\.\\d{1,3}+){3}|localhost");

  private final Supplier<Stream<String>> configured;

  /// @param configured the allowed hosts, or URLs that contain them
  public HostCheck(Supplier<Stream<String>> configured) {
    this.configured = configured;
  }

  /// Returns whether a request for `host` may be served. An empty host is accepted: browsers always
  /// send a `Host` header, so such a request cannot be a DNS rebinding attack.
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

  /// Returns the message for status 421.
  public static String rejectionMessage(String host) {
    return "the host name %s is not configured on this server; use the server's IP address, or set web.url to a URL with that host name"
        .formatted(host);
  }

  /// Returns the host in lower case and without its port, or empty if it is malformed.
  public static Optional<String> name(String host) {
    Matcher parts = HOST.matcher(host.toLowerCase(Locale.ROOT));
    return parts.matches() ? Optional.of(parts.group(1)) : Optional.empty();
  }
}
