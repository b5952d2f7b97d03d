package holdfast.storage.chat;

import holdfast.chat.ChatEvent;
import holdfast.chat.ChatMachine;
import holdfast.chat.ChatMachine.ApplyResult;
import holdfast.chat.Command;
import holdfast.chat.HoldInvariant;
import holdfast.chat.MemoryChatState;
import holdfast.chat.OwnershipInvariant;
import holdfast.chat.SearchQuery;
import holdfast.chat.SearchWords;
import holdfast.chat.Visibility;
import holdfast.chat.model.Account;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Message;
import holdfast.chat.model.MessageFlag;
import holdfast.chat.model.RequestKey;
import holdfast.chat.model.Room;
import holdfast.storage.StoreFixture;
import holdfast.storage.chat.ConversationReads.ConversationRow;
import holdfast.storage.chat.ConversationReads.ShownMessage;
import holdfast.storage.chat.ConversationReads.Unread;
import holdfast.storage.chat.ListReads.MemberRow;
import holdfast.storage.chat.ListReads.RoomRow;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.TreeSet;

/// A reference model of the reads. It computes their expected results from tables in memory,
/// without any index.
public final class ChatModel {
  private final MemoryChatState state = new MemoryChatState();
  private final ChatMachine machine = new ChatMachine(state, StoreFixture.LIMITS);
  private final TreeSet<Long> accounts = new TreeSet<>();
  private final TreeSet<Long> rooms = new TreeSet<>();
  private final Map<ConversationId, List<Long>> messages = new TreeMap<>();
  private final List<ChatEvent> events = new ArrayList<>();
  private long lastId;

  public ApplyResult apply(Command command) {
    lastId++;
    ApplyResult applied =
        OwnershipInvariant.check(
            state,
            rooms,
            command,
            () -> HoldInvariant.check(state, rooms, command, () -> machine.apply(lastId, command)));
    if (!applied.duplicate() && state.account(lastId).isPresent()) {
      accounts.add(lastId);
    }
    if (state.room(lastId).isPresent()) {
      rooms.add(lastId);
    }
    state
        .message(lastId)
        .ifPresent(
            m -> messages.computeIfAbsent(m.conversation(), _ -> new ArrayList<>()).add(m.id()));
    events.addAll(applied.events());
    return applied;
  }

  /// Returns whether `account` may see the event now. A room's events are visible to its current
  /// members, from the time they joined.
  private boolean concerns(ChatEvent event, long account) {
    return switch (event) {
      case ChatEvent.MessageSent sent -> isShared(sent.conversation(), account, event);
      case ChatEvent.FilesRemoved removed -> isShared(removed.conversation(), account, event);
      case ChatEvent.MessageEdited edited -> isShared(edited.conversation(), account, event);
      case ChatEvent.MessagesDeleted deleted ->
          isShared(deleted.conversation(), account, event)
              && (!deleted.hidden() || deleted.account() == account);
      case ChatEvent.Expired expired -> isShared(expired.conversation(), account, event);
      case ChatEvent.Reacted reacted -> isShared(reacted.conversation(), account, event);
      case ChatEvent.ReadMoved read ->
          isShared(read.conversation(), account, event)
              && (!read.conversation().isRoom() || read.account() == account)
              && !state.isBlocked(read.account(), account);
      case ChatEvent.RoomChanged changed ->
          changed.account() == account
              || (!changed.detail().isForMemberOnly()
                  && isShared(ConversationId.room(changed.room()), account, event));
      case ChatEvent.Renamed renamed ->
          renamed.room() == 0
              ? new Visibility(state).knows(account, renamed.account())
              : isShared(ConversationId.room(renamed.room()), account, event);
      case ChatEvent.Announced _ -> true;
      case ChatEvent.TokensRevoked _ -> false;
    };
  }

