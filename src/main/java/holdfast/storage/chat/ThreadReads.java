package holdfast.storage.chat;

import holdfast.chat.Mentions;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.Message;
import holdfast.chat.model.Message.Reaction;
import holdfast.chat.model.MessageContent;
import holdfast.chat.model.MessageFlag;
import holdfast.chat.model.RequestKey;
import holdfast.storage.chat.ConversationReads.ShownMessage;
import holdfast.storage.index.ExpiredRows;
import holdfast.storage.index.IndexRows;
import holdfast.storage.index.ReplyIndex;
import holdfast.storage.sqlite.Sqlite;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Reads message threads through the [ReplyIndex], in one read transaction. The duration of a read
/// does not depend on the messages outside its thread. To guard against corruption, a reply listed
/// in the index is returned only if its `message` row confirms that it belongs to the thread.
public final class ThreadReads {
  /// The limit up to which a thread's replies are counted.
  static final int REPLIES_COUNTED_MAX = 1_000;

  /// The maximum number of a thread's most recent repliers that are shown and notified.
  static final int REPLIERS_MAX = 8;

  /// Only this many of a thread's newest replies are examined to find its most recent repliers.
  static final int REPLIER_WINDOW = 200;

  /// An account id that has hidden no messages, because no account has it.
  private static final long NO_ACCOUNT = 0;

  private final Sqlite main;
  private final IndexRows index;
  private final ReplyIndex replies;
  private final MessageRows messageRows;
  private final VerifiedMessages messages;

  /// A summary of a thread's replies.
  ///
  /// @param replies their number, including deleted ones
  /// @param deleted how many of those are deleted
  /// @param repliers their senders, most recent first
  /// @param lastSeq the seq of the newest reply
  public record Summary(long replies, long deleted, List<Long> repliers, long lastSeq) {}

  /// The state of a room's thread that decides who is notified of the next reply.
  ///
  /// @param participants the senders of the parent and of the root, and the most recent repliers
  /// @param texts the texts that may have mentions: the root's, then the replies', newest first
  /// @param subscribers the members who want all messages of the room, and have not muted it
  public record Context(
      Message root, List<Long> participants, List<String> texts, List<Long> subscribers) {}

  /// A page of a thread.
  ///
  /// @param root the thread's first message, or empty if it has expired or the requesting account
  ///   has hidden it
  /// @param replies in ascending order
  public record ThreadPage(
      Optional<ShownMessage> root, Page<ShownMessage> replies, boolean muted) {}

  /// Creates a reader. `main` and `index` must use the same read transaction.
  public ThreadReads(Sqlite main, IndexRows index) {
    this.main = main;
    this.index = index;
    replies = new ReplyIndex(main);
    messageRows = new MessageRows(main);
    messages = new VerifiedMessages(main, index);
  }

  /// Returns the messages together with their reactions, the accounts that they notified, and their
  /// thread summaries.
  List<ShownMessage> shown(List<Message> found) {
    Map<Long, List<Reaction>> reactions = messageRows.reactions(found);
    return found.stream()
        .map(message ->
            new ShownMessage(
                message,
                reactions.getOrDefault(message.id(), List.of()),
                messageRows.notified(message),
                rootSeq(message),
                message.replyToSeq().isEmpty() ? summary(message) : Optional.empty()))
        .toList();
  }

  /// Returns messages of the main view of `account`, like `shown`. A reply that stands in for its
  /// expired root gets the summary of the whole thread, which is the only sign of the later
  /// replies.
  List<ShownMessage> shownInMainView(long account, List<Message> found) {
    return shown(found).stream().map(one -> asStandIn(account, one).orElse(one)).toList();
  }

  private Optional<ShownMessage> asStandIn(long account, ShownMessage shown) {
    Message reply = shown.message();
    ConversationId in = reply.conversation();
    return shown
        .root()
        .filter(root -> in.isRoom() && root <= index.expired(in).seq())
        .filter(root -> replies.before(in, root, account, reply.seq(), 1).isEmpty())
        .flatMap(root -> atOrExpiredRoot(in, root))
        .map(root ->
            new ShownMessage(
                reply, shown.reactions(), shown.notified(), shown.root(), summary(root)));
  }

