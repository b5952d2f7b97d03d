package holdfast.service.login;

import static holdfast.service.write.WriteHandler.UNSTAMPED;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.NameSyntax;
import holdfast.api.OkPayload;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.ChatMachine;
import holdfast.chat.Command;
import holdfast.chat.model.Account;
import holdfast.chat.model.Digest;
import holdfast.chat.model.InviteCode;
import holdfast.chat.model.LoginSession;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RequestKey;
import holdfast.node.Node;
import holdfast.node.ReadConsistency;
import holdfast.node.ReplicaExecutor;
import holdfast.service.push.WebPush;
import holdfast.service.request.NameResolver;
import holdfast.service.write.WriteFuture;
import holdfast.service.write.WriteHandler;
import holdfast.session.Clients;
import holdfast.session.Login;
import holdfast.session.RequestGate;
import holdfast.session.Responder;
import holdfast.session.limits.DiskBudget;
import holdfast.storage.Reads;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;

/// Handles the writes that involve more than building a command: they check a password or an invite
/// code, or end a login. Thread-safe; blocks the calling virtual thread.
public final class AccountWrites {
  private final RequestGate gate;
  private final DiskBudget diskBudget;
  private final ReplicaExecutor replicaExecutor;
  private final ReadConsistency consistency;
  private final WriteHandler writeHandler;
  private final Reads reads;
  private final NameResolver names;
  private final PasswordVerifier passwords;
  private final RegistrationGate registrations;
  private final WebPush webPush;

  public AccountWrites(
      Node node, Clients clients, LoginHandler logins, WriteHandler writeHandler, WebPush webPush) {
    this.webPush = webPush;
    this.gate = clients.gate();
    this.diskBudget = clients.diskBudget();
    this.replicaExecutor = node.executor();
    this.consistency = node.consistency();
    this.writeHandler = writeHandler;
    this.reads = node.reads();
    this.names = new NameResolver(clients.names(), reads);
    this.passwords = logins.passwords();
    this.registrations = logins.registrations();
  }

  /// Runs a request that changes an account, and sends the response.
  ///
  /// @param login the connection's login; may be `Login.NONE` only if the request is allowed
  ///   without a login
  public void write(Responder responder, ClientRequest.AccountWrite write, Login login)
      throws RequestRejectedException, InterruptedException {
    switch (write) {
      case ClientRequest.Register register -> register(responder, register, login);
      case ClientRequest.Logout logout when (logout.all() || logout.end()) && isGuest(login) ->
          deleteGuest(responder, logout, login);
      case ClientRequest.Logout logout when logout.all() -> {
        writeHandler.submit(responder, logout, login, key -> new Command.LogoutAll(UNSTAMPED, key));
        WriteHandler.awaitFinished(responder.connection().lastWrite());
      }
      case ClientRequest.Logout logout when logout.end() -> endOwnSession(responder, logout, login);
      case ClientRequest.Logout _ -> logout(responder);
      case ClientRequest.SetPassword set -> setPassword(responder, set);
      case ClientRequest.DeleteAccount delete -> deleteAccount(responder, delete, login);
      case ClientRequest.SetPush set -> setPush(responder, set, login);
      case ClientRequest.UseInviteCode use -> useInviteCode(responder, use, login);
    }
  }

  private void setPush(Responder responder, ClientRequest.SetPush set, Login login)
      throws RequestRejectedException, InterruptedException {
    Optional<LoginSession.Subscription> subscription =
        set.endpoint()
            .map(endpoint ->
                new LoginSession.Subscription(
                    endpoint, set.p256dh().orElseThrow(), set.auth().orElseThrow()));
    awaitLogged(responder, login);
    writeHandler.submit(
        responder,
        set,
        login,
        key -> {
          if (subscription.isPresent()) {
            webPush.check(subscription.get());
          }
          return new Command.SetPush(UNSTAMPED, key, login.session(), subscription);
        });
  }

  /// Handles USE_INVITE_CODE. Checks for a duplicate first, because the first attempt may have used
  /// up the code.
  private void useInviteCode(Responder responder, ClientRequest.UseInviteCode use, Login login)
      throws RequestRejectedException, InterruptedException {
    if (!writeHandler.respondIfDuplicate(responder, use, login)) {
      writeHandler.submit(
          responder,
          use,
          login,
          key -> {
            registrations.checkCode(use.inviteCode(), responder.connection().origin());
            return new Command.UseInviteCode(UNSTAMPED, key, InviteCode.digest(use.inviteCode()));
          });
    }
  }

