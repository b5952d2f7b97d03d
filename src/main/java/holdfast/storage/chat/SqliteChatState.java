package holdfast.storage.chat;

import holdfast.chat.ChatEvent;
import holdfast.chat.dedup.RequestTable.DedupFreeze;
import holdfast.chat.dedup.RequestTable.RememberedRequest;
import holdfast.chat.model.Account;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Message;
import holdfast.chat.model.Message.MessageChange;
import holdfast.chat.model.Message.Reaction;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.Refusal;
import holdfast.chat.model.Room;
import holdfast.chat.model.Room.RoomMember;
import holdfast.chat.model.RoomRole;
import holdfast.chat.model.Timelines;
import holdfast.check.Check;
import holdfast.storage.index.DedupTableLoader;
import holdfast.storage.index.IndexRows;
import holdfast.storage.index.Memtable;
import holdfast.storage.index.Memtable.MemtableRow;
import holdfast.storage.index.MemtableList;
import holdfast.storage.index.RequestBlock.RequestPacker;
import holdfast.storage.index.RequestIdColumn;
import holdfast.storage.sqlite.PreparedQuery;
import holdfast.storage.sqlite.Sqlite;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;

/// The chat tables as the replica thread sees them, including its open transaction. Last seqs and
/// read positions have no rows of their own: they are looked up in the open transaction, then in
/// the memtables, then in the index.
public final class SqliteChatState extends AccountRelations {
  /// The maximum number of conversations whose last seq is cached.
  private static final int HEADS_MAX = 32_768;

  private static final String GUESTS =
      "SELECT id FROM account WHERE password_hash = '' AND deleted = 0";

  private static final int ACCOUNTS_MAX = 16_384;
  private static final int NAMES_MAX = 16_384;
  private static final int ROOMS_MAX = 4_096;
  private static final int MEMBERS_MAX = 32_768;

  /// The maximum number of accounts for which it is cached whether they block anybody.
  private static final int BLOCKERS_MAX = 16_384;

  private final Sqlite main;
  private final AppliedState state;
  private final MemtableList memtableList;
  private final ChatRows rows;
  private final IndexRows index;
  private final MessageRows messages;
  private final FileRows files;
  private final RequestPacker packer;
  private final DedupTableLoader newestRequests;
  private final PreparedQuery countMembers;
  private final RequestOutcomes requests;

  private final RowCache<Long, Account> accounts;
  private final RowCache<String, Long> names;
  private final RowCache<Long, Boolean> blockers;
  private final RowCache<Long, Room> rooms;
  private final RowCache<MemberKey, RoomMember> members;

  private record MemberKey(long room, long account) {}

  /// The rows of the open transaction that must be added to the index, with the values that follow
  /// from them.
  private final List<MemtableRow> pending = new ArrayList<>();

  private final Map<ConversationId, Long> pendingHeads = new HashMap<>();
  private final Map<Memtable.ReadKey, Long> pendingReads = new HashMap<>();

  /// Last seqs without the open transaction. Every commit updates those that it changed, so a
  /// cached one is never older than the memtables or the index.
  private final RowCache<ConversationId, Long> heads;

  /// @param packer packs the remembered requests
  public SqliteChatState(
      Sqlite main,
      Sqlite indexFile,
      AppliedState state,
      MemtableList memtableList,
      RequestPacker packer) {
    this.main = main;
    super(main);
    this.state = state;
    this.memtableList = memtableList;
    this.packer = packer;
    index = new IndexRows(indexFile);
    rows = new ChatRows(main);
    messages = new MessageRows(main);
    files = new FileRows(main);
    newestRequests = new DedupTableLoader(main, indexFile, packer);
    heads = new RowCache<>(HEADS_MAX, this::committedLastSeq);
    accounts = new RowCache<>(ACCOUNTS_MAX, rows::account);
    names = new RowCache<>(NAMES_MAX, name -> rows.accountNamed(name).map(Account::id));
    blockers = new RowCache<>(BLOCKERS_MAX, account -> Optional.of(blocksAnybody(account)));
    rooms = new RowCache<>(ROOMS_MAX, rows::room);
    members = new RowCache<>(MEMBERS_MAX, key -> rows.member(key.room(), key.account()));
    countMembers = main.prepare("UPDATE room SET members = members + ? WHERE id = ?");
    requests = new RequestOutcomes(main);
  }

  @Override
  public long time() {
    return state.time();
  }

  @Override
  public void setTime(long time) {
    state.setTime(time);
  }

  @Override
  public void setFounding(String clusterId, byte[] tokenKey) {
    state.setFounding(clusterId, tokenKey);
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
    return state.held();
  }

