package holdfast.session;

import java.util.ArrayDeque;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Runs tasks one at a time, in submission order. A task that does not block runs on the calling
/// thread if none is waiting; the others run on a virtual thread that exists only while there is
/// work. So a slow login does not stop the reading of the connection, and the requests behind it
/// run after it.
final class SerialExecutor {
  private static final Logger log = LoggerFactory.getLogger(SerialExecutor.class);

  private final ArrayDeque<Runnable> waiting = new ArrayDeque<>();
  private final String name;
  private final Runnable onFailure;
  private boolean busy;

  /// @param onFailure called after a task has thrown on a virtual thread, where no caller would
  ///   notice that its request has no reply
  SerialExecutor(String name, Runnable onFailure) {
    this.name = name;
    this.onFailure = onFailure;
  }

  /// @param quick the task does not block
  void add(Runnable step, boolean quick) {
    synchronized (waiting) {
      if (busy) {
        waiting.addLast(step);
        return;
      }
      busy = true;
      if (!quick) {
        waiting.addLast(step);
      }
    }
    if (quick) {
      step.run();
      runWaitingElsewhere();
    } else {
      Thread.ofVirtual().name(name).start(this::runWaiting);
    }
  }

  /// Forgets the tasks that have not begun.
  void discard() {
    synchronized (waiting) {
      waiting.clear();
    }
  }

  private void runWaitingElsewhere() {
    synchronized (waiting) {
      if (waiting.isEmpty()) {
        busy = false;
        return;
      }
    }
    Thread.ofVirtual().name(name).start(this::runWaiting);
  }

  private void runWaiting() {
    while (true) {
      Runnable step;
      synchronized (waiting) {
        if (waiting.isEmpty()) {
          busy = false;
          return;
        }
        step = waiting.removeFirst();
      }
      try {
        step.run();
      } catch (RuntimeException | Error e) {
        log.error("task of {} failed", name, e);
        onFailure.run();
      }
    }
  }
}
