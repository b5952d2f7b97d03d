package holdfast.transport;

import holdfast.transport.tls.SecuredSocket;
import holdfast.wire.peer.PeerIdentity;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.StandardSocketOptions;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/// Makes connections to one peer: connects, encrypts what leaves the machine, and performs the
/// handshake. Owned by the dialler's thread.
final class PeerConnector {
  /// A connection whose other end has proven who it is.
  record Proven(SecuredSocket socket, PeerIdentity other) {}

  private final PeerLinks.Settings settings;
  private volatile PeerLinks.PeerAddress address;
  private final Supplier<PeerIdentity> identity;
  private final PeerLinks.Handler handler;

  private volatile boolean stopped;
  private volatile Optional<Socket> socket = Optional.empty();

  private Duration roundTrip = Duration.ZERO;

  PeerConnector(
      PeerLinks.Settings settings,
      PeerLinks.PeerAddress address,
      Supplier<PeerIdentity> identity,
      PeerLinks.Handler handler) {
    this.settings = settings;
    this.address = address;
    this.identity = identity;
    this.handler = handler;
  }

  /// The address of the next attempt.
  PeerLinks.PeerAddress address() {
    return address;
  }

  void to(PeerLinks.PeerAddress next) {
    address = next;
  }

  /// How long the last connection of `connect` took to be accepted.
  Duration roundTrip() {
    return roundTrip;
  }

  /// Ends an attempt. For any thread.
  void stop() {
    stopped = true;
    socket.ifPresent(SecuredSocket::close);
  }

  /// Makes a connection.
  ///
  /// @param within the time for the TCP connection
  /// @param isWanted asked when the peer has proven itself; if not, the result is empty, and the
  ///   peer keeps the link that it has
  /// @throws HandshakeException if one side does not want the other
  Optional<Proven> connect(Duration within, BooleanSupplier isWanted)
      throws IOException, HandshakeException {
    return establish(new Socket(Proxy.NO_PROXY), within, isWanted);
  }

  /// Like `connect`, but starts further attempts while `isWanted` and none has succeeded.
  ///
  /// @param mayRetry whether there is time for a further attempt
  Optional<Proven> connectEagerly(
      Duration within, BooleanSupplier mayRetry, BooleanSupplier isWanted)
      throws IOException, HandshakeException, InterruptedException {
    Socket connected =
        ConnectRace.connect(
            target(), within, () -> !stopped && mayRetry.getAsBoolean() && isWanted.getAsBoolean());
    return establish(connected, within, isWanted);
  }

  private Optional<Proven> establish(Socket dialled, Duration within, BooleanSupplier isWanted)
      throws IOException, HandshakeException {
    Optional<Proven> proven = Optional.empty();
    try {
      socket = Optional.of(dialled);
      if (!stopped) {
        dialled.setOption(StandardSocketOptions.TCP_NODELAY, true);
        dialled.setOption(StandardSocketOptions.SO_KEEPALIVE, true);
        if (!dialled.isConnected()) {
          connect(dialled, within);
        }
        proven = prove(dialled, isWanted);
      }
      return proven;
    } finally {
      if (proven.isEmpty()) {
        SecuredSocket.close(dialled);
      }
    }
  }

  private void connect(Socket dialled, Duration within) throws IOException {
    InetSocketAddress target = target();
    long begun = System.nanoTime();
    dialled.connect(target, (int) within.toMillis());
    roundTrip = Duration.ofNanos(System.nanoTime() - begun);
  }

  private InetSocketAddress target() {
    return new InetSocketAddress(address.host(), address.port());
  }

  private Optional<Proven> prove(Socket dialled, BooleanSupplier isWanted)
      throws IOException, HandshakeException {
    PeerSocket proving =
        PeerSocket.dialled(dialled, settings.encryption(), settings.handshakeTimeout());
    Handshake handshake = new Handshake(proving, settings, identity);
    Optional<PeerIdentity> other = handshake.dial(address.id(), isWanted);
    if (other.isEmpty()) {
      return Optional.empty();
    }
    Optional<PeerLinks.Refusal> refusal = handler.admit(address.id(), other.get());
    if (refusal.isPresent()) {
      throw new HandshakeException("it is refused here: " + refusal.get().sentence());
    }
    proving.deadline().cancel();
    return Optional.of(new Proven(proving.secured(), other.get()));
  }
}
