package holdfast.chat;

import holdfast.chat.dedup.DedupEntry;
import holdfast.chat.dedup.DedupFreeze;
import holdfast.chat.model.Account;
import holdfast.chat.model.AccountKind;
import holdfast.chat.model.AdminAction;
import holdfast.chat.model.Attachment;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.ExpiredPrefix;
import holdfast.chat.model.Identity;
import holdfast.chat.model.ImportItem;
import holdfast.chat.model.InviteCode;
import holdfast.chat.model.LoginSession;
import holdfast.chat.model.Message;
import holdfast.chat.model.Message.Reaction;
import holdfast.chat.model.MessageChange;
import holdfast.chat.model.MessageContent;
import holdfast.chat.model.MessageFlag;
import holdfast.chat.model.MessageHeader;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.Profile;
import holdfast.chat.model.Room;
import holdfast.chat.model.Room.RoomBan;
import holdfast.chat.model.Room.RoomMember;
import holdfast.chat.model.RoomOptions;
import holdfast.chat.model.RoomRole;
import holdfast.chat.model.Timelines;
import holdfast.chat.model.Webhook;
import holdfast.util.Check;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The chat tables in memory, for tests and the simulation. Each new row is checked against earlier
/// ones, so a `Check` fails if a command is applied twice, a conversation has a gap, or time goes
/// backwards. Every change can be undone through the journal.
public final class MemoryChatState implements ChatState {
  /// A row of `addMark`.
  public record Mark(long id, long account, ConversationId conversation, long seq) {}

  /// A row of `addMention`.
  public record Mention(long message, long account, ConversationId room, long seq) {}

  private record Place(ConversationId conversation, long seq) {}

  private record Reader(long account, ConversationId conversation) {}

  private record Invitation(long room, long account) {}

  private record BanKey(long room, long account) {}

  private record Block(long account, long blocked) {}

  private record PreferenceName(long account, String name) {}

  private record Saved(long account, long message) {}

  private record Flag(long account, MessageFlag flag, long message) {}

  /// The group of a flag; see `addUnseen`.
  private record FlagGroup(long thread, boolean isNamed) {}

  private record SessionKey(long account, long id) {}

  /// Identifies a former name. Either `account` or `room` is 0.
  private record FormerName(long account, long room, String name) {}

  private record Rename(long id, int part, boolean isRetired) {}

  private record Closing(long id, List<Long> owners) {}

  private final Journal journal;
  private final Map<Invitation, Boolean> invitations = new HashMap<>();
  private final Map<BanKey, RoomBan> bans = new HashMap<>();
  private final Map<Block, Boolean> blocks = new HashMap<>();
  private final Map<PreferenceName, String> preferences = new HashMap<>();
  private final Map<Saved, Boolean> saved = new HashMap<>();
  private final Map<Flag, FlagGroup> flags = new HashMap<>();
  private final Map<SessionKey, LoginSession> sessions = new HashMap<>();
  private final Map<Long, Long> tokenFloors = new HashMap<>();
  private final Map<Digest, InviteCode> codes = new HashMap<>();

  private final Map<Long, Profile> profiles = new HashMap<>();
  private final Map<Digest, Webhook> webhooks = new HashMap<>();
  private final Map<Long, Boolean> administrators = new HashMap<>();
  private final Map<Long, AdminAction> actions = new TreeMap<>();
  private final Map<Long, RoomOptions> roomOptions = new HashMap<>();
  private final Map<Long, ImportItem> importItems = new HashMap<>();
  private final Map<Long, Long> creators = new HashMap<>();
  private final Map<FormerName, Rename> formerNames = new HashMap<>();
  private final Map<Long, Closing> closings = new HashMap<>();
  private final Map<Long, Long> responsibles = new HashMap<>();
  private final Map<Long, PasswordIssuer> passwordIssuers = new HashMap<>();
  private final Map<Long, Long> archivers = new HashMap<>();
  private final Map<Long, Optional<Room.Keeper>> keepers = new HashMap<>();
  private final Map<Long, Boolean> guestsOnly = new HashMap<>();
  private final Map<Long, Boolean> onHold = new HashMap<>();
  private final Map<Long, Map.Entry<Long, String>> deletionReasons = new HashMap<>();
  private Timelines timelines = Timelines.FIRST;
  private DedupFreeze freeze = DedupFreeze.NONE;
  private int commandVersion = 1;
  private long time;
  private long newestId;
  private Optional<String> clusterId = Optional.empty();
  private List<Byte> tokenKey = List.of();
  private final Map<Long, Account> accounts = new TreeMap<>();
  private final Map<String, Long> accountIds = new HashMap<>();
  private final Map<Long, Room> rooms = new TreeMap<>();
  private final Map<String, Long> openRooms = new HashMap<>();
  private final Map<Long, Long> closedAt = new TreeMap<>();
  private final Map<Long, Map<Long, RoomMember>> members = new TreeMap<>();
  private final List<Message> messages = new ArrayList<>();
  private final Map<String, Long> sentFiles = new HashMap<>();
  private final Map<Long, Message> messageById = new HashMap<>();
  private final Map<ConversationId, ExpiredPrefix> expiredPrefixes = new HashMap<>();

  /// The seq of the root of each expired message.
  private final Map<Place, Long> expiredRoots = new HashMap<>();

  private final Map<ConversationId, Long> lastSeqs = new HashMap<>();
  private final Map<Reader, Long> readSeqs = new HashMap<>();

  /// Stays when a member leaves, but then does not count, and is replaced if it returns.
  private final Map<Reader, Long> joinedSeqs = new HashMap<>();

  private final List<Mark> marks = new ArrayList<>();
  private final List<Mention> mentions = new ArrayList<>();
  private final List<MessageChange> changes = new ArrayList<>();
  private final List<ChatEvent.Announced> announcements = new ArrayList<>();
  private final Map<Long, Map<Long, Reaction>> reactions = new TreeMap<>();
  private final List<ChatEvent.RoomChanged> roomEvents = new ArrayList<>();
  private final List<DedupEntry> requests = new ArrayList<>();
  private final Map<Long, Outcome> outcomes = new TreeMap<>();

  public MemoryChatState(Journal journal) {
    this.journal = journal;
  }

  public MemoryChatState() {
    this(new Journal());
  }

  /// Returns a copy of the tables that uses the journal `to`. Neither journal may have an open
  /// transaction.
  public MemoryChatState copy(Journal to) {
    MemoryChatState copy = new MemoryChatState(to);
    copy.time = time;
    copy.newestId = newestId;
    copy.clusterId = clusterId;
    copy.tokenKey = tokenKey;
    copy.accounts.putAll(accounts);
    copy.accountIds.putAll(accountIds);
    copy.rooms.putAll(rooms);
    copy.openRooms.putAll(openRooms);
    copy.closedAt.putAll(closedAt);
    members.forEach((room, rows) -> copy.members.put(room, new TreeMap<>(rows)));
    copy.messages.addAll(messages);
    copy.sentFiles.putAll(sentFiles);
    copy.messageById.putAll(messageById);
    copy.expiredPrefixes.putAll(expiredPrefixes);
    copy.expiredRoots.putAll(expiredRoots);
    copy.lastSeqs.putAll(lastSeqs);
    copy.readSeqs.putAll(readSeqs);
    copy.joinedSeqs.putAll(joinedSeqs);
    copy.marks.addAll(marks);
    copy.mentions.addAll(mentions);
    copy.changes.addAll(changes);
    copy.announcements.addAll(announcements);
    reactions.forEach((message, rows) -> copy.reactions.put(message, new TreeMap<>(rows)));
    copy.roomEvents.addAll(roomEvents);
    copy.requests.addAll(requests);
    copy.outcomes.putAll(outcomes);
    copy.invitations.putAll(invitations);
    copy.bans.putAll(bans);
    copy.blocks.putAll(blocks);
    copy.preferences.putAll(preferences);
    copy.saved.putAll(saved);
    copy.flags.putAll(flags);
    copy.sessions.putAll(sessions);
    copy.tokenFloors.putAll(tokenFloors);
    copy.codes.putAll(codes);
    copy.profiles.putAll(profiles);
    copy.webhooks.putAll(webhooks);
    copy.administrators.putAll(administrators);
    copy.actions.putAll(actions);
    copy.roomOptions.putAll(roomOptions);
    copy.importItems.putAll(importItems);
    copy.creators.putAll(creators);
    copy.formerNames.putAll(formerNames);
    copy.closings.putAll(closings);
    copy.responsibles.putAll(responsibles);
    copy.archivers.putAll(archivers);
    copy.keepers.putAll(keepers);
    copy.guestsOnly.putAll(guestsOnly);
    copy.onHold.putAll(onHold);
    copy.deletionReasons.putAll(deletionReasons);
    copy.timelines = timelines;
    copy.freeze = freeze;
    copy.commandVersion = commandVersion;
    return copy;
  }

