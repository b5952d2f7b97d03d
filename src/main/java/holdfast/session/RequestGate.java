package holdfast.session;

import holdfast.api.ErrorCode;
import holdfast.api.service.RequestRejectedException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/// Rejects requests while the server is stopping or its replica thread is stalled, and checks that
/// a connection is logged in. Thread-safe.
public final class RequestGate {
  private volatile boolean stopping;
  private volatile boolean stalled;
  private final boolean hasDatabase;
  private final BooleanSupplier isRebuilding;

  /// @param hasDatabase if false, only requests about the server itself are served
  /// @param isRebuilding has the same effect while it is true
  RequestGate(boolean hasDatabase, BooleanSupplier isRebuilding) {
    this.isRebuilding = isRebuilding;
    this.hasDatabase = hasDatabase;
  }

  /// Rejects new requests with SHUTTING_DOWN from now on.
  public void beginShutdown() {
    stopping = true;
  }

  /// Returns true if the replica thread is stalled, in which case almost no request can be served.
  public boolean isStalled() {
    return stalled;
  }

  public void setStalled(boolean now) {
    stalled = now;
  }

  public void checkAvailable() throws RequestRejectedException {
    if (stopping) {
      throw RequestRejectedException.shuttingDown();
    }
    if (stalled) {
      throw diskStalled();
    }
    if (!hasDatabase) {
      throw new RequestRejectedException(
          ErrorCode.SHUTTING_DOWN,
          "request not processed: this server is waiting for a copy of the database; use another server");
    }
    if (isRebuilding.getAsBoolean()) {
      throw new RequestRejectedException(
          ErrorCode.SHUTTING_DOWN,
          "request not processed: this server is rebuilding its database; retry, or use another server");
    }
  }

  public static RequestRejectedException diskStalled() {
    return new RequestRejectedException(
        ErrorCode.SHUTTING_DOWN,
        "request not processed: the disk of this server does not respond; use another server");
  }

  /// Returns the login of `connection`, or throws NOT_LOGGED_IN.
  public static Login requireLogin(ClientConnection connection) throws RequestRejectedException {
    Optional<Login> login = connection.login();
    if (login.isEmpty()) {
      throw notLoggedIn();
    }
    return login.get();
  }

  /// Throws SIGN_IN_AGAIN unless the user signed in recently, as of the cluster time `now`.
  public static void requireRecent(Login login, long now) throws RequestRejectedException {
    if (now - login.begin() > Login.RECENT_MS) {
      throw new RequestRejectedException(
          ErrorCode.SIGN_IN_AGAIN,
          "this request requires a sign-in within the last %d minutes; sign in again without using a token"
              .formatted(Duration.ofMillis(Login.RECENT_MS).toMinutes()));
    }
  }

  public static RequestRejectedException notLoggedIn() {
    return new RequestRejectedException(ErrorCode.NOT_LOGGED_IN, "not signed in; send LOGIN first");
  }
}
