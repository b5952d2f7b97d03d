package holdfast.storage.chat;

import holdfast.chat.ChatState;
import holdfast.chat.Mentions;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Message;
import holdfast.chat.model.Message.Reaction;
import holdfast.chat.model.MessageChange;
import holdfast.chat.model.MessageFlag;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import holdfast.util.Check;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Reads the changes, reactions, mentions and flags of messages on one connection.
final class MessageRows {
  static final String CHANGE_COLUMNS = "id, part, kind, message, low, high, seq, account, emoji";

  /// The maximum number of mentions counted in one conversation.
  static final int MENTIONS_MAX = 1_000;

  /// The kinds of change, indexed by their codes in the database. The order must not change; the
  /// schema and several queries hard-code these codes.
  static final List<MessageChange.Kind> KINDS =
      List.of(
          MessageChange.Kind.EDITED,
          MessageChange.Kind.DELETED,
          MessageChange.Kind.HIDDEN,
          MessageChange.Kind.REACTED,
          MessageChange.Kind.UNREACTED,
          MessageChange.Kind.FILES_REMOVED,
          MessageChange.Kind.EXPIRED);

  private static final List<MessageFlag> FLAGS = List.of(MessageFlag.values());

  private static final String HIDDEN = " FROM message_change WHERE kind = 2 AND account = ?1";
  private static final String HIDDEN_IN_CONVERSATION = HIDDEN + " AND low = ?2 AND high = ?3";
  private static final String DELETED_IN_CONVERSATION =
      " FROM message_change WHERE kind = 1 AND low = ?1 AND high = ?2";
  private static final String REACTIONS =
      "SELECT id, message, emoji, account FROM reaction WHERE message ";

  private final Sqlite main;

  MessageRows(Sqlite main) {
    this.main = main;
  }

  /// Counts the deleted messages after the message `seq`. Returns 0 until the schema has the index.
  long deletedAfter(ConversationId conversation, long seq) {
    return Schema.isAtLeast(main, Schema.VERSION_1_6)
        ? main.query("SELECT count(DISTINCT seq)" + DELETED_IN_CONVERSATION + " AND seq > ?3")
            .with(conversation.low(), conversation.high(), seq)
            .number()
        : 0;
  }

  /// Counts the deleted ones among a thread's first `max` replies. Returns 0 until the schema has
  /// the index.
  long deletedReplies(ConversationId conversation, long root, int max) {
    return Schema.isAtLeast(main, Schema.VERSION_1_6)
        ? main.query(
                "SELECT count(*) FROM (SELECT seq FROM reply WHERE low = ?1 AND high = ?2"
                    + " AND root_seq = ?3 ORDER BY seq LIMIT ?4) r WHERE EXISTS (SELECT 1"
                    + DELETED_IN_CONVERSATION
                    + " AND seq = r.seq)")
            .with(conversation.low(), conversation.high(), root, max)
            .number()
        : 0;
  }

  static MessageChange readChange(ResultSet row) throws SQLException {
    return new MessageChange(
        row.getLong(1),
        row.getInt(2),
        KINDS.get(row.getInt(3)),
        row.getLong(4),
        new ConversationId(row.getLong(5), row.getLong(6)),
        row.getLong(7),
        row.getLong(8),
        row.getString(9));
  }

  boolean isHidden(long account, ConversationId conversation, long seq) {
    return main.query("SELECT EXISTS (SELECT 1" + HIDDEN_IN_CONVERSATION + " AND seq = ?4)")
            .with(account, conversation.low(), conversation.high(), seq)
            .number()
        != 0;
  }

  /// Returns the seqs from `first` to `last` that the account has hidden.
  List<Long> hidden(long account, ConversationId conversation, long first, long last) {
    return main.query("SELECT seq" + HIDDEN_IN_CONVERSATION + " AND seq BETWEEN ?4 AND ?5")
        .with(account, conversation.low(), conversation.high(), first, last)
        .list(row -> row.getLong(1));
  }

  /// Returns whether the account has hidden any message.
  boolean hidesAny(long account) {
    return main.query("SELECT EXISTS (SELECT 1" + HIDDEN + ")").with(account).number() != 0;
  }

  int hiddenCount(long account, ConversationId conversation) {
    return (int)
        main.query("SELECT count(*)" + HIDDEN_IN_CONVERSATION)
            .with(account, conversation.low(), conversation.high())
            .number();
  }

  /// Returns the seqs from `from` up to `last` that the account has not hidden.
  Page<Long> visibleAscending(
      long account, ConversationId conversation, long from, long last, int limit) {
    VisibleSeqs visible = new VisibleSeqs(from, last, 1, limit + 1);
    main.query("SELECT seq" + HIDDEN_IN_CONVERSATION + " AND seq >= ?4 ORDER BY seq")
        .with(account, conversation.low(), conversation.high(), from)
        .visit(row -> visible.advancePast(row.getLong(1)));
    return visible.page();
  }

