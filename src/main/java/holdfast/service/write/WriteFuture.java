package holdfast.service.write;

import holdfast.api.service.RequestRejectedException;
import holdfast.chat.model.Outcome;
import holdfast.session.WriteReply;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/// Lets a thread wait for a write's outcome. The write must not be a SEND with ack=primary.
public final class WriteFuture implements WriteReply {
  private final CompletableFuture<Result> result = new CompletableFuture<>();

  public record Result(Outcome outcome, boolean duplicate, OptionalInt acked) {
    /// Returns the outcome, or throws if the state machine has rejected the write.
    public Outcome orThrow() throws RequestRejectedException {
      if (outcome instanceof Outcome.Rejected rejected) {
        throw RequestRejectedException.of(rejected);
      }
      return outcome;
    }
  }

  @Override
  public void applied(Outcome outcome, boolean duplicate, OptionalInt acked) {
    result.complete(new Result(outcome, duplicate, acked));
  }

  @Override
  public void accepted() {
    throw new IllegalStateException("accepted() was called for a write that needs its outcome");
  }

  @Override
  public void failed(RequestRejectedException rejection) {
    result.completeExceptionally(rejection);
  }

  /// Waits for the outcome. The wait is bounded, because `PendingWrites` fails the write after
  /// `requestTimeout`.
  public Result await() throws RequestRejectedException, InterruptedException {
    try {
      return result.get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof RequestRejectedException rejected) {
        throw rejected;
      }
      throw new IllegalStateException("write failed unexpectedly", e.getCause());
    }
  }
}
