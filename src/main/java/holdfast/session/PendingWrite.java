package holdfast.session;

import holdfast.api.RequestHeader.AckLevel;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RequestKey;
import java.util.Optional;

/// A client's write, from its arrival at the replica thread until its response. Owned by the
/// replica thread.
public final class PendingWrite {
  public final RequestKey key;

  /// The encoded command without its time, which the primary adds.
  public final byte[] body;

  public final AckLevel ack;

  /// Whether the client chose the request_id. If so, the client can safely retry the write, and a
  /// failure of the write blocks the later writes of its session.
  public final boolean retryable;

  public final WriteReply reply;
  public final long arrivedNanos;

  /// Sequence number in the session's current numbering, starting at 1, or 0 if none is assigned.
  public long number;

  /// Whether the write was sent to the primary under the current numbering, and not rejected since.
  public boolean inFlight;

  /// Whether the cluster's command version appears too old for this write. Neither it nor any later
  /// write of its session is sent until a read index has settled the question.
  public boolean awaitsVersion;

  public long sentNanos;

  /// Identifies the last time that this write was forwarded to another server, or 0 if it never
  /// was.
  public long forwardId;

  /// How often the write was sent to a primary without being rejected: in total, and under the
  /// current numbering.
  private int sends;

  private int numberedSends;

  /// Set when the write is applied while ack=all still waits for other servers.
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

  /// Returns true if some server may have the write in its log. Such a write may still be
  /// committed, whatever happens on this server.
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

  /// Records that the primary rejected one attempt under the current numbering and did not log it.
  /// Earlier attempts still count: another primary, or this one before its disk filled up, may have
  /// logged the write.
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
