package holdfast.session;

import holdfast.api.EventCursor;
import holdfast.api.ServerEvent;
import holdfast.api.service.SharedEvent;
import holdfast.chat.ChatEvent;
import holdfast.chat.ChatState;
import holdfast.chat.EventFilter;
import holdfast.chat.Party;
import holdfast.chat.PreferenceNames;
import holdfast.chat.Visibility;
import holdfast.chat.model.Account;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Preferences;
import holdfast.chat.model.Room;
import holdfast.quota.TokenBucket;
import holdfast.session.RoomSubscribers.OnlineAccount;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Pushes events to the logged-in connections of this server, each event once and in log order. A
/// connection that resumes first gets its missed events, from memory or from the database
/// (`CatchUp`). It then becomes *live*, which means that it gets new events as they happen. Owned
/// by the replica thread.
final class EventPublisher {
  /// Placeholder account id for an event that is the same for all receivers.
  private static final long ANY_RECEIVER = 0;

  /// No typing notifications are sent in rooms with more connections than this.
  private static final int TYPING_ROOM_MAX = 256;

  /// No presence notifications are sent in rooms with more connections than this.
  private static final int PRESENCE_ROOM_MAX = 256;

  /// The number of connections per account that always get events as they happen.
  private static final int OWN_CONNECTIONS = 32;

  /// The fraction (1/n) of its time that the replica thread may spend on pushing events to accounts
  /// with more connections. Thousands of connections would otherwise make every command that their
  /// account sees expensive, even if the command came through another server.
  private static final int CROWDED_TIME_DIVISOR = 10;

  private static final long CROWDED_BURST_NANOS = 30_000_000;

  private final ChatState state;
  private final NameCache nameCache;
  private final Visibility visibility;
  private final RecentEvents recent;
  private final EventEncoder encoder;
  private final Map<Long, OnlineAccount> byAccount = new HashMap<>();
  private final RoomSubscribers subscribers = new RoomSubscribers();
  private final Set<LocalClient> loggedIn = new LinkedHashSet<>();

  /// The accounts with more than `OWN_CONNECTIONS` live connections.
  private final Set<OnlineAccount> crowded = new HashSet<>();

  /// Counts nanoseconds.
  private final TokenBucket crowdedTime =
      new TokenBucket(CROWDED_TIME_DIVISOR, CROWDED_BURST_NANOS, System.nanoTime());

  /// The logged-in connections that receive presence notifications for their rooms.
  private final Set<LocalClient> watching = new LinkedHashSet<>();

  EventPublisher(ChatState state, NameCache nameCache, long appliedId, Supplier<String> clusterId) {
    this.state = state;
    this.nameCache = nameCache;
    this.visibility = new Visibility(state);
    this.recent = new RecentEvents(appliedId);
    this.encoder =
        new EventEncoder(clusterId, this::accountName, this::roomName, nameCache::isGuest);
    state.guests().forEach(nameCache::addGuest);
    nameCache.setLastRoomRename(appliedId);
  }

  /// Adds a logged-in connection. Returns true if it is the account's first one on this server.
  boolean attach(LocalClient client, Login login) {
    OnlineAccount account = byAccount.computeIfAbsent(login.account(), OnlineAccount::new);
    var _ = accountName(login.account()); // caches the name, for reports about the quota
    cacheKind(login.account());
    account.connections().add(client);
    loggedIn.add(client);
    if (client.connection().protocol().seesPresenceInRooms()) {
      watching.add(client);
    }
    return account.connections().size() == 1;
  }

  /// Tells other threads whether the account is external.
  void cacheKind(long account) {
    nameCache.setExternal(account, visibility.isExternal(account));
  }

