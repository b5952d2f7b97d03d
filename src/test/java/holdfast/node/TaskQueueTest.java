package holdfast.node;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ErrorCode;
import holdfast.api.service.RequestRejectedException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

final class TaskQueueTest {
  /// Longer than the test timeout, so a test that waits this long fails.
  private static final long EVER = Duration.ofHours(1).toNanos();

  private final TaskQueue tasks = new TaskQueue();
  private final List<String> ran = new ArrayList<>();

  private static long later() {
    return System.nanoTime() + EVER;
  }

  @Test
  void tasksRunInOrderWithPeerTasksFirst() {
    tasks.add(() -> ran.add("client 1"), 0);
    tasks.addFromPeer(() -> ran.add("peer 1"), 0);
    tasks.add(() -> ran.add("client 2"), 0);
    tasks.addFromPeer(() -> ran.add("peer 2"), 0);
    tasks.runUntil(later());
    assertEquals(List.of("peer 1", "peer 2", "client 1", "client 2"), ran);
  }

  @Test
  void tasksAfterTheDeadlineStayQueued() {
    tasks.addFromPeer(() -> ran.add("peer"), 0);
    tasks.add(() -> ran.add("client"), 0);
    tasks.runUntil(System.nanoTime());
    assertEquals(List.of(), ran);
    tasks.await(EVER);
    tasks.runUntil(later());
    assertEquals(List.of("peer", "client"), ran);
  }

  @Test
  void peerTaskOvertakesManyClientTasks() {
    IntStream.range(0, 2 * TaskQueue.BATCH_MAX).forEach(i -> tasks.add(() -> ran.add("client"), 0));
    tasks.runUntil(later());
    assertEquals(TaskQueue.BATCH_MAX, ran.size(), "one batch");
    tasks.addFromPeer(() -> ran.add("peer"), 0);
    tasks.runUntil(later());
    assertEquals("peer", ran.get(TaskQueue.BATCH_MAX));
    assertEquals(2 * TaskQueue.BATCH_MAX + 1, ran.size());
  }

  @Test
  void taskOfferedBeforeAwaitEndsTheWait() throws Exception {
    FutureTask<Void> consumer =
        new FutureTask<>(() -> {
          while (ran.size() < 1_000) {
            tasks.await(EVER);
            tasks.runUntil(later());
          }
          return null;
        });
    Thread.ofPlatform().start(consumer);
    for (int i = 0; i < 500; i++) {
      tasks.add(() -> ran.add("client"), 0);
      tasks.addFromPeer(() -> ran.add("peer"), 0);
    }
    consumer.get();
    assertEquals(1_000, ran.size());
  }

  @Test
  void linkBlocksWhileThePeerQueueIsFull() throws Exception {
    tasks.addFromPeer(() -> ran.add("larger than all"), 2 * TaskQueue.PEER_BYTES_MAX);
    Thread link = Thread.ofPlatform().start(() -> tasks.addFromPeer(() -> ran.add("second"), 1));
    await().until(() -> link.getState() == Thread.State.TIMED_WAITING);
    tasks.runUntil(later());
    link.join();
    tasks.runUntil(later());
    assertEquals(List.of("larger than all", "second"), ran);
  }

  @Test
  void fullQueueRejectsRequestsWithoutBlocking() throws Exception {
    for (int i = 0; i < TaskQueue.QUEUE_MAX; i++) {
      tasks.offer(() -> {}, 0);
    }
    assertEquals(ErrorCode.BUSY, refusal(() -> tasks.offer(() -> ran.add("refused"), 0)));
    assertTrue(tasks.add(() -> ran.add("closed connection"), 0), "such a task is never lost");
    tasks.addFromPeer(() -> ran.add("peer"), 0);
    for (int i = 0; i <= TaskQueue.QUEUE_MAX; i += TaskQueue.BATCH_MAX) {
      tasks.runUntil(later());
    }
    assertEquals(List.of("peer", "closed connection"), ran);
    assertTrue(tasks.tryOffer(() -> {}, 0));
    tasks.close();
    assertEquals(ErrorCode.SHUTTING_DOWN, refusal(() -> tasks.offer(() -> {}, 0)));
    assertFalse(tasks.add(() -> {}, 0));
  }

  @Test
  void tasksBeyondTheByteLimitAreRejectedUntilEarlierOnesHaveRun() {
    assertTrue(tasks.tryOffer(() -> ran.add("first"), TaskQueue.BYTES_MAX - 10));
    assertTrue(tasks.tryOffer(() -> ran.add("second"), 10));
    assertFalse(tasks.tryOffer(() -> ran.add("refused"), 1));
    tasks.runUntil(later());
    assertTrue(tasks.tryOffer(() -> ran.add("larger than all"), Integer.MAX_VALUE));
    tasks.runUntil(later());
    assertEquals(List.of("first", "second", "larger than all"), ran);
  }

  /// The caller responds with BUSY, so running the task would send a second response.
  @Test
  void callThatTimedOutNeverRuns() {
    assertEquals(ErrorCode.BUSY, refusal(() -> tasks.call(() -> ran.add("answer"), Duration.ZERO)));
    tasks.runUntil(later());
    assertEquals(List.of(), ran);
  }

  @Test
  void startedCallIsAwaitedDespiteAnInterrupt() throws Exception {
    FutureTask<String> caller =
        new FutureTask<>(() -> {
          Thread waiting = Thread.currentThread();
          return tasks.call(() -> interruptAndReturn(waiting), Duration.ofNanos(EVER));
        });
    Thread.ofPlatform().start(caller);
    while (ran.isEmpty()) {
      tasks.await(EVER);
      tasks.runUntil(later());
    }
    assertEquals("answered", caller.get());
  }

  /// Interrupts `waiting`, and returns once it has left its timed wait.
  private String interruptAndReturn(Thread waiting) {
    waiting.interrupt();
    await().until(() -> !waiting.isAlive() || waiting.getState() == Thread.State.WAITING);
    ran.add("task");
    return "answered";
  }

  private static ErrorCode refusal(Executable request) {
    return assertThrows(RequestRejectedException.class, request).code();
  }

  @Test
  void closingWakesAWaitingThread() {
    Thread.ofVirtual().start(tasks::close);
    while (tasks.isOpen()) {
      tasks.await(EVER);
    }
    assertFalse(tasks.isOpen());
  }
}
