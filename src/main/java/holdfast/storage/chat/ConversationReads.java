package holdfast.storage.chat;

import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Message;
import holdfast.chat.model.Message.Reaction;
import holdfast.storage.index.IndexRows;
import holdfast.storage.sqlite.Sqlite;
import holdfast.util.Check;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.LongStream;

/// The queries for a conversation's messages, and for an account's list of conversations. Ids and
/// read positions come from the conversation index, which is read in the same transaction as the
/// messages. A query takes time proportional to the size of its result. Listing conversations takes
/// time proportional to the number of conversations that the account has.
public final class ConversationReads {
  /// The limit on the work of finding the last and unread messages for one page of conversations,
  /// in the cost units of `MainViewReads`. The page ends early once the limit is exceeded.
  private static final int PAGE_COST_MAX = 10 * MainViewReads.COST_MAX;

  private final Sqlite main;
  private final ChatRows rows;
  private final MessageRows messageRows;
  private final ThreadReads threads;
  private final VerifiedMessages messages;
  private final IndexRows index;

  public ConversationReads(Sqlite main, IndexRows index) {
    this.main = main;
    this.index = index;
    rows = new ChatRows(main);
    messageRows = new MessageRows(main);
    threads = new ThreadReads(main, index);
    messages = new VerifiedMessages(main, index);
  }

  /// Returns the ids of the oldest messages of a conversation that have not been purged.
  ///
  /// Messages are purged in the order of their seqs, so a binary search finds the first remaining
  /// one.
  public List<Long> oldest(ConversationId conversation, int limit) {
    long last = index.lastSeq(conversation);
    long purged = 0;
    long first = last + 1;
    while (first - purged > 1) {
      long middle = (purged + first) / 2;
      if (isStored(conversation, middle)) {
        first = middle;
      } else {
        purged = middle;
      }
    }
    return ids(conversation, first, Math.min(last, first + limit - 1));
  }

  private boolean isStored(ConversationId conversation, long seq) {
    return index.ids(conversation, seq, seq).stream().anyMatch(id -> rows.message(id).isPresent());
  }

  /// Returns room closures and account deletions in chronological order. The list starts after the
  /// item `after`, and ends before the time `before`. Each item lists the conversations that nobody
  /// can read any more as a result of that closure or deletion.
  public List<Ended> ended(Ended after, long before, int limit) {
    List<Ended> ended = new ArrayList<>();
    main.query(
            """
            SELECT time, id, is_room FROM (
              SELECT * FROM (SELECT closed AS time, id, 1 AS is_room FROM room
                WHERE closed > 0 AND (closed, id) > (?1, ?2) AND closed < ?3
                ORDER BY closed, id LIMIT ?4)
              UNION ALL SELECT * FROM (SELECT deleted, id, 0 FROM account
                WHERE deleted > 0 AND (deleted, id) > (?1, ?2) AND deleted < ?3
                ORDER BY deleted, id LIMIT ?4))
            ORDER BY time, id LIMIT ?4
            """)
        .with(after.time(), after.id(), before, limit)
        .visit(row -> ended.add(endedBy(row.getLong(1), row.getLong(2), row.getBoolean(3))));
    return ended;
  }

  private Ended endedBy(long time, long id, boolean isRoom) {
    return new Ended(
        time,
        id,
        isRoom
            ? List.of(ConversationId.room(id))
            : index.directs(id, Integer.MAX_VALUE).stream()
                .filter(direct -> isDeletedBy(time, direct.other(id)))
                .toList());
  }

  private boolean isDeletedBy(long time, long account) {
    return rows.account(account)
        .filter(found -> found.isDeleted() && found.deleted() <= time)
        .isPresent();
  }

  /// The closing of a room or the deletion of an account.
  ///
  /// @param conversations the conversations that nobody can read any more as a result
  public record Ended(long time, long id, List<ConversationId> conversations) {
    public static final Ended NONE = new Ended(0, 0, List.of());
  }