  private boolean isShared(ConversationId conversation, long account, ChatEvent event) {
    return conversation.isRoom()
        ? state
            .member(conversation.roomId(), account)
            .filter(member -> member.joined() <= event.id())
            .isPresent()
        : conversation.isDirectOf(account);
  }

  private List<Long> partiesOf(ConversationId conversation) {
    return conversation.isRoom()
        ? state.accountsIn(conversation.roomId())
        : List.of(conversation.low(), conversation.high());
  }

  /// Looks up an earlier request in a machine that was never restarted.
  public Optional<ChatMachine.EarlierRequest> findEarlier(RequestKey key) {
    return machine.findEarlier(key);
  }

  public MemoryChatState state() {
    return state;
  }

  public long lastId() {
    return lastId;
  }

  public List<Long> accountIds() {
    return List.copyOf(accounts);
  }

  public List<Long> roomIds() {
    return List.copyOf(rooms);
  }

  /// Returns whether no account can read the conversation any more, so that its messages may be
  /// purged.
  public boolean isEnded(ConversationId conversation) {
    return conversation.isRoom()
        ? state.room(conversation.roomId()).orElseThrow().closed()
        : isDeleted(conversation.low()) && isDeleted(conversation.high());
  }

  private boolean isDeleted(long account) {
    return state.account(account).orElseThrow().isDeleted();
  }

  /// Returns every conversation that has a message or could have one.
  public List<ConversationId> conversations() {
    TreeSet<ConversationId> found = new TreeSet<>();
    rooms.forEach(room -> found.add(ConversationId.room(room)));
    for (long one : accounts) {
      for (long other : accounts) {
        found.add(ConversationId.direct(one, other));
      }
    }
    return List.copyOf(found);
  }

  /// Returns the conversations that some account can read. The others may be purged.
  public List<ConversationId> readable() {
    return conversations().stream().filter(found -> !isEnded(found)).toList();
  }

  /// Returns the accounts that can read messages.
  public List<Long> readers() {
    return accounts.stream().filter(account -> !isDeleted(account)).toList();
  }

  /// Returns the time before which requests have expired. Some of their rows may have been purged.
  public long retentionStart() {
    return state.dedupFreeze().retentionStart(state.time(), StoreFixture.LIMITS.requestAgeMs());
  }

  public List<Message> messagesOf(ConversationId conversation) {
    return messages.getOrDefault(conversation, List.of()).stream()
        .flatMap(id -> state.message(id).stream())
        .toList();
  }

  /// Returns the messages that `account` has not hidden.
  private List<Message> shownTo(long account, ConversationId conversation) {
    return messagesOf(conversation).stream()
        .filter(m -> !state.isHidden(account, conversation, m.seq()))
        .toList();
  }

  private ShownMessage shown(Message message) {
    return new ShownMessage(
        message,
        state.reactions(message.id()),
        state.notified(message),
        root(message),
        summary(message.conversation(), message.seq()));
  }

  /// Returns the summary that a message has in the main view of `account`.
  public Optional<ThreadReads.Summary> summaryInMainView(long account, Message message) {
    boolean standsIn = message.conversation().isRoom() && standsIn(account, message);
    return summary(message.conversation(), standsIn ? root(message).orElseThrow() : message.seq());
  }

  private Optional<ThreadReads.Summary> summary(ConversationId conversation, long root) {
    List<Message> replies =
        messagesOf(conversation).stream()
            .filter(message -> root(message).equals(Optional.of(root)))
            .toList()
            .reversed();
    return replies.stream()
        .findFirst()
        .map(last ->
            new ThreadReads.Summary(
                replies.size(),
                replies.stream().filter(Message::deleted).count(),
                replies.stream()
                    .map(Message::sender)
                    .distinct()
                    .limit(ThreadReads.REPLIERS_MAX)
                    .toList(),
                last.seq()));
  }

  private Optional<Long> root(Message message) {
    return message.replyToSeq().map(parent -> state.threadRoot(message.conversation(), parent));
  }