  /// Returns all tables that must be equal on servers that applied the same commands.
  public List<Object> tables() {
    return List.of(
        time,
        clusterId,
        tokenKey,
        accounts,
        rooms,
        closedAt,
        members,
        messages,
        expiredPrefixes,
        marks,
        mentions,
        changes,
        reactions,
        roomEvents,
        requests,
        outcomes,
        announcements,
        invitations,
        bans,
        blocks,
        preferences,
        saved,
        flags,
        sessions,
        tokenFloors,
        codes,
        profiles,
        webhooks,
        administrators,
        actions,
        roomOptions,
        importItems,
        creators,
        formerNames,
        closings,
        responsibles,
        archivers,
        keepers,
        guestsOnly,
        onHold,
        deletionReasons,
        timelines,
        freeze,
        commandVersion);
  }

  /// Counts the room's messages after `seq` that mention `account`, excluding deleted and hidden
  /// ones.
  public long mentionsAfter(long account, ConversationId room, long seq) {
    return mentions.stream()
        .filter(row -> row.account() == account || row.account() == ALL_MEMBERS)
        .filter(row -> row.room().equals(room) && row.seq() > seq)
        .filter(row -> !existing(messageById, row.message()).deleted())
        .filter(row -> !isHidden(account, room, row.seq()))
        .map(Mention::message)
        .distinct()
        .count();
  }

  /// Returns the members that a message notified individually, in ascending order, or none if it is
  /// deleted.
  public List<Long> notified(Message message) {
    return mentions.stream()
        .filter(row ->
            row.message() == message.id() && row.account() != ALL_MEMBERS && !message.deleted())
        .map(Mention::account)
        .toList();
  }

  @Override
  public long threadRoot(ConversationId conversation, long seq) {
    return messages.reversed().stream()
        .filter(message -> message.seq() == seq && message.conversation().equals(conversation))
        .findFirst()
        .flatMap(Message::replyToSeq)
        .map(parent -> threadRoot(conversation, parent))
        .orElse(expiredRoots.getOrDefault(new Place(conversation, seq), seq));
  }

  /// Returns the changes to messages, in log order.
  public List<MessageChange> changes() {
    return List.copyOf(changes);
  }

  /// Returns the stored messages, in log order.
  public List<Message> messages() {
    return List.copyOf(messages);
  }

  /// Changes the cluster id, as a restore does.
  public void restoredAs(String id) {
    clusterId = Optional.of(id);
  }

  public Optional<String> clusterId() {
    return clusterId;
  }

  @Override
  public List<Long> accountsIn(long room) {
    return List.copyOf(rowsOf(members, room).keySet());
  }

  @Override
  public long time() {
    return time;
  }

  @Override
  public void setTime(long newTime) {
    long before = time;
    Check.that(newTime > before, "time goes from %d to %d", before, newTime);
    time = newTime;
    journal.recordUndo(() -> time = before);
  }

  @Override
  public void setClusterIdentity(String id, byte[] key) {
    Check.that(clusterId.isEmpty(), "cluster %s is bootstrapped again as %s", clusterId, id);
    List<Byte> bytes = new ArrayList<>();
    for (byte b : key) {
      bytes.add(b);
    }
    clusterId = Optional.of(id);
    tokenKey = bytes;
    journal.recordUndo(() -> {
      clusterId = Optional.empty();
      tokenKey = List.of();
    });
  }

  @Override
  public Optional<Account> account(long id) {
    return Optional.ofNullable(accounts.get(id));
  }

  @Override
  public Optional<Account> accountNamed(String username) {
    return Optional.ofNullable(accountIds.get(username)).map(accounts::get);
  }

  @Override
  public boolean isUsernameTaken(String username) {
    return accountIds.containsKey(username)
        || formerNames.keySet().stream().anyMatch(former -> former.name().equals(username));
  }

  @Override
  public List<String> accountAliases(long account) {
    return aliases(account, 0);
  }

  @Override
  public List<String> roomAliases(long room) {
    return aliases(0, room);
  }

  private List<String> aliases(long account, long room) {
    return formerNames.keySet().stream()
        .filter(former -> former.account() == account && former.room() == room)
        .filter(former -> !formerNames.get(former).isRetired())
        .sorted(Comparator.comparingLong(former -> formerNames.get(former).id()))
        .map(FormerName::name)
        .toList();
  }

  @Override
  public void renameAccount(long id, int part, long account, String newName) {
    Account old = existing(accounts, account);
    rename(
        new FormerName(account, 0, old.username()),
        new Rename(id, part, false),
        newName,
        accountIds);
    put(
        accounts,
        account,
        new Account(
            account,
            newName,
            old.passwordHash(),
            old.generation(),
            old.created(),
            old.lastSeen(),
            old.deleted(),
            old.disabled(),
            old.reset(),
            old.uninvited(),
            old.identity(),
            old.kind()));
  }

  @Override
  public void renameRoom(long id, int part, long room, String newName) {
    Room old = existing(rooms, room);
    Check.that(!old.closed(), "%s is closed", old);
    rename(new FormerName(0, room, old.name()), new Rename(id, part, false), newName, openRooms);
    put(rooms, room, new Room(room, newName, old.topic(), old.isPrivate(), false, old.pins()));
  }

  private void rename(FormerName former, Rename rename, String newName, Map<String, Long> ids) {
    Check.that(commandVersion >= Command.VERSION_1_6, "renames need command version 6");
    FormerName reused = new FormerName(former.account(), former.room(), newName);
    if (formerNames.containsKey(reused)) {
      remove(formerNames, reused);
    } else {
      insert(ids, newName, former.account() + former.room());
    }
    insert(formerNames, former, rename);
  }

  @Override
  public void setLastOwners(long room, long id, List<Long> owners) {
    put(closings, room, new Closing(id, List.copyOf(owners)));
  }

  @Override
  public Optional<List<Long>> lastOwners(String name) {
    return rooms.values().stream()
        .filter(room ->
            room.closed()
                && (room.name().equals(name)
                    || formerNames.containsKey(new FormerName(0, room.id(), name))))
        .filter(room -> closing(room.id()).id() > 0)
        .max(
            Comparator.comparingLong((Room room) -> closing(room.id()).id())
                .thenComparingLong(Room::id))
        .filter(Room::isPrivate)
        .map(room -> closing(room.id()).owners());
  }

