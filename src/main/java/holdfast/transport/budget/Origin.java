package holdfast.transport.budget;

import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.List;

/// Computes the origin of a connection: the part of the remote address that a client cannot change
/// at will. This is the whole IPv4 address, or the first 64 bits of an IPv6 address.
public final class Origin {
  /// The length of the IPv6 prefix that an ISP assigns to a subscriber, in 16-bit groups. The
  /// subscriber can choose the rest of the address freely.
  private static final int NETWORK_GROUPS = 4;

  private Origin() {}

  /// Returns the origin of a connection, or an empty string if the socket is not connected.
  public static String of(Socket socket) {
    return socket.getRemoteSocketAddress() instanceof InetSocketAddress address
        ? of(address.getAddress())
        : "";
  }

  /// Returns the remote address and port, for logs.
  public static String address(Socket socket) {
    return socket.getRemoteSocketAddress() instanceof InetSocketAddress address
        ? address.getAddress().getHostAddress() + ":" + address.getPort()
        : "an unknown address";
  }

  /// Returns whether `origin` is that of a loopback address.
  public static boolean isLoopback(String origin) {
    return origin.startsWith("127.") || origin.equals(of(InetAddress.ofLiteral("::1")));
  }

  public static String of(InetAddress address) {
    String text = address.getHostAddress();
    if (!(address instanceof Inet6Address)) {
      return text;
    }
    // Java never abbreviates the eight groups.
    List<String> groups = List.of(text.split(":", -1));
    return String.join(":", groups.subList(0, NETWORK_GROUPS)) + "::/64";
  }
}