  /// Removes a connection. Returns true if it was the account's last one on this server.
  boolean detach(LocalClient client, Login login) {
    loggedIn.remove(client);
    watching.remove(client);
    OnlineAccount account = byAccount.get(login.account());
    if (account != null && account.live().remove(client)) {
      onLiveChanged(account);
    }
    if (account == null
        || !account.connections().remove(client)
        || !account.connections().isEmpty()) {
      return false;
    }
    subscribers.unsubscribe(account);
    byAccount.remove(login.account());
    return true;
  }

  Collection<LocalClient> loggedIn() {
    return List.copyOf(loggedIn);
  }

  /// Returns true if no connection is logged in.
  boolean isEmpty() {
    return loggedIn.isEmpty();
  }

  Collection<Long> accountsOnline() {
    return List.copyOf(byAccount.keySet());
  }

  /// Sends a resuming connection the events that it missed, from memory, and then starts pushing
  /// new events to it. Returns false if the events in memory do not reach back to the connection's
  /// position, if there are too many, or if the connection's queue is full. `client.position()`
  /// then tells where catch-up must continue.
  boolean goLive(LocalClient client, Login login) {
    List<Long> rooms = state.roomsOf(login.account());
    Set<Party> parties = parties(login.account(), rooms);
    if (!recent.coversAfter(client.position(), parties)) {
      return false;
    }
    List<ChatEvent> missed =
        ErasedTexts.removeFrom(recent.after(client.position(), parties), state);
    Set<Long> hidden = hiddenBy(login.account(), missed);
    EventFilter filter =
        new EventFilter(
            login.account(),
            joined(login.account(), rooms, missed),
            visibility.isExternal(login.account()));
    long size = 0;
    for (ChatEvent event : missed) {
      if (size > ChatEvent.BATCH_SIZE_MAX) {
        return false;
      }
      size += event.size();
      boolean shown = !(event instanceof ChatEvent.MessageSent m && hidden.contains(m.id()));
      if (shown
          && filter.accepts(event)
          && visibility.receives(login.account(), event)
          && !isFromBlocker(event, login.account())) {
        Optional<SharedEvent> shared = encoder.event(event, login.account());
        if (shared.isPresent() && !client.connection().offer(shared.get())) {
          return false;
        }
      }
      client.sentUpTo(new EventCursor.Position(event.id(), event.part()));
    }
    client.sentUpTo(recent.endAfter(client.position()));
    client.goLive();
    OnlineAccount account = byAccount.get(login.account());
    account.live().add(client);
    onLiveChanged(account);
    subscribers.subscribe(account, rooms);
    return true;
  }

  /// Returns whether `event` is a read receipt of an account that has blocked `receiver`.
  private boolean isFromBlocker(ChatEvent event, long receiver) {
    return event instanceof ChatEvent.ReadMoved read && state.isBlocked(read.account(), receiver);
  }

  /// Replaces the room subscriptions with the memberships in the current state.
  void resubscribe() {
    for (OnlineAccount account : byAccount.values()) {
      cacheKind(account.id());
      subscribers.unsubscribe(account);
      subscribers.subscribe(account, state.roomsOf(account.id()));
    }
  }

  private void onLiveChanged(OnlineAccount account) {
    if (account.live().size() > OWN_CONNECTIONS) {
      crowded.add(account);
    } else {
      crowded.remove(account);
    }
  }

  /// If accounts with many connections take too much time, stops pushing to the further connections
  /// of the account that has the most, and returns them. They must catch up, which is charged to
  /// the account's quota. Call this only between two commands.
  List<LocalClient> shedLoad() {
    if (crowded.isEmpty() || !isOverloaded()) {
      return List.of();
    }
    OnlineAccount account =
        Collections.max(crowded, Comparator.comparingInt(one -> one.live().size()));
    List<LocalClient> behind = new ArrayList<>();
    for (LocalClient client : account.live().stream().skip(OWN_CONNECTIONS).toList()) {
      if (client.fallBehind(recent.endAfter(client.position()))) {
        account.live().remove(client);
        behind.add(client);
      }
    }
    onLiveChanged(account);
    return behind;
  }