  /// Returns how a room was closed. If that was before command version 6, derives it like the
  /// migration.
  private Closing closing(long room) {
    return Optional.ofNullable(closings.get(room))
        .or(() ->
            roomEvents.stream()
                .filter(
                    event -> event.room() == room && event.change() == ChatEvent.RoomChange.CLOSED)
                .findFirst()
                .filter(_ ->
                    roomEvents.stream()
                        .anyMatch(event -> event.room() == room && event.change().isArrival()))
                .map(event ->
                    new Closing(
                        event.id(), event.account() == 0 ? List.of() : List.of(event.account()))))
        .orElse(new Closing(0, List.of()));
  }

  @Override
  public void movePreferenceOfMembers(long room, String from, String to) {
    for (long account : accountsIn(room)) {
      preference(account, from).ifPresent(value -> setPreference(account, to, value));
      removePreference(account, from);
    }
  }

  @Override
  public void hideRoomAliases(long room) {
    for (String alias : roomAliases(room)) {
      FormerName former = new FormerName(0, room, alias);
      Rename rename = formerNames.get(former);
      put(formerNames, former, new Rename(rename.id(), rename.part(), true));
    }
  }

  @Override
  public void retireAliases(long account) {
    for (String alias : accountAliases(account)) {
      FormerName former = new FormerName(account, 0, alias);
      Rename rename = formerNames.get(former);
      put(formerNames, former, new Rename(rename.id(), rename.part(), true));
      remove(accountIds, alias);
    }
  }

  @Override
  public Optional<Account> accountOf(Identity identity) {
    return accounts.values().stream()
        .filter(account -> account.identity().equals(Optional.of(identity)))
        .findFirst();
  }

  @Override
  public void addAccount(Account account) {
    advanceTo(account.id());
    insert(accounts, account.id(), account);
    insert(accountIds, account.username(), account.id());
  }

  @Override
  public void setCreator(long bot, long creator) {
    insert(creators, bot, creator);
  }

  @Override
  public void setResponsible(long bot, long responsible) {
    put(responsibles, bot, responsible);
  }

  /// The issuer of the password that the account had then.
  private record PasswordIssuer(long issuer, String passwordHash) {}

  @Override
  public void setBotPasswordIssuer(long bot, long issuer) {
    put(passwordIssuers, bot, new PasswordIssuer(issuer, active(bot).passwordHash()));
  }

  @Override
  public boolean hasBotPasswordIssuer(long account) {
    return passwordIssuers.containsKey(account)
        && passwordIssuers.get(account).passwordHash().equals(accounts.get(account).passwordHash());
  }

  @Override
  public List<Long> botsWithPasswordFrom(long administrator) {
    return passwordIssuers.keySet().stream()
        .filter(bot -> passwordIssuers.get(bot).issuer() == administrator)
        .filter(this::hasBotPasswordIssuer)
        .sorted()
        .toList();
  }

  @Override
  public List<Long> botsOf(long account) {
    return responsibles.keySet().stream()
        .filter(bot -> responsibles.get(bot) == account && !accounts.get(bot).isDeleted())
        .sorted()
        .toList();
  }

  @Override
  public List<Long> roomsKeptBy(long account) {
    return keepers.keySet().stream()
        .filter(room ->
            closedAt(room) == 0 && keeper(room).filter(one -> one.account() == account).isPresent())
        .sorted()
        .toList();
  }

  @Override
  public void setArchiver(long room, long account) {
    put(archivers, room, account);
  }

  @Override
  public int createdCount(long account, AccountLimit limit) {
    Stream<Long> createdBy =
        switch (limit) {
          case ARCHIVED_ROOMS -> archivers.values().stream();
          case KEPT_ROOMS ->
              keepers.keySet().stream()
                  .filter(room -> closedAt(room) == 0 && memberCount(room) == 0)
                  .filter(room -> archivers.getOrDefault(room, 0L) == 0)
                  .flatMap(room -> keeper(room).stream())
                  .filter(keeper -> keeper.role() == RoomRole.OWNER)
                  .map(Room.Keeper::account);
          case BANS -> bans.values().stream().map(RoomBan::by);
          case BOTS -> creators.values().stream();
          case INVITE_CODES ->
              codes.values().stream().filter(code -> code.until() > time).map(InviteCode::by);
          case WEBHOOKS ->
              webhooks.values().stream().filter(webhook -> !webhook.isRevoked()).map(Webhook::by);
        };
    return (int) createdBy.filter(by -> by == account).count();
  }

  @Override
  public boolean hasLinkedAccount() {
    return accounts.values().stream().anyMatch(account -> account.isSso() && !account.isDisabled());
  }

  @Override
  public boolean hasAccounts() {
    return !accounts.isEmpty();
  }

  @Override
  public boolean hasPasswords() {
    return accounts.values().stream().anyMatch(account -> !account.passwordHash().isEmpty());
  }

  @Override
  public List<Long> guests() {
    return accounts.values().stream().filter(Account::isGuest).map(Account::id).toList();
  }

  @Override
  public void freeName(long account, String newName) {
    Account old = existing(accounts, account);
    Check.that(old.isDeleted(), "%s is not deleted", old);
    remove(accountIds, old.username());
    insert(accountIds, newName, account);
    put(
        accounts,
        account,
        new Account(
            account,
            newName,
            "",
            old.generation(),
            old.created(),
            old.lastSeen(),
            old.deleted(),
            old.disabled(),
            0,
            old.uninvited(),
            Optional.empty(),
            old.kind()));
    removeBlocksAgainst(account);
  }

  @Override
  public void setGeneration(long account, long generation) {
    Account old = existing(accounts, account);
    Check.that(generation > old.generation(), "%s gets generation %d", old, generation);
    change(old, old.passwordHash(), generation, old.lastSeen(), old.disabled(), old.reset());
  }

  @Override
  public void setLastSeen(long account, long seen) {
    Account old = active(account);
    Check.that(seen >= old.lastSeen(), "%s was last seen at %d", old, seen);
    change(old, old.passwordHash(), old.generation(), seen, old.disabled(), old.reset());
  }

  @Override
  public void setPassword(long account, String passwordHash) {
    resetPassword(account, passwordHash, 0);
  }

  @Override
  public void resetPassword(long account, String passwordHash, long reset) {
    if (passwordIssuers.containsKey(account)) {
      remove(passwordIssuers, account);
    }
    Account old = active(account);
    change(old, passwordHash, old.generation(), old.lastSeen(), old.disabled(), reset);
  }

  @Override
  public void setDisabled(long account, long disabled) {
    Account old = active(account);
    Check.that(old.isDisabled() != disabled > 0, "%s is disabled at %d", old, disabled);
    change(old, old.passwordHash(), old.generation(), old.lastSeen(), disabled, old.reset());
  }

  private void change(
      Account old, String passwordHash, long generation, long seen, long disabled, long reset) {
    put(
        accounts,
        old.id(),
        new Account(
            old.id(),
            old.username(),
            passwordHash,
            generation,
            old.created(),
            seen,
            old.deleted(),
            disabled,
            reset,
            old.uninvited(),
            old.identity().filter(_ -> passwordHash.equals(old.passwordHash())),
            old.kind()));
  }

  @Override
  public void setKind(long account, AccountKind kind) {
    Check.that(commandVersion() >= Command.VERSION_1_6, "kinds need command version 6");
    put(accounts, account, active(account).withKind(kind));
  }

  @Override
  public void setInvited(long account) {
    Account old = active(account);
    put(
        accounts,
        account,
        new Account(
            account,
            old.username(),
            old.passwordHash(),
            old.generation(),
            old.created(),
            old.lastSeen(),
            old.deleted(),
            old.disabled(),
            old.reset(),
            false,
            old.identity(),
            old.kind()));
  }

  @Override
  public void setIdentity(long account, Identity identity) {
    Account old = active(account);
    put(
        accounts,
        account,
        new Account(
            account,
            old.username(),
            Account.SSO_PASSWORD_HASH,
            old.generation(),
            old.created(),
            old.lastSeen(),
            old.deleted(),
            old.disabled(),
            0,
            old.uninvited(),
            Optional.of(identity),
            old.kind()));
  }

