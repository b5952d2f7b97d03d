package holdfast.service.read;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.RequestHeader.ReadLevel;
import holdfast.api.service.RequestRejectedException;
import holdfast.node.Node;
import holdfast.node.ReadConsistency;
import holdfast.service.login.LoginHandler;
import holdfast.service.login.PasswordVerifier;
import holdfast.service.push.WebPush;
import holdfast.service.request.NameResolver;
import holdfast.session.ClientConnection;
import holdfast.session.Clients;
import holdfast.session.Login;
import holdfast.session.RequestGate;
import holdfast.session.Responder;
import holdfast.session.limits.RateLimits;
import holdfast.storage.Reads;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Handles read requests. Waits until the local database is recent enough, and confirms a read
/// index before sending a rejection that may be due to replication lag. Thread-safe.
public final class ReadHandler {
  /// How long a linearizable read waits for a primary.
  private static final Duration READ_INDEX_TIMEOUT = Duration.ofSeconds(3);

  /// How long a read waits for earlier writes on its connection.
  private static final long EARLIER_WRITES_TIMEOUT_MS = 250;

  private static final Logger log = LoggerFactory.getLogger(ReadHandler.class);

  private final RequestGate gate;
  private final RateLimits limits;
  private final ReadConsistency consistency;
  private final LoginHandler loginHandler;
  private final Queries queries;
  private final WebPush webPush;
  private final Reads reads;
  private final QrCodes qrCodes = new QrCodes();

  public ReadHandler(
      Node node, Clients clients, LoginHandler loginHandler, NameResolver names, WebPush webPush) {
    this.gate = clients.gate();
    this.limits = clients.limits();
    this.consistency = node.consistency();
    this.loginHandler = loginHandler;
    this.queries =
        new Queries(node.reads(), clients.names(), names, clients.presence(), PageBudget.ofFrame());
    this.webPush = webPush;
    this.reads = node.reads();
  }

  /// Serves a read on its own virtual thread, so that a slow read does not delay later requests.
  public void read(Responder responder, ClientRequest.Read request)
      throws RequestRejectedException {
    ClientConnection connection = responder.connection();
    int epoch = connection.epoch();
    Login login = RequestGate.requireLogin(connection);
    gate.checkAvailable();
    CompletableFuture<Void> writesBefore = connection.lastWrite();
    responder.continueAsRead(() -> readWhenReady(responder, request, login, epoch, writesBefore));
  }

  /// Handles EXISTS, which needs no login. Blocks the calling virtual thread.
  public OkPayload exists(ClientConnection connection, ClientRequest.Exists request)
      throws RequestRejectedException, InterruptedException {
    limits.onExists(connection.allowance());
    gate.checkAvailable();
    awaitState(request.header());
    return consistency.confirmed(
        () -> queries.exists(request, connection.login().orElse(Login.NONE)),
        existence -> !existence.exists());
  }

  private void readWhenReady(
      Responder responder,
      ClientRequest.Read request,
      Login login,
      int epoch,
      CompletableFuture<Void> writesBefore)
      throws RequestRejectedException, InterruptedException {
    awaitWrites(writesBefore);
    ClientConnection connection = responder.connection();
    try (var _ = connection.beginRead()) {
      OkPayload result = query(connection, request, login, epoch);
      // Reject the read if its login has ended. A client can delay its reads for minutes by not
      // reading the responses. If the login was revoked during that time, the result may contain
      // messages that were sent after the revocation.
      if (connection.epoch() != epoch) {
        throw RequestGate.notLoggedIn();
      }
      responder.ok(result);
    }
  }

  /// Waits briefly for the connection's earlier writes, so that a script that writes and then reads
  /// sees its own write. If the writes take too long, the read proceeds without them.
  private static void awaitWrites(CompletableFuture<Void> writes) throws InterruptedException {
    try {
      writes.get(EARLIER_WRITES_TIMEOUT_MS, TimeUnit.MILLISECONDS);
    } catch (TimeoutException | ExecutionException e) {
      log.trace("read stopped waiting for earlier writes", e);
    }
  }

  private OkPayload query(
      ClientConnection connection, ClientRequest.Read request, Login login, int epoch)
      throws RequestRejectedException, InterruptedException {
    awaitState(request.header());
    consistency.awaitVisible(connection);
    if (request instanceof ClientRequest.Ticket ticket) {
      // Not in a turn, because it waits for the password hasher.
      PasswordVerifier.Confirmation owner =
          loginHandler.passwords().confirmation(ticket.password(), connection.origin());
      consistency.confirmed(() -> owner.check(login));
      return new OkPayload.Ticket(loginHandler.tickets().issue(login));
    }
    return consistency.confirmed(
        () -> consistency.inTurn(connection, epoch, () -> result(connection, request, login)));
  }

  private OkPayload result(ClientConnection connection, ClientRequest.Read request, Login login)
      throws RequestRejectedException, InterruptedException {
    return switch (request) {
      case ClientRequest.AccountRead read -> queries.handle(read, login);
      case ClientRequest.MessageRead read -> queries.handle(read, login);
      case ClientRequest.RoomRead read -> queries.handle(read, login);
      case ClientRequest.Sync sync -> queries.handle(connection, sync, login);
      case ClientRequest.Push _ ->
          new OkPayload.Push(webPush.publicKey(), queries.pushEndpoint(login));
      case ClientRequest.QrCode code -> {
        reads.awaitTurn();
        yield qrCodes.of(code.text(), connection.origin());
      }
      case ClientRequest.Ticket _ -> throw new IllegalArgumentException("TICKET has no turn");
    };
  }

  /// Waits until the local database satisfies `min_index` and the read level.
  private void awaitState(RequestHeader header)
      throws RequestRejectedException, InterruptedException {
    if (header.minIndex().isPresent()) {
      consistency.awaitMinIndex(header.minIndex().get());
    }
    if (header.read() == ReadLevel.LINEARIZABLE) {
      consistency.confirm(READ_INDEX_TIMEOUT);
    }
  }
}