  private static Set<Party> parties(long account, List<Long> rooms) {
    Set<Party> parties = new HashSet<>();
    parties.add(Party.ALL_ACCOUNTS);
    parties.add(Party.account(account));
    rooms.forEach(room -> parties.add(Party.room(room)));
    return parties;
  }

  /// Returns when `account` joined each of its rooms, as a map from room id to the id of the
  /// joining command. The command id is 0 if the account joined before the first event in `missed`.
  private static Map<Long, Long> joined(long account, List<Long> rooms, List<ChatEvent> missed) {
    Map<Long, Long> joined = new HashMap<>();
    rooms.forEach(room -> joined.put(room, 0L));
    for (ChatEvent event : missed) {
      if (event instanceof ChatEvent.RoomChanged changed
          && changed.account() == account
          && changed.change().isArrival()) {
        joined.replace(changed.room(), changed.id());
      }
    }
    return joined;
  }

  /// Returns the ids of the messages that `account` has hidden, according to the events in
  /// `missed`. A hidden message is deleted for that account only, and must not be sent to it.
  private static Set<Long> hiddenBy(long account, List<ChatEvent> missed) {
    Set<Long> hidden = new TreeSet<>();
    for (ChatEvent event : missed) {
      if (event instanceof ChatEvent.MessagesDeleted d && d.hidden() && d.account() == account) {
        hidden.addAll(d.messages());
      }
    }
    return hidden;
  }

  /// Pushes the events of one command.
  void deliver(List<ChatEvent> events) {
    for (ChatEvent event : events) {
      recent.add(event);
      beforePush(event);
      pushToAudience(event);
      if (event instanceof ChatEvent.RoomChanged changed) {
        afterPush(changed);
      }
    }
  }

  /// Updates the earlier events in memory, the cached names and the subscriptions.
  private void beforePush(ChatEvent event) {
    switch (event) {
      case ChatEvent.MessageEdited e ->
          recent.revise(e.message(), sent -> sent.withText(e.text(), e.edited()));
      case ChatEvent.MessagesDeleted d when !d.hidden() ->
          d.messages().forEach(id -> recent.revise(id, ChatEvent.MessageSent::asTombstone));
      case ChatEvent.FilesRemoved e ->
          recent.revise(e.message(), sent -> sent.withFilesRemoved(e.files()));
      case ChatEvent.RoomChanged c -> {
        if (!c.change().isDeparture()) {
          cacheRoom(c.room());
        }
        if (c.change().isArrival() && byAccount.containsKey(c.account())) {
          subscribers.enter(byAccount.get(c.account()), c.room());
        }
      }
      case ChatEvent.Renamed r -> {
        state.account(r.account()).ifPresent(nameCache::onRenamed);
        state.room(r.room()).ifPresent(room -> nameCache.onRenamed(r.id(), r.oldName(), room));
      }
      case ChatEvent.TokensRevoked t when t.deleted() -> {
        nameCache.markDeleted(t.account());
        nameCache.removeGuest(t.account());
        state.account(t.account()).ifPresent(nameCache::onRenamed);
      }
      case ChatEvent _ -> {}
    }
  }

  private void afterPush(ChatEvent.RoomChanged changed) {
    if (changed.change().isDeparture() && byAccount.containsKey(changed.account())) {
      subscribers.leave(byAccount.get(changed.account()), changed.room());
    } else if (changed.change() == ChatEvent.RoomChange.CLOSED) {
      nameCache.evictRoomName(changed.room());
    }
  }

  /// Returns the connections that must be told when `account` comes online or goes offline. These
  /// are the connections that share a room with the account, and the connections that have asked to
  /// watch its username.
  Set<LocalClient> watchersOf(long account, String username) {
    Set<LocalClient> found = new LinkedHashSet<>();
    if (watching.isEmpty()) {
      return found;
    }
    watching.stream()
        .filter(one -> one.connection().protocol().watches(username))
        .filter(one -> visibility.knows(one.connection().accountOrZero(), account))
        .forEach(found::add);
    inRoomsOf(account).stream().filter(watching::contains).forEach(found::add);
    return found;
  }