  @Override
  public void addAnnouncement(ChatEvent.Announced announcement, long by, long until) {
    advanceTo(announcement.id());
    append(announcements, announcement);
  }

  /// Returns the announcements, in log order.
  public List<ChatEvent.Announced> announcements() {
    return List.copyOf(announcements);
  }

  @Override
  public void deleteAccount(long account, long deleted) {
    Account old = active(account);
    Check.that(roomsOf(account).isEmpty(), "%s is deleted while it is still in rooms", old);
    put(
        accounts,
        account,
        new Account(
            old.id(),
            old.username(),
            "",
            old.generation(),
            old.created(),
            old.lastSeen(),
            deleted,
            old.disabled(),
            0,
            old.uninvited(),
            Optional.empty(),
            old.kind()));
    removeAllOf(account);
  }

  private Account active(long account) {
    Account found = existing(accounts, account);
    Check.that(!found.isDeleted(), "%s is deleted", found);
    return found;
  }

  @Override
  public Optional<Room> room(long id) {
    return Optional.ofNullable(rooms.get(id));
  }

  @Override
  public Optional<Room> roomNamed(String name) {
    return Optional.ofNullable(openRooms.get(name)).map(rooms::get);
  }

  @Override
  public void addRoom(Room room) {
    Check.that(!room.closed(), "%s is closed from the start", room);
    advanceTo(room.id());
    insert(rooms, room.id(), room);
    insert(openRooms, room.name(), room.id());
    insert(members, room.id(), new TreeMap<>());
  }

  @Override
  public void closeRoom(long id, long now) {
    checkNotOnHold(ConversationId.room(id));
    Room old = existing(rooms, id);
    Check.that(!old.closed() && rowsOf(members, id).isEmpty(), "%s is closed", old);
    put(rooms, id, new Room(id, old.name(), old.topic(), old.isPrivate(), true, old.pins()));
    remove(openRooms, old.name());
    formerNames.keySet().stream()
        .filter(former -> former.room() == id)
        .forEach(former -> remove(openRooms, former.name()));
    insert(closedAt, id, now);
    removeAllFrom(id);
  }

  @Override
  public long closedAt(long room) {
    return closedAt.getOrDefault(room, 0L);
  }

  @Override
  public Optional<Room.Keeper> keeper(long room) {
    return keepers.getOrDefault(room, Optional.empty());
  }

  @Override
  public void setKeeper(long room, Optional<Room.Keeper> keeper) {
    put(keepers, room, keeper);
  }

  @Override
  public boolean isOnHold(ConversationId conversation) {
    return conversation.isRoom() && onHold.getOrDefault(conversation.roomId(), false);
  }

  /// Fails a rule that removes or replaces content despite a hold, in any test or simulation.
  private void checkNotOnHold(ConversationId conversation) {
    Check.that(!isOnHold(conversation), "%s is changed despite its hold", conversation);
  }

  @Override
  public void setOnHold(long room, boolean isOnHold) {
    put(onHold, room, isOnHold);
  }

  @Override
  public boolean isGuestsOnly(long room) {
    return guestsOnly.getOrDefault(room, false);
  }

  @Override
  public void setGuestsOnly(long room, boolean isGuestsOnly) {
    put(guestsOnly, room, isGuestsOnly);
  }

  @Override
  public boolean wasPrivate(String name) {
    return rooms.values().stream()
        .filter(room -> room.closed() && room.name().equals(name))
        .max(Comparator.comparingLong(Room::id))
        .filter(Room::isPrivate)
        .isPresent();
  }

  @Override
  public void setTopic(long id, String topic) {
    checkNotOnHold(ConversationId.room(id));
    Room old = existing(rooms, id);
    put(rooms, id, new Room(id, old.name(), topic, old.isPrivate(), old.closed(), old.pins()));
  }

  @Override
  public void setPrivate(long id, boolean isPrivate) {
    Room old = existing(rooms, id);
    put(rooms, id, new Room(id, old.name(), old.topic(), isPrivate, old.closed(), old.pins()));
  }

  @Override
  public void setPins(long id, List<Long> seqs) {
    Room old = existing(rooms, id);
    put(rooms, id, new Room(id, old.name(), old.topic(), old.isPrivate(), old.closed(), seqs));
  }

  @Override
  public Optional<RoomMember> member(long room, long account) {
    return Optional.ofNullable(rowsOf(members, room).get(account));
  }

  @Override
  public void addMember(RoomMember member) {
    advanceTo(member.joined());
    existing(accounts, member.account());
    Check.that(!existing(rooms, member.room()).closed(), "%s joins a closed room", member);
    insert(existing(members, member.room()), member.account(), member);
  }

  @Override
  public void setJoinedSeq(long room, long account, long seq) {
    existing(existing(members, room), account);
    put(joinedSeqs, new Reader(account, ConversationId.room(room)), seq);
  }

  @Override
  public void removeMember(long room, long account) {
    remove(existing(members, room), account);
  }

  @Override
  public List<RoomMember> removeMembers(long room) {
    List<RoomMember> removed = List.copyOf(rowsOf(members, room).values());
    removed.forEach(member -> removeMember(room, member.account()));
    return removed;
  }

  @Override
  public void setRole(long room, long account, RoomRole role) {
    RoomMember old = existing(existing(members, room), account);
    put(rowsOf(members, room), account, new RoomMember(room, account, role, old.joined()));
  }

  @Override
  public int memberCount(long room) {
    return rowsOf(members, room).size();
  }

  @Override
  public Optional<RoomMember> firstMember(long room, RoomRole role, Predicate<RoomMember> filter) {
    return rowsOf(members, room).values().stream()
        .filter(member -> member.role() == role && filter.test(member))
        .min(Comparator.comparingLong(RoomMember::joined).thenComparingLong(RoomMember::account));
  }

  @Override
  public Optional<RoomMember> successor(long room, long leaving) {
    return rowsOf(members, room).values().stream()
        .filter(member -> member.account() != leaving)
        .min(
            Comparator.comparing((RoomMember member) -> accounts.get(member.account()).isGuest())
                .thenComparing(Comparator.comparing(RoomMember::role).reversed())
                .thenComparingLong(RoomMember::joined));
  }

  @Override
  public List<Long> roomsOf(long account) {
    return members.keySet().stream().filter(room -> member(room, account).isPresent()).toList();
  }

  @Override
  public boolean shareRoom(long account, long other) {
    return roomsOf(account).stream().anyMatch(room -> member(room, other).isPresent());
  }

  @Override
  public int roomCount(long account) {
    return roomsOf(account).size();
  }

  @Override
  public Optional<MessageHeader> messageHeader(long id) {
    return message(id).map(Message::header);
  }

  @Override
  public Optional<Message> message(long id) {
    return Optional.ofNullable(messageById.get(id));
  }

  @Override
  public long lastSeq(ConversationId conversation) {
    return lastSeqs.getOrDefault(conversation, 0L);
  }

  @Override
  public void addMessage(Message message) {
    Check.that(
        message.seq() == lastSeq(message.conversation()) + 1 && message.time() == time,
        "%s after seq %d at %d",
        message,
        lastSeq(message.conversation()),
        time);
    advanceTo(message.id());
    append(messages, message);
    insert(messageById, message.id(), message);
    Attachment.stored(message.files()).forEach(file -> insert(sentFiles, file.id(), message.id()));
    put(lastSeqs, message.conversation(), message.seq());
    put(readSeqs, new Reader(message.sender(), message.conversation()), message.seq());
    addDedupEntry(DedupEntry.of(message.id(), message.time(), message.request()));
  }

