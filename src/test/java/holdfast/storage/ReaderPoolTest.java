package holdfast.storage;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.quota.LifeCycle;
import holdfast.quota.Quotas;
import holdfast.storage.Reads.Connections;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.StoreException;
import holdfast.util.MonotonicClock;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The queue of the reader pool, and its shutdown.
final class ReaderPoolTest {
  private static final long MS = TimeUnit.MILLISECONDS.toNanos(1);

  @TempDir Path temp;

  private final CountDownLatch release = new CountDownLatch(1);
  private final CountDownLatch running = new CountDownLatch(1);
  private final CompletableFuture<Void> turnsEnd = new CompletableFuture<>();
  private final Quotas quotas =
      new Quotas(Duration.ofMillis(10), 1 << 20, MonotonicClock.SYSTEM, id -> "user" + id);

  /// The accounts whose reads have run, in that order.
  private final List<Integer> served = new CopyOnWriteArrayList<>();

  private Connections reader;
  private ReaderPool pool;

  private void open() throws StoreException {
    // Create the files, then open a separate reader.
    StoreFixture.open(temp.resolve("data"), StoreSettings.defaults()).close();
    DataDirectory data = DataDirectory.lock(temp.resolve("data"));
    reader = Connections.open(data);
    pool = new ReaderPool(List.of(reader));
    data.close();
  }

  @AfterEach
  void close() {
    release.countDown();
    turnsEnd.complete(null);
    pool.close();
    reader.close();
  }

  /// Starts a read that blocks the only reader thread until `release`.
  private FutureTask<Integer> blockReader() throws InterruptedException {
    FutureTask<Integer> task =
        new FutureTask<>(() ->
            pool.read(_ -> {
              running.countDown();
              awaitUninterruptibly(release);
              return 1;
            }));
    Thread.ofVirtual().start(task);
    running.await();
    return task;
  }

  /// Starts `reads` on behalf of an account, and returns once they wait or have ended.
  private <T> FutureTask<T> start(int account, Callable<T> reads) {
    FutureTask<T> task =
        new FutureTask<>(() -> {
          try (var _ = quotas.ofAccount(account).bind()) {
            return reads.call();
          }
        });
    Thread caller = Thread.ofPlatform().start(task);
    await()
        .pollInterval(Duration.ofMillis(1))
        .until(() -> caller.getState() == Thread.State.WAITING || task.isDone());
    return task;
  }

  private boolean read(int account) {
    return pool.read(_ -> served.add(account));
  }

  /// Starts a single read.
  private FutureTask<Boolean> waiting(int account) {
    return start(account, () -> read(account));
  }

  /// Starts a turn with one read, and a second one once `end` completes.
  private FutureTask<Boolean> turn(
      int account, LifeCycle connection, BooleanSupplier isWanted, CompletableFuture<Void> end) {
    return start(
        account,
        () -> {
          try (var _ = pool.beginTurn(connection, isWanted)) {
            read(account);
            end.join();
            return read(account);
          }
        });
  }

  private FutureTask<Boolean> turn(int account, CompletableFuture<Void> end) {
    return turn(account, new LifeCycle(), () -> true, end);
  }

  /// Puts an account into debt for the longest time.
  private void overspend(int account) {
    quotas.onApplied(account, 400 * MS, 0);
  }

  private static void assertRejected(FutureTask<?> read) {
    Exception thrown = assertThrows(ExecutionException.class, read::get);
    assertInstanceOf(RejectedReadException.class, thrown.getCause());
  }

  private static void awaitUninterruptibly(CountDownLatch latch) {
    boolean done = false;
    while (!done) {
      try {
        latch.await();
        done = true;
      } catch (InterruptedException e) {
        // A running read is finished.
      }
    }
  }

  @Test
  void aBurstThatIsNotChargedYetDelaysAnotherQuotaByOneRead() throws Exception {
    open();
    var _ = blockReader();
    List<FutureTask<Boolean>> burst = Stream.generate(() -> waiting(1)).limit(20).toList();
    FutureTask<Boolean> other = waiting(2);
    release.countDown();
    assertTrue(other.get() && burst.getLast().get());
    assertEquals(List.of(1, 2, 1), served.subList(0, 3));
  }

  @Test
  void theQuotaThatHasUsedLessGoesFirst() throws Exception {
    open();
    var _ = blockReader();
    quotas.onApplied(1, 39 * MS, 0);
    FutureTask<Boolean> heavy = waiting(1);
    var _ = waiting(2);
    release.countDown();
    heavy.get();
    assertEquals(List.of(2, 1), served);
  }

