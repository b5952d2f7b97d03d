package holdfast.util;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.math.BigInteger;
import java.net.Authenticator;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.PasswordAuthentication;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.SocketAddress;
import java.net.URI;
import java.net.URLDecoder;
import java.net.http.HttpClient;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Selects a proxy based on the environment variables `https_proxy`, `http_proxy` and `no_proxy`,
/// in lower or upper case. The JDK itself ignores these variables. If they are not set, system
/// properties such as `https.proxyHost` apply. Loopback addresses are always reached directly.
///
/// If the variable that applies to a request is invalid, the request fails with an
/// `IllegalArgumentException`.
public final class EnvironmentProxy extends ProxySelector {
  /// The settings of this process.
  public static final EnvironmentProxy SYSTEM = new EnvironmentProxy(System.getenv());

  private static final int DEFAULT_PORT = 80;
  private static final int HTTPS_PORT = 443;

  /// Matches a proxy URL. `URI` is not used for parsing, because it rejects host names with `_`,
  /// which containers often have.
  private static final Pattern PROXY =
      Pattern.compile(
          "(?i)(?:http://)?(?:(?<user>[^:/]*)(?::(?!//)(?<password>.*))?@)?"
              + "(?<host>[\\w.-]+|\\[[\\da-f:.]+])(?::(?<port>\\d{1,5}))?/?");

  private static final Pattern NETWORK = Pattern.compile("([^/]+)(?:/(\\d{1,3}))?");

  private final Map<String, String> environment;

  EnvironmentProxy(Map<String, String> environment) {
    this.environment = environment;
  }

  /// Allows the JDK to send proxy passwords for HTTPS requests, too. Must be called before the
  /// first HTTP request.
  public static void allowPasswords() {
    System.getProperties().putIfAbsent("jdk.http.auth.tunneling.disabledSchemes", "");
  }

  /// Returns a client builder that uses these settings, and trusts the machine's CAs.
  public HttpClient.Builder newClient() {
    MachineTrust.install();
    HttpClient.Builder builder = HttpClient.newBuilder().proxy(this);
    authenticator().ifPresent(builder::authenticator);
    return builder;
  }

  /// Returns an authenticator that sends each proxy password only to its own proxy. Returns empty
  /// if no password is set, because an authenticator has a side effect: it makes `HttpClient` turn
  /// a 401 response into an exception.
  public Optional<Authenticator> authenticator() {
    if (login("https").isEmpty() && login("http").isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        new Authenticator() {
          @Override
          protected PasswordAuthentication getPasswordAuthentication() {
            return Stream.of(getRequestingURL().getProtocol(), "https", "http")
                .filter(_ -> getRequestorType() == RequestorType.PROXY)
                .flatMap(scheme -> login(scheme).stream())
                .filter(proxy -> proxy.group("host").equalsIgnoreCase(getRequestingHost()))
                .map(proxy ->
                    new PasswordAuthentication(
                        decode(proxy.group("user")), decode(proxy.group("password")).toCharArray()))
                .findFirst()
                .orElse(null);
          }
        });
  }

  /// Returns the parsed proxy URL for `scheme`, or empty if it contains no password.
  private Optional<Matcher> login(String scheme) {
    return variable(scheme + "_proxy")
        .map(PROXY::matcher)
        .filter(proxy -> proxy.matches() && proxy.group("password") != null);
  }

  /// Decodes `%XX` sequences. Leaves `+` and any other `%` unchanged.
  private static String decode(String text) {
    return URLDecoder.decode(
        text.replaceAll("%(?!\\p{XDigit}{2})", "%25").replace("+", "%2B"), UTF_8);
  }

  @Override
  public List<Proxy> select(URI uri) {
    if (isExempt(uri)) {
      return List.of(Proxy.NO_PROXY);
    }
    String name = uri.getScheme().toLowerCase(Locale.ROOT) + "_proxy";
    return variable(name)
        .map(value -> List.of(parse(name, value)))
        .orElseGet(() -> ProxySelector.getDefault().select(uri));
  }

  private static Proxy parse(String name, String value) {
    Matcher proxy = PROXY.matcher(value);
    if (!proxy.matches()) {
      // The value may contain a password, so it is not shown.
      throw new IllegalArgumentException(
          name + " must be a URL such as http://proxy.example.org:3128");
    }
    int port = Optional.ofNullable(proxy.group("port")).map(Integer::parseInt).orElse(DEFAULT_PORT);
    return new Proxy(
        Proxy.Type.HTTP, InetSocketAddress.createUnresolved(proxy.group("host"), port));
  }

  /// Returns whether `uri` bypasses the proxy. An entry of `no_proxy` is `*`, a domain with an
  /// optional port, an address or a CIDR block.
  private boolean isExempt(URI uri) {
    String host = uri.getHost().toLowerCase(Locale.ROOT);
    Optional<InetAddress> address = literal(host);
    if (host.equals("localhost") || address.filter(InetAddress::isLoopbackAddress).isPresent()) {
      return true;
    }
    int defaultPort = uri.getScheme().equalsIgnoreCase("https") ? HTTPS_PORT : DEFAULT_PORT;
    String withPort = "." + host + ":" + (uri.getPort() < 0 ? defaultPort : uri.getPort());
    for (String entry :
        variable("no_proxy").orElse("").toLowerCase(Locale.ROOT).split("[,\\s]+", -1)) {
      String suffix = entry.replaceFirst("^\\*?\\.?", ".");
      if (entry.equals("*")
          || withPort.endsWith(suffix)
          || address.map(ip -> contains(entry, ip)).orElse(("." + host).endsWith(suffix))) {
        return true;
      }
    }
    return false;
  }

  private static boolean contains(String network, InetAddress address) {
    Matcher parts = NETWORK.matcher(network);
    if (!parts.matches()) {
      return false;
    }
    byte[] bytes = address.getAddress();
    int bits = bytes.length * Byte.SIZE;
    int hostBits = parts.group(2) == null ? 0 : bits - Integer.parseInt(parts.group(2));
    return literal(parts.group(1))
        .map(InetAddress::getAddress)
        .filter(base -> base.length == bytes.length)
        .map(base -> new BigInteger(1, base).xor(new BigInteger(1, bytes)).bitLength() <= hostBits)
        .orElse(false);
  }

  private static Optional<InetAddress> literal(String host) {
    try {
      return Optional.of(InetAddress.ofLiteral(host));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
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
