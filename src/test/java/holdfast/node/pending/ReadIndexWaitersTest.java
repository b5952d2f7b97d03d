package holdfast.node.pending;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/// Tests reads that wait for a distant primary.
final class ReadIndexWaitersTest {
  private static final long DEADLINE = 10 * ReadIndexWaiters.RETRY.min().toNanos();

  private final List<Long> asked = new ArrayList<>();
  private long now;
  private final ReadIndexWaiters waiters = new ReadIndexWaiters(asked::add, () -> now, 5);

  private CompletableFuture<Void> read() {
    CompletableFuture<Void> done = new CompletableFuture<>();
    waiters.confirm(done, now + DEADLINE);
    return done;
  }

  private void passTime(long nanos) {
    now += nanos;
    waiters.onTime(now);
  }

  @Test
  void responseThatArrivesAfterARetryConfirmsTheRead() {
    CompletableFuture<Void> done = read();
    passTime(ReadIndexWaiters.RETRY.min().toNanos());
    passTime(ReadIndexWaiters.RETRY.min().toNanos());
    assertEquals(List.of(1L, 1L), asked);
    waiters.onConfirmed(1, 5);
    assertTrue(done.isDone());
    waiters.onConfirmed(1, 5);
    assertTrue(waiters.isEmpty());
  }

  @Test
  void confirmedReadWaitsUntilItsIndexIsApplied() {
    CompletableFuture<Void> done = read();
    waiters.onConfirmed(1, 7);
    waiters.onApplied(6);
    assertFalse(done.isDone());
    waiters.onApplied(7);
    assertTrue(done.isDone());
  }

  @Test
  void laterReadsDoNotWaitForALostRequest() {
    CompletableFuture<Void> first = read();
    CompletableFuture<Void> second = read();
    assertEquals(List.of(1L), asked);
    passTime(ReadIndexWaiters.RETRY.min().toNanos());
    assertEquals(List.of(1L, 1L, 2L), asked);
    waiters.onConfirmed(2, 5);
    assertTrue(second.isDone());
    assertFalse(first.isDone());
  }

  @Test
  void unconfirmedReadFailsAtItsDeadline() {
    CompletableFuture<Void> done = read();
    passTime(DEADLINE);
    assertTrue(done.isCompletedExceptionally());
    passTime(1);
    assertTrue(waiters.isEmpty());
  }
}
