package holdfast.storage.chat;

import holdfast.chat.SearchQuery;
import holdfast.chat.SearchWords;
import holdfast.chat.model.Account;
import holdfast.chat.model.Attachment;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Message;
import holdfast.storage.chat.ConversationReads.ShownMessage;
import holdfast.storage.index.IndexRows;
import holdfast.storage.index.SearchTerms;
import holdfast.storage.sqlite.PreparedQuery;
import holdfast.storage.sqlite.Sqlite;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;

/// Searches messages, newest first. Messages that are not in the full-text index yet are scanned
/// row by row. For older ones, the index is queried one range of ids at a time. Every hit is
/// verified against the message's current state, so false positives from the index are harmless.
/// The work per page is bounded; a search that reaches a limit returns the position from which to
/// continue.
public final class SearchReads {
  /// The maximum number of messages that are examined for one page.
  static final int EXAMINED_MAX = 2_000;

  /// The maximum range of ids scanned without the index for one page.
  static final long SCAN_IDS_MAX = 16_384;

  /// The time after which a page ends early.
  static final long NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(5);

  /// The size of the first range of ids for which the index is queried. Starting with a small range
  /// bounds the work for very common words. Subsequent ranges are larger.
  static final long FIRST_RANGE_IDS = 32_768;

  private static final int RANGE_GROWTH = 2;

  /// The maximum number of ids returned by one query of the index.
  private static final int BATCH = 128;

  /// The maximum number of edited messages that are examined directly because their new text is not
  /// indexed yet. Edited messages beyond this limit are found only once they have been indexed.
  private static final int EDITED_MAX = 1_000;

  private static final String SCAN =
      "SELECT "
          + ChatRows.MESSAGE_COLUMNS
          + " FROM message WHERE id > ?1 AND id <= ?2 AND deleted = 0";
  private static final String SCAN_ONE = SCAN + " AND low = ?3 AND high = ?4 ORDER BY id DESC";
  private static final String SCAN_ALL =
      SCAN
          + " AND (low = ?3 OR high = ?3"
          + " OR (low = 0 AND high IN (SELECT value FROM json_each(?4)))) ORDER BY id DESC";

  private final Sqlite main;
  private final Sqlite index;
  private final ChatRows rows;
  private final VerifiedMessages messages;
  private final MessageRows messageRows;
  private final ThreadReads threads;

  public SearchReads(Sqlite main, IndexRows conversations, Sqlite index) {
    this.main = main;
    this.index = index;
    rows = new ChatRows(main);
    messages = new VerifiedMessages(main, conversations);
    messageRows = new MessageRows(main);
    threads = new ThreadReads(main, conversations);
  }

  /// Returns the id up to which the full-text index has all messages.
  public static long searchedId(Sqlite index) {
    return index.query("SELECT id FROM searched").number();
  }

  /// See `Reads.search`. Both databases must have an open transaction.
  ///
  /// @param searched the result of [#searchedId]. It must be read before the main database's
  ///   transaction begins, so that the transaction sees every message that the full-text index
  ///   refers to
  public SearchPage search(
      long searched,
      long account,
      SearchQuery query,
      Optional<ConversationId> conversation,
      long before,
      int limit) {
    List<Long> rooms = conversation.isPresent() ? List.of() : rows.roomsOf(account);
    Search search = new Search(account, query, conversation, rooms, limit);
    long top = Math.min(before - 1, main.query("SELECT applied_id FROM state").number());
    Optional<String> expression = SearchTerms.expressionOf(query, account, rooms, conversation);
    if (expression.isEmpty()) {
      search.scan(0, top);
    } else if (search.scan(Math.min(searched, top), top)) {
      NavigableSet<Long> changed =
          new TreeSet<>(
              main.query(
                      "SELECT message FROM message_change WHERE id > ?1 AND kind = 0 AND message <= ?1"
                          + " ORDER BY id DESC LIMIT "
                          + EDITED_MAX)
                  .with(searched)
                  .list(row -> row.getLong(1)));
      search.find(expression.get(), Math.min(searched, top), changed);
    }
    return search.page();
  }

  /// The state of a search while it collects one page of results.
  private final class Search {
    private final long account;
    private final SearchQuery query;
    private final Optional<ConversationId> conversation;
    private final List<Long> rooms;
    private final int limit;
    private final boolean hides;

    /// The account id for the sender filter `query.from`, or 0 if no account has that name. Empty
    /// if the query has no sender filter.
    private final Optional<Long> sender;

    private final long deadline = System.nanoTime() + NANOS_MAX;
    private final List<Message> found = new ArrayList<>();
    private int examined;

    /// The total length of the texts in `found`.
    private int characters;

    /// Whether this page has made progress. Until it has, the deadline is ignored, so a search also
    /// advances on a slow machine.
    private boolean madeProgress;

