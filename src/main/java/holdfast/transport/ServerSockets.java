package holdfast.transport;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.ServerSocket;
import java.net.StandardSocketOptions;
import java.net.UnknownHostException;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Binds listening sockets, and explains failures to the operator.
public final class ServerSockets {
  private static final Logger log = LoggerFactory.getLogger(ServerSockets.class);

  /// The kernel's accept backlog. It is large because all clients reconnect at once after a
  /// failover.
  private static final int BACKLOG = 4_096;

  private ServerSockets() {}

  /// Returns a socket that is bound to exactly this address; see `bind`.
  public static ServerSocket open(String host, int port) throws IOException {
    ServerSocket server = new ServerSocket();
    bind(server, host, port, false);
    return server;
  }

  /// Binds `server` to exactly this address, and closes it on failure.
  ///
  /// @param port the port, or 0 for any free port
  /// @param isShared whether other processes of this user may bind the port too (SO_REUSEPORT)
  /// @throws BindException if the port cannot be bound; the message is meant for the operator
  /// @throws IOException if the host name cannot be resolved
  public static void bind(ServerSocket server, String host, int port, boolean isShared)
      throws IOException {
    InetAddress address;
    try {
      address = InetAddress.getByName(host);
    } catch (UnknownHostException e) {
      server.close();
      throw new IOException("cannot resolve the host name " + host, e);
    }
    try {
      server.setOption(StandardSocketOptions.SO_REUSEADDR, true);
      if (isShared) {
        server.setOption(StandardSocketOptions.SO_REUSEPORT, true);
      }
      server.bind(new InetSocketAddress(address, port), BACKLOG);
      loopbackWarning(host, address).ifPresent(why -> log.warn("port {}: {}", port, why));
    } catch (IOException e) {
      server.close();
      boolean isLocal =
          address.isAnyLocalAddress() || NetworkInterface.getByInetAddress(address) != null;
      String why =
          isLocal ? explainBindFailure(host, port, e) : host + " is not an address of this machine";
      BindException explained = new BindException(why);
      explained.initCause(e);
      throw explained;
    }
  }

  /// Explains why a port on a local address cannot be opened.
  static String explainBindFailure(String host, int port, IOException cause) {
    String name = "port " + port + " on " + host;
    // Java throws `BindException` both for a missing permission and for a port that is in use. Only
    // the operating system's message tells them apart.
    if (String.valueOf(cause.getMessage()).startsWith("Permission denied")) {
      return name
          + " cannot be opened, because permission was denied; grant the server CAP_NET_BIND_SERVICE, as the packaged systemd unit does, or use a port above 1023";
    }
    return cause instanceof BindException
        ? name + " is taken by another program"
        : name + " cannot be opened: " + cause.getMessage();
  }

  /// Returns a warning if a host name unexpectedly resolves to a loopback address. This is common
  /// on Debian, which maps the machine's own name to 127.0.1.1.
  static Optional<String> loopbackWarning(String host, InetAddress address) {
    boolean isIntended =
        host.equalsIgnoreCase("localhost") || host.equals(address.getHostAddress());
    return address.isLoopbackAddress() && !isIntended && !host.contains(":")
        ? Optional.of(
            "%s resolves to the loopback address %s, so other machines cannot reach this server; correct /etc/hosts, or configure the IP address instead of the name"
                .formatted(host, address.getHostAddress()))
        : Optional.empty();
  }
}
