package holdfast.transport.tls;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;

/// A client's connection: what passes through `in` and `out` is encrypted on its way, if it leaves
/// the machine.
///
/// @param socket what lies below. Closing it ends both streams at once, even if threads are blocked
///   in them; an `SSLSocket` would wait for its writer
public record SecuredSocket(Socket socket, InputStream in, OutputStream out) implements Closeable {
  public static SecuredSocket plain(Socket socket) throws IOException {
    return new SecuredSocket(socket, socket.getInputStream(), socket.getOutputStream());
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
