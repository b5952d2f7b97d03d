package holdfast.storage.snapshot;

import holdfast.chat.model.ConversationId;
import holdfast.storage.index.IndexRows;
import holdfast.storage.sqlite.DiskFailedException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/// Verifies the messages of a snapshot against the sender's conversation index. Only the sender can
/// do this, because the receiver builds its index from the received rows. Without this check, a
/// corrupt conversation id would go unnoticed, and the receiver would show the message to the wrong
/// users. Not thread-safe.
final class RowVerifier {
  /// The number of message ids that are read and cached per index lookup. Reading ahead pays off,
  /// because a snapshot visits the messages of each conversation in order.
  private static final int WINDOW_IDS = 120;

  /// The maximum number of conversations whose message ids are cached. This limits the cache to 8
  /// MiB.
  private static final int WINDOWS_MAX = 8_192;

  private final Path database;

  /// The cached message ids of each conversation. They stay valid across transactions, because the
  /// id for a given seq never changes.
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

  /// Verifies a message row's conversation and seq against the conversation index. A mismatch is
  /// reported as index corruption.
  ///
  /// @param index the conversation index as seen by the transaction that read the row
  /// @throws DiskFailedException if the row and the index disagree. Nothing is thrown if other
  ///   servers have confirmed this server's rows, because the fault must then be in the index
  void verify(IndexRows index, long id, long low, long high, long seq) {
    boolean isPossible = low >= 0 && high > 0 && low <= high && seq > 0;
    if ((isPossible && isIndexed(index, new ConversationId(low, high), seq, id))
        || index.corruption().isReindexDue()) {
      return;
    }
    String fault = index.corruption().reportDisagreement(low, high, seq);
    throw new DiskFailedException(
        database,
        "%s. This database cannot be copied until a comparison with other servers has confirmed its rows, so start any server that is down. If no other server has a database, stop all servers and run `restore %s`"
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
