package holdfast.console;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/// The lock that guards all state of a [Chat]. A thread takes it once, for a whole action: an input
/// line, a response, an event or a tick. So the classes that own the state need no locking.
final class SessionLock {
  /// Runs under the lock whenever an action ends or starts to wait.
  private final Runnable afterAction;

  SessionLock(Runnable afterAction) {
    this.afterAction = afterAction;
  }

  void run(Runnable action) {
    var _ =
        call(() -> {
          action.run();
          return true;
        });
  }

  /// Runs `action` under the lock, and returns its result. Reentrant.
  <T> T call(Supplier<T> action) {
    boolean isNested = Thread.holdsLock(this);
    synchronized (this) {
      try {
        return action.get();
      } finally {
        if (!isNested) {
          afterAction.run();
          notifyAll();
        }
      }
    }
  }

  /// Releases the lock until another action has made `condition` true.
  void await(BooleanSupplier condition) {
    await(condition, Long.MAX_VALUE);
  }

  synchronized void await(BooleanSupplier condition, long timeoutMs) {
    long start = System.nanoTime();
    long leftMs = timeoutMs;
    try {
      while (!condition.getAsBoolean() && leftMs > 0) {
        afterAction.run();
        wait(leftMs);
        leftMs = timeoutMs - TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// Releases the lock until `future` completes. Returns true if it has succeeded in time.
  boolean succeeds(CompletableFuture<?> future, long timeoutMs) {
    var _ = future.whenComplete((_, _) -> run(() -> {}));
    await(future::isDone, timeoutMs);
    return future.isDone() && !future.isCompletedExceptionally();
  }
}
