package holdfast.storage.chat;

import holdfast.chat.AccountLimit;
import holdfast.chat.ChatEvent;
import holdfast.chat.ChatState;
import holdfast.chat.Command;
import holdfast.chat.RoomChangeDetail;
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
import holdfast.chat.model.MessageFlag;
import holdfast.chat.model.MessageHeader;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.Profile;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.Room;
import holdfast.chat.model.Room.RoomBan;
import holdfast.chat.model.Room.RoomMember;
import holdfast.chat.model.RoomOptions;
import holdfast.chat.model.RoomRole;
import holdfast.chat.model.Timelines;
import holdfast.chat.model.Webhook;
import holdfast.storage.index.ClearedRows;
import holdfast.storage.index.ConversationIndex;
import holdfast.storage.index.DedupTableLoader;
import holdfast.storage.index.ExpiredRows;
import holdfast.storage.index.ReplyIndex;
import holdfast.storage.sqlite.FilesColumn;
import holdfast.storage.sqlite.PreparedQuery;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.Tables;
import holdfast.storage.sqlite.Tables.Role;
import holdfast.util.Check;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// The SQLite implementation of [ChatState]. It runs on the replica thread, and sees the writes of
/// that thread's open transaction. Rows that the state machine needs for every message are cached.
public final class SqliteChatState implements ChatState {
  static final String GUESTS = "SELECT id FROM account WHERE password_hash = '' AND deleted = 0";

  private static final String INTO_MESSAGE =
      "INSERT INTO message(id, low, high, seq, sender, time, text, reply_to, reply_to_seq,"
          + " request_id, payload_high, payload_low, notice, files, edited, deleted";
  private static final String ADD_MESSAGE = INTO_MESSAGE + ") VALUES (?" + ", ?".repeat(15) + ")";
  private static final String ADD_MESSAGE_3 =
      INTO_MESSAGE + ", original_time, broadcast) VALUES (?" + ", ?".repeat(17) + ")";

  private static final int ACCOUNTS_MAX = 16_384;
  private static final int NAMES_MAX = 16_384;
  private static final int SESSIONS_MAX = 16_384;
  private static final int ROOMS_MAX = 4_096;
  private static final int MEMBERS_MAX = 32_768;

  /// The capacity of the cache that records whether an account has blocked anyone.
  private static final int BLOCKERS_MAX = 16_384;

  private final Sqlite main;
  private final AppliedState state;
  private final ConversationIndex index;
  private final ChatRows rows;
  private final MessageRows messages;
  private final FileRows files;
  private final OwnershipRows ownership;
  private final FormerNameRows formerNames;
  private final JoiningRows joining;
  private final ReplyIndex replies;

  private final RowCache<Long, Account> accounts;
  private final RowCache<String, Long> names;
  private final RowCache<SessionKey, Boolean> endedSessions;
  private final RowCache<Long, Boolean> blockers;
  private final RowCache<Long, Room> rooms;
  private final RowCache<Long, RoomOptions> roomOptions;
  private final RowCache<MemberKey, RoomMember> members;

  private record MemberKey(long room, long account) {}

  private record SessionKey(long account, long id) {}

  public SqliteChatState(Sqlite main, AppliedState state, ConversationIndex index) {
    this.main = main;
    this.state = state;
    this.index = index;
    rows = new ChatRows(main);
    messages = new MessageRows(main);
    files = new FileRows(main);
    ownership = new OwnershipRows(main);
    formerNames = new FormerNameRows(main);
    joining = new JoiningRows(main);
    replies = new ReplyIndex(main);
    accounts = new RowCache<>(ACCOUNTS_MAX, rows::account);
    names = new RowCache<>(NAMES_MAX, name -> rows.accountNamed(name).map(Account::id));
    endedSessions =
        new RowCache<>(
            SESSIONS_MAX, key -> loginSession(key.account(), key.id()).map(LoginSession::ended));
    blockers = new RowCache<>(BLOCKERS_MAX, account -> Optional.of(blocksAnybody(account)));
    rooms = new RowCache<>(ROOMS_MAX, rows::room);
    roomOptions = new RowCache<>(ROOMS_MAX, room -> Optional.of(rows.roomOptions(room)));
    members = new RowCache<>(MEMBERS_MAX, key -> rows.member(key.room(), key.account()));
  }

  // ---- cluster state

  @Override
  public long time() {
    return state.time();
  }

  @Override
  public void setTime(long time) {
    state.setTime(time);
  }

  @Override
  public void setClusterIdentity(String clusterId, byte[] tokenKey) {
    state.setClusterIdentity(clusterId, tokenKey);
  }

  @Override
  public Timelines timelines() {
    return state.timelines();
  }

  @Override
  public void addTimeline(long id) {
    state.addTimeline(id);
  }

  @Override
  public DedupFreeze dedupFreeze() {
    return state.dedupFreeze();
  }

  @Override
  public void setDedupFreeze(DedupFreeze freeze) {
    state.setDedupFreeze(freeze);
  }

  @Override
  public int commandVersion() {
    return state.commandVersion();
  }

  @Override
  public void setCommandVersion(int version) {
    Schema.MAIN.migrate(main, version);
    state.setCommandVersion(version);
  }

  // ---- accounts and login sessions

  @Override
  public Optional<Account> account(long id) {
    return accounts.row(id);
  }

  @Override
  public Optional<Account> accountNamed(String username) {
    return names.row(username).flatMap(this::account);
  }

  @Override
  public boolean isUsernameTaken(String username) {
    return rows.isUsernameTaken(username);
  }

  @Override
  public List<String> accountAliases(long account) {
    return formerNames.accountAliases(account);
  }

  @Override
  public void renameAccount(long id, int part, long account, String newName) {
    formerNames.add(id, part, account, 0, account(account).orElseThrow().username(), newName);
    names.invalidate(newName);
    updateOneRow(updateAccount(account, "username = ?2").set(2, newName));
  }

  @Override
  public void hideRoomAliases(long room) {
    formerNames.hideOfRoom(room);
  }

  @Override
  public void retireAliases(long account) {
    accountAliases(account).forEach(names::invalidate);
    formerNames.retire(account);
  }

  @Override
  public Optional<Account> accountOf(Identity identity) {
    return rows.accountOf(identity);
  }

  @Override
  public boolean hasLinkedAccount() {
    return main.number(
            "SELECT EXISTS (SELECT 1 FROM account WHERE identity <> '' AND disabled = 0)")
        != 0;
  }

