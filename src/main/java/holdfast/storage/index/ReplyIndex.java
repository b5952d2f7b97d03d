package holdfast.storage.index;

import holdfast.chat.model.ConversationId;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import java.util.List;
import java.util.Optional;

/// Reads and writes the table `reply`, which indexes replies by thread and has one row per reply.
/// Each server derives the table from the `reply_to_seq` of its messages. It is therefore neither
/// included in snapshots nor compared between servers, and no rule of the state machine may depend
/// on it.
public final class ReplyIndex {
  private static final String OF_THREAD =
      " FROM reply WHERE low = ?1 AND high = ?2 AND root_seq = ?3";

  /// Followed by a seq, selects a row if the account `?4` has hidden that message; kind 2 is
  /// HIDDEN.
  private static final String HIDING =
      "SELECT 1 FROM message_change c WHERE kind = 2 AND account = ?4"
          + " AND c.low = ?1 AND c.high = ?2 AND c.seq = ";

  /// Excludes the messages that the account `?4` has hidden.
  private static final String SHOWN = " AND NOT EXISTS (" + HIDING + "reply.seq)";

  private final Sqlite main;

  /// A row of the table.
  record Entry(long rootSeq, long sender, boolean broadcast) {}

  public ReplyIndex(Sqlite main) {
    this.main = main;
  }

  /// Returns an SQL expression for the column `broadcast` of the tables `reply` and `message`.
  /// Before schema version 3 that column does not exist, so the expression is the constant 0.
  public static String broadcastColumn(Sqlite main) {
    return Schema.isAtLeast(main, Schema.VERSION_1_2) ? "broadcast" : "0";
  }

  /// Returns whether a message with this `reply_to_seq` is a reply. A value that does not point to
  /// an earlier message is corrupt, and is ignored.
  static boolean isReply(long seq, long replyToSeq) {
    return replyToSeq > 0 && replyToSeq < seq;
  }

  /// Adds the message `seq` if it is a reply. Earlier messages must have been added.
  public void add(
      ConversationId conversation,
      long seq,
      long replyTo,
      long replyToSeq,
      long sender,
      boolean broadcast) {
    if (isReply(seq, replyToSeq)) {
      long root = rootAbove(conversation.low(), conversation.high(), replyTo, replyToSeq);
      String into = "INSERT OR REPLACE INTO reply(low, high, seq, root_seq, sender";
      main.query(
              into
                  + (broadcast
                      ? ", broadcast) VALUES (?, ?, ?, ?, ?, 1)"
                      : ") VALUES (?, ?, ?, ?, ?)"))
          .with(conversation.low(), conversation.high(), seq, root, sender)
          .update();
    }
  }

  /// Removes a purged message.
  public void remove(ConversationId conversation, long seq) {
    main.query("DELETE FROM reply WHERE low = ? AND high = ? AND seq = ?")
        .with(conversation.low(), conversation.high(), seq)
        .update();
  }

  /// @param broadcastColumn the result of [#broadcastColumn]
  Optional<Entry> entry(long low, long high, long seq, String broadcastColumn) {
    return main.query(
            "SELECT root_seq, sender, "
                + broadcastColumn
                + " FROM reply WHERE low = ? AND high = ? AND seq = ?")
        .with(low, high, seq)
        .first(row -> new Entry(row.getLong(1), row.getLong(2), row.getBoolean(3)));
  }

  /// Returns the seqs, from `first` to `last`, of the replies that appear only in their threads.
  /// Omits replies that were also broadcast to the room. Also omits the reply that stands in for an
  /// expired root, because users could not open that thread otherwise. It is the oldest one that
  /// `account` has not hidden.
  ///
  /// @param expired the seq of the last expired message
  public List<Long> onlyInThreads(
      ConversationId conversation, long account, long first, long last, long expired) {
    // Only a reply that is shown searches backwards, so a run of hidden ones is passed once.
    return main.query(
            "SELECT seq FROM reply r WHERE low = ?1 AND high = ?2 AND seq BETWEEN ?3 AND ?5"
                + " AND (root_seq > ?6 OR EXISTS ("
                + HIDING
                + "r.seq)"
                + " OR (SELECT seq FROM reply INDEXED BY reply_of_thread"
                + " WHERE low = ?1 AND high = ?2 AND root_seq = r.root_seq AND seq < r.seq"
                + SHOWN
                + " ORDER BY seq DESC LIMIT 1) IS NOT NULL) AND NOT "
                + broadcastColumn(main))
        .with(conversation.low(), conversation.high(), first, account, last, expired)
        .list(row -> row.getLong(1));
  }

  /// Returns the seq of the root of the message's thread, or `seq` itself if the message is not a
  /// reply. The message must not have expired.
  public long rootOf(ConversationId conversation, long seq) {
    return indexedRoot(conversation.low(), conversation.high(), seq).orElse(seq);
  }

  /// Returns the seq of the root of a reply, given the id and the seq of its parent, which may have
  /// expired.
  public long rootAbove(long low, long high, long parent, long parentSeq) {
    return indexedRoot(low, high, parentSeq)
        .or(() -> new ExpiredRows(main).rootOf(parent).map(ExpiredRows.Root::seq))
        .orElse(parentSeq);
  }

  private Optional<Long> indexedRoot(long low, long high, long seq) {
    return main.query("SELECT root_seq FROM reply WHERE low = ? AND high = ? AND seq = ?")
        .with(low, high, seq)
        .first(row -> row.getLong(1));
  }

  /// Counts the replies of a thread, up to `max`.
  public long count(ConversationId conversation, long root, int max) {
    return main.query("SELECT count(*) FROM (SELECT 1" + OF_THREAD + " LIMIT ?4)")
        .with(conversation.low(), conversation.high(), root, max)
        .number();
  }

  /// Returns the seq of each sender's last reply, in descending order. Considers only the thread's
  /// newest `window` replies.
  public List<Long> lastOfEachSender(
      ConversationId conversation, long root, int window, int sendersMax) {
    return main.query(
            "SELECT max(seq) FROM (SELECT seq, sender"
                + OF_THREAD
                + " ORDER BY seq DESC LIMIT ?4) GROUP BY sender ORDER BY 1 DESC LIMIT ?5")
        .with(conversation.low(), conversation.high(), root, window, sendersMax)
        .list(row -> row.getLong(1));
  }

  /// Returns the seqs of the replies after `seq` that `account` has not hidden, ascending.
  public List<Long> after(
      ConversationId conversation, long root, long account, long seq, int limit) {
    return main.query("SELECT seq" + OF_THREAD + SHOWN + " AND seq > ?5 ORDER BY seq LIMIT ?6")
        .with(conversation.low(), conversation.high(), root, account, seq, limit)
        .list(row -> row.getLong(1));
  }

  /// Returns the seqs of the replies before `seq` that `account` has not hidden, descending.
  public List<Long> before(
      ConversationId conversation, long root, long account, long seq, int limit) {
    return main.query("SELECT seq" + OF_THREAD + SHOWN + " AND seq < ?5 ORDER BY seq DESC LIMIT ?6")
        .with(conversation.low(), conversation.high(), root, account, seq, limit)
        .list(row -> row.getLong(1));
  }
}
