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

/// A connection between two servers while they prove the secret to each other. It is encrypted
/// unless it stays on this machine.
record PeerSocket(SecuredSocket secured, PeerSocket.Deadline deadline) {
  private static final String BINDING = "EXPORTER-holdfast-peer";
  private static final int BINDING_BYTES = 32;

  /// Without encryption.
  static PeerSocket plain(Socket socket, Duration within) throws IOException {
    return new PeerSocket(SecuredSocket.plain(socket), new Deadline(socket, within));
  }

  /// The side that dialled, once connected.
  static PeerSocket dialled(Socket socket, PeerEncryption encryption, Duration within)
      throws IOException {
    if (encryption.isHere().test(socket.getInetAddress())) {
      return plain(socket, within);
    }
    Deadline deadline = new Deadline(socket, within);
    try {
      return new PeerSocket(encryption.dial(socket), deadline);
    } catch (IOException e) {
      deadline.check();
      if (e instanceof SocketException || e.getCause() instanceof EOFException) {
        throw new IOException("it closed the connection during the TLS handshake", e);
      }
      throw PeerEncryption.isNotTls(e) ? new IOException("it does not encrypt", e) : e;
    }
  }

  /// The side that was dialled: the first byte says whether it is encrypted.
  ///
  /// @throws HandshakeException if it is not, and must be
  /// @throws EOFException if nothing came, as from a port scan
  static PeerSocket accepted(Socket socket, PeerEncryption encryption, Duration within)
      throws IOException, HandshakeException {
    return accepted(socket, socket.getInputStream(), encryption, within);
  }

  /// Like above, but reads all input of the socket from `input`.
  static PeerSocket accepted(
      Socket socket, InputStream input, PeerEncryption encryption, Duration within)
      throws IOException, HandshakeException {
    Deadline deadline = new Deadline(socket, within);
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
      throw new EOFException("it closed the connection before it said anything");
    }
    in.unread(first);
    boolean canEncrypt = encryption.certificates().isPresent();
    if (first == PeerEncryption.FIRST_BYTE) {
      if (!canEncrypt) {
        throw new HandshakeException("it encrypts, and this server has no cluster.secret for that");
      }
      return encryption.accept(socket, in);
    }
    if (canEncrypt && !encryption.isHere().test(socket.getInetAddress())) {
      throw new HandshakeException(
          "it does not encrypt. If it is a Holdfast server, run the same version on all");
    }
    return SecuredSocket.plain(socket, in);
  }

  /// Keying material that only the two ends of this connection know, in hex; empty without TLS. A
  /// man in the middle has two connections with different material (RFC 9266).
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

  /// Closes a socket whose handshake takes too long. Unlike a read timeout it holds for all reads
  /// together: a stranger that sends a byte now and then gains no time.
  static final class Deadline {
    private final ScheduledFuture<?> timer;
    private volatile boolean hasPassed;

    Deadline(Socket socket, Duration within) {
      timer =
          ForkJoinPool.commonPool()
              .schedule(
                  () -> {
                    hasPassed = true;
                    SecuredSocket.close(socket);
                  },
                  within.toNanos(),
                  TimeUnit.NANOSECONDS);
    }

    /// Throws if this deadline has closed the socket.
    void check() throws SocketTimeoutException {
      if (hasPassed) {
        throw new SocketTimeoutException("the handshake took too long");
      }
    }

    /// The handshake is complete: the socket stays open.
    void cancel() {
      timer.cancel(false);
    }
  }
}
