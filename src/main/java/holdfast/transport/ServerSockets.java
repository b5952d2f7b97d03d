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

  /// Connections that the kernel keeps waiting: after a failover all clients come at once.
  private static final int BACKLOG = 4_096;

  private ServerSockets() {}

  /// Returns a socket that is bound to exactly this address; see `bind`.
  public static ServerSocket open(String host, int port) throws IOException {
    ServerSocket server = new ServerSocket();
    bind(server, host, port, false);
    return server;
  }

  /// Binds `server` to exactly this address, or closes it.
  ///
  /// @param port 0: any free one
  /// @param isShared other processes of this user may have it, too: each connection goes to one
  /// @throws BindException if the port cannot be had; the message is a sentence for the operator
  /// @throws IOException if the host has no address
  public static void bind(ServerSocket server, String host, int port, boolean isShared)
      throws IOException {
    InetAddress address;
    try {
      address = InetAddress.getByName(host);
    } catch (UnknownHostException e) {
      server.close();
      throw new IOException("the host " + host + " has no address", e);
    }
    try {
      server.setOption(StandardSocketOptions.SO_REUSEADDR, true);
      if (isShared) {
        server.setOption(StandardSocketOptions.SO_REUSEPORT, true);
      }
      server.bind(new InetSocketAddress(address, port), BACKLOG);
      onlyHere(host, address).ifPresent(why -> log.warn("port {}: {}", port, why));
    } catch (IOException e) {
      server.close();
      boolean ours =
          address.isAnyLocalAddress() || NetworkInterface.getByInetAddress(address) != null;
      String why = ours ? whyClosed(host, port, e) : host + " is not an address of this machine";
      BindException sentence = new BindException(why);
      sentence.initCause(e);
      throw sentence;
    }
  }

  /// Why a port on an address of this machine cannot be opened.
  static String whyClosed(String host, int port, IOException cause) {
    String name = "port " + port + " on " + host;
    // Java throws a BindException for both; only the system's text tells them apart.
    if (String.valueOf(cause.getMessage()).startsWith("Permission denied")) {
      return name
          + " needs a permission: give the server CAP_NET_BIND_SERVICE, as the package's unit does, or take a port above 1023";
    }
    return cause instanceof BindException
        ? name + " is taken by another program"
        : name + " cannot be opened: " + cause.getMessage();
  }

  /// Debian gives a machine's own name the address 127.0.1.1.
  static Optional<String> onlyHere(String host, InetAddress address) {
    boolean meant = host.equalsIgnoreCase("localhost") || host.equals(address.getHostAddress());
    return address.isLoopbackAddress() && !meant && !host.contains(":")
        ? Optional.of(
            "%s is %s on this machine, see /etc/hosts, and no other machine reaches that: correct it there, or write the address instead of the name"
                .formatted(host, address.getHostAddress()))
        : Optional.empty();
  }
}
