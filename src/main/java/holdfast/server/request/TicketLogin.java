package holdfast.server.request;

import holdfast.api.ClientRequest;
import holdfast.chat.Command;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.Refusal;
import holdfast.chat.model.RequestKey;
import holdfast.server.session.ClientConnection;
import holdfast.server.session.RequestRefused;
import holdfast.server.session.Responder;
import java.util.Optional;

/// Handles LOGIN with a ticket: a write that uses the ticket up, then a login by token. Repeated
/// with its request_id, the write has its first outcome, so that a lost answer locks nobody out.
/// Thread-safe; blocks the calling virtual thread.
final class TicketLogin {
  private final LoginHandler loginHandler;
  private final WriteHandler writeHandler;

  TicketLogin(LoginHandler loginHandler, WriteHandler writeHandler) {
    this.loginHandler = loginHandler;
    this.writeHandler = writeHandler;
  }

  void login(Responder responder, ClientRequest.Login request, String ticket)
      throws RequestRefused, InterruptedException {
    long begun = System.nanoTime();
    ClientConnection connection = responder.connection();
    String token;
    try {
      token =
          loginHandler
              .tickets()
              .redeem(ticket, connection.origin(), valid -> use(connection, request, valid, begun));
    } catch (RequestRefused e) {
      loginHandler.results().error(e.code());
      throw e;
    }
    loginHandler.login(
        responder,
        new ClientRequest.Login(
            request.header(),
            Optional.empty(),
            Optional.empty(),
            Optional.of(token),
            request.cursor()));
  }

  private void use(
      ClientConnection connection,
      ClientRequest.Login request,
      LoginTickets.Ticket ticket,
      long begun)
      throws RequestRefused, InterruptedException {
    RequestKey key = writeHandler.key(request, ticket.account(), Optional.empty());
    WriteFuture pending = new WriteFuture();
    writeHandler.submitCommand(
        connection,
        request.header(),
        key,
        new Command.UseTicket(
            WriteHandler.UNSTAMPED,
            key,
            ticket.generation(),
            ticket.session(),
            ticket.asker(),
            ticket.until(),
            connection.client()),
        pending,
        begun);
    if (pending.await().outcome() instanceof Outcome.Refused refused) {
      // The refusal of a deleted account speaks to a client that is signed in.
      throw refused.code() == Refusal.NOT_LOGGED_IN
          ? LoginHandler.badCredentials()
          : RequestRefused.of(refused);
    }
  }
}
