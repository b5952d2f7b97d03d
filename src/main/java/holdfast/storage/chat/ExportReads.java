package holdfast.storage.chat;

import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Message;
import holdfast.storage.chat.ConversationReads.ShownMessage;
import holdfast.storage.index.IndexRows;
import holdfast.storage.sqlite.Sqlite;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// Finds all messages that an account sent or received. It scans all messages in log order, because
/// there is no index by sender.
public final class ExportReads {
  /// The maximum number of messages scanned per call, which bounds the duration of the call.
  private static final int STEP_ROWS = 8_192;

  /// Selects the rooms that came from the same export as the account `?3`. An import adds the
  /// members after the messages, so the time of joining says nothing there.
  private static final String IMPORTED_ROOMS =
      "SELECT high FROM import_item WHERE low = 0 AND high <> 0"
          + " AND source IN (SELECT source FROM import_item WHERE account = ?3)";

  /// Selects a message `m` that nobody can read any more, and whose row only awaits its purge: its
  /// room is closed, or both accounts of its direct conversation are deleted.
  private static final String IS_ENDED =
      "CASE WHEN m.low = 0 THEN EXISTS (SELECT 1 FROM room WHERE id = m.high AND closed > 0)"
          + " ELSE NOT EXISTS (SELECT 1 FROM account WHERE id IN (m.low, m.high) AND deleted = 0) END";

  private final Sqlite main;
  private final ThreadReads threads;
  private final VerifiedMessages messages;

  public ExportReads(Sqlite main, IndexRows index) {
    this.main = main;
    threads = new ThreadReads(main, index);
    messages = new VerifiedMessages(main, index);
  }

  /// Returns the messages for the data export of `account`, in log order, starting after the id
  /// `afterId`.
  ///
  /// The export contains the account's own messages, its direct conversations, and the messages in
  /// its current rooms since it joined, or all of them if it was imported together with the room.
  /// In rooms that the account has left, its messages come without other users' reactions. A call
  /// scans a limited number of messages, so a page may be empty and still have `more`.
  ///
  /// @param ownOnly whether to leave out other accounts' messages and reactions
  public ExportPage exported(long account, boolean ownOnly, long afterId, int limit) {
    Page.checkLimit(limit);
    long end =
        main.query(
                "SELECT coalesce(max(id), 0) FROM (SELECT id FROM message WHERE id > ? ORDER BY id LIMIT "
                    + STEP_ROWS
                    + ")")
            .with(afterId)
            .number();
    if (end == 0) {
      return new ExportPage(List.of(), afterId, false);
    }
    List<Message> found =
        main.query(
                "SELECT "
                    + ChatRows.MESSAGE_COLUMNS
                    + " FROM message AS m WHERE id > ?1 AND id <= ?2 AND (sender = ?3"
                    + " OR NOT ?5 AND ((low > 0 AND (low = ?3 OR high = ?3))"
                    + " OR (low = 0 AND EXISTS (SELECT 1 FROM room_member AS r WHERE r.room = m.high"
                    + " AND r.account = ?3 AND (r.joined <= m.id OR r.room IN ("
                    + IMPORTED_ROOMS
                    + ")))))) AND NOT "
                    + IS_ENDED
                    + " ORDER BY id LIMIT ?4")
            .with(afterId, end, account, limit, ownOnly ? 1 : 0)
            .list(ChatRows::readMessage);
    long last = found.size() == limit ? found.getLast().id() : end;
    Set<Long> rooms = new ChatRows(main).joined(account).keySet();
    List<ShownMessage> shown =
        threads.shown(found.stream().filter(messages::isConfirmed).toList()).stream()
            .map(message ->
                !ownOnly && isIn(message, rooms) ? message : withOwnReactions(message, account))
            .toList();
    return new ExportPage(shown, last, true);
  }

  /// Returns the real name and the avatar of an account, even of a disabled one.
  public ExportProfile profile(long account) {
    return main.query("SELECT nullif(name, ''), nullif(face, '') FROM profile WHERE account = ?")
        .with(account)
        .first(row ->
            new ExportProfile(
                Optional.ofNullable(row.getString(1)), Optional.ofNullable(row.getString(2))))
        .orElse(new ExportProfile(Optional.empty(), Optional.empty()));
  }

  private static boolean isIn(ShownMessage shown, Set<Long> rooms) {
    ConversationId conversation = shown.message().conversation();
    return !conversation.isRoom() || rooms.contains(conversation.roomId());
  }

  /// Strips other accounts' reactions and the thread summary from the account's message. A former
  /// member, for one, must not see later activity in the room.
  private static ShownMessage withOwnReactions(ShownMessage shown, long account) {
    return new ShownMessage(
        shown.message(),
        shown.reactions().stream().filter(reaction -> reaction.account() == account).toList(),
        shown.notified(),
        shown.root(),
        Optional.empty());
  }

  /// An account's profile.
  ///
  /// @param face the avatar as a JPEG in base64
  public record ExportProfile(Optional<String> name, Optional<String> face) {}

  /// A page of an account's messages, in log order.
  ///
  /// @param lastId the id up to which messages were scanned
  /// @param more whether the scan must continue, although it may find no further messages of the
  ///   account
  public record ExportPage(List<ShownMessage> messages, long lastId, boolean more) {
    public ExportPage {
      messages = List.copyOf(messages);
    }
  }
}