  /// Returns the replies that `account` sees in the thread that contains the message `seq`.
  public List<ShownMessage> thread(long account, ConversationId conversation, long seq) {
    Optional<Long> root = Optional.of(state.threadRoot(conversation, seq));
    return shownTo(account, conversation).stream()
        .filter(message -> root(message).equals(root))
        .map(this::shown)
        .toList();
  }

  /// Returns the mentions of `account`, newest first.
  public List<ShownMessage> mentions(long account, boolean unseenOnly) {
    return state.messages().reversed().stream()
        .filter(m -> m.toAll() || state.notified(m).contains(account))
        .filter(m -> !unseenOnly || state.flagged(account, MessageFlag.UNSEEN).contains(m.id()))
        .filter(m ->
            state
                .member(m.conversation().roomId(), account)
                .filter(member -> member.joined() < m.id())
                .isPresent())
        .filter(m -> !m.deleted() && m.sender() != account && !state.isBlocked(account, m.sender()))
        .filter(m -> !state.isHidden(account, m.conversation(), m.seq()))
        .map(this::shown)
        .toList();
  }

  public Page<ShownMessage> history(
      long account,
      ConversationId conversation,
      OptionalLong before,
      OptionalLong after,
      int limit) {
    List<ShownMessage> all = shownTo(account, conversation).stream().map(this::shown).toList();
    if (after.isPresent()) {
      List<ShownMessage> newer =
          all.stream().filter(m -> m.message().seq() > after.getAsLong()).toList();
      return Page.cut(newer, limit);
    }
    List<ShownMessage> older =
        all.stream()
            .filter(m -> before.isEmpty() || m.message().seq() < before.getAsLong())
            .toList();
    int from = Math.max(0, older.size() - limit);
    return new Page<>(older.subList(from, older.size()), from > 0);
  }

  /// Returns the messages of a conversation. In a room, it omits replies unless they are
  /// broadcasts, or stand in for an expired root.
  public List<Message> mainView(long account, ConversationId conversation) {
    return shownTo(account, conversation).stream()
        .filter(m ->
            !conversation.isRoom()
                || m.replyTo().isEmpty()
                || m.content().broadcast()
                || standsIn(account, m))
        .toList();
  }

  /// Returns whether the message is the oldest that `account` sees of a thread whose root has
  /// expired.
  public boolean standsIn(long account, Message message) {
    return root(message).isPresent()
        && !exists(message.conversation(), root(message).get())
        && shownTo(account, message.conversation()).stream()
            .noneMatch(other -> other.seq() < message.seq() && root(other).equals(root(message)));
  }

  private boolean exists(ConversationId conversation, long seq) {
    return seq > state.expired(conversation).seq();
  }

  /// Returns all messages that a search by `account` finds, newest first.
  public List<ShownMessage> search(
      long account, SearchQuery query, Optional<ConversationId> conversation) {
    return state.messages().reversed().stream()
        .filter(m -> conversation.map(m.conversation()::equals).orElse(true))
        .filter(m -> partiesOf(m.conversation()).contains(account))
        .filter(m -> !m.deleted() && query.matches(SearchWords.of(m.text())))
        .filter(m -> !state.isHidden(account, m.conversation(), m.seq()))
        .map(this::shown)
        .toList();
  }