  /// Returns the live connections in the account's rooms, skipping large rooms.
  Set<LocalClient> inRoomsOf(long account) {
    Set<LocalClient> found = new LinkedHashSet<>();
    subscribers.connectionsIn(state.roomsOf(account), PRESENCE_ROOM_MAX).stream()
        .filter(LocalClient::isLive)
        .forEach(found::add);
    return found;
  }

  /// Notifies the other participants of the conversation that `account` is typing. Reaches only
  /// this server's clients, and skips those whose queue is full.
  void pushTyping(long account, ConversationId conversation) {
    if (conversation.isRoom()) {
      pushTyping(
          account,
          conversation,
          subscribers.connectionsIn(List.of(conversation.roomId()), TYPING_ROOM_MAX));
    } else if (conversation.isDirectOf(account)) {
      long other = conversation.other(account);
      if (!state.isBlocked(other, account)
          && !state.isBlocked(account, other)
          && visibility.knows(other, account)) {
        Optional.ofNullable(byAccount.get(other))
            .filter(online -> online.live().size() <= TYPING_ROOM_MAX)
            .ifPresent(online -> pushTyping(account, conversation, online.live()));
      }
    }
  }

  private void pushTyping(
      long account, ConversationId conversation, Collection<LocalClient> connections) {
    Optional<SharedEvent> shared = Optional.empty();
    for (LocalClient client : connections) {
      long receiver = client.connection().accountOrZero();
      if (client.isLive() && receiver != account) {
        if (shared.isEmpty()) {
          // The same event can be sent to all receivers. A room has the same name for everyone, and
          // in a direct conversation only one account is notified.
          shared = Optional.of(encoder.typing(account, conversation, receiver));
        }
        client.connection().offer(shared.get());
      }
    }
  }

  /// Tells the account's clients on this server that the user has seen the mentions in
  /// `conversation`. Best effort.
  void pushSeen(long account, ConversationId conversation) {
    offerTo(account, () -> new ServerEvent.Seen(encoder.conversationName(conversation, account)));
  }

  /// Sends the new value of a preference to the account's clients on this server. Best effort.
  void pushPreference(long account, String name) {
    offerTo(
        account,
        () -> {
          String stored = new PreferenceNames(state).current(account, name);
          return new ServerEvent.Preference(stored, state.preference(account, stored));
        });
  }

  /// Sends the account's unread mark in a conversation, if it has one, like `pushPreference`.
  void pushUnreadMark(long account, ConversationId conversation) {
    if (byAccount.containsKey(account)) {
      String name = Preferences.UNREAD + encoder.conversationName(conversation, account);
      if (state.preference(account, name).isPresent()) {
        pushPreference(account, name);
      }
    }
  }

  private void offerTo(long account, Supplier<ServerEvent> event) {
    Collection<LocalClient> clients = offeredTo(account);
    if (!clients.isEmpty()) {
      offer(clients, new SharedEvent(event.get()));
    }
  }

  /// Returns the account's connections that get best-effort events now.
  Collection<LocalClient> offeredTo(long account) {
    OnlineAccount online = byAccount.get(account);
    Collection<LocalClient> all = online == null ? List.of() : online.connections();
    return all.size() > OWN_CONNECTIONS && isOverloaded()
        ? all.stream().limit(OWN_CONNECTIONS).toList()
        : all;
  }

  /// Queues a best-effort event.
  void offer(Collection<LocalClient> clients, SharedEvent event) {
    forEach(clients, client -> client.connection().offer(event));
  }

