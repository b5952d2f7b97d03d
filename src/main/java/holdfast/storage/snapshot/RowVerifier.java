package holdfast.storage.snapshot;

import holdfast.chat.model.ConversationId;
import holdfast.storage.index.IndexRows;
import holdfast.storage.sqlite.DiskFailedException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/// Verifies the messages of a snapshot against the sender's conversation index. Only the sender can
/// do this, because the receiver builds its index from the rows that it gets. A corrupt
/// conversation id would thus go unnoticed on the receiver, which would show the message to the
/// wrong users. Not thread-safe.
final class RowVerifier {
  /// The number of message ids that one index lookup reads and caches. Reading ahead pays off,
  /// because a snapshot visits the messages of each conversation in order.
  private static final int WINDOW_IDS = 120;

  /// The number of conversations whose ids are cached, which takes at most 8 MiB.
  private static final int WINDOWS_MAX = 8_192;

  private final Path database;

  /// The cached ids by conversation. The id for a seq never changes, so they stay valid across
  /// transactions.
  private final Map<ConversationId, Window> windows = new HashMap<>();

  /// The ids of consecutive messages of one conversation.
  private record Window(long firstSeq, long[] ids) {
    boolean has(long seq, long id) {
      return seq >= firstSeq && seq - firstSeq < ids.length && ids[(int) (seq - firstSeq)] == id;
    }
  }

  RowVerifier(Path database) {
    this.database = database;
  }

  /// Verifies the conversation and seq of a message. A mismatch is reported as index corruption.
  ///
  /// @param index the index as seen by the transaction that read the row
  /// @throws DiskFailedException if row and index disagree, unless other servers have confirmed the
  ///   rows
  void verify(IndexRows index, long id, long low, long high, long seq) {
    boolean isPossible = low >= 0 && high > 0 && low <= high && seq > 0;
    if ((isPossible && isIndexed(index, new ConversationId(low, high), seq, id))
        || index.corruption().isReindexDue()) {
      return;
    }
    String fault = index.corruption().reportDisagreement(low, high, seq);
    throw new DiskFailedException(
        database,
        "%s, so this database cannot be copied until other servers confirm its rows. Start any server that is down; if no other server has a database, stop all servers and run `restore %s`"
            .formatted(fault, database));
  }

  private boolean isIndexed(IndexRows index, ConversationId conversation, long seq, long id) {
    Window window = windows.get(conversation);
    if (window != null && window.has(seq, id)) {
      return true;
    }
    if (windows.size() == WINDOWS_MAX) {
      windows.clear();
    }
    window =
        new Window(
            seq,
            index.ids(conversation, seq, seq + WINDOW_IDS - 1).stream()
                .mapToLong(Long::longValue)
                .toArray());
    windows.put(conversation, window);
    return window.has(seq, id);
  }
}
