package holdfast.service.login;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.NameSyntax;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.Command;
import holdfast.chat.model.Account;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.RequestKey;
import holdfast.node.Node;
import holdfast.service.write.WriteHandler;
import holdfast.session.ClientConnection;
import holdfast.session.Clients;
import holdfast.session.Login;
import holdfast.session.Presence;
import holdfast.session.Responder;
import holdfast.session.limits.DiskBudget;
import holdfast.session.limits.RateLimits;
import holdfast.storage.Reads;
import java.time.Duration;
import java.util.Optional;

/// Handles the logins that need a write first: guest logins and logins with a ticket. Both then
/// continue as a login by token. Thread-safe; blocks the calling virtual thread.
public final class LoginWrites {
  /// How long a guest login waits for its name to become free if a disconnected guest still has
  /// that name. The primary deletes the disconnected guest within about a second.
  private static final Duration NAME_TIMEOUT = Duration.ofSeconds(4);

  /// How long to wait for the name's current holder to go offline. A guest who reconnects
  /// immediately may still be listed as online.
  private static final Duration DISCONNECT_TIMEOUT = Duration.ofMillis(300);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(25);

  private final LoginHandler loginHandler;
  private final WriteHandler writeHandler;
  private final RateLimits limits;
  private final DiskBudget diskBudget;
  private final Reads reads;
  private final Presence presence;

  public LoginWrites(
      Node node, Clients clients, LoginHandler loginHandler, WriteHandler writeHandler) {
    this.loginHandler = loginHandler;
    this.writeHandler = writeHandler;
    this.limits = clients.limits();
    this.diskBudget = clients.diskBudget();
    this.reads = node.reads();
    this.presence = clients.presence();
  }

  public void login(Responder responder, ClientRequest.Login request)
      throws RequestRejectedException, InterruptedException {
    long startNanos = System.nanoTime();
    ClientConnection connection = responder.connection();
    String token;
    try {
      token =
          request.guest()
              ? loginHandler.token(enter(connection, request), 0, Login.NONE, false)
              : loginHandler
                  .tickets()
                  .redeem(
                      request.ticket().orElseThrow(),
                      connection.origin(),
                      valid -> use(connection, request, valid, startNanos));
    } catch (RequestRejectedException e) {
      loginHandler.results().error(e.code());
      throw e;
    }
    loginHandler.login(responder, request.withToken(token));
  }

  /// Creates a guest account and returns its id.
  ///
  /// The write always gets a new random request_id. If the client chose the id, an attacker could
  /// guess it and take over the account by sending a duplicate request. The drawback is that a
  /// client whose response was lost cannot recover the account by retrying. The abandoned account
  /// has no connection, however, so its name soon becomes free again.
  private long enter(ClientConnection connection, ClientRequest.Login request)
      throws RequestRejectedException, InterruptedException {
    String username = request.username().orElseThrow();
    loginHandler.registrations().checkGuests();
    diskBudget.checkGuest();
    long deadline = System.nanoTime() + NAME_TIMEOUT.toNanos();
    while (true) {
      Optional<Account> holder = reads.accountNamed(username);
      boolean isWaiting = holder.isPresent() && awaitOfflineGuest(holder.get());
      if (holder.isPresent() && !isWaiting) {
        throw new RequestRejectedException(
            ErrorCode.USERNAME_TAKEN, NameSyntax.whyTaken(username, holder.get().awaitsClaim()));
      }
      limits.onGuest(connection.origin());
      switch (submit(connection, request, username)) {
        case Outcome.Rejected rejected
            when isWaiting && rejected.code() == RejectionCode.USERNAME_TAKEN ->
            awaitDeletion(holder.orElseThrow(), deadline, rejected);
        case Outcome.Rejected rejected -> throw RequestRejectedException.of(rejected);
        case Outcome done -> {
          return done.id();
        }
      }
    }
  }

  private boolean awaitOfflineGuest(Account account) throws InterruptedException {
    long deadline = System.nanoTime() + DISCONNECT_TIMEOUT.toNanos();
    while (account.isGuest() && !isOfflineGuest(account) && System.nanoTime() - deadline < 0) {
      Thread.sleep(POLL_INTERVAL);
    }
    return isOfflineGuest(account);
  }

  private boolean isOfflineGuest(Account account) {
    return account.isGuest() && !presence.isOnline(account.id());
  }

  /// Waits until the offline guest who holds the name is deleted. This client's attempt to take the
  /// name has just been rejected, and that rejection prompts the primary to delete the offline
  /// guest.
  private void awaitDeletion(Account holder, long deadline, Outcome.Rejected rejected)
      throws RequestRejectedException, InterruptedException {
    while (reads.account(holder.id()).filter(this::isOfflineGuest).isPresent()) {
      if (System.nanoTime() - deadline >= 0) {
        throw RequestRejectedException.of(rejected);
      }
      Thread.sleep(POLL_INTERVAL);
    }
  }

  private Outcome submit(ClientConnection connection, ClientRequest.Login request, String username)
      throws RequestRejectedException, InterruptedException {
    RequestKey key = writeHandler.newKey(request, 0, Optional.of(username));
    return writeHandler
        .submitAndWait(connection, new Command.EnterAsGuest(WriteHandler.UNSTAMPED, key))
        .outcome();
  }

  /// Marks a ticket as used. A retry with the same request_id gets the first outcome, so a lost
  /// response does not lock the user out.
  private void use(
      ClientConnection connection,
      ClientRequest.Login request,
      LoginTickets.Ticket ticket,
      long startNanos)
      throws RequestRejectedException, InterruptedException {
    RequestKey key = writeHandler.key(request, ticket.account(), Optional.empty());
    Command.Write command = ticket.use(key, connection.client());
    if (writeHandler.submitAndWait(connection, request.header(), command, startNanos).outcome()
        instanceof Outcome.Rejected rejected) {
      // NOT_LOGGED_IN here means that the account was deleted. Report it as BAD_CREDENTIALS,
      // because this client is only trying to log in.
      throw rejected.code() == RejectionCode.NOT_LOGGED_IN
          ? LoginHandler.badCredentials()
          : RequestRejectedException.of(rejected);
    }
  }
}
