package holdfast.storage.chat;

import holdfast.chat.ChatState;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Message;
import holdfast.chat.model.MessageFlag;
import holdfast.storage.chat.ConversationReads.ShownMessage;
import holdfast.storage.index.IndexRows;
import holdfast.storage.sqlite.Sqlite;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;

/// Lists the room messages for which an account was notified since it joined each room. The tables
/// `mention` and `message_flag` only supply candidates. Each candidate is verified against the
/// conversation index, and is listed only if the account may still see it.
public final class MentionReads {
  private final Sqlite main;
  private final IndexRows index;
  private final long account;
  private final Map<Long, Long> joined;
  private final MessageRows messageRows;
  private final VerifiedMessages messages;
  private final ThreadReads threads;

  /// A page of the list, newest message first.
  ///
  /// @param unseen the ids of all messages with an `UNSEEN` flag, not only those on this page
  /// @param untracked the ids of the messages on this page that mention all members of a large
  ///   room. No `UNSEEN` flags are set for such messages, so it is unknown whether the account has
  ///   seen them
  /// @param next the id below which the list continues; empty on the last page
  public record MentionPage(
      List<ShownMessage> messages, Set<Long> unseen, Set<Long> untracked, OptionalLong next) {}

  /// Creates a reader. `main` and `index` must use the same read transaction.
  public MentionReads(Sqlite main, IndexRows index, long account) {
    this.main = main;
    this.index = index;
    this.account = account;
    joined = new ChatRows(main).joined(account);
    messageRows = new MessageRows(main);
    messages = new VerifiedMessages(main, index);
    threads = new ThreadReads(main, index);
  }

  /// Returns the room messages of which `account` was notified, limited to ids below `before`. A
  /// page may be short or empty even if more messages follow; the page's `next` is then present.
  public MentionPage page(boolean unseenOnly, long before, int limit) {
    Page.checkLimit(limit);
    NavigableSet<Long> unseen = new TreeSet<>(messageRows.flagged(account, MessageFlag.UNSEEN));
    unseen.removeIf(id -> listed(id).isEmpty());
    NavigableSet<Long> ids = unseenOnly ? unseen.headSet(before, false) : newest(before, limit + 1);
    List<Message> found = new ArrayList<>();
    int examined = 0;
    int characters = 0;
    long last = before;
    for (long id : ids.descendingSet()) {
      if (examined++ == limit || characters > Page.TEXTS_MAX) {
        return pageOf(found, unseen, OptionalLong.of(last));
      }
      Optional<Message> message = listed(id);
      characters += message.map(one -> one.text().length()).orElse(0);
      message.ifPresent(found::add);
      last = id;
    }
    return pageOf(found, unseen, OptionalLong.empty());
  }

  private MentionPage pageOf(List<Message> found, Set<Long> unseen, OptionalLong next) {
    List<ShownMessage> shown = threads.shown(found);
    Set<Long> untracked = new TreeSet<>();
    for (ShownMessage one : shown) {
      Message message = one.message();
      if (!one.notified().contains(account)
          && !unseen.contains(message.id())
          && isLarge(message.conversation())) {
        untracked.add(message.id());
      }
    }
    return new MentionPage(shown, unseen, untracked, next);
  }

  private boolean isLarge(ConversationId room) {
    return main.query("SELECT members FROM room WHERE id = ?").with(room.roomId()).number()
        > MessageFlag.FLAGGED_MEMBERS_MAX;
  }

  /// Returns the ids of the newest messages that mention either the account or all members of one
  /// of its rooms. The result has up to `count` ids, all lower than `before`.
  private NavigableSet<Long> newest(long before, int count) {
    NavigableSet<Long> ids = new TreeSet<>();
    joined.forEach((room, joinedId) -> {
      long since = Math.max(joinedId, index.expired(ConversationId.room(room)).message() + 1);
      for (long mentioned : List.of(account, ChatState.ALL_MEMBERS)) {
        main.query(
                "SELECT id FROM mention INDEXED BY mention_of_account"
                    + " WHERE account = ? AND room = ? AND seq <= ? AND id < ?"
                    + " ORDER BY seq DESC LIMIT ?")
            .with(mentioned, room, seqBound(mentioned, room, before), before, count)
            .visit(row -> {
              long id = row.getLong(1);
              if (id < since || (ids.size() == count && id < ids.first())) {
                return false;
              }
              ids.add(id);
              if (ids.size() > count) {
                ids.pollFirst();
              }
              return true;
            });
      }
    });
    return ids;
  }

  /// Converts the id limit `before` into a seq limit for the room's mentions of the account
  /// `mentioned`. Returns the highest seq up to which all those mentions have ids lower than
  /// `before`.
  ///
  /// The SQL index of mentions is ordered by seq, so a condition on the id alone would scan all
  /// newer mentions. Within a room, ids increase with seqs, which allows a binary search.
  private long seqBound(long mentioned, long room, long before) {
    if (before == Long.MAX_VALUE) {
      return Long.MAX_VALUE;
    }
    long low = 0;
    long high = Long.MAX_VALUE;
    for (long probe = high; low < high; probe = high - (high - low) / 2) {
      Optional<Long> tooNew =
          main.query(
                  "SELECT seq FROM (SELECT id, seq FROM mention INDEXED BY mention_of_account"
                      + " WHERE account = ? AND room = ? AND seq <= ? ORDER BY seq DESC LIMIT 1)"
                      + " WHERE id >= ?")
              .with(mentioned, room, probe, before)
              .first(row -> row.getLong(1));
      if (tooNew.isPresent()) {
        // `Math.min` ensures that the range shrinks, and the loop ends, even if a corrupt index
        // returns a seq above `probe`.
        high = Math.min(tooNew.get(), probe) - 1;
      } else {
        low = probe;
      }
    }
    return low;
  }

  /// Returns the message unless it is deleted, hidden, the account's own, from a blocked account,
  /// or in a room that the account has since left.
  private Optional<Message> listed(long id) {
    return messages
        .withId(id)
        .filter(message -> {
          ConversationId room = message.conversation();
          return room.isRoom()
              && id >= joined.getOrDefault(room.roomId(), Long.MAX_VALUE)
              && !message.deleted()
              && message.sender() != account
              && !messageRows.isHidden(account, room, message.seq())
              && !isBlocked(message.sender());
        });
  }

  private boolean isBlocked(long sender) {
    return new ChatRows(main).isBlocked(account, sender);
  }
}