  @Override
  public void addAccount(Account account) {
    Check.that(
        !account.isSso(),
        "new account %d must not have a single sign-on identity yet",
        account.id());
    names.invalidate(account.username());
    accounts.invalidate(account.id());
    main.query(
            "INSERT INTO account(id, username, password_hash, generation, created, last_seen, deleted,"
                + " disabled, reset, uninvited) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)")
        .set(1, account.id())
        .set(2, account.username())
        .set(3, account.passwordHash())
        .set(4, account.generation())
        .set(5, account.created())
        .set(6, account.lastSeen())
        .set(7, account.deleted())
        .set(8, account.disabled())
        .set(9, account.reset())
        .set(10, account.uninvited() ? 1 : 0)
        .update();
  }

  @Override
  public void setCreator(long bot, long creator) {
    updateOneRow(updateAccount(bot, "creator = ?2").set(2, creator));
  }

  @Override
  public int createdCount(long account, AccountLimit limit) {
    return switch (limit) {
      case ARCHIVED_ROOMS ->
          count("SELECT count(*) FROM room WHERE archiver = ? AND archiver <> 0", account);
      case BANS -> count("SELECT count(*) FROM ban WHERE by = ?", account);
      case BOTS ->
          count("SELECT count(*) FROM account WHERE creator = ? AND creator <> 0", account);
      case INVITE_CODES ->
          count("SELECT count(*) FROM invite_code WHERE by = ? AND until > ?", account, time());
      case KEPT_ROOMS ->
          commandVersion() < Command.VERSION_1_5
              ? 0
              : count(
                  "SELECT count(*) FROM room WHERE keeper = ? AND keeper <> 0 AND keeper_role = ? AND members = 0 AND closed = 0 AND archiver = 0",
                  account,
                  ChatRows.codeOf(RoomRole.OWNER));
      // See `Webhook.isRevoked`.
      case WEBHOOKS -> count("SELECT count(*) FROM webhook WHERE by = ? AND low <> 0", account);
    };
  }

  @Override
  public boolean hasAccounts() {
    return main.query("SELECT EXISTS (SELECT 1 FROM account)").number() != 0;
  }

  @Override
  public boolean hasPasswords() {
    return main.query("SELECT EXISTS (SELECT 1 FROM account WHERE password_hash <> '')").number()
        != 0;
  }

  @Override
  public Optional<Long> firstAccount() {
    return joining.firstAccount();
  }

  @Override
  public List<Long> guests() {
    return main.query(GUESTS + " ORDER BY id").list(row -> row.getLong(1));
  }

  @Override
  public void freeName(long account, String newName) {
    names.invalidate(account(account).orElseThrow().username());
    names.invalidate(newName);
    updateOneRow(updateAccount(account, "username = ?2").set(2, newName));
    removeBlocksAgainst(account);
  }

  @Override
  public void removeBlocksAgainst(long account) {
    main.query("DELETE FROM block WHERE blocked = ?").with(account).update();
  }

  @Override
  public void setGeneration(long account, long generation) {
    updateOneRow(updateAccount(account, "generation = ?2").set(2, generation));
  }

  @Override
  public void setLastSeen(long account, long time) {
    updateOneRow(updateAccount(account, "last_seen = ?2").set(2, time));
  }

  @Override
  public Optional<LoginSession> loginSession(long account, long id) {
    return main.query(ChatRows.SESSIONS + " AND id = ?")
        .with(account, id)
        .first(ChatRows::readSession);
  }

  @Override
  public boolean isLoginSessionEnded(long account, long id) {
    return endedSessions.row(new SessionKey(account, id)).orElse(false);
  }

  @Override
  public SortedMap<Long, Long> loginSessionAskers(long account) {
    SortedMap<Long, Long> askers = new TreeMap<>();
    main.query("SELECT id, asker FROM login_session WHERE account = ?")
        .with(account)
        .list(row -> Map.entry(row.getLong(1), row.getLong(2)))
        .forEach(session -> askers.put(session.getKey(), session.getValue()));
    return askers;
  }

  @Override
  public List<LoginSession> validLoginSessions(long account, int limit) {
    return main.query(ChatRows.SESSIONS + " AND ended = 0 ORDER BY last_seen, id LIMIT ?")
        .with(account, limit)
        .list(ChatRows::readSession);
  }

  @Override
  public List<Long> validLoginSessionIds(long account, boolean byTicket) {
    return main.query(
            "SELECT id FROM login_session WHERE account = ? AND ended = 0 AND (asker <> 0) = ?"
                + " ORDER BY last_seen, id")
        .with(account, byTicket ? 1 : 0)
        .list(row -> row.getLong(1));
  }

  @Override
  public int loginSessionCount(long account, boolean ended) {
    return count(
        "SELECT count(*) FROM login_session WHERE account = ? AND ended = ?",
        account,
        ended ? 1 : 0);
  }

  @Override
  public void putLoginSession(LoginSession row) {
    endedSessions.invalidate(new SessionKey(row.account(), row.id()));
    LoginSession.Subscription subscription =
        row.subscription().orElse(new LoginSession.Subscription("", "", ""));
    main.query(
            "INSERT OR REPLACE INTO login_session(account, id, client, begin, last_seen, ended, asker,"
                + " push_endpoint, push_p256dh, push_auth) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)")
        .set(1, row.account())
        .set(2, row.id())
        .set(3, row.client())
        .set(4, row.begin())
        .set(5, row.lastSeen())
        .set(6, row.ended() ? 1 : 0)
        .set(7, row.asker())
        .set(8, subscription.endpoint())
        .set(9, subscription.p256dh())
        .set(10, subscription.auth())
        .update();
  }

  @Override
  public LoginSession oldestEndedSession(long account) {
    return main.query(ChatRows.SESSIONS + " AND ended = 1 ORDER BY last_seen, id LIMIT 1")
        .with(account)
        .first(ChatRows::readSession)
        .orElseThrow();
  }

  @Override
  public List<Long> accountsWithSessions(int min) {
    return main.query(
            "SELECT account FROM login_session GROUP BY account HAVING count(*) >= ? ORDER BY account")
        .with(min)
        .list(row -> row.getLong(1));
  }

  @Override
  public long tokenFloor(long account) {
    return rows.tokenFloor(account);
  }

  @Override
  public void setTokenFloor(long account, long time) {
    updateOneRow(updateAccount(account, "token_floor = ?2").set(2, time));
  }

  @Override
  public boolean isTokenRevoked(long account, long session, long begin) {
    return endedSessions
        .row(new SessionKey(account, session))
        .orElseGet(() -> begin < tokenFloor(account));
  }

  @Override
  public void removeLoginSession(long account, long id) {
    endedSessions.invalidate(new SessionKey(account, id));
    main.query("DELETE FROM login_session WHERE account = ? AND id = ?").with(account, id).update();
  }

