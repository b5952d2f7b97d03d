package holdfast.session;

import com.google.errorprone.annotations.CheckReturnValue;
import holdfast.api.RequestHeader.AckLevel;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RequestKey;
import holdfast.util.Check;
import java.util.Optional;

/// A client's write, from its arrival at the replica thread until its result. Every write ends with
/// exactly one call of [#complete]. Owned by the replica thread.
public final class PendingWrite {
  private final RequestKey key;
  private final byte[] body;
  private final AckLevel ack;
  private final boolean isRetryable;
  private final WriteReply reply;
  private final long arrivedNanos;

  private State state = State.UNSENT;
  private long number;
  private long sentNanos;
  private long forwardId;

  /// `sends` is the number of times the write was sent to a primary and not rejected.
  /// `numberedSends` counts only those sends since the write's session was last renumbered.
  private int sends;

  private int numberedSends;

  private Optional<Applied> applied = Optional.empty();
  private int acked;

  private enum State {
    /// The write must be sent, for the first time or again.
    UNSENT,

    /// The write seems to need a newer command version than the cluster uses. This server may
    /// merely be lagging, so it catches up with the primary and checks again. Until then, the
    /// session's later writes are not sent either.
    AWAITS_VERSION,

    /// The write was sent with its current sequence number, and has not been rejected since.
    IN_FLIGHT,

    /// The write has its result. This state is final.
    COMPLETE
  }

  /// The result of applying the write on this server.
  public record Applied(Outcome outcome, boolean duplicate) {}

  /// @param body the encoded command without its timestamp, which the primary adds
  /// @param isRetryable whether the client chose the request_id. If so, the client can safely retry
  ///   the write, and a failure of the write blocks the later writes of its session.
  public PendingWrite(
      RequestKey key,
      byte[] body,
      AckLevel ack,
      boolean isRetryable,
      WriteReply reply,
      long arrivedNanos) {
    this.key = key;
    this.body = body;
    this.ack = ack;
    this.isRetryable = isRetryable;
    this.reply = reply;
    this.arrivedNanos = arrivedNanos;
  }

  public RequestKey key() {
    return key;
  }

  public byte[] body() {
    return body;
  }

  public AckLevel ack() {
    return ack;
  }

  public boolean isRetryable() {
    return isRetryable;
  }

  /// Returns the request_id if the client chose it.
  public Optional<String> retryableId() {
    return isRetryable ? Optional.of(key.requestId()) : Optional.empty();
  }

  public long arrivedNanos() {
    return arrivedNanos;
  }

  /// Returns when the write was last sent.
  public long sentNanos() {
    return sentNanos;
  }

  /// Returns the sequence number in its session, starting at 1, or 0 if it has none yet.
  public long number() {
    return number;
  }

  /// Returns the id that flow control assigned when the write was last forwarded. Returns 0 if the
  /// write was not forwarded, or if the primary has responded.
  public long forwardId() {
    return forwardId;
  }

  /// Returns the write's outcome, once it is applied locally. A write with ack=all then stays
  /// pending until the other voters have it.
  public Optional<Applied> applied() {
    return applied;
  }

  /// Returns the number of voters that have an ack=all write on disk, or 0 if it is not known yet.
  public int acked() {
    return acked;
  }

  public boolean awaitsVersion() {
    return state == State.AWAITS_VERSION;
  }

  public boolean isInFlight() {
    return state == State.IN_FLIGHT;
  }

  public boolean isComplete() {
    return state == State.COMPLETE;
  }

  /// Returns true if the session's next write may be sent without overtaking this one.
  public boolean isSentOrApplied() {
    return isInFlight() || applied.isPresent();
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

  // ---- transitions

  public void onVersionCheckBegun() {
    move(State.UNSENT, State.AWAITS_VERSION);
  }

  public void onVersionCheckEnded() {
    move(State.AWAITS_VERSION, State.UNSENT);
  }

  /// Records that the write was sent to the primary.
  ///
  /// @param newForwardId see [#forwardId]
  public void onSent(long newForwardId, long nowNanos) {
    move(State.UNSENT, State.IN_FLIGHT);
    forwardId = newForwardId;
    sentNanos = nowNanos;
    sends++;
    numberedSends++;
  }

  /// Records that the primary has handled the latest attempt to forward this write.
  public void onForwardHandled() {
    forwardId = 0;
  }

  /// Records that the primary rejected one attempt to send this write, and did not log it. An
  /// earlier attempt may nevertheless be in a log. It may have been logged by a previous primary,
  /// or by the current primary before its disk filled up.
  public void onRejected() {
    if (numberedSends > 0) {
      sends--;
      numberedSends--;
    }
    if (numberedSends > 0) {
      move(State.UNSENT, State.IN_FLIGHT);
    } else {
      move(State.IN_FLIGHT, State.UNSENT);
    }
  }

  /// Records that the primary has missed this write or an earlier one, so it must be resent.
  public void onLost() {
    move(State.IN_FLIGHT, State.UNSENT);
  }

  /// Records that `voters` voters have the write on disk.
  public void onAcked(int voters) {
    acked = voters;
  }

  /// Records the write's outcome, unless an earlier copy in the log has decided it.
  public void onApplied(Outcome outcome, boolean duplicate) {
    if (applied.isEmpty()) {
      applied = Optional.of(new Applied(outcome, duplicate));
    }
  }

  /// Tells the reply that the write is applied, but waits for the other voters.
  public void onAwaitingAcks() {
    reply.appliedButNotAcked();
  }

  /// Ends the write, and returns its reply. The caller must pass the result to that reply.
  @CheckReturnValue
  public WriteReply complete() {
    Check.that(!isComplete(), "write %s was completed twice", key.requestId());
    state = State.COMPLETE;
    return reply;
  }

  void onNumbered(long newNumber) {
    number = newNumber;
  }

  /// Clears the sequence number because the session is renumbered. Responses that carry the old
  /// number are ignored from now on.
  void clearNumber() {
    onLost();
    number = 0;
    numberedSends = 0;
  }

  /// Changes the state if it is `from`. The primary's responses can arrive in any state.
  private void move(State from, State to) {
    if (state == from) {
      state = to;
    }
  }
}
