package holdfast.service.login;

import holdfast.api.ErrorCode;
import holdfast.api.service.RequestRejectedException;
import holdfast.transport.budget.FairQueue;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/// The thread that hashes passwords, and the queues before it: one for passwords to check and one
/// for new ones, so that nobody's sign-in waits for registrations. In each, addresses take turns.
/// For any number of threads.
final class HashingThread implements AutoCloseable {
  /// Tasks that may wait in each queue. Beyond, the address with the most is refused.
  static final int QUEUE_MAX = 64;

  /// Once per this many tasks a new password goes first, even while sign-ins wait.
  private static final int NEW_EVERY = 4;

  /// Time until a password's turn comes; then BUSY. Shorter than the limit for answering a request.
  private static final long WAIT_MAX_MS = 4_000;

  /// Time for hashing one.
  private static final long HASH_MAX_MS = 4_000;

  private final long waitMaxMs;

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition filled = lock.newCondition();

  // Guarded by `lock`.
  private final FairQueue<FutureTask<?>> checks = new FairQueue<>(QUEUE_MAX);
  private final FairQueue<FutureTask<?>> news = new FairQueue<>(QUEUE_MAX);
  private int turns;

  private final Thread thread =
      Thread.ofPlatform().name("password-hasher").daemon().start(this::work);

  HashingThread() {
    this(WAIT_MAX_MS);
  }

  HashingThread(long waitMaxMs) {
    this.waitMaxMs = waitMaxMs;
  }

  /// Checks a password. Blocks the calling (virtual) thread.
  ///
  /// @param origin who asks, see `Origin`
  <T> T check(String origin, Callable<T> work)
      throws RequestRejectedException, InterruptedException {
    return run(checks, origin, work);
  }

  /// Hashes a new password. Blocks the calling (virtual) thread.
  <T> T create(String origin, Callable<T> work)
      throws RequestRejectedException, InterruptedException {
    return run(news, origin, work);
  }

  private <T> T run(FairQueue<FutureTask<?>> queue, String origin, Callable<T> work)
      throws RequestRejectedException, InterruptedException {
    FutureTask<T> task = new FutureTask<>(work);
    lock.lock();
    try {
      queue.add(origin, task).ifPresent(refused -> refused.cancel(false));
      filled.signal();
    } finally {
      lock.unlock();
    }
    try {
      return result(queue, origin, task);
    } catch (CancellationException e) {
      throw new RequestRejectedException(
          ErrorCode.RATE_LIMITED,
          "too many passwords at once from this address; repeat after retry_after_ms",
          WAIT_MAX_MS);
    } catch (TimeoutException e) {
      throw new RequestRejectedException(
          ErrorCode.BUSY, "too many logins at once on this server; repeat in a few seconds");
    } catch (ExecutionException e) {
      throw new IllegalStateException("password hashing failed", e.getCause());
    } finally {
      remove(queue, origin, task);
    }
  }

  /// Waits for a task. One whose turn has come is waited for to its end: under load turns come
  /// late, and giving up then would waste nearly all the work that is done.
  private <T> T result(FairQueue<FutureTask<?>> queue, String origin, FutureTask<T> task)
      throws InterruptedException, ExecutionException, TimeoutException {
    try {
      return task.get(waitMaxMs, TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      if (remove(queue, origin, task)) {
        throw e;
      }
      return task.get(HASH_MAX_MS, TimeUnit.MILLISECONDS);
    }
  }

  /// Returns false if the task's turn has come.
  private boolean remove(FairQueue<FutureTask<?>> queue, String origin, FutureTask<?> task) {
    lock.lock();
    try {
      return queue.remove(origin, task);
    } finally {
      lock.unlock();
    }
  }

  /// The number of tasks that wait.
  int waiting() {
    lock.lock();
    try {
      return checks.size() + news.size();
    } finally {
      lock.unlock();
    }
  }

  private void work() {
    try {
      while (true) {
        take().run();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private FutureTask<?> take() throws InterruptedException {
    lock.lockInterruptibly();
    try {
      while (checks.isEmpty() && news.isEmpty()) {
        filled.await();
      }
      boolean newFirst = ++turns % NEW_EVERY == 0;
      Optional<FutureTask<?>> next = (newFirst ? news : checks).poll();
      return next.or((newFirst ? checks : news)::poll).orElseThrow();
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