  @Override
  public void setIdentity(long account, Identity identity) {
    if (Schema.isAtLeast(main, Schema.VERSION_1_2)) {
      setPassword(account, Account.SSO_PASSWORD_HASH);
      updateOneRow(updateAccount(account, "identity = ?2").set(2, identity.text()));
    } else {
      setPassword(account, identity.credential());
    }
  }

  @Override
  public void setPassword(long account, String passwordHash) {
    setPassword(account, passwordHash, 0, 0);
  }

  @Override
  public void resetPassword(long account, String passwordHash, long time) {
    setPassword(account, passwordHash, 0, time);
  }

  @Override
  public void setDisabled(long account, long time) {
    updateOneRow(updateAccount(account, "disabled = ?2").set(2, time));
  }

  @Override
  public void setKind(long account, AccountKind kind) {
    updateOneRow(updateAccount(account, "kind = ?2").set(2, kind.name()));
  }

  @Override
  public void setResponsible(long bot, long responsible) {
    updateOneRow(updateAccount(bot, "responsible = ?2").set(2, responsible));
  }

  @Override
  public void setBotPasswordIssuer(long bot, long issuer) {
    updateOneRow(updateAccount(bot, "password_issuer = ?2").set(2, issuer));
  }

  @Override
  public boolean hasBotPasswordIssuer(long account) {
    return count("SELECT count(*) FROM account WHERE id = ? AND password_issuer <> 0", account) > 0;
  }

  @Override
  public List<Long> botsWithPasswordFrom(long administrator) {
    return ownership.botsWithPasswordFrom(administrator);
  }

  @Override
  public List<Long> botsOf(long account) {
    return ownership.botsOf(account);
  }

  @Override
  public void setInvited(long account) {
    updateOneRow(updateAccount(account, "uninvited = 0"));
  }

  // ---- administration

  @Override
  public boolean isAdministrator(long account) {
    return rows.isAdministrator(account);
  }

  @Override
  public boolean hasAdministrators() {
    return main.query("SELECT EXISTS (SELECT 1 FROM administrator)").number() != 0;
  }

  @Override
  public void setAdministrator(long account, boolean isAdministrator) {
    main.query(
            isAdministrator
                ? "INSERT OR IGNORE INTO administrator(account) VALUES (?)"
                : "DELETE FROM administrator WHERE account = ?")
        .with(account)
        .update();
  }

  @Override
  public void addAdminAction(AdminAction action) {
    main.query(
            "INSERT INTO admin_action(id, time, by, account, room, kind, detail)"
                + " VALUES (?, ?, ?, ?, ?, ?, ?)")
        .with(action.id(), action.time(), action.by(), action.account(), action.room())
        .set(6, action.kind().name())
        .set(7, action.detail())
        .update();
  }

  @Override
  public Optional<AdminAction> lastAdminAction(AdminAction.Kind kind) {
    return new AdminReads(main).last(kind);
  }

  @Override
  public void setAdminActionDetail(long id, String detail) {
    updateOneRow(
        main.query("UPDATE admin_action SET detail = ?2 WHERE id = ?1").with(id).set(2, detail));
  }

  @Override
  public void evictAdminAction() {
    main.query(
            "DELETE FROM admin_action WHERE id = (SELECT id FROM admin_action WHERE NOT "
                + AdminReads.PERMANENT
                + " ORDER BY id DESC LIMIT 1 OFFSET ?)")
        .with(AdminAction.NEWEST_KEPT)
        .update();
  }

  @Override
  public void expireAdminActions(long time, int max) {
    main.query(
            """
            DELETE FROM admin_action WHERE time < ?1 AND id IN (
              SELECT id FROM admin_action WHERE NOT %1$s AND id <= (
                SELECT id FROM admin_action WHERE NOT %1$s ORDER BY id DESC LIMIT 1 OFFSET ?2)
              ORDER BY id LIMIT ?3)
            """
                .formatted(AdminReads.PERMANENT))
        .with(time, AdminAction.NEWEST_KEPT, max)
        .update();
  }

  @Override
  public List<Long> accountsWithOneTimePassword() {
    return main.query("SELECT id FROM account WHERE reset > ? ORDER BY id")
        .with(Account.RESET_REVOKED)
        .list(row -> row.getLong(1));
  }

  @Override
  public Optional<Long> passwordIssuer(long account) {
    return main.query(
            "SELECT by FROM admin_action WHERE account = ?"
                + " AND kind IN ('CREATE_ACCOUNT', 'RESET_PASSWORD') ORDER BY id DESC LIMIT 1")
        .with(account)
        .first(row -> row.getLong(1));
  }

  @Override
  public int resetsByAdministrators(long account) {
    return new AdminReads(main).resets(account).size();
  }

  @Override
  public void addAnnouncement(ChatEvent.Announced announcement, long by, long until) {
    EventTextRows texts = new EventTextRows(main);
    if (texts.exists()) {
      texts.add(announcement, by, 0, announcement.text());
    }
    main.query("INSERT INTO announcement(id, time, text, until) VALUES (?, ?, ?, ?)")
        .with(announcement.id(), announcement.time())
        .set(3, texts.exists() ? "" : announcement.text())
        .set(4, until)
        .update();
  }

  @Override
  public boolean isAnnouncementErased(long id) {
    return new EventTextRows(main).isErased(id);
  }

  @Override
  public void eraseEventTexts(long account) {
    new EventTextRows(main).erase(account);
    main.query("UPDATE admin_action SET detail = '' WHERE by = ? AND kind = 'ANNOUNCE'")
        .with(account)
        .update();
    main.query(
            """
            DELETE FROM deletion_reason WHERE account = ? AND NOT EXISTS (
              SELECT 1 FROM message m CROSS JOIN room r ON r.id = m.high
              WHERE m.id = deletion_reason.message AND m.low = 0 AND r.on_hold)
            """)
        .with(account)
        .update();
  }

  @Override
  public void deleteAccount(long account, long time) {
    setPassword(account, "", time, 0);
    blockers.invalidate(account);
    Tables.deleteRows(main, Role.OF_ACCOUNT, account);
  }

  private void setPassword(long account, String passwordHash, long deleted, long reset) {
    String noIdentity = Schema.isAtLeast(main, Schema.VERSION_1_2) ? ", identity = ''" : "";
    String noIssuer = Schema.isAtLeast(main, Schema.VERSION_1_6) ? ", password_issuer = 0" : "";
    updateOneRow(
        updateAccount(
                account, "password_hash = ?2, deleted = ?3, reset = ?4" + noIdentity + noIssuer)
            .set(2, passwordHash)
            .set(3, deleted)
            .set(4, reset));
  }

  // ---- blocks, saved messages, flags, preferences and profiles

  @Override
  public boolean isBlocked(long account, long blocked) {
    return blockers.row(account).orElseThrow() && rows.isBlocked(account, blocked);
  }

