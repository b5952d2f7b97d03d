package holdfast.storage.index;

import holdfast.chat.model.ConversationId;
import holdfast.storage.index.IndexFile.PackedIds;
import holdfast.storage.sqlite.Sqlite;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Look-ups in the index through one connection. They see merged rows only.
public final class IndexRows {
  private final Sqlite index;

  /// The newest message of a conversation.
  public record Head(long lastSeq, long lastId) {}

  /// A direct conversation with its newest message, and the account's read position.
  public record Direct(ConversationId conversation, Head head, long readSeq) {}

  public IndexRows(Sqlite index) {
    this.index = index;
  }

  /// Starts the snapshot of the open transaction by reading something.
  public void fixSnapshot() {
    index.query("SELECT id FROM merge_point").first(row -> row.getLong(1));
  }

  public Optional<Head> head(ConversationId conversation) {
    return index
        .query("SELECT last_seq, last_id FROM head WHERE low = ? AND high = ?")
        .with(conversation.low(), conversation.high())
        .first(row -> new Head(row.getLong(1), row.getLong(2)));
  }

  /// The merged read position; 0 if there is none.
  public long readSeq(long account, ConversationId conversation) {
    return index
        .query("SELECT seq FROM read_position WHERE account = ? AND low = ? AND high = ?")
        .with(account, conversation.low(), conversation.high())
        .first(row -> row.getLong(1))
        .orElse(0L);
  }

  /// The merged ids of the messages `from` to `to` (seqs, inclusive), ascending.
  public List<Long> ids(ConversationId conversation, long from, long to) {
    List<Long> found = new ArrayList<>();
    index
        .query(
            "SELECT first_seq, ids FROM message_index WHERE low = ?1 AND high = ?2"
                + " AND first_seq <= ?4 AND first_seq >= coalesce((SELECT max(first_seq)"
                + " FROM message_index WHERE low = ?1 AND high = ?2 AND first_seq <= ?3), 0)"
                + " ORDER BY first_seq")
        .with(conversation.low(), conversation.high(), from, to)
        .visit(row -> {
          PackedIds.unpack(row.getBytes(2), row.getLong(1), from, to, found);
          return true;
        });
    return found;
  }

  public List<Direct> directs(long account) {
    return index
        .query(
            "SELECT c.low, c.high, h.last_seq, h.last_id, coalesce(r.seq, 0)"
                + " FROM account_conversation c"
                + " JOIN head h ON h.low = c.low AND h.high = c.high"
                + " LEFT JOIN read_position r"
                + " ON r.account = c.account AND r.low = c.low AND r.high = c.high"
                + " WHERE c.account = ?")
        .with(account)
        .list(row ->
            new Direct(
                new ConversationId(row.getLong(1), row.getLong(2)),
                new Head(row.getLong(3), row.getLong(4)),
                row.getLong(5)));
  }

  /// Up to `limit` direct conversations of the account.
  public List<ConversationId> directsOf(long account, int limit) {
    return index
        .query("SELECT low, high FROM account_conversation WHERE account = ? LIMIT ?")
        .with(account, limit)
        .list(row -> new ConversationId(row.getLong(1), row.getLong(2)));
  }
}
