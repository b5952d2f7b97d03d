package holdfast.storage.index;

import holdfast.chat.ChatEvent;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.ExpiredPrefix;
import holdfast.chat.model.Message;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Reads and writes what remains of the messages that retention has deleted. The tables
/// `expired_prefix` and `expired_reply` are replicated, and hold all that the indexes need of those
/// messages. An index that is rebuilt therefore gives the same results as one that has seen them.
public final class ExpiredRows {
  private final Sqlite main;

  /// The first message of a thread.
  public record Root(long id, long seq) {}

  public ExpiredRows(Sqlite main) {
    this.main = main;
  }

  /// Returns whether the tables exist.
  public boolean exist() {
    return Schema.isAtLeast(main, Schema.VERSION_1_5);
  }

  boolean hasPrefixes() {
    return exist() && main.query("SELECT EXISTS (SELECT 1 FROM expired_prefix)").number() != 0;
  }

  /// Returns the expired messages of the conversation whose id has these two halves.
  public ExpiredPrefix prefix(long low, long high) {
    return exist()
        ? main.query("SELECT seq, message FROM expired_prefix WHERE low = ? AND high = ?")
            .with(low, high)
            .first(row -> new ExpiredPrefix(row.getLong(1), row.getLong(2)))
            .orElse(ExpiredPrefix.NONE)
        : ExpiredPrefix.NONE;
  }

  /// Returns the prefixes that end with a message after the id `after`.
  List<Map.Entry<ConversationId, ExpiredPrefix>> prefixesAfter(long after) {
    return exist()
        ? main.query("SELECT low, high, seq, message FROM expired_prefix WHERE message > ?")
            .with(after)
            .list(row ->
                Map.entry(
                    new ConversationId(row.getLong(1), row.getLong(2)),
                    new ExpiredPrefix(row.getLong(3), row.getLong(4))))
        : List.of();
  }

  /// Returns the id of the newest expired message, or 0 if there is none.
  long newestId() {
    return exist() ? main.number("SELECT coalesce(max(message), 0) FROM expired_prefix") : 0;
  }

  /// Returns the root of the message `id`, if that message is an expired reply.
  public Optional<Root> rootOf(long id) {
    return exist()
        ? main.query("SELECT root, root_seq FROM expired_reply WHERE id = ?")
            .with(id)
            .first(row -> new Root(row.getLong(1), row.getLong(2)))
        : Optional.empty();
  }

  /// Returns the root of a reply whose parent has expired.
  public Root rootAbove(Message reply) {
    long parent = reply.replyTo().orElseThrow();
    return rootOf(parent).orElse(new Root(parent, reply.replyToSeq().orElseThrow()));
  }

  /// Stores the thread of a reply that expires, because later replies may refer to it.
  public void addReply(Message reply) {
    Root root = rootAbove(reply);
    main.query("INSERT INTO expired_reply(id, root, root_seq) VALUES (?, ?, ?)")
        .with(reply.id(), root.id(), root.seq())
        .update();
  }

  /// See `ChatState.setExpired`.
  public void setPrefix(ChatEvent.Expired event, long message) {
    ConversationId conversation = event.conversation();
    main.query(
            "INSERT OR REPLACE INTO expired_prefix(low, high, seq, message, id, part)"
                + " VALUES (?, ?, ?, ?, ?, ?)")
        .with(
            conversation.low(), conversation.high(), event.seq(), message, event.id(), event.part())
        .update();
  }
}
