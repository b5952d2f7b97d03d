package holdfast.service.write;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.PayloadDigest;
import holdfast.api.RequestHeader;
import holdfast.api.RequestHeader.AckLevel;
import holdfast.api.UserAdmin;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.Command;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RequestKey;
import holdfast.node.Node;
import holdfast.node.ReadConsistency;
import holdfast.node.ReplicaExecutor;
import holdfast.service.request.AuditLog;
import holdfast.session.ClientConnection;
import holdfast.session.Clients;
import holdfast.session.Login;
import holdfast.session.RequestGate;
import holdfast.session.Responder;
import holdfast.session.WriteReply;
import holdfast.session.limits.DiskBudget;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Base64;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Turns a write by a user, an administrator or an operator into a command, submits it to the
/// replica thread, and sends the response. Thread-safe.
public final class WriteHandler {
  /// Placeholder for a command's timestamp. The primary replaces it with the cluster time.
  public static final long UNSTAMPED = 0;

  private static final int NEW_ID_BYTES = 16;

  /// An upper bound on the response time of any write.
  private static final Duration RESPONSE_TIMEOUT = Duration.ofMinutes(2);

  private static final Logger log = LoggerFactory.getLogger(WriteHandler.class);

  private final RequestGate gate;
  private final DiskBudget diskBudget;
  private final ReplicaExecutor replicaExecutor;
  private final ReadConsistency consistency;
  private final TokenIssuer tokens;
  private final SecureRandom random = new SecureRandom();

  /// Builds a command whose timestamp is `UNSTAMPED`. May block, and may be called again after it
  /// has thrown.
  public interface CommandBuilder {
    Command.Write build(RequestKey key) throws RequestRejectedException, InterruptedException;
  }

  /// Issues a new token after a password change, so that the client stays logged in.
  public interface TokenIssuer {
    String issue(long account, long generation, Login login, boolean isDuplicate)
        throws RequestRejectedException;
  }

  public WriteHandler(Node node, Clients clients, TokenIssuer tokens) {
    this.gate = clients.gate();
    this.diskBudget = clients.diskBudget();
    this.replicaExecutor = node.executor();
    this.consistency = node.consistency();
    this.tokens = tokens;
  }

  /// Builds the command for a write by `login`, and submits it. The response is sent when the
  /// command is applied.
  public void submit(
      Responder responder, ClientRequest.Write write, Login login, CommandBuilder builder)
      throws RequestRejectedException, InterruptedException {
    long startNanos = System.nanoTime();
    RequestKey key = key(write, login.account(), Optional.empty()).sentBy(login.id());
    CompletableFuture<Void> earlier = responder.connection().lastWrite();
    CompletableFuture<Void> finished = responder.connection().beginWrite();
    WriteReply reply = replyTo(responder, write, key, finished);
    try {
      submit(responder.connection(), write, key, builder, earlier, reply, startNanos);
    } catch (RequestRejectedException | InterruptedException | RuntimeException | Error e) {
      // The caller sends the response, so later requests must not wait for `reply`.
      finished.complete(null);
      throw e;
    }
  }

  private void submit(
      ClientConnection connection,
      ClientRequest.Write write,
      RequestKey key,
      CommandBuilder builder,
      CompletableFuture<Void> earlier,
      WriteReply reply,
      long startNanos)
      throws RequestRejectedException, InterruptedException {
    Command.Write command;
    try {
      gate.checkAvailable();
      if (!protectsAccount(write)) {
        diskBudget.checkWrite(key.account());
      }
      command = resolve(builder, key, earlier);
    } catch (RequestRejectedException e) {
      if (!respondIfDuplicate(connection, write, key, e, reply)) {
        replicaExecutor.failEarly(connection, write.header().requestId(), reply, e);
      }
      return;
    }
    submitCommand(connection, write.header(), command, reply, startNanos);
  }

  /// Builds the command for an operator's or administrator's change, submits it, and waits until
  /// this server has applied it. The disk budget does not apply.
  ///
  /// @param by the administrator's account, or 0 for an operator
  public OkPayload.Written change(
      ClientConnection connection, UserAdmin.Change change, long by, CommandBuilder builder)
      throws RequestRejectedException, InterruptedException {
    long startNanos = System.nanoTime();
    RequestKey anonymous = key(change, by, Optional.empty());
    RequestKey key =
        by == 0 ? anonymous : anonymous.sentBy(RequestGate.requireLogin(connection).id());
    boolean hasId = change.header().requestId().isPresent();
    WriteFuture pending = new WriteFuture();
    try {
      Command.Write command = consistency.confirmed(() -> builder.build(key));
      replicaExecutor.submit(connection, command, AckLevel.MAJORITY, hasId, pending, startNanos);
    } catch (RequestRejectedException e) {
      if (!respondIfDuplicate(connection, change, key, e, pending)) {
        throw e;
      }
    }
    return new OkPayload.Written(
        consistency.indexOf(pending.await().orThrow().id()), OptionalInt.empty());
  }

