package holdfast.storage.chat;

import holdfast.chat.model.Account;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.ImportItem;
import holdfast.chat.model.Message;
import holdfast.chat.model.Registration;
import holdfast.chat.model.Retention;
import holdfast.chat.model.Room;
import holdfast.storage.index.ConversationIndex;
import holdfast.storage.index.IndexRows;
import holdfast.storage.sqlite.Sqlite;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// The queries used by an import. They all run in the same read transaction.
public final class ImportReads {
  /// The size limit of a page of [#messages], where each character and each reaction counts as 1.
  /// The page ends once it exceeds the limit.
  private static final int PAGE_WEIGHT_MAX = 256 << 10;

  private final Sqlite main;
  private final IndexRows index;
  private final ChatRows rows;
  private final ImportRows items;

  /// A message with its reactions, oldest first.
  public record Reacted(Message message, List<Message.Reaction> reactions) {}

  public ImportReads(Sqlite main, IndexRows index) {
    this.main = main;
    this.index = index;
    this.rows = new ChatRows(main);
    this.items = new ImportRows(main);
  }

  /// Returns the queries for accounts and rooms. They run in the same read transaction as this
  /// object's queries.
  public ChatRows rows() {
    return rows;
  }

  /// See `ImportRows.page`.
  public List<ImportItem> page(long source, long after, int limit) {
    return items.page(source, after, limit);
  }

  /// Returns the cluster's registration policy, which determines who may sign up.
  public Registration registration() {
    return Registration.ofPreference(
        main.query("SELECT value FROM preference WHERE account = 0 AND name = ?")
            .set(1, Registration.PREFERENCE)
            .first(row -> row.getString(1)));
  }

  /// Returns the source ids of the exports that have been imported, wholly or in part, in ascending
  /// order.
  public List<Long> sources(int limit) {
    return main.query("SELECT DISTINCT source FROM import_item ORDER BY source LIMIT ?")
        .with(limit)
        .list(row -> row.getLong(1));
  }

  /// Returns the conversation into which an item is being imported, or empty if that import is not
  /// in progress.
  public Optional<ConversationId> lockedConversation(long item) {
    return items.item(item).filter(ImportItem::locked).flatMap(ImportItem::conversation);
  }

  public long lastSeq(ConversationId conversation) {
    return index.lastSeq(conversation);
  }

  /// Returns the seq of the last message that retention has deleted, or 0 if there is none.
  public long expiredSeq(ConversationId conversation) {
    return index.expired(conversation).seq();
  }

  public Retention retention() {
    return Retention.ofPreference(rows.preference(0, Retention.PREFERENCE));
  }

  public String username(long account) {
    return rows.account(account).map(Account::username).orElseThrow();
  }

  /// Returns `#room`, or the two usernames with a space between them.
  public String name(ConversationId conversation) {
    return conversation.isRoom()
        ? rows.room(conversation.roomId()).map(Room::name).orElseThrow()
        : username(conversation.low()) + " " + username(conversation.high());
  }

  /// Returns the accounts that may have been in a conversation before its import: both accounts of
  /// a direct conversation, and the members of `#general`.
  public List<Long> earlierReaders(ConversationId conversation) {
    if (!conversation.isRoom()) {
      return List.of(conversation.low(), conversation.high());
    }
    return name(conversation).equals(Room.GENERAL)
        ? main.query("SELECT account FROM room_member WHERE room = ? ORDER BY account")
            .with(conversation.roomId())
            .list(row -> row.getLong(1))
        : List.of();
  }

  /// Returns the number of a room's members, or 0 for a direct conversation.
  public int members(ConversationId conversation) {
    return conversation.isRoom()
        ? (int)
            main.query("SELECT members FROM room WHERE id = ?").with(conversation.high()).number()
        : 0;
  }

  /// Returns one page of the messages with seqs above `after`, up to `last`. Returns an empty list
  /// for a closed room, and for a direct conversation between two deleted accounts, because their
  /// messages may have been purged. It is also empty if its first message has expired.
  public List<Reacted> messages(ConversationId conversation, long after, long last) {
    List<Reacted> found = new ArrayList<>();
    if (ConversationIndex.hasEnded(main, conversation.low(), conversation.high())
        || after < expiredSeq(conversation)) {
      return found;
    }
    VerifiedMessages messages = new VerifiedMessages(main, index);
    MessageRows reactions = new MessageRows(main);
    long seq = after;
    long weight = 0;
    List<Long> ids = index.ids(conversation, after + 1, Math.min(last, lastSeq(conversation)));
    // Most messages have no reactions, so one query saves one for each of them.
    Set<Long> reacted =
        new HashSet<>(
            main.query(
                    "SELECT value FROM json_each(?) WHERE EXISTS (SELECT 1 FROM reaction WHERE message = value)")
                .set(1, ids.toString())
                .list(row -> row.getLong(1)));
    for (long id : ids) {
      Optional<Message> message = messages.indexed(conversation, ++seq, id);
      if (message.isEmpty() || weight > PAGE_WEIGHT_MAX) {
        break;
      }
      found.add(
          new Reacted(message.get(), reacted.contains(id) ? reactions.reactions(id) : List.of()));
      weight += message.get().text().length() + found.getLast().reactions().size();
    }
    return found;
  }
}
