package holdfast.storage.chat;

import holdfast.chat.ChatEvent;
import holdfast.chat.ChatEvent.RoomChange;
import holdfast.chat.EventFilter;
import holdfast.chat.Visibility;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.EntryId;
import holdfast.chat.model.Message;
import holdfast.chat.model.MessageChange;
import holdfast.chat.model.Timelines;
import holdfast.storage.index.ClearedRows;
import holdfast.storage.index.ExpiredRows;
import holdfast.storage.index.IndexRows;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SequencedCollection;

/// Reconstructs the events that an account missed, by scanning a range of ids in each table that is
/// kept in log order. The SQL excludes most rows that the account may not see, and `EventFilter`
/// excludes the rest.
///
/// Most rows are messages. If only a few of the account's conversations have new messages, those
/// messages are looked up in the conversation index instead, which avoids scanning other accounts'
/// messages.
public final class MissedEventsScan {
  /// The query for room events. Their rows store no time, so it is read from the `request` row of
  /// the same command, which is never cleared.
  private static final String ROOM_EVENTS =
      "SELECT id, part, room, change, account, by, detail,"
          + " (SELECT time FROM request WHERE request.id = room_event.id) FROM room_event";

  /// The maximum range of ids scanned per call, which bounds the duration of the call. The caller
  /// continues from the end of that range.
  static final long SCAN_IDS_MAX = 65_536;

  /// The number of rows that are read beyond the requested limit, because some will be filtered
  /// out.
  private static final int ROWS_EXTRA = 16;

  /// The number of extra `message_change` rows that are read beyond the requested limit. It is more
  /// than a single command can write, so the result always contains at least one complete command.
  private static final int PARTS_MAX = 80;

  private final Sqlite main;
  private final IndexRows index;
  private final ConversationReads conversations;
  private final int rowsPerConversation;
  private final ChatRows rows;
  private final VerifiedMessages messages;
  private final MessageRows messageRows;
  private final ThreadReads threads;

  public MissedEventsScan(Sqlite main, IndexRows index, int rowsPerConversation) {
    this.main = main;
    this.index = index;
    conversations = new ConversationReads(main, index);
    rows = new ChatRows(main);
    messages = new VerifiedMessages(main, index);
    this.rowsPerConversation = rowsPerConversation;
    messageRows = new MessageRows(main);
    threads = new ThreadReads(main, index);
  }

  /// See `Reads.missed`.
  public MissedEvents scan(
      long account, long afterId, int afterPart, long upToId, int limit, Timelines timelines) {
    if (afterId > upToId || timelines.isLost(afterId)) {
      return new MissedEvents.TooOld();
    }
    EventFilter filter =
        new EventFilter(
            account,
            rows.joined(account),
            new Visibility(new VisibilityReads(main, index)).isExternal(account));
    long end = timelines.idAt(EntryId.indexOf(afterId) + SCAN_IDS_MAX);
    ScanRange range = new ScanRange(afterId, afterPart, Math.min(upToId, end));
    readMessages(filter, range, limit);
    readChanges(filter, range, limit);
    readExpired(filter, range, limit);
    readMarks(filter, range, limit);
    readRoomEvents(filter, range, limit);
    readAnnouncements(filter, range, limit);
    readRenames(filter, range, limit);
    return range.page(upToId, limit);
  }

  private void readMessages(EventFilter filter, ScanRange range, int limit) {
    int rowsMax = limit + ROWS_EXTRA;
    long from = range.fromWhole();
    List<ConversationReads.UpdatedConversation> updated =
        conversations.updatedSince(filter.account(), filter.joined(), from);
    SequencedCollection<Long> found =
        (long) updated.size() * rowsPerConversation < range.to - from
            ? conversations.firstMessages(updated, range.to, rowsMax)
            : main.query(
                    "SELECT id FROM message WHERE id BETWEEN ?1 AND ?2 AND (low = ?3 OR high = ?3"
                        + " OR (low = 0 AND high IN (SELECT value FROM json_each(?5)))) ORDER BY id LIMIT ?4")
                .with(from, range.to, filter.account(), rowsMax)
                .set(5, rooms(filter))
                .list(row -> row.getLong(1));
    if (found.size() == rowsMax) {
      range.limitTo(found.getLast());
    }
    boolean hides = messageRows.hidesAny(filter.account());
    long size = 0;
    for (long id : found) {
      if (size > ChatEvent.BATCH_SIZE_MAX) {
        range.limitTo(id - 1);
        break;
      }
      Optional<Message> verified = messages.withId(id);
      if (verified.isEmpty() || verified.get().isImported()) {
        continue;
      }
      Message message = verified.get();
      boolean hidden =
          hides && messageRows.isHidden(filter.account(), message.conversation(), message.seq());
      if (!hidden && filter.accepts(message.conversation(), message.id())) {
        range.events.add(
            ChatEvent.MessageSent.of(
                message, threads.rootSeq(message), messageRows.notified(message)));
        size += range.events.getLast().size();
      }
    }
  }