  /// Rejects a write with a retryable error, in order with the connection's other writes. Does not
  /// check whether the write is a duplicate.
  public void reject(
      Responder responder, ClientRequest.Write write, RequestRejectedException rejection) {
    ClientConnection connection = responder.connection();
    RequestKey key = key(write, connection.accountOrZero(), Optional.empty());
    replicaExecutor.failEarly(
        connection,
        write.header().requestId(),
        replyTo(responder, write, key, connection.beginWrite()),
        rejection);
  }

  /// Lets the connection's later writes proceed if `write` retries the write that blocks them. Call
  /// it before the write is handled, because a retry may be answered without being submitted.
  public void unblockIfRetry(ClientConnection connection, ClientRequest.Write write) {
    Optional<String> requestId = write.header().requestId();
    if (requestId.isPresent() && connection.hasFailedRequest()) {
      // The ids differ for a withdrawal, which also takes the place of a retry of its SEND.
      String keyId = key(write, connection.accountOrZero(), Optional.empty()).requestId();
      var _ =
          replicaExecutor.post((_, sessions) ->
              sessions
                  .find(connection)
                  .ifPresent(client -> {
                    client.writes().onRetry(requestId);
                    client.writes().onRetry(Optional.of(keyId));
                  }));
    }
  }

  /// Sends the stored outcome if `write` is a duplicate. Returns false if it is not.
  public boolean respondIfDuplicate(Responder responder, ClientRequest.Write write, Login login)
      throws RequestRejectedException, InterruptedException {
    if (write.header().requestId().isEmpty()) {
      return false;
    }
    RequestKey key = key(write, login.account(), Optional.empty());
    // Pass a dummy future rather than calling `beginWrite`. If this write is not a duplicate, no
    // response is sent here, so the future is never completed. A future from `beginWrite` would
    // then block the connection's later requests, which wait for it.
    return replicaExecutor.respondIfDuplicate(
        responder.connection(), key, replyTo(responder, write, key, new CompletableFuture<>()));
  }

