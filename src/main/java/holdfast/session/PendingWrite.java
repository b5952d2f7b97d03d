package holdfast.session;

import holdfast.api.RequestHeader.AckLevel;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RequestKey;
import java.util.Optional;

/// A client's write, from its arrival at the replica thread until its response. Owned by the
/// replica thread.
public final class PendingWrite {
  public final RequestKey key;

  /// The encoded command without its timestamp. The primary adds the timestamp.
  public final byte[] body;

  public final AckLevel ack;

  /// Whether the client chose the request_id. If so, the client can safely retry the write, and a
  /// failure of the write blocks the later writes of its session.
  public final boolean retryable;

  public final WriteReply reply;
  public final long arrivedNanos;

  /// This write's sequence number in its session, starting at 1, or 0 if it has none yet. The
  /// number is reassigned when the session is renumbered, as after a change of primary.
  public long number;

  /// Whether the write has been sent to the primary with its current sequence number, and has not
  /// been rejected since.
  public boolean inFlight;

  /// Whether the write is on hold because it seems to need a newer command version than the cluster
  /// uses. This server may merely be lagging, so it catches up with the primary and checks again.
  /// Until then, the session's later writes are not sent either.
  public boolean awaitsVersion;

  public long sentNanos;

  /// The sequence number that flow control assigned when this write was last forwarded to a remote
  /// primary. It is 0 if the write was not forwarded, or if the primary has responded.
  public long forwardId;

  /// `sends` is the number of times the write was sent to a primary and not rejected.
  /// `numberedSends` counts only those sends since the write's session was last renumbered (see
  /// `WriteSession.renumber`).
  private int sends;

  private int numberedSends;

  /// The write's outcome, once it is applied locally. A write with ack=all then stays pending until
  /// the other voters have it.
  public Optional<Applied> applied = Optional.empty();

  /// For ack=all, the number of voters that have the write on disk, or 0 if that is not known yet.
  public int acked;

  public record Applied(Outcome outcome, boolean duplicate) {}

  public PendingWrite(
      RequestKey key,
      byte[] body,
      AckLevel ack,
      boolean retryable,
      WriteReply reply,
      long arrivedNanos) {
    this.key = key;
    this.body = body;
    this.ack = ack;
    this.retryable = retryable;
    this.reply = reply;
    this.arrivedNanos = arrivedNanos;
  }

  /// Returns the request_id if the client chose it.
  public Optional<String> retryableId() {
    return retryable ? Optional.of(key.requestId()) : Optional.empty();
  }

  /// Returns true if some server may have this write in its log. The write may then still be
  /// committed, even if this server gives up on it.
  public boolean mayBeLogged() {
    return sends > 0;
  }

  /// Returns true if the write was sent more than once, so that its response gives no valid
  /// round-trip time.
  public boolean wasResent() {
    return sends > 1;
  }

  /// Records that the write was sent to the primary.
  public void onSent(long nowNanos) {
    sentNanos = nowNanos;
    inFlight = true;
    sends++;
    numberedSends++;
  }

  /// Records that the primary rejected one attempt to send this write, and did not log it. An
  /// earlier attempt may nevertheless be in a log. It may have been logged by a previous primary,
  /// or by the current primary before its disk filled up.
  public void onRejected() {
    if (numberedSends > 0) {
      sends--;
      numberedSends--;
    }
    inFlight = numberedSends > 0;
  }

  /// Clears the sequence number because the session is renumbered. Responses that carry the old
  /// number are ignored from now on.
  void clearNumber() {
    number = 0;
    inFlight = false;
    numberedSends = 0;
  }
}
