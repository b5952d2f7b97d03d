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

/// Responds to duplicate requests from the local deduplication table, so that they are not appended
/// to the log again. The table contains only applied requests. If the original request is in the
/// log but not applied yet, its duplicate is appended too, and the state machine detects the
/// duplicate later. Owned by the replica thread.
public final class DuplicateRequests {
  private final Supplier<ChatMachine> machine;

  DuplicateRequests(Supplier<ChatMachine> machine) {
    this.machine = machine;
  }

  /// Returns the earlier request with the same id, if it is in the table.
  public Optional<ChatMachine.EarlierRequest> findEarlier(RequestKey key) {
    return machine.get().findEarlier(key);
  }

  /// Tries to respond to a request from the deduplication table alone, for callers that cannot
  /// submit the request to the log. A duplicate gets its original outcome. A request whose entry
  /// may have been evicted from the table gets FORGOTTEN. Returns false, without responding, if the
  /// request has not been applied.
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
                    "request_id %s: %s".formatted(key.requestId(), ChatMachine.ID_REUSED)));
      }
    });
    return known.isPresent();
  }

  /// Returns a FORGOTTEN rejection if the request may have been executed so long ago that its
  /// deduplication entry has been evicted.
  public Optional<RequestRejectedException> checkForgotten(RequestKey key) {
    return machine
        .get()
        .checkForgotten(key)
        .map(why -> new RequestRejectedException(ErrorCode.FORGOTTEN, why));
  }
}