  /// Pushes an event to its audience, and only once to an account that is also in its room.
  private void pushToAudience(ChatEvent event) {
    Collection<OnlineAccount> reached = Set.of();
    for (Party party : event.audience()) {
      if (party.equals(Party.ALL_ACCOUNTS)) {
        toAllAccounts(event);
      } else if (party.isRoom()) {
        reached = subscribers.in(party.id());
        toMembers(event, reached);
      } else {
        OnlineAccount online = byAccount.get(party.id());
        if (online != null && !reached.contains(online) && !isFromBlocker(event, party.id())) {
          push(online, Optional.empty(), () -> encoder.event(event, party.id()));
        }
      }
    }
  }

  private void toAllAccounts(ChatEvent event) {
    Optional<SharedEvent> shared = encoder.event(event, ANY_RECEIVER);
    for (LocalClient client : loggedIn) {
      if (client.isLive() && visibility.receives(client.connection().accountOrZero(), event)) {
        shared.ifPresent(client::push);
      }
    }
  }

  /// Pushes an event to a room's live connections. The event is encoded once for the sender of a
  /// message, and once for all other accounts.
  private void toMembers(ChatEvent event, Collection<OnlineAccount> members) {
    long actor = event instanceof ChatEvent.MessageSent sent ? sent.sender() : ANY_RECEIVER;
    Optional<SharedEvent> others = Optional.empty();
    for (OnlineAccount account : members) {
      if (account.id() == actor) {
        push(account, Optional.empty(), () -> encoder.event(event, actor));
      } else if (visibility.receives(account.id(), event)) {
        others = push(account, others, () -> encoder.event(event, ANY_RECEIVER));
      }
    }
  }

  /// Pushes an event to the account's live connections.
  ///
  /// @param known the encoded event, if an earlier call has encoded it
  /// @return the encoded event, or empty if no connection has needed it yet
  private Optional<SharedEvent> push(
      OnlineAccount account, Optional<SharedEvent> known, Supplier<Optional<SharedEvent>> encode) {
    Collection<LocalClient> live = account.live();
    Optional<SharedEvent> shared = live.isEmpty() ? known : known.or(encode);
    if (shared.isPresent()) {
      forEach(live, client -> client.push(shared.get()));
    }

    return shared;
  }

  /// Delivers an event to `clients`, and times that if they are many.
  private void forEach(Collection<LocalClient> clients, Consumer<LocalClient> deliver) {
    if (clients.size() <= OWN_CONNECTIONS) {
      clients.forEach(deliver);
      return;
    }
    long startNanos = System.nanoTime();
    clients.forEach(deliver);
    long now = System.nanoTime();
    crowdedTime.add(Math.min(now - startNanos, CROWDED_BURST_NANOS), now);
  }

  private boolean isOverloaded() {
    return crowdedTime.waitMs(System.nanoTime()) > 0;
  }

  /// Records whether an account is a guest. An account stops being a guest when its user chooses a
  /// password.
  void setGuest(long account, boolean isGuest) {
    if (isGuest) {
      nameCache.addGuest(account);
    } else {
      nameCache.removeGuest(account);
    }
  }

  /// Returns the account's connections on this server.
  List<LocalClient> connectionsOf(long account) {
    OnlineAccount online = byAccount.get(account);
    return online == null ? List.of() : List.copyOf(online.connections());
  }

  private Optional<Room> cacheRoom(long id) {
    Optional<Room> room = state.room(id);
    room.filter(r -> !r.closed()).ifPresent(nameCache::cacheOpenRoom);
    return room;
  }

  private String accountName(long id) {
    return nameCache
        .cachedAccountName(id)
        .orElseGet(() -> {
          Optional<Account> account = state.account(id);
          account.ifPresent(nameCache::cacheAccount);
          return account.map(Account::username).orElse("?" + id);
        });
  }

  private String roomName(long id) {
    return nameCache
        .cachedRoomName(id)
        .orElseGet(() -> cacheRoom(id).map(Room::name).orElse("#?" + id));
  }
}
