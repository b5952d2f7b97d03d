package holdfast.storage.chat;

import holdfast.chat.model.ConversationId;
import holdfast.storage.sqlite.Sqlite;
import java.util.List;
import java.util.Optional;

/// Finds the messages that an account wrote. It scans all messages in log order, because there is
/// no index by sender.
public final class AuthorReads {
  /// The maximum number of messages scanned per call, which bounds the duration of the call.
  private static final int SCANNED_MAX = 32_768;

  /// The maximum number of messages found per call, which is as many as a client may delete at
  /// once.
  private static final int FOUND_MAX = 64;

  private final Sqlite main;

  /// A message that has not been deleted.
  public record Written(long id, ConversationId conversation) {}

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
        main.query("SELECT id FROM message WHERE id > ? ORDER BY id LIMIT 1 OFFSET " + SCANNED_MAX)
            .with(after)
            .first(row -> row.getLong(1));
    List<Written> found =
        main.query(
                "SELECT id, low, high FROM message WHERE id > ? AND id <= ? AND sender = ?"
                    + " AND deleted = 0 ORDER BY id LIMIT ?")
            .with(after, end.orElse(Long.MAX_VALUE), account, FOUND_MAX)
            .list(row ->
                new Written(row.getLong(1), new ConversationId(row.getLong(2), row.getLong(3))));
    return new Step(found, found.size() == FOUND_MAX ? Optional.of(found.getLast().id()) : end);
  }
}