  /// Handles SET_PASSWORD. Checks for a duplicate before it verifies the old password, because the
  /// first attempt may already have changed the password.
  private void setPassword(Responder responder, ClientRequest.SetPassword set)
      throws RequestRejectedException, InterruptedException {
    String origin = responder.connection().origin();
    Login owner =
        set.username().isPresent()
            ? named(set.username().get(), set, origin)
            : RequestGate.requireLogin(responder.connection());
    PasswordVerifier.Attempt attempt = passwords.attempt(set.old(), origin);
    if (set.username().isPresent() && set.header().requestId().isPresent()) {
      requireEitherPassword(owner, attempt, passwords.attempt(set.password(), origin));
    }
    if (!writeHandler.respondIfDuplicate(responder, set, owner)) {
      writeHandler.submit(
          responder,
          set,
          owner,
          key -> {
            Account account = attempt.check(owner);
            if (account.isReset() && PasswordHasher.isSame(set.old(), set.password())) {
              throw new RequestRejectedException(
                  ErrorCode.BAD_REQUEST,
                  "the new password must differ from the one-time password, which others have seen");
            }
            String hash =
                passwords.hashReplacement(set.password(), account, key.requestId(), origin);
            return new Command.SetPassword(UNSTAMPED, key, hash, account.passwordDigest());
          });
    }
    WriteHandler.awaitFinished(responder.connection().lastWrite());
  }

  /// Throws unless either the old or the new password matches the account. An unauthenticated
  /// client must prove that it knows the account's current password before it may learn whether its
  /// request is a duplicate. The new password is accepted too, because if the request is a
  /// duplicate, the original request has already changed the password.
  private void requireEitherPassword(
      Login owner, PasswordVerifier.Attempt old, PasswordVerifier.Attempt next)
      throws RequestRejectedException, InterruptedException {
    try {
      consistency.confirmed(() -> old.check(owner));
    } catch (RequestRejectedException e) {
      if (e.code() != ErrorCode.BAD_CREDENTIALS) {
        throw e;
      }
      consistency.confirmed(() -> next.check(owner));
    }
  }

  /// Returns a login for the account named in an unauthenticated request. The caller must still
  /// check the password.
  private Login named(String username, ClientRequest.SetPassword set, String origin)
      throws RequestRejectedException, InterruptedException {
    Optional<Account> found =
        consistency.confirmed(
            () ->
                reads
                    .accountNamed(username)
                    .filter(a -> !a.isDeleted() && !a.isGuest() && !a.isSso()),
            Optional::isEmpty);
    if (found.isEmpty()) {
      passwords.verifyForUnknownName(set.old(), username, origin);
      if (set.header().requestId().isPresent()) {
        passwords.verifyForUnknownName(set.password(), username, origin);
      }
      throw LoginHandler.badCredentials();
    }
    return new Login(found.get().id(), username, found.get().generation());
  }

  private void deleteAccount(Responder responder, ClientRequest.DeleteAccount delete, Login login)
      throws RequestRejectedException, InterruptedException {
    PasswordVerifier.Confirmation owner =
        passwords.confirmation(delete.password(), responder.connection().origin());
    writeHandler.submit(
        responder,
        delete,
        login,
        key ->
            new Command.DeleteAccount(
                UNSTAMPED,
                key,
                owner.check(login).passwordDigest(),
                names.forWrite(key).existingRooms(delete.rooms())));
    WriteHandler.awaitFinished(responder.connection().lastWrite());
  }

  private boolean isGuest(Login login) {
    return reads.account(login.account()).filter(Account::isGuest).isPresent();
  }

  /// Deletes the account of a guest who signs out.
  private void deleteGuest(Responder responder, ClientRequest.Logout logout, Login login)
      throws RequestRejectedException, InterruptedException {
    writeHandler.submit(
        responder,
        logout,
        login,
        key -> new Command.DeleteAccount(UNSTAMPED, key, Digest.of(Digest.bytesOf(""))));
    WriteHandler.awaitFinished(responder.connection().lastWrite());
  }

  /// Waits until the login session has been recorded in the replicated state. The session may not
  /// be recorded yet, because LOGIN responds without waiting for that write.
  private void awaitLogged(Responder responder, Login login)
      throws RequestRejectedException, InterruptedException {
    CompletableFuture<Void> logged =
        replicaExecutor
            .call((_, sessions) ->
                sessions
                    .find(responder.connection())
                    .map(client -> sessions.whenLogged(client, login)))
            .orElseThrow(RequestRejectedException::closed);
    if (!logged.isDone()) {
      // Without a primary, the session would never be recorded. Confirm a read index first, so that
      // the client gets an error about the missing primary instead of a timeout.
      consistency.confirm(ReadConsistency.CATCH_UP_TIMEOUT);
      ReplicaExecutor.await(logged, Duration.ZERO);
    }
  }

