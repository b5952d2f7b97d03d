package holdfast.session;

import holdfast.transport.budget.LinePacer;
import java.util.ArrayDeque;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Runs the requests of one connection one at a time, in order. Normally they run on the calling
/// thread. A request that may block, and all requests behind it, run on a virtual thread that
/// exists only while there is work. Only one thread at a time may submit tasks.
final class SerialExecutor {
  private static final Logger log = LoggerFactory.getLogger(SerialExecutor.class);

  private static final LinePacer PACER = new LinePacer();

  private final ArrayDeque<Runnable> waiting = new ArrayDeque<>(0);
  private final String name;
  private final Runnable onFailure;
  private boolean hasThread;

  /// @param onFailure called when a task throws on the background thread. No caller sees that
  ///   exception, so without this callback the task's request would silently get no response.
  SerialExecutor(String name, Runnable onFailure) {
    this.name = name;
    this.onFailure = onFailure;
  }

  /// Runs a task on the calling thread. If the background thread is still working, queues the task
  /// for that thread, so that the order is preserved.
  void run(Runnable task) {
    synchronized (waiting) {
      if (hasThread) {
        waiting.addLast(task);
        return;
      }
    }
    task.run();
  }

  /// Queues a task for the background thread.
  void runInBackground(Runnable task) {
    synchronized (waiting) {
      waiting.addLast(task);
      if (!hasThread) {
        hasThread = true;
        Thread.ofVirtual().name(name).start(this::runWaiting);
      }
    }
  }

  /// Discards the tasks that have not started.
  void discard() {
    synchronized (waiting) {
      waiting.clear();
    }
  }

  private void runWaiting() {
    LinePacer.Pace pace = PACER.newPace();
    while (true) {
      Runnable step;
      synchronized (waiting) {
        if (waiting.isEmpty()) {
          hasThread = false;
          return;
        }
        step = waiting.removeFirst();
      }
      long startNanos = System.nanoTime();
      try {
        step.run();
      } catch (RuntimeException | Error e) {
        log.error("a request failed on thread {}; closing the connection", name, e);
        onFailure.run();
      }
      pace.onWork(System.nanoTime() - startNanos);
    }
  }
}
