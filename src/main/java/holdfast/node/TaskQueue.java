package holdfast.node;

import holdfast.api.ErrorCode;
import holdfast.api.service.RequestRejectedException;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/// The input of the replica thread: one queue of tasks from peers, and one from clients. Peer tasks
/// run first, so that a primary sees its heartbeat acks under any client load. If the clients'
/// queue is full, new tasks are rejected. If the peers' queue is full, the link's thread blocks.
final class TaskQueue {
  /// Capacity of the clients' queue in tasks.
  static final int QUEUE_MAX = 65_536;

  /// Capacity of the clients' queue in bytes of commands.
  static final int BYTES_MAX = 16 << 20;

  /// Capacity of the peers' queue in bytes of frames.
  static final int PEER_BYTES_MAX = 4 << 20;

  /// Estimated memory overhead of a task, excluding its frame.
  private static final int TASK_BYTES = 128;

  /// Maximum number of tasks that one `runUntil` call takes from each queue.
  static final int BATCH_MAX = 4_096;

  /// Interval at which a waiting `addFromPeer` checks whether the queue is closed.
  private static final long PEER_WAIT_MS = 100;

  private final Queue<Queued> fromPeers = new ConcurrentLinkedQueue<>();
  private final Semaphore peerBytes = new Semaphore(PEER_BYTES_MAX, true);
  private final Queue<Queued> fromClients = new ConcurrentLinkedQueue<>();

  /// The size of `fromClients`, in tasks and in bytes. Concurrent callers may exceed a limit by one
  /// task each.
  private final AtomicLong queuedTasks = new AtomicLong();

  private final AtomicLong queuedBytes = new AtomicLong();

  /// Holds a permit if the next `await` must return immediately.
  private final Semaphore signal = new Semaphore(0);

  private volatile boolean closed;

  private record Queued(Runnable task, int bytes) {}

  /// Queues a client's task that holds `bytes` of memory, even if the queue is full. Returns false
  /// if the queue is closed.
  boolean add(Runnable task, int bytes) {
    if (closed) {
      return false;
    }
    queuedTasks.incrementAndGet();
    queuedBytes.addAndGet(bytes);
    fromClients.add(new Queued(task, bytes));
    wakeUp();
    return true;
  }

  /// Like `add`, but also returns false if the queue is full.
  boolean tryOffer(Runnable task, int bytes) {
    return queuedTasks.get() < QUEUE_MAX && queuedBytes.get() < BYTES_MAX && add(task, bytes);
  }

  /// Like `tryOffer`, but throws BUSY or SHUTTING_DOWN instead of returning false.
  void offer(Runnable task, int bytes) throws RequestRejectedException {
    if (!tryOffer(task, bytes)) {
      throw closed
          ? RequestRejectedException.shuttingDown()
          : new RequestRejectedException(
              ErrorCode.BUSY,
              "request rejected: this server is overloaded; retry, or use another server");
    }
  }

  /// Runs `task` on the replica thread and returns its result. Cancels the task if it has not
  /// started before the timeout. Once the task has started, waits for it regardless of the timeout,
  /// because the task may already have responded to its request.
  <T> T call(Supplier<T> task, Duration timeout)
      throws RequestRejectedException, InterruptedException {
    AtomicBoolean claimed = new AtomicBoolean();
    CompletableFuture<T> result = new CompletableFuture<>();
    offer(
        () -> {
          if (claimed.compareAndSet(false, true)) {
            result.complete(task.get());
          }
        },
        0);
    try {
      return result.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
    } catch (TimeoutException | ExecutionException e) {
      if (claimed.compareAndSet(false, true)) {
        throw ReplicaExecutor.timedOut();
      }
    } catch (InterruptedException e) {
      if (claimed.compareAndSet(false, true)) {
        throw e;
      }
      Thread.currentThread().interrupt();
    }
    return result.join();
  }

  /// Queues a peer's task that holds `bytes` of memory. Blocks while the queue is full.
  void addFromPeer(Runnable task, int bytes) {
    int permits = Math.min(TASK_BYTES + bytes, PEER_BYTES_MAX);
    try {
      while (!closed) {
        if (peerBytes.tryAcquire(permits, PEER_WAIT_MS, TimeUnit.MILLISECONDS)) {
          fromPeers.add(new Queued(task, permits));
          wakeUp();
          return;
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  boolean isOpen() {
    return !closed;
  }

  /// Closes the queue and wakes its waiting thread.
  void close() {
    closed = true;
    wakeUp();
  }

  /// Wakes the thread that is waiting in `await`. If no thread is waiting, the next `await` returns
  /// immediately, unless `runUntil` is called before it.
  void wakeUp() {
    if (signal.availablePermits() == 0) {
      signal.release();
    }
  }

  /// Waits at most `nanos` for a task. An interrupt closes the queue. Called by the replica thread.
  void await(long nanos) {
    try {
      if (fromPeers.isEmpty() && fromClients.isEmpty()) {
        boolean _ = signal.tryAcquire(nanos, TimeUnit.NANOSECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    if (Thread.currentThread().isInterrupted()) {
      close();
    }
  }

  /// Runs queued tasks, those from peers first, and starts none after `deadlineNanos`
  /// (`System.nanoTime`). Called by the replica thread.
  void runUntil(long deadlineNanos) {
    signal.drainPermits();
    for (int i = 0;
        i < BATCH_MAX && !fromPeers.isEmpty() && System.nanoTime() - deadlineNanos < 0;
        i++) {
      Queued next = fromPeers.remove();
      peerBytes.release(next.bytes);
      next.task.run();
    }
    for (int i = 0;
        i < BATCH_MAX && !fromClients.isEmpty() && System.nanoTime() - deadlineNanos < 0;
        i++) {
      Queued next = fromClients.remove();
      queuedTasks.decrementAndGet();
      queuedBytes.addAndGet(-next.bytes);
      next.task.run();
    }
  }

  /// Runs the clients' tasks that were queued before the queue was closed.
  void runRemaining() {
    for (Queued next = fromClients.poll(); next != null; next = fromClients.poll()) {
      next.task.run();
    }
  }
}