  private void endOwnSession(Responder responder, ClientRequest.Logout logout, Login login)
      throws RequestRejectedException, InterruptedException {
    awaitLogged(responder, login);
    writeHandler.submit(
        responder,
        logout,
        login,
        key -> new Command.EndSession(UNSTAMPED, key, login.session(), login.session()));
    WriteHandler.awaitFinished(responder.connection().lastWrite());
  }

  /// Logs out one connection, which changes no replicated state.
  private void logout(Responder responder) throws RequestRejectedException, InterruptedException {
    replicaExecutor.call((_, sessions) -> {
      sessions.find(responder.connection()).ifPresent(sessions::logOut);
      responder.ok(new OkPayload.Empty());
      return true;
    });
  }

  /// Handles REGISTER. Hashes the password on this server, so that the other servers do not have
  /// to. Waits for the outcome, so that a LOGIN sent right afterwards finds the account.
  ///
  /// @param login the connection's login; a guest who registers their own name keeps their account
  private void register(Responder responder, ClientRequest.Register register, Login login)
      throws RequestRejectedException, InterruptedException {
    String origin = responder.connection().origin();
    long startNanos = System.nanoTime();
    gate.checkAvailable();
    boolean isOwnName = login.username().equals(register.username()) && isGuest(login);
    RequestKey anonymous = writeHandler.key(register, 0, Optional.of(register.username()));
    RequestKey key = isOwnName ? anonymous.sentBy(login.id()) : anonymous;
    // If the local database already has an account with this name, reject the request, unless it is
    // a duplicate of the request that created that account.
    if (!isOwnName && reads.accountNamed(register.username()).isPresent()) {
      Optional<ChatMachine.EarlierRequest> remembered =
          replicaExecutor.call((driver, _) -> driver.pendingWrites().duplicates().findEarlier(key));
      if (remembered.orElse(null)
          instanceof ChatMachine.EarlierRequest.Duplicate(Outcome.Done done)) {
        respondToDuplicateRegister(responder, register, done);
        return;
      }
      Optional<RequestRejectedException> forgotten =
          replicaExecutor.call(
              (driver, _) -> driver.pendingWrites().duplicates().checkForgotten(key));
      throw remembered.isEmpty() && forgotten.isPresent()
          ? forgotten.get()
          : taken(register.username());
    }
    registrations.checkRegistration(register.inviteCode(), responder.connection());
    if (!isInvited(register)) {
      diskBudget.checkUninvited();
    }
    String hash = passwords.hash(register.password(), origin);
    WriteFuture.Result result =
        writeHandler.submitAndWait(
            responder.connection(),
            register.header(),
            new Command.Register(
                UNSTAMPED,
                key,
                hash,
                register.inviteCode().map(InviteCode::digest),
                isOwnName ? login.account() : 0,
                register.general()),
            startNanos);
    if (result.outcome() instanceof Outcome.Done done && !isOwnOutcome(register, hash, done)) {
      respondToDuplicateRegister(responder, register, done);
    } else {
      writeHandler.respondWithOutcome(
          responder, register, 0, result.outcome(), result.duplicate(), result.acked());
    }
  }

  /// Returns true if the account was created with `hash`. Otherwise `done` is the outcome of
  /// another request with the same id, whose password may differ.
  private boolean isOwnOutcome(ClientRequest.Register register, String hash, Outcome.Done done) {
    if (register.header().requestId().isEmpty()) {
      return true;
    }
    reads.awaitVisible(done.id());
    return reads
        .accountNamed(register.username())
        .filter(row -> row.passwordHash().equals(hash))
        .isPresent();
  }

  /// Returns true if the new account will count as invited; see `InviteRules`.
  private boolean isInvited(ClientRequest.Register register) {
    return register
        .inviteCode()
        .flatMap(code -> reads.run(view -> view.rows().inviteCode(InviteCode.digest(code))))
        .filter(code ->
            code.isOfficial()
                || reads.account(code.by()).filter(creator -> !creator.uninvited()).isPresent())
        .isPresent();
  }

  /// Responds to a duplicate REGISTER with OK if the password matches.
  private void respondToDuplicateRegister(
      Responder responder, ClientRequest.Register register, Outcome.Done done)
      throws RequestRejectedException, InterruptedException {
    Optional<Account> row = reads.accountNamed(register.username()).filter(a -> !a.isGuest());
    if (row.isEmpty()
        || !passwords.matches(register.password(), row.get(), responder.connection().origin())) {
      throw taken(register.username());
    }
    writeHandler.respondWithOutcome(responder, register, 0, done, true, OptionalInt.empty());
  }

  private RequestRejectedException taken(String username) {
    boolean awaitsClaim = reads.accountNamed(username).filter(Account::awaitsClaim).isPresent();
    return new RequestRejectedException(
        ErrorCode.USERNAME_TAKEN, NameSyntax.whyTaken(username, awaitsClaim));
  }
}
