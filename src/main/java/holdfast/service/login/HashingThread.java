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

/// The thread that hashes passwords. It has separate queues for verifying passwords and for hashing
/// new ones, so that sign-ins do not wait behind registrations. Each queue is served round-robin by
/// address. Thread-safe.
final class HashingThread implements AutoCloseable {
  /// Maximum number of tasks in each queue. When a queue is full, the address with the most queued
  /// tasks has one of them rejected.
  static final int QUEUE_MAX = 64;

  /// Every `NEW_EVERY`th task is taken from the queue of new passwords, even if sign-ins are
  /// waiting. Sign-ins therefore cannot starve that queue.
  private static final int NEW_EVERY = 4;

  /// How long a task may wait in its queue before it fails with BUSY. This is shorter than the
  /// request timeout.
  private static final long QUEUE_TIMEOUT_MS = 4_000;

  /// Time allowed for computing one hash.
  private static final long HASH_TIMEOUT_MS = 4_000;

  private final long queueTimeoutMs;

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition notEmpty = lock.newCondition();

  // Guarded by `lock`.
  private final FairQueue<FutureTask<?>> checks = new FairQueue<>(QUEUE_MAX);
  private final FairQueue<FutureTask<?>> newPasswords = new FairQueue<>(QUEUE_MAX);
  private int turns;

  private final Thread thread =
      Thread.ofPlatform().name("password-hasher").daemon().start(this::work);

  HashingThread() {
    this(QUEUE_TIMEOUT_MS);
  }

  HashingThread(long queueTimeoutMs) {
    this.queueTimeoutMs = queueTimeoutMs;
  }

  /// Runs a task that verifies a password. Blocks the calling virtual thread.
  ///
  /// @param origin the client's address; see `Origin`
  <T> T check(String origin, Callable<T> work)
      throws RequestRejectedException, InterruptedException {
    return run(checks, origin, work);
  }

  /// Runs a task that hashes a new password. Blocks the calling virtual thread.
  <T> T create(String origin, Callable<T> work)
      throws RequestRejectedException, InterruptedException {
    return run(newPasswords, origin, work);
  }

  private <T> T run(FairQueue<FutureTask<?>> queue, String origin, Callable<T> work)
      throws RequestRejectedException, InterruptedException {
    FutureTask<T> task = new FutureTask<>(work);
    lock.lock();
    try {
      queue.add(origin, task).ifPresent(rejected -> rejected.cancel(false));
      notEmpty.signal();
    } finally {
      lock.unlock();
    }
    try {
      return result(queue, origin, task);
    } catch (CancellationException e) {
      throw new RequestRejectedException(
          ErrorCode.RATE_LIMITED,
          "too many password requests at once from this address; retry after retry_after_ms",
          QUEUE_TIMEOUT_MS);
    } catch (TimeoutException e) {
      throw new RequestRejectedException(
          ErrorCode.BUSY, "too many logins at once on this server; try again in a few seconds");
    } catch (ExecutionException e) {
      throw new IllegalStateException("password hashing failed", e.getCause());
    } finally {
      remove(queue, origin, task);
    }
  }

  /// Waits for a task's result. A task that has already started gets extra time to finish. Under
  /// load, most tasks start just before their timeout, so without the extra time nearly all hashes
  /// would be computed in vain.
  private <T> T result(FairQueue<FutureTask<?>> queue, String origin, FutureTask<T> task)
      throws InterruptedException, ExecutionException, TimeoutException {
    try {
      return task.get(queueTimeoutMs, TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      if (remove(queue, origin, task)) {
        throw e;
      }
      return task.get(HASH_TIMEOUT_MS, TimeUnit.MILLISECONDS);
    }
  }

  /// Removes a task from its queue. Returns false if it has already started.
  private boolean remove(FairQueue<FutureTask<?>> queue, String origin, FutureTask<?> task) {
    lock.lock();
    try {
      return queue.remove(origin, task);
    } finally {
      lock.unlock();
    }
  }

  /// Returns the number of queued tasks.
  int waiting() {
    lock.lock();
    try {
      return checks.size() + newPasswords.size();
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
      while (checks.isEmpty() && newPasswords.isEmpty()) {
        notEmpty.await();
      }
      boolean newFirst = ++turns % NEW_EVERY == 0;
      Optional<FutureTask<?>> next = (newFirst ? newPasswords : checks).poll();
      return next.or((newFirst ? checks : newPasswords)::poll).orElseThrow();
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
