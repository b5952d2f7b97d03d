package holdfast.storage.chat;

import holdfast.chat.model.ConversationId;
import holdfast.storage.index.ReplyIndex;
import holdfast.storage.sqlite.Sqlite;
import java.util.List;
import java.util.Optional;

/// Finds the accounts that should get a push notification for new messages. Only accounts with a
/// push subscription are notified. They are notified of direct messages and mentions. A room's
/// subscribers are notified of every message in its main view (see `MainViewReads`).
public final class PushReads {
  /// The maximum number of messages scanned per call.
  private static final int SLICE_MESSAGES_MAX = 1_000;

  /// The maximum number of messages that [#lastBefore] scans backwards.
  private static final int LOOKBACK_MESSAGES_MAX = 10_000;

  /// The number of the newest message changes that [#revisions] scans.
  private static final int LOOKBACK_CHANGES_MAX = 5_000;

  /// The maximum number of revisions per notification, whose payload is limited to 4 KB.
  private static final int REVISIONS_MAX = 16;

  private final Sqlite main;

  /// A message whose text a notification on a device may still show.
  ///
  /// @param edited the time of its last edit, or empty if it is deleted or hidden
  public record Revision(ConversationId conversation, long seq, Optional<Long> edited) {}

  /// An account to notify of a message. `time` is the message's time.
  public record Receiver(
      long account, long message, ConversationId conversation, long seq, long time) {}

  /// The accounts to notify of one batch of messages, in log order. The batch ends at the message
  /// id `upTo`.
  public record Slice(List<Receiver> receivers, long upTo) {}

  public PushReads(Sqlite main) {
    this.main = main;
  }

  /// Returns the accounts to notify of the next batch of messages. The ids of those messages are
  /// greater than `after` and at most `upTo`.
  public Slice after(long after, long upTo) {
    if (main.query("SELECT EXISTS (SELECT 1 FROM login_session WHERE push_endpoint <> '')").number()
        == 0) {
      return new Slice(List.of(), upTo);
    }
    long end =
        main.query("SELECT id FROM message WHERE id > ? AND id <= ? ORDER BY id LIMIT 1 OFFSET ?")
            .with(after, upTo, SLICE_MESSAGES_MAX - 1)
            .first(row -> row.getLong(1))
            .orElse(upTo);
    List<Receiver> found =
        main.query(receiversQuery())
            .with(after, end)
            .list(row ->
                new Receiver(
                    row.getLong(1),
                    row.getLong(2),
                    new ConversationId(row.getLong(3), row.getLong(4)),
                    row.getLong(5),
                    row.getLong(6)));
    return new Slice(found, end);
  }

  /// Returns the SQL for [#after]. A push notification replaces the previous one for the same
  /// conversation, so the subquery `newest` keeps only each sender's last message per conversation.
  /// CROSS JOIN fixes the join order, so that a room's members are enumerated only for `@all` and
  /// in groups.
  private String receiversQuery() {
    return """
    WITH newest AS MATERIALIZED (
      SELECT max(id) AS id, low, high, sender FROM message
      WHERE id > ?1 AND id <= ?2 AND deleted = 0 AND %s
        AND (low > 0 OR reply_to_seq = 0 OR %s) GROUP BY low, high, sender),
    meant(id, account) AS (
      SELECT id, low + high - sender FROM newest WHERE low > 0
      UNION SELECT id, account FROM mention WHERE id > ?1 AND id <= ?2 AND account > 0
      UNION SELECT mention.id, member.account FROM mention
        CROSS JOIN room_member member ON member.room = mention.room
        WHERE mention.id > ?1 AND mention.id <= ?2 AND mention.account = 0
      UNION SELECT newest.id, subscriber.account FROM (%s) subscriber
        JOIN newest ON newest.low = 0 AND newest.high = subscriber.room)
    SELECT meant.account, message.id, low, high, seq, time FROM meant
      CROSS JOIN message ON message.id = meant.id
      WHERE meant.account <> sender AND EXISTS (
        SELECT 1 FROM login_session WHERE account = meant.account AND push_endpoint <> '')
      ORDER BY message.id
    """
        .formatted(
            ImportRows.NOT_IMPORTED,
            ReplyIndex.broadcastColumn(main),
            ChatRows.subscribersQuery(main, "SELECT high FROM newest WHERE low = 0"));
  }

  /// Returns the recently edited, deleted and hidden messages in an account's conversations. Direct
  /// messages come first, because all of them notify. Then come the newest changes.
  public List<Revision> revisions(long account) {
    return main.query(
            """
            SELECT c.low, c.high, c.seq, iif(max(c.kind) = 0 AND m.deleted = 0, m.edited, 0)
              FROM (SELECT id, kind, message, low, high, seq, account FROM message_change
                ORDER BY id DESC LIMIT ?2) c
              LEFT JOIN message m ON m.id = c.message
              WHERE c.kind IN (1, iif(c.account = ?1, 2, 0))
                AND iif(c.low > 0, ?1 IN (c.low, c.high),
                  EXISTS (SELECT 1 FROM room_member WHERE room = c.high AND account = ?1))
              GROUP BY c.message ORDER BY c.low = 0, max(c.id) DESC LIMIT ?3
            """)
        .with(account, LOOKBACK_CHANGES_MAX, REVISIONS_MAX)
        .list(row ->
            new Revision(
                new ConversationId(row.getLong(1), row.getLong(2)),
                row.getLong(3),
                Optional.of(row.getLong(4)).filter(time -> time > 0)));
  }

  /// Finds the first message sent at or after `time`, and returns its id minus 1. Searches only the
  /// newest `LOOKBACK_MESSAGES_MAX` messages with ids up to `upTo`. Returns `upTo` if they were all
  /// sent before `time`.
  public long lastBefore(long time, long upTo) {
    return main.query(
            "SELECT coalesce(min(id) - 1, ?1) FROM (SELECT id, time FROM message WHERE id <= ?1"
                + " ORDER BY id DESC LIMIT ?3) WHERE time >= ?2")
        .with(upTo, time, LOOKBACK_MESSAGES_MAX)
        .number();
  }
}