  /// Returns all conversations of `account`.
  public List<ConversationRow> conversationsOf(long account) {
    record Placed(long place, ConversationRow row) {}
    List<Placed> placed = new ArrayList<>();
    for (ConversationId conversation : conversations()) {
      List<Long> ids = messages.getOrDefault(conversation, List.of());
      boolean inside =
          conversation.isRoom() && state.member(conversation.roomId(), account).isPresent();
      if (!inside && (ids.isEmpty() || !conversation.isDirectOf(account))) {
        continue;
      }
      List<Message> shown = shownTo(account, conversation);
      long place =
          ids.isEmpty()
              ? state.member(conversation.roomId(), account).orElseThrow().joined()
              : ids.getLast();
      long readSeq = state.readSeq(account, conversation);
      placed.add(
          new Placed(
              place,
              new ConversationRow(
                  conversation,
                  ids.size(),
                  readSeq,
                  conversation.isRoom()
                      ? Optional.empty()
                      : Optional.of(
                          state.isBlocked(conversation.other(account), account)
                              ? 0
                              : state.readSeq(conversation.other(account), conversation)),
                  state.mentionsAfter(account, conversation, readSeq),
                  shown.isEmpty() ? Optional.empty() : Optional.of(shown.getLast()),
                  Optional.empty(),
                  Optional.empty())));
    }
    placed.sort(Comparator.comparingLong(Placed::place).reversed());
    return placed.stream().map(Placed::row).toList();
  }

  /// Returns the other accounts with which `account` has a direct conversation.
  public List<Long> contactsOf(long account) {
    return accounts.stream()
        .filter(other -> other != account)
        .filter(other -> messages.containsKey(ConversationId.direct(account, other)))
        .sorted()
        .toList();
  }

  public Unread unreadOf(long account) {
    long messages = 0;
    long conversations = 0;
    for (ConversationRow row : conversationsOf(account)) {
      messages += row.lastSeq() - row.readSeq();
      conversations += row.lastSeq() > row.readSeq() ? 1 : 0;
    }
    return new Unread(messages, conversations);
  }

  public List<Account> users(String pattern) {
    String withoutAlias = state.accountNamed(pattern).map(Account::username).orElse(pattern);
    return accounts.stream()
        .map(account -> state.account(account).orElseThrow())
        .filter(account -> fits(withoutAlias.replaceAll("\\*+", "*"), account.username()))
        .filter(account -> !account.isDeleted())
        .sorted(Comparator.comparing(Account::username))
        .toList();
  }

  public List<RoomRow> rooms(long account, String pattern) {
    String withoutAlias = state.roomNamed(pattern).map(Room::name).orElse(pattern);
    return rooms.stream()
        .map(id -> state.room(id).orElseThrow())
        .filter(room -> !room.closed() && fits(withoutAlias, room.name()))
        .map(room -> {
          boolean member = state.member(room.id(), account).isPresent();
          boolean invited = state.isInvited(room.id(), account);
          return new RoomRow(room, state.memberCount(room.id()), member, invited);
        })
        .filter(row ->
            row.member()
                || row.invited()
                || !row.room().isPrivate()
                || mayReturn(row.room().id(), account))
        .sorted(Comparator.comparing(row -> row.room().name()))
        .toList();
  }

  private boolean mayReturn(long room, long account) {
    return state.commandVersion() >= Command.VERSION_1_5
        && state.owners(room).stream()
            .allMatch(owner ->
                state.commandVersion() >= Command.VERSION_1_6
                    && state.account(owner).orElseThrow().isDisabled())
        && state.keeper(room).filter(keeper -> keeper.account() == account).isPresent();
  }

  public List<MemberRow> members(long room) {
    return state.accountsIn(room).stream()
        .map(account ->
            new MemberRow(
                account,
                state.account(account).orElseThrow().username(),
                state.member(room, account).orElseThrow().role(),
                state.account(account).orElseThrow().isGuest(),
                state.account(account).orElseThrow().kind()))
        .sorted(Comparator.comparing(MemberRow::username))
        .toList();
  }

  /// Returns the events that concern `account` after a position, up to the command `upToId`.
  public List<ChatEvent> missed(long account, long afterId, int afterPart, long upToId) {
    return events.stream()
        .filter(event -> concerns(event, account))
        .filter(event -> !isOfHidden(event, account))
        .flatMap(event -> withCurrentState(event).stream())
        .filter(event -> event.id() <= upToId)
        .filter(
            event -> event.id() > afterId || (event.id() == afterId && event.part() > afterPart))
        .toList();
  }