  /// Returns up to `limit` other accounts with which `account` has a direct conversation.
  public List<Long> directPartners(long account, int limit) {
    Check.that(limit >= 1, "limit %d is below 1", limit);
    return index.directs(account, limit).stream()
        .map(direct -> direct.other(account))
        .filter(other -> other != account)
        .sorted()
        .toList();
  }

  /// Returns a page of a conversation's messages, in ascending order. Omits the messages that
  /// `account` has hidden.
  ///
  /// If `before` is given, the page ends just below that seq. If `after` is given, it starts just
  /// above that seq. Otherwise it holds the newest messages. With `after`, the `more` flag means
  /// that newer messages exist; in the other cases, it means that older messages exist.
  ///
  /// Seqs have no gaps, so the page's seqs can be computed directly, apart from skipping the
  /// messages that the account has hidden.
  public Page<ShownMessage> history(
      long account,
      ConversationId conversation,
      OptionalLong before,
      OptionalLong after,
      int limit) {
    Check.that(before.isEmpty() || after.isEmpty(), "a page has both `before` and `after`");
    Page.checkLimit(limit);
    long last = index.lastSeq(conversation);
    long expired = index.expired(conversation).seq();
    boolean forward = after.isPresent();
    Page<Long> seqs =
        forward
            ? messageRows.visibleAscending(
                account,
                conversation,
                Math.max(Math.min(after.getAsLong(), last), expired) + 1,
                last,
                limit)
            : messageRows.visibleDescending(
                account,
                conversation,
                before.isPresent() ? Math.min(Math.max(before.getAsLong(), 1) - 1, last) : last,
                expired + 1,
                limit);
    Page<Message> page = stored(conversation, seqs.items());
    List<Message> found = page.items();
    // An empty page must not report `more`, because the client would have no seq to continue from.
    return new Page<>(
        threads.shown(forward ? found : found.reversed()),
        !found.isEmpty() && (seqs.more() || page.more()));
  }

  /// Returns a page of messages like `history`. In a room, thread replies are omitted unless they
  /// were also broadcast to the room. A call scans a limited number of messages, so a page may be
  /// short or empty and still have `more`.
  public MainViewPage mainView(
      long account,
      ConversationId conversation,
      OptionalLong before,
      OptionalLong after,
      int limit) {
    Check.that(before.isEmpty() || after.isEmpty(), "a page has both `before` and `after`");
    Page.checkLimit(limit);
    long last = index.lastSeq(conversation);
    long expired = index.expired(conversation).seq();
    boolean forward = after.isPresent();
    long from =
        forward
            ? Math.max(Math.min(after.getAsLong(), last), expired) + 1
            : Math.clamp(before.orElse(last + 1), 1, last + 1) - 1;
    MainViewReads.Slice slice =
        new MainViewReads(main, index, account).slice(conversation, from, forward, limit);
    List<Long> seqs = slice.seqs().items();
    Page<Message> page = stored(conversation, seqs);
    List<Message> found = page.items().stream().map(ConversationReads::inMainView).toList();
    boolean more = slice.seqs().more() || page.more();
    return new MainViewPage(
        new Page<>(threads.shownInMainView(account, forward ? found : found.reversed()), more),
        more && found.isEmpty()
            ? Optional.of(seqs.isEmpty() ? slice.end() : seqs.getLast())
            : Optional.empty());
  }

  /// Returns a message of a main view as clients expect it there. A reply that stands in for its
  /// expired root counts as broadcast.
  private static Message inMainView(Message message) {
    return message.conversation().isRoom() && message.replyTo().isPresent()
        ? message.asBroadcast()
        : message;
  }

  /// A page of a conversation's main view (see `MainViewReads`).
  ///
  /// @param next the seq from which to continue; present only if the page is empty and has `more`
  public record MainViewPage(Page<ShownMessage> messages, Optional<Long> next) {}