  @Override
  public void addMention(long message, long account, ConversationId room, long seq) {
    Check.that(
        existing(messageById, message).seq() == seq
            && (account == ALL_MEMBERS || member(room.roomId(), account).isPresent()),
        "message %d mentions account %d",
        message,
        account);
    advanceTo(message);
    append(mentions, new Mention(message, account, room, seq));
  }

  @Override
  public Optional<Long> lastMentionOfAll(ConversationId room) {
    return mentions.reversed().stream()
        .filter(row -> row.account() == ALL_MEMBERS && row.room().equals(room))
        .map(Mention::message)
        .findFirst();
  }

  @Override
  public void editMessage(long message, String text, long edited) {
    Message old = existing(messageById, message);
    Check.that(!old.deleted() && edited == time, "%s is edited at %d", old, edited);
    revise(old, old.content().with(text, old.files()), edited, false);
  }

  @Override
  public Optional<Message> messageAt(ConversationId conversation, long seq) {
    return messages.stream()
        .filter(one -> one.seq() == seq && one.conversation().equals(conversation))
        .findFirst()
        .flatMap(one -> message(one.id()));
  }

  @Override
  public boolean isFileSent(String id) {
    return sentFiles.containsKey(id);
  }

  @Override
  public Optional<Message> messageWithFile(String id) {
    return Optional.ofNullable(sentFiles.get(id)).flatMap(this::message);
  }

  @Override
  public void setFiles(long message, List<Attachment> files) {
    Message old = existing(messageById, message);
    revise(old, old.content().with(old.text(), files), old.edited(), old.deleted());
  }

  private void revise(Message old, MessageContent content, long edited, boolean deleted) {
    checkNotOnHold(old.conversation());
    replace(
        new Message(
            old.id(),
            old.conversation(),
            old.seq(),
            old.sender(),
            old.time(),
            content,
            old.replyTo(),
            old.replyToSeq(),
            old.request(),
            edited,
            deleted,
            old.toAll(),
            old.originalTime()));
  }

  @Override
  public void deleteMessage(long message) {
    Message old = existing(messageById, message);
    Check.that(!old.deleted(), "%s is deleted twice", old);
    revise(old, old.content().with("", List.of()), 0, true);
    if (reactions.containsKey(message)) {
      remove(reactions, message);
    }
  }

  @Override
  public void addDeletionReason(long message, long account, String reason) {
    insert(deletionReasons, message, Map.entry(account, reason));
  }

  /// Leaves the announcements, because [#isAnnouncementErased] follows from the author's name.
  @Override
  public void eraseEventTexts(long account) {
    adminActions().stream()
        .filter(action -> action.by() == account && action.kind() == AdminAction.Kind.ANNOUNCE)
        .forEach(action -> setAdminActionDetail(action.id(), ""));
    removeAll(
        deletionReasons,
        message ->
            deletionReasons.get(message).getKey() == account
                && !isOnHold(existing(messageById, message).conversation()));
    for (int i = 0; i < roomEvents.size(); i++) {
      int at = i;
      ChatEvent.RoomChanged event = roomEvents.get(at);
      if (event.by() == account
          && event.detail() instanceof RoomChangeDetail.Reason
          && !isOnHold(ConversationId.room(event.room()))) {
        roomEvents.set(at, event.with(new RoomChangeDetail.None()));
        journal.recordUndo(() -> roomEvents.set(at, event));
      }
    }
  }

  @Override
  public void purgeMessage(long message) {
    Message old = existing(messageById, message);
    checkNotOnHold(old.conversation());
    int at = Collections.binarySearch(messages, old, Comparator.comparingLong(Message::id));
    messages.remove(at);
    journal.recordUndo(() -> messages.add(at, old));
    remove(messageById, message);
    if (deletionReasons.containsKey(message)) {
      remove(deletionReasons, message);
    }
    if (reactions.containsKey(message)) {
      remove(reactions, message);
    }
  }

  @Override
  public ExpiredPrefix expired(ConversationId conversation) {
    return expiredPrefixes.getOrDefault(conversation, ExpiredPrefix.NONE);
  }

  @Override
  public void expireMessage(Message message) {
    insert(
        expiredRoots,
        new Place(message.conversation(), message.seq()),
        threadRoot(message.conversation(), message.seq()));
    purgeMessage(message.id());
  }

  @Override
  public void setExpired(ChatEvent.Expired event, long message) {
    Check.that(event.seq() > expired(event.conversation()).seq(), "%s extends nothing", event);
    put(expiredPrefixes, event.conversation(), new ExpiredPrefix(event.seq(), message));
  }

  private void replace(Message message) {
    int at = Collections.binarySearch(messages, message, Comparator.comparingLong(Message::id));
    Message old = messages.set(at, message);
    journal.recordUndo(() -> messages.set(at, old));
    put(messageById, message.id(), message);
  }

  @Override
  public void addChange(MessageChange change) {
    advanceTo(change.id());
    if (!changes.isEmpty()) {
      MessageChange last = changes.getLast();
      Check.that(
          change.id() > last.id() || change.part() == last.part() + 1, "%s after %s", change, last);
    }
    append(changes, change);
  }

  @Override
  public boolean isHidden(long account, ConversationId conversation, long seq) {
    return hidden(account, conversation).anyMatch(change -> change.seq() == seq);
  }

  @Override
  public int hiddenCount(long account, ConversationId conversation) {
    return (int) hidden(account, conversation).count();
  }

  private Stream<MessageChange> hidden(long account, ConversationId conversation) {
    return changes.stream()
        .filter(change -> change.kind() == MessageChange.Kind.HIDDEN)
        .filter(
            change -> change.account() == account && change.conversation().equals(conversation));
  }

  @Override
  public List<Reaction> reactions(long message) {
    return List.copyOf(reactionsTo(message).values());
  }

  private Map<Long, Reaction> reactionsTo(long message) {
    return Objects.requireNonNullElseGet(reactions.get(message), TreeMap::new);
  }

  @Override
  public void addReaction(Reaction reaction) {
    Check.that(
        !existing(messageById, reaction.message()).deleted(),
        "%s refers to a deleted message",
        reaction);
    Map<Long, Reaction> rows = reactionsTo(reaction.message());
    if (rows.isEmpty()) {
      put(reactions, reaction.message(), rows);
    }
    insert(rows, reaction.id(), reaction);
  }

  @Override
  public void removeReaction(Reaction reaction) {
    checkNotOnHold(existing(messageById, reaction.message()).conversation());
    Map<Long, Reaction> rows = existing(reactions, reaction.message());
    remove(rows, reaction.id());
    if (rows.isEmpty()) {
      remove(reactions, reaction.message());
    }
  }

  @Override
  public long readSeq(long account, ConversationId conversation) {
    Reader reader = new Reader(account, conversation);
    boolean isMember = conversation.isRoom() && member(conversation.roomId(), account).isPresent();
    long floor =
        Math.max(isMember ? joinedSeqs.getOrDefault(reader, 0L) : 0, expired(conversation).seq());
    return Math.max(readSeqs.getOrDefault(reader, 0L), floor);
  }

  @Override
  public void addMark(long id, long account, ConversationId conversation, long seq) {
    Check.that(
        seq > readSeq(account, conversation) && seq <= lastSeq(conversation),
        "account %d reads up to %d of %s",
        account,
        seq,
        conversation);
    Check.that(marks.stream().noneMatch(mark -> mark.id() == id), "command %d has two marks", id);
    advanceTo(id);
    append(marks, new Mark(id, account, conversation, seq));
    put(readSeqs, new Reader(account, conversation), seq);
  }

