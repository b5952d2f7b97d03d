package holdfast.storage.chat;

import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Preferences;
import holdfast.storage.index.IndexRows;
import holdfast.storage.index.ReplyIndex;
import holdfast.storage.sqlite.Sqlite;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.LongStream;

/// Finds the seqs of the messages in a conversation's *main view*, as one account sees it. In a
/// room, the main view omits thread replies unless they were also broadcast to the room. Clients
/// request this view with the field `timeline`. All queries run in one read transaction.
///
/// A search may have to skip any number of consecutive replies, so each search has a cost limit.
/// Looking up one seq in the indexes costs 1.
public final class MainViewReads {
  /// The cost at which a search in one conversation stops, which corresponds to about 10 ms.
  static final int COST_MAX = 20_000;

  /// The maximum number of unread messages that are listed per conversation.
  static final int UNREAD_LISTED_MAX = 100;

  /// The search for the last message gives up after this many messages from ignored accounts.
  private static final int IGNORED_LAST_MAX = 100;

  /// The cost of reading a message's row.
  private static final int ROW_COST = 10;

  // A search examines successive ranges of seqs, doubling their length each time.
  private static final int RANGE_SEQS_MIN = 4;
  private static final int RANGE_SEQS_MAX = 1_024;

  private final Sqlite main;
  private final IndexRows index;
  private final long account;
  private final ReplyIndex replies;
  private final MessageRows messageRows;
  private long cost;

  /// The preferences that affect which messages count as unread.
  ///
  /// @param ignored the senders whose messages the account does not see
  public record Filter(Set<Long> ignored) {}

  /// The newest messages in a conversation's main view, excluding messages from ignored accounts.
  ///
  /// @param last the seq of the newest message
  /// @param unread the seqs of the newest unread messages that are not deleted, in ascending order
  /// @param unsearched present if the search reached its limit; there may be more unread messages
  ///   up to this seq
  record Tail(OptionalLong last, List<Long> unread, Optional<Long> unsearched) {}

  /// A range of messages in a conversation's main view.
  ///
  /// @param seqs their seqs, ordered in the direction of the search
  /// @param end the last seq that the search examined
  record Slice(Page<Long> seqs, long end) {}

  private record Row(long seq, long sender, boolean deleted) {}

  MainViewReads(Sqlite main, IndexRows index, long account) {
    this.main = main;
    this.index = index;
    this.account = account;
    replies = new ReplyIndex(main);
    messageRows = new MessageRows(main);
  }

  /// Returns the total cost of all searches so far.
  long cost() {
    return cost;
  }

  /// Counts the room's messages after `seq` that mention the account, and adds the cost of that.
  long mentionsAfter(ConversationId room, long seq) {
    MessageRows.MentionCount count = messageRows.mentionsAfter(account, room, seq);
    cost += ROW_COST * count.examined();
    return count.shown();
  }

  /// Returns up to `limit` seqs, going up or down from `from`. If the search reaches its cost
  /// limit, the result may be short or empty and still have `more`.
  Slice slice(ConversationId conversation, long from, boolean forward, int limit) {
    long first = index.expired(conversation).seq() + 1;
    long last = index.lastSeq(conversation);
    long stop = cost + COST_MAX;
    List<Long> found = new ArrayList<>();
    long next = from;
    long length = limit + 1L;
    while (found.size() <= limit && next >= first && next <= last && cost < stop) {
      long end = forward ? Math.min(last, next + length - 1) : Math.max(first, next - length + 1);
      found.addAll(
          forward ? between(conversation, next, end) : between(conversation, end, next).reversed());
      next = forward ? end + 1 : end - 1;
      length = Math.min(2 * length, RANGE_SEQS_MAX);
    }
    Page<Long> seqs =
        found.size() > limit
            ? Page.cut(found, limit)
            : new Page<>(found, next >= first && next <= last);
    return new Slice(seqs, forward ? next - 1 : next + 1);
  }