  private void readChanges(EventFilter filter, ScanRange range, int limit) {
    int rowsMax = limit + PARTS_MAX;
    List<MessageChange> found =
        main.query(
                "SELECT "
                    + MessageRows.CHANGE_COLUMNS
                    + " FROM message_change WHERE id BETWEEN ?1 AND ?2 AND (account = ?3 OR kind <> 2)"
                    + " AND kind <> 6 AND (low = ?3 OR high = ?3"
                    + " OR (low = 0 AND high IN (SELECT value FROM json_each(?5))))"
                    + " ORDER BY id, part LIMIT ?4")
            .with(range.fromUnfinished(), range.to, filter.account(), rowsMax)
            .set(5, rooms(filter))
            .list(MessageRows::readChange);
    if (found.size() == rowsMax) {
      // The row limit may have cut off some rows of the last command, so end the range before that
      // command.
      range.limitTo(found.getLast().id() - 1);
    }
    int from = 0;
    long size = 0;
    while (from < found.size()) {
      if (size > ChatEvent.BATCH_SIZE_MAX) {
        range.limitTo(found.get(from).id() - 1);
        break;
      }
      int to = from + 1;
      // The rows of one command form one event, but each removed file or reaction is its own.
      while (to < found.size()
          && found.get(to).id() == found.get(from).id()
          && found.get(from).kind() != MessageChange.Kind.UNREACTED
          && found.get(to).kind() != MessageChange.Kind.FILES_REMOVED) {
        to++;
      }
      if (filter.accepts(found.get(from).conversation(), found.get(from).id())) {
        Optional<ChatEvent> event = eventOf(found.subList(from, to));
        event.ifPresent(range.events::add);
        size += event.map(ChatEvent::size).orElse(0L);
      }
      from = to;
    }
  }

  /// Returns the event that one command's `message_change` rows represent. The event shows the
  /// changed messages in their current state.
  private Optional<ChatEvent> eventOf(List<MessageChange> command) {
    MessageChange first = command.getFirst();
    long expired = index.expired(first.conversation()).seq();
    if (command.stream()
        .filter(change -> change.seq() > expired)
        .findFirst()
        .filter(
            change -> messages.isConfirmed(first.conversation(), change.seq(), change.message()))
        .isEmpty()) {
      return Optional.empty();
    }
    return switch (first.kind()) {
      // See `readExpired`.
      case EXPIRED -> Optional.empty();
      case EDITED ->
          messages
              .indexed(first.conversation(), first.seq(), first.message())
              .filter(message -> !message.deleted())
              .map(message ->
                  new ChatEvent.MessageEdited(
                      first.id(),
                      0,
                      message.conversation(),
                      message.seq(),
                      message.id(),
                      message.text(),
                      message.edited()));
      case DELETED, HIDDEN ->
          Optional.of(
              new ChatEvent.MessagesDeleted(
                  first.id(),
                  first.part(),
                  first.conversation(),
                  command.stream().map(MessageChange::seq).toList(),
                  command.stream().map(MessageChange::message).toList(),
                  first.account(),
                  first.kind() == MessageChange.Kind.HIDDEN,
                  reasonOf(command)));
      case FILES_REMOVED ->
          Optional.of(
              new ChatEvent.FilesRemoved(
                  first.id(),
                  first.part(),
                  first.conversation(),
                  first.seq(),
                  first.message(),
                  List.of(first.detail().split(" ", -1))));
      case REACTED, UNREACTED ->
          Optional.of(
              new ChatEvent.Reacted(
                  first.id(),
                  first.part(),
                  first.conversation(),
                  first.seq(),
                  first.account(),
                  first.detail(),
                  first.kind() == MessageChange.Kind.UNREACTED));
    };
  }

