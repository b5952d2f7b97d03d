package holdfast.transport;

import holdfast.transport.tls.PeerEncryption;
import holdfast.transport.tls.SecuredSocket;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.PushbackInputStream;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.HexFormat;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.ExtendedSSLSession;

/// A connection between two servers during the handshake. It is encrypted unless both servers are
/// on the same machine.
record PeerSocket(SecuredSocket secured, PeerSocket.Deadline deadline) {
  private static final String BINDING = "EXPORTER-holdfast-peer";
  private static final int BINDING_BYTES = 32;

  /// Wraps a socket without TLS.
  static PeerSocket plain(Socket socket, Duration timeout) throws IOException {
    return new PeerSocket(SecuredSocket.plain(socket), new Deadline(socket, timeout));
  }

  /// Wraps a socket that this server has connected, and starts TLS if the peer is on another
  /// machine.
  static PeerSocket dialed(Socket socket, PeerEncryption encryption, Duration timeout)
      throws IOException {
    if (encryption.isLocal().test(socket.getInetAddress())) {
      return plain(socket, timeout);
    }
    Deadline deadline = new Deadline(socket, timeout);
    try {
      return new PeerSocket(encryption.dial(socket), deadline);
    } catch (IOException e) {
      deadline.check();
      if (e instanceof SocketException || e.getCause() instanceof EOFException) {
        throw new IOException("the peer closed the connection during the TLS handshake", e);
      }
      throw PeerEncryption.isNotTls(e) ? new IOException("the peer does not use TLS", e) : e;
    }
  }

  /// Wraps an accepted socket. The first byte shows whether the peer uses TLS.
  ///
  /// @throws HandshakeException if the peer and this server disagree about TLS
  /// @throws EOFException if the peer sends nothing, as a port scan does
  static PeerSocket accepted(Socket socket, PeerEncryption encryption, Duration timeout)
      throws IOException, HandshakeException {
    return accepted(socket, socket.getInputStream(), encryption, timeout);
  }

  /// Wraps an accepted socket whose input is read through `input`.
  static PeerSocket accepted(
      Socket socket, InputStream input, PeerEncryption encryption, Duration timeout)
      throws IOException, HandshakeException {
    Deadline deadline = new Deadline(socket, timeout);
    try {
      return new PeerSocket(secure(socket, input, encryption), deadline);
    } catch (IOException e) {
      deadline.check();
      throw e;
    }
  }

  private static SecuredSocket secure(Socket socket, InputStream input, PeerEncryption encryption)
      throws IOException, HandshakeException {
    PushbackInputStream in = new PushbackInputStream(input);
    int first = in.read();
    if (first < 0) {
      throw new EOFException("the peer closed the connection without sending anything");
    }
    in.unread(first);
    boolean canEncrypt = encryption.certificates().isPresent();
    if (first == PeerEncryption.FIRST_BYTE) {
      if (!canEncrypt) {
        throw new HandshakeException(
            "the peer uses TLS, but this server has no cluster.secret and therefore no certificate; set cluster.secret on this server");
      }
      return encryption.accept(socket, in);
    }
    if (canEncrypt && !encryption.isLocal().test(socket.getInetAddress())) {
      throw new HandshakeException(
          "the peer connected from another machine without TLS; if the peer is a Holdfast server, run the same version on all servers");
    }
    return SecuredSocket.plain(socket, in);
  }

  /// Returns the TLS channel binding in hex (RFC 9266), or an empty string without TLS. Only the
  /// two ends know this value, and a man in the middle would have a different one on each side.
  String binding() throws IOException {
    if (secured.tls().isEmpty()) {
      return "";
    }
    if (!(secured.tls().get().getSession() instanceof ExtendedSSLSession session)) {
      throw new SocketException("the connection is closed");
    }
    return HexFormat.of()
        .formatHex(session.exportKeyingMaterialData(BINDING, new byte[0], BINDING_BYTES));
  }

  /// Closes a socket whose handshake takes too long. Unlike a read timeout, the deadline covers all
  /// reads together, so an attacker cannot extend it by sending bytes slowly.
  static final class Deadline {
    private final ScheduledFuture<?> timer;
    private volatile boolean hasPassed;

    Deadline(Socket socket, Duration timeout) {
      timer =
          ForkJoinPool.commonPool()
              .schedule(
                  () -> {
                    hasPassed = true;
                    SecuredSocket.close(socket);
                  },
                  timeout.toNanos(),
                  TimeUnit.NANOSECONDS);
    }

    /// Throws if this deadline has closed the socket.
    void check() throws SocketTimeoutException {
      if (hasPassed) {
        throw new SocketTimeoutException("the handshake timed out");
      }
    }

    /// Cancels the deadline once the handshake is complete.
    void cancel() {
      timer.cancel(false);
    }
  }
}
