package holdfast.transport;

import holdfast.wire.peer.HandshakeFrame;
import holdfast.wire.peer.PeerIdentity;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.StandardSocketOptions;
import java.time.Duration;
import java.util.Optional;

/// Sends the requests that a server makes in order to join a cluster. Each request uses its own
/// short-lived connection, and may go to any member.
public final class PeerJoin {
  private PeerJoin() {}

  /// Asks `member` to add this server to the cluster. Blocks until the cluster has decided.
  ///
  /// @param own the address at which the members can reach this server
  /// @return the member's response: acceptance or rejection
  /// @throws IOException if the member does not respond or fails to authenticate; the message is
  ///   meant for the operator
  public static HandshakeFrame request(
      PeerLinks.Settings settings,
      PeerIdentity identity,
      PeerLinks.PeerAddress member,
      OwnAddress own)
      throws IOException {
    try (Socket socket = new Socket(Proxy.NO_PROXY)) {
      PeerSocket peerSocket =
          connect(
              socket, settings, member, settings.handshakeTimeout().plus(PeerLinks.JOIN_TIMEOUT));
      return Handshake.forJoin(peerSocket, settings, () -> identity)
          .requestJoin(own.host(), own.clientPort(), own.peerPort());
    } catch (HandshakeException e) {
      throw new IOException("%s:%d: %s".formatted(member.host(), member.port(), e.getMessage()), e);
    }
  }

  /// Returns why this server cannot link with `member`, such as a different protocol version.
  /// Returns empty if they are compatible or differ only in the secret.
  ///
  /// @throws IOException if the member does not respond
  public static Optional<String> findIncompatibility(
      PeerLinks.Settings settings, PeerLinks.PeerAddress member) throws IOException {
    try (Socket socket = new Socket(Proxy.NO_PROXY)) {
      PeerSocket peerSocket = connect(socket, settings, member, settings.handshakeTimeout());
      return new Handshake(
              peerSocket,
              settings,
              () -> {
                throw new IllegalStateException(
                    "the handshake asked for this server's identity during a compatibility check, which must not send it");
              })
          .findIncompatibility(member.id());
    }
  }

  private static PeerSocket connect(
      Socket socket, PeerLinks.Settings settings, PeerLinks.PeerAddress member, Duration timeout)
      throws IOException {
    socket.setOption(StandardSocketOptions.TCP_NODELAY, true);
    socket.connect(
        new InetSocketAddress(member.host(), member.port()),
        (int) settings.connectTimeout().toMillis());
    return PeerSocket.dialed(socket, settings.encryption(), timeout);
  }

  /// The address at which the joining server can be reached.
  public record OwnAddress(String host, int clientPort, int peerPort) {}
}
