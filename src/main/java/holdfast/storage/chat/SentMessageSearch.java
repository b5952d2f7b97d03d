package holdfast.storage.chat;

import holdfast.chat.model.RequestKey;
import holdfast.storage.sqlite.Sqlite;
import java.util.Optional;

/// Finds the message that a request has stored. Messages have no index by request, so the search
/// scans them in log order, in bounded steps.
public final class SentMessageSearch {
  /// The maximum number of messages scanned per step, which bounds its duration.
  private static final int STEP_ROWS = 8_192;

  /// The result of one step.
  ///
  /// @param message the id of the message, if it was found
  /// @param lastId the id up to which the log was searched
  /// @param more whether the search must continue after `lastId`
  public record Step(Optional<Long> message, long lastId, boolean more) {}

  private SentMessageSearch() {}

  /// Searches the commands after `afterId`, up to the applied command `upToId`.
  public static Step step(Sqlite main, RequestKey request, long afterId, long upToId) {
    long end =
        main.query("SELECT id FROM message WHERE id > ? AND id <= ? ORDER BY id LIMIT 1 OFFSET ?")
            .with(afterId, upToId, STEP_ROWS - 1)
            .first(row -> row.getLong(1))
            .orElse(Math.max(afterId, upToId));
    Optional<Long> message =
        main.query(
                "SELECT id FROM message WHERE id > ? AND id <= ? AND sender = ? AND request_id = ?"
                    + " ORDER BY id LIMIT 1")
            .with(afterId, end, request.account())
            .set(4, request.requestId())
            .first(row -> row.getLong(1));
    return new Step(message, end, message.isEmpty() && end < upToId);
  }
}
