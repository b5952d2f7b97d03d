package holdfast.storage.chat;

import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Message;
import holdfast.storage.index.IndexRows;
import holdfast.storage.sqlite.Sqlite;
import java.util.List;
import java.util.Optional;

/// Returns messages only if their row and their entry in the conversation index agree on the
/// conversation and the seq. A wrong value in either could disclose a message to the wrong users,
/// so every read of a message goes through this class. On a mismatch, it reports corruption and
/// omits the message.
public final class VerifiedMessages {
  private final Sqlite main;
  private final ChatRows rows;
  private final IndexRows index;

  /// Creates a reader. `main` and `index` must use the same read transaction.
  public VerifiedMessages(Sqlite main, IndexRows index) {
    this.main = main;
    this.rows = new ChatRows(main);
    this.index = index;
  }

  /// Verifies and returns the message `seq` of a conversation. `id` is the message's id according
  /// to the index. Returns empty if the message has expired.
  Optional<Message> indexed(ConversationId conversation, long seq, long id) {
    Optional<Message> message =
        rows.message(id).filter(row -> row.seq() == seq && row.conversation().equals(conversation));
    if (message.isEmpty() && seq > index.expired(conversation).seq()) {
      report(conversation, seq);
    }
    return message;
  }

  /// Returns the message `seq` of a conversation, or empty if it does not exist or fails
  /// verification.
  public Optional<Message> at(ConversationId conversation, long seq) {
    if (seq < 1 || seq > index.lastSeq(conversation)) {
      return Optional.empty();
    }
    List<Long> ids = index.ids(conversation, seq, seq);
    return indexed(conversation, seq, ids.isEmpty() ? 0 : ids.getFirst());
  }

  /// Returns the message with this id, or empty if it has been purged or fails verification.
  public Optional<Message> withId(long id) {
    return rows.message(id).filter(this::isConfirmed);
  }

  /// Returns the message that the file `id` is attached to, or its tombstone if it was deleted.
  public Optional<Message> withFile(String id) {
    return new FileRows(main).message(id).filter(this::isConfirmed);
  }

  /// Returns whether the index confirms the row's conversation and seq.
  public boolean isConfirmed(Message row) {
    return isConfirmed(row.conversation(), row.seq(), row.id());
  }

  /// Returns whether the index maps the message `seq` of the conversation to `id`.
  boolean isConfirmed(ConversationId conversation, long seq, long id) {
    boolean agrees = index.ids(conversation, seq, seq).equals(List.of(id));
    if (!agrees) {
      report(conversation, seq);
    }
    return agrees;
  }

  void report(ConversationId conversation, long seq) {
    index.corruption().reportDisagreement(conversation.low(), conversation.high(), seq);
  }
}
