package holdfast.storage.chat;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toList;

import holdfast.chat.model.ConversationId;
import holdfast.storage.sqlite.Sqlite;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Finds the messages that an account wrote or reacted to. It scans all messages in log order,
/// because there is no index by sender.
public final class AuthorReads {
  /// The maximum number of messages, and of reactions, scanned per call, which bounds the duration
  /// of the call.
  private static final int SCANNED_MAX = 32_768;

  /// The maximum number of messages and reactions found per call. With the account's other
  /// reactions to the last message, they stay within `MessageRules.ERASED_MAX`.
  private static final int FOUND_MAX = 60;

  private final Sqlite main;
  private final ChatRows rows;

  /// A message that has not been deleted.
  ///
  /// @param isOwn whether the account wrote it, rather than reacted to it
  /// @param isHeld whether its room is on hold
  public record Written(long id, ConversationId conversation, boolean isOwn, boolean isHeld) {}

  /// The result of one call.
  ///
  /// @param next the id after which the scan continues, or empty if it has reached the end
  public record Step(List<Written> messages, Optional<Long> next) {
    /// Returns the ids of the messages that are not on hold, by their conversation.
    public Map<ConversationId, List<Long>> removable() {
      return messages.stream()
          .filter(message -> !message.isHeld())
          .collect(
              groupingBy(
                  Written::conversation, LinkedHashMap::new, mapping(Written::id, toList())));
    }

    public boolean hasHeld() {
      return messages.stream().anyMatch(Written::isHeld);
    }

    /// Counts the account's own messages that are on hold, or those that are not.
    public long countOwn(boolean isHeld) {
      return messages.stream().filter(one -> one.isOwn() && one.isHeld() == isHeld).count();
    }
  }

  public AuthorReads(Sqlite main) {
    this.main = main;
    this.rows = new ChatRows(main);
  }

  /// Returns the next messages of `account` after the id `after`. There may be none in a step.
  public Step written(long account, long after) {
    Optional<Long> end =
        main.query(
                """
                SELECT * FROM (SELECT id FROM message WHERE id > ?1 ORDER BY id LIMIT 1 OFFSET ?2)
                UNION ALL SELECT * FROM (
                  SELECT message FROM reaction WHERE message > ?1 ORDER BY message LIMIT 1 OFFSET ?2)
                ORDER BY 1
                """)
            .with(after, SCANNED_MAX)
            .first(row -> row.getLong(1));
    List<Written> found =
        main.query(
                """
                SELECT id, low, high, 1 FROM message
                  WHERE id > ?1 AND id <= ?2 AND sender = ?3 AND deleted = 0
                UNION ALL SELECT r.message, low, high, 0 FROM reaction r CROSS JOIN message m
                  ON m.id = r.message
                  WHERE r.message > ?1 AND r.message <= ?2 AND r.account = ?3 AND sender <> ?3
                ORDER BY 1 LIMIT ?4
                """)
            .with(after, end.orElse(Long.MAX_VALUE), account, FOUND_MAX)
            .list(row -> {
              ConversationId in = new ConversationId(row.getLong(2), row.getLong(3));
              return new Written(row.getLong(1), in, row.getBoolean(4), rows.isOnHold(in));
            });
    return new Step(found, found.size() == FOUND_MAX ? Optional.of(found.getLast().id()) : end);
  }

  /// Returns the open rooms whose topic or title may be from the account, and the groups that it
  /// has been in. Those on hold come first. Requires schema version 6.
  public List<Long> roomsWithTexts(long account) {
    return main.query(
            """
            SELECT id FROM room WHERE closed = 0 AND id IN (
              SELECT room FROM room_event e WHERE account = ? AND (
                change IN ('CREATED', 'TOPIC', 'TITLE') OR change IN ('JOINED', 'LEFT')
                  AND EXISTS (SELECT 1 FROM room_option o WHERE o.room = e.room AND is_group)))
            ORDER BY on_hold DESC, id
            """)
        .with(account)
        .list(row -> row.getLong(1));
  }
}