  /// Returns the reason that was given for a deletion, or an empty string.
  private String reasonOf(List<MessageChange> deletion) {
    MessageChange first = deletion.getFirst();
    return first.kind() == MessageChange.Kind.DELETED && Schema.isAtLeast(main, Schema.VERSION_1_6)
        ? main.query("SELECT reason FROM deletion_reason WHERE message = ?")
            .with(deletion.getLast().message())
            .first(row -> row.getString(1))
            .orElse("")
        : first.detail();
  }

  /// Reads the last event of each conversation in which messages have expired.
  private void readExpired(EventFilter filter, ScanRange range, int limit) {
    if (!new ExpiredRows(main).exist()) {
      return;
    }
    int rowsMax = limit + PARTS_MAX;
    List<ChatEvent.Expired> found =
        main.query(
                "SELECT id, part, low, high, seq FROM expired_prefix INDEXED BY expired_prefix_by_id"
                    + " WHERE id BETWEEN ?1 AND ?2 AND (low = ?3 OR high = ?3"
                    + " OR (low = 0 AND high IN (SELECT value FROM json_each(?5)))) ORDER BY id LIMIT ?4")
            .with(range.fromUnfinished(), range.to, filter.account(), rowsMax)
            .set(5, rooms(filter))
            .list(row ->
                new ChatEvent.Expired(
                    row.getLong(1),
                    row.getInt(2),
                    new ConversationId(row.getLong(3), row.getLong(4)),
                    row.getLong(5)));
    if (found.size() == rowsMax) {
      range.limitTo(found.getLast().id() - 1);
    }
    found.stream().filter(filter::accepts).forEach(range.events::add);
  }

  private void readMarks(EventFilter filter, ScanRange range, int limit) {
    int rowsMax = limit + ROWS_EXTRA;
    List<ChatEvent.ReadMoved> found =
        main.query(
                new ClearedRows(main)
                        .allMarks(
                            "SELECT id, low, high, account, seq FROM %s WHERE id BETWEEN ?1 AND ?2"
                                + " AND (low = ?3 OR high = ?3 OR account = ?3)")
                    + " ORDER BY id LIMIT ?4")
            .with(range.fromWhole(), range.to, filter.account(), rowsMax)
            .list(row ->
                new ChatEvent.ReadMoved(
                    row.getLong(1),
                    0,
                    new ConversationId(row.getLong(2), row.getLong(3)),
                    row.getLong(4),
                    row.getLong(5)));
    if (found.size() == rowsMax) {
      range.limitTo(found.getLast().id());
    }
    for (ChatEvent.ReadMoved mark : found) {
      if (filter.accepts(mark)
          && (mark.account() == filter.account()
              || !rows.isBlocked(mark.account(), filter.account()))) {
        range.events.add(mark);
      }
    }
  }

  private void readRoomEvents(EventFilter filter, ScanRange range, int limit) {
    int rowsMax = limit + ROWS_EXTRA;
    List<ChatEvent.RoomChanged> found =
        main.query(
                ROOM_EVENTS
                    + " WHERE (id, part) > (?1, ?6) AND id <= ?2 AND (account = ?5"
                    + " OR room IN (SELECT value FROM json_each(?3))) ORDER BY id, part LIMIT ?4")
            .with(range.from, range.to)
            .set(3, rooms(filter))
            .set(4, rowsMax)
            .set(5, filter.account())
            .set(6, range.fromPart)
            .list(MissedEventsScan::readRoomEvent);
    if (found.size() == rowsMax) {
      // The row limit may have cut off some events of the last command, so read all of that
      // command's events again. One command can have many: deleting an account removes it from all
      // its rooms.
      long last = found.getLast().id();
      found.removeIf(event -> event.id() == last);
      found.addAll(
          main.query(ROOM_EVENTS + " WHERE id = ?1 ORDER BY part")
              .with(last)
              .list(MissedEventsScan::readRoomEvent));
      range.limitTo(last);
    }
    for (ChatEvent.RoomChanged event : found) {
      if (filter.accepts(event)) {
        withCurrentText(new EventTextRows(main).withReason(event)).ifPresent(range.events::add);
      }
    }
  }

