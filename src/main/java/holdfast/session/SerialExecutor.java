package holdfast.session;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;

/// Runs the requests of one connection one at a time, in order. Normally they run on the calling
/// thread. A request that may block, and all requests behind it, run on a virtual thread that
/// exists only while there is work. Only one thread at a time may call `run`.
final class SerialExecutor {
  private final String name;

  // Guarded by `this`.
  private ArrayDeque<Step> waiting = new ArrayDeque<>(0);
  private boolean hasThread;

  private record Step(Responder request, Responder.Action action) {}

  SerialExecutor(String name) {
    this.name = name;
  }

  /// Handles a request on the calling thread. If the background thread is still working, queues the
  /// request for that thread, so that the order is preserved.
  void run(Responder request, Responder.Action action) {
    synchronized (this) {
      if (hasThread) {
        waiting.addLast(new Step(request, action));
        return;
      }
    }
    request.handle(action);
  }

  /// Queues a request for the background thread.
  synchronized void runInBackground(Responder request, Responder.Action action) {
    waiting.addLast(new Step(request, action));
    if (!hasThread) {
      hasThread = true;
      Thread.ofVirtual().name(name).start(this::runWaiting);
    }
  }

  /// Removes the requests that have not started, and returns them.
  synchronized List<Responder> drain() {
    List<Responder> requests = waiting.stream().map(Step::request).toList();
    waiting.clear();
    return requests;
  }

  private void runWaiting() {
    for (Optional<Step> step = next(); step.isPresent(); step = next()) {
      Responder request = step.get().request();
      try (var _ = request.connection().quota().beginWork(request.connection().lifeCycle())) {
        request.handle(step.get().action());
      }
    }
  }

  /// Takes the next request. If there is none, the calling thread must exit.
  private synchronized Optional<Step> next() {
    if (waiting.isEmpty()) {
      hasThread = false;
      // An ArrayDeque never shrinks, so replace it to free its memory.
      waiting = new ArrayDeque<>(0);
    }
    return Optional.ofNullable(waiting.pollFirst());
  }
}
