package holdfast.storage.chat;

import holdfast.chat.Command;
import holdfast.chat.dedup.DedupFreeze;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Message;
import holdfast.chat.model.Retention.Cutoff;
import holdfast.storage.index.ClearedRows;
import holdfast.storage.index.ConversationIndex;
import holdfast.storage.index.IndexRows;
import holdfast.storage.sqlite.Sqlite;
import java.util.List;
import java.util.Optional;

/// Finds the messages that retention deletes, in one read transaction. It looks only at the start
/// of each conversation, so the messages that stay cost nothing.
public final class RetentionReads {
  /// The number of conversations on one page, which bounds the duration of a read.
  private static final int PAGE_CONVERSATIONS = 100;

  private final Sqlite main;
  private final IndexRows index;
  private final VerifiedMessages messages;

  /// A message that is old enough to be deleted.
  public record Due(long id, ConversationId conversation, long seq) {}

  /// The state of a database in which the next request after the id `after` can be cleared.
  public record Clearable(long after, long appliedIndex) {}

  /// Creates a reader. `main` and `index` must use the same read transaction.
  public RetentionReads(Sqlite main, IndexRows index) {
    this.main = main;
    this.index = index;
    messages = new VerifiedMessages(main, index);
  }

  /// Returns the time before which deduplication entries have expired at `now`. Returns empty while
  /// nothing may be deleted: a member may have writes to resubmit, or all writes are stopped.
  public Optional<Long> loggedBefore(long now, long requestAgeMs) {
    return main.query("SELECT held_id, held_since, held_until FROM state")
        .first(row -> new DedupFreeze(row.getLong(1), row.getLong(2), row.getLong(3)))
        .filter(freeze -> !freeze.outside())
        .filter(_ -> new ChatRows(main).preference(0, Command.SetReadOnly.PREFERENCE).isEmpty())
        .map(freeze -> freeze.retentionStart(now, requestAgeMs));
  }

  /// Returns empty unless `ClearingRules` would clear a request at `now`.
  public Optional<Clearable> clearable(long now, long requestAgeMs) {
    ClearedRows rows = new ClearedRows(main);
    long after = rows.prefix().upTo();
    return loggedBefore(now, requestAgeMs)
        .filter(time -> rows.lastRequestBefore(time, after, 1) > after)
        .map(_ -> new Clearable(after, main.query("SELECT applied_index FROM state").number()));
  }

  /// Returns the next rooms and direct conversations, which may have ended. The list is empty after
  /// the last one.
  public List<ConversationId> conversations(Optional<ConversationId> after) {
    return main.query(
            """
            SELECT * FROM (SELECT 0, id FROM room WHERE ?1 = 0 AND id > ?2 ORDER BY id LIMIT ?3)
            UNION ALL SELECT * FROM (SELECT low, high FROM account_conversation
              WHERE (account, low, high) > (?1, ?1, ?2) AND account = low
              ORDER BY account, low, high LIMIT ?3)
            ORDER BY 1, 2 LIMIT ?3
            """)
        .with(
            after.map(ConversationId::low).orElse(0L),
            after.map(ConversationId::high).orElse(0L),
            PAGE_CONVERSATIONS)
        .list(row -> new ConversationId(row.getLong(1), row.getLong(2)));
  }

  /// Returns the conversation's oldest message if `RetentionRules` would delete it now.
  public Optional<Due> oldest(ConversationId conversation, Cutoff cutoff) {
    return isExempt(conversation)
        ? Optional.empty()
        : at(conversation, index.expired(conversation).seq() + 1, cutoff)
            .filter(_ -> !new ImportRows(main).locked().contains(conversation));
  }

  /// Returns the message that follows `due` in its conversation, if it is old enough.
  public Optional<Due> after(Due due, Cutoff cutoff) {
    return isExempt(due.conversation)
        ? Optional.empty()
        : at(due.conversation, due.seq + 1, cutoff);
  }

  /// Returns whether the message has not been deleted yet.
  public boolean exists(Due due) {
    return index.expired(due.conversation).seq() < due.seq;
  }

  /// Counts the conversation's messages that are old enough. Their times ascend, which allows a
  /// binary search.
  public long count(ConversationId conversation, Cutoff cutoff) {
    long expired = index.expired(conversation).seq();
    if (isExempt(conversation) || at(conversation, expired + 1, cutoff).isEmpty()) {
      return 0;
    }
    long due = expired + 1;
    long kept = index.lastSeq(conversation) + 1;
    while (kept - due > 1) {
      long middle = (due + kept) / 2;
      if (at(conversation, middle, cutoff).isPresent()) {
        due = middle;
      } else {
        kept = middle;
      }
    }
    return due - expired;
  }

  private Optional<Due> at(ConversationId conversation, long seq, Cutoff cutoff) {
    return messages
        .at(conversation, seq)
        .filter(cutoff::covers)
        .map(Message::id)
        .map(id -> new Due(id, conversation, seq));
  }

  /// Returns whether the conversation has ended, or is on hold.
  private boolean isExempt(ConversationId conversation) {
    return ConversationIndex.hasEnded(main, conversation.low(), conversation.high())
        || new ChatRows(main).isOnHold(conversation);
  }
}
