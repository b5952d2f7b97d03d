package holdfast.storage.chat;

import holdfast.chat.ChatState;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Message;
import holdfast.chat.model.Message.MessageChange;
import holdfast.chat.model.Message.Reaction;
import holdfast.check.Check;
import holdfast.storage.chat.ConversationReads.MessageWithReactions;
import holdfast.storage.sqlite.PreparedQuery;
import holdfast.storage.sqlite.Sqlite;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Edits, deletions, reactions and mentions of messages, through one connection. Each update of a
/// `message` row also appends a `message_change` row. A copy that was made at the same time uses
/// these to find rows that it must copy again.
final class MessageRows {
  static final String CHANGE_COLUMNS = "id, part, kind, message, low, high, seq, account, emoji";

  /// The maximum number of mentions counted in one conversation.
  static final int MENTIONS_MAX = 1_000;

  /// In the order of their numbers on disk, which must not change. The schema uses 2 for HIDDEN.
  private static final List<MessageChange.Kind> KINDS =
      List.of(
          MessageChange.Kind.EDITED,
          MessageChange.Kind.DELETED,
          MessageChange.Kind.HIDDEN,
          MessageChange.Kind.REACTED,
          MessageChange.Kind.UNREACTED);

  private final Sqlite main;
  private final PreparedQuery isHidden;
  private final PreparedQuery hidesAny;
  private final PreparedQuery hiddenCount;
  private final PreparedQuery hiddenUp;
  private final PreparedQuery hiddenDown;
  private final PreparedQuery reactions;
  private final PreparedQuery reactionsOfMany;
  private final PreparedQuery removeReactions;

  MessageRows(Sqlite main) {
    this.main = main;
    String hidden = " FROM message_change WHERE kind = 2 AND account = ?1";
    String there = hidden + " AND low = ?2 AND high = ?3";
    isHidden = main.prepare("SELECT EXISTS (SELECT 1" + there + " AND seq = ?4)");
    hidesAny = main.prepare("SELECT EXISTS (SELECT 1" + hidden + ")");
    hiddenCount = main.prepare("SELECT count(*)" + there);
    hiddenUp = main.prepare("SELECT seq" + there + " AND seq >= ?4 ORDER BY seq");
    hiddenDown = main.prepare("SELECT seq" + there + " AND seq <= ?4 ORDER BY seq DESC");
    String reaction = "SELECT id, message, emoji, account FROM reaction WHERE message ";
    reactions = main.prepare(reaction + "= ? ORDER BY id");
    reactionsOfMany =
        main.prepare(reaction + "IN (SELECT value FROM json_each(?)) ORDER BY message, id");
    removeReactions = main.prepare("DELETE FROM reaction WHERE message = ?");
  }

  void edit(long message, String text, long edited) {
    SqliteChatState.mustChange(
        main.query("UPDATE message SET text = ?, edited = ? WHERE id = ?")
            .set(1, text)
            .set(2, edited)
            .set(3, message),
        "message",
        message);
  }

  void delete(long message) {
    SqliteChatState.mustChange(
        main.query("UPDATE message SET text = '', files = '', edited = 0, deleted = 1 WHERE id = ?")
            .with(message),
        "message",
        message);
    removeReactions.with(message).update();
  }

  /// Deletes the row. The caller appends a change of the kind DELETED.
  void purge(long message) {
    SqliteChatState.mustChange(
        main.query("DELETE FROM message WHERE id = ?").with(message), "message", message);
    removeReactions.with(message).update();
  }

  void addChange(MessageChange change) {
    main.query(
            "INSERT INTO message_change(" + CHANGE_COLUMNS + ") VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)")
        .with(
            change.id(),
            change.part(),
            KINDS.indexOf(change.kind()),
            change.message(),
            change.conversation().low(),
            change.conversation().high(),
            change.seq(),
            change.account())
        .set(9, change.detail())
        .update();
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
    return isHidden.with(account, conversation.low(), conversation.high(), seq).number() != 0;
  }

  /// Whether the account has hidden any message.
  boolean hidesAny(long account) {
    return hidesAny.with(account).number() != 0;
  }

