package holdfast.session;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;

/// The ordered writes of one connection. They take effect in this order even when the primary
/// changes (DESIGN, rule 6). Owned by the replica thread.
public final class WriteSession {
  /// Writes that have no response yet, oldest first.
  public final Deque<PendingWrite> pending = new ArrayDeque<>();

  /// Total size of the commands in `pending`.
  public long pendingBytes;

  /// Identifies this session to the primary. Each renumbering assigns a new id.
  public long id;

  /// The sequence number of the next write, starting at 1.
  public long nextNumber = 1;

  /// The first sequence number of the last resend that was triggered by a gap at the primary, or 0
  /// if there was none. It prevents several resends for the same gap.
  public long resentFrom;

  /// The request_id of a write that failed with a retryable error. Later writes fail until the
  /// client retries that one.
  public Optional<String> blockedBy = Optional.empty();

  /// Whether the connection is closed.
  public boolean closed;

  /// Restarts the numbering under a new session id, as after a change of primary.
  public void renumber(long newId) {
    id = newId;
    nextNumber = 1;
    resentFrom = 0;
    for (PendingWrite write : pending) {
      write.clearNumber();
    }
  }
}
