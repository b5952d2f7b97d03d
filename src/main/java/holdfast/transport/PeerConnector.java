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

/// Opens connections to one peer: connects, starts TLS if the peer is on another machine, and
/// performs the handshake. Owned by the dialer's thread.
final class PeerConnector {
  /// A connection to an authenticated peer.
  record Connection(SecuredSocket socket, PeerIdentity other) {}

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

  /// Returns the address that the next attempt will use.
  PeerLinks.PeerAddress address() {
    return address;
  }

  void setAddress(PeerLinks.PeerAddress next) {
    address = next;
  }

  /// Returns how long `connect` last took to establish the TCP connection, as an estimate of the
  /// round-trip time.
  Duration roundTrip() {
    return roundTrip;
  }

  /// Aborts the current attempt and prevents further ones. Thread-safe.
  void stop() {
    stopped = true;
    socket.ifPresent(SecuredSocket::close);
  }

  /// Opens an authenticated connection.
  ///
  /// @param timeout the timeout of the TCP connect
  /// @param isWanted checked once the peer is authenticated; if false, the result is empty and the
  ///   peer keeps its existing link
  /// @throws HandshakeException if either side rejects the other
  Optional<Connection> connect(Duration timeout, BooleanSupplier isWanted)
      throws IOException, HandshakeException {
    return establish(new Socket(Proxy.NO_PROXY), timeout, isWanted);
  }

  /// Opens a connection like `connect`, but starts overlapping attempts until one succeeds or
  /// `isWanted` returns false.
  ///
  /// @param mayRetry whether another attempt may be started
  Optional<Connection> connectEagerly(
      Duration timeout, BooleanSupplier mayRetry, BooleanSupplier isWanted)
      throws IOException, HandshakeException, InterruptedException {
    Socket connected =
        ConnectRace.connect(
            target(),
            timeout,
            () -> !stopped && mayRetry.getAsBoolean() && isWanted.getAsBoolean());
    return establish(connected, timeout, isWanted);
  }

  private Optional<Connection> establish(Socket dialed, Duration timeout, BooleanSupplier isWanted)
      throws IOException, HandshakeException {
    Optional<Connection> connection = Optional.empty();
    try {
      socket = Optional.of(dialed);
      if (!stopped) {
        dialed.setOption(StandardSocketOptions.TCP_NODELAY, true);
        dialed.setOption(StandardSocketOptions.SO_KEEPALIVE, true);
        if (!dialed.isConnected()) {
          connect(dialed, timeout);
        }
        connection = authenticate(dialed, isWanted);
      }
      return connection;
    } finally {
      if (connection.isEmpty()) {
        SecuredSocket.close(dialed);
      }
    }
  }

  private void connect(Socket dialed, Duration timeout) throws IOException {
    InetSocketAddress target = target();
    long startNanos = System.nanoTime();
    dialed.connect(target, (int) timeout.toMillis());
    roundTrip = Duration.ofNanos(System.nanoTime() - startNanos);
  }

  private InetSocketAddress target() {
    return new InetSocketAddress(address.host(), address.port());
  }

  private Optional<Connection> authenticate(Socket dialed, BooleanSupplier isWanted)
      throws IOException, HandshakeException {
    PeerSocket peerSocket =
        PeerSocket.dialed(dialed, settings.encryption(), settings.handshakeTimeout());
    Handshake handshake = new Handshake(peerSocket, settings, identity, handler::seenPosition);
    Optional<PeerIdentity> other = handshake.dial(address.id(), isWanted);
    if (other.isEmpty()) {
      return Optional.empty();
    }
    Optional<PeerLinks.Rejection> rejection = handler.admit(address.id(), other.get());
    if (rejection.isPresent()) {
      throw new HandshakeException("this server rejected the peer: " + rejection.get().sentence());
    }
    peerSocket.deadline().cancel();
    return Optional.of(new Connection(peerSocket.secured(), other.get()));
  }
}
