package holdfast.cluster;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;

/// One address for all servers: forwards each connection to the first port that accepts it, like
/// the nginx configuration in REFERENCE.md.
final class FailoverProxy implements AutoCloseable {
  private final ServerSocket listener;
  private final List<Integer> targets;

  FailoverProxy(int port, List<Integer> targets) throws IOException {
    this.listener = new ServerSocket(port, 0, InetAddress.getLoopbackAddress());
    this.targets = targets;
    Thread.startVirtualThread(() -> {
      try {
        while (true) {
          Socket client = listener.accept();
          Thread.startVirtualThread(() -> forward(client));
        }
      } catch (IOException e) {
        // The proxy was closed.
      }
    });
  }

  private void forward(Socket client) {
    for (int target : targets) {
      try {
        Socket server = new Socket(InetAddress.getLoopbackAddress(), target);
        Thread.startVirtualThread(() -> copy(server, client));
        copy(client, server);
        return;
      } catch (IOException e) {
        // That server is down: try the next one.
      }
    }
    copy(new Socket(), client);
  }

  /// Copies until the end of the stream or an error, and closes both sockets.
  private static void copy(Socket from, Socket to) {
    try (from;
        to) {
      from.getInputStream().transferTo(to.getOutputStream());
    } catch (IOException e) {
      // One side has closed its connection.
    }
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}
