package holdfast.chat;

import holdfast.chat.dedup.DedupFreeze;
import holdfast.chat.model.AdminAction;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.ImportItem;
import holdfast.chat.model.InviteCode;
import holdfast.chat.model.LoginSession;
import holdfast.chat.model.MessageFlag;
import holdfast.chat.model.Profile;
import holdfast.chat.model.Room.RoomBan;
import holdfast.chat.model.RoomOptions;
import holdfast.chat.model.Timelines;
import holdfast.chat.model.Webhook;
import holdfast.util.Check;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/// The small tables in memory, such as blocks, preferences, saved messages, invitations and
/// timelines. Also provides the helpers that record undo steps for every table.
public abstract class MemorySmallRows implements ChatState {
  private record Invitation(long room, long account) {}

  private record BanKey(long room, long account) {}

  private record Block(long account, long blocked) {}

  private record PreferenceName(long account, String name) {}

  private record Saved(long account, long message) {}

  private record Flag(long account, MessageFlag flag, long message) {}

  private record SessionKey(long account, long id) {}

  final Journal journal;
  private final Map<Invitation, Boolean> invitations = new HashMap<>();
  private final Map<BanKey, RoomBan> bans = new HashMap<>();
  private final Map<Block, Boolean> blocks = new HashMap<>();
  private final Map<PreferenceName, String> preferences = new HashMap<>();
  private final Map<Saved, Boolean> saved = new HashMap<>();
  private final Map<Flag, Boolean> flags = new HashMap<>();
  private final Map<SessionKey, LoginSession> sessions = new HashMap<>();
  private final Map<Digest, InviteCode> codes = new HashMap<>();

  private final Map<Long, Profile> profiles = new HashMap<>();
  private final Map<Digest, Webhook> webhooks = new HashMap<>();
  private final Map<Long, Boolean> administrators = new HashMap<>();
  private final Map<Long, AdminAction> actions = new TreeMap<>();
  private final Map<Long, RoomOptions> roomOptions = new HashMap<>();
  private final Map<Long, ImportItem> importItems = new HashMap<>();
  private Timelines timelines = Timelines.FIRST;
  private DedupFreeze freeze = DedupFreeze.NONE;
  private int commandVersion = 1;

  MemorySmallRows(Journal journal) {
    this.journal = journal;
  }

  final void copySmallRowsTo(MemorySmallRows copy) {
    copy.invitations.putAll(invitations);
    copy.bans.putAll(bans);
    copy.blocks.putAll(blocks);
    copy.preferences.putAll(preferences);
    copy.saved.putAll(saved);
    copy.flags.putAll(flags);
    copy.sessions.putAll(sessions);
    copy.codes.putAll(codes);
    copy.profiles.putAll(profiles);
    copy.webhooks.putAll(webhooks);
    copy.administrators.putAll(administrators);
    copy.actions.putAll(actions);
    copy.roomOptions.putAll(roomOptions);
    copy.importItems.putAll(importItems);
    copy.timelines = timelines;
    copy.freeze = freeze;
    copy.commandVersion = commandVersion;
  }

  final List<Object> smallRows() {
    return List.of(
        invitations,
        bans,
        blocks,
        preferences,
        flags,
        sessions,
        codes,
        profiles,
        webhooks,
        administrators,
        actions,
        roomOptions,
        importItems,
        timelines,
        freeze,
        commandVersion);
  }

  @Override
  public Timelines timelines() {
    return timelines;
  }

  @Override
  public void addTimeline(long id) {
    Timelines before = timelines;
    timelines = timelines.with(id);
    journal.changed(() -> timelines = before);
  }

  @Override
  public DedupFreeze dedupFreeze() {
    return freeze;
  }

  @Override
  public void setDedupFreeze(DedupFreeze newFreeze) {
    DedupFreeze before = freeze;
    freeze = newFreeze;
    journal.changed(() -> freeze = before);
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
    journal.changed(() -> commandVersion = before);
  }

  final void removeBlocksAgainst(long account) {
    removeAll(blocks, block -> block.blocked() == account);
  }

  final void removeSmallRowsOf(long account) {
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

  final void removeAllFrom(long room) {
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
    put(flags, new Flag(account, flag, message), true);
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
    List<AdminAction> all = actions.values().stream().filter(a -> !a.isPermanent()).toList();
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
        actions.values().stream().filter(a -> a.isPermanent() && a.account() == account).count();
  }

  @Override
  public RoomOptions roomOptions(long room) {
    return roomOptions.getOrDefault(room, RoomOptions.DEFAULT);
  }

  @Override
  public void setRoomOptions(long room, RoomOptions options) {
    put(roomOptions, room, options);
  }

  @Override
  public Optional<String> preference(long account, String name) {
    return Optional.ofNullable(preferences.get(new PreferenceName(account, name)));
  }

  @Override
  public int preferenceCount(long account) {
    return preferences(account).size();
  }

  @Override
  public void setPreference(long account, String name, String value) {
    put(preferences, new PreferenceName(account, name), value);
  }

  @Override
  public void removePreference(long account, String name) {
    remove(preferences, new PreferenceName(account, name));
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
  public List<LoginSession> loginSessions(long account) {
    return sessions.values().stream()
        .filter(session -> session.account() == account)
        .sorted(Comparator.comparingLong(LoginSession::id))
        .toList();
  }

  @Override
  public void putLoginSession(LoginSession session) {
    put(sessions, new SessionKey(session.account(), session.id()), session);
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
    return (int) codes.values().stream().filter(code -> code.room() == room).count();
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
  public void removeInviteCodesUntil(long time) {
    removeAll(codes, code -> codes.get(code).until() <= time);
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

  static <K, V> V existing(Map<K, V> table, K key) {
    V value = table.get(key);
    Check.that(value != null, "no row has the key %s", key);
    return value;
  }

  final <T> void append(List<T> table, T row) {
    table.add(row);
    journal.changed(table::removeLast);
  }

  final <K, V> void insert(Map<K, V> table, K key, V value) {
    Check.that(!table.containsKey(key), "%s conflicts with the existing row %s", value, table.get(key));
    put(table, key, value);
  }

  final <K, V> void put(Map<K, V> table, K key, V value) {
    V before = table.put(key, value);
    journal.changed(before == null ? () -> table.remove(key) : () -> table.put(key, before));
  }

  final <K, V> void remove(Map<K, V> table, K key) {
    V before = existing(table, key);
    table.remove(key);
    journal.changed(() -> table.put(key, before));
  }

  final <K, V> void removeAll(Map<K, V> table, Predicate<K> which) {
    table.keySet().stream().filter(which).toList().forEach(key -> remove(table, key));
  }

  /// Returns the rows that belong to `key`, which may be none.
  static <K, V> Map<K, V> rowsOf(Map<K, ? extends Map<K, V>> table, K key) {
    Map<K, V> rows = table.get(key);
    return rows == null ? Map.of() : rows;
  }
}