  /// Returns the newest message and the unread messages in a conversation's main view, for an
  /// account that has read up to `readSeq`.
  Tail tail(ConversationId conversation, long lastSeq, long readSeq, Filter filter) {
    long oldest = index.expired(conversation).seq() + 1;
    long firstUnread = Math.max(oldest, Math.min(readSeq + 1, unreadMark(conversation)));
    long stop = cost + COST_MAX;
    OptionalLong last = OptionalLong.empty();
    List<Long> unread = new ArrayList<>();
    long next = lastSeq;
    long length = Math.clamp(lastSeq - firstUnread + 1, RANGE_SEQS_MIN, UNREAD_LISTED_MAX);
    int ignored = 0;
    while (next >= oldest
        && cost < stop
        && unread.size() < UNREAD_LISTED_MAX
        && (next >= firstUnread || (last.isEmpty() && ignored < IGNORED_LAST_MAX))) {
      long first = Math.max(oldest, next - length + 1);
      for (Row row : rows(conversation, between(conversation, first, next))) {
        if (filter.ignored.contains(row.sender)) {
          ignored++;
        } else {
          last = OptionalLong.of(last.orElse(row.seq));
          // The account's own message is unread only if it has the unread mark.
          boolean isUnread =
              row.sender == account ? row.seq == firstUnread : row.seq >= firstUnread;
          if (isUnread && !row.deleted && unread.size() < UNREAD_LISTED_MAX) {
            unread.add(row.seq);
          }
        }
      }
      next = first - 1;
      length = Math.min(2 * length, RANGE_SEQS_MAX);
    }
    boolean isComplete = next < firstUnread || unread.size() == UNREAD_LISTED_MAX;
    return new Tail(last, unread.reversed(), isComplete ? Optional.empty() : Optional.of(next));
  }

  /// Returns the seq from which the account has marked a conversation as unread, as
  /// `Preferences.unreadMark` does.
  private long unreadMark(ConversationId conversation) {
    String name =
        conversation.isRoom()
            ? "SELECT name FROM room WHERE id = ?2"
            : "SELECT '@' || username FROM account WHERE id = ?2";
    return Preferences.unreadMark(
        main.query(
                "SELECT value FROM preference WHERE account = ?1 AND name = 'unread.' || ("
                    + name
                    + ")")
            .with(
                account,
                conversation.isRoom() ? conversation.roomId() : conversation.other(account))
            .first(row -> row.getString(1)));
  }

  /// Returns the seqs from `first` to `last` that appear in the conversation's main view, in
  /// ascending order.
  private List<Long> between(ConversationId conversation, long first, long last) {
    cost += last - first + 1;
    Set<Long> skipped = new HashSet<>(messageRows.hidden(account, conversation, first, last));
    if (conversation.isRoom()) {
      skipped.addAll(
          replies.onlyInThreads(
              conversation, account, first, last, index.expired(conversation).seq()));
    }
    return LongStream.rangeClosed(first, last).boxed().filter(s -> !skipped.contains(s)).toList();
  }

  /// Returns the rows of the messages with these seqs, newest first. `seqs` must be in ascending
  /// order.
  private List<Row> rows(ConversationId conversation, List<Long> seqs) {
    if (seqs.isEmpty()) {
      return List.of();
    }
    cost += (long) ROW_COST * seqs.size();
    long first = seqs.getFirst();
    List<Long> range = index.ids(conversation, first, seqs.getLast());
    List<Long> ids =
        seqs.stream()
            .filter(seq -> seq - first < range.size())
            .map(seq -> range.get((int) (seq - first)))
            .toList();
    return main.query(
            "SELECT seq, sender, "
                + ChatRows.IS_DELETED
                + " FROM message WHERE +low = ? AND +high = ?"
                + " AND id IN (SELECT value FROM json_each(?)) ORDER BY id DESC")
        .with(conversation.low(), conversation.high())
        .set(3, ids.toString())
        .list(row -> new Row(row.getLong(1), row.getLong(2), row.getBoolean(3)));
  }
}
