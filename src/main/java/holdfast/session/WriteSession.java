package holdfast.session;

import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Optional;
import java.util.SequencedCollection;

/// The ordered writes of one connection. They take effect in this order even when the primary
/// changes (DESIGN, rule 6). Owned by the replica thread.
public final class WriteSession {
  private final ArrayDeque<PendingWrite> pending = new ArrayDeque<>(2);
  private final SequencedCollection<PendingWrite> view =
      Collections.unmodifiableSequencedCollection(pending);

  private long id;

  /// The sequence number of the next write, starting at 1.
  private long nextNumber = 1;

  /// The sequence number from which writes were last resent because the primary reported a gap, or
  /// 0 if there was no such resend.
  private long resentFrom;

  private Optional<String> blockedBy = Optional.empty();

  /// Returns a read-only view of the writes that have no result yet, oldest first.
  public SequencedCollection<PendingWrite> pending() {
    return view;
  }

  public boolean isEmpty() {
    return pending.isEmpty();
  }

  /// Returns the id under which the primary knows this session, or 0 before the first `renumber`.
  public long id() {
    return id;
  }

  /// Returns the request_id of a write that failed with a retryable error. Later writes are
  /// rejected until the client retries that write.
  public Optional<String> blockedBy() {
    return blockedBy;
  }

  public void add(PendingWrite write) {
    pending.addLast(write);
  }

  public void remove(PendingWrite write) {
    pending.removeFirstOccurrence(write);
  }

  /// Gives `write` the next sequence number, unless it has one.
  public void number(PendingWrite write) {
    if (write.number() == 0) {
      write.onNumbered(nextNumber++);
    }
  }

  /// Restarts the numbering under a new session id, as after a change of primary.
  public void renumber(long newId) {
    id = newId;
    nextNumber = 1;
    resentFrom = 0;
    pending.forEach(PendingWrite::clearNumber);
  }

  /// Marks the writes from number `expected` on as lost. Returns false, and changes nothing, if
  /// they have already been resent for this gap.
  public boolean onGap(long expected) {
    if (resentFrom == expected) {
      return false;
    }
    resentFrom = expected;
    pending.stream().filter(write -> write.number() >= expected).forEach(PendingWrite::onLost);
    return true;
  }

  /// Records that all writes are resent after a timeout, so that any gap counts as new.
  public void onResendAll() {
    resentFrom = 0;
  }

  /// Rejects later writes until the client retries `requestId`.
  public void block(String requestId) {
    blockedBy = Optional.of(requestId);
  }

  public void unblock() {
    blockedBy = Optional.empty();
  }

  /// Unblocks this session if it waits for a retry with `requestId`.
  public void onRetry(Optional<String> requestId) {
    if (blockedBy.equals(requestId)) {
      unblock();
    }
  }
}