  @Override
  public void setDedupFreeze(DedupFreeze freeze) {
    state.setHeld(freeze);
  }

  @Override
  public int commandVersion() {
    return state.commandVersion();
  }

  @Override
  public void setCommandVersion(int version) {
    state.setCommandVersion(version);
  }

  @Override
  public Optional<Account> account(long id) {
    return accounts.row(id);
  }

  @Override
  public Optional<Account> accountNamed(String username) {
    return names.row(username).flatMap(this::account);
  }

  @Override
  public void addAccount(Account account) {
    names.forget(account.username());
    accounts.forget(account.id());
    main.query(
            "INSERT INTO account("
                + ChatRows.ACCOUNT_COLUMNS
                + ") VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)")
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
  public boolean hasPasswords() {
    return main.query("SELECT EXISTS (SELECT 1 FROM account WHERE password_hash <> '')").number()
        != 0;
  }

  @Override
  public List<Long> guests() {
    return main.query(GUESTS + " ORDER BY id").list(row -> row.getLong(1));
  }

  @Override
  public void freeName(long account, String newName) {
    names.forget(account(account).orElseThrow().username());
    names.forget(newName);
    accounts.forget(account);
    mustChange(
        main.query("UPDATE account SET username = ? WHERE id = ?").set(1, newName).set(2, account),
        "account",
        account);
    removeBlocksAgainst(account);
  }

  @Override
  public void setGeneration(long account, long generation) {
    accounts.forget(account);
    mustChange(
        main.query("UPDATE account SET generation = ? WHERE id = ?").with(generation, account),
        "account",
        account);
  }

  @Override
  public void setLastSeen(long account, long time) {
    accounts.forget(account);
    mustChange(
        main.query("UPDATE account SET last_seen = ? WHERE id = ?").with(time, account),
        "account",
        account);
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
    accounts.forget(account);
    mustChange(
        main.query("UPDATE account SET disabled = ? WHERE id = ?").with(time, account),
        "account",
        account);
  }

  @Override
  public void setInvited(long account) {
    accounts.forget(account);
    mustChange(
        main.query("UPDATE account SET uninvited = 0 WHERE id = ?").with(account),
        "account",
        account);
  }

  @Override
  public void addAnnouncement(ChatEvent.Announced announcement, long until) {
    main.query("INSERT INTO announcement(id, time, text, until) VALUES (?, ?, ?, ?)")
        .with(announcement.id(), announcement.time())
        .set(3, announcement.text())
        .set(4, until)
        .update();
  }

  @Override
  public void deleteAccount(long account, long time) {
    setPassword(account, "", time, 0);
    blockers.forget(account);
    removeAllOf(account);
  }

  private void setPassword(long account, String passwordHash, long deleted, long reset) {
    accounts.forget(account);
    mustChange(
        main.query("UPDATE account SET password_hash = ?, deleted = ?, reset = ? WHERE id = ?")
            .set(1, passwordHash)
            .set(2, deleted)
            .set(3, reset)
            .set(4, account),
        "account",
        account);
  }

  @Override
  public boolean isBlocked(long account, long blocked) {
    return blockers.row(account).orElseThrow() && super.isBlocked(account, blocked);
  }

  @Override
  public void addBlock(long account, long blocked) {
    blockers.forget(account);
    super.addBlock(account, blocked);
  }

  @Override
  public void removeBlock(long account, long blocked) {
    blockers.forget(account);
    super.removeBlock(account, blocked);
  }

  @Override
  public Optional<Room> room(long id) {
    return rooms.row(id);
  }

  @Override
  public Optional<Room> roomNamed(String name) {
    return rows.roomNamed(name);
  }

  @Override
  public void addRoom(Room room) {
    rooms.forget(room.id());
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
    rooms.forget(room);
    mustChange(
        main.query("UPDATE room SET closed = ? WHERE id = ?").with(time, room), "room", room);
    removeAllFrom(room);
  }

  @Override
  public long closedAt(long room) {
    return main.query("SELECT closed FROM room WHERE id = ?")
        .with(room)
        .first(row -> row.getLong(1))
        .orElse(0L);
  }

  @Override
  public void setTopic(long room, String topic) {
    rooms.forget(room);
    mustChange(
        main.query("UPDATE room SET topic = ? WHERE id = ?").set(1, topic).set(2, room),
        "room",
        room);
  }

  @Override
  public void setPrivate(long room, boolean isPrivate) {
    rooms.forget(room);
    mustChange(
        main.query("UPDATE room SET private = ? WHERE id = ?").with(isPrivate ? 1 : 0, room),
        "room",
        room);
  }

  @Override
  public void setPins(long room, List<Long> seqs) {
    rooms.forget(room);
    String text = seqs.stream().map(Object::toString).collect(Collectors.joining(" "));
    mustChange(
        main.query("UPDATE room SET pins = ? WHERE id = ?").set(1, text).set(2, room),
        "room",
        room);
  }

  @Override
  public Optional<RoomMember> member(long room, long account) {
    return members.row(new MemberKey(room, account));
  }

  @Override
  public void addMember(RoomMember member) {
    members.forget(new MemberKey(member.room(), member.account()));
    main.query("INSERT INTO room_member(room, account, role, joined) VALUES (?, ?, ?, ?)")
        .with(member.room(), member.account(), ChatRows.codeOf(member.role()), member.joined())
        .update();
    mustChange(countMembers.with(1, member.room()), "room", member.room());
  }

  @Override
  public void removeMember(long room, long account) {
    members.forget(new MemberKey(room, account));
    mustChange(
        main.query("DELETE FROM room_member WHERE room = ? AND account = ?").with(room, account),
        "member",
        account);
    mustChange(countMembers.with(-1, room), "room", room);
  }

  @Override
  public void setRole(long room, long account, RoomRole role) {
    members.forget(new MemberKey(room, account));
    mustChange(
        main.query("UPDATE room_member SET role = ? WHERE room = ? AND account = ?")
            .with(ChatRows.codeOf(role), room, account),
        "member",
        account);
  }

  @Override
  public int memberCount(long room) {
    return Math.toIntExact(
        main.query("SELECT coalesce((SELECT members FROM room WHERE id = ?), 0)")
            .with(room)
            .number());
  }

  @Override
  public int ownerCount(long room) {
    return Math.toIntExact(
        main.query("SELECT count(*) FROM room_member WHERE room = ? AND role = ?")
            .with(room, ChatRows.codeOf(RoomRole.OWNER))
            .number());
  }

  @Override
  public Optional<RoomMember> successor(long room, long leaving) {
    return main.query(
            "SELECT room, account, role, joined FROM room_member WHERE room = ? AND account <> ?"
                + " ORDER BY account IN ("
                + GUESTS
                + "), role DESC, joined LIMIT 1")
        .with(room, leaving)
        .first(ChatRows::readMember);
  }

  @Override
  public List<Long> roomsOf(long account) {
    return rows.roomsOf(account);
  }

  @Override
  public Optional<Message> message(long id) {
    return rows.message(id);
  }

  @Override
  public long lastSeq(ConversationId conversation) {
    Long recent = pendingHeads.get(conversation);
    return recent != null ? recent : heads.row(conversation).orElse(0L);
  }

  private Optional<Long> committedLastSeq(ConversationId conversation) {
    return Memtable.newestRun(memtableList.tables(), conversation)
        .map(Memtable.Run::lastSeq)
        .or(() -> index.head(conversation).map(IndexRows.Head::lastSeq));
  }

  @Override
  public void addMessage(Message message) {
    ConversationId conversation = message.conversation();
    PreparedQuery addMessage =
        main.query(
            "INSERT INTO message("
                + ChatRows.MESSAGE_COLUMNS
                + ", files) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)");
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
        .set(13, ChatRows.KINDS.indexOf(message.kind()))
        .set(14, message.files().isEmpty() ? "" : FileRows.encode(message.files()));
    RequestIdColumn.write(addMessage, 10, message.request().requestId());
    addMessage.update();
    if (!message.files().isEmpty()) {
      files.add(message);
    }
    MemtableRow row =
        new MemtableRow.Sent(message.id(), conversation, message.seq(), message.sender());
    pendingHeads.put(conversation, message.seq());
    addPending(row);
  }

  @Override
  public boolean isFileSent(String id) {
    return files.isSent(id);
  }

  @Override
  public void addMention(long message, long account, ConversationId room, long seq) {
    messages.addMention(message, account, room, seq);
  }

  @Override
  public Optional<Long> lastMentionOfAll(ConversationId room) {
    return messages.lastMention(ALL_MEMBERS, room);
  }

  @Override
  public void editMessage(long message, String text, long edited) {
    messages.edit(message, text, edited);
  }

  @Override
  public void deleteMessage(long message) {
    messages.delete(message);
  }

  @Override
  public void purgeMessage(long message) {
    messages.purge(message);
  }

  @Override
  public void addChange(MessageChange change) {
    messages.addChange(change);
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
    messages.addReaction(reaction);
  }

  @Override
  public void removeReaction(Reaction reaction) {
    messages.removeReaction(reaction);
  }

  @Override
  public long readSeq(long account, ConversationId conversation) {
    Long recent = pendingReads.get(new Memtable.ReadKey(account, conversation));
    if (recent != null) {
      return recent;
    }
    OptionalLong waiting = Memtable.readSeq(memtableList.tables(), account, conversation);
    return waiting.isPresent() ? waiting.getAsLong() : index.readSeq(account, conversation);
  }

  @Override
  public void addMark(long id, long account, ConversationId conversation, long seq) {
    main.query("INSERT INTO mark(id, account, low, high, seq) VALUES (?, ?, ?, ?, ?)")
        .with(id, account, conversation.low(), conversation.high(), seq)
        .update();
    addPending(new MemtableRow.Read(id, conversation, seq, account));
  }

  private void addPending(MemtableRow row) {
    pending.add(row);
    pendingReads.merge(
        new Memtable.ReadKey(row.account(), row.conversation()), row.seq(), Math::max);
  }

  @Override
  public void addRoomEvent(ChatEvent.RoomChanged event) {
    main.query(
            "INSERT INTO room_event(id, part, room, account, by, change, detail)"
                + " VALUES (?, ?, ?, ?, ?, ?, ?)")
        .with(event.id(), event.part(), event.room(), event.account(), event.by())
        .set(6, event.change().name())
        .set(7, event.detail())
        .update();
  }

  @Override
  public boolean wasKickedSince(long id, long room, long account) {
    return main.query(
                "SELECT count(*) FROM room_event"
                    + " WHERE account = ? AND id > ? AND room = ? AND change = 'KICKED'")
            .with(account, id, room)
            .number()
        > 0;
  }

  @Override
  public void addRequest(RememberedRequest request, Outcome outcome) {
    requests.add(request, outcome);
  }

  @Override
  public Optional<Outcome> requestOutcome(long id) {
    return requests.outcome(id);
  }

  @Override
  public void onRemembered(RememberedRequest request) {
    packer.add(request);
  }

  @Override
  public long newestRequests(long since, int limit, Consumer<RememberedRequest> into) {
    return newestRequests.read(since, limit, state.appliedId(), into);
  }

  /// The transaction was committed: makes its rows visible to readers.
  public void committed() {
    pendingHeads.forEach(heads::put);
    memtableList.add(pending);
    packer.committed();
    clearPending();
  }

  public void rolledBack() {
    accounts.clear();
    names.clear();
    blockers.clear();
    rooms.clear();
    members.clear();
    packer.rolledBack();
    clearPending();
  }

  private void clearPending() {
    pending.clear();
    pendingHeads.clear();
    pendingReads.clear();
  }

  static void mustChange(PreparedQuery query, String what, long id) {
    Check.that(query.update() == 1, "no %s %d", what, id);
  }

  /// An LRU cache of rows by key for the replica thread, because rules look up the same accounts
  /// for every message. The code that changes a row must call `put` or `forget`, and `clear` after
  /// a rollback.
  private static final class RowCache<K, V> {
    private final Map<K, Optional<V>> rows;
    private final Function<K, Optional<V>> load;

    /// @param max the maximum number of rows, including those known to be absent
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

    void put(K key, V row) {
      rows.put(key, Optional.of(row));
    }

    void forget(K key) {
      rows.remove(key);
    }

    void clear() {
      rows.clear();
    }
  }

  /// The table `request`: the outcomes of requests other than stored messages, whose own rows have
  /// them. Owned by the replica thread.
  private static final class RequestOutcomes {
    private final PreparedQuery add;
    private final PreparedQuery outcome;

    RequestOutcomes(Sqlite main) {
      add =
          main.prepare(
              "INSERT INTO request(id, time, principal, key_high, key_low, payload_high, payload_low,"
                  + " code, message) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)");
      outcome = main.prepare("SELECT code, message FROM request WHERE id = ?");
    }

    void add(RememberedRequest request, Outcome result) {
      add.with(
          request.id(),
          request.time(),
          request.principal(),
          request.key().high(),
          request.key().low(),
          request.payload().high(),
          request.payload().low());
      switch (result) {
        case Outcome.Done(long _) -> add.set(8, "").set(9, "");
        case Outcome.Refused(long _, Refusal code, String message) ->
            add.set(8, code.name()).set(9, message);
        case Outcome.Sent sent -> Check.that(false, "%s is remembered by its message", sent);
      }
      add.update();
    }

    Optional<Outcome> outcome(long id) {
      return outcome
          .with(id)
          .first(row -> {
            String code = row.getString(1);
            return code.isEmpty()
                ? new Outcome.Done(id)
                : new Outcome.Refused(id, Refusal.valueOf(code), row.getString(2));
          });
    }
  }
}