  /// Returns the seqs from `from` down to `first` that the account has not hidden.
  Page<Long> visibleDescending(
      long account, ConversationId conversation, long from, long first, int limit) {
    VisibleSeqs visible = new VisibleSeqs(from, first, -1, limit + 1);
    main.query("SELECT seq" + HIDDEN_IN_CONVERSATION + " AND seq <= ?4 ORDER BY seq DESC")
        .with(account, conversation.low(), conversation.high(), from)
        .visit(row -> visible.advancePast(row.getLong(1)));
    return visible.page();
  }

  /// Collects the seqs that are not hidden. It collects one extra seq beyond the page limit, to
  /// find out whether another page follows.
  private static final class VisibleSeqs {
    private final List<Long> seqs = new ArrayList<>();
    private final long last;
    private final int step;
    private final int wanted;
    private long next;

    VisibleSeqs(long first, long last, int step, int wanted) {
      this.next = first;
      this.last = last;
      this.step = step;
      this.wanted = wanted;
    }

    /// Collects the seqs up to the next hidden message, whose seq is `hidden`, and then skips that
    /// message. Returns whether more seqs are needed.
    boolean advancePast(long hidden) {
      takeUntil(hidden);
      next = next == hidden ? hidden + step : next;
      return seqs.size() < wanted && (last - next) * step >= 0;
    }

    private void takeUntil(long end) {
      while (seqs.size() < wanted && (end - next) * step > 0 && (last - next) * step >= 0) {
        seqs.add(next);
        next += step;
      }
    }

    Page<Long> page() {
      takeUntil(last + step);
      return Page.cut(seqs, wanted - 1);
    }
  }

  List<Reaction> reactions(long message) {
    return main.query(REACTIONS + "= ? ORDER BY id").with(message).list(MessageRows::readReaction);
  }

  /// Returns the reactions to the messages, keyed by message id.
  Map<Long, List<Reaction>> reactions(List<Message> messages) {
    Map<Long, List<Reaction>> found = new HashMap<>();
    main.query(REACTIONS + "IN (SELECT value FROM json_each(?)) ORDER BY message, id")
        .set(1, messages.stream().map(Message::id).toList().toString())
        .visit(row -> {
          Reaction reaction = readReaction(row);
          return found.computeIfAbsent(reaction.message(), _ -> new ArrayList<>()).add(reaction);
        });
    return found;
  }

  /// Returns the members who were individually notified of a message, in ascending order. Returns
  /// an empty list if the message is deleted.
  List<Long> notified(Message message) {
    boolean mayNotify =
        message.replyTo().isPresent() || message.edited() > 0 || Mentions.mayBeIn(message.text());
    if (!mayNotify || message.deleted() || !message.conversation().isRoom()) {
      return List.of();
    }
    return main.query(
            "SELECT account FROM mention WHERE id = ? AND account > ? AND +room = ? ORDER BY account")
        .with(message.id(), ChatState.ALL_MEMBERS, message.conversation().roomId())
        .list(row -> row.getLong(1));
  }

  /// Returns the code of a flag in the database.
  static int codeOf(MessageFlag flag) {
    return FLAGS.indexOf(flag);
  }

  boolean hasFlag(long account, MessageFlag flag, long message) {
    return main.query(
                "SELECT count(*) FROM message_flag WHERE account = ? AND flag = ? AND message = ?")
            .with(account, codeOf(flag), message)
            .number()
        > 0;
  }

  /// Returns the ids of the messages for which `flag` is set for the account.
  List<Long> flagged(long account, MessageFlag flag) {
    return main.query("SELECT message FROM message_flag WHERE account = ? AND flag = ?")
        .with(account, codeOf(flag))
        .list(row -> row.getLong(1));
  }

  private static Reaction readReaction(ResultSet row) throws SQLException {
    return new Reaction(row.getLong(1), row.getLong(2), row.getString(3), row.getLong(4));
  }

  /// @param examined the number of mentions, including those in deleted and hidden messages
  record MentionCount(long examined, long shown) {}

  /// Counts the room's messages after `seq` that mention the account, up to `MENTIONS_MAX`. Deleted
  /// and hidden messages are excluded.
  MentionCount mentionsAfter(long account, ConversationId room, long seq) {
    Check.that(
        room.isRoom(), "cannot count mentions in a direct conversation: only rooms have mentions");
    return main.query(
            "SELECT count(*), count(*) FILTER (WHERE (SELECT "
                + ChatRows.IS_DELETED
                + " = 0 FROM message WHERE id = found.id)"
                + " AND NOT EXISTS (SELECT 1 FROM message_change WHERE kind = 2 AND account = ?1"
                + " AND low = 0 AND high = ?2 AND seq = found.seq))"
                + " FROM (SELECT DISTINCT id, seq FROM mention WHERE account IN (?1, "
                + ChatState.ALL_MEMBERS
                + ") AND room = ?2"
                + " AND seq > ?3 LIMIT "
                + MENTIONS_MAX
                + ") AS found")
        .with(account, room.roomId(), seq)
        .first(row -> new MentionCount(row.getLong(1), row.getLong(2)))
        .orElseThrow();
  }
}