  private boolean blocksAnybody(long account) {
    return count("SELECT EXISTS (SELECT 1 FROM block WHERE account = ?)", account) > 0;
  }

  @Override
  public int blockCount(long account) {
    return count("SELECT count(*) FROM block WHERE account = ?", account);
  }

  @Override
  public void addBlock(long account, long blocked) {
    blockers.invalidate(account);
    main.query("INSERT INTO block(account, blocked) VALUES (?, ?)").with(account, blocked).update();
  }

  @Override
  public void removeBlock(long account, long blocked) {
    blockers.invalidate(account);
    main.query("DELETE FROM block WHERE account = ? AND blocked = ?")
        .with(account, blocked)
        .update();
  }

  @Override
  public List<Long> saved(long account) {
    return main.query("SELECT message FROM saved WHERE account = ? ORDER BY message DESC")
        .with(account)
        .list(row -> row.getLong(1));
  }

  @Override
  public void setSaved(long account, long message, boolean isSaved) {
    if (isSaved) {
      main.query("INSERT INTO saved(account, message) VALUES (?, ?)")
          .with(account, message)
          .update();
    } else {
      main.query("DELETE FROM saved WHERE account = ? AND message = ?")
          .with(account, message)
          .update();
    }
  }

  @Override
  public void addFlag(long account, MessageFlag flag, long message) {
    main.query("INSERT OR IGNORE INTO message_flag(account, flag, message) VALUES (?, ?, ?)")
        .with(account, MessageRows.codeOf(flag), message)
        .update();
    oldestFlagIfFull(account, flag, message).ifPresent(old -> removeFlag(account, flag, old));
  }

  @Override
  public void addUnseen(long account, long message, long thread, boolean isNamed) {
    MessageFlag flag = MessageFlag.UNSEEN;
    if (!Schema.isAtLeast(main, Schema.VERSION_1_2)) {
      addFlag(account, flag, message);
      return;
    }
    int code = MessageRows.codeOf(flag);
    main.query(
            "INSERT INTO message_flag(account, flag, message, thread, named) VALUES (?, ?, ?, ?, ?)")
        .with(account, code, message, thread, isNamed ? 1 : 0)
        .update();
    oldestFlagIfFull(account, flag, message)
        .map(oldest -> flagOfBusiestThread(account, code).orElse(oldest))
        .ifPresent(evicted -> removeFlag(account, flag, evicted));
  }

  private Optional<Long> flagOfBusiestThread(long account, int code) {
    return main.query(
            """
            SELECT iif(size = 2, oldest, (SELECT min(message) FROM message_flag
                WHERE account = ?1 AND flag = ?2 AND message > oldest
                  AND thread = busiest.thread AND named = busiest.named))
              FROM (SELECT thread, named, count(*) AS size, min(message) AS oldest FROM message_flag
                WHERE account = ?1 AND flag = ?2 AND thread <> 0 GROUP BY named, thread
                HAVING size > 1 ORDER BY named, size DESC, thread LIMIT 1) AS busiest
            """)
        .with(account, code)
        .first(row -> row.getLong(1));
  }

  /// Returns the oldest other message with the flag, if `message` has exceeded `messagesMax`.
  private Optional<Long> oldestFlagIfFull(long account, MessageFlag flag, long message) {
    return main.query(
            """
            SELECT message FROM message_flag WHERE account = ? AND flag = ? AND message <> ?
              ORDER BY message DESC LIMIT 1 OFFSET ?
            """)
        .with(account, MessageRows.codeOf(flag), message, flag.messagesMax() - 1)
        .first(row -> row.getLong(1));
  }

  @Override
  public void removeFlag(long account, MessageFlag flag, long message) {
    main.query("DELETE FROM message_flag WHERE account = ? AND flag = ? AND message = ?")
        .with(account, MessageRows.codeOf(flag), message)
        .update();
  }

  @Override
  public Optional<String> preference(long account, String name) {
    return rows.preference(account, name);
  }

  @Override
  public int preferenceCount(long account, String prefix) {
    // Names are ASCII, so DEL sorts after all of their characters.
    return Math.toIntExact(
        main.query(
                "SELECT count(*) FROM preference WHERE account = ?1 AND name >= ?2 AND name < ?2 || char(127)")
            .set(1, account)
            .set(2, prefix)
            .number());
  }

  @Override
  public List<Long> accountsWithPreference(String name) {
    // The second condition selects the index.
    return main.query(
            "SELECT account FROM preference INDEXED BY preference_about_account"
                + " WHERE name = ? AND (name = 'ignore' OR instr(name, '@') > 0) ORDER BY account")
        .set(1, name)
        .list(row -> row.getLong(1));
  }

  @Override
  public void setPreference(long account, String name, String value) {
    main.query(
            "INSERT INTO preference(account, name, value) VALUES (?1, ?2, ?3)"
                + " ON CONFLICT (account, name) DO UPDATE SET value = ?3")
        .set(1, account)
        .set(2, name)
        .set(3, value)
        .update();
  }

  @Override
  public void removePreference(long account, String name) {
    main.query("DELETE FROM preference WHERE account = ? AND name = ?")
        .set(1, account)
        .set(2, name)
        .update();
  }

  @Override
  public void removePreferenceOfMembers(long room, String name) {
    main.query(
            "DELETE FROM preference WHERE name = ?2"
                + " AND account IN (SELECT account FROM room_member WHERE room = ?1)")
        .set(1, room)
        .set(2, name)
        .update();
  }

  @Override
  public void movePreferenceOfMembers(long room, String from, String to) {
    main.query(
            "UPDATE OR REPLACE preference SET name = ?3 WHERE name = ?2"
                + " AND account IN (SELECT account FROM room_member WHERE room = ?1)")
        .set(1, room)
        .set(2, from)
        .set(3, to)
        .update();
  }

  @Override
  public Optional<Profile> profile(long account) {
    return main.query(
            "SELECT name, folded, face, face_id, since, names, faces FROM profile WHERE account = ?")
        .with(account)
        .first(row ->
            new Profile(
                account,
                row.getString(1),
                row.getString(2),
                row.getString(3),
                row.getLong(4),
                new Profile.Changes(row.getLong(5), row.getInt(6), row.getInt(7))));
  }

  @Override
  public void putProfile(Profile row) {
    Profile.Changes changes = row.changes();
    main.query(
            "INSERT OR REPLACE INTO profile(account, face_id, since, names, faces, name, folded, face)"
                + " VALUES (?, ?, ?, ?, ?, ?, ?, ?)")
        .with(row.account(), row.faceId(), changes.since(), changes.names(), changes.faces())
        .set(6, row.name())
        .set(7, row.folded())
        .set(8, row.face())
        .update();
  }

