package holdfast.session;

import holdfast.api.service.RequestRejectedException;
import holdfast.chat.model.Outcome;
import java.util.OptionalInt;

/// Receives the result of a write. Exactly one of `applied`, `accepted` and `failed` is called,
/// once, on the replica thread. Implementations must not block.
public interface WriteReply {
  /// The write is committed and applied on this server. For a repeat, `outcome` is that of the
  /// first attempt.
  ///
  /// @param acked with ack=all: the number of voters that have it on disk
  void applied(Outcome outcome, boolean repeat, OptionalInt acked);

  /// With ack=all: the write is applied, but its OK still waits for other servers. Its events must
  /// wait, too: on this connection the OK comes first. May be called more than once.
  default void appliedButNotAcked() {}

  /// With ack=primary: the write is on the primary's disk. No further call follows.
  void accepted();

  /// Whether the reply contains the outcome, so that ack=primary is not enough.
  default boolean needsOutcome() {
    return false;
  }

  /// The write is refused, or its outcome is unknown (TIMEOUT).
  void failed(RequestRejectedException refusal);
}
