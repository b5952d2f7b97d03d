package holdfast.transport.tls;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.util.Optional;
import javax.net.ssl.SSLSocket;

/// A connected socket that uses TLS unless both ends have agreed on plain text.
///
/// @param socket the TCP socket. Closing it ends both streams at once, even if threads are blocked
///   in them, whereas closing an `SSLSocket` would wait for its writer.
/// @param tls the TLS socket, or empty if the connection is not encrypted
public record SecuredSocket(
    Socket socket, InputStream in, OutputStream out, Optional<SSLSocket> tls)
    implements AutoCloseable {
  public static SecuredSocket plain(Socket socket) throws IOException {
    return plain(socket, socket.getInputStream());
  }

  /// Wraps a plain socket whose first bytes were already read. `in` must start with those bytes.
  public static SecuredSocket plain(Socket socket, InputStream in) throws IOException {
    return new SecuredSocket(socket, in, socket.getOutputStream(), Optional.empty());
  }

  /// Performs the handshake of `tls`, which is layered on `socket`.
  static SecuredSocket handshake(Socket socket, SSLSocket tls) throws IOException {
    tls.startHandshake();
    return new SecuredSocket(socket, tls.getInputStream(), tls.getOutputStream(), Optional.of(tls));
  }

  /// Half-closes the connection: the other side reads the end of the stream. May block.
  public void shutdownOutput() throws IOException {
    (tls.isPresent() ? tls.get() : socket).shutdownOutput();
  }

  public boolean isClosed() {
    return socket.isClosed();
  }

  /// Closes the socket. Never blocks.
  @Override
  public void close() {
    close(socket);
  }

  /// Closes a TCP socket, and ignores a failure: the socket is unusable either way.
  public static void close(Socket socket) {
    try {
      socket.close();
    } catch (IOException _) {
      // Nothing is left to do.
    }
  }
}