  @Test
  void debtDelaysNewReadsOfItsOwnerButNotAnOpenTurn() throws Exception {
    open();
    FutureTask<Boolean> open = turn(1, turnsEnd);
    await().until(() -> served.size() == 1);
    overspend(1);
    FutureTask<Boolean> delayed = waiting(1);
    turnsEnd.complete(null);
    assertTrue(open.get() && waiting(2).get());
    assertFalse(delayed.isDone());
    assertEquals(1, quotas.throttledAccounts());
  }

  @Test
  void turnsAreLimitedPerQuota() throws Exception {
    open();
    CompletableFuture<Void> firstEnds = new CompletableFuture<>();
    var _ = turn(1, firstEnds);
    for (int i = 0; i < ReaderPool.TURNS_PER_QUOTA_MAX + 1; i++) {
      var _ = turn(1, turnsEnd);
    }
    await().until(() -> served.size() >= ReaderPool.TURNS_PER_QUOTA_MAX);
    assertTrue(waiting(2).get());
    assertEquals(ReaderPool.TURNS_PER_QUOTA_MAX, Collections.frequency(served, 1));
    firstEnds.complete(null);
    await().until(() -> Collections.frequency(served, 1) == ReaderPool.TURNS_PER_QUOTA_MAX + 2);
  }

  @Test
  void turnsOfAllQuotasAreLimited() throws Exception {
    open();
    CompletableFuture<Void> firstEnds = new CompletableFuture<>();
    int last = ReaderPool.TURNS_MAX + 1;
    for (int account = 1; account <= last; account++) {
      var _ = turn(account, account == 1 ? firstEnds : turnsEnd);
    }
    await().until(() -> served.size() >= ReaderPool.TURNS_MAX);
    firstEnds.complete(null);
    await().until(() -> served.contains(last));
    assertEquals(List.of(1, last), served.subList(ReaderPool.TURNS_MAX, served.size()));
  }

  @Test
  void waitingReadsEndWithTheirConnectionAndOpenNoTurn() throws Exception {
    open();
    var _ = blockReader();
    LifeCycle connection = new LifeCycle();
    List<FutureTask<Boolean>> reads =
        IntStream.rangeClosed(1, 2 * ReaderPool.TURNS_MAX)
            .mapToObj(i -> turn(1 + i / 2, connection, () -> true, turnsEnd))
            .toList();
    connection.advanceTo(LifeCycle.State.CLOSING);
    reads.forEach(ReaderPoolTest::assertRejected);
    release.countDown();
    assertTrue(waiting(2).get());
    assertEquals(List.of(2), served);
  }

  @Test
  void aReadThatIsNoLongerWantedDoesNotRun() throws Exception {
    open();
    var _ = blockReader();
    AtomicBoolean isWanted = new AtomicBoolean(true);
    FutureTask<Boolean> read = turn(1, new LifeCycle(), isWanted::get, turnsEnd);
    isWanted.set(false);
    release.countDown();
    assertRejected(read);
    assertEquals(List.of(), served);
  }

  @Test
  void anExceptionReachesTheCallerAndTheReaderThreadContinues() throws Exception {
    open();
    IllegalStateException thrown = new IllegalStateException("mine");
    assertSame(
        thrown,
        assertThrows(
            IllegalStateException.class,
            () ->
                pool.read(_ -> {
                  throw thrown;
                })));
    Integer later = pool.read(reader -> reader.main().inSnapshot(() -> 7));
    assertEquals(7, later);
  }

  @Test
  void closingRejectsWaitingAndLaterReads() throws Exception {
    open();
    FutureTask<Integer> first = blockReader();
    FutureTask<Boolean> second = waiting(2);
    Thread closer = new Thread(pool::close);
    closer.start();
    await().until(() -> closer.getState() == Thread.State.WAITING);
    assertThrows(RejectedReadException.class, () -> pool.read(_ -> 3));
    release.countDown();
    closer.join();
    assertEquals(1, first.get());
    assertRejected(second);
  }

  @Test
  void anInterruptedCallerReturns() throws Exception {
    open();
    FutureTask<Integer> first = blockReader();
    FutureTask<Boolean> task =
        new FutureTask<>(() -> {
          assertThrows(RejectedReadException.class, () -> pool.read(_ -> 1));
          return Thread.currentThread().isInterrupted();
        });
    Thread caller = new Thread(task);
    caller.start();
    caller.interrupt();
    assertTrue(task.get(), "the interrupt flag is preserved");
    release.countDown();
    assertEquals(1, first.get());
  }
}