  // ---- rooms

  @Override
  public Optional<Room> room(long id) {
    return rooms.row(id);
  }

  @Override
  public Optional<Room> roomNamed(String name) {
    return rows.roomNamed(name);
  }

  @Override
  public List<String> roomAliases(long room) {
    return formerNames.roomAliases(room);
  }

  @Override
  public void renameRoom(long id, int part, long room, String newName) {
    formerNames.add(id, part, 0, room, room(room).orElseThrow().name(), newName);
    updateOneRow(updateRoom(room, "name = ?2").set(2, newName));
  }

  @Override
  public void setLastOwners(long room, long id, List<Long> owners) {
    String text = owners.stream().map(Object::toString).collect(Collectors.joining(" "));
    updateOneRow(updateRoom(room, "closing = ?2, last_owners = ?3").set(2, id).set(3, text));
  }

  @Override
  public Optional<List<Long>> lastOwners(String name) {
    return formerNames.lastOwners(name);
  }

  @Override
  public void addRoom(Room room) {
    rooms.invalidate(room.id());
    main.query(
            "INSERT INTO room(id, name, topic, private, closed, members) VALUES (?, ?, ?, ?, ?, 0)")
        .set(1, room.id())
        .set(2, room.name())
        .set(3, room.topic())
        .set(4, room.isPrivate() ? 1 : 0)
        .set(5, room.closed() ? 1 : 0)
        .update();
  }

  @Override
  public void closeRoom(long room, long time) {
    updateOneRow(updateRoom(room, "closed = ?2").set(2, time));
    Tables.deleteRows(main, Role.OF_ROOM, room);
  }

  @Override
  public long closedAt(long room) {
    return main.query("SELECT closed FROM room WHERE id = ?")
        .with(room)
        .first(row -> row.getLong(1))
        .orElse(0L);
  }

  @Override
  public RoomOptions roomOptions(long room) {
    return roomOptions.row(room).orElseThrow();
  }

  @Override
  public void setRoomOptions(long room, RoomOptions options) {
    roomOptions.invalidate(room);
    main.query("INSERT OR REPLACE INTO room_option(room, title, posting) VALUES (?, ?, ?)")
        .set(1, room)
        .set(2, options.title())
        .set(3, options.posting().name())
        .update();
    if (options.isGroup()) {
      main.query("UPDATE room_option SET is_group = 1 WHERE room = ?").with(room).update();
    }
    if (options.reservesAll()) {
      main.query("UPDATE room_option SET reserves_all = 1 WHERE room = ?").with(room).update();
    }
  }

  @Override
  public boolean isOnHold(ConversationId conversation) {
    return rows.isOnHold(conversation);
  }

  @Override
  public void setOnHold(long room, boolean isOnHold) {
    updateOneRow(updateRoom(room, "on_hold = ?2").set(2, isOnHold ? 1 : 0));
  }

  @Override
  public void setArchiver(long room, long account) {
    updateOneRow(updateRoom(room, "archiver = ?2").set(2, account));
  }

  @Override
  public Optional<Room.Keeper> keeper(long room) {
    return ownership.keeper(room);
  }

  @Override
  public List<Long> roomsKeptBy(long account) {
    return ownership.roomsKeptBy(account);
  }

  @Override
  public void setKeeper(long room, Optional<Room.Keeper> keeper) {
    updateOneRow(
        updateRoom(room, "keeper = ?2, keeper_role = ?3")
            .set(2, keeper.map(Room.Keeper::account).orElse(0L))
            .set(3, keeper.map(one -> ChatRows.codeOf(one.role())).orElse(0)));
  }

  @Override
  public boolean isGuestsOnly(long room) {
    return count("SELECT count(*) FROM room WHERE id = ? AND guests_only", room) > 0;
  }

  @Override
  public void setGuestsOnly(long room, boolean isGuestsOnly) {
    updateOneRow(updateRoom(room, "guests_only = ?2").set(2, isGuestsOnly ? 1 : 0));
  }

  @Override
  public boolean wasPrivate(String name) {
    return main.query(
            "SELECT private FROM room WHERE name = ? AND closed > 0 ORDER BY id DESC LIMIT 1")
        .set(1, name)
        .first(row -> row.getBoolean(1))
        .orElse(false);
  }

  @Override
  public void setTopic(long room, String topic) {
    updateOneRow(updateRoom(room, "topic = ?2").set(2, topic));
  }

  @Override
  public void setPrivate(long room, boolean isPrivate) {
    updateOneRow(updateRoom(room, "private = ?2").set(2, isPrivate ? 1 : 0));
  }

  @Override
  public void setPins(long room, List<Long> seqs) {
    String text = seqs.stream().map(Object::toString).collect(Collectors.joining(" "));
    updateOneRow(updateRoom(room, "pins = ?2").set(2, text));
  }

  // ---- invitations, bans, invite codes and webhooks

  @Override
  public boolean isInvited(long room, long account) {
    return rows.isInvited(room, account);
  }

  @Override
  public int invitationCount(long room) {
    return count("SELECT count(*) FROM invitation WHERE room = ?", room);
  }

  @Override
  public List<Long> invitationsOf(long account) {
    return main.query("SELECT room FROM invitation WHERE account = ? ORDER BY room")
        .with(account)
        .list(row -> row.getLong(1));
  }

  @Override
  public SortedMap<Long, Long> inviters(long room) {
    SortedMap<Long, Long> inviters = new TreeMap<>();
    main.query(
            "SELECT account, by FROM (SELECT i.account, (SELECT e.by"
                + " FROM room_event e INDEXED BY invitation_event"
                + " WHERE e.room = i.room AND e.account = i.account AND e.change = 'INVITED'"
                + " ORDER BY e.id DESC LIMIT 1) AS by FROM invitation i WHERE i.room = ?)"
                + " WHERE by IS NOT NULL")
        .with(room)
        .list(row -> Map.entry(row.getLong(1), row.getLong(2)))
        .forEach(invitation -> inviters.put(invitation.getKey(), invitation.getValue()));
    return inviters;
  }

  @Override
  public List<Long> roomsWithCredentials() {
    return main.query(
            "SELECT room FROM invitation UNION SELECT room FROM invite_code WHERE room > 0"
                + " UNION SELECT room FROM webhook ORDER BY 1")
        .list(row -> row.getLong(1));
  }

  @Override
  public void addInvitation(long room, long account) {
    main.query("INSERT INTO invitation(room, account) VALUES (?, ?)").with(room, account).update();
  }

  @Override
  public void removeInvitation(long room, long account) {
    main.query("DELETE FROM invitation WHERE room = ? AND account = ?")
        .with(room, account)
        .update();
  }