  int hiddenCount(long account, ConversationId conversation) {
    return (int) hiddenCount.with(account, conversation.low(), conversation.high()).number();
  }

  /// The seqs from `from` up to `last` that the account has not hidden, ascending.
  Page<Long> shownUp(long account, ConversationId conversation, long from, long last, int limit) {
    Shown shown = new Shown(from, last, 1, limit + 1);
    hiddenUp
        .with(account, conversation.low(), conversation.high(), from)
        .visit(row -> shown.goOnTo(row.getLong(1)));
    return shown.page();
  }

  /// The seqs from `from` down to 1 that the account has not hidden, descending.
  Page<Long> shownDown(long account, ConversationId conversation, long from, int limit) {
    Shown shown = new Shown(from, 1, -1, limit + 1);
    hiddenDown
        .with(account, conversation.low(), conversation.high(), from)
        .visit(row -> shown.goOnTo(row.getLong(1)));
    return shown.page();
  }

  /// Collects the seqs between hidden ones, up to one more than the page needs.
  private static final class Shown {
    private final List<Long> seqs = new ArrayList<>();
    private final long last;
    private final int step;
    private final int wanted;
    private long next;

    Shown(long first, long last, int step, int wanted) {
      this.next = first;
      this.last = last;
      this.step = step;
      this.wanted = wanted;
    }

    /// Adds the seqs before the next hidden one. Returns whether more are needed.
    boolean goOnTo(long hidden) {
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
    return reactions.with(message).list(MessageRows::readReaction);
  }

  /// Adds the reactions to messages.
  List<MessageWithReactions> withReactions(List<Message> messages) {
    Map<Long, List<Reaction>> found = new HashMap<>();
    reactionsOfMany
        .set(1, messages.stream().map(Message::id).toList().toString())
        .visit(row -> {
          Reaction reaction = readReaction(row);
          return found.computeIfAbsent(reaction.message(), _ -> new ArrayList<>()).add(reaction);
        });
    return messages.stream()
        .map(message ->
            new MessageWithReactions(message, found.getOrDefault(message.id(), List.of())))
        .toList();
  }

  private static Reaction readReaction(ResultSet row) throws SQLException {
    return new Reaction(row.getLong(1), row.getLong(2), row.getString(3), row.getLong(4));
  }

  void addReaction(Reaction reaction) {
    main.query("INSERT INTO reaction(id, message, account, emoji) VALUES (?, ?, ?, ?)")
        .with(reaction.id(), reaction.message(), reaction.account())
        .set(4, reaction.emoji())
        .update();
  }

  void removeReaction(Reaction reaction) {
    SqliteChatState.mustChange(
        main.query("DELETE FROM reaction WHERE message = ? AND id = ?")
            .with(reaction.message(), reaction.id()),
        "reaction",
        reaction.id());
  }

  void addMention(long message, long account, ConversationId room, long seq) {
    main.query("INSERT INTO mention(id, account, room, seq) VALUES (?, ?, ?, ?)")
        .with(message, account, room.roomId(), seq)
        .update();
  }

  Optional<Long> lastMention(long account, ConversationId room) {
    return main.query(
            "SELECT id FROM mention WHERE account = ? AND room = ? ORDER BY seq DESC LIMIT 1")
        .with(account, room.roomId())
        .first(row -> row.getLong(1));
  }

  /// The number of messages of the room after `seq` that mention the account, without deleted and
  /// hidden ones, counted up to a limit.
  long mentionsAfter(long account, ConversationId room, long seq) {
    Check.that(room.isRoom(), "mentions are of rooms");
    return main.query(
            "SELECT count(*) FROM (SELECT id, seq FROM mention WHERE account IN (?1, "
                + ChatState.ALL_MEMBERS
                + ") AND room = ?2"
                + " AND seq > ?3 LIMIT "
                + MENTIONS_MAX
                + ") AS found WHERE (SELECT deleted = 0 FROM message WHERE id = found.id)"
                + " AND NOT EXISTS (SELECT 1 FROM message_change WHERE kind = 2 AND account = ?1"
                + " AND low = 0 AND high = ?2 AND seq = found.seq)")
        .with(account, room.roomId(), seq)
        .number();
  }
}
