package holdfast.util;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramSocket;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.Comparator;
import java.util.List;

/// The names and addresses of this machine.
public final class LocalHost {
  private LocalHost() {}

  /// Returns whether `host`, a name or an address, refers to this machine.
  public static boolean matches(String host) {
    return addresses(host).stream().anyMatch(LocalHost::isLocal);
  }

  /// Returns the addresses of `host`, or an empty list if it cannot be resolved.
  public static List<InetAddress> addresses(String host) {
    try {
      return List.of(InetAddress.getAllByName(host));
    } catch (UnknownHostException e) {
      return List.of();
    }
  }

  /// Returns the address at which other hosts can most likely reach this machine. That is the
  /// source address of the default route, or else any address that is neither loopback nor
  /// link-local.
  public static String networkAddress() {
    try (DatagramSocket socket = new DatagramSocket()) {
      // Connecting a UDP socket selects a route without sending a packet.
      socket.connect(new InetSocketAddress("192.0.2.1", 9));
      return format(socket.getLocalAddress());
    } catch (IOException | UncheckedIOException e) {
      return anyNetworkAddress();
    }
  }

  private static String anyNetworkAddress() {
    try {
      return NetworkInterface.networkInterfaces()
          .flatMap(NetworkInterface::inetAddresses)
          .filter(address -> !address.isLoopbackAddress() && !address.isLinkLocalAddress())
          .min(Comparator.comparingInt(address -> address instanceof Inet4Address ? 0 : 1))
          .map(LocalHost::format)
          .orElse("127.0.0.1");
    } catch (SocketException e) {
      return "127.0.0.1";
    }
  }

  /// Formats an address without the scope suffix (`%eth0`) that Java appends to some addresses.
  private static String format(InetAddress address) {
    return address.getHostAddress().replaceFirst("%.*", "");
  }

  private static boolean isLocal(InetAddress address) {
    try {
      return address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null;
    } catch (SocketException e) {
      return false;
    }
  }
}