  /// Returns the seq of a reply's root, or empty if the message is not a reply.
  Optional<Long> rootSeq(Message message) {
    ConversationId conversation = message.conversation();
    return message
        .replyToSeq()
        .map(parent ->
            replies.rootAbove(
                conversation.low(), conversation.high(), message.replyTo().orElse(0L), parent));
  }

  /// Returns the root of the message's thread, which may be the message itself. If the root has
  /// expired, the result is a tombstone without a sender.
  public Optional<Message> root(Message message) {
    Optional<Long> seq = rootSeq(message);
    return seq.isEmpty()
        ? Optional.of(message)
        : atOrExpiredRoot(message.conversation(), seq.get());
  }

  /// Returns the message `seq`, or a tombstone if it is the expired root of a remaining thread.
  private Optional<Message> atOrExpiredRoot(ConversationId conversation, long seq) {
    return messages
        .at(conversation, seq)
        .or(() ->
            oldestReplyToExpired(conversation, seq)
                .map(reply ->
                    tombstone(new ExpiredRows(main).rootAbove(reply).id(), conversation, seq)));
  }

  /// Returns the oldest remaining reply of a thread whose root, the message `seq`, has expired.
  public Optional<Message> oldestReplyToExpired(ConversationId conversation, long seq) {
    return seq > index.expired(conversation).seq()
        ? Optional.empty()
        : replies.after(conversation, seq, NO_ACCOUNT, 0, 1).stream()
            .findFirst()
            .flatMap(reply -> messages.at(conversation, reply));
  }

  private static Message tombstone(long id, ConversationId conversation, long seq) {
    RequestKey none = new RequestKey(NO_ACCOUNT, Optional.empty(), "", new Digest(0, 0));
    return new Message(
        id,
        conversation,
        seq,
        NO_ACCOUNT,
        0,
        MessageContent.plain(""),
        Optional.empty(),
        Optional.empty(),
        none,
        0,
        true,
        false,
        0);
  }