  private boolean isOfHidden(ChatEvent event, long account) {
    return event instanceof ChatEvent.MessageSent sent
        && state.isHidden(account, sent.conversation(), sent.seq());
  }

  /// Returns the event with the current state of its message, or empty for an edit of a deleted
  /// message, for an event about an expired one, and for one that a later event has superseded.
  private Optional<ChatEvent> withCurrentState(ChatEvent event) {
    return switch (event) {
      case ChatEvent.MessageSent sent ->
          state
              .message(sent.id())
              .map(now -> ChatEvent.MessageSent.of(now, root(now), state.notified(now)));
      case ChatEvent.MessageEdited edited when !exists(edited.conversation(), edited.seq()) ->
          Optional.empty();
      case ChatEvent.MessageEdited edited -> {
        Message message = state.message(edited.message()).orElseThrow();
        yield message.deleted()
            ? Optional.empty()
            : Optional.of(
                new ChatEvent.MessageEdited(
                    edited.id(),
                    edited.part(),
                    edited.conversation(),
                    edited.seq(),
                    edited.message(),
                    message.text(),
                    message.edited()));
      }
      case ChatEvent.MessagesDeleted d ->
          Optional.of(event).filter(_ -> exists(d.conversation(), d.seqs().getLast()));
      case ChatEvent.FilesRemoved f ->
          Optional.of(event).filter(_ -> exists(f.conversation(), f.seq()));
      case ChatEvent.Reacted r -> Optional.of(event).filter(_ -> exists(r.conversation(), r.seq()));
      case ChatEvent.Expired e ->
          Optional.of(event).filter(_ -> exists(e.conversation(), e.seq() + 1));
      case ChatEvent.RoomChanged changed -> Optional.of(event).filter(_ -> !isReplaced(changed));
      case ChatEvent.Renamed renamed -> Optional.of(event).filter(_ -> isAlias(renamed));
      case ChatEvent.ReadMoved read -> Optional.of(event).filter(_ -> !isCleared(read));
      case ChatEvent.Announced _, ChatEvent.TokensRevoked _ -> Optional.of(event);
    };
  }

  private boolean isCleared(ChatEvent.ReadMoved read) {
    long cleared = state.cleared().upTo();
    return events.stream()
        .anyMatch(event ->
            event instanceof ChatEvent.ReadMoved later
                && later.id() > read.id()
                && later.id() <= cleared
                && later.account() == read.account()
                && later.conversation().equals(read.conversation()));
  }

  /// Returns whether the event has created an alias that still exists.
  private boolean isAlias(ChatEvent.Renamed renamed) {
    List<String> aliases =
        renamed.room() == 0
            ? state.accountAliases(renamed.account())
            : state.roomAliases(renamed.room());
    return aliases.contains(renamed.oldName())
        && events.stream()
            .noneMatch(event ->
                event instanceof ChatEvent.Renamed later
                    && later.id() > renamed.id()
                    && later.oldName().equals(renamed.oldName()));
  }

  private boolean isReplaced(ChatEvent.RoomChanged changed) {
    return changed.change().replacesText()
        && events.stream()
            .anyMatch(event ->
                event instanceof ChatEvent.RoomChanged later
                    && later.id() > changed.id()
                    && later.room() == changed.room()
                    && (later.change() == changed.change()
                        || later.change() == ChatEvent.RoomChange.CLOSED));
  }

  private static boolean fits(String pattern, String name) {
    int star = pattern.indexOf('*');
    if (star < 0) {
      return pattern.equals(name);
    }
    if (!name.startsWith(pattern.substring(0, star))) {
      return false;
    }
    for (int from = star; from <= name.length(); from++) {
      if (fits(pattern.substring(star + 1), name.substring(from))) {
        return true;
      }
    }
    return false;
  }
}