  @Override
  public void addRoomEvent(ChatEvent.RoomChanged event) {
    advanceTo(event.id());
    if (!roomEvents.isEmpty()) {
      ChatEvent.RoomChanged last = roomEvents.getLast();
      Check.that(
          event.id() > last.id() || event.part() == last.part() + 1, "%s after %s", event, last);
    }
    append(roomEvents, event);
  }

  @Override
  public SortedMap<Long, Long> inviters(long room) {
    SortedMap<Long, Long> inviters = new TreeMap<>();
    roomEvents.stream()
        .filter(event -> event.room() == room && event.change() == ChatEvent.RoomChange.INVITED)
        .forEach(event -> inviters.put(event.account(), event.by()));
    inviters.keySet().retainAll(invitees(room));
    return inviters;
  }

  @Override
  public List<Long> accountsWithOneTimePassword() {
    return accounts.values().stream()
        .filter(account -> account.reset() > Account.RESET_REVOKED)
        .map(Account::id)
        .sorted()
        .toList();
  }

  @Override
  public boolean wasKickedSince(long id, long room, long account) {
    return roomEvents.stream()
        .filter(event -> event.id() > id && event.room() == room && event.account() == account)
        .anyMatch(event -> event.change() == ChatEvent.RoomChange.KICKED);
  }

  @Override
  public void addRequest(DedupEntry request, Outcome outcome) {
    Check.that(
        outcome.id() == request.id() && !(outcome instanceof Outcome.Sent),
        "%s is remembered for %s",
        outcome,
        request);
    advanceTo(request.id());
    insert(outcomes, request.id(), outcome);
    addDedupEntry(request);
  }

  @Override
  public Optional<Outcome> requestOutcome(long id) {
    return Optional.ofNullable(outcomes.get(id));
  }

  @Override
  public long newestRequests(long since, int limit, Consumer<DedupEntry> into) {
    int from = requests.size();
    while (from > 0 && requests.size() - from < limit && requests.get(from - 1).time() >= since) {
      from--;
    }
    requests.subList(from, requests.size()).forEach(into);
    return Math.max(from == 0 ? 0 : requests.get(from - 1).id(), cleared().upTo());
  }

  @Override
  public long lastRequestBefore(long before, long after, int limit) {
    return requests.stream()
        .filter(request -> request.id() > after && outcomes.containsKey(request.id()))
        .limit(limit)
        .filter(request -> request.time() < before)
        .mapToLong(DedupEntry::id)
        .max()
        .orElse(after);
  }

  @Override
  public void clearRows(long after, long upTo) {
    Set<Long> gone = new HashSet<>(outcomes.keySet());
    gone.removeIf(id -> id <= after || id > upTo);
    roomEvents.forEach(event -> gone.remove(event.id()));
    removeAll(outcomes, gone::contains);
    removeRows(requests, request -> gone.contains(request.id()));
    Map<Reader, Mark> newest = new HashMap<>();
    marks.stream()
        .filter(mark -> mark.id() <= upTo)
        .forEach(mark -> newest.put(new Reader(mark.account(), mark.conversation()), mark));
    removeRows(marks, mark -> mark.id() <= upTo && !newest.containsValue(mark));
  }

  /// Returns the read marks, oldest first.
  public List<Mark> marks() {
    return List.copyOf(marks);
  }

  private <T> void removeRows(List<T> table, Predicate<T> which) {
    List<T> before = List.copyOf(table);
    table.removeIf(which);
    journal.recordUndo(() -> {
      table.clear();
      table.addAll(before);
    });
  }

  private void addDedupEntry(DedupEntry request) {
    if (!requests.isEmpty()) {
      DedupEntry last = requests.getLast();
      Check.that(
          request.id() > last.id() && request.time() >= last.time(), "%s after %s", request, last);
    }
    append(requests, request);
  }

  /// Checks that rows are appended in log order. An id below the newest one means that a command
  /// was applied twice.
  private void advanceTo(long id) {
    long before = newestId;
    Check.that(id >= before, "a row of command %d after one of %d", id, before);
    newestId = id;
    journal.recordUndo(() -> newestId = before);
  }

  @Override
  public Timelines timelines() {
    return timelines;
  }

  @Override
  public void addTimeline(long id) {
    Timelines before = timelines;
    timelines = timelines.with(id);
    journal.recordUndo(() -> timelines = before);
  }

  @Override
  public DedupFreeze dedupFreeze() {
    return freeze;
  }

  @Override
  public void setDedupFreeze(DedupFreeze newFreeze) {
    DedupFreeze before = freeze;
    freeze = newFreeze;
    journal.recordUndo(() -> freeze = before);
  }

  @Override
  public int commandVersion() {
    return commandVersion;
  }

  @Override
  public void setCommandVersion(int version) {
    int before = commandVersion;
    Check.that(version > before, "command version %d after %d", version, before);
    commandVersion = version;
    journal.recordUndo(() -> commandVersion = before);
    if (before < Command.VERSION_1_5 && version >= Command.VERSION_1_5) {
      // As the migration to schema version 5 does.
      rooms.values().stream()
          .filter(Room::closed)
          .toList()
          .forEach(room -> setTopic(room.id(), ""));
    }
  }

  @Override
  public void removeBlocksAgainst(long account) {
    removeAll(blocks, block -> block.blocked() == account);
  }

  private void removeAllOf(long account) {
    setAdministrator(account, false);
    removeAll(blocks, block -> block.account() == account);
    removeAll(profiles, owner -> owner == account);
    removeAll(preferences, preference -> preference.account() == account);
    removeAll(flags, row -> row.account() == account);
    removeAll(saved, row -> row.account() == account);
    removeAll(invitations, invitation -> invitation.account() == account);
    removeAll(bans, ban -> ban.account() == account);
    removeAll(codes, code -> codes.get(code).by() == account);
  }

  private void removeAllFrom(long room) {
    removeAll(invitations, invitation -> invitation.room() == room);
    removeAll(bans, ban -> ban.room() == room);
    removeAll(webhooks, secret -> webhooks.get(secret).room() == room);
    removeAll(codes, code -> codes.get(code).room() == room);
  }

  /// Returns the accounts that `account` has blocked, in ascending order.
  public List<Long> blocked(long account) {
    return blocks.keySet().stream()
        .filter(block -> block.account() == account)
        .map(Block::blocked)
        .sorted()
        .toList();
  }

  /// Returns the preferences of `account`, keyed by name.
  public Map<String, String> preferences(long account) {
    Map<String, String> found = new TreeMap<>();
    preferences.forEach((key, value) -> {
      if (key.account() == account) {
        found.put(key.name(), value);
      }
    });
    return found;
  }

  @Override
  public boolean isBlocked(long account, long blocked) {
    return blocks.containsKey(new Block(account, blocked));
  }

  @Override
  public int blockCount(long account) {
    return blocked(account).size();
  }

  @Override
  public void addBlock(long account, long blocked) {
    insert(blocks, new Block(account, blocked), true);
  }

  @Override
  public void removeBlock(long account, long blocked) {
    remove(blocks, new Block(account, blocked));
  }

  @Override
  public List<Long> saved(long account) {
    return saved.keySet().stream()
        .filter(row -> row.account() == account)
        .map(Saved::message)
        .sorted()
        .toList()
        .reversed();
  }

  @Override
  public void setSaved(long account, long message, boolean isSaved) {
    if (isSaved) {
      put(saved, new Saved(account, message), true);
    } else {
      remove(saved, new Saved(account, message));
    }
  }

  /// Returns the messages on which `account` has the flag, in ascending order.
  public List<Long> flagged(long account, MessageFlag flag) {
    return flags.keySet().stream()
        .filter(row -> row.account() == account && row.flag() == flag)
        .map(Flag::message)
        .sorted()
        .toList();
  }

