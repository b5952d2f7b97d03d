package holdfast.storage.chat;

import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Message;
import holdfast.storage.index.IndexRows;
import holdfast.storage.sqlite.Sqlite;
import java.util.List;
import java.util.Optional;

/// Returns only messages whose row and whose entry in the index of conversations name the same
/// conversation and seq. One wrong bit in either would show a message to strangers, so every read
/// of a message passes through here. A disagreement is reported, and the message is left out.
public final class VerifiedMessages {
  private final ChatRows rows;
  private final IndexRows index;

  /// Both must be in the same snapshot.
  public VerifiedMessages(Sqlite main, IndexRows index) {
    this.rows = new ChatRows(main);
    this.index = index;
  }

  /// The message `seq` of a conversation, for which the index has the id `id`.
  Optional<Message> indexed(ConversationId conversation, long seq, long id) {
    Optional<Message> message =
        rows.message(id).filter(row -> row.seq() == seq && row.conversation().equals(conversation));
    if (message.isEmpty()) {
      report(conversation, seq);
    }
    return message;
  }

  /// The message `seq` of a conversation; empty also if there is no such seq.
  Optional<Message> at(ConversationId conversation, long seq) {
    if (seq < 1 || seq > index.lastSeq(conversation)) {
      return Optional.empty();
    }
    List<Long> ids = index.ids(conversation, seq, seq);
    return indexed(conversation, seq, ids.isEmpty() ? 0 : ids.getFirst());
  }

  /// The message with an id that was found in another way. Empty also if it is purged.
  public Optional<Message> withId(long id) {
    return rows.message(id).filter(this::isConfirmed);
  }

  /// Whether the index confirms the place of a row.
  public boolean isConfirmed(Message row) {
    return isConfirmed(row.conversation(), row.seq(), row.id());
  }

  /// Whether the index has the id `id` for the message `seq` of a conversation.
  boolean isConfirmed(ConversationId conversation, long seq, long id) {
    boolean agrees = index.ids(conversation, seq, seq).equals(List.of(id));
    if (!agrees) {
      report(conversation, seq);
    }
    return agrees;
  }

  void report(ConversationId conversation, long seq) {
    index.damage().reportDisagreement(conversation.low(), conversation.high(), seq);
  }
}
