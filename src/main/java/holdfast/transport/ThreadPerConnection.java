package holdfast.transport;

import holdfast.transport.budget.ConnectionLimit;
import holdfast.transport.budget.Origin;
import holdfast.transport.tls.SecuredSocket;
import java.net.Socket;
import java.util.Optional;
import java.util.concurrent.ThreadFactory;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Starts a thread for each accepted socket, and closes the socket when that thread ends.
///
/// @param serve serves a connection until it ends
/// @param reject rejects a connection that exceeds the limit
public record ThreadPerConnection(
    ConnectionLimit limit, ThreadFactory threads, Consumer<Socket> serve, Consumer<Socket> reject)
    implements Consumer<Socket> {
  private static final Logger log = LoggerFactory.getLogger(ThreadPerConnection.class);

  @Override
  public void accept(Socket socket) {
    Optional<ConnectionLimit.Ticket> ticket = limit.admit(Origin.of(socket));
    if (ticket.isEmpty()) {
      SecuredSocket.close(socket);
      return;
    }
    try {
      threads.newThread(() -> run(socket, ticket.get())).start();
    } catch (OutOfMemoryError e) {
      // The operating system cannot create another thread.
      SecuredSocket.close(socket);
      ticket.get().release();
    }
  }

  private void run(Socket socket, ConnectionLimit.Ticket ticket) {
    try {
      (ticket.isRejected() ? reject : serve).accept(socket);
    } catch (RuntimeException | Error e) {
      log.error("internal error: closed the connection from {}", Origin.address(socket), e);
    } finally {
      SecuredSocket.close(socket);
      ticket.release();
    }
  }
}
