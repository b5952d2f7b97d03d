package holdfast.session;

import holdfast.chat.model.Account;
import holdfast.chat.model.Room;
import holdfast.storage.Reads;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Bounded caches of the names and ids of accounts and rooms, in front of the database.
/// Thread-safe.
///
/// Only current names are cached, never aliases. The replica thread updates or evicts a name before
/// any client learns of the change. Other threads only add what is absent, because they may have
/// read a name that has changed since.
public final class NameCache {
  /// Maximum number of names per cache. A full cache is cleared.
  private static final int CACHE_MAX = 65_536;

  private final Reads reads;
  private final ConcurrentHashMap<String, Long> accountIds = new ConcurrentHashMap<>();
  private final ConcurrentHashMap<Long, String> accountNames = new ConcurrentHashMap<>();
  private final ConcurrentHashMap<String, Long> roomIds = new ConcurrentHashMap<>();
  private final ConcurrentHashMap<Long, String> roomNames = new ConcurrentHashMap<>();

  /// Whether each account is deleted. Entries with the value `true` are never evicted. If one were,
  /// a slow database read that began before the account's deletion could then cache a stale
  /// `false`.
  private final ConcurrentHashMap<Long, Boolean> deleted = new ConcurrentHashMap<>();

  /// The guests as of the last applied command, at most `ChatLimits.GUESTS_MAX`.
  private final Set<Long> guests = ConcurrentHashMap.newKeySet();

  /// The external accounts among those that have signed in to this server.
  private final Set<Long> externals = ConcurrentHashMap.newKeySet();

  /// No room was renamed after the command with this id.
  private volatile long lastRoomRename = Long.MAX_VALUE;

  NameCache(Reads reads) {
    this.reads = reads;
  }

  /// Returns the id of the account with this case-folded name, if it is cached. Never reads the
  /// database.
  public Optional<Long> cachedAccountId(String username) {
    return Optional.ofNullable(accountIds.get(username));
  }

  /// Returns the id of the public room with this name (including `#`), if it is cached. Private
  /// rooms are not cached by name, because the lookup of a private room requires a membership
  /// check. Never reads the database.
  public Optional<Long> cachedRoomId(String room) {
    return Optional.ofNullable(roomIds.get(room));
  }

  public Optional<String> cachedAccountName(long id) {
    return Optional.ofNullable(accountNames.get(id));
  }

  public Optional<String> cachedRoomName(long id) {
    return Optional.ofNullable(roomNames.get(id));
  }

  public Optional<Long> accountId(String username) {
    Optional<Long> cached = cachedAccountId(username);
    if (cached.isPresent()) {
      return cached;
    }
    Optional<Account> account = reads.accountNamed(username);
    cacheUnlessGuest(account);
    return account.map(Account::id);
  }

  /// Returns the account's name, from the cache or the database. Every account id that occurs in
  /// the database has a name.
  public String accountName(long id) {
    String cached = accountNames.get(id);
    if (cached != null) {
      return cached;
    }
    Optional<Account> account = reads.account(id);
    cacheUnlessGuest(account);
    return account.map(Account::username).orElse("?" + id);
  }

  /// Returns true if the account is deleted. The result may be slightly stale.
  public boolean isDeleted(long id) {
    Boolean known = deleted.get(id);
    if (known != null) {
      return known;
    }
    boolean found = reads.account(id).map(Account::isDeleted).orElse(false);
    makeRoomForDeleted();
    return deleted.size() >= CACHE_MAX ? found : deleted.merge(id, found, Boolean::logicalOr);
  }

  /// Records that the account is deleted. Replica thread only.
  public void markDeleted(long id) {
    makeRoomForDeleted();
    deleted.put(id, true);
  }

  private void makeRoomForDeleted() {
    if (deleted.size() >= CACHE_MAX) {
      deleted.values().removeIf(isDeleted -> !isDeleted);
    }
  }

  /// Returns the name of an open or closed room.
  public String roomName(long id) {
    String cached = roomNames.get(id);
    if (cached != null) {
      return cached;
    }
    Optional<Room> room = reads.room(id);
    return room.map(r -> putIfAbsent(roomNames, id, r.name())).orElse("#?" + id);
  }

  /// Returns an upper bound for the id of the last command that renamed a room.
  public long lastRoomRename() {
    return lastRoomRename;
  }

  /// Replica thread only.
  void setLastRoomRename(long id) {
    lastRoomRename = id;
  }

  /// Updates the cache after the command `id` has renamed a room. Replica thread only.
  void onRenamed(long id, String oldName, Room room) {
    lastRoomRename = id;
    roomIds.remove(oldName);
    cacheOpenRoom(room);
  }

  /// Caches an account that was read from the database, unless the account is a guest. A guest may
  /// leave between the read and the cache update, and the cache would then keep a name that is free
  /// for reuse. Only the replica thread can cache guests safely.
  private void cacheUnlessGuest(Optional<Account> read) {
    read.filter(account -> !account.isGuest())
        .ifPresent(account -> {
          if (putIfAbsent(accountNames, account.id(), account.username())
              .equals(account.username())) {
            put(accountIds, account.username(), account.id());
          }
        });
  }

  /// Returns whether the login's account is external, as of the last applied command. Never reads
  /// the database.
  public boolean isExternal(Login login) {
    return externals.contains(login.account());
  }

  /// Call it before an account signs in, and when its kind has changed. Replica thread only.
  void setExternal(long id, boolean isExternal) {
    if (isExternal) {
      externals.add(id);
    } else {
      externals.remove(id);
    }
  }

  /// Returns true if the account is a guest. The result may be slightly stale.
  public boolean isGuest(long id) {
    return guests.contains(id);
  }

  /// Replica thread only.
  public void addGuest(long id) {
    guests.add(id);
  }

  /// Replica thread only.
  public void removeGuest(long id) {
    guests.remove(id);
  }

  /// Updates the cache after the account's name may have changed. Replica thread only.
  public void onRenamed(Account account) {
    String before = accountNames.get(account.id());
    if (before != null && !before.equals(account.username())) {
      accountIds.remove(before, account.id());
    }
    cacheAccount(account);
  }

  /// Caches an account as of the last applied command. Replica thread only.
  public void cacheAccount(Account account) {
    put(accountIds, account.username(), account.id());
    put(accountNames, account.id(), account.username());
  }

  /// Caches an open room as of the last applied command. Replica thread only.
  public void cacheOpenRoom(Room room) {
    put(roomNames, room.id(), room.name());
    if (room.isPrivate()) {
      roomIds.remove(room.name());
    } else {
      put(roomIds, room.name(), room.id());
    }
  }

  /// Removes a closed room from the lookup by name, because a new room may reuse the name. Replica
  /// thread only.
  public void evictRoomName(long id) {
    String name = roomNames.get(id);
    if (name != null) {
      roomIds.remove(name, id);
    }
  }

  /// Returns the value that the cache has afterwards.
  private static <K, V> V putIfAbsent(ConcurrentHashMap<K, V> cache, K key, V value) {
    if (cache.size() >= CACHE_MAX) {
      cache.clear();
    }
    return cache.computeIfAbsent(key, _ -> value);
  }

  private static <K, V> void put(ConcurrentHashMap<K, V> cache, K key, V value) {
    if (cache.size() >= CACHE_MAX) {
      cache.clear();
    }
    cache.put(key, value);
  }
}
