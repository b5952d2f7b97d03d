package holdfast.node.host;

import holdfast.util.ProcessEnd;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Runs a worker on a dedicated thread.
public final class WorkerThread implements Workers.Worker {
  private static final Logger log = LoggerFactory.getLogger(WorkerThread.class);

  private final Thread thread;

  private WorkerThread(String name, Workers.Work work) {
    this.thread = ProcessEnd.criticalThread(name).daemon().start(() -> run(work));
  }

  public static Workers.Worker start(String name, Workers.Work work) {
    return new WorkerThread(name, work);
  }

  private static void run(Workers.Work work) {
    try {
      for (long nanos = work.step(); nanos != Workers.Work.OVER; nanos = work.step()) {
        LockSupport.parkNanos(nanos);
        if (Thread.currentThread().isInterrupted()) {
          return;
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      work.close();
    }
  }

  @Override
  public void wake() {
    LockSupport.unpark(thread);
  }

  @Override
  public void end() {
    thread.interrupt();
  }

  @Override
  public boolean hasEnded() {
    return !thread.isAlive();
  }

  @Override
  public void close(Duration atMost) {
    thread.interrupt();
    try {
      if (thread.isAlive() && !thread.join(atMost)) {
        log.warn("{} has not stopped after {} ms", thread.getName(), atMost.toMillis());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
