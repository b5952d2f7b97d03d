package holdfast.session.limits;

import holdfast.api.ErrorCode;
import holdfast.api.service.RequestRejectedException;
import holdfast.transport.budget.FairQueue;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A bounded pool of platform threads for file I/O and long computations, which must not run on a
/// virtual thread (DESIGN, Threads). Each task has an owner, such as an account, and the owners are
/// served round-robin. If the queue is full, the newest task of the owner with the most queued
/// tasks is dropped. Each [Priority] has its own queue. Idle threads exit, so a pool does not need
/// to be closed. Thread-safe.
public final class WorkerPool {
  /// Time after which an idle thread exits.
  private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(30);

  /// Every `LOW_EVERY`th task is one of low priority, if any is waiting.
  private static final int LOW_EVERY = 4;

  private static final Logger log = LoggerFactory.getLogger(WorkerPool.class);

  private final String name;
  private final int threadsMax;
  private final Duration timeout;

  // Guarded by `this`.
  private final FairQueue<FutureTask<?>> normal;
  private final FairQueue<FutureTask<?>> low;
  private int turns;
  private int threads;
  private int idleThreads;

  /// Tasks of low priority are overtaken by normal ones, but never starve.
  public enum Priority {
    NORMAL,
    LOW
  }

  /// Work that returns a `T` or throws an `E`.
  public interface Task<T, E extends Exception> {
    T run() throws E, RequestRejectedException;
  }

  /// @param name the name of the threads
  /// @param queuedTasksMax the maximum number of tasks of each priority that wait for a thread
  /// @param timeout how long a caller waits for a result, including the time in the queue
  public WorkerPool(String name, int threadsMax, int queuedTasksMax, Duration timeout) {
    this.name = name;
    this.threadsMax = threadsMax;
    this.normal = new FairQueue<>(queuedTasksMax);
    this.low = new FairQueue<>(queuedTasksMax);
    this.timeout = timeout;
  }

  /// Runs `task` and returns its result, or throws its exception. A task that has begun continues
  /// after a timeout, so it must be idempotent.
  ///
  /// @param owner the account, address or server for which the work is done
  /// @throws RequestRejectedException BUSY if the queue is full, or after the timeout
  public <T, E extends Exception> T call(String owner, Task<T, E> task)
      throws E, RequestRejectedException, InterruptedException {
    try {
      return run(owner, Priority.NORMAL, Duration.ZERO, task::run);
    } catch (CancellationException e) {
      throw busy("the %s queue is full".formatted(name));
    } catch (TimeoutException e) {
      throw busy("the %s task timed out after %d s".formatted(name, timeout.toSeconds()));
    } catch (ExecutionException e) {
      throw checked(task, e.getCause());
    }
  }

  /// Like [#call], but leaves it to the caller to report failures.
  ///
  /// @param grace how much longer to wait if the task has begun by the timeout
  /// @throws CancellationException if the queue is full
  public <T> T run(String owner, Priority priority, Duration grace, Callable<T> task)
      throws ExecutionException, TimeoutException, InterruptedException {
    FairQueue<FutureTask<?>> queue = priority == Priority.LOW ? low : normal;
    FutureTask<T> future = new FutureTask<>(task);
    add(queue, owner, future);
    try {
      return future.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
    } catch (TimeoutException e) {
      if (remove(queue, owner, future)) {
        throw e;
      }
      return future.get(grace.toNanos(), TimeUnit.NANOSECONDS);
    } finally {
      remove(queue, owner, future);
    }
  }

  /// Runs `task` without waiting for it. Drops it if the queue is full. Never blocks.
  public void post(String owner, Runnable task) {
    add(
        normal,
        owner,
        new FutureTask<Void>(() -> {
          try {
            task.run();
          } catch (RuntimeException | Error e) {
            log.error("a task failed in worker pool {}", name, e);
          }
          return null;
        }));
  }

  private static RequestRejectedException busy(String why) {
    return new RequestRejectedException(
        ErrorCode.BUSY, "this server is busy: " + why + "; try again, or use another server");
  }

  /// Returns `failure` if it is the checked exception `E` declared by `task`. Rethrows any other
  /// failure.
  @SuppressWarnings({"unchecked", "UnusedVariable"}) // `task` is only there to infer `E`
  private static <E extends Exception> E checked(Task<?, E> task, Throwable failure)
      throws RequestRejectedException {
    return switch (failure) {
      case RequestRejectedException e -> throw e;
      case RuntimeException e -> throw e;
      case Error e -> throw e;
      default -> (E) failure;
    };
  }

  private synchronized void add(FairQueue<FutureTask<?>> queue, String owner, FutureTask<?> task) {
    queue.add(owner, task).ifPresent(rejected -> rejected.cancel(false));
    if (queuedTasks() > idleThreads && threads < threadsMax) {
      Thread.ofPlatform().name(name).daemon().start(this::work);
      threads++;
    }
    notifyAll();
  }

  /// Returns false if the task is no longer queued.
  private synchronized boolean remove(
      FairQueue<FutureTask<?>> queue, String owner, FutureTask<?> task) {
    return queue.remove(owner, task);
  }

  /// Returns the number of tasks that are waiting for a thread.
  synchronized int queuedTasks() {
    return normal.size() + low.size();
  }

  private void work() {
    while (runNext()) {
      // The loop body is a separate method, so that an idle thread holds no reference to its last
      // task.
    }
  }

  private boolean runNext() {
    Optional<FutureTask<?>> task = take();
    task.ifPresent(FutureTask::run);
    return task.isPresent();
  }

  /// Waits for a task. Returns empty after the idle timeout, in which case the calling thread must
  /// exit.
  private synchronized Optional<FutureTask<?>> take() {
    long deadlineNanos = System.nanoTime() + IDLE_TIMEOUT.toNanos();
    idleThreads++;
    try {
      while (queuedTasks() == 0 && deadlineNanos - System.nanoTime() > 0) {
        TimeUnit.NANOSECONDS.timedWait(this, deadlineNanos - System.nanoTime());
      }
    } catch (InterruptedException e) {
      log.debug("an idle thread of {} was interrupted", name);
    }
    idleThreads--;
    if (queuedTasks() == 0) {
      threads--;
      return Optional.empty();
    }
    return ++turns % LOW_EVERY == 0 ? low.poll().or(normal::poll) : normal.poll().or(low::poll);
  }
}
