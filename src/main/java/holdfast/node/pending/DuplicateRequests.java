package holdfast.node.pending;

import holdfast.api.ErrorCode;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.ChatMachine;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RequestKey;
import holdfast.session.WriteReply;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Supplier;

/// Responds to duplicate requests from the local deduplication table, without logging them again. A
/// request that is not in the table may still be in the log; that case is detected when it is
/// applied. Owned by the replica thread.
public final class DuplicateRequests {
  private final Supplier<ChatMachine> machine;

  DuplicateRequests(Supplier<ChatMachine> machine) {
    this.machine = machine;
  }

  /// Returns the earlier request with the same id, if it is in the table.
  public Optional<ChatMachine.EarlierRequest> findEarlier(RequestKey key) {
    return machine.get().findEarlier(key);
  }

  /// Responds to a request that cannot be logged: with the original outcome if it is a duplicate,
  /// or with FORGOTTEN if that can no longer be determined. Returns false if the request has not
  /// been executed or is still pending.
  public boolean respond(RequestKey key, WriteReply reply) {
    if (respondIfDuplicate(key, reply)) {
      return true;
    }
    Optional<RequestRejectedException> forgotten = checkForgotten(key);
    forgotten.ifPresent(reply::failed);
    return forgotten.isPresent();
  }

  /// Responds to a duplicate with the original outcome. Returns false if the request id is not in
  /// the table.
  boolean respondIfDuplicate(RequestKey key, WriteReply reply) {
    Optional<ChatMachine.EarlierRequest> known = findEarlier(key);
    known.ifPresent(first -> {
      switch (first) {
        case ChatMachine.EarlierRequest.Duplicate(Outcome outcome) ->
            reply.applied(outcome, true, OptionalInt.empty());
        case ChatMachine.EarlierRequest.Conflict() ->
            reply.failed(
                new RequestRejectedException(
                    ErrorCode.BAD_REQUEST,
                    "request_id %s was already used for another request; use a new one"
                        .formatted(key.requestId())));
      }
    });
    return known.isPresent();
  }

  /// Returns a FORGOTTEN rejection if the request may have been executed and since evicted from the
  /// table.
  public Optional<RequestRejectedException> checkForgotten(RequestKey key) {
    return machine
        .get()
        .checkForgotten(key)
        .map(why -> new RequestRejectedException(ErrorCode.FORGOTTEN, why));
  }
}