  private Optional<Summary> summary(Message root) {
    long count = replies.count(root.conversation(), root.seq(), REPLIES_COUNTED_MAX);
    List<Message> latest = count == 0 ? List.of() : latestReplies(root);
    return latest.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Summary(
                count,
                messageRows.deletedReplies(root.conversation(), root.seq(), REPLIES_COUNTED_MAX),
                latest.stream().map(Message::sender).toList(),
                latest.getFirst().seq()));
  }

  /// Finds the accounts that replied to the thread most recently, and returns the last reply from
  /// each, newest first.
  private List<Message> latestReplies(Message root) {
    return replies
        .lastOfEachSender(root.conversation(), root.seq(), REPLIER_WINDOW, REPLIERS_MAX)
        .stream()
        .flatMap(seq -> reply(root, seq).stream())
        .toList();
  }

  private Optional<Message> reply(Message root, long seq) {
    Optional<Message> reply =
        messages
            .at(root.conversation(), seq)
            .filter(found -> rootSeq(found).equals(Optional.of(root.seq())));
    if (reply.isEmpty()) {
      messages.report(root.conversation(), seq);
    }
    return reply;
  }

  /// Returns the state of the thread that a reply to `parent` continues.
  ///
  /// @param repliesMax how many of the newest replies to return the texts of
  /// @param membersMax the largest room whose subscribers are returned
  public Context context(Message parent, int repliesMax, int membersMax) {
    Message root = root(parent).orElse(parent);
    List<Long> participants =
        Stream.concat(Stream.of(parent, root), latestReplies(root).stream())
            .map(Message::sender)
            .distinct()
            .toList();
    Stream<Message> newest =
        replies
            .before(root.conversation(), root.seq(), NO_ACCOUNT, Long.MAX_VALUE, repliesMax)
            .stream()
            .flatMap(seq -> reply(root, seq).stream());
    List<String> texts =
        Stream.concat(Stream.of(root), newest)
            .filter(message -> !message.deleted() && Mentions.mayBeIn(message.text()))
            .map(Message::text)
            .toList();
    return new Context(
        root, participants, texts, subscribers(root.conversation().roomId(), membersMax));
  }

  private List<Long> subscribers(long room, int membersMax) {
    return main.query(
            """
            SELECT account FROM (%s) subscriber WHERE NOT EXISTS (SELECT 1 FROM preference
              WHERE account = subscriber.account AND name = 'mute.' || subscriber.name)
              ORDER BY account
            """
                .formatted(
                    ChatRows.subscribersQuery(
                        main, "SELECT id FROM room WHERE id = ?1 AND members <= ?2")))
        .with(room, membersMax)
        .list(row -> row.getLong(1));
  }

  /// Returns those of `accounts` that are members of the room and have not muted the thread.
  public Set<Long> listeners(Message root, Collection<Long> accounts) {
    return accounts.stream()
        .filter(account ->
            main.query("SELECT count(*) FROM room_member WHERE room = ? AND account = ?")
                    .with(root.conversation().roomId(), account)
                    .number()
                > 0)
        .filter(account -> !isMuted(account, root))
        .collect(Collectors.toSet());
  }

  /// Returns whether a message that is addressed to `account` is still unread, in which case the
  /// account should still be notified of it. Usually a message is unread if it comes after the
  /// account's read position. A room reply that appears only in its thread, however, stays unread
  /// until it is marked as seen.
  public boolean isUnread(long account, Message message) {
    boolean isAhead = message.seq() > index.readSeq(account, message.conversation());
    if (!message.conversation().isRoom() || message.replyToSeq().isEmpty()) {
      return isAhead;
    }
    boolean isNamed = messageRows.notified(message).contains(account);
    if (message.content().broadcast()) {
      return isAhead
          && (isNamed
              || message.toAll()
              || root(message).filter(root -> isMuted(account, root)).isEmpty());
    }
    boolean mayLackFlag = !isNamed && message.toAll();
    return messageRows.hasFlag(account, MessageFlag.UNSEEN, message.id())
        || (mayLackFlag && isAhead);
  }

  private boolean isMuted(long account, Message root) {
    return messageRows.hasFlag(account, MessageFlag.MUTED, root.id());
  }

  /// Returns a page of the thread that contains the message `seq`, or empty if there is no such
  /// message. Replies are paged as in `history`.
  public Optional<ThreadPage> page(
      long account,
      ConversationId conversation,
      long seq,
      OptionalLong before,
      OptionalLong after,
      int limit) {
    Page.checkLimit(limit);
    return atOrExpiredRoot(conversation, seq)
        .flatMap(this::root)
        .map(root ->
            new ThreadPage(
                root.seq() <= index.expired(conversation).seq()
                        || messageRows.isHidden(account, conversation, root.seq())
                    ? Optional.empty()
                    : Optional.of(shown(List.of(root)).getFirst()),
                replies(account, root, before, after, limit),
                isMuted(account, root)));
  }

  private Page<ShownMessage> replies(
      long account, Message root, OptionalLong before, OptionalLong after, int limit) {
    ConversationId conversation = root.conversation();
    Page<Long> seqs =
        Page.cut(
            after.isPresent()
                ? replies.after(conversation, root.seq(), account, after.getAsLong(), limit + 1)
                : replies.before(
                    conversation, root.seq(), account, before.orElse(Long.MAX_VALUE), limit + 1),
            limit);
    List<Message> found = new ArrayList<>();
    boolean more = seqs.more();
    int characters = 0;
    for (long seq : seqs.items()) {
      if (characters > Page.TEXTS_MAX) {
        more = true;
        break;
      }
      Optional<Message> reply = reply(root, seq);
      characters += reply.map(one -> one.text().length()).orElse(0);
      reply.ifPresent(found::add);
    }
    return new Page<>(
        shown(after.isPresent() ? found : found.reversed()), more && !found.isEmpty());
  }
}