  @Override
  public boolean isBanned(long room, long account) {
    return rows.isBanned(room, account);
  }

  @Override
  public int banCount(long room) {
    return count("SELECT count(*) FROM ban WHERE room = ?", room);
  }

  @Override
  public List<RoomBan> bans(long room) {
    return main.query("SELECT account, by, time FROM ban WHERE room = ? ORDER BY account")
        .with(room)
        .list(row -> new RoomBan(room, row.getLong(1), row.getLong(2), row.getLong(3)));
  }

  @Override
  public void addBan(RoomBan ban) {
    main.query("INSERT INTO ban(room, account, by, time) VALUES (?, ?, ?, ?)")
        .with(ban.room(), ban.account(), ban.by(), ban.time())
        .update();
  }

  @Override
  public void removeBan(long room, long account) {
    main.query("DELETE FROM ban WHERE room = ? AND account = ?").with(room, account).update();
  }

  @Override
  public Optional<InviteCode> inviteCode(Digest code) {
    return rows.inviteCode(code);
  }

  @Override
  public Optional<InviteCode> inviteCodeWithId(long high) {
    return main.query(ChatRows.INVITE_CODES + " WHERE high = ?")
        .with(high)
        .first(ChatRows::readInviteCode);
  }

  @Override
  public int inviteCodeCount(long room) {
    return count("SELECT count(*) FROM invite_code WHERE room = ? AND until > ?", room, time());
  }

  @Override
  public List<InviteCode> inviteCodes(long room) {
    return main.query(ChatRows.INVITE_CODES + " WHERE room = ? ORDER BY high, low")
        .with(room)
        .list(ChatRows::readInviteCode);
  }

  @Override
  public boolean shareRoom(long account, long other) {
    return VisibilityReads.shareRoom(main, account, other);
  }

  @Override
  public void putInviteCode(InviteCode code) {
    main.query(
            "INSERT OR REPLACE INTO invite_code(high, low, room, by, uses, until, made)"
                + " VALUES (?, ?, ?, ?, ?, ?, ?)")
        .with(
            code.code().high(),
            code.code().low(),
            code.room(),
            code.by(),
            code.uses(),
            code.until(),
            code.made())
        .update();
    if (code.isExternal()) {
      main.query("UPDATE invite_code SET external_rooms = ?3 WHERE high = ?1 AND low = ?2")
          .with(code.code().high(), code.code().low())
          .set(
              3,
              code.externalRooms().stream().map(String::valueOf).collect(Collectors.joining(" ")))
          .update();
    }
  }

  @Override
  public void removeInviteCode(Digest code) {
    main.query("DELETE FROM invite_code WHERE high = ? AND low = ?")
        .with(code.high(), code.low())
        .update();
  }

  @Override
  public void removeInviteCodesOf(long account) {
    main.query("DELETE FROM invite_code WHERE by = ?").with(account).update();
  }

  @Override
  public void removeInviteCodesUntil(long time, int max) {
    // SQLite 3.55 would scan the table for `DELETE … WHERE (high, low) IN (SELECT …)`.
    main.query(ChatRows.INVITE_CODES + " WHERE until <= ? ORDER BY until, high, low LIMIT ?")
        .with(time, max)
        .list(ChatRows::readInviteCode)
        .forEach(expired -> removeInviteCode(expired.code()));
  }

  @Override
  public Optional<Webhook> webhook(Digest secret) {
    return rows.webhook(secret);
  }

  @Override
  public List<Webhook> webhooks(long room) {
    return rows.webhooks(room);
  }

  @Override
  public void putWebhook(Webhook row) {
    Digest secret = row.secret();
    main.query("INSERT OR REPLACE INTO webhook VALUES (?, ?, ?, ?, ?, ?)")
        .with(secret.high(), secret.low(), row.room(), row.account(), row.by(), row.used())
        .update();
  }

  @Override
  public void removeWebhook(Digest secret) {
    main.query("DELETE FROM webhook WHERE high = ? AND low = ?")
        .with(secret.high(), secret.low())
        .update();
  }

  // ---- room members

  @Override
  public Optional<RoomMember> member(long room, long account) {
    return members.row(new MemberKey(room, account));
  }

  @Override
  public void addMember(RoomMember member) {
    members.invalidate(new MemberKey(member.room(), member.account()));
    main.query("INSERT INTO room_member(room, account, role, joined) VALUES (?, ?, ?, ?)")
        .with(member.room(), member.account(), ChatRows.codeOf(member.role()), member.joined())
        .update();
    adjustMemberCount(member.room(), 1);
  }

  @Override
  public void setJoinedSeq(long room, long account, long seq) {
    updateOneRow(
        main.query("UPDATE room_member SET joined_seq = ? WHERE room = ? AND account = ?")
            .with(seq, room, account));
  }

  @Override
  public void removeMember(long room, long account) {
    members.invalidate(new MemberKey(room, account));
    updateOneRow(
        main.query("DELETE FROM room_member WHERE room = ? AND account = ?").with(room, account));
    adjustMemberCount(room, -1);
  }

  @Override
  public List<RoomMember> removeMembers(long room) {
    List<RoomMember> removed = rows.members(room);
    removed.forEach(member -> members.invalidate(new MemberKey(room, member.account())));
    main.query("DELETE FROM room_member WHERE room = ?").with(room).update();
    adjustMemberCount(room, -removed.size());
    return removed;
  }

  private void adjustMemberCount(long room, int delta) {
    updateOneRow(
        main.query("UPDATE room SET members = members + ? WHERE id = ?").with(delta, room));
  }

  @Override
  public void setRole(long room, long account, RoomRole role) {
    members.invalidate(new MemberKey(room, account));
    updateOneRow(
        main.query("UPDATE room_member SET role = ? WHERE room = ? AND account = ?")
            .with(ChatRows.codeOf(role), room, account));
  }

  @Override
  public List<Long> accountsIn(long room) {
    return main.query("SELECT account FROM room_member WHERE room = ? ORDER BY account")
        .with(room)
        .list(row -> row.getLong(1));
  }

  @Override
  public int memberCount(long room) {
    return ownership.memberCount(room);
  }

  @Override
  public List<Long> owners(long room) {
    return joining.owners(room);
  }

  @Override
  public Optional<Long> creatorOf(long room) {
    return joining.creatorOf(room);
  }

  @Override
  public Optional<Long> lastChangeOfText(long room, ChatEvent.RoomChange text) {
    // The first condition selects the index `text_event`.
    return main.query(
            "SELECT by FROM room_event WHERE change IN ('TOPIC', 'TITLE') AND room = ?1"
                + " AND change = ?2 AND id > ?1 ORDER BY id DESC LIMIT 1")
        .with(room)
        .set(2, text.name())
        .first(row -> row.getLong(1));
  }

