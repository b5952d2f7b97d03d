package holdfast.session;

import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Tracks which accounts on this server receive each room's events. Owned by the replica thread.
///
/// The database's list of room members cannot be used for this purpose. By the time an event is
/// pushed, the database may already reflect later joins and leaves.
///
/// Subscriptions are per account rather than per connection, because one account may have thousands
/// of connections and a thousand rooms.
final class RoomSubscribers {
  private final Map<Long, Set<OnlineAccount>> accounts = new HashMap<>();
  private final Map<OnlineAccount, Set<Long>> rooms = new HashMap<>();

  /// Subscribes an account to its rooms. From then on, `enter` and `leave` keep the subscriptions
  /// up to date, so a second call for another connection has no effect.
  void subscribe(OnlineAccount account, Collection<Long> itsRooms) {
    if (!rooms.containsKey(account)) {
      rooms.put(account, new HashSet<>());
      itsRooms.forEach(room -> enter(account, room));
    }
  }

  /// Adds the account to a room. Does nothing if the account has not subscribed.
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

  /// Removes all subscriptions of an account whose last connection has closed.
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

  /// Returns the room's accounts, in the order in which they entered.
  Collection<OnlineAccount> in(long room) {
    return accounts.getOrDefault(room, Set.of());
  }

  /// Returns the connections in any of these rooms, each once. Skips rooms that have more than
  /// `max` connections.
  List<LocalClient> connectionsIn(Collection<Long> someRooms, int max) {
    Set<OnlineAccount> found = new LinkedHashSet<>();
    for (long room : someRooms) {
      Collection<OnlineAccount> online = in(room);
      if (online.size() <= max
          && online.stream().mapToInt(account -> account.connections().size()).sum() <= max) {
        found.addAll(online);
      }
    }
    return found.stream().flatMap(account -> account.connections().stream()).toList();
  }

  /// An account that is logged in on this server, with its connections. Owned by the replica
  /// thread.
  static final class OnlineAccount {
    private final long id;
    private final Set<LocalClient> connections = new LinkedHashSet<>();
    private final Set<LocalClient> live = new LinkedHashSet<>();

    OnlineAccount(long id) {
      this.id = id;
    }

    long id() {
      return id;
    }

    /// Returns the connections that get events as they happen, oldest first.
    Collection<LocalClient> live() {
      return live;
    }

    /// Returns all connections, including those that are still catching up.
    Collection<LocalClient> connections() {
      return connections;
    }
  }
}
