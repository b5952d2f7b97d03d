package holdfast.transport;

import static holdfast.util.Facts.assertMentions;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.transport.budget.ConnectionBudget;
import holdfast.transport.budget.ConnectionLimit;
import holdfast.transport.tls.SecuredSocket;
import java.io.IOException;
import java.net.BindException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated("a process that another test starts briefly inherits all sockets of this JVM")
class ListenerTest {
  private static void admit(Socket socket) {
    greet(socket, 'A');
  }

  /// Writes one letter, and holds the connection until the test closes it.
  private static void greet(Socket socket, char letter) {
    try {
      socket.getOutputStream().write(letter);
      socket.getInputStream().read();
    } catch (IOException e) {
      // The test closed its end.
    }
  }

  private static Listener listen(
      String host, int port, int connectionsMax, Consumer<Socket> handler) throws IOException {
    ConnectionLimit limit = new ConnectionLimit(new ConnectionBudget(1, 1), connectionsMax);
    return new Listener(
        "test",
        ServerSockets.open(host, port),
        new ThreadPerConnection(
            limit, Thread.ofVirtual().factory(), handler, socket -> greet(socket, 'R')));
  }

  private static int greeting(Socket socket) throws IOException {
    return socket.getInputStream().read();
  }

  @Test
  void missingPermissionIsNotReportedAsPortInUse() {
    String denied =
        ServerSockets.explainBindFailure("0.0.0.0", 443, new BindException("Permission denied"));
    assertTrue(denied.contains("CAP_NET_BIND_SERVICE"), denied);
    String taken =
        ServerSockets.explainBindFailure(
            "0.0.0.0", 443, new BindException("Address already in use"));
    assertTrue(taken.endsWith("is taken by another program"), taken);
  }

  @Test
  void hostNameThatResolvesToLoopbackCausesAWarning() throws Exception {
    InetAddress debian = InetAddress.ofLiteral("127.0.1.1");
    assertMentions(
        ServerSockets.loopbackWarning("chat1", debian), "chat1", "127.0.1.1", "/etc/hosts");
    assertEquals(Optional.empty(), ServerSockets.loopbackWarning("127.0.1.1", debian));
    assertEquals(Optional.empty(), ServerSockets.loopbackWarning("localhost", debian));
    assertEquals(
        Optional.empty(), ServerSockets.loopbackWarning("::1", InetAddress.ofLiteral("::1")));
    assertEquals(
        Optional.empty(),
        ServerSockets.loopbackWarning("chat1", InetAddress.ofLiteral("10.0.0.1")));
  }

  @Test
  void connectionsBeyondTheLimitAreRejectedUntilOneEnds() throws Exception {
    try (Listener listener = listen(Sockets.HOST, 0, 2, ListenerTest::admit);
        Socket first = Sockets.connect(listener.port());
        Socket second = Sockets.connect(listener.port())) {
      assertEquals('A', greeting(first));
      assertEquals('A', greeting(second));
      try (Socket third = Sockets.connect(listener.port())) {
        assertEquals('R', greeting(third));
      }
      first.shutdownOutput();
      awaitAccepted(listener);
    }
  }

  @Test
  void portInUseIsExplained() throws Exception {
    try (Listener listener = listen(Sockets.HOST, 0, 1, ListenerTest::admit)) {
      BindException e =
          assertThrows(
              BindException.class,
              () -> listen(Sockets.HOST, listener.port(), 1, ListenerTest::admit));
      assertEquals(
          "port " + listener.port() + " on 127.0.0.1 is taken by another program", e.getMessage());
    }
  }

  @Test
  void addressOfAnotherMachineIsExplained() {
    BindException e =
        assertThrows(BindException.class, () -> listen("192.0.2.1", 0, 1, ListenerTest::admit));
    assertEquals("192.0.2.1 is not an address of this machine", e.getMessage());
  }

  @Test
  void closedListenerRefusesConnections() throws Exception {
    Listener listener = listen(Sockets.HOST, 0, 1, ListenerTest::admit);
    int port = listener.port();
    listener.close();
    assertThrows(ConnectException.class, () -> Sockets.connect(port).close());
  }

  @Test
  void handlerBugClosesOnlyItsConnection() throws Exception {
    AtomicBoolean broken = new AtomicBoolean(true);
    Consumer<Socket> handler =
        socket -> {
          if (broken.get()) {
            throw new IllegalStateException("simulated bug");
          }
          admit(socket);
        };
    try (Listener listener = listen(Sockets.HOST, 0, 1, handler)) {
      try (Socket first = Sockets.connect(listener.port())) {
        assertEquals(-1, greeting(first));
      }
      broken.set(false);
      awaitAccepted(listener);
    }
  }

  private static void awaitAccepted(Listener listener) {
    await()
        .until(() -> {
          try (Socket later = Sockets.connect(listener.port())) {
            return greeting(later) == 'A';
          }
        });
  }

  @Test
  void aFailedAcceptIsReportedUntilOneSucceeds() throws Exception {
    AtomicBoolean isBroken = new AtomicBoolean(true);
    ServerSocket server =
        new ServerSocket(0, 1, InetAddress.getLoopbackAddress()) {
          @Override
          public Socket accept() throws IOException {
            if (isBroken.get()) {
              throw new IOException("on purpose");
            }
            return super.accept();
          }
        };
    try (Listener listener = new Listener("test", server, SecuredSocket::close)) {
      await().until(() -> listener.failure().isPresent());
      isBroken.set(false);
      Sockets.connect(listener.port()).close();
      await().until(() -> listener.failure().isEmpty());
    }
  }
}