  /// Waits until a write is finished, but no longer than `RESPONSE_TIMEOUT`.
  ///
  /// @param write a future from `ClientConnection.lastWrite`
  public static void awaitFinished(CompletableFuture<Void> write) throws InterruptedException {
    try {
      write.get(RESPONSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException | ExecutionException e) {
      log.debug("stopped waiting for an earlier write", e);
    }
  }

  /// Submits a command and waits for its outcome.
  ///
  /// @param startNanos see `submitCommand`
  public WriteFuture.Result submitAndWait(
      ClientConnection connection, RequestHeader header, Command.Write command, long startNanos)
      throws RequestRejectedException, InterruptedException {
    WriteFuture pending = new WriteFuture();
    submitCommand(connection, header, command, pending, startNanos);
    return pending.await();
  }

  /// Submits a command with a key from [#newKey], and waits for its outcome.
  public WriteFuture.Result submitAndWait(ClientConnection connection, Command.Write command)
      throws RequestRejectedException, InterruptedException {
    return submitAndWait(connection, RequestHeader.PLAIN, command, System.nanoTime());
  }

  /// Submits a command, in order with the connection's other writes. Only a new message may use
  /// ack=primary. Other commands wait for a majority instead, because a failover must not undo an
  /// acknowledged ban, revocation or deletion.
  ///
  /// @param startNanos when the request started (`System.nanoTime`); `requestTimeout` counts from
  ///   then
  public void submitCommand(
      ClientConnection connection,
      RequestHeader header,
      Command.Write command,
      WriteReply reply,
      long startNanos) {
    AckLevel ack =
        header.ack() == AckLevel.PRIMARY && !(command instanceof Command.Send)
            ? AckLevel.MAJORITY
            : header.ack();
    replicaExecutor.submit(
        connection, command, ack, header.requestId().isPresent(), reply, startNanos);
  }

  /// Returns the key that identifies duplicates of `write`.
  ///
  /// @param username identifies the sender of a REGISTER, who has no account yet
  public RequestKey key(ClientRequest write, long account, Optional<String> username) {
    RequestKey key =
        new RequestKey(
            account,
            username,
            write.header().requestId().orElseGet(this::newRequestId),
            PayloadDigest.of(write),
            consistency.since(write.header()));
    return write instanceof ClientRequest.Withdraw ? key.withdrawal() : key;
  }

  /// Returns a fresh key for a command that the server issues while it handles `request`.
  public RequestKey newKey(ClientRequest request, long account, Optional<String> username) {
    return new RequestKey(account, username, newRequestId(), PayloadDigest.of(request));
  }

  /// Creates a request_id for a write that the client sent without an id. The id lets this server
  /// safely forward the write to the primary more than once.
  public String newRequestId() {
    byte[] bytes = new byte[NEW_ID_BYTES];
    random.nextBytes(bytes);
    return "~" + Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }

  /// Builds the command, and retries up to twice if a name is not found. The first retry waits for
  /// the connection's previous write, which may create the room or account with that name. The
  /// second retry waits for a read index, because this server may lag.
  private Command.Write resolve(
      CommandBuilder builder, RequestKey key, CompletableFuture<Void> earlier)
      throws RequestRejectedException, InterruptedException {
    if (!earlier.isDone()) {
      try {
        return builder.build(key);
      } catch (RequestRejectedException e) {
        if (!e.mayBeCausedByLag()) {
          throw e;
        }
        awaitFinished(earlier);
      }
    }
    return consistency.confirmed(() -> builder.build(key));
  }

  /// Returns true for writes that secure an account. These writes are exempt from the disk budget.
  /// The exemption is hard to abuse, because each of them requires a new login or a password check.
  private static boolean protectsAccount(ClientRequest.Write write) {
    return write instanceof ClientRequest.Logout
        || write instanceof ClientRequest.SetPassword
        || write instanceof ClientRequest.DeleteAccount;
  }

  /// If `write`, whose command could not be built, is a duplicate, responds with the outcome of the
  /// original and returns true. An earlier attempt may have deleted what the write refers to.
  private boolean respondIfDuplicate(
      ClientConnection connection,
      ClientRequest write,
      RequestKey key,
      RequestRejectedException e,
      WriteReply reply)
      throws RequestRejectedException, InterruptedException {
    // After FORGOTTEN, a client may resend the write with a new `since`, and so to the new room.
    // A retryable rejection may come before the room was checked.
    RequestKey sought = e.isRoomReplaced() || e.code().retry() ? key.withoutSince() : key;
    return write.header().requestId().isPresent()
        && replicaExecutor.respondIfDuplicate(connection, sought, reply);
  }

  /// Creates the callback that sends the response to a write.
  ///
  /// @param finished completed when the write is finished; see `ClientConnection.lastWrite`
  private WriteReply replyTo(
      Responder responder,
      ClientRequest.Write write,
      RequestKey key,
      CompletableFuture<Void> finished) {
    ClientConnection connection = responder.connection();
    String username = connection.login().map(Login::username).orElse("");
    return new WriteReply() {
      @Override
      public void applied(Outcome outcome, boolean duplicate, OptionalInt acked) {
        respondWithOutcome(responder, write, key.account(), outcome, duplicate, acked);
        if (!duplicate) {
          AuditLog.onApplied(connection, username, write, outcome);
        }
        finished.complete(null);
      }

      @Override
      public boolean endsLogin() {
        return write instanceof ClientRequest.Logout
            || write instanceof ClientRequest.DeleteAccount;
      }

      @Override
      public void accepted() {
        responder.ok(new OkPayload.Accepted());
      }

      @Override
      public void released() {
        finished.complete(null);
      }

      @Override
      public void failed(RequestRejectedException rejection) {
        responder.reject(rejection);
        finished.complete(null);
      }
    };
  }

  /// Sends the response for an applied write.
  ///
  /// @param account the writer's account, or 0 for REGISTER
  public void respondWithOutcome(
      Responder responder,
      ClientRequest.Write write,
      long account,
      Outcome outcome,
      boolean isDuplicate,
      OptionalInt acked) {
    String index = consistency.indexOf(outcome.id());
    switch (outcome) {
      case Outcome.Rejected rejected -> responder.reject(RequestRejectedException.of(rejected));
      case Outcome.Sent sent when write instanceof ClientRequest.Send send ->
          responder.ok(new OkPayload.Sent(send.to(), sent.seq(), sent.time(), index, acked));
      case Outcome.Done done when write instanceof ClientRequest.Register register ->
          responder.ok(new OkPayload.Registered(register.username(), index, acked));
      // Issue a token only if the client is logged in. (SET_PASSWORD has a username only if the
      // client is not.) If clients without a login got a token, an attacker could get one by
      // guessing the request id and sending a duplicate.
      case Outcome.Done(long generation)
          when write instanceof ClientRequest.SetPassword set && set.username().isEmpty() ->
          responder.handle(() -> {
            Login login = loginAfterPasswordChange(responder.connection(), account, generation);
            String token = tokens.issue(account, generation, login, isDuplicate);
            responder.ok(new OkPayload.PasswordSet(token, index, acked));
          });
      case Outcome.Done done -> responder.ok(new OkPayload.Written(index, acked));
      case Outcome.Sent sent -> responder.ok(new OkPayload.Written(index, acked));
    }
  }

  /// Returns the connection's login if it is still valid after the password change that began
  /// `generation`. It is not if another client has used the same request id for another password.
  private static Login loginAfterPasswordChange(
      ClientConnection connection, long account, long generation) throws RequestRejectedException {
    return connection
        .login()
        .filter(login -> login.account() == account && login.generation() >= generation)
        .orElseThrow(() ->
            new RequestRejectedException(
                ErrorCode.NOT_LOGGED_IN, "this session has been signed out; sign in again"));
  }
}
