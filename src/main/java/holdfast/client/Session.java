package holdfast.client;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.ServerEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/// The state that survives a failover: the login, the position in the event stream, and the index
/// of the last write. Owned by the client's loop.
final class Session {
  private final EventDeduplicator deduplicator = new EventDeduplicator();

  /// The current login, or empty if the client is not signed in. Volatile because other threads
  /// read it.
  private volatile Optional<Login> login = Optional.empty();

  private Optional<String> lastIndex = Optional.empty();
  private Optional<ServerConnection> lastIndexLink = Optional.empty();
  private long lastWrite;
  private boolean wasReset;

  /// The credentials for signing in to another server. The password stays in memory while the user
  /// is signed in, in case the token is rejected.
  ///
  /// @param next the new password of a pending SET_PASSWORD, which may or may not be in effect
  record Login(String username, String password, String token, Optional<String> next) {
    /// Returns the passwords to try, in order, if the token is rejected.
    List<String> passwords() {
      List<String> passwords = new ArrayList<>(next.stream().toList());
      if (!password.isEmpty()) {
        passwords.add(password);
      }
      return passwords;
    }
  }

  EventDeduplicator deduplicator() {
    return deduplicator;
  }

  Optional<Login> login() {
    return login;
  }

  /// Records a login by the user, which starts a new stream of events.
  void loggedIn(String password, OkPayload.LoggedIn reply) {
    login = Optional.of(new Login(reply.username(), password, reply.token(), Optional.empty()));
    deduplicator.restart(reply.cursor());
    wasReset = false;
  }

  /// Follows the rename of an account or room, if it is that of the signed-in account.
  void onRenamed(ServerEvent.Renamed event) {
    login =
        login.map(l ->
            event.oldName().equals("@" + l.username())
                ? new Login(event.name().substring(1), l.password(), l.token(), l.next())
                : l);
  }

  /// Records that SET_PASSWORD was sent.
  void passwordRequested(String password) {
    login = login.map(l -> new Login(l.username(), l.password(), l.token(), Optional.of(password)));
  }

  /// Records the new password and token.
  void passwordSet(String password, String token) {
    login = login.map(l -> new Login(l.username(), password, token, Optional.empty()));
  }

  /// Records that SET_PASSWORD was rejected, so the old password is still valid.
  void passwordKept() {
    login = login.map(l -> new Login(l.username(), l.password(), l.token(), Optional.empty()));
  }

  /// Records that the client has signed in again after a failover. If the server could not resume
  /// the event stream, the stream restarts at the cursor in `reply`.
  ///
  /// @param password the password that was used, or the stored password if the token was used
  void resumed(Login known, String password, OkPayload.LoggedIn reply) {
    login = Optional.of(new Login(reply.username(), password, reply.token(), known.next()));
    if (reply.reset()) {
      deduplicator.restart(reply.cursor());
      wasReset = true;
    }
  }

  /// Returns whether the login's event stream has ended or restarted since the last call.
  boolean takeReset() {
    boolean result = wasReset;
    wasReset = false;
    return result;
  }

  void loggedOut() {
    login = Optional.empty();
    deduplicator.clear();
    wasReset = true;
  }

  Function<RequestHeader, ClientRequest> byToken(Login known) {
    return header ->
        new ClientRequest.Login(
            header,
            Optional.empty(),
            Optional.empty(),
            Optional.of(known.token()),
            deduplicator.cursor());
  }

  Function<RequestHeader, ClientRequest> byPassword(Login known, String password) {
    return header ->
        new ClientRequest.Login(
            header,
            Optional.of(known.username()),
            Optional.of(password),
            Optional.empty(),
            deduplicator.cursor());
  }

  /// Records the index of an acknowledged write. Writes take effect in order, so the newest write
  /// has the highest index.
  void wrote(long number, OkPayload reply, ServerConnection link) {
    Optional<String> index =
        switch (reply) {
          case OkPayload.Written written -> Optional.of(written.index());
          case OkPayload.Sent sent -> Optional.of(sent.index());
          case OkPayload.Registered registered -> Optional.of(registered.index());
          case OkPayload.PasswordSet set -> Optional.of(set.index());
          default -> Optional.empty();
        };
    if (index.isPresent() && number > lastWrite) {
      lastWrite = number;
      lastIndex = index;
      lastIndexLink = Optional.of(link);
    }
  }

  /// Returns the `min_index` for a read on `link`, so that the client reads its own writes after a
  /// failover. This is the index of the client's last acknowledged write. The result is empty if
  /// that write was acknowledged on `link` itself, because the server has then already applied it.
  Optional<String> minIndex(PendingRequest<?> request, ServerConnection link) {
    boolean needed =
        request.kind == PendingRequest.Kind.READ
            && lastIndexLink.isPresent()
            && lastIndexLink.get() != link;
    return needed ? lastIndex : Optional.empty();
  }
}
