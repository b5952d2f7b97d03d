package holdfast.config;

import java.util.Optional;
import java.util.OptionalInt;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Where a server serves HTTP.
///
/// @param port empty: depends on the client port, so that several servers of one machine can share
///   the setting; 0: any free port
/// @param above the distance to the client port, unless a port is given
public record HttpAddress(String host, OptionalInt port, int above) {
  static final int METRICS_ABOVE = 1_000;
  static final int WEB_ABOVE = 100;

  private static final Pattern FORM = Pattern.compile("(\\[[^\\]]*]|[^:\\[\\]]*)(?::(\\d{1,5}))?");

  static Optional<HttpAddress> parse(String text, int above) {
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
        .map(host -> new HttpAddress(host, port, above));
  }

  /// The port of the server with this client port.
  public int portFor(int clientPort) {
    return portFor(clientPort, false);
  }

  /// Returns the port of the server with this client port, which may differ from the configured
  /// one.
  ///
  /// @param isShared the port that is given is for several servers, and each has one of its own
  public int portFor(int clientPort, boolean isShared) {
    int higher = clientPort + above;
    int own = higher <= ConfigParsers.PORT_MAX ? higher : clientPort - above;
    return isShared ? own : port.orElse(own);
  }

  /// The URL of a page at `port`, of a server at `serverHost`.
  public String url(String serverHost, int port) {
    String shown = MemberReader.isAny(host) ? serverHost : host;
    return "%s://%s:%d"
        .formatted(
            MemberReader.isLoopback(shown) ? "http" : "https",
            shown.contains(":") ? "[" + shown + "]" : shown,
            port);
  }

  /// The port that all servers of a machine have together, if it has several and a port is given.
  public OptionalInt sharedPort(boolean hasSeveral) {
    return hasSeveral && port.orElse(0) > 0 ? port : OptionalInt.empty();
  }
}