  @Override
  public Optional<RoomMember> firstMember(long room, RoomRole role, Predicate<RoomMember> filter) {
    return ownership.firstMember(room, role, filter);
  }

  @Override
  public Optional<RoomMember> successor(long room, long leaving) {
    return ownership.successor(room, leaving);
  }

  @Override
  public boolean wasKickedSince(long id, long room, long account) {
    return count(
            "SELECT EXISTS (SELECT 1 FROM room_event"
                + " WHERE account = ? AND id > ? AND room = ? AND change = 'KICKED')",
            account,
            id,
            room)
        > 0;
  }

  @Override
  public List<Long> roomsOf(long account) {
    return rows.roomsOf(account);
  }

  @Override
  public int roomCount(long account) {
    return joining.roomCount(account);
  }

  // ---- messages and imports

  @Override
  public Optional<Message> message(long id) {
    return rows.message(id);
  }

  @Override
  public Optional<MessageHeader> messageHeader(long id) {
    return main.query(
            "SELECT low, high, seq, sender, " + ChatRows.IS_DELETED + " FROM message WHERE id = ?")
        .with(id)
        .first(row ->
            new MessageHeader(
                id,
                new ConversationId(row.getLong(1), row.getLong(2)),
                row.getLong(3),
                row.getLong(4),
                row.getBoolean(5)));
  }

  @Override
  public long lastSeq(ConversationId conversation) {
    return index.rows().lastSeq(conversation);
  }

  @Override
  public void addMessage(Message message) {
    ConversationId conversation = message.conversation();
    // Only commands of command version 3 or later set `original_time` or `broadcast`. Messages that
    // set neither field are inserted without these columns, because the columns do not exist before
    // schema version 3.
    PreparedQuery addMessage =
        message.originalTime() != 0 || message.content().broadcast()
            ? main.query(ADD_MESSAGE_3)
                .set(17, message.originalTime())
                .set(18, message.content().broadcast() ? 1 : 0)
            : main.query(ADD_MESSAGE);
    addMessage
        .with(
            message.id(),
            conversation.low(),
            conversation.high(),
            message.seq(),
            message.sender(),
            message.time())
        .set(7, message.text())
        .set(8, message.replyTo().orElse(0L))
        .set(9, message.replyToSeq().orElse(0L))
        .set(11, message.request().payload().high())
        .set(12, message.request().payload().low())
        .set(13, ChatRows.noticeColumn(message))
        .set(14, message.files().isEmpty() ? "" : FilesColumn.encode(message.files()))
        .set(15, message.edited())
        .set(16, message.deleted() ? 1 : 0);
    addMessage.set(10, message.request().requestId());
    addMessage.update();
    if (!message.files().isEmpty()) {
      files.add(message);
    }
    index.addMessage(message.id(), message.sender(), conversation, message.seq());
    replies.add(
        conversation,
        message.seq(),
        message.replyTo().orElse(0L),
        message.replyToSeq().orElse(0L),
        message.sender(),
        message.content().broadcast());
  }

  @Override
  public long threadRoot(ConversationId conversation, long seq) {
    return replies.rootOf(conversation, seq);
  }

  @Override
  public Optional<Message> messageAt(ConversationId conversation, long seq) {
    return new VerifiedMessages(main, index.rows()).at(conversation, seq);
  }

  @Override
  public Optional<ImportItem> importItem(long id) {
    return new ImportRows(main).item(id);
  }

  @Override
  public void putImportItem(ImportItem item) {
    new ImportRows(main).put(item);
  }

  @Override
  public void removeImportItem(long id) {
    new ImportRows(main).remove(id);
  }

  @Override
  public List<ConversationId> lockedConversations() {
    return new ImportRows(main).locked();
  }

  @Override
  public boolean isFileSent(String id) {
    return files.isSent(id);
  }

  @Override
  public void addMention(long message, long account, ConversationId room, long seq) {
    main.query("INSERT INTO mention(id, account, room, seq) VALUES (?, ?, ?, ?)")
        .with(message, account, room.roomId(), seq)
        .update();
  }

  @Override
  public Optional<Long> lastMentionOfAll(ConversationId room) {
    return main.query(
            "SELECT id FROM mention WHERE account = ? AND room = ? ORDER BY seq DESC LIMIT 1")
        .with(ALL_MEMBERS, room.roomId())
        .first(row -> row.getLong(1));
  }

  /// Updates the text. For every update of a `message` row, the caller must also append a
  /// `message_change` row: a concurrent snapshot uses those rows to find the messages that it must
  /// copy again.
  @Override
  public void editMessage(long message, String text, long edited) {
    updateOneRow(
        main.query("UPDATE message SET text = ?, edited = ? WHERE id = ?")
            .set(1, text)
            .set(2, edited)
            .set(3, message));
  }

  @Override
  public Optional<Message> messageWithFile(String id) {
    return files.message(id);
  }

  @Override
  public void setFiles(long message, List<Attachment> newFiles) {
    updateOneRow(
        main.query("UPDATE message SET files = ? WHERE id = ?")
            .set(1, FilesColumn.encode(newFiles))
            .set(2, message));
  }

  @Override
  public void deleteMessage(long message) {
    updateOneRow(
        main.query("UPDATE message SET text = '', files = '', edited = 0, deleted = 1 WHERE id = ?")
            .with(message));
    Tables.deleteRows(main, Role.OF_MESSAGE, message);
  }

  @Override
  public void addDeletionReason(long message, long account, String reason) {
    main.query("INSERT INTO deletion_reason(message, account, reason) VALUES (?, ?, ?)")
        .with(message, account)
        .set(3, reason)
        .update();
  }

  /// Deletes the message's row. The caller must also append a `message_change` row of the kind
  /// DELETED.
  @Override
  public void purgeMessage(long message) {
    message(message)
        .ifPresent(purged -> {
          index.dropBefore(purged.conversation(), purged.seq());
          replies.remove(purged.conversation(), purged.seq());
        });
    deleteRows(message);
  }

  private void deleteRows(long message) {
    updateOneRow(main.query("DELETE FROM message WHERE id = ?").with(message));
    Tables.deleteRows(main, Role.OF_MESSAGE, message);
  }

  @Override
  public ExpiredPrefix expired(ConversationId conversation) {
    return index.rows().expired(conversation);
  }

  /// The caller must also append a `message_change` row of the kind EXPIRED.
  @Override
  public void expireMessage(Message message) {
    if (message.replyTo().isPresent()) {
      new ExpiredRows(main).addReply(message);
      replies.remove(message.conversation(), message.seq());
    }
    deleteRows(message.id());
  }

