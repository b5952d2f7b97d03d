package holdfast.session;

import holdfast.api.RequestHeader.AckLevel;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RequestKey;
import java.util.Optional;

/// A client's write, from its arrival at the replica thread until its reply. Owned by the replica
/// thread.
public final class PendingWrite {
  public final RequestKey key;

  /// The encoded command without its time, which the primary adds.
  public final byte[] body;

  public final AckLevel ack;

  /// Whether the client chose the request_id. Then it can repeat the write, and a failure of the
  /// write blocks the later ones of its session.
  public final boolean repeatable;

  public final WriteReply reply;
  public final long arrivedNanos;

  /// Sequence number in its session's current numbering, from 1; 0: not assigned.
  public long number;

  /// Sent to the primary under the current numbering, and not refused since.
  public boolean inFlight;

  /// The cluster's command version seems too old for it. It is not sent, and neither are the later
  /// writes of its session, until a read index has decided that.
  public boolean awaitsVersion;

  public long sentNanos;

  /// Names its last sending to another server; 0: there was none.
  public long sending;

  /// How often it was sent to a primary without being refused: in total, and under the current
  /// numbering.
  private int sends;

  private int numberedSends;

  /// Set when the write is applied while ack=all still waits for other servers.
  public Optional<Applied> applied = Optional.empty();

  /// With ack=all: the number of voters that have it on disk; 0: not known yet.
  public int acked;

  public record Applied(Outcome outcome, boolean repeat) {}

  public PendingWrite(
      RequestKey key,
      byte[] body,
      AckLevel ack,
      boolean repeatable,
      WriteReply reply,
      long arrivedNanos) {
    this.key = key;
    this.body = body;
    this.ack = ack;
    this.repeatable = repeatable;
    this.reply = reply;
    this.arrivedNanos = arrivedNanos;
  }

  /// The request_id, if the client chose it.
  public Optional<String> repeatableId() {
    return repeatable ? Optional.of(key.requestId()) : Optional.empty();
  }

  /// Whether some server may have it in its log. Then it may still be committed, whatever happens
  /// now.
  public boolean mayBeLogged() {
    return sends > 0;
  }

  /// Whether it was sent more than once, so that an answer does not tell how long it took.
  public boolean wasRepeated() {
    return sends > 1;
  }

  /// Records that it was sent to the primary.
  public void onSent(long nowNanos) {
    sentNanos = nowNanos;
    inFlight = true;
    sends++;
    numberedSends++;
  }

  /// The primary refused one sending under the current numbering and has not logged it. Earlier
  /// sendings still count: another primary, or this one before its disk was full, may have logged
  /// the write.
  public void onRefused() {
    if (numberedSends > 0) {
      sends--;
      numberedSends--;
    }
    inFlight = numberedSends > 0;
  }

  /// The session is renumbered. Answers about the old number are ignored from now on.
  void clearNumber() {
    number = 0;
    inFlight = false;
    numberedSends = 0;
  }
}
