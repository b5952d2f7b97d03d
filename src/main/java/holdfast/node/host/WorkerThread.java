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
      for (long nanos = work.step(); nanos != Workers.Work.DONE; nanos = work.step()) {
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
  public void stop() {
    thread.interrupt();
  }

  @Override
  public boolean hasStopped() {
    return !thread.isAlive();
  }

  @Override
  public void close(Duration timeout) {
    thread.interrupt();
    try {
      if (thread.isAlive() && !thread.join(timeout)) {
        log.warn("thread {} has not stopped after {} ms", thread.getName(), timeout.toMillis());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