  /// Completes an event that sets a topic or title with the room's text, which is stored only once.
  /// Returns empty if that text has since been replaced. Other events are returned unchanged.
  private Optional<ChatEvent.RoomChanged> withCurrentText(ChatEvent.RoomChanged event) {
    if (!event.change().replacesText()) {
      return Optional.of(event);
    }
    // The first condition selects the index `text_event`.
    boolean isReplaced =
        main.query(
                    "SELECT EXISTS (SELECT 1 FROM room_event WHERE change IN ('TOPIC', 'TITLE')"
                        + " AND room = ? AND id > ? AND change = ?)")
                .with(event.room(), event.id())
                .set(3, event.change().name())
                .number()
            != 0;
    return rows.room(event.room())
        .filter(room -> !isReplaced && !room.closed())
        .map(room -> event.withTextOf(room, rows.roomOptions(room.id())));
  }

  private void readAnnouncements(EventFilter filter, ScanRange range, int limit) {
    int rowsMax = limit + ROWS_EXTRA;
    List<ChatEvent.Announced> found =
        main.query(
                new EventTextRows(main).activeAnnouncements()
                    + " AND id BETWEEN ? AND ? ORDER BY id LIMIT ?")
            .with(range.fromWhole(), range.to, rowsMax)
            .list(row ->
                new ChatEvent.Announced(row.getLong(1), 0, row.getLong(2), row.getString(3)));
    if (found.size() == rowsMax) {
      range.limitTo(found.getLast().id());
    }
    found.stream().filter(filter::accepts).forEach(range.events::add);
  }

  private void readRenames(EventFilter filter, ScanRange range, int limit) {
    int rowsMax = limit + ROWS_EXTRA;
    List<ChatEvent.Renamed> found =
        new FormerNameRows(main).events(range.fromUnfinished(), range.to, rooms(filter), rowsMax);
    if (found.size() == rowsMax) {
      range.limitTo(found.getLast().id());
    }
    Visibility visibility = new Visibility(new VisibilityReads(main, index));
    found.stream()
        .filter(event -> filter.accepts(event) && visibility.receives(filter.account(), event))
        .forEach(range.events::add);
  }

  /// Returns the ids of the account's rooms as a JSON array, for use as an SQL parameter.
  private static String rooms(EventFilter filter) {
    return filter.joined().keySet().toString();
  }

  private static ChatEvent.RoomChanged readRoomEvent(ResultSet row) throws SQLException {
    RoomChange change = RoomChange.valueOf(row.getString(4));
    return new ChatEvent.RoomChanged(
        row.getLong(1),
        row.getInt(2),
        row.getLong(3),
        change,
        row.getLong(5),
        row.getLong(6),
        RoomDetailColumn.decode(change, row.getString(7)),
        row.getLong(8));
  }

  /// The range of the log scanned by one call, with the events found in that range.
  private static final class ScanRange {
    private final long from;
    private final int fromPart;
    private long to;
    private final List<ChatEvent> events = new ArrayList<>();

    ScanRange(long from, int fromPart, long to) {
      this.from = from;
      this.fromPart = fromPart;
      this.to = to;
    }

    /// Returns the first id to scan in tables that have only one event per command.
    long fromWhole() {
      return fromPart < 0 ? from : from + 1;
    }

    /// Returns the first command id to scan in tables that can have several events per command. The
    /// scan includes the command `from`, unless the range starts after all of that command's
    /// events.
    long fromUnfinished() {
      return fromPart == MissedEvents.WHOLE_COMMAND ? from + 1 : from;
    }

    /// Ends the range at `id`, because one of the tables was read only up to there.
    void limitTo(long id) {
      to = Math.min(to, id);
    }

    MissedEvents.Page page(long upToId, int limit) {
      List<ChatEvent> missed = new ArrayList<>();
      for (ChatEvent event : events) {
        boolean later = event.id() > from || event.part() > fromPart;
        if (later && event.id() <= to) {
          missed.add(event);
        }
      }
      missed.sort(Comparator.comparingLong(ChatEvent::id).thenComparingInt(ChatEvent::part));
      if (missed.size() > limit) {
        ChatEvent last = missed.get(limit - 1);
        return new MissedEvents.Page(missed.subList(0, limit), last.id(), last.part(), true);
      }
      return new MissedEvents.Page(missed, to, MissedEvents.WHOLE_COMMAND, to < upToId);
    }
  }
}
