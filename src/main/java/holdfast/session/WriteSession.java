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

  /// The sequence number from which writes were last resent because the primary reported a gap, or
  /// 0 if there was no such resend. It is stored so that each gap causes only one resend.
  public long resentFrom;

  /// The request_id of a write that failed with a retryable error. Later writes are rejected until
  /// the client retries the failed write. Other threads may read this field.
  public volatile Optional<String> blockedBy = Optional.empty();

  /// Whether the connection is closed.
  public boolean closed;

  /// Returns whether later writes wait for a retry with `requestId`. Thread-safe.
  public boolean isBlockedBy(Optional<String> requestId) {
    return requestId.isPresent() && requestId.equals(blockedBy);
  }

  /// Unblocks this session if it waits for a retry with `requestId`.
  public void onRetry(Optional<String> requestId) {
    if (isBlockedBy(requestId)) {
      blockedBy = Optional.empty();
    }
  }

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