  @Override
  public void addFlag(long account, MessageFlag flag, long message) {
    List<Long> before = flagged(account, flag);
    if (before.size() == flag.messagesMax() && !before.contains(message)) {
      removeFlag(account, flag, before.getFirst());
    }
    put(flags, new Flag(account, flag, message), new FlagGroup(0, false));
  }

  @Override
  public void addUnseen(long account, long message, long thread, boolean isNamed) {
    MessageFlag flag = MessageFlag.UNSEEN;
    if (commandVersion() < Command.VERSION_1_2) {
      addFlag(account, flag, message);
      return;
    }
    put(flags, new Flag(account, flag, message), new FlagGroup(thread, isNamed));
    List<Long> all = flagged(account, flag);
    if (all.size() > flag.messagesMax()) {
      Map<FlagGroup, List<Long>> groups =
          all.stream().collect(Collectors.groupingBy(id -> flags.get(new Flag(account, flag, id))));
      long displaced =
          groups.keySet().stream()
              .filter(group -> group.thread() != 0 && groups.get(group).size() > 1)
              .min(
                  Comparator.comparing(FlagGroup::isNamed)
                      .thenComparingInt(group -> -groups.get(group).size())
                      .thenComparingLong(FlagGroup::thread))
              .map(groups::get)
              .map(ids -> ids.get(ids.size() == 2 ? 0 : 1))
              .orElse(all.getFirst());
      removeFlag(account, flag, displaced);
    }
  }

  @Override
  public void removeFlag(long account, MessageFlag flag, long message) {
    removeAll(flags, new Flag(account, flag, message)::equals);
  }

  @Override
  public boolean isAdministrator(long account) {
    return administrators.containsKey(account);
  }

  @Override
  public boolean hasAdministrators() {
    return !administrators.isEmpty();
  }

  @Override
  public void setAdministrator(long account, boolean isAdministrator) {
    if (isAdministrator) {
      put(administrators, account, true);
    } else {
      removeAll(administrators, id -> id == account);
    }
  }

  /// Returns the audit log, oldest action first.
  public List<AdminAction> adminActions() {
    return List.copyOf(actions.values());
  }

  @Override
  public void addAdminAction(AdminAction action) {
    insert(actions, action.id(), action);
  }

  @Override
  public Optional<AdminAction> lastAdminAction(AdminAction.Kind kind) {
    return adminActions().reversed().stream().filter(action -> action.kind() == kind).findFirst();
  }

  @Override
  public void setAdminActionDetail(long id, String detail) {
    AdminAction old = existing(actions, id);
    put(
        actions,
        id,
        new AdminAction(id, old.time(), old.by(), old.kind(), old.account(), old.room(), detail));
  }

  @Override
  public void evictAdminAction() {
    List<AdminAction> older = olderActions();
    if (!older.isEmpty()) {
      remove(actions, older.getLast().id());
    }
  }

  @Override
  public void expireAdminActions(long time, int max) {
    olderActions().stream()
        .limit(max)
        .filter(action -> action.time() < time)
        .forEach(action -> remove(actions, action.id()));
  }

  /// Returns the actions that are neither permanent nor among the newest, oldest first.
  private List<AdminAction> olderActions() {
    if (actions.size() <= AdminAction.NEWEST_KEPT) {
      return List.of();
    }
    List<AdminAction> all = actions.values().stream().filter(a -> !isPermanent(a)).toList();
    return all.subList(0, Math.max(0, all.size() - AdminAction.NEWEST_KEPT));
  }

  @Override
  public Optional<Long> passwordIssuer(long account) {
    return adminActions().reversed().stream()
        .filter(action -> action.account() == account)
        .filter(action ->
            action.kind() == AdminAction.Kind.CREATE_ACCOUNT
                || action.kind() == AdminAction.Kind.RESET_PASSWORD)
        .findFirst()
        .map(AdminAction::by);
  }

  @Override
  public int resetsByAdministrators(long account) {
    return (int)
        actions.values().stream().filter(a -> isPermanent(a) && a.account() == account).count();
  }

  @Override
  public RoomOptions roomOptions(long room) {
    return roomOptions.getOrDefault(room, RoomOptions.DEFAULT);
  }

  @Override
  public void setRoomOptions(long room, RoomOptions options) {
    if (!options.title().equals(roomOptions(room).title())) {
      checkNotOnHold(ConversationId.room(room));
    }
    put(roomOptions, room, options);
  }

  @Override
  public Optional<String> preference(long account, String name) {
    return Optional.ofNullable(preferences.get(new PreferenceName(account, name)));
  }

  @Override
  public int preferenceCount(long account, String prefix) {
    return (int)
        preferences(account).keySet().stream().filter(name -> name.startsWith(prefix)).count();
  }

  @Override
  public void setPreference(long account, String name, String value) {
    put(preferences, new PreferenceName(account, name), value);
  }

  @Override
  public void removePreference(long account, String name) {
    if (preference(account, name).isPresent()) {
      remove(preferences, new PreferenceName(account, name));
    }
  }

  @Override
  public void removePreferenceOfMembers(long room, String name) {
    accountsIn(room).forEach(account -> removePreference(account, name));
  }

  @Override
  public Optional<Profile> profile(long account) {
    return Optional.ofNullable(profiles.get(account));
  }

  @Override
  public void putProfile(Profile profile) {
    put(profiles, profile.account(), profile);
  }

  @Override
  public Optional<LoginSession> loginSession(long account, long id) {
    return Optional.ofNullable(sessions.get(new SessionKey(account, id)));
  }

  @Override
  public boolean isLoginSessionEnded(long account, long id) {
    return loginSession(account, id).filter(LoginSession::ended).isPresent();
  }

  @Override
  public SortedMap<Long, Long> loginSessionAskers(long account) {
    SortedMap<Long, Long> askers = new TreeMap<>();
    loginSessions(account).forEach(session -> askers.put(session.id(), session.asker()));
    return askers;
  }

  /// Returns the login sessions of `account`, including ended ones, ordered by id.
  public List<LoginSession> loginSessions(long account) {
    return sessions.values().stream()
        .filter(session -> session.account() == account)
        .sorted(Comparator.comparingLong(LoginSession::id))
        .toList();
  }

  @Override
  public List<LoginSession> validLoginSessions(long account, int limit) {
    return loginSessions(account).stream()
        .filter(session -> !session.ended())
        .sorted(Comparator.comparingLong(LoginSession::lastSeen))
        .limit(limit)
        .toList();
  }

  @Override
  public List<Long> validLoginSessionIds(long account, boolean byTicket) {
    return validLoginSessions(account, Integer.MAX_VALUE).stream()
        .filter(session -> (session.asker() != 0) == byTicket)
        .map(LoginSession::id)
        .toList();
  }

  @Override
  public int loginSessionCount(long account, boolean ended) {
    return (int) loginSessions(account).stream().filter(one -> one.ended() == ended).count();
  }

  @Override
  public void putLoginSession(LoginSession session) {
    put(sessions, new SessionKey(session.account(), session.id()), session);
  }

  @Override
  public LoginSession oldestEndedSession(long account) {
    return loginSessions(account).stream()
        .filter(LoginSession::ended)
        .min(Comparator.comparingLong(LoginSession::lastSeen).thenComparingLong(LoginSession::id))
        .orElseThrow();
  }

  @Override
  public List<Long> accountsWithSessions(int min) {
    return accounts.keySet().stream()
        .filter(id -> loginSessions(id).size() >= min)
        .sorted()
        .toList();
  }

  @Override
  public long tokenFloor(long account) {
    return tokenFloors.getOrDefault(account, 0L);
  }

  @Override
  public void setTokenFloor(long account, long time) {
    put(tokenFloors, account, time);
  }