    /// The lowest id that has been searched, or 0 if the search is complete.
    private long reached;

    Search(
        long account,
        SearchQuery query,
        Optional<ConversationId> conversation,
        List<Long> rooms,
        int limit) {
      this.account = account;
      this.query = query;
      this.conversation = conversation;
      this.rooms = rooms;
      this.limit = limit;
      hides = messageRows.hidesAny(account);
      sender = query.from().map(name -> rows.accountNamed(name).map(Account::id).orElse(0L));
    }

    /// Scans the messages with ids above `low` and up to `top`, without using the full-text index.
    /// Returns whether the search should continue with older messages.
    boolean scan(long low, long top) {
      long newest = Math.max(low, newestUpTo(top));
      long end = Math.max(low, newest - SCAN_IDS_MAX);
      reached = top + 1;
      if (top > end) {
        PreparedQuery scan =
            conversation.isPresent()
                ? main.query(SCAN_ONE)
                    .with(end, newest, conversation.get().low(), conversation.get().high())
                : main.query(SCAN_ALL).with(end, newest, account).set(4, rooms.toString());
        reached = end == 0 ? 0 : end + 1;
        scan.visit(row -> {
          Message message = ChatRows.readMessage(row);
          examine(message);
          // Call `isFull` only once per row, because its result depends on the clock.
          boolean ends = isFull();
          if (ends) {
            reached = message.id();
          }
          return !ends;
        });
        madeProgress = true;
      }
      return !isFull() && end == low;
    }

    /// Searches the full-text index for messages with ids up to `top`. Also examines the messages
    /// in `changed`, whose edits are not indexed yet.
    void find(String expression, long top, NavigableSet<Long> changed) {
      long high = newestUpTo(top);
      long range = FIRST_RANGE_IDS;
      while (high > 0 && !isFull()) {
        long low = Math.max(0, high - range);
        NavigableSet<Long> ids = new TreeSet<>(changed.subSet(low, false, high, true));
        List<Long> batch =
            index
                .query(
                    "SELECT rowid FROM message_words WHERE message_words MATCH ? AND rowid BETWEEN ? AND ?"
                        + " ORDER BY rowid DESC LIMIT "
                        + BATCH)
                .set(1, expression)
                .set(2, low + 1)
                .set(3, high)
                .list(row -> row.getLong(1));
        if (batch.size() == BATCH) {
          low = batch.getLast() - 1;
          ids = new TreeSet<>(ids.tailSet(low, false));
        } else {
          range *= RANGE_GROWTH;
        }
        ids.addAll(batch);
        high = newestUpTo(low);
        madeProgress = true;
        for (long id : ids.descendingSet()) {
          rows.message(id).ifPresent(this::examine);
          if (isFull()) {
            high = id - 1;
            break;
          }
        }
      }
      reached = high == 0 ? 0 : high + 1;
    }

    /// Returns the id of the newest message up to `id`, or 0 if there is none. Ids jump when a new
    /// timeline begins, so the search uses this method to skip the unused range.
    private long newestUpTo(long id) {
      return main.query("SELECT coalesce(max(id), 0) FROM message WHERE id <= ?").with(id).number();
    }

    private void examine(Message message) {
      examined++;
      madeProgress = true;
      if (!message.deleted()
          && maySee(message.conversation())
          && sender.map(only -> only == message.sender()).orElse(true)
          && !(query.hasFile() && Attachment.stored(message.files()).isEmpty())
          && query.matches(SearchWords.of(Message.searchedText(message.text(), message.files())))
          && messages.isConfirmed(message)
          && !(hides && messageRows.isHidden(account, message.conversation(), message.seq()))) {
        found.add(message);
        characters += message.text().length();
      }
    }

    private boolean maySee(ConversationId other) {
      return conversation.isPresent()
          ? conversation.get().equals(other)
          : other.isRoom() ? rooms.contains(other.roomId()) : other.isDirectOf(account);
    }

    private boolean isFull() {
      return found.size() > limit
          || characters > Page.TEXTS_MAX
          || examined >= EXAMINED_MAX
          || (madeProgress && System.nanoTime() > deadline);
    }

    SearchPage page() {
      if (found.size() > limit) {
        List<Message> shown = found.subList(0, limit);
        return new SearchPage(threads.shown(shown), OptionalLong.of(shown.getLast().id()));
      }
      return new SearchPage(
          threads.shown(found), reached == 0 ? OptionalLong.empty() : OptionalLong.of(reached));
    }
  }

  /// A page of search results, newest message first.
  ///
  /// @param next the id below which the search continues; empty on the last page
  public record SearchPage(List<ShownMessage> messages, OptionalLong next) {
    public SearchPage {
      messages = List.copyOf(messages);
    }
  }
}
