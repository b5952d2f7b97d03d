package holdfast.quota;

import static holdfast.quota.LifeCycle.State.CLOSING;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class QuotaTest {
  private static final long LONG_COMMAND_NANOS = TimeUnit.MILLISECONDS.toNanos(400);

  private final Quotas quotas = new Quotas(Duration.ofMillis(10), id -> "user" + id);
  private final Quota quota = quotas.ofAccount(1);
  private final LifeCycle connection = new LifeCycle();

  /// Runs `wait` on another thread, and returns once that thread is parked.
  private static <T> FutureTask<T> waiting(Callable<T> wait) {
    FutureTask<T> result = new FutureTask<>(wait);
    Thread thread = Thread.startVirtualThread(result);
    Set<Thread.State> parked = Set.of(Thread.State.WAITING, Thread.State.TIMED_WAITING);
    await().until(() -> parked.contains(thread.getState()) || result.isDone());
    assertFalse(result.isDone());
    return result;
  }

  @Test
  void debtDelaysOnlyItsOwnerUntilTheConnectionCloses() throws Exception {
    quotas.onApplied(1, LONG_COMMAND_NANOS, System.nanoTime());
    FutureTask<Boolean> input = waiting(() -> quota.awaitInput(connection, CLOSING, 0));
    assertTrue(quotas.ofAccount(2).awaitInput(connection, CLOSING, 0));
    await().until(() -> quotas.throttled().containsKey(new Quotas.Owner("user1", "")));
    connection.advanceTo(CLOSING);
    assertFalse(input.get());
  }

  @Test
  void operatorsAndNewConnectionsNeverWait() {
    for (Quota exempt : List.of(quotas.ofAccount(0), quotas.ofNewConnections("proxy"))) {
      exempt.charge(LONG_COMMAND_NANOS, System.nanoTime());
      for (int i = 0; i < 2 * Quota.REQUESTS_MAX; i++) {
        assertTrue(exempt.awaitInput(connection, CLOSING, 0));
        exempt.beginRequest();
        assertEquals(0, exempt.throttleNanos());
        assertTrue(exempt.beginWrite(connection, 0).isPresent());
      }
    }
    assertEquals(List.of(0L), List.copyOf(quotas.throttled().values()));
  }

  @Test
  void inputWaitsWhileTooManyRequestsAreInFlight() throws Exception {
    List<Quota.Scope> requests =
        Stream.generate(quota::beginRequest).limit(Quota.REQUESTS_MAX).toList();
    FutureTask<Boolean> input = waiting(() -> quota.awaitInput(connection, CLOSING, 0));
    requests.getFirst().close();
    assertTrue(input.get());
  }

  /// Records progress for a time in the future, so that the cluster never counts as stalled.
  private void neverStall() {
    quotas.onApplied(2, 0, System.nanoTime() + TimeUnit.HOURS.toNanos(1));
  }

  @Test
  void accountThatHasBorrowedThePoolWaitsButOthersKeepTheirOwnSlots() throws Exception {
    int slots = Quota.OWN_WRITE_SLOTS + WritePool.SLOTS_MIN;
    Quota.Scope large = quota.beginWrite(connection, slots * Quota.WRITE_SLOT_BYTES).orElseThrow();
    neverStall();
    FutureTask<Optional<Quota.Scope>> next = waiting(() -> quota.beginWrite(connection, 0));
    for (int i = 0; i < Quota.OWN_WRITE_SLOTS; i++) {
      assertTrue(quotas.ofAccount(3).beginWrite(connection, 0).isPresent());
    }
    large.close();
    assertTrue(next.get().isPresent());
  }

  @Test
  void poolGrowsWithTheDistanceUnlessApplyingIsTheBottleneck() {
    WritePool pool = quotas.writePool();
    long now = System.nanoTime();
    pool.onApplied(0, now);
    pool.onBorrowed(WritePool.SLOTS_MIN + 100);
    assertFalse(pool.hasSlot(now));
    pool.setRoundTrip(TimeUnit.MILLISECONDS.toNanos(80));
    assertTrue(pool.hasSlot(now));
    pool.onApplied(LONG_COMMAND_NANOS, now);
    assertFalse(pool.hasSlot(now));
  }

  @Test
  void writesBeyondTheSlotsAreRejectedOnceNothingIsApplied() {
    WritePool pool = quotas.writePool();
    var _ = quota.beginWrite(connection, Quota.REQUESTS_MAX * Quota.WRITE_SLOT_BYTES).orElseThrow();
    long now = System.nanoTime();
    pool.onApplied(0, now);
    assertFalse(pool.isStalled(now));
    pool.onApplied(0, now - WritePool.STALL_NANOS);
    assertTrue(quota.beginWrite(connection, 0).isEmpty());
    assertTrue(quotas.ofAccount(3).beginWrite(connection, 0).isPresent());
  }

  @Test
  void idleTimeDoesNotCountTowardsAStall() {
    WritePool pool = quotas.writePool();
    long now = System.nanoTime();
    pool.onApplied(0, now - WritePool.STALL_NANOS);
    var _ = quota.beginWrite(connection, Quota.REQUESTS_MAX * Quota.WRITE_SLOT_BYTES).orElseThrow();
    assertFalse(pool.isStalled(now));
  }

  @Test
  void writesOfAnAccountWithSlowCommandsTakeMoreSlots() {
    for (int i = 0; i < 100; i++) {
      quotas.onApplied(1, 10 * Quota.WRITE_SLOT_NANOS, System.nanoTime());
    }
    neverStall();
    for (int i = 0; i < 4; i++) {
      var _ = quota.beginWrite(connection, 0).orElseThrow();
    }
    assertFalse(quotas.writePool().hasSlot(System.nanoTime()));
  }

  @Test
  void quotaIsRemovedOnlyWhenItHoldsNothing() {
    Quota.Scope request = quota.beginRequest();
    quotas.onApplied(2, LONG_COMMAND_NANOS, System.nanoTime());
    quotas.ofAddress("home");
    quotas.removeIdle();
    assertEquals(2, quotas.size());
    request.close();
    quotas.removeIdle();
    assertEquals(1, quotas.size());
  }
}
