package holdfast.session;

import holdfast.chat.model.Account;
import holdfast.chat.model.Room;
import holdfast.storage.Reads;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Bounded caches of the names and ids of accounts and rooms, in front of the database. An
/// account's name never changes and is never reused, so its entries stay valid. The name of a
/// closed room, or of a guest who has left, may be reused: the replica thread removes it here
/// before any client learns of the change. Thread-safe.
public final class NameCache {
  /// Names per cache. A full cache is cleared.
  private static final int CACHE_MAX = 65_536;

  private final Reads reads;
  private final ConcurrentHashMap<String, Long> accountIds = new ConcurrentHashMap<>();
  private final ConcurrentHashMap<Long, String> accountNames = new ConcurrentHashMap<>();
  private final ConcurrentHashMap<String, Long> roomIds = new ConcurrentHashMap<>();
  private final ConcurrentHashMap<Long, String> roomNames = new ConcurrentHashMap<>();

  /// Whether an account is deleted. Only `false` entries are ever dropped: a read that began before
  /// the deletion must not overwrite `true`.
  private final ConcurrentHashMap<Long, Boolean> deleted = new ConcurrentHashMap<>();

  /// The guests as of the last applied command, at most `ChatLimits.GUESTS_MAX`.
  private final Set<Long> guests = ConcurrentHashMap.newKeySet();

  NameCache(Reads reads) {
    this.reads = reads;
  }

  /// The id of the account with this (case-folded) name, if cached. Never reads the database.
  public Optional<Long> cachedAccountId(String username) {
    return Optional.ofNullable(accountIds.get(username));
  }

  /// The id of the public room with this name (with `#`), if cached. Private rooms are not cached
  /// by name, because who asks must be a member. Never reads the database.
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
    learnForGood(account);
    return account.map(Account::id);
  }

  /// The account's name. Every id that comes from a row has one.
  public String accountName(long id) {
    String cached = accountNames.get(id);
    if (cached != null) {
      return cached;
    }
    Optional<Account> account = reads.account(id);
    learnForGood(account);
    return account.map(Account::username).orElse("?" + id);
  }

  /// Whether the account is deleted. May be a moment out of date.
  public boolean isDeleted(long id) {
    Boolean known = deleted.get(id);
    if (known != null) {
      return known;
    }
    boolean found = reads.account(id).map(Account::isDeleted).orElse(false);
    makeRoomForDeleted();
    return deleted.size() >= CACHE_MAX ? found : deleted.merge(id, found, Boolean::logicalOr);
  }

  /// Replica thread only: the account is deleted.
  public void markDeleted(long id) {
    makeRoomForDeleted();
    deleted.put(id, true);
  }

  private void makeRoomForDeleted() {
    if (deleted.size() >= CACHE_MAX) {
      deleted.values().removeIf(isDeleted -> !isDeleted);
    }
  }

  /// The name of an open or closed room.
  public String roomName(long id) {
    String cached = roomNames.get(id);
    if (cached != null) {
      return cached;
    }
    Optional<Room> room = reads.room(id);
    room.ifPresent(r -> put(roomNames, id, r.name()));
    return room.map(Room::name).orElse("#?" + id);
  }

  /// Caches what a reader has found. A guest may leave between that read and a write to the cache,
  /// so only the replica thread caches guests.
  private void learnForGood(Optional<Account> read) {
    read.filter(account -> !account.isGuest()).ifPresent(this::learn);
  }

  /// Whether the account is a guest's. May be a moment out of date.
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

  /// Replica thread only: the account's name may have changed.
  public void onRenamed(Account account) {
    String before = accountNames.get(account.id());
    if (before != null && !before.equals(account.username())) {
      accountIds.remove(before, account.id());
    }
    learn(account);
  }

  /// Replica thread only: caches an account as of the last applied command.
  public void learn(Account account) {
    put(accountIds, account.username(), account.id());
    put(accountNames, account.id(), account.username());
  }

  /// Replica thread only: caches an open room as of the last applied command.
  public void learnOpenRoom(Room room) {
    put(roomNames, room.id(), room.name());
    if (room.isPrivate()) {
      roomIds.remove(room.name());
    } else {
      put(roomIds, room.name(), room.id());
    }
  }

  /// Replica thread only: the room is closed, and its name may be reused.
  public void forgetRoomName(long id) {
    String name = roomNames.get(id);
    if (name != null) {
      roomIds.remove(name, id);
    }
  }

  private static <K, V> void put(ConcurrentHashMap<K, V> cache, K key, V value) {
    if (cache.size() >= CACHE_MAX) {
      cache.clear();
    }
    cache.put(key, value);
  }
}
