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

/// How a server that is to become a member asks for it: once, of any member, on a connection of its
/// own.
public final class PeerJoin {
  private PeerJoin() {}

  /// Asks the member that listens for peers at `host`:`port` to take this server in, reached as
  /// `own` says. Blocks until the cluster has decided.
  ///
  /// @return `Joined` or `JoinRejected`
  /// @throws IOException if nobody answers there, or nobody who has proven the secret; the message
  ///   is for the operator
  public static HandshakeFrame ask(
      PeerLinks.Settings settings, PeerIdentity identity, PeerLinks.PeerAddress member, Own own)
      throws IOException {
    try (Socket socket = new Socket(Proxy.NO_PROXY)) {
      PeerSocket proving =
          connect(socket, settings, member, settings.handshakeTimeout().plus(PeerLinks.JOIN_MAX));
      return Handshake.ofNewcomer(proving, settings, () -> identity)
          .askToJoin(own.host(), own.clientPort(), own.peerPort());
    } catch (HandshakeException e) {
      throw new IOException("%s:%d: %s".formatted(member.host(), member.port(), e.getMessage()), e);
    }
  }

  /// Asks the server that listens for peers at `member` what keeps servers of this machine from
  /// linking with it, other than the secret: its version, for example. Empty if nothing does.
  ///
  /// @throws IOException if nobody answers there
  public static Optional<String> difference(
      PeerLinks.Settings settings, PeerLinks.PeerAddress member) throws IOException {
    try (Socket socket = new Socket(Proxy.NO_PROXY)) {
      PeerSocket proving = connect(socket, settings, member, settings.handshakeTimeout());
      return new Handshake(
              proving,
              settings,
              () -> {
                throw new IllegalStateException("a question only");
              })
          .difference(member.id());
    }
  }

  private static PeerSocket connect(
      Socket socket, PeerLinks.Settings settings, PeerLinks.PeerAddress member, Duration within)
      throws IOException {
    socket.setOption(StandardSocketOptions.TCP_NODELAY, true);
    socket.connect(
        new InetSocketAddress(member.host(), member.port()),
        (int) settings.connectTimeout().toMillis());
    return PeerSocket.dialled(socket, settings.encryption(), within);
  }

  /// Where the newcomer is to be reached.
  public record Own(String host, int clientPort, int peerPort) {}
}
