package holdfast.transport.budget;

import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.List;

/// The other side's address as far as a subscriber cannot change it at will: all of IPv4, the first
/// 64 bits of IPv6.
public final class Origin {
  /// 16-bit groups of an IPv6 address that a provider gives a subscriber; the rest is the
  /// subscriber's.
  private static final int NETWORK_GROUPS = 4;

  private Origin() {}

  /// The origin of a connection; empty if it is closed.
  public static String of(Socket socket) {
    return socket.getRemoteSocketAddress() instanceof InetSocketAddress address
        ? of(address.getAddress())
        : "";
  }

  /// The other side's address and port, for logs.
  public static String address(Socket socket) {
    return socket.getRemoteSocketAddress() instanceof InetSocketAddress address
        ? address.getAddress().getHostAddress() + ":" + address.getPort()
        : "an unknown address";
  }

  public static String of(InetAddress address) {
    String text = address.getHostAddress();
    if (!(address instanceof Inet6Address)) {
      return text;
    }
    // Java writes all eight groups.
    List<String> groups = List.of(text.split(":", -1));
    return String.join(":", groups.subList(0, NETWORK_GROUPS)) + "::/64";
  }
}
