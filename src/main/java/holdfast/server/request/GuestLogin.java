package holdfast.server.request;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.PayloadDigest;
import holdfast.api.RequestHeader;
import holdfast.chat.Command;
import holdfast.chat.model.Account;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.Refusal;
import holdfast.chat.model.RequestKey;
import holdfast.server.session.ClientConnection;
import holdfast.server.session.DiskBudget;
import holdfast.server.session.Login;
import holdfast.server.session.Presence;
import holdfast.server.session.RateLimits;
import holdfast.server.session.RequestRefused;
import holdfast.server.session.Responder;
import holdfast.storage.Reads;
import java.time.Duration;
import java.util.Optional;

/// Handles LOGIN as a guest: a write that makes an account without a password, then a login by
/// token. It is no repeat of an earlier attempt, whose request_id others could guess: after a lost
/// answer nobody is connected under the name, and it is free again soon. Thread-safe; blocks the
/// calling virtual thread.
final class GuestLogin {
  /// Time to wait for the name of a guest who is not connected. The primary frees it within about a
  /// second.
  private static final Duration NAME_WAIT_MAX = Duration.ofSeconds(4);

  /// Time to wait for the end of another guest's connection: who leaves and comes back at once
  /// finds themselves still here.
  private static final Duration LEAVING_MAX = Duration.ofMillis(300);

  private static final Duration POLL = Duration.ofMillis(25);

  private final LoginHandler loginHandler;
  private final WriteHandler writeHandler;
  private final RateLimits limits;
  private final DiskBudget diskBudget;
  private final Reads reads;
  private final Presence presence;

  GuestLogin(
      LoginHandler loginHandler,
      WriteHandler writeHandler,
      RateLimits limits,
      DiskBudget diskBudget,
      Reads reads,
      Presence presence) {
    this.loginHandler = loginHandler;
    this.writeHandler = writeHandler;
    this.limits = limits;
    this.diskBudget = diskBudget;
    this.reads = reads;
    this.presence = presence;
  }

  void login(Responder responder, ClientRequest.Login request)
      throws RequestRefused, InterruptedException {
    String token;
    try {
      token = loginHandler.token(enter(responder.connection(), request), 0, Login.NONE, false);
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

  /// Returns the id of the guest's account.
  private long enter(ClientConnection connection, ClientRequest.Login request)
      throws RequestRefused, InterruptedException {
    String username = request.username().orElseThrow();
    loginHandler.registrations().checkGuests();
    diskBudget.checkGuest();
    long deadline = System.nanoTime() + NAME_WAIT_MAX.toNanos();
    while (true) {
      Optional<Account> holder = reads.accountNamed(username);
      boolean isWaiting = holder.isPresent() && isSoonAway(holder.get());
      if (holder.isPresent() && !isWaiting) {
        throw new RequestRefused(
            ErrorCode.USERNAME_TAKEN, username + " is taken; choose another name");
      }
      limits.onGuest(connection.origin());
      switch (submit(connection, request, username)) {
        case Outcome.Refused refused when isWaiting && refused.code() == Refusal.USERNAME_TAKEN ->
            awaitEnd(holder.orElseThrow(), deadline, refused);
        case Outcome.Refused refused -> throw RequestRefused.of(refused);
        case Outcome done -> {
          return done.id();
        }
      }
    }
  }

  private boolean isSoonAway(Account account) throws InterruptedException {
    long deadline = System.nanoTime() + LEAVING_MAX.toNanos();
    while (account.isGuest() && !isAway(account) && System.nanoTime() - deadline < 0) {
      Thread.sleep(POLL);
    }
    return isAway(account);
  }

  private boolean isAway(Account account) {
    return account.isGuest() && !presence.isOnline(account.id());
  }

  /// Waits until the account of another guest is deleted, which the refused command has asked for.
  private void awaitEnd(Account holder, long deadline, Outcome.Refused refused)
      throws RequestRefused, InterruptedException {
    while (reads.account(holder.id()).filter(this::isAway).isPresent()) {
      if (System.nanoTime() - deadline >= 0) {
        throw RequestRefused.of(refused);
      }
      Thread.sleep(POLL);
    }
  }

  private Outcome submit(ClientConnection connection, ClientRequest.Login request, String username)
      throws RequestRefused, InterruptedException {
    RequestKey key =
        new RequestKey(
            0, Optional.of(username), writeHandler.newRequestId(), PayloadDigest.of(request));
    WriteFuture pending = new WriteFuture();
    writeHandler.submitCommand(
        connection,
        RequestHeader.PLAIN,
        key,
        new Command.EnterAsGuest(WriteHandler.UNSTAMPED, key),
        pending,
        System.nanoTime());
    return pending.await().outcome();
  }
}
