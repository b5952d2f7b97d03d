package holdfast.storage.snapshot;

import holdfast.chat.model.ConversationId;
import holdfast.storage.index.IndexRows;
import holdfast.storage.sqlite.DiskFailedException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/// Verifies the messages of a copy against the sender's index of conversations. A copy gets a new
/// index, built from its rows. That would confirm a wrong conversation in a row, and show the
/// message to strangers. For one thread at a time.
final class RowVerifier {
  /// The number of ids that one look-up reads. A copy visits each conversation in order.
  private static final int WINDOW_IDS = 120;

  /// The number of conversations whose ids are cached: at most 8 MiB.
  private static final int WINDOWS_MAX = 8_192;

  private final Path database;

  /// The id of a seq never changes, so windows outlive the transaction that read them.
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

  /// Verifies the conversation and seq of a message. A disagreement is reported as index damage.
  ///
  /// @param index as the transaction that read the row sees it
  /// @throws DiskFailedException if row and index disagree, unless other servers have confirmed the
  ///   rows
  void verify(IndexRows index, long id, long low, long high, long seq) {
    boolean isPossible = low >= 0 && high > 0 && low <= high && seq > 0;
    if ((isPossible && isIndexed(index, new ConversationId(low, high), seq, id))
        || index.damage().isReindexDue()) {
      return;
    }
    String fault = index.damage().reportDisagreement(low, high, seq);
    throw new DiskFailedException(
        database,
        "%s, so it is not copied until other servers confirm its rows. Start any server that is down; if no other server has a database, stop all and run `restore %s`"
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
