package holdfast.storage.index;

import holdfast.chat.model.ConversationId;
import holdfast.chat.model.ExpiredPrefix;
import holdfast.storage.index.Memtable.Run;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Looks up entries in the conversation index as of one transaction. Recent entries, up to the
/// transaction's applied id, come from the memtables. Older entries come from the database.
public final class IndexRows {
  private final Sqlite main;
  private final Memtable older;
  private final Memtable filling;
  private final long upToId;
  private final IndexCorruption corruption;

  /// Whether any message has expired, once known. It saves a query for each conversation in a list.
  private Optional<Boolean> hasExpired = Optional.empty();

  /// Whether the schema has `room_member.joined_seq`, once known.
  private Optional<Boolean> hasJoinedSeqs = Optional.empty();

  /// The newest message of a conversation.
  public record Head(long lastSeq, long lastId) {}

  IndexRows(
      Sqlite main, Memtable older, Memtable filling, long upToId, IndexCorruption corruption) {
    this.main = main;
    this.older = older;
    this.filling = filling;
    this.upToId = upToId;
    this.corruption = corruption;
  }

  /// Returns the object to which callers report a mismatch between this index and a `message` row.
  public IndexCorruption corruption() {
    return corruption;
  }

  public Optional<Head> head(ConversationId conversation) {
    return filling
        .run(conversation, upToId)
        .or(() -> older.run(conversation, upToId))
        .map(run -> new Head(run.lastSeq(), run.ids()[run.count() - 1]))
        .or(() -> mergedHead(conversation));
  }

  private Optional<Head> mergedHead(ConversationId conversation) {
    return main.query(
            "SELECT last_seq, substr(ids, -8) FROM message_index WHERE low = ? AND high = ?"
                + " ORDER BY last_seq DESC LIMIT 1")
        .with(conversation.low(), conversation.high())
        .first(row -> new Head(row.getLong(1), ByteBuffer.wrap(row.getBytes(2)).getLong()));
  }

  /// Returns the seq of the conversation's last message, or 0 if there is none.
  public long lastSeq(ConversationId conversation) {
    return head(conversation).map(Head::lastSeq).orElse(0L);
  }

  /// Returns the conversation's messages that retention has deleted.
  public ExpiredPrefix expired(ConversationId conversation) {
    if (hasExpired.isEmpty()) {
      hasExpired = Optional.of(new ExpiredRows(main).hasPrefixes());
    }
    return hasExpired.get()
        ? new ExpiredRows(main).prefix(conversation.low(), conversation.high())
        : ExpiredPrefix.NONE;
  }

  /// Returns the account's read position, or 0 if there is none. What was written in a room before
  /// the account joined counts as read. So do expired messages: otherwise the result would depend
  /// on whether this index has seen their senders.
  public long readSeq(long account, ConversationId conversation) {
    long floor = Math.max(joinedSeq(account, conversation), expired(conversation).seq());
    return Math.max(indexedReadSeq(account, conversation), floor);
  }

  /// See `ChatState.setJoinedSeq`.
  private long joinedSeq(long account, ConversationId conversation) {
    if (!conversation.isRoom()) {
      return 0;
    }
    if (hasJoinedSeqs.isEmpty()) {
      hasJoinedSeqs = Optional.of(Schema.isAtLeast(main, Schema.VERSION_1_6));
    }
    return hasJoinedSeqs.get()
        ? main.query("SELECT joined_seq FROM room_member WHERE room = ? AND account = ?")
            .with(conversation.roomId(), account)
            .first(row -> row.getLong(1))
            .orElse(0L)
        : 0;
  }

  private long indexedReadSeq(long account, ConversationId conversation) {
    long seq = filling.readSeq(account, conversation, upToId);
    seq = seq > 0 ? seq : older.readSeq(account, conversation, upToId);
    return seq > 0
        ? seq
        : main.query("SELECT seq FROM read_position WHERE low = ? AND high = ? AND account = ?")
            .with(conversation.low(), conversation.high(), account)
            .first(row -> row.getLong(1))
            .orElse(0L);
  }

  /// Returns the ids of the messages with seqs `from` to `to` inclusive, in ascending order. Purged
  /// and expired messages may be missing.
  public List<Long> ids(ConversationId conversation, long from, long to) {
    List<Run> runs = new ArrayList<>();
    older.run(conversation, upToId).ifPresent(runs::add);
    filling.run(conversation, upToId).ifPresent(runs::add);
    long mergedTo = runs.isEmpty() ? to : Math.min(to, runs.getFirst().firstSeq() - 1);
    List<Long> found =
        from <= mergedTo ? mergedIds(conversation, from, mergedTo) : new ArrayList<>();
    for (Run run : runs) {
      for (long seq = Math.max(from, run.firstSeq()); seq <= Math.min(to, run.lastSeq()); seq++) {
        found.add(run.ids()[(int) (seq - run.firstSeq())]);
      }
    }
    return found;
  }

  private List<Long> mergedIds(ConversationId conversation, long from, long to) {
    List<Long> found = new ArrayList<>();
    main.query(
            "SELECT last_seq, ids FROM message_index WHERE low = ? AND high = ? AND last_seq >= ?"
                + " ORDER BY last_seq")
        .with(conversation.low(), conversation.high(), from)
        .visit(row -> {
          ByteBuffer ids = ByteBuffer.wrap(row.getBytes(2));
          long last = row.getLong(1);
          long first = last + 1 - ids.capacity() / Long.BYTES;
          for (long seq = Math.max(from, first); seq <= Math.min(to, last); seq++) {
            found.add(ids.getLong((int) (seq - first) * Long.BYTES));
          }
          return last < to;
        });
    return found;
  }

  /// Returns up to `limit` direct conversations of the account. The query also checks the
  /// participants, so that a corrupt entry cannot reveal a conversation of other users.
  public List<ConversationId> directs(long account, int limit) {
    return main.query(
            "SELECT low, high FROM account_conversation WHERE account = ?1"
                + " AND ?1 IN (low, high) AND low BETWEEN 1 AND high LIMIT ?2")
        .with(account, limit)
        .list(row -> new ConversationId(row.getLong(1), row.getLong(2)));
  }
}
