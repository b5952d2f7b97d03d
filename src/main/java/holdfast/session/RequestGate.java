package holdfast.session;

import holdfast.api.ErrorCode;
import holdfast.api.service.RequestRejectedException;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/// Refuses requests while the server stops or its replica thread is blocked, and requests that need
/// a login. Thread-safe.
public final class RequestGate {
  private volatile boolean stopping;
  private volatile boolean hanging;
  private final boolean hasDatabase;

  /// @param hasDatabase without one, only requests about the server itself are answered
  RequestGate(boolean hasDatabase) {
    this.hasDatabase = hasDatabase;
  }

  /// Refuses new requests with SHUTTING_DOWN from now on.
  public void beginShutdown() {
    stopping = true;
  }

  public boolean isStopping() {
    return stopping;
  }

  /// Whether the replica thread is blocked. Then hardly any request can be answered.
  public boolean isHanging() {
    return hanging;
  }

  public void setHanging(boolean now) {
    hanging = now;
  }

  public void refuseWhenStopping() throws RequestRejectedException {
    if (stopping) {
      throw RequestRejectedException.shuttingDown();
    }
    if (hanging) {
      throw diskHangs();
    }
    if (!hasDatabase) {
      throw new RequestRejectedException(
          ErrorCode.SHUTTING_DOWN,
          "request not processed: this server waits for a copy of the database; use another server");
    }
  }

  public static RequestRejectedException diskHangs() {
    return new RequestRejectedException(
        ErrorCode.SHUTTING_DOWN,
        "request not processed: the disk of this server does not respond; use another server");
  }

  /// Returns the login of `connection`, or refuses with NOT_LOGGED_IN.
  public static Login requireLogin(ClientConnection connection) throws RequestRejectedException {
    Optional<Login> login = connection.login();
    if (login.isEmpty()) {
      throw loginFirst();
    }
    return login.get();
  }

  /// Refuses with SIGN_IN_AGAIN unless the login's sign-in is recent at the cluster's time `now`.
  public static void requireRecent(Login login, long now) throws RequestRejectedException {
    if (now - login.begin() > Login.RECENT_MS) {
      throw new RequestRejectedException(
          ErrorCode.SIGN_IN_AGAIN,
          "not done: this needs a sign-in from the last %d minutes; sign in again, not with a token"
              .formatted(TimeUnit.MILLISECONDS.toMinutes(Login.RECENT_MS)));
    }
  }

  public static RequestRejectedException loginFirst() {
    return new RequestRejectedException(ErrorCode.NOT_LOGGED_IN, "LOGIN first");
  }
}
