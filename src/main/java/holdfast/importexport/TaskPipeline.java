package holdfast.importexport;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/// Runs tasks in order on a second thread, while the caller prepares the next one. At most one task
/// is in flight, which bounds memory. No task starts after one has failed. Not thread-safe.
final class TaskPipeline implements AutoCloseable {
  private final ExecutorService executor;
  private Future<?> last = CompletableFuture.completedFuture(null);

  interface Task {
    void run() throws IOException, InterruptedException;
  }

  TaskPipeline(String threadName) {
    executor =
        Executors.newSingleThreadExecutor(Thread.ofPlatform().name(threadName).daemon().factory());
  }

  /// Starts `task` once [#await] has returned.
  void submit(Task task) throws IOException {
    await();
    last =
        executor.submit(() -> {
          task.run();
          return null;
        });
  }

  /// Waits for the task in flight, and throws its exception if it has failed.
  void await() throws IOException {
    try {
      last.get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted");
    } catch (ExecutionException e) {
      switch (e.getCause()) {
        case IOException cause -> throw cause;
        case RuntimeException cause -> throw cause;
        case Error cause -> throw cause;
        default -> throw new IllegalStateException(e);
      }
    }
  }

  /// Waits for the task in flight, and ignores its result.
  @Override
  public void close() {
    executor.close();
  }
}
