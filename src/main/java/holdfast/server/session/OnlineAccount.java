package holdfast.server.session;

import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.Set;

/// An account that is logged in on this server, with its connections. Owned by the replica thread.
final class OnlineAccount {
  private final long id;
  private final Set<ClientConnection> connections = new LinkedHashSet<>();

  OnlineAccount(long id) {
    this.id = id;
  }

  long id() {
    return id;
  }

  /// All, those that still get what they missed included.
  Collection<ClientConnection> connections() {
    return connections;
  }
}
