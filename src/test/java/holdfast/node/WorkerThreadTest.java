package holdfast.node;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.node.host.WorkerThread;
import holdfast.node.host.Workers;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

final class WorkerThreadTest {
  /// For example, a stopping server must not start a backup.
  @Test
  void workerStoppedWhileWaitingRunsNoFurtherStep() {
    AtomicReference<Thread> thread = new AtomicReference<>();
    AtomicInteger stepsAfterEnd = new AtomicInteger();
    Workers.Worker worker =
        WorkerThread.start(
            "test-worker",
            new Workers.Work() {
              @Override
              public long step() {
                thread.set(Thread.currentThread());
                stepsAfterEnd.addAndGet(Thread.currentThread().isInterrupted() ? 1 : 0);
                return Duration.ofDays(1).toNanos();
              }

              @Override
              public void close() {}
            });
    await()
        .until(() -> thread.get() != null && thread.get().getState() == Thread.State.TIMED_WAITING);
    worker.stop();
    await().until(worker::hasStopped);
    assertEquals(0, stepsAfterEnd.get());
  }
}
