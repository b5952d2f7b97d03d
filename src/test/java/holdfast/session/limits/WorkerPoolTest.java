package holdfast.session.limits;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import holdfast.api.ErrorCode;
import holdfast.api.service.RequestRejectedException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class WorkerPoolTest {
  private static final Duration HOUR = Duration.ofHours(1);

  private final CompletableFuture<Boolean> disk = new CompletableFuture<>();

  @AfterEach
  void releaseThreads() {
    disk.complete(true);
  }

  /// Returns a pool whose only thread waits for `disk`.
  private WorkerPool blocked(int queuedTasksMax, Duration timeout) {
    WorkerPool pool = new WorkerPool("test", 1, queuedTasksMax, timeout);
    pool.post("first", disk::join);
    await().until(() -> pool.queuedTasks() == 0);
    return pool;
  }

  private static void assertBusy(WorkerPool pool, String owner) {
    assertEquals(
        ErrorCode.BUSY,
        assertThrows(RequestRejectedException.class, () -> pool.call(owner, () -> 1)).code());
  }

  @Test
  void aTaskOfAVirtualThreadRunsOnAPlatformThread() throws Exception {
    WorkerPool pool = new WorkerPool("test", 1, 1, HOUR);
    FutureTask<Boolean> isVirtual =
        new FutureTask<>(() -> pool.call("a", () -> Thread.currentThread().isVirtual()));
    Thread.startVirtualThread(isVirtual);
    assertFalse(isVirtual.get());
  }

  @Test
  void theCallerGetsTheExceptionAndTheThreadContinues() throws Exception {
    WorkerPool pool = new WorkerPool("test", 1, 1, HOUR);
    assertThrows(
        IOException.class,
        () ->
            pool.call(
                "a",
                () -> {
                  throw new IOException("on purpose");
                }));
    assertThrows(
        StackOverflowError.class,
        () ->
            pool.call(
                "a",
                () -> {
                  throw new StackOverflowError("on purpose");
                }));
    assertEquals(1, pool.call("a", () -> 1));
  }

  @Test
  void aBlockedThreadDoesNotDelayTheOthers() throws Exception {
    WorkerPool pool = new WorkerPool("test", 2, 2, HOUR);
    pool.post("a", disk::join);
    assertEquals(1, pool.call("a", () -> 1));
  }

  @Test
  void fullQueueRejectsTheBusiestOwnerAndOwnersAreServedRoundRobin() {
    WorkerPool pool = blocked(3, HOUR);
    List<String> done = new CopyOnWriteArrayList<>();
    for (String task : List.of("a1", "a2", "a3")) {
      pool.post("a", () -> done.add(task));
    }
    assertBusy(pool, "a");
    pool.post("b", () -> done.add("b1"));
    disk.complete(true);
    await().until(() -> done.equals(List.of("a1", "b1", "a2")));
  }

  @Test
  void normalTasksOvertakeThoseOfLowPriorityWithoutStarvingThem() {
    WorkerPool pool = blocked(4, HOUR);
    List<String> done = new CopyOnWriteArrayList<>();
    Thread.startVirtualThread(
        new FutureTask<>(
            () -> pool.run("a", WorkerPool.Priority.LOW, HOUR, () -> done.add("low"))));
    await().until(() -> pool.queuedTasks() == 1);
    for (String task : List.of("b1", "b2", "b3", "b4")) {
      pool.post("b", () -> done.add(task));
    }
    disk.complete(true);
    await().until(() -> done.size() == 5);
    assertEquals(List.of("b1", "b2", "low", "b3", "b4"), done);
  }

  @Test
  void aTaskThatHasBegunGetsTheGracePeriod() {
    WorkerPool pool = new WorkerPool("test", 1, 1, Duration.ofMillis(1));
    // With so short a timeout, an attempt may fail before its task begins.
    AtomicBoolean hasBegun = new AtomicBoolean();
    await()
        .until(() -> {
          try {
            return pool.run(
                "a",
                WorkerPool.Priority.NORMAL,
                HOUR,
                () -> {
                  hasBegun.set(true);
                  // Outlast the timeout, by waiting for that of a later task.
                  assertBusy(pool, "b");
                  return true;
                });
          } catch (TimeoutException e) {
            assertFalse(hasBegun.get());
            return false;
          }
        });
  }

  @Test
  void aTaskThatTimesOutLeavesTheQueue() {
    WorkerPool pool = blocked(3, Duration.ofMillis(1));
    assertBusy(pool, "a");
    assertEquals(0, pool.queuedTasks());
  }
}
