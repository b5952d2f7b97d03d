package holdfast.storage.chat;

import holdfast.chat.model.ConversationId;
import holdfast.storage.sqlite.Sqlite;
import java.util.List;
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

  /// A message that has not been deleted.
  ///
  /// @param isOwn whether the account wrote it, rather than reacted to it
  public record Written(long id, ConversationId conversation, boolean isOwn) {}

  /// The result of one call.
  ///
  /// @param next the id after which the scan continues, or empty if it has reached the end
  public record Step(List<Written> messages, Optional<Long> next) {}

  public AuthorReads(Sqlite main) {
    this.main = main;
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
            .list(row ->
                new Written(
                    row.getLong(1),
                    new ConversationId(row.getLong(2), row.getLong(3)),
                    row.getBoolean(4)));
    return new Step(found, found.size() == FOUND_MAX ? Optional.of(found.getLast().id()) : end);
  }
}