  @Override
  public void setExpired(ChatEvent.Expired event, long message) {
    new ExpiredRows(main).setPrefix(event, message);
    index.dropBefore(event.conversation(), event.seq());
  }

  @Override
  public void addChange(MessageChange change) {
    main.query(
            "INSERT INTO message_change("
                + MessageRows.CHANGE_COLUMNS
                + ") VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)")
        .with(
            change.id(),
            change.part(),
            MessageRows.KINDS.indexOf(change.kind()),
            change.message(),
            change.conversation().low(),
            change.conversation().high(),
            change.seq(),
            change.account())
        .set(9, change.detail())
        .update();
  }

  @Override
  public boolean isHidden(long account, ConversationId conversation, long seq) {
    return messages.isHidden(account, conversation, seq);
  }

  @Override
  public int hiddenCount(long account, ConversationId conversation) {
    return messages.hiddenCount(account, conversation);
  }

  @Override
  public List<Reaction> reactions(long message) {
    return messages.reactions(message);
  }

  @Override
  public void addReaction(Reaction reaction) {
    main.query("INSERT INTO reaction(id, message, account, emoji) VALUES (?, ?, ?, ?)")
        .with(reaction.id(), reaction.message(), reaction.account())
        .set(4, reaction.emoji())
        .update();
  }

  @Override
  public void removeReaction(Reaction reaction) {
    updateOneRow(
        main.query("DELETE FROM reaction WHERE message = ? AND id = ?")
            .with(reaction.message(), reaction.id()));
  }

  // ---- read positions, room events and requests

  @Override
  public long readSeq(long account, ConversationId conversation) {
    return index.rows().readSeq(account, conversation);
  }

  @Override
  public void addMark(long id, long account, ConversationId conversation, long seq) {
    main.query("INSERT INTO mark(id, account, low, high, seq) VALUES (?, ?, ?, ?, ?)")
        .with(id, account, conversation.low(), conversation.high(), seq)
        .update();
    index.addMark(id, account, conversation, seq);
  }

  /// From command version 5 on, the row has no topic or title. It could never be erased, because
  /// snapshots rely on rows of `room_event` not to change.
  @Override
  public void addRoomEvent(ChatEvent.RoomChanged event) {
    boolean omitsText = event.change().replacesText() && commandVersion() >= Command.VERSION_1_5;
    RoomChangeDetail detail = event.detail();
    EventTextRows texts = new EventTextRows(main);
    if (detail instanceof RoomChangeDetail.Reason(String text) && texts.exists()) {
      texts.add(event, event.by(), event.room(), text);
      detail = new RoomChangeDetail.Reason("");
    }
    main.query(
            "INSERT INTO room_event(id, part, room, account, by, change, detail)"
                + " VALUES (?, ?, ?, ?, ?, ?, ?)")
        .with(event.id(), event.part(), event.room(), event.account(), event.by())
        .set(6, event.change().name())
        .set(7, omitsText ? "" : RoomDetailColumn.encode(detail))
        .update();
  }

  @Override
  public void addRequest(DedupEntry request, Outcome outcome) {
    PreparedQuery add =
        main.query(
                "INSERT INTO request(id, time, principal, key_high, key_low, payload_high, payload_low,"
                    + " code, message) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)")
            .with(
                request.id(),
                request.time(),
                request.principal(),
                request.key().high(),
                request.key().low(),
                request.payload().high(),
                request.payload().low());
    switch (outcome) {
      case Outcome.Done(long _) -> add.set(8, "").set(9, "");
      case Outcome.Rejected(long _, RejectionCode code, String message) ->
          add.set(8, code.name()).set(9, message);
      case Outcome.Sent sent ->
          Check.that(
              false,
              "cannot add a request row for %s: sent messages are recorded in table message",
              sent);
    }
    add.update();
  }

  @Override
  public Optional<Outcome> requestOutcome(long id) {
    return main.query("SELECT code, message FROM request WHERE id = ?")
        .with(id)
        .first(row ->
            row.getString(1).isEmpty()
                ? new Outcome.Done(id)
                : new Outcome.Rejected(
                    id, RejectionCode.valueOf(row.getString(1)), row.getString(2)));
  }

  @Override
  public long newestRequests(long since, int limit, Consumer<DedupEntry> into) {
    return DedupTableLoader.load(main, since, limit, into);
  }

  @Override
  public long lastRequestBefore(long time, long after, int limit) {
    return new ClearedRows(main).lastRequestBefore(time, after, limit);
  }

  @Override
  public void clearRows(long after, long upTo) {
    new ClearedRows(main).clear(after, upTo);
  }

  // ---- transactions and helpers

  public void committed() {
    index.committed();
  }

  public void rolledBack() {
    accounts.clear();
    names.clear();
    endedSessions.clear();
    blockers.clear();
    rooms.clear();
    roomOptions.clear();
    members.clear();
    index.rolledBack();
  }

  /// Returns an UPDATE of an account, and invalidates its cache entry. The parameters in
  /// `assignments` are numbered from 2.
  private PreparedQuery updateAccount(long account, String assignments) {
    accounts.invalidate(account);
    return main.query("UPDATE account SET " + assignments + " WHERE id = ?1").with(account);
  }

  /// Returns an UPDATE of a room, and invalidates its cache entry. The parameters in `assignments`
  /// are numbered from 2.
  private PreparedQuery updateRoom(long room, String assignments) {
    rooms.invalidate(room);
    return main.query("UPDATE room SET " + assignments + " WHERE id = ?1").with(room);
  }

  private int count(String sql, long... values) {
    return Math.toIntExact(main.query(sql).with(values).number());
  }

  private static void updateOneRow(PreparedQuery query) {
    Check.that(
        query.update() == 1,
        "an update or deletion did not affect exactly one row; the row may be missing");
  }

  /// An LRU cache of rows, confined to the replica thread. Code that changes a row must call
  /// `invalidate`, and a rollback must call `clear`.
  private static final class RowCache<K, V> {
    private final Map<K, Optional<V>> rows;
    private final Function<K, Optional<V>> load;

    /// Creates a cache.
    ///
    /// @param max the maximum number of entries, including those that record an absent row
    RowCache(int max, Function<K, Optional<V>> load) {
      this.load = load;
      this.rows =
          new LinkedHashMap<>(16, 0.75f, true) {
            private static final long serialVersionUID = 1L;

            @Override
            protected boolean removeEldestEntry(Map.Entry<K, Optional<V>> eldest) {
              return size() > max;
            }
          };
    }

    Optional<V> row(K key) {
      Optional<V> row = rows.get(key);
      if (row == null) {
        row = load.apply(key);
        rows.put(key, row);
      }
      return row;
    }

    void invalidate(K key) {
      rows.remove(key);
    }

    void clear() {
      rows.clear();
    }
  }
}
