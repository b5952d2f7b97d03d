package holdfast.session;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// The accounts on this server that receive each room's events. Kept here because pushed events may
/// lag behind the database, whose members are then not the ones to notify. By account: one may have
/// thousands of connections, and be in a thousand rooms. Owned by the replica thread.
final class RoomSubscribers {
  private final Map<Long, Set<OnlineAccount>> accounts = new HashMap<>();
  private final Map<OnlineAccount, Set<Long>> rooms = new HashMap<>();

  /// Subscribes an account to its rooms. From then on `enter` and `leave` follow the events, so a
  /// second call, for a further connection, changes nothing.
  void subscribe(OnlineAccount account, Collection<Long> itsRooms) {
    if (!rooms.containsKey(account)) {
      rooms.put(account, new HashSet<>());
      itsRooms.forEach(room -> enter(account, room));
    }
  }

  /// Does nothing for an account that has not subscribed.
  void enter(OnlineAccount account, long room) {
    Set<Long> entered = rooms.get(account);
    if (entered != null && entered.add(room)) {
      accounts.computeIfAbsent(room, _ -> new LinkedHashSet<>()).add(account);
    }
  }

  void leave(OnlineAccount account, long room) {
    Set<Long> entered = rooms.get(account);
    if (entered != null && entered.remove(room)) {
      remove(account, room);
    }
  }

  /// The account has no connection any more.
  void unsubscribe(OnlineAccount account) {
    Set<Long> left = rooms.remove(account);
    if (left != null) {
      left.forEach(room -> remove(account, room));
    }
  }

  private void remove(OnlineAccount account, long room) {
    Set<OnlineAccount> inRoom = accounts.get(room);
    inRoom.remove(account);
    if (inRoom.isEmpty()) {
      accounts.remove(room);
    }
  }

  /// The accounts in the order of entering.
  Collection<OnlineAccount> in(long room) {
    return accounts.getOrDefault(room, Set.of());
  }

  /// The room's connections; none if there are more than `max`.
  List<ClientConnection> connectionsIn(long room, int max) {
    List<ClientConnection> found = new ArrayList<>();
    for (OnlineAccount account : in(room)) {
      if (found.size() + account.connections().size() > max) {
        return List.of();
      }
      found.addAll(account.connections());
    }
    return found;
  }

  /// An account that is logged in on this server, with its connections. Owned by the replica
  /// thread.
  static final class OnlineAccount {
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
}