  @Override
  public boolean isTokenRevoked(long account, long session, long begin) {
    return loginSession(account, session)
        .map(LoginSession::ended)
        .orElse(begin < tokenFloor(account));
  }

  @Override
  public Optional<Long> firstAccount() {
    return accounts.values().stream()
        .filter(account -> !account.passwordHash().isEmpty())
        .map(Account::id)
        .min(Long::compare);
  }

  @Override
  public List<Long> owners(long room) {
    return rowsOf(members, room).values().stream()
        .filter(member -> member.role() == RoomRole.OWNER)
        .map(RoomMember::account)
        .toList();
  }

  @Override
  public Optional<Long> creatorOf(long room) {
    return roomEvents.stream()
        .filter(event -> event.room() == room && event.change() == ChatEvent.RoomChange.CREATED)
        .map(ChatEvent.RoomChanged::account)
        .findFirst();
  }

  @Override
  public Optional<Long> lastChangeOfText(long room, ChatEvent.RoomChange text) {
    return roomEvents.reversed().stream()
        .filter(event -> event.room() == room && event.change() == text && event.id() > room)
        .map(ChatEvent.RoomChanged::by)
        .findFirst();
  }

  @Override
  public List<Long> accountsWithPreference(String name) {
    return accounts.keySet().stream().filter(id -> preference(id, name).isPresent()).toList();
  }

  @Override
  public boolean isAnnouncementErased(long id) {
    return Optional.ofNullable(actions.get(id))
        .flatMap(action -> account(action.by()))
        .filter(Account::isErased)
        .isPresent();
  }

  @Override
  public void removeLoginSession(long account, long id) {
    remove(sessions, new SessionKey(account, id));
  }

  @Override
  public boolean isInvited(long room, long account) {
    return invitations.containsKey(new Invitation(room, account));
  }

  @Override
  public int invitationCount(long room) {
    return (int) invitations.keySet().stream().filter(i -> i.room() == room).count();
  }

  @Override
  public List<Long> invitationsOf(long account) {
    return invitations.keySet().stream()
        .filter(invitation -> invitation.account() == account)
        .map(Invitation::room)
        .sorted()
        .toList();
  }

  List<Long> invitees(long room) {
    return invitations.keySet().stream()
        .filter(invitation -> invitation.room() == room)
        .map(Invitation::account)
        .sorted()
        .toList();
  }

  @Override
  public List<Long> roomsWithCredentials() {
    TreeSet<Long> rooms = new TreeSet<>();
    invitations.keySet().forEach(invitation -> rooms.add(invitation.room()));
    codes.values().forEach(code -> rooms.add(code.room()));
    webhooks.values().forEach(webhook -> rooms.add(webhook.room()));
    return List.copyOf(rooms.tailSet(1L));
  }

  @Override
  public void addInvitation(long room, long account) {
    Check.that(member(room, account).isEmpty(), "%d is in %d and invited", account, room);
    insert(invitations, new Invitation(room, account), true);
  }

  @Override
  public void removeInvitation(long room, long account) {
    remove(invitations, new Invitation(room, account));
  }

  @Override
  public Optional<InviteCode> inviteCode(Digest code) {
    return Optional.ofNullable(codes.get(code));
  }

  @Override
  public Optional<InviteCode> inviteCodeWithId(long high) {
    return codes.values().stream().filter(code -> code.code().high() == high).findFirst();
  }

  @Override
  public int inviteCodeCount(long room) {
    return (int)
        codes.values().stream().filter(code -> code.room() == room && code.until() > time).count();
  }

  @Override
  public void putInviteCode(InviteCode code) {
    put(codes, code.code(), code);
  }

  @Override
  public void removeInviteCode(Digest code) {
    remove(codes, code);
  }

  @Override
  public List<InviteCode> inviteCodes(long room) {
    return codes.values().stream()
        .filter(code -> code.room() == room)
        .sorted(
            Comparator.comparingLong((InviteCode code) -> code.code().high())
                .thenComparingLong(code -> code.code().low()))
        .toList();
  }

  @Override
  public void removeInviteCodesOf(long account) {
    removeAll(codes, code -> codes.get(code).by() == account);
  }

  @Override
  public void removeInviteCodesUntil(long time, int max) {
    codes.values().stream()
        .filter(code -> code.until() <= time)
        .sorted(
            Comparator.comparingLong(InviteCode::until)
                .thenComparingLong(code -> code.code().high())
                .thenComparingLong(code -> code.code().low()))
        .limit(max)
        .toList()
        .forEach(code -> remove(codes, code.code()));
  }

  @Override
  public Optional<Webhook> webhook(Digest secret) {
    return Optional.ofNullable(webhooks.get(secret));
  }

  @Override
  public List<Webhook> webhooks(long room) {
    return webhooks.values().stream()
        .filter(webhook -> webhook.room() == room)
        .sorted(Comparator.comparingLong(webhook -> webhook.secret().high()))
        .toList();
  }

  @Override
  public Optional<ImportItem> importItem(long id) {
    return Optional.ofNullable(importItems.get(id));
  }

  @Override
  public void putImportItem(ImportItem item) {
    put(importItems, item.id(), item);
  }

  @Override
  public void removeImportItem(long id) {
    remove(importItems, id);
  }

  @Override
  public List<ConversationId> lockedConversations() {
    return importItems.values().stream()
        .filter(ImportItem::locked)
        .flatMap(item -> item.conversation().stream())
        .sorted()
        .toList();
  }

  @Override
  public void putWebhook(Webhook webhook) {
    put(webhooks, webhook.secret(), webhook);
  }

  @Override
  public void removeWebhook(Digest secret) {
    remove(webhooks, secret);
  }

  /// Returns the bans from a room, ordered by account id.
  @Override
  public List<RoomBan> bans(long room) {
    return bans.values().stream()
        .filter(ban -> ban.room() == room)
        .sorted(Comparator.comparingLong(RoomBan::account))
        .toList();
  }

  @Override
  public boolean isBanned(long room, long account) {
    return bans.containsKey(new BanKey(room, account));
  }

  @Override
  public int banCount(long room) {
    return bans(room).size();
  }

  @Override
  public void addBan(RoomBan ban) {
    insert(bans, new BanKey(ban.room(), ban.account()), ban);
  }

  @Override
  public void removeBan(long room, long account) {
    remove(bans, new BanKey(room, account));
  }

  private static <K, V> V existing(Map<K, V> table, K key) {
    V value = table.get(key);
    Check.that(value != null, "no row has the key %s", key);
    return value;
  }

  private <T> void append(List<T> table, T row) {
    table.add(row);
    journal.recordUndo(table::removeLast);
  }

  private <K, V> void insert(Map<K, V> table, K key, V value) {
    Check.that(
        !table.containsKey(key), "%s conflicts with the existing row %s", value, table.get(key));
    put(table, key, value);
  }

  private <K, V> void put(Map<K, V> table, K key, V value) {
    V before = table.put(key, value);
    journal.recordUndo(before == null ? () -> table.remove(key) : () -> table.put(key, before));
  }

  private <K, V> void remove(Map<K, V> table, K key) {
    V before = existing(table, key);
    table.remove(key);
    journal.recordUndo(() -> table.put(key, before));
  }

  private <K, V> void removeAll(Map<K, V> table, Predicate<K> which) {
    table.keySet().stream().filter(which).toList().forEach(key -> remove(table, key));
  }

  /// Returns the rows that belong to `key`, which may be none.
  private static <K, V> Map<K, V> rowsOf(Map<K, ? extends Map<K, V>> table, K key) {
    Map<K, V> rows = table.get(key);
    return rows == null ? Map.of() : rows;
  }

  private static boolean isPermanent(AdminAction action) {
    return action.kind() == AdminAction.Kind.RESET_PASSWORD && action.by() != 0;
  }
}
