package holdfast.config;

import java.util.Optional;
import java.util.OptionalInt;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The address at which a server serves HTTP.
///
/// @param port the port, where 0 means any free port. If empty, the port is derived from the client
///   port, so that several servers on one machine can share the setting.
/// @param portOffset the offset from the client port, used if no port is given
public record HttpAddress(String host, OptionalInt port, int portOffset) {
  static final int METRICS_PORT_OFFSET = 1_000;
  static final int WEB_PORT_OFFSET = 100;

  private static final Pattern FORM = Pattern.compile("(\\[[^\\]]*]|[^:\\[\\]]*)(?::(\\d{1,5}))?");

  static Optional<HttpAddress> parse(String text, int portOffset) {
    Matcher parts = FORM.matcher(text);
    if (!parts.matches()) {
      return Optional.empty();
    }
    OptionalInt port =
        parts.group(2) == null
            ? OptionalInt.empty()
            : OptionalInt.of(Integer.parseInt(parts.group(2)));
    return MemberReader.hostName(parts.group(1))
        .filter(_ -> port.orElse(0) <= ConfigParsers.PORT_MAX)
        .map(host -> new HttpAddress(host, port, portOffset));
  }

  /// Returns the HTTP port of the server with this client port.
  public int portFor(int clientPort) {
    return portFor(clientPort, false);
  }

  /// Returns the HTTP port of the server whose client port is `clientPort`.
  ///
  /// @param isShared whether several servers share the configured HTTP port. Each of them then also
  ///   has a port of its own, derived from `clientPort`, and this method returns that port.
  public int portFor(int clientPort, boolean isShared) {
    int higher = clientPort + portOffset;
    int own = higher <= ConfigParsers.PORT_MAX ? higher : clientPort - portOffset;
    return isShared ? own : port.orElse(own);
  }

  /// Returns the URL of `port` on the server at `serverHost`.
  public String url(String serverHost, int port) {
    String shown = MemberReader.isWildcard(host) ? serverHost : host;
    return "%s://%s:%d"
        .formatted(
            MemberReader.isLoopback(shown) ? "http" : "https",
            shown.contains(":") ? "[" + shown + "]" : shown,
            port);
  }

  /// Returns the configured port if several servers on this machine share it. Returns empty if the
  /// machine has only one server, or if no fixed port is configured.
  public OptionalInt sharedPort(boolean hasSeveral) {
    return hasSeveral && port.orElse(0) > 0 ? port : OptionalInt.empty();
  }
}