  /// Returns the messages with these seqs, until their texts exceed `Page.TEXTS_MAX`. The seqs must
  /// exist, and be sorted in either direction.
  private Page<Message> stored(ConversationId conversation, List<Long> seqs) {
    List<Message> found = new ArrayList<>();
    if (seqs.isEmpty()) {
      return new Page<>(found, false);
    }
    long first = Math.min(seqs.getFirst(), seqs.getLast());
    List<Long> ids = ids(conversation, first, Math.max(seqs.getFirst(), seqs.getLast()));
    int characters = 0;
    for (long seq : seqs) {
      if (characters > Page.TEXTS_MAX) {
        return new Page<>(found, true);
      }
      Optional<Message> message = messages.indexed(conversation, seq, ids.get((int) (seq - first)));
      characters += message.map(one -> one.text().length()).orElse(0);
      message.ifPresent(found::add);
    }
    return new Page<>(found, false);
  }

  /// Returns the ids of the messages with seqs `from` to `to`, which must exist. The id is 0 where
  /// a corrupt index lacks the entry.
  private List<Long> ids(ConversationId conversation, long from, long to) {
    List<Long> ids = index.ids(conversation, from, to);
    return ids.size() == Math.max(0, to - from + 1)
        ? ids
        : LongStream.rangeClosed(from, to).mapToObj(seq -> idOf(conversation, seq)).toList();
  }

  /// An entry in an account's list of conversations. `sortKey` is the id of the last message. For a
  /// room without messages, it is the id of the command by which the account joined. Only such
  /// rooms can have the same `sortKey`, and they stay in the order of their ids.
  private record Entry(ConversationId conversation, long sortKey, long lastSeq, long readSeq) {
    long unread() {
      return Math.max(0, lastSeq - readSeq);
    }
  }

  /// Returns the conversations of `account`, most recent first. They are ordered by their last
  /// message; a room without messages is ordered by when the account joined it. `after` is the last
  /// conversation of the previous page. If that conversation is no longer in the list, the first
  /// page is returned again.
  ///
  /// If `filter` is present, each row's last message and unread messages are taken from the
  /// conversation's main view (see `MainViewReads`). The page may then be shorter than `limit`.
  public Page<ConversationRow> page(
      long account,
      Optional<ConversationId> after,
      int limit,
      Optional<MainViewReads.Filter> filter) {
    Page.checkLimit(limit);
    MainViewReads mainViews = new MainViewReads(main, index, account);
    List<Entry> entries = entries(account);
    entries.sort(Comparator.comparingLong(Entry::sortKey).reversed());
    int begin = after.isPresent() ? indexAfter(entries, after.get()) : 0;
    boolean hides = messageRows.hidesAny(account);
    List<ConversationRow> found = new ArrayList<>();
    int characters = 0;
    for (Entry entry : entries.subList(begin, Math.min(entries.size(), begin + limit))) {
      if (characters > Page.TEXTS_MAX || mainViews.cost() > PAGE_COST_MAX) {
        break;
      }
      Optional<MainViewReads.Tail> tail =
          filter.map(
              one -> mainViews.tail(entry.conversation(), entry.lastSeq(), entry.readSeq(), one));
      ConversationRow row = rowOf(account, entry, hides, tail, mainViews);
      characters += row.last().map(last -> last.text().length()).orElse(0);
      found.add(row);
    }
    return new Page<>(found, begin + found.size() < entries.size());
  }

