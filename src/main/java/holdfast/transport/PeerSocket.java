package holdfast.transport;

import holdfast.transport.tls.PeerEncryption;
import holdfast.transport.tls.TlsStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PushbackInputStream;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/// A connection between two servers while they prove the secret to each other: blocking, and
/// encrypted unless it stays on this machine. One deadline holds for all that is read.
///
/// @param timed what lies below `in`
/// @param tls empty: not encrypted
/// @param binding what only the two ends know of this connection, in hex; empty without TLS
record PeerSocket(
    Socket socket,
    PeerSocket.TimedInput timed,
    InputStream in,
    OutputStream out,
    Optional<TlsStream> tls,
    String binding) {
  private static final String BINDING = "EXPORTER-holdfast-peer";
  private static final int BINDING_BYTES = 32;

  /// Without encryption.
  static PeerSocket plain(Socket socket, Duration within) throws IOException {
    TimedInput timed = new TimedInput(socket, within);
    return plain(socket, timed, timed);
  }

  private static PeerSocket plain(Socket socket, TimedInput timed, InputStream in)
      throws IOException {
    return new PeerSocket(socket, timed, in, socket.getOutputStream(), Optional.empty(), "");
  }

  private static PeerSocket encrypted(SocketChannel channel, TimedInput timed, TlsStream tls)
      throws IOException {
    String binding = HexFormat.of().formatHex(tls.binding(BINDING, BINDING_BYTES));
    return new PeerSocket(
        channel.socket(), timed, tls.input(), tls.output(), Optional.of(tls), binding);
  }

  /// The side that dialled, once connected.
  static PeerSocket dialled(SocketChannel channel, PeerEncryption encryption, Duration within)
      throws IOException {
    TimedInput timed = new TimedInput(channel.socket(), within);
    if (encryption.isHere().test(channel.socket().getInetAddress())) {
      return plain(channel.socket(), timed, timed);
    }
    try {
      return encrypted(channel, timed, encryption.dial(channel, timed));
    } catch (ClosedChannelException | EOFException | SocketException e) {
      throw new IOException("it closed the connection during the TLS handshake", e);
    } catch (IOException e) {
      throw PeerEncryption.isNotTls(e) ? new IOException("it does not encrypt", e) : e;
    }
  }

  /// The side that was dialled: the first byte says whether it is encrypted.
  ///
  /// @throws HandshakeException if it is not, and must be
  /// @throws EOFException if nothing came: somebody only looked whether the port is open
  static PeerSocket accepted(SocketChannel channel, PeerEncryption encryption, Duration within)
      throws IOException, HandshakeException {
    Socket socket = channel.socket();
    TimedInput timed = new TimedInput(socket, within);
    PushbackInputStream in = new PushbackInputStream(timed);
    int first = in.read();
    if (first < 0) {
      throw new EOFException("it closed the connection before it said anything");
    }
    in.unread(first);
    if (first == PeerEncryption.FIRST_BYTE) {
      Optional<TlsStream> tls = encryption.accept(channel, in);
      if (tls.isEmpty()) {
        throw new HandshakeException("it encrypts, and this server has no cluster.secret for that");
      }
      return encrypted(channel, timed, tls.get());
    }
    boolean mayBePlain =
        encryption.isHere().test(socket.getInetAddress()) || encryption.certificates().isEmpty();
    if (!mayBePlain) {
      throw new HandshakeException(
          "it does not encrypt. If it is a Holdfast server, run the same version on all");
    }
    return plain(socket, timed, in);
  }

  /// What comes on a blocking socket until a deadline, which holds for all reads together: a
  /// stranger that sends a byte now and then gains no time.
  static final class TimedInput extends InputStream {
    private final Socket socket;
    private final InputStream in;
    private long deadlineNanos;

    /// The time begins now.
    TimedInput(Socket socket, Duration within) throws IOException {
      this.socket = socket;
      this.in = socket.getInputStream();
      deadlineNanos = System.nanoTime() + within.toNanos();
    }

    /// Moves the deadline.
    void extend(Duration by) {
      deadlineNanos += by.toNanos();
    }

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    /// @throws SocketTimeoutException at the deadline
    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
      long left = TimeUnit.NANOSECONDS.toMillis(deadlineNanos - System.nanoTime());
      if (left <= 0) {
        throw new SocketTimeoutException("the handshake took too long");
      }
      socket.setSoTimeout((int) left);
      return in.read(bytes, offset, length);
    }
  }
}
