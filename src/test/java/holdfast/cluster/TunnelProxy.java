package holdfast.cluster;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Base64;
import java.util.List;

/// An HTTP proxy that requires a password and connects every tunnel to one fixed loopback port.
final class TunnelProxy implements AutoCloseable {
  private static final String LOGIN = "anna:secret";

  private final ServerSocket listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
  private final int target;

  TunnelProxy(int target) throws IOException {
    this.target = target;
    Thread.ofVirtual().start(this::accept);
  }

  /// Returns the value for `https_proxy`.
  String url() {
    return "http://%s@127.0.0.1:%d".formatted(LOGIN, listener.getLocalPort());
  }

  private void accept() {
    try {
      while (true) {
        Socket client = listener.accept();
        Thread.ofVirtual().start(() -> serve(client));
      }
    } catch (IOException e) {
      // The test has closed the proxy.
    }
  }

  private void serve(Socket client) {
    try (client) {
      // Buffering is safe: the client sends nothing after the headers until it has the response.
      List<String> head =
          new BufferedReader(new InputStreamReader(client.getInputStream(), US_ASCII))
              .lines()
              .takeWhile(line -> !line.isEmpty())
              .toList();
      String credentials = "Basic " + Base64.getEncoder().encodeToString(LOGIN.getBytes(US_ASCII));
      if (head.stream().noneMatch(line -> line.endsWith(credentials))) {
        respond(client, "407 No\r\nProxy-Authenticate: Basic realm=\"test\"\r\nConnection: close");
        return;
      }
      try (Socket server = new Socket(InetAddress.getLoopbackAddress(), target)) {
        respond(client, "200 OK");
        Thread.ofVirtual().start(() -> copy(server, client));
        copy(client, server);
      }
    } catch (IOException e) {
      // The client notices that its connection is closed.
    }
  }

  private static void respond(Socket client, String head) throws IOException {
    client.getOutputStream().write(("HTTP/1.1 " + head + "\r\n\r\n").getBytes(US_ASCII));
  }

  private static void copy(Socket from, Socket to) {
    try (to) {
      from.getInputStream().transferTo(to.getOutputStream());
    } catch (IOException e) {
      // One side has closed the tunnel.
    }
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}