  private ConversationRow rowOf(
      long account,
      Entry entry,
      boolean hides,
      Optional<MainViewReads.Tail> tail,
      MainViewReads mainViews) {
    ConversationId conversation = entry.conversation();
    Optional<Message> last = Optional.empty();
    if (tail.isPresent()) {
      last = messages.at(conversation, tail.get().last().orElse(0));
    } else if (entry.lastSeq() > 0) {
      last =
          hides
              ? messageRows
                  .visibleDescending(
                      account,
                      conversation,
                      entry.lastSeq(),
                      index.expired(conversation).seq() + 1,
                      1)
                  .items()
                  .stream()
                  .findFirst()
                  .flatMap(seq -> messages.at(conversation, seq))
              : messages.indexed(conversation, entry.lastSeq(), entry.sortKey());
    }
    long mentions =
        conversation.isRoom() && entry.unread() > 0
            ? mainViews.mentionsAfter(conversation, entry.readSeq())
            : 0;
    Optional<Long> peerRead =
        conversation.isRoom()
            ? Optional.empty()
            : Optional.of(Math.min(peerReadSeq(account, conversation), entry.lastSeq()));
    return new ConversationRow(
        conversation,
        entry.lastSeq(),
        Math.min(entry.readSeq(), entry.lastSeq()),
        peerRead,
        mentions,
        last,
        tail.map(MainViewReads.Tail::unread),
        tail.flatMap(MainViewReads.Tail::unsearched));
  }

  /// Returns how far the other account has read, or 0 if it has blocked `account`.
  private long peerReadSeq(long account, ConversationId direct) {
    long other = direct.other(account);
    return rows.isBlocked(other, account) ? 0 : index.readSeq(other, direct);
  }

  /// Returns the position in `entries` just past the conversation given as `after`. If the account
  /// has since left that conversation, returns 0, so that the list starts over and nothing is
  /// skipped.
  private static int indexAfter(List<Entry> entries, ConversationId after) {
    for (int i = 0; i < entries.size(); i++) {
      if (entries.get(i).conversation().equals(after)) {
        return i + 1;
      }
    }
    return 0;
  }

  public Unread unread(long account) {
    long messages = 0;
    long conversations = 0;
    for (Entry entry : entries(account)) {
      messages += entry.unread();
      conversations += entry.unread() > 0 ? 1 : 0;
    }
    return new Unread(messages, conversations);
  }

  /// A conversation that has a message with an id of at least `from`. `head` is its newest message.
  record UpdatedConversation(ConversationId conversation, IndexRows.Head head, long from) {}

  /// Returns the account's conversations that have a message with an id of at least `from`.
  /// Considers the account's direct conversations and the rooms in `rooms`.
  ///
  /// @param rooms maps each room to the id of the command by which the account joined it; messages
  ///   from before the join do not count
  List<UpdatedConversation> updatedSince(long account, Map<Long, Long> rooms, long from) {
    List<UpdatedConversation> updated = new ArrayList<>();
    rooms.forEach((room, joined) -> {
      ConversationId conversation = ConversationId.room(room);
      index
          .head(conversation)
          .ifPresent(head ->
              updated.add(new UpdatedConversation(conversation, head, Math.max(from, joined))));
    });
    for (ConversationId direct : index.directs(account, Integer.MAX_VALUE)) {
      index
          .head(direct)
          .ifPresent(head -> updated.add(new UpdatedConversation(direct, head, from)));
    }
    updated.removeIf(some -> some.head.lastId() < some.from);
    return updated;
  }

  /// Returns the lowest `max` message ids in `conversations`. Only ids from each conversation's
  /// `from` up to `to` count. The cost does not depend on the messages of other conversations.
  SortedSet<Long> firstMessages(List<UpdatedConversation> conversations, long to, int max) {
    SortedSet<Long> found = new TreeSet<>();
    for (UpdatedConversation updated : conversations) {
      addIds(updated, to, max, found);
    }
    return found;
  }

  private void addIds(UpdatedConversation updated, long to, int max, SortedSet<Long> found) {
    if (updated.from > to || (found.size() == max && updated.from > found.getLast())) {
      return;
    }
    long expired = index.expired(updated.conversation).seq();
    if (expired >= updated.head.lastSeq()) {
      return;
    }
    long first = firstSeqFrom(updated.conversation, updated.head, updated.from, expired);
    for (long id :
        ids(updated.conversation, first, Math.min(updated.head.lastSeq(), first + max - 1))) {
      if (id > to || (found.size() == max && id > found.getLast())) {
        return;
      }
      found.add(id);
      if (found.size() > max) {
        found.removeLast();
      }
    }
  }

