package holdfast.session;

import holdfast.api.service.RequestRejectedException;
import holdfast.chat.model.Outcome;
import java.util.OptionalInt;

/// Receives the result of a write. Exactly one of `applied`, `accepted` and `failed` is called,
/// once, on the replica thread. Implementations must not block.
public interface WriteReply {
  /// Called when the write is committed and applied on this server. For a duplicate, `outcome` is
  /// that of the first attempt.
  ///
  /// @param acked for ack=all, the number of voters that have the write on disk
  void applied(Outcome outcome, boolean duplicate, OptionalInt acked);

  /// Called for an ack=all write that has been applied locally but has not reached all in-sync
  /// voters yet. The client must receive the OK before the events that the write caused, so those
  /// events must be held back until the OK is sent. May be called more than once.
  default void appliedButNotAcked() {}

  /// Called for ack=primary when the write is on the primary's disk.
  void accepted();

  /// Called when this server stops waiting for the write to be applied. Always follows `accepted`,
  /// once the write is applied or presumed lost (see `UnappliedWrites`). May follow other results.
  default void released() {}

  /// Returns true if the connection must be logged out once the write has succeeded.
  default boolean endsLogin() {
    return false;
  }

  /// Called when the write is rejected, or when its outcome is unknown (TIMEOUT).
  void failed(RequestRejectedException rejection);
}
