package peers;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;

/// Checks that a recipient gets the message in flight exactly once, with its text unchanged.
final class Inbox {
  private record Expected(String text, CompletableFuture<Void> delivery) {}

  private final AtomicReference<Expected> expected = new AtomicReference<>();
  private volatile Throwable failure;

  /// Returns a future that completes when `text` arrives.
  CompletableFuture<Void> expect(String text) {
    CompletableFuture<Void> delivery = new CompletableFuture<>();
    expected.set(new Expected(text, delivery));
    if (failure != null) {
      delivery.completeExceptionally(failure);
    }
    return delivery;
  }

  void onMessage(String text) {
    Expected next = expected.get();
    if (next != null && next.text.equals(text) && expected.compareAndSet(next, null)) {
      next.delivery.complete(null);
    } else {
      fail(new IllegalStateException("unexpected message: " + text));
    }
  }

  /// Fails the message in flight, and all later ones.
  void fail(Throwable cause) {
    failure = cause;
    Expected next = expected.get();
    if (next != null) {
      next.delivery.completeExceptionally(cause);
    }
  }
}
