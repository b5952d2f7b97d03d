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
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class QuotaTest {
  private static final long LONG_COMMAND_NANOS = TimeUnit.MILLISECONDS.toNanos(400);

  private static final int MIB = 1 << 20;

  /// Advances only when a test says so.
  private final AtomicLong now = new AtomicLong(-1);

  private final Quotas quotas = new Quotas(Duration.ofMillis(10), MIB, now::get, id -> "user" + id);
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
    quotas.onApplied(1, LONG_COMMAND_NANOS, 0);
    FutureTask<Boolean> input = waiting(() -> quota.awaitInput(connection, CLOSING, 0));
    assertTrue(quotas.ofAccount(2).awaitInput(connection, CLOSING, 0));
    await().until(() -> quotas.throttledAccounts() > 0);
    FutureTask<Boolean> request = waiting(() -> quota.awaitTime(connection));
    connection.advanceTo(CLOSING);
    assertFalse(request.get());
    assertFalse(input.get());
  }

  @Test
  void operatorsAndNewConnectionsNeverWait() {
    for (Quota exempt : List.of(quotas.ofAccount(0), quotas.ofNewConnections("proxy"))) {
      exempt.onApplied(LONG_COMMAND_NANOS, 4 * MIB, now.get());
      for (int i = 0; i < 2 * Quota.REQUESTS_MAX; i++) {
        assertTrue(exempt.awaitInput(connection, CLOSING, 0));
        exempt.beginRequest();
        assertEquals(0, exempt.throttleNanos());
        assertTrue(exempt.beginWrite(connection, 0).isPresent());
      }
    }
    assertEquals(0, quotas.throttledAccounts() + quotas.throttledAddresses());
  }

  @Test
  void inputWaitsWhileTooManyRequestsAreInFlight() throws Exception {
    List<Quota.Scope> requests =
        Stream.generate(quota::beginRequest).limit(Quota.REQUESTS_MAX).toList();
    FutureTask<Boolean> input = waiting(() -> quota.awaitInput(connection, CLOSING, 0));
    assertTrue(quota.awaitTime(connection), "a request in flight does not queue behind input");
    requests.getFirst().close();
    assertTrue(input.get());
  }

  @Test
  void accountThatHasBorrowedThePoolWaitsButOthersKeepTheirOwnSlots() throws Exception {
    int slots = Quota.OWN_WRITE_SLOTS + WritePool.SLOTS_MIN;
    Quota.Scope large = quota.beginWrite(connection, slots * Quota.WRITE_SLOT_BYTES).orElseThrow();
    FutureTask<Optional<Quota.Scope>> next = waiting(() -> quota.beginWrite(connection, 0));
    for (int i = 0; i < Quota.OWN_WRITE_SLOTS; i++) {
      assertTrue(quotas.ofAccount(3).beginWrite(connection, 0).isPresent());
    }
    large.close();
    assertTrue(next.get().isPresent());
    assertEquals(0, quotas.writePool().borrowed());
  }

  @Test
  void poolGrowsWithTheDistanceUnlessApplyingIsTheBottleneck() {
    WritePool pool = quotas.writePool();
    pool.onBorrowed(WritePool.SLOTS_MIN + 100);
    assertFalse(pool.hasSlot());
    pool.setRoundTrip(TimeUnit.MILLISECONDS.toNanos(80));
    assertTrue(pool.hasSlot());
    pool.onApplied(LONG_COMMAND_NANOS, now.get());
    assertFalse(pool.hasSlot());
  }

  @Test
  void writesBeyondTheSlotsAreRejectedOnceNothingIsApplied() {
    WritePool pool = quotas.writePool();
    var _ = quota.beginWrite(connection, Quota.REQUESTS_MAX * Quota.WRITE_SLOT_BYTES).orElseThrow();
    assertFalse(pool.isStalled());
    now.addAndGet(WritePool.STALL_NANOS);
    assertTrue(quota.beginWrite(connection, 0).isEmpty());
    assertTrue(quotas.ofAccount(3).beginWrite(connection, 0).isPresent());
  }

  @Test
  void idleTimeDoesNotCountTowardsAStall() {
    WritePool pool = quotas.writePool();
    now.addAndGet(WritePool.STALL_NANOS);
    var _ = quota.beginWrite(connection, Quota.REQUESTS_MAX * Quota.WRITE_SLOT_BYTES).orElseThrow();
    assertFalse(pool.isStalled());
  }

  @Test
  void writesOfAnAccountWithSlowCommandsTakeMoreSlots() {
    for (int i = 0; i < 100; i++) {
      quotas.onApplied(1, 10 * Quota.WRITE_SLOT_NANOS, 0);
    }
    for (int i = 0; i < 4; i++) {
      var _ = quota.beginWrite(connection, 0).orElseThrow();
    }
    assertFalse(quotas.writePool().hasSlot());
  }

  @Test
  void writesWaitUntilTheAppliedBytesArePaidOffAndAreNotRejected() throws Exception {
    quotas.onApplied(1, 0, MIB / 4);
    quota.beginWrite(connection, 0).orElseThrow().close();
    assertEquals(0, quotas.throttledAccounts() + quotas.throttledAddresses());
    quotas.onApplied(1, 0, 10 * MIB);
    FutureTask<Optional<Quota.Scope>> write = waiting(() -> quota.beginWrite(connection, 0));
    assertTrue(quotas.ofAccount(2).beginWrite(new LifeCycle(), 0).isPresent());
    assertTrue(quota.awaitInput(connection, CLOSING, 0), "only writes wait");
    assertEquals(1, quotas.throttledAccounts());
    connection.advanceTo(CLOSING);
    assertTrue(write.get().isEmpty());

    // 10.25 MiB are paid off after as many seconds, of which the burst covers a half.
    now.addAndGet(TimeUnit.MILLISECONDS.toNanos(9_700));
    assertTrue(quota.beginWrite(new LifeCycle(), 0).isPresent());
    assertEquals(2, quotas.throttledAccounts());
    now.addAndGet(TimeUnit.MILLISECONDS.toNanos(100));
    assertTrue(quota.beginWrite(new LifeCycle(), 0).isPresent());
    assertEquals(2, quotas.throttledAccounts());
  }

  @Test
  void shortCommandsDoNotCountTowardsTheBytes() {
    for (int i = 0; i < 10_000; i++) {
      quotas.onApplied(1, 0, Quota.SHORT_COMMAND_BYTES);
    }
    assertEquals(0, quota.usage());
  }

  @Test
  void quotaIsRemovedOnlyWhenItHoldsNothing() {
    Quota.Scope request = quota.beginRequest();
    quotas.onApplied(2, LONG_COMMAND_NANOS, 0);
    quotas.onApplied(3, 0, MIB);
    quotas.ofAddress("home");
    quotas.removeIdle();
    assertEquals(3, quotas.size());
    request.close();
    quotas.removeIdle();
    assertEquals(2, quotas.size());
  }
}
