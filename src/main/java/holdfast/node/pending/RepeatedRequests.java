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

/// Answers repeated requests from what this server remembers, without logging them again. What is
/// not remembered here may be in the log all the same: that is decided when it is applied. Owned by
/// the replica thread.
public final class RepeatedRequests {
  private final Supplier<ChatMachine> machine;

  RepeatedRequests(Supplier<ChatMachine> machine) {
    this.machine = machine;
  }

  /// The outcome of the first attempt, if it is remembered.
  public Optional<ChatMachine.EarlierRequest> remembered(RequestKey key) {
    return machine.get().findEarlier(key);
  }

  /// Answers a request that cannot be logged: with the first outcome if it is a repeat, or with
  /// FORGOTTEN if that can no longer be known. Returns false if it was not executed or is still
  /// pending.
  public boolean answer(RequestKey key, WriteReply reply) {
    if (answerRemembered(key, reply)) {
      return true;
    }
    Optional<RequestRejectedException> forgotten = forgotten(key);
    forgotten.ifPresent(reply::failed);
    return forgotten.isPresent();
  }

  /// Answers a repeat with the first outcome. Returns false if that is not remembered.
  boolean answerRemembered(RequestKey key, WriteReply reply) {
    Optional<ChatMachine.EarlierRequest> known = remembered(key);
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

  /// The refusal of a request that is not remembered, but may have been executed and forgotten.
  public Optional<RequestRejectedException> forgotten(RequestKey key) {
    return machine
        .get()
        .checkForgotten(key)
        .map(why -> new RequestRejectedException(ErrorCode.FORGOTTEN, why));
  }
}