  /// Returns the seq of the conversation's first message with an id of at least `from`, which must
  /// exist. Uses an exponential search from the end, because a client has usually missed only a few
  /// messages. The messages up to the seq `expired` do not count.
  private long firstSeqFrom(
      ConversationId conversation, IndexRows.Head head, long from, long expired) {
    long later = head.lastSeq();
    long earlier = later - 1;
    while (earlier > expired && idOf(conversation, earlier) >= from) {
      long stride = 2 * (head.lastSeq() - earlier);
      later = earlier;
      earlier = head.lastSeq() - stride;
    }
    earlier = Math.max(earlier, expired);
    while (later - earlier > 1) {
      long middle = (later + earlier) / 2;
      if (idOf(conversation, middle) >= from) {
        later = middle;
      } else {
        earlier = middle;
      }
    }
    return later;
  }

  private long idOf(ConversationId conversation, long seq) {
    List<Long> ids = index.ids(conversation, seq, seq);
    if (ids.isEmpty()) {
      messages.report(conversation, seq);
      return 0;
    }
    return ids.getFirst();
  }

  /// Returns all conversations of an account, in no particular order.
  private List<Entry> entries(long account) {
    List<Entry> entries = new ArrayList<>();
    rows.joined(account)
        .forEach((room, joined) -> entries.add(entry(account, ConversationId.room(room), joined)));
    // Conversations that are being imported are omitted, because their messages would count as
    // unread.
    List<ConversationId> locked = new ImportRows(main).lockedDirects(account);
    for (ConversationId direct : index.directs(account, Integer.MAX_VALUE)) {
      if (!locked.contains(direct)) {
        entries.add(entry(account, direct, 0));
      }
    }
    return entries;
  }

  private Entry entry(long account, ConversationId conversation, long joined) {
    IndexRows.Head head = index.head(conversation).orElse(new IndexRows.Head(0, joined));
    return new Entry(
        conversation, head.lastId(), head.lastSeq(), index.readSeq(account, conversation));
  }

  /// An entry in an account's list of conversations.
  ///
  /// @param readSeq the account's read position, at most `lastSeq`
  /// @param peerReadSeq the other account's read position; empty for a room
  /// @param mentions the number of unread room messages that mention the account, up to a limit
  /// @param last the newest message that the account has not hidden. If a `MainViewReads.Filter`
  ///   was given, only the conversation's main view is considered
  /// @param unreadSeqs if a filter was given, the newest unread messages in the main view, in
  ///   ascending order
  /// @param unsearchedSeq present if the search for unread messages reached its limit; there may be
  ///   more unread messages up to this seq
  public record ConversationRow(
      ConversationId conversation,
      long lastSeq,
      long readSeq,
      Optional<Long> peerReadSeq,
      long mentions,
      Optional<Message> last,
      Optional<List<Long>> unreadSeqs,
      Optional<Long> unsearchedSeq) {}

  /// An account's unread totals: the number of unread messages, and the number of conversations
  /// that contain them.
  public record Unread(long messages, long conversations) {}

  /// A message together with the details that clients show alongside it.
  ///
  /// @param reactions oldest first
  /// @param notified the members who were individually notified of the message, in ascending order
  /// @param root the seq of the thread's root, if the message is a reply
  /// @param thread present if the message is a thread root with replies, or stands in for one
  public record ShownMessage(
      Message message,
      List<Reaction> reactions,
      List<Long> notified,
      Optional<Long> root,
      Optional<ThreadReads.Summary> thread) {
    public ShownMessage {
      reactions = List.copyOf(reactions);
      notified = List.copyOf(notified);
    }
  }
}
