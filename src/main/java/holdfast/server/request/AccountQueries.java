package holdfast.server.request;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.chat.model.Account;
import holdfast.server.session.Login;
import holdfast.server.session.Presence;
import holdfast.storage.Reads;
import holdfast.storage.chat.Page;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/// Answers reads about accounts from this server's copy. The caller confirms refusals that may be
/// due to a lagging copy. Thread-safe; blocks on the read pool.
final class AccountQueries {
  private final Reads reads;
  private final Presence presence;

  AccountQueries(Reads reads, Presence presence) {
    this.reads = reads;
    this.presence = presence;
  }

  OkPayload answer(ClientRequest.AccountRead read, Login login) {
    return switch (read) {
      case ClientRequest.Users users -> users(users, login);
      case ClientRequest.Preferences preferences ->
          new OkPayload.Preferences(reads.preferences(login.account()));
      case ClientRequest.Sessions _ -> sessions(reads, login.account(), login.session());
    };
  }

  /// @param current the session of the asking connection; 0: none
  static OkPayload.Sessions sessions(Reads reads, long account, long current) {
    return new OkPayload.Sessions(
        reads.sessions(account).stream()
            .map(session ->
                new OkPayload.SessionInfo(
                    session.id(),
                    session.client(),
                    session.begin(),
                    session.lastSeen(),
                    session.id() == current))
            .toList());
  }

  /// The name of a deleted account counts as taken.
  OkPayload.Existence exists(ClientRequest.Exists request) {
    return new OkPayload.Existence(reads.accountNamed(request.username()).isPresent());
  }

  private OkPayload users(ClientRequest.Users request, Login login) {
    Set<Long> blocked = new TreeSet<>(reads.blocked(login.account()));
    Page<Account> page = reads.users(request.pattern(), request.after(), request.limit());
    List<OkPayload.User> users = new ArrayList<>();
    for (Account account : page.items()) {
      users.add(
          new OkPayload.User(
              account.username(),
              presence.isOnline(account.id()),
              account.lastSeen(),
              blocked.contains(account.id()),
              account.isGuest()));
    }
    return new OkPayload.Users(users, page.more());
  }
}
